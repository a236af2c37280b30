//! Lateral movement and credentials: the administration of a host, password attacks and name poisoning.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_domain::state::detection::expectations::TARGET;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_inventory::flows::Host;
use wardmesh_store::rollups::DAY;

use super::acts::{Object, SHARE, Topic};
use super::baseline::ANY_TOOL;
use super::case::Case;
use super::concerns::{
    ADMIN_SHARE, Concern, FEW_GUESSES, Grade, POISONING, REMOTE_EXECUTION, REMOTE_SESSION,
    Relation, SESSION_GUESSES, SINGLE_SHARE, SPRAYING,
};
use super::roles::Role;
use super::statements::{Report, Statement, amount, some, span};
use super::weighing::{Deed, SPREAD_MIN, Verdict};

/// From this many failures on, guessing is as grave as spraying.
const GUESSES_MIN: u64 = 500;

/// New names that make a host a poisoner. A cluster node takes over names that are known.
const NAMES_MIN: usize = 3;

/// A session with an open finding counts beside later ones for this long.
const SESSIONS_WITHIN: Duration = DAY.saturating_mul(7);

/// A means of administering a host.
struct Tool {
    name: &'static str,
    technique: &'static str,
    concern: &'static Concern,
}

/// From the least telling to the most.
const TOOLS: [Tool; 7] = [
    Tool { name: "RDP", technique: "T1021.001", concern: &REMOTE_SESSION },
    Tool { name: "SSH", technique: "T1021.004", concern: &REMOTE_SESSION },
    Tool { name: "Telnet", technique: "T1021", concern: &REMOTE_SESSION },
    Tool { name: "VNC", technique: "T1021.005", concern: &REMOTE_SESSION },
    Tool { name: "an admin share", technique: "T1021.002", concern: &ADMIN_SHARE },
    Tool { name: "WinRM", technique: "T1021.006", concern: &REMOTE_EXECUTION },
    Tool { name: "service control", technique: "T1569.002", concern: &REMOTE_EXECUTION },
];

fn rank(topic: Topic) -> Option<usize> {
    TOOLS.iter().position(|tool| topic == Topic::Administers(tool.name))
}

fn tool(topic: Topic) -> Option<&'static Tool> {
    TOOLS.get(rank(topic)?)
}

/// The gravest verdict. Harm, no relation, a more telling tool and a later time break ties.
pub(super) fn gravest<'a, 'b>(verdicts: &'a [Verdict<'b>]) -> Option<&'a Verdict<'b>> {
    verdicts.iter().max_by_key(|one| {
        let last = one.deed.used.latest.counts.last;
        (one.grade, one.harm.is_some(), one.relation.is_none(), rank(one.deed.topic), last)
    })
}

impl Case<'_> {
    /// `pacs (10.0.0.20) and 3 more hosts`.
    pub(super) fn targets(&self, main: &Verdict<'_>, all: &[Verdict<'_>]) -> String {
        let name = self.name(&main.deed.used.latest.responder);
        match BTreeSet::from_iter(all.iter().map(|one| one.deed.object)).len() {
            ..=1 => name,
            2 => format!("{name} and 1 more host"),
            count => format!("{name} and {} more hosts", count - 1),
        }
    }

    /// A listed host's jobs have a finding of their own, so that no path follows them.
    pub(super) fn administration(&self) -> Vec<Alert> {
        let mut deeds = Vec::new();
        for (topic, uses) in &self.history.uses {
            let Some(tool) = tool(*topic) else { continue };
            let current = uses.iter().filter(|(object, used)| {
                let is_open = used.is_disputed()
                    && self.now.since(used.latest.counts.last) <= SESSIONS_WITHIN;
                matches!(object, Object::Host(Host::Device(id)) if *id != self.host.id)
                    && (used.recent.flows > 0 || is_open)
            });
            let is_few = current.clone().count() < SPREAD_MIN;
            deeds.extend(current.map(|(object, used)| {
                let is_controller =
                    self.responder(used).is_some_and(|(_, role)| role == Role::DomainController);
                let concern = if *topic == SHARE && is_few && !is_controller {
                    &SINGLE_SHARE
                } else {
                    tool.concern
                };
                Deed::new(concern, *topic, object, used, self.since)
            }));
        }
        let mut verdicts = self.weigh(deeds);
        verdicts.retain(|one| self.stands(one, &one.deed.object.to_string()));
        let (jobs, others): (Vec<_>, Vec<_>) =
            verdicts.into_iter().partition(|one| one.relation == Some(Relation::Listed));
        self.sessions(Some("its jobs"), &jobs)
            .into_iter()
            .chain(self.sessions(None, &others))
            .collect()
    }

    fn sessions(&self, subject: Option<&str>, verdicts: &[Verdict<'_>]) -> Option<Alert> {
        let main = gravest(verdicts)?;
        let tools =
            || verdicts.iter().filter_map(|one| Some((tool(one.deed.topic)?, one.deed.used)));
        let report = Report {
            did: format!(
                "used {} on {} for the first time",
                some(BTreeSet::from_iter(tools().map(|(tool, _)| tool.name))),
                self.targets(main, verdicts)
            ),
            evidence: some(tools().map(|(tool, used)| {
                format!(
                    "{} on {} from {:.19}Z",
                    tool.name,
                    used.latest.responder.ip,
                    used.first.to_string()
                )
            })),
            techniques: tools().map(|(tool, _)| tool.technique).collect(),
        };
        let mut alert = self.alert_of(subject, main, verdicts, &report);
        let others = || verdicts.iter().filter(|one| one.deed.object != main.deed.object);
        let ip = main.deed.used.latest.initiator.ip;
        let pool = self.state.vpn_pool(self.tenant, &self.history.site, ip);
        if main.grade == Grade::Serious
            && main.harm.is_some()
            && others().any(|one| one.relation.is_none())
        {
            alert.severity = Severity::High;
        } else if let Some(pool) =
            pool.filter(|_| alert.severity < Severity::High && others().next().is_none())
        {
            // A person at home has another address each day.
            alert.key.key = format!("{pool} to {}", main.deed.object);
        }
        let usual = some(self.usual_at_site(ANY_TOOL, main.deed.object).map(|user| user.ip));
        if let Some(normal) = alert.detail.get_mut("normal").filter(|_| !usual.is_empty()) {
            let target = main.deed.used.latest.responder.ip;
            *normal = format!("{normal}. {target} is usually administered by {usual}");
        }
        Some(alert)
    }

    pub(super) fn password_attacks(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| matches!(topic, Topic::Spray | Topic::Guess | Topic::ShortSessions),
            |topic, object, used| match topic {
                Topic::Spray => Some(&SPRAYING),
                Topic::ShortSessions => Some(&SESSION_GUESSES),
                _ if self.history.has_recent(Topic::Spray, object) => None,
                _ if used.amount(self.since)[0] >= GUESSES_MIN => Some(&SPRAYING),
                _ => Some(&FEW_GUESSES),
            },
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let server = &verdict.deed.used.latest.responder;
            // To expect one account's failures excuses no spraying.
            let (did, technique, target) = match verdict.deed.topic {
                Topic::Spray => (
                    "tried passwords for many accounts",
                    "T1110.003",
                    verdict.deed.object.to_string(),
                ),
                Topic::ShortSessions => (
                    "opened many short connections, as if to guess passwords,",
                    "T1110.001",
                    format!("remote logons on {}", server.ip),
                ),
                _ => (
                    "failed to log on again and again",
                    "T1110.001",
                    format!("few accounts on {}", server.ip),
                ),
            };
            let did = format!("{did} on {}", self.name(server));
            let report = Report { did, evidence: amount(&verdict), techniques: vec![technique] };
            let mut statement = self.state(&verdict, &target, &report)?;
            // A failed logon has reached nothing.
            statement.alert.targets.clear();
            Some(statement)
        });
        statements.collect()
    }

    pub(super) fn name_poisoning(&self) -> Option<Alert> {
        let verdicts = self.weigh_recent(|topic| topic == Topic::Name, |_, _, _| Some(&POISONING));
        let names = || verdicts.iter().filter_map(|one| one.deed.object.name());
        let has_many = verdicts.len() >= NAMES_MIN;
        let is_poisoner = match names().any(|name| name == "wpad") {
            true => has_many || self.host.is_workstation,
            false => has_many && !self.period.is_learning(),
        };
        let main = gravest(&verdicts).filter(|main| is_poisoner && self.stands(main, ""))?;
        let first = verdicts.iter().map(|one| one.deed.used.first).min()?;
        let time = span(main.deed.used.latest.counts.last.since(first));
        let report = Report {
            did: "spoofed LLMNR or NetBIOS name responses".to_owned(),
            evidence: format!("It answered for {} within {time}", some(names())),
            techniques: Vec::new(),
        };
        let mut alert = self.alert_of(None, main, &verdicts, &report);
        // The act is on the whole network.
        alert.detail.remove(TARGET);
        Some(alert)
    }
}
