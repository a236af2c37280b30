//! Acts on servers: directory queries, transfers and connection floods.

use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::detection::expectations::SHARED;

use super::acts::{Service, Topic};
use super::case::Case;
use super::concerns::{
    DELIVERY, DOWNLOAD, FLOOD, JOB_TICKETS, LISTING, LISTING_BYTES, REPLICATION, Relation, TICKETS,
    TRANSFER, WEAK_TICKETS, WEAK_TICKETS_MIN,
};
use super::roles::Role;
use super::statements::{Report, Statement, amount};
use super::weighing::Verdict;

impl Case<'_> {
    /// States that the host did something `on` a server.
    pub(super) fn on_server(
        &self,
        verdict: &Verdict<'_>,
        did: &str,
        technique: &'static str,
    ) -> Option<Statement> {
        let used = verdict.deed.used;
        let evidence = match verdict.deed.topic {
            Topic::Replication => format!(
                "{} requests for changes, which can include password hashes",
                used.recent.bytes
            ),
            Topic::Writes(_) => format!(
                "{} written and {} renamed or deleted",
                counted(used.recent.bytes, "file"),
                used.recent.peer_bytes
            ),
            _ => amount(verdict),
        };
        let did = format!("{did} {}", self.name(&used.latest.responder));
        let report = Report { did, evidence, techniques: vec![technique] };
        self.state(verdict, &verdict.deed.object.to_string(), &report)
    }

    pub(super) fn directory(&self) -> Vec<Statement> {
        let mut statements = Vec::<Statement>::new();
        for (topic, concern, technique) in [
            (Topic::Replication, &REPLICATION, "T1003.006"),
            (Topic::Tickets, &TICKETS, "T1558.003"),
            (Topic::Directory, &LISTING, "T1087.002"),
            (Topic::DirectoryBytes, &LISTING_BYTES, "T1087.002"),
        ] {
            // Replicating is what domain controllers are for.
            let is_its_job = topic == Topic::Replication && self.role == Role::DomainController;
            let verdicts = self.weigh_recent(
                |own| own == topic && !is_its_job,
                |_, _, used| {
                    let [services, weak] = used.amount(self.since);
                    let jobs =
                        || self.history.recent(|own| matches!(own, Topic::Administers(_))).count();
                    Some(match topic {
                        Topic::Tickets if weak >= WEAK_TICKETS_MIN => &WEAK_TICKETS,
                        Topic::Tickets if services <= 2 * jobs() as u64 => &JOB_TICKETS,
                        _ => concern,
                    })
                },
            );
            for new in verdicts
                .iter()
                .filter_map(|verdict| self.on_server(verdict, concern.action, technique))
            {
                if statements.iter().all(|known| known.alert.key != new.alert.key) {
                    statements.push(new);
                }
            }
        }
        statements
    }

    /// A browser opens many connections to its proxy for other reasons.
    pub(super) fn floods(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Burst,
            |_, object, _| self.history.get(Topic::Proxy, object).is_none().then_some(&FLOOD),
        );
        let statements = verdicts.iter().filter_map(|verdict| {
            let mut statement = self.on_server(verdict, FLOOD.action, "T1499.002")?;
            let server = verdict.deed.object;
            let row = &verdict.deed.used.latest;
            let is_retrying = self.usually(Topic::Uses(Service::of(row)), server)
                && (!row.is_answered() || verdict.relation == Some(Relation::OwnServer));
            statement.grouped = is_retrying.then(|| {
                let mut alert = statement.alert.clone();
                alert.key.key = format!("retries to {server}");
                let name = self.name(&row.responder);
                let site = &self.history.site;
                alert.title = format!(
                    "{name} at {site} may have failed: its usual clients connect again and again"
                );
                alert.devices = Vec::from_iter(row.responder.device);
                alert.facts.source = None;
                alert.set_detail(SHARED, "It stands for all usual clients");
                alert
            });
            Some(statement)
        });
        statements.collect()
    }

    pub(super) fn data(&self) -> Vec<Statement> {
        let transfers = self.weigh_recent(
            |topic| topic == Topic::Transfer,
            |_, _, used| {
                let [sent, received] = used.amount(self.since);
                let row = &used.latest;
                let sender = if sent > received {
                    Some(self.host)
                } else {
                    row.responder.device.and_then(|id| self.other_host(id))
                };
                let holds_no_records = self
                    .responder(used)
                    .is_some_and(|(_, role)| matches!(role, Role::ManagedServer | Role::Other));
                let is_update = row.protocol.as_deref() == Some("http")
                    || self.role_of(row.responder.ip, &[HostRole::Administration]).is_some();
                let concern = match sent > received {
                    true => &DELIVERY,
                    false if holds_no_records && is_update => &DOWNLOAD,
                    false => &TRANSFER,
                };
                // `unusual-outbound-volume` reports what devices send.
                sender.is_none_or(|host| !host.is_fixed_function).then_some(concern)
            },
        );
        let copied = transfers.iter().filter_map(|verdict| match verdict.deed.amount() {
            [sent, received] if sent > received => {
                self.on_server(verdict, "sent far more than usual to", "T1074.002")
            }
            _ => self.on_server(verdict, "copied far more than usual from", "T1039"),
        });
        self.file_changes().into_iter().chain(copied).collect()
    }
}
