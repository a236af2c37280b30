//! Incidents as apply versions 3 to 6 form them. Frozen: released logs must replay to their digests.
//!
//! Their findings share an acting host or a destination, or follow from a host that one of them reached.

use wardmesh_common::rule::RuleName;

use self::independence::{Piece, WEAK_WITHIN};
use super::expectations::TARGET;
use super::findings::{Finding, Severity};
use super::intrusions::{READ_MAX, are_close, is_link};
use super::steps::{HARM, RELATION};
use crate::correlate::catalogue;
use crate::state::{Feature, State};

mod independence;

/// The attacks among the latest findings that a finding is compared with.
const COMPARED_MAX: usize = 128;

/// Whether a finding shows a harmful act on a protected host, or devices that fell silent.
fn is_harm(finding: &Finding) -> bool {
    finding.rule == RuleName::DevicesSilent
        || finding.severity >= Severity::High && finding.detail.contains_key(HARM)
}

impl State {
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
        if later.rule == RuleName::DevicesSilent {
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
    pub(super) fn related<'a>(&'a self, finding: &'a Finding) -> Vec<&'a Finding> {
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
        if self.is_v4_or_later() {
            let pieces: Vec<_> = parts.iter().filter_map(|part| self.piece(part)).collect();
            return independence::grade(&pieces, self.has(Feature::WeighedHarm)).max(before);
        }
        let grave = || parts.iter().filter(|one| one.severity > Severity::Low);
        let is_alike =
            grave().all(|one| one.severity == Severity::Medium && one.rule == latest.rule);
        (grave().count() >= 2 && !is_alike).then(|| before.unwrap_or(Severity::High))
    }

    /// The severity of that incident, once the `joining` findings are part of it.
    pub(super) fn grade_related(
        &self,
        parts: &[&Finding],
        joining: &[Finding],
        latest: &Finding,
        kept: Option<&Finding>,
    ) -> Option<Severity> {
        let least = self.least_severity(parts, latest, kept)?;
        let is_critical = match self.has(Feature::WeighedHarm) {
            true => least >= Severity::High && parts.iter().any(|one| is_harm(one)),
            false => joining.iter().chain([latest]).any(|one| self.is_clinical(one, least)),
        };
        Some(if is_critical { Severity::Critical } else { least })
    }

    /// Whether a finding makes an incident critical up to apply version 4.
    fn is_clinical(&self, finding: &Finding, least: Severity) -> bool {
        let counts =
            !self.is_v4_or_later() || finding.severity > Severity::Low && least >= Severity::High;
        counts && (finding.rule == RuleName::DevicesSilent || self.has_answer_from_medical(finding))
    }
}
