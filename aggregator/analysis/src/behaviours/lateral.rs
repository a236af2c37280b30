//! Lateral movement and credentials: a first administration of a host, password attacks and name poisoning.

use std::collections::BTreeSet;

use wardmesh_common::wording::counted;
use wardmesh_domain::state::alerts::{Alert, Endpoint};
use wardmesh_domain::state::findings::Severity;

use super::acts::Topic;
use super::baseline::Among;
use super::history::Use;
use super::hosts::Host;
use super::rules::{Case, Report, some, span};

pub(super) const RULE: &str = "remote-administration";

/// A host that usually administers this many others is a management server or a help desk.
const MANAGED_MIN: usize = 5;

/// New targets that show an attacker spreading, and new kinds of medical device that an administrator does not take on at once.
const SPREAD_MIN: usize = 5;
const KINDS_MIN: usize = 3;

/// Fewer failures for one account may be a saved password that is out of date.
const GUESSES_MIN: u64 = 500;

/// New names that make a host a poisoner. A cluster node takes over names that are known.
const NAMES_MIN: usize = 3;

/// One tool used on one host.
struct Session<'a> {
    tool: &'static str,
    object: &'a str,
    target: Host,
    used: &'a Use,
}

impl Case<'_> {
    /// A device that has just been installed, or has come into a new sensor's view, has no usual administrators yet.
    fn is_established(&self, session: &Session<'_>) -> bool {
        self.period.is_usual(session.target.first_seen, session.used.first)
    }

    pub(super) fn administration(&self) -> Option<Alert> {
        let all = self.history.uses.iter().filter_map(|((topic, object), used)| {
            let Topic::Administers(tool) = *topic else { return None };
            Some(Session {
                tool,
                object,
                target: Host::of(&*self.other(used.latest.responder.device?)?),
                used,
            })
        });
        let (mut new, usual): (Vec<_>, Vec<_>) = all.partition(|one| self.is_new(one.used));
        // An administrator of one medical device may use the same tool on others, and any tool on that kind.
        let known: BTreeSet<_> = usual
            .iter()
            .filter(|one| one.target.is_medical)
            .flat_map(|one| [(one.tool, 0), ("", one.target.kind)])
            .collect();
        let managed = BTreeSet::from_iter(usual.iter().map(|one| one.object)).len();
        let kinds = new
            .iter()
            .filter(|one| one.target.is_medical && one.used.recent.flows > 0)
            .map(|one| ("", one.target.kind));
        let is_spreading = BTreeSet::from_iter(kinds).difference(&known).count() >= KINDS_MIN;
        new.retain(|one| {
            let is_known = known.contains(&(one.tool, 0)) && !is_spreading
                || known.contains(&("", one.target.kind))
                || !one.target.is_medical && managed > 0;
            one.used.recent.flows > 0
                && !is_known
                && one.target.id != self.host.id
                && !self.is_expected(RULE, one.object)
        });
        let main = new.iter().max_by_key(|one| {
            (
                one.target.is_medical && self.is_established(one),
                one.target.is_controller,
                one.used.latest.counts.last,
            )
        })?;
        let established = BTreeSet::from_iter(
            new.iter().filter(|one| self.is_established(one)).map(|one| one.object),
        )
        .len();
        let is_grave = established >= SPREAD_MIN
            || (main.target.is_medical || main.target.is_controller) && self.is_established(main);
        let severity = match () {
            () if !is_grave => Severity::Low,
            () if managed >= MANAGED_MIN || managed > 0 && is_spreading => Severity::Medium,
            () => Severity::High,
        };
        let (end, targets) = (
            main.used.latest.responder,
            BTreeSet::from_iter(new.iter().map(|one| one.used.latest.responder.ip)),
        );
        let others = self.baseline.usual(
            Topic::Administers(""),
            main.object,
            Among::Site(&self.history.site),
            self.now,
        );
        let others = Some(some(others.map(|user| user.ip))).filter(|list| !list.is_empty());
        let more = if targets.len() > 1 {
            format!(" and {} more hosts", targets.len() - 1)
        } else {
            String::new()
        };
        let report = Report {
            rule: RULE,
            severity,
            did: format!(
                "used {} on {}{more} for the first time",
                some(BTreeSet::from_iter(new.iter().map(|one| one.tool))),
                self.name(&end)
            ),
            evidence: some(new.iter().map(|one| {
                format!(
                    "{} on {} from {:.19}Z",
                    one.tool,
                    one.used.latest.responder.ip,
                    one.used.first.to_string()
                )
            })),
            normal: [
                if managed == 0 {
                    "It usually administers nothing".to_owned()
                } else {
                    format!("It usually administers {}", counted(managed as u64, "host"))
                },
                others.map_or_else(
                    || format!("No host usually administers {}", end.ip),
                    |others| format!("{} is usually administered by {others}", end.ip),
                ),
            ]
            .join(". "),
        };
        let mut alert =
            self.alert(report, new.iter().map(|one| one.used.latest.counts.last).max()?);
        alert.facts.peer = Some(Endpoint { device: end.device, ip: Some(end.ip), mac: None });
        (alert.facts.transport, alert.facts.ports) = (
            Some(main.used.latest.transport),
            new.iter().filter_map(|one| one.used.latest.port).collect(),
        );
        alert.targets = targets.into_iter().map(|ip| (ip, true)).collect();
        Some(alert)
    }

    pub(super) fn password_attacks(&self) -> impl Iterator<Item = Alert> {
        [Topic::Spray, Topic::Guess]
            .into_iter()
            .find_map(|topic| {
                let (_, used) = self.history.recent(topic).next()?;
                let (failures, accounts, server) =
                    (used.recent.bytes, used.recent.peer_bytes, &used.latest.responder);
                let peak = used.earlier.values().map(|[failures, _]| *failures).max().unwrap_or(0);
                // A gateway for many users fails like this every day.
                (used.earlier.len() < 2 || failures > peak.saturating_mul(5)).then_some(())?;
                let report = Report {
                    rule: "password-attack",
                    severity: if topic == Topic::Spray || failures >= GUESSES_MIN {
                        Severity::High
                    } else {
                        Severity::Medium
                    },
                    did: format!(
                        "{} on {}",
                        if topic == Topic::Spray {
                            "tried passwords for many accounts"
                        } else {
                            "failed to log on again and again"
                        },
                        self.name(server)
                    ),
                    evidence: format!(
                        "At least {failures} failed logons for {}",
                        counted(accounts.max(1), "account")
                    ),
                    normal: match used.earlier.len() {
                        0 => "It has not failed like this before".to_owned(),
                        days => format!(
                            "It failed like this on {}",
                            counted(days as u64, "earlier day")
                        ),
                    },
                };
                // To expect one account's failures excuses no spraying.
                let target = if topic == Topic::Spray {
                    crate::flows::Host::from(server).to_string()
                } else {
                    format!("few accounts on {}", server.ip)
                };
                self.alert_for(&target, report, used)
            })
            .into_iter()
    }

    pub(super) fn name_poisoning(&self) -> Option<Alert> {
        let site = Among::Site(&self.history.site);
        let is_foreign = |name: &str, used: &Use| {
            let is_unknown =
                self.baseline.usual(Topic::Name, name, site, self.now).next().is_none();
            is_unknown && (self.is_new(used) || self.period.learned().is_none())
        };
        let names: Vec<_> = self
            .history
            .recent(Topic::Name)
            .filter(|(name, used)| is_foreign(name, used))
            .collect();
        let has_wpad = names.iter().any(|(name, _)| *name == "wpad");
        let is_poisoner = has_wpad && (self.host.is_workstation || names.len() >= NAMES_MIN)
            || names.len() >= NAMES_MIN && self.period.learned().is_some();
        let at = names
            .iter()
            .map(|(_, used)| used.latest.counts.last)
            .max()
            .filter(|_| is_poisoner && !self.is_expected("name-spoofing", ""))?;
        let first = names.iter().map(|(_, used)| used.first).min()?;
        let report = Report {
            rule: "name-spoofing",
            severity: Severity::High,
            did: "spoofed LLMNR or NetBIOS name responses".to_owned(),
            evidence: format!(
                "It answered for {} within {}",
                some(names.iter().map(|(name, _)| name)),
                span(at.since(first))
            ),
            normal: "No host at this site usually answers for these names".to_owned(),
        };
        Some(self.alert(report, at))
    }
}
