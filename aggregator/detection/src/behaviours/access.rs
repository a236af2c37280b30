//! Acts that need no knowledge of a protocol: the first use of any service, from inside or from the internet.

use std::collections::BTreeMap;

use wardmesh_common::net::Transport;
use wardmesh_domain::state::detection::alerts::AlertKey;
use wardmesh_domain::state::detection::expectations::TARGET;
use wardmesh_domain::state::inventory::sharing::Sharing;

use super::acts::{SMB, Service, Topic};
use super::case::Case;
use super::concerns::{FIRST_ACCESS, INBOUND, INBOUND_SESSION, Precedent, WORM_ACCESS};
use super::hosts::model_or_class;
use super::lateral::gravest;
use super::roles::Role;
use super::statements::{Report, Statement, endpoint, mark_change, some};
use super::sweeps::Scans;
use super::weighing::Verdict;

/// The new hosts on which a medical device uses SMB before that is a worm.
const WORM_TARGETS_MIN: usize = 3;

/// A scanner that sends data makes this many first uses. Fewer are acts beside a scan, which probes must not hide.
const SCAN_USES_MIN: usize = 3;

/// Any member may use these on any domain controller, and other rules weigh what it does there. After Microsoft's KB 832017.
const fn is_domain_service(topic: Topic) -> bool {
    matches!(
        topic,
        Topic::Uses(Service(_, Some(53 | 88 | 123 | 135 | 389 | 445 | 464 | 636 | 3_268 | 3_269)))
    )
}

/// The services that carry admin shares and service control.
const fn is_windows_transport(service: Service) -> bool {
    matches!(service, Service(Transport::Tcp, None | Some(135 | 139 | 445)))
}

impl Case<'_> {
    /// Whether a rule that knows more has judged the same connection.
    fn is_covered(
        &self,
        (service, verdict): (Service, &Verdict<'_>),
        scans: Option<&Scans>,
        others: &[Statement],
    ) -> bool {
        let (object, ip) = (verdict.deed.object, verdict.deed.used.latest.responder.ip);
        let is_administered = ["an admin share", "service control"]
            .into_iter()
            .any(|tool| self.history.get(Topic::Administers(tool), object).is_some());
        is_administered && is_windows_transport(service)
            || scans.is_some_and(|scans| scans.has_tried(service, ip))
            || others.iter().any(|other| other.covers(verdict))
    }

    /// Whether the host is a balancer that has long checked the health of this server.
    fn is_backend(&self, Service(transport, port): Service, verdict: &Verdict<'_>) -> bool {
        let tried = self.history.targets.get(&(transport, port));
        let tried = tried.and_then(|all| all.get(&verdict.deed.used.latest.responder.ip));
        self.device.sharing() == Some(Sharing::Calls)
            && tried.is_some_and(|one| self.period.is_usual(one.first, self.now))
    }

    /// One statement for each service. Adds the keys of those that other statements cover to `redundant`.
    pub(super) fn first_accesses(
        &self,
        scans: &Scans,
        others: &[Statement],
        redundant: &mut Vec<AlertKey>,
    ) -> Vec<Statement> {
        let new_shares =
            self.history.recent(|topic| topic == SMB).filter(|(.., used)| !self.is_usual(used));
        let is_worm = self.role == Role::MedicalDevice && new_shares.count() >= WORM_TARGETS_MIN;
        let verdicts = self.weigh_recent(
            |topic| matches!(topic, Topic::Uses(_)),
            |topic, _, used| match self.responder(used) {
                Some((_, Role::DomainController)) if is_domain_service(topic) => None,
                _ if is_worm && topic == SMB => Some(&WORM_ACCESS),
                _ => Some(&FIRST_ACCESS),
            },
        );
        let mut by_service = BTreeMap::<_, Vec<_>>::new();
        let mut changes = BTreeMap::<_, Vec<_>>::new();
        let mut statements = Vec::new();
        let scans = (verdicts.len() >= SCAN_USES_MIN && !is_worm).then_some(scans);
        for verdict in verdicts {
            let Topic::Uses(service) = verdict.deed.topic else { continue };
            let own = by_service.entry(service).or_default();
            if self.is_covered((service, &verdict), scans, others)
                || self.is_backend(service, &verdict)
                || !self.stands(&verdict, &verdict.deed.object.to_string())
            {
                continue;
            }
            match verdict.precedent {
                Precedent::Shared => statements.extend(self.first_access(service, &[verdict])),
                _ if verdict.is_change => {
                    let group = (service, self.target_group(&verdict));
                    changes.entry(group).or_default().push(verdict);
                }
                _ => own.push(verdict),
            }
        }
        let changed: Vec<_> = changes.keys().map(|(service, _)| *service).collect();
        for ((service, target), verdicts) in changes {
            statements.extend(self.first_access(service, &verdicts).map(|mut change| {
                change.alert.key.key = format!("changes to {service} of {target}");
                change.alert.title.push_str(", which is a change");
                mark_change(&mut change.alert);
                change
            }));
        }
        for (service, verdicts) in by_service {
            let key = self.key(FIRST_ACCESS.rule, Some(&service.to_string()));
            match self.first_access(service, &verdicts) {
                Some(statement) => statements.push(statement),
                None if changed.contains(&service) => {}
                // An older finding is about other targets.
                None if self
                    .state
                    .finding_of(self.tenant, &key)
                    .is_some_and(|known| known.last_seen < self.since) => {}
                None => redundant.push(key),
            }
        }
        statements
    }

    /// The model of a fixed-function target, whose units change together, or else the target.
    fn target_group(&self, verdict: &Verdict<'_>) -> String {
        let fixed = self.responder(verdict.deed.used).filter(|(host, _)| host.is_fixed_function);
        let device = fixed.and_then(|(host, _)| self.other(host.id));
        let model = device.as_deref().and_then(model_or_class);
        model.map_or_else(|| verdict.deed.object.to_string(), str::to_owned)
    }

    fn first_access(&self, service: Service, verdicts: &[Verdict<'_>]) -> Option<Statement> {
        let (main, subject) = (gravest(verdicts)?, service.to_string());
        let protocol = main.deed.used.latest.protocol.as_deref();
        let protocol =
            protocol.map(|name| format!(" ({})", name.to_uppercase())).unwrap_or_default();
        let report = Report {
            did: format!(
                "used {service}{protocol} on {} for the first time",
                self.targets(main, verdicts)
            ),
            evidence: some(verdicts.iter().map(|Verdict { deed, .. }| {
                let (ip, bytes) = (deed.used.latest.responder.ip, deed.used.recent.total_bytes());
                format!("{bytes} bytes with {ip} from {:.19}Z", deed.used.first.to_string())
            })),
            techniques: Vec::new(),
        };
        let alert = self.alert_of(Some(&subject), main, verdicts, &report);
        let target = main.deed.object.to_string();
        let change = format!("{subject} of {target}");
        let mut statement = self.share(alert, main, (&subject, &change), &report);
        // Another host's finding about this service may have further targets.
        statement.replaces.retain(|key| self.is_only_about(key, &target));
        Some(statement)
    }

    fn is_only_about(&self, key: &AlertKey, target: &str) -> bool {
        let known = self.state.finding_of(self.tenant, key);
        known.and_then(|finding| finding.detail.get(TARGET)).is_some_and(|all| all == target)
    }

    pub(super) fn inbound(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| matches!(topic, Topic::Accepts(_)),
            |_, _, used| match used.latest.remote_tool() {
                // `unapproved-remote-access` compares these with the vendors' approvals.
                Some(_) if self.role.is_medical() => None,
                Some(_) => Some(&INBOUND_SESSION),
                None => Some(&INBOUND),
            },
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let (Topic::Accepts(service), row) = (verdict.deed.topic, &verdict.deed.used.latest)
            else {
                return None;
            };
            let report = Report {
                did: format!("served {service} to the internet for the first time"),
                evidence: format!(
                    "{} connected, and {} bytes were exchanged",
                    row.initiator.ip,
                    verdict.deed.used.recent.total_bytes()
                ),
                techniques: vec![if row.remote_tool().is_some() { "T1133" } else { "T1190" }],
            };
            let mut statement =
                self.state(&verdict, &format!("{service} of {}", self.host.id), &report)?;
            // The host is the victim.
            statement.alert.facts.source = endpoint(row.initiator);
            Some(statement)
        });
        statements.collect()
    }
}
