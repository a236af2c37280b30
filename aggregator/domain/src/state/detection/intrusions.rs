//! Incidents, which join the findings of one intrusion. Since apply version 3.
//!
//! From version 7 on, those are the findings of a path. Before, they share an acting host or a destination, or follow
//! from a host that one of them reached.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::Included;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, FindingId, MintedId, TenantId};

use super::alerts::Endpoint;
use super::changes::{Changed, FindingChange, Transition};
use super::expectations::{SHARED, TARGET};
use super::finding_devices::Role;
use super::findings::{Cause, Finding, Severity, Status};
use super::incident_title::began;
use super::independence::{self, Piece, WEAK_WITHIN};
use super::steps::{HARM, RELATION, ROUTINE};
use crate::correlate::titles::{counted, site_list};
use crate::correlate::{DEVICES_MAX, INCIDENT, catalogue};
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Entry, Feature, State};

/// Findings further apart than this are not related.
const GAP_MAX: Duration = Duration::from_hours(7 * 24);

/// The latest findings that are read, and the attacks among them that a finding is compared with.
pub(super) const READ_MAX: usize = 4_096;
const COMPARED_MAX: usize = 128;

/// Further findings stay on their own.
pub(super) const PARTS_MAX: usize = 256;

pub(super) const SILENT: &str = "devices-silent";
pub(super) const SESSION: &str = "remote-administration";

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
fn is_link(finding: &Finding) -> bool {
    finding.severity > Severity::Low || finding.rule == SESSION
}

pub(super) fn are_close(one: &Finding, other: &Finding) -> bool {
    one.first_seen.since(other.last_seen).max(other.first_seen.since(one.last_seen)) <= GAP_MAX
}

/// Whether a finding shows a harmful act on a protected host, or devices that fell silent.
fn is_harm(finding: &Finding) -> bool {
    finding.rule == SILENT
        || finding.severity >= Severity::High && finding.detail.contains_key(HARM)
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
            self.incident_links(finding).next().filter(|_| finding.rule != INCIDENT)?,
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

    /// Whether `later` is about a host that the source of `earlier` is, or has reached.
    fn follows(&self, earlier: &Finding, later: &Finding) -> bool {
        let (source, Some(facts)) = (
            self.source_of(earlier).unwrap_or_default(),
            self.context_of(later).map(|context| &context.facts),
        ) else {
            return false;
        };
        let is_source =
            |id| source.device.is_some_and(|own| self.whole_of(own) == self.whole_of(id));
        // A scan gives no control of a host, so it cannot explain what that host was doing before.
        let is_scan = self.has(Feature::NewerThanScan)
            && catalogue::find(&earlier.rule).and_then(|rule| rule.tactic())
                == Some(catalogue::Tactic::Discovery);
        let since = if is_scan { later.first_seen } else { later.last_seen };
        let is_involved =
            |id| is_source(id) || earlier.first_seen <= since && self.has_reached(earlier, id);
        if later.rule == SILENT {
            return later
                .devices
                .iter()
                .copied()
                .chain(facts.peer.and_then(|server| server.device))
                .any(is_involved);
        }
        facts.source.is_some_and(|other| {
            // Another site sees a host by its address alone. Sites may use the same addresses for different hosts.
            let has_own_mac = |id| {
                let device = self.device(&later.cause.tenant, self.whole_of(id));
                self.is_v4_or_later() && device.is_some_and(|device| device.macs().next().is_some())
            };
            let is_bare = other.mac.is_none() && !other.device.is_some_and(has_own_mac);
            let is_same_site = earlier.own_sites() == later.own_sites();
            let is_remote = !is_same_site && source.mac.is_some() && is_bare;
            let is_unlisted = is_same_site && other.device.is_none();
            other.device.is_some_and(is_involved)
                || source.ip.is_some() && source.ip == other.ip && (is_remote || is_unlisted)
        })
    }

    fn are_related(&self, one: &Finding, other: &Finding) -> bool {
        let destination = |finding: &Finding| {
            finding
                .detail
                .get(TARGET)
                .filter(|_| catalogue::find(&finding.rule).is_some_and(|one| one.is_outbound))
                .cloned()
        };
        are_close(one, other)
            && (self.follows(one, other)
                || self.follows(other, one)
                || destination(one).is_some_and(|own| Some(own) == destination(other)))
    }

    /// The findings that are related to one, directly or through others, and are not yet in its incident.
    fn related<'a>(&'a self, finding: &'a Finding) -> Vec<&'a Finding> {
        if self.has(Feature::Paging) {
            return self.path_of(finding);
        }
        let own = self.incident_of(finding).map(|incident| incident.id);
        let latest = || self.findings(&finding.cause.tenant, None).rev().take(READ_MAX);
        let is_other = |one: &&Finding| {
            one.id != finding.id && (own.is_none() || self.incident_links(one).next() != own)
        };
        let links = latest().filter(|one| is_link(one) && self.is_step(one)).take(COMPARED_MAX);
        let mut others: Vec<_> = links.filter(is_other).collect();
        let (mut found, mut next) = (vec![finding], 0);
        while let Some(one) = found.get(next).copied() {
            found.extend(others.extract_if(.., |other| match is_link(one) {
                true => self.are_related(one, other),
                false => self.adds_to(one, other),
            }));
            next += 1;
        }
        if self.is_v4_or_later() {
            let weak = latest().filter(|one| {
                !is_link(one)
                    && found.iter().any(|other| self.adds_to(one, other))
                    && self.is_step(one)
            });
            let weak: Vec<_> = weak.filter(is_other).take(COMPARED_MAX).collect();
            found.extend(weak);
        }
        found
    }

    /// Whether a weak finding has the source of another, within a day of it.
    fn adds_to(&self, weak: &Finding, other: &Finding) -> bool {
        let actor = |one: &Finding| Some(self.whole_of(self.source_of(one)?.device?));
        let gap =
            weak.first_seen.since(other.last_seen).max(other.first_seen.since(weak.last_seen));
        gap <= WEAK_WITHIN
            && weak.devices.iter().any(|id| other.devices.contains(id))
            && actor(weak).is_some_and(|own| Some(own) == actor(other))
    }

    fn piece(&self, finding: &Finding) -> Option<Piece<'_>> {
        let facts = &self.context_of(finding)?.facts;
        let [source, peer] = [facts.source, facts.peer].map(|end| end?.ip);
        // An act between related hosts is weak evidence, even if its actor is under suspicion.
        let is_weak = self.has(Feature::WeighedHarm)
            && finding.severity == Severity::Medium
            && finding.detail.contains_key(RELATION);
        let tactic = catalogue::find(&finding.rule)?.tactic()?;
        let is_theft = self.has(Feature::TheftOnControlChannel)
            && tactic == catalogue::Tactic::Exfiltration
            && finding.severity >= Severity::High;
        Some(Piece {
            tactic,
            is_theft,
            severity: if is_weak { Severity::Low } else { finding.severity },
            actor: facts.source.and_then(|source| source.device).map(|id| self.whole_of(id)),
            ends: source.zip(peer).map(Into::into),
            ports: &facts.ports,
            last_seen: finding.last_seen,
        })
    }

    /// The least severity of the incident that related findings make, if they make one or extend `kept`.
    fn least_severity(
        &self,
        parts: &[&Finding],
        latest: &Finding,
        kept: Option<&Finding>,
    ) -> Option<Severity> {
        let before = kept.map(|kept| kept.severity);
        if self.has(Feature::Paging) {
            return self.grade_path(parts).max(before);
        }
        if self.is_v4_or_later() {
            let pieces: Vec<_> = parts.iter().filter_map(|part| self.piece(part)).collect();
            return independence::grade(&pieces, self.has(Feature::WeighedHarm)).max(before);
        }
        let grave = || parts.iter().filter(|one| one.severity > Severity::Low);
        let is_alike =
            grave().all(|one| one.severity == Severity::Medium && one.rule == latest.rule);
        (grave().count() >= 2 && !is_alike).then(|| before.unwrap_or(Severity::High))
    }

    /// Opens, extends or merges the incidents that a finding belongs to.
    pub(super) fn review_incident(&mut self, entry: &mut Entry, tenant: &TenantId, id: FindingId) {
        let Some(finding) = self.finding(tenant, id).filter(|one| self.is_step(one)) else {
            return;
        };
        let related = self.related(finding);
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
        let Some(least) = self.least_severity(&parts, finding, kept) else { return };
        let joining: Vec<_> = parts
            .iter()
            .filter(|one| kept.is_none_or(|kept| self.incident_links(one).next() != Some(kept.id)))
            .map(|one| (*one).clone())
            .collect();
        let is_critical = match self.has(Feature::WeighedHarm) {
            _ if self.has(Feature::Paging) => false,
            true => least >= Severity::High && parts.iter().any(|one| is_harm(one)),
            false => joining.iter().chain([finding]).any(|one| self.is_clinical(one, least)),
        };
        let least = if is_critical { Severity::Critical } else { least };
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
            .for_each(|merged| self.resolve_cause(&merged.cause, &format!("merged into {id}")));
        // An impact on care is announced even if the incident was critical before.
        if !is_escalated
            && joining.iter().any(|one| one.rule == SILENT)
            && let Some(incident) = self.finding(tenant, id)
        {
            let change = FindingChange::of(incident, Transition::Escalated);
            self.record_change(tenant, Changed::Finding(change));
        }
    }

    /// Whether a finding makes an incident critical up to apply version 4.
    fn is_clinical(&self, finding: &Finding, least: Severity) -> bool {
        let counts =
            !self.is_v4_or_later() || finding.severity > Severity::Low && least >= Severity::High;
        counts && (finding.rule == SILENT || self.has_answer_from_medical(finding))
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
            kind: INCIDENT.to_owned(),
            subject: format!("{INCIDENT} {}.{}", entry.index, self.tables.incident_links.len()),
        };
        let severity = parts.iter().map(|one| one.severity).fold(least, Ord::max);
        let mut next = Finding::blank(
            known.map_or(cause, |known| known.cause.clone()),
            INCIDENT,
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
