//! `new-service` and `new-outside-peer`: the first uses of a fixed-function device, as one finding for each site.

use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::steps::RELATION;
use wardmesh_inventory::flows::Host;

use super::acts::{Object, Service, Topic};
use super::case::Case;
use super::concerns::{
    BEACON, Concern, FAMILIAR_PEER, FIRST_ACCESS, NEW_PEER, NEW_SERVICE, REMOTE_SESSION,
};
use super::history::Use;
use super::records::are_neighbours;
use super::sending::receiver;
use super::statements::{Statement, mark_change};
use super::sweeps::Scans;
use super::weighing::Verdict;

/// The member of `detail` that names the rule which reports the same connection.
const PART_OF: &str = "part_of";

/// The known addresses in a /24 that make it a pool.
const POOL_MIN: usize = 2;

fn is_about(statement: &Statement, ip: IpAddr) -> bool {
    statement.reaches(ip) || statement.alert.facts.peer.is_some_and(|peer| peer.ip == Some(ip))
}

/// `ssh tcp 22`, or `api.example.org (198.51.100.7)`.
fn words(verdict: &Verdict<'_>) -> String {
    let row = &verdict.deed.used.latest;
    let ip = row.responder.ip;
    match (verdict.deed.topic, row.peer_name.as_deref()) {
        (Topic::Speaks { is_external, .. }, _) => {
            let protocol =
                row.protocol.as_deref().map(|name| format!("{name} ")).unwrap_or_default();
            let outside = if is_external { " outside" } else { "" };
            format!("{protocol}{} {}{outside}", row.transport, row.port.unwrap_or_default())
        }
        (_, Some(name)) => format!("{name} ({ip})"),
        (_, None) => ip.to_string(),
    }
}

impl Case<'_> {
    /// Up to apply version 4, `apply` raises these findings.
    pub(super) fn novelties(&self, scans: &Scans, statements: &[Statement]) -> Vec<Alert> {
        if !self.state.has(Feature::WeighedHarm) {
            return Vec::new();
        }
        let is_watched = self.host.is_fixed_function && self.host.has_purpose();
        let services = self.weigh_recent(
            |topic| is_watched && matches!(topic, Topic::Speaks { .. }),
            |_, _, used| (!self.is_new_device(used)).then_some(&NEW_SERVICE),
        );
        let peers = self.weigh_recent(
            |topic| is_watched && topic == Topic::Destination,
            |_, object, used| Some(self.peer_concern(object, used)),
        );
        let verdicts = services.into_iter().chain(peers);
        let own = verdicts.filter_map(|verdict| self.novelty(&verdict, scans, statements));
        own.chain(statements.iter().filter_map(|one| self.newly_served(one))).collect()
    }

    fn peer_concern(&self, object: &Object<'static>, used: &Use) -> &'static Concern {
        let who = (&self.history.site, &self.host);
        let act = (Topic::Destination, object);
        let mut common = self.baseline.common_groups(who, act, BEACON.common_with, self.now);
        let known = self.history.uses.get(&Topic::Destination).into_iter().flatten();
        let pool = known.filter(|(other, theirs)| {
            matches!(other, Object::Host(Host::Address(ip)) if are_neighbours(*ip, used.latest.responder.ip))
                && self.is_usual(theirs)
        });
        let is_familiar =
            common.next().is_some() || object.name().is_none() && pool.count() >= POOL_MIN;
        if is_familiar { &FAMILIAR_PEER } else { &NEW_PEER }
    }

    fn novelty(
        &self,
        verdict: &Verdict<'_>,
        scans: &Scans,
        statements: &[Statement],
    ) -> Option<Alert> {
        let used = verdict.deed.used;
        let ip = used.latest.responder.ip;
        let related = || statements.iter().filter(|one| is_about(one, ip));
        let other = related().max_by_key(|one| one.alert.severity);
        let is_reported =
            verdict.severity == Severity::Low && other.is_some_and(|one| !one.is_alarm());
        let is_tried = scans.has_tried(Service(used.latest.transport, used.latest.port), ip);
        let rule = verdict.deed.concern.rule;
        let peer = receiver(&used.latest).to_string();
        let place = (self.tenant, &self.history.site);
        let answer = self.state.expectation(
            place,
            (rule.as_str(), verdict.severity),
            Some(self.source()),
            &peer,
        );
        if is_reported || is_tried || answer.is_some() {
            return None;
        }
        let mut alert = self.site_alert(rule, self.host.id, used.first, words(verdict));
        match other.filter(|one| one.alert.severity >= verdict.severity) {
            Some(other) => alert.set_detail(PART_OF, &other.alert.key.rule),
            None => alert.severity = verdict.severity,
        }
        if verdict.is_change {
            let relation =
                verdict.relation.map(|one| (RELATION.to_owned(), one.words().to_owned()));
            alert.detail.extend(relation);
            mark_change(&mut alert);
        }
        Some(alert)
    }

    /// The alert about a device that has answered this host on a service that it had never offered.
    fn newly_served(&self, statement: &Statement) -> Option<Alert> {
        let Alert { key, facts, detail, .. } = &statement.alert;
        let is_access = key.rule == FIRST_ACCESS.rule || key.rule == REMOTE_SESSION.rule;
        let server =
            self.other(facts.peer?.device.filter(|_| is_access && statement.is_alarm())?)?;
        let new = server.services.iter().find(|one| {
            one.serves
                && one.port.is_some_and(|port| facts.ports.contains(&port))
                && self.period.is_new(one.first_seen, self.now)
        });
        let new =
            new.filter(|_| self.other_host(server.id).is_some_and(|host| host.is_fixed_function))?;
        let at = detail.get("began")?.parse().ok()?;
        let mut alert = self.site_alert(NEW_SERVICE.rule, server.id, at, new.to_string());
        alert.set_detail(PART_OF, &key.rule);
        Some(alert)
    }

    /// A low alert without a title, which `apply` words from the number of devices.
    fn site_alert(&self, rule: RuleName, device: DeviceId, at: Timestamp, what: String) -> Alert {
        let site = &self.history.site;
        let key = AlertKey::new(rule, Some(site.clone()), "");
        let mut alert = Alert::new(key, Severity::Low, String::new(), at).about(device, what);
        if let Some(device) = self.other(device) {
            let presences = device.sites.iter().filter(|presence| presence.site == *site);
            alert.evidence.extend(presences.map(|presence| presence.evidence));
        }
        alert
    }
}
