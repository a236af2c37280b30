//! Hits of hunts, and the `indicator-seen` finding that all hunts for one indicator share.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::indicator::{Indicator, IndicatorKind};
use wardmesh_common::rule::RuleName;

use super::context::Share;
use super::finding_devices::Member;
use super::findings::{Cause, Finding, Severity};
use super::indicator_terms::{NOT_COMPARED, THREAT, Terms};
use super::suppressions::Scope;
use super::v1::hunts::{self, Hit};
use crate::correlate::{REFERENCES_MAX, Spell, titles};
use crate::state::storage::record::record;
use crate::state::{Entry, Feature, State};

/// Devices listed for one hit. Its finding has all of them.
const DEVICES_MAX: usize = 256;

/// An indicator is widespread from this many devices on, if they are also this part of those at its sites.
const WIDESPREAD_DEVICES_MIN: u64 = 10;
const WIDESPREAD_ONE_IN: u64 = 5;

/// Below the devices in a hunt's first report, which decides whether a campaign is raised.
const WIDESPREAD_IN_ANY_FLEET: u64 = 250;

/// The key in the detail of such a finding.
const WIDESPREAD: &str = "widespread";

/// The keys of the feed that lists the indicator, and of the time at which it stopped.
const FEED: &str = "feed";
const WITHDRAWN: &str = "withdrawn";

/// A match that is wider than its pattern shows a host in common use from this many devices on.
const COMMON_DEVICES_MIN: u32 = 3;

pub(super) fn title(finding: &Finding, devices: usize) -> String {
    let mut title = titles::indicator(&finding.cause.subject, devices, &finding.sites);
    title.extend(finding.detail.get(THREAT).map(|threat| format!(" ({threat})")));
    if finding.detail.contains_key(WITHDRAWN) {
        title += ", but its feed has withdrawn it";
    } else if finding.detail.contains_key(WIDESPREAD) {
        title += ", much of the fleet: is it harmless?";
    }
    title
}

/// A hit, with the terms that it met. Its count is its hunt's total so far.
pub(super) struct Match {
    pub(super) hit: IndicatorHit,
    pub(super) terms: Terms,
}

impl Match {
    /// From apply version 6, the terms follow the indicator in a report.
    pub(super) fn of(reported: &IndicatorHit, has_terms: bool) -> Self {
        let mut hit = reported.clone();
        let mut terms = Terms::default();
        if let Some((indicator, word)) = reported.indicator.split_once(' ').filter(|_| has_terms) {
            indicator.clone_into(&mut hit.indicator);
            terms = Terms::parse(word).unwrap_or_default();
        }
        Self { hit, terms }
    }
}

/// Gives a finding the severity and the words of the gravest terms since it was last resolved.
fn rate(finding: &mut Finding, terms: &Terms, feed: Option<&str>, devices: u32) {
    if finding.count == 0 || !finding.status.is_pending() || terms.severity() >= finding.severity {
        finding.severity = terms.severity();
        terms.describe(&mut finding.detail);
        finding.detail.remove(FEED);
        finding.detail.remove(WITHDRAWN);
        finding.detail.extend(feed.map(|name| (FEED.to_owned(), name.to_owned())));
    }
    if finding.detail.contains_key(NOT_COMPARED) && devices >= COMMON_DEVICES_MIN {
        finding.severity = Severity::Low;
    }
}

/// The matches of one indicator at one site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndicatorHit {
    pub indicator: String,
    pub site: SiteId,
    pub count: u64,
    pub period: Spell,
    /// Sorted.
    pub devices: Vec<DeviceId>,
    pub has_more_devices: bool,
}

record!(IndicatorHit { indicator, site, count, period, devices, has_more_devices });

/// The period that covers two, with the earlier event.
pub fn spanning(one: Spell, other: Spell) -> Spell {
    Spell {
        from: one.from.min(other.from),
        to: one.to.max(other.to),
        evidence: one.evidence.min(other.evidence),
    }
}

impl IndicatorHit {
    pub(super) fn of_v1(hit: &Hit) -> Self {
        Self {
            indicator: hit.indicator.to_string(),
            site: hit.site.clone(),
            count: hit.count,
            period: hit.spell(),
            devices: hit.devices.clone(),
            has_more_devices: hit.devices.len() >= hunts::DEVICES_MAX,
        }
    }

    /// `address`, `network`, `domain`, `client` or `certificate`.
    pub fn kind(&self) -> IndicatorKind {
        self.indicator
            .parse::<Indicator>()
            .map_or(IndicatorKind::Network, |indicator| indicator.kind())
    }

    /// Adds the earlier matches and applies the limit of devices.
    pub(super) fn continue_from(&mut self, earlier: Option<&Self>) {
        if let Some(earlier) = earlier {
            self.count = self.count.saturating_add(earlier.count);
            self.period = spanning(self.period, earlier.period);
            self.has_more_devices |= earlier.has_more_devices;
            self.devices.extend(&earlier.devices);
            self.devices.sort_unstable();
            self.devices.dedup();
        }
        self.has_more_devices |= self.devices.len() > DEVICES_MAX;
        self.devices.truncate(DEVICES_MAX);
    }
}

impl State {
    /// Raises or updates a finding for each indicator.
    pub(super) fn raise_indicators(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        feed: Option<&str>,
        mut matches: Vec<Match>,
    ) {
        matches.sort_by(|one, other| one.hit.indicator.cmp(&other.hit.indicator));
        for of_one in matches.chunk_by(|one, other| one.hit.indicator == other.hit.indicator) {
            self.raise_indicator(entry, tenant, feed, of_one);
        }
    }

    /// Notes on the pending finding of an indicator that its feed no longer lists it. The traffic was still seen.
    pub(super) fn withdraw_indicator(&mut self, tenant: &TenantId, feed: &str, indicator: &str) {
        let cause = Cause {
            tenant: tenant.clone(),
            kind: RuleName::IndicatorSeen.to_string(),
            subject: indicator.to_owned(),
        };
        let own = self.finding_by_cause(&cause).filter(|one| {
            one.status.is_pending() && one.detail.get(FEED).is_none_or(|name| name == feed)
        });
        let Some(mut finding) = own.cloned() else { return };
        let devices = self.context_of(&finding).map_or(0, |context| context.device_count);
        finding.detail.insert(FEED.to_owned(), feed.to_owned());
        finding.detail.insert(WITHDRAWN.to_owned(), self.core.at.to_string());
        finding.title = title(&finding, devices as usize);
        finding.changed_at = self.core.at;
        finding.revision = finding.revision.saturating_add(1);
        self.store_finding(finding);
    }

    fn raise_indicator(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        feed: Option<&str>,
        matches: &[Match],
    ) {
        let hits = Vec::from_iter(matches.iter().map(|one| &one.hit));
        let gravest = matches.iter().rev().max_by_key(|one| one.terms.severity());
        let Some(Match { hit: first, terms }) = gravest else { return };
        let cause = Cause {
            tenant: tenant.clone(),
            kind: RuleName::IndicatorSeen.to_string(),
            subject: first.indicator.clone(),
        };
        let mut context = self.draft_context(&cause);
        let known = self.finding_by_cause(&cause).cloned();
        if let Some(released) = known.as_ref().filter(|_| context.shares.is_empty()) {
            context.device_count = released.devices.len() as u32;
            self.adopt_devices(released);
        }
        let devices: Vec<_> = hits.iter().flat_map(|hit| hit.devices.iter().copied()).collect();
        let newcomers = self.newcomers(known.as_ref(), &devices);
        context.device_count = context.device_count.saturating_add(newcomers.len() as u32);
        let mut next = known.unwrap_or_else(|| {
            Finding::blank(
                cause,
                RuleName::IndicatorSeen.as_str(),
                Severity::High,
                first.period.from,
                entry.at,
            )
        });
        if self.has(Feature::IndicatorTerms) {
            rate(&mut next, terms, feed, context.device_count);
        }
        let is_later = hits.iter().any(|hit| hit.period.to > next.last_seen);
        for hit in &hits {
            // Hunts overlap, so their counts are not added up.
            let share = context
                .shares
                .entry(hit.site.clone())
                .or_insert(Share { count: 0, period: hit.period });
            share.count = hit.count.max(share.count + u64::from(hit.period.to > share.period.to));
            share.period = spanning(share.period, hit.period);
            next.first_seen = next.first_seen.min(hit.period.from);
            next.last_seen = next.last_seen.max(hit.period.to);
            next.sites.push(hit.site.clone());
            next.evidence.push(share.period.evidence);
        }
        next.sites.sort_unstable();
        next.sites.dedup();
        next.evidence.sort_unstable();
        next.evidence.dedup();
        next.evidence.truncate(REFERENCES_MAX);
        next.count = context
            .shares
            .values()
            .map(|share| share.count)
            .sum::<u64>()
            .max(next.count + u64::from(is_later));
        next.name_devices(&newcomers);
        // Its severity stays until a person has answered, because a worm looks the same.
        if self.is_widespread(&next, context.device_count.into()) {
            next.detail.insert(WIDESPREAD.to_owned(), "yes".to_owned());
        } else {
            next.detail.remove(WIDESPREAD);
        }
        let is_attack = next.severity >= Severity::High && !next.detail.contains_key(WIDESPREAD);
        next.title = title(&next, context.device_count as usize);
        next.detail.insert("kind".to_owned(), first.kind().to_string());

        let template = Member::of(&next, DeviceId::default());
        let Some(finding) = self.put_finding(entry, next, !newcomers.is_empty()) else { return };
        self.tables.finding_contexts.insert(context);
        for hit in hits {
            let (first_seen, last_seen) = (hit.period.from, hit.period.to);
            for &device in &hit.devices {
                self.add_member(Member {
                    finding,
                    device,
                    site: Some(hit.site.clone()),
                    first_seen,
                    last_seen,
                    ..template.clone()
                });
            }
        }
        if is_attack {
            self.evaluate_campaign(entry, tenant, &first.indicator);
        }
    }

    /// Whether a scope excuses an indicator everywhere, and the finding is that indicator's campaign.
    pub(super) fn excuses_indicator_of(&self, scope: &Scope, finding: &Finding) -> bool {
        finding.rule == RuleName::Campaign
            && self.has(Feature::WidespreadIndicators)
            && matches!(scope, Scope { rule: Some(rule), subject: Some(subject), site: None, device: None } if *rule == RuleName::IndicatorSeen && *subject == finding.cause.subject)
    }

    fn is_widespread(&self, finding: &Finding, matched: u64) -> bool {
        let sites = finding.sites.iter().filter_map(|site| self.site(&finding.cause.tenant, site));
        self.has(Feature::WidespreadIndicators)
            && matched >= WIDESPREAD_DEVICES_MIN
            && (matched >= WIDESPREAD_IN_ANY_FLEET
                || matched * WIDESPREAD_ONE_IN >= sites.map(|site| site.devices).sum())
    }
}
