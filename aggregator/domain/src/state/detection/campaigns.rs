//! Campaigns and the findings that they consist of.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};

use wardmesh_common::id::{FindingId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;

use super::context::Context;
use super::duplicates::DUPLICATE_OF;
use super::findings::{Cause, Finding, Status};
use super::spells::join_spells;
use crate::correlate::{
    CAMPAIGN_SITES_MIN, Incident, NOTICED, REFERENCES_MAX, Spell, Subject, has_parts, noticed_at,
};
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Entry, Feature, State};

/// The findings of one rule that are read for each command. Beyond this, its campaign is evaluated once a tick.
const PROMPT_MAX: usize = 128;

/// A rule whose campaign is evaluated at the next tick.
#[derive(Clone, Debug)]
pub(in crate::state) struct DueCampaign {
    tenant: TenantId,
    rule: String,
}

record!(DueCampaign { tenant, rule });

impl Entity for DueCampaign {
    type Key = (TenantId, String);
    const KIND: u8 = 106;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.rule.clone())
    }
}

impl Removable for DueCampaign {}

/// A finding at one site, and its intervals of activity.
pub(super) type Activity<'a> = (Cow<'a, Finding>, &'a [Spell]);

fn cause(tenant: &TenantId, kind: &str, subject: &str) -> Cause {
    Cause { tenant: tenant.clone(), kind: kind.to_owned(), subject: subject.to_owned() }
}

fn was_active_in(intervals: &[Spell], campaign: &Finding) -> bool {
    intervals.iter().any(|one| one.from <= campaign.last_seen && one.to >= campaign.first_seen)
}

impl State {
    /// The contexts of a rule's findings at the sites whose IDs start with `place`.
    fn contexts_of_rule(
        &self,
        tenant: &TenantId,
        name: &str,
        place: &str,
    ) -> impl Iterator<Item = &Context> + use<'_> {
        let first = cause(tenant, NOTICED, &format!("{name} at {place}"));
        let contexts = self.tables.finding_contexts.range((Included(first.clone()), Unbounded));
        contexts.take_while(move |Context { cause, .. }| {
            cause.tenant == first.tenant
                && cause.kind == first.kind
                && cause.subject.starts_with(&first.subject)
        })
    }

    /// The unsuppressed activity of a rule or an indicator. Activity outside `sites` may be left out.
    fn activity(
        &self,
        tenant: &TenantId,
        name: &str,
        sites: Option<&[SiteId]>,
    ) -> Vec<Activity<'_>> {
        let mut places = sites.map_or(vec![""], |sites| sites.iter().map(SiteId::as_str).collect());
        places.sort_unstable();
        places.dedup_by(|longer, start| longer.starts_with(*start));
        let contexts =
            places.into_iter().flat_map(|place| self.contexts_of_rule(tenant, name, place));
        let sources = contexts.filter_map(|context| {
            Some((
                Cow::Borrowed(self.finding_by_cause(&context.cause)?),
                context.intervals.as_slice(),
            ))
        });
        let mut all: Vec<_> = sources.collect();
        if let Some(finding) =
            self.finding_by_cause(&cause(tenant, RuleName::IndicatorSeen.as_str(), name))
        {
            for (site, share) in self.context_of(finding).into_iter().flat_map(|one| &one.shares) {
                let part = self.finding_within(finding, std::slice::from_ref(site));
                all.extend(part.map(|part| (part, std::slice::from_ref(&share.period))));
            }
        }
        all.retain(|(finding, intervals)| !intervals.is_empty() && !self.is_excused(finding));
        if self.has(Feature::OneNetwork) {
            self.keep_actors_once(tenant, &mut all);
        }
        all
    }

    /// Whether the findings of a campaign are still at enough sites.
    pub(super) fn is_campaign(&self, campaign: &Finding) -> bool {
        let parts = self.activity(&campaign.cause.tenant, &campaign.cause.subject, None);
        let parts = parts.iter().filter(|(_, intervals)| was_active_in(intervals, campaign));
        BTreeSet::from_iter(parts.flat_map(|(part, _)| part.own_sites())).len()
            >= CAMPAIGN_SITES_MIN
    }

    /// Whether a finding is suppressed, or would be if it were pending.
    fn is_excused(&self, finding: &Finding) -> bool {
        finding.status == Status::Suppressed || self.covering_suppression(finding).is_some()
    }

    /// Evaluates a rule's campaign after an alert, or at the next tick, so that an outbreak cannot slow ingest.
    pub(super) fn review_campaign(&mut self, entry: &mut Entry, tenant: TenantId, rule: &str) {
        let due = DueCampaign { tenant, rule: rule.to_owned() };
        if self.tables.due_campaigns.get(&due.key()).is_some() {
            return;
        }
        if self.contexts_of_rule(&due.tenant, rule, "").nth(PROMPT_MAX).is_some() {
            self.tables.due_campaigns.insert(due);
        } else {
            self.evaluate_campaign(entry, &due.tenant, rule);
        }
    }

    pub(in crate::state) fn evaluate_due_campaigns(&mut self, entry: &mut Entry) {
        let due: Vec<_> = self.tables.due_campaigns.keys().cloned().collect();
        self.tables.due_campaigns.remove(due.clone());
        for (tenant, rule) in due {
            self.evaluate_campaign(entry, &tenant, &rule);
        }
    }

    /// Raises or updates the campaign of a rule or an indicator, if it is active at enough sites.
    pub(super) fn evaluate_campaign(&mut self, entry: &mut Entry, tenant: &TenantId, name: &str) {
        if self.tables.sites.len() < CAMPAIGN_SITES_MIN {
            return;
        }
        let activity = self.activity(tenant, name, None);
        let mut by_site = BTreeMap::<&SiteId, Vec<Spell>>::new();
        for (finding, intervals) in &activity {
            finding
                .own_sites()
                .iter()
                .for_each(|site| by_site.entry(site).or_default().extend(*intervals));
        }
        by_site.values_mut().for_each(join_spells);
        let hit = by_site.iter().filter_map(|(site, spells)| {
            let (first, last) = (spells.first()?, spells.last()?);
            Some(Incident {
                name,
                site,
                first_seen: first.from,
                last_seen: last.to,
                count: spells.len() as u64,
                spells,
                devices: &[],
                evidence: first.evidence,
                latest: "",
            })
        });
        let spread = Subject::Spread(self.spread_of(tenant, hit));
        let Some((cause, verdict)) = self.judged(tenant, &spread).pop() else { return };
        let mut campaign = Finding::of(cause, verdict, entry.at);
        let parts = activity.iter().filter(|(_, intervals)| was_active_in(intervals, &campaign));
        campaign.devices = parts.flat_map(|(part, _)| part.devices.iter().copied()).collect();
        campaign.devices.sort_unstable();
        campaign.devices.dedup();
        campaign.devices.truncate(REFERENCES_MAX);
        // The behaviour rules name no event.
        campaign.evidence.retain(|event| !self.is_v3_or_later() || *event != Default::default());
        self.put_finding(entry, campaign, false);
    }

    /// The findings behind a campaign or an incident, limited to its sites. Empty for any other finding.
    pub fn campaign_parts(&self, campaign: &Finding) -> Vec<Cow<'_, Finding>> {
        if !has_parts(&campaign.rule) {
            return Vec::new();
        }
        let linked = self.linked(campaign).into_iter();
        let linked = linked.filter_map(|id| self.finding(&campaign.cause.tenant, id));
        linked.filter_map(|part| self.finding_within(part, &campaign.sites)).collect()
    }

    /// The findings of a campaign or an incident, or those of the two that a finding is a part of,
    /// or the finding that it duplicates.
    #[must_use]
    pub fn linked(&self, finding: &Finding) -> Vec<FindingId> {
        let (tenant, about) = (&finding.cause.tenant, &finding.cause.subject);
        let find = |kind, subject: &str| self.finding_by_cause(&cause(tenant, kind, subject));
        if finding.rule == RuleName::Incident {
            return self.incident_links(finding).collect();
        }
        if finding.rule != RuleName::Campaign {
            let campaigns = [&finding.rule, about]
                .into_iter()
                .filter_map(|name| find(RuleName::Campaign.as_str(), name));
            return campaigns
                .filter(|one| self.is_part_of(finding, one))
                .map(|one| one.id)
                .chain(self.incident_links(finding))
                .chain(finding.detail.get(DUPLICATE_OF).and_then(|id| id.parse().ok()))
                .collect();
        }
        if let Some(indicator) = find(RuleName::IndicatorSeen.as_str(), about) {
            return vec![indicator.id];
        }
        if self.is_v1() {
            let parts =
                finding.sites.iter().filter_map(|site| find(NOTICED, &noticed_at(about, site)));
            return parts.map(|part| part.id).collect();
        }
        let parts = self.activity(tenant, about, Some(&finding.sites)).into_iter();
        let is_there =
            |part: &Finding| finding.sites.iter().any(|site| part.own_sites().contains(site));
        parts
            .filter(|(part, intervals)| is_there(part) && was_active_in(intervals, finding))
            .map(|(part, _)| part.id)
            .collect()
    }

    fn is_part_of(&self, part: &Finding, campaign: &Finding) -> bool {
        let context = self.context_of(part).filter(|_| part.cause.kind == NOTICED);
        campaign.sites.iter().any(|site| part.own_sites().contains(site))
            && context
                .is_none_or(|one| was_active_in(&one.intervals, campaign) && !self.is_excused(part))
    }
}
