//! Incidents, which join the findings of one path. Since apply version 3; `v6` chose their findings before paths.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::Included;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, FindingId, MintedId, TenantId};
use wardmesh_common::rule::RuleName;

use super::alerts::Endpoint;
use super::changes::{Changed, FindingChange, Transition};
use super::expectations::SHARED;
use super::finding_devices::Role;
use super::findings::{Cause, Finding, Severity, Status};
use super::incident_title::{began, merged_into};
use super::steps::ROUTINE;
use crate::correlate::titles::{counted, site_list};
use crate::correlate::{DEVICES_MAX, catalogue};
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Entry, Feature, State};

/// Findings further apart than this are not related.
const GAP_MAX: Duration = Duration::from_hours(7 * 24);

/// The latest findings that are read.
pub(super) const READ_MAX: usize = 4_096;

/// Further findings stay on their own.
pub(super) const PARTS_MAX: usize = 256;

/// One direction of the link between an incident and one of its findings.
#[derive(Clone, Debug)]
pub(in crate::state) struct IncidentLink {
    tenant: TenantId,
    from: FindingId,
    to: FindingId,
}

record!(IncidentLink { tenant, from, to });

impl Entity for IncidentLink {
    type Key = (TenantId, FindingId, FindingId);
    const KIND: u8 = 149;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.from, self.to)
    }
}

impl Removable for IncidentLink {}

/// Whether the findings of a rule can be steps of an incident.
pub(super) fn is_attack(rule: &str) -> bool {
    catalogue::find(rule).is_some_and(|one| one.step.is_some())
}

/// Whether a finding can link the findings of different hosts.
pub(super) fn is_link(finding: &Finding) -> bool {
    finding.severity > Severity::Low || finding.rule == RuleName::RemoteAdministration
}

pub(super) fn are_close(one: &Finding, other: &Finding) -> bool {
    one.first_seen.since(other.last_seen).max(other.first_seen.since(one.last_seen)) <= GAP_MAX
}

impl State {
    /// The findings of an incident, or the incident of a finding.
    pub(super) fn incident_links(
        &self,
        finding: &Finding,
    ) -> impl Iterator<Item = FindingId> + use<'_> {
        let key =
            |id| Included((finding.cause.tenant.clone(), finding.id, FindingId(MintedId(id))));
        self.tables.incident_links.range((key(0), key(u128::MAX))).map(|link| link.to)
    }

    /// The incident that a finding is a part of.
    pub fn incident_of(&self, finding: &Finding) -> Option<&Finding> {
        self.finding(
            &finding.cause.tenant,
            self.incident_links(finding).next().filter(|_| finding.rule != RuleName::Incident)?,
        )
    }

    /// The incident of a finding, if that is its last pending one.
    pub(super) fn incident_ending_with(&self, finding: &Finding) -> Option<Cause> {
        let incident = self.incident_of(finding)?;
        let mut others = self
            .incident_links(incident)
            .filter(|id| *id != finding.id)
            .filter_map(|id| self.finding(&finding.cause.tenant, id));
        others.all(|one| !one.status.is_pending()).then(|| incident.cause.clone())
    }

    pub(super) fn link(&mut self, tenant: &TenantId, incident: FindingId, part: FindingId) {
        for (from, to) in [(incident, part), (part, incident)] {
            self.tables.incident_links.insert(IncidentLink { tenant: tenant.clone(), from, to });
        }
    }

    pub(super) fn unlink(&mut self, finding: &Finding) {
        let ends = self
            .incident_links(finding)
            .flat_map(|other| [(finding.id, other), (other, finding.id)]);
        let keys: Vec<_> =
            ends.map(|(from, to)| (finding.cause.tenant.clone(), from, to)).collect();
        self.tables.incident_links.remove(keys);
    }

    pub(super) fn is_step(&self, finding: &Finding) -> bool {
        (is_link(finding) || self.is_v4_or_later() && finding.severity == Severity::Low)
            && (!self.is_v4_or_later() || !finding.detail.contains_key(SHARED))
            && is_attack(&finding.rule)
            && !finding.detail.contains_key(ROUTINE)
            && self.status_of(finding).is_pending()
    }

    pub(super) fn source_of(&self, finding: &Finding) -> Option<Endpoint> {
        self.context_of(finding)?.facts.source
    }

    pub(super) fn has_reached(&self, finding: &Finding, device: DeviceId) -> bool {
        self.merged_ids(&finding.cause.tenant, device).any(|id| {
            self.member_rows(finding, Role::Reached, id)
                .take_while(|row| row.device == id)
                .any(|row| row.answered)
        })
    }

    /// Opens, extends or merges the incidents that a finding belongs to.
    pub(super) fn review_incident(&mut self, entry: &mut Entry, tenant: &TenantId, id: FindingId) {
        let Some(finding) = self.finding(tenant, id).filter(|one| self.is_step(one)) else {
            return;
        };
        let has_paths = self.has(Feature::Paging);
        let related = if has_paths { self.path_of(finding) } else { self.related(finding) };
        let incidents: BTreeMap<_, _> = related
            .iter()
            .filter_map(|one| self.incident_of(one))
            .map(|one| (one.id, one))
            .collect();
        let pending: Vec<_> = incidents
            .values()
            .filter(|one| one.status.is_pending())
            .map(|one| (*one).clone())
            .collect();
        let kept = pending.first();
        let mut parts: BTreeMap<_, _> = related.iter().map(|one| (one.id, *one)).collect();
        parts.extend(
            pending
                .iter()
                .flat_map(|one| self.incident_links(one))
                .filter_map(|id| Some((id, self.finding(tenant, id)?))),
        );
        let parts: Vec<_> = parts.into_values().take(PARTS_MAX).collect();
        let joining: Vec<_> = parts
            .iter()
            .filter(|one| kept.is_none_or(|kept| self.incident_links(one).next() != Some(kept.id)))
            .map(|one| (*one).clone())
            .collect();
        let least = match has_paths {
            true => self.grade_path(&parts).max(kept.map(|kept| kept.severity)),
            false => self.grade_related(&parts, &joining, finding, kept),
        };
        let Some(least) = least else { return };
        let next = self.summarise(entry, &parts, kept, least);
        let is_escalated = kept.is_none_or(|kept| {
            let [sites, before] = [&next, kept].map(|one| BTreeSet::from_iter(&one.sites));
            next.severity > kept.severity || sites != before
        });
        let has_news = joining.iter().any(|one| one.severity > Severity::Low);
        let Some(id) = self.put_finding(entry, next, has_news) else { return };
        for part in &joining {
            self.unlink(part);
            self.link(tenant, id, part.id);
        }
        pending
            .iter()
            .skip(1)
            .for_each(|merged| self.resolve_cause(&merged.cause, &merged_into(id)));
        // An impact on care is announced even if the incident was critical before.
        if !is_escalated
            && joining.iter().any(|one| one.rule == RuleName::DevicesSilent)
            && let Some(incident) = self.finding(tenant, id)
        {
            let change = FindingChange::of(incident, Transition::Escalated);
            self.record_change(tenant, Changed::Finding(change));
        }
    }

    fn summarise(
        &self,
        entry: &Entry,
        parts: &[&Finding],
        known: Option<&Finding>,
        least: Severity,
    ) -> Finding {
        let mut parts = parts.to_vec();
        parts.sort_by_key(|one| (one.first_seen, one.id));
        let first = parts[0];
        if self.is_v4_or_later() {
            parts.sort_by_key(|one| (began(one), one.id));
        }
        let cause = Cause {
            tenant: first.cause.tenant.clone(),
            kind: RuleName::Incident.to_string(),
            subject: format!(
                "{} {}.{}",
                RuleName::Incident,
                entry.index,
                self.tables.incident_links.len()
            ),
        };
        let severity = parts.iter().map(|one| one.severity).fold(least, Ord::max);
        let mut next = Finding::blank(
            known.map_or(cause, |known| known.cause.clone()),
            RuleName::Incident.as_str(),
            severity,
            first.first_seen,
            entry.at,
        );
        let (mut sites, mut rules) = (BTreeSet::new(), Vec::new());
        for part in &parts {
            for site in part.sites.iter().filter(|site| sites.insert((*site).clone())) {
                next.detail.insert(format!("at.{site}"), part.first_seen.to_string());
            }
            if !rules.contains(&part.rule.as_str()) {
                rules.push(&part.rule);
            }
            let source = self.source_of(part).and_then(|source| source.device);
            next.devices.extend(
                source.filter(|id| !next.devices.contains(id) && next.devices.len() < DEVICES_MAX),
            );
            next.last_seen = next.last_seen.max(part.last_seen);
        }
        (next.sites, next.count, next.status) =
            (sites.into_iter().collect(), parts.len() as u64, Status::Open);
        if self.has(Feature::OneNetwork) {
            next.sites.sort_by_key(|site| Some(site) != parts[0].sites.first());
        }
        let hosts = counted(next.devices.len().max(1), "host");
        next.title = match self.is_v4_or_later() {
            true if self.has(Feature::WeighedHarm) => self.title_of_gravest(&parts),
            true => self.incident_title(&parts),
            false => format!(
                "Incident with {hosts} at {}: {}",
                site_list(&next.sites),
                rules.join(", then ")
            ),
        };
        next
    }
}
