//! Findings about other systems: failing sinks, connectors and backups, and entries that will be evicted before they are delivered.

use std::collections::BTreeSet;

use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::documents::{BackupSchedule, LatestBackup, find};
use wardmesh_domain::state::audit::AUDIT_ENTRIES_MAX;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::changes::CHANGES_MAX;
use wardmesh_domain::state::detection::findings::{Severity, Status};
use wardmesh_domain::state::detection::sinks::Sink;
use wardmesh_domain::state::resources::connectors::Connector;
use wardmesh_domain::state::{State, Stored};

use super::Environment;

/// Longer than the restart of a receiver.
const FAILING_AFTER: std::time::Duration = std::time::Duration::from_secs(30);

/// Leaves a month to act at 180 audit entries a day.
const AUDIT_BACKLOG_MAX: u64 = AUDIT_ENTRIES_MAX / 10 * 9;

const SINK_BACKLOG_MAX: u64 = CHANGES_MAX as u64 / 2;

const FILES_OF: &str = "Deliveries from node ";

/// The key of a failing connector's finding.
pub fn connector_key(name: &str) -> AlertKey {
    AlertKey::new(RuleName::ConnectorFailing, None, name)
}

/// The findings of a tenant that must be raised or resolved now.
pub fn review(state: &State, tenant: &TenantId) -> Alerts {
    let sinks = || Sink::all(state).filter(|sink| sink.tenant == *tenant);
    let mut alerts = Alerts { raise: Vec::new(), clear: Vec::new() };
    let mut set = |key: AlertKey, severity, fault: Option<String>| {
        let is_raised =
            state.finding_of(tenant, &key).is_some_and(|one| one.status != Status::Resolved);
        let is_pending = state.finding_of(tenant, &key).is_some_and(|one| one.status.is_pending());
        match fault {
            Some(title) if !is_raised => {
                alerts.raise.push(Alert::new(key, severity, title, state.at()))
            }
            None if is_pending => alerts.clear.push(key),
            _ => {}
        }
    };
    for sink in sinks() {
        let fault = fault(state, sink);
        // A short outage raises nothing, and resolves nothing.
        if fault.is_some() || sink.progress.failure.is_none() {
            set(Sink::alert_key(&sink.settings.name), Severity::High, fault);
        }
    }
    for connector in Connector::all(state).filter(|connector| connector.tenant == *tenant) {
        let name = &connector.settings.name;
        let fault = connector
            .failure
            .as_ref()
            .map(|(_, cause)| format!("Connector {name} is failing: {cause:.300}"));
        set(connector_key(name), Severity::Medium, fault);
    }
    let delivered = sinks().filter_map(|sink| sink.progress.cursor.audit).max();
    let backlog = delivered.map(|next| state.retained_audit_entries().end.saturating_sub(next));
    let is_at_risk = backlog >= Some(AUDIT_BACKLOG_MAX);
    let title = || {
        format!(
            "Sinks are sent only the latest {AUDIT_ENTRIES_MAX} audit entries, and none has received the oldest of those"
        )
    };
    set(
        AlertKey::new(RuleName::AuditUndelivered, None, "audit log"),
        Severity::Medium,
        is_at_risk.then(title),
    );
    review_backups(state, tenant, &mut alerts);
    alerts
}

/// Raises each failed or overdue backup once, so that a schedule that was turned off can be resolved.
fn review_backups(state: &State, tenant: &TenantId, alerts: &mut Alerts) {
    let Ok(Some(stored)) = find::<BackupSchedule>(state, tenant, LatestBackup::KEY) else { return };
    let (key, latest) = (AlertKey::new(RuleName::BackupFailing, None, "backups"), stored.value);
    let known = state.finding_of(tenant, &key);
    let (since, title) = match &latest.error {
        Some(cause) => (latest.at, format!("The scheduled backup failed: {cause:.300}")),
        None if latest.due < state.at() => (
            latest.due,
            format!(
                "A scheduled backup is overdue: the last one is of {:.10}",
                latest.at.to_rfc3339_millis()
            ),
        ),
        None => {
            return alerts.clear.extend(known.filter(|one| one.status.is_pending()).map(|_| key));
        }
    };
    if known.is_none_or(|known| known.last_seen < since) {
        alerts.raise.push(Alert::new(key, Severity::Medium, title, state.at()));
    }
}

/// The finding about the secret files that one node lacks. A follower needs them when it becomes the leader.
pub fn review_files(
    state: &State,
    tenant: &TenantId,
    environment: &Environment,
    faults: &[String],
) -> Alerts {
    let key =
        AlertKey::new(RuleName::SinkFailing, None, &format!("{FILES_OF}{}", environment.node));
    let (known, mut alerts) = (state.finding_of(tenant, &key), Alerts::default());
    match faults.first() {
        Some(_) if known.is_none_or(|one| one.status == Status::Resolved) => {
            let title = format!(
                "{FILES_OF}{} would fail after a failover, because it lacks a secret file",
                environment.node
            );
            let mut alert = Alert::new(key, Severity::High, title, state.at());
            alert.detail.insert("node".to_owned(), environment.node.clone());
            alert.detail.insert("error".to_owned(), faults.join("; "));
            alerts.raise.push(alert);
        }
        None if known.is_some_and(|one| one.status.is_pending()) => alerts.clear.push(key),
        _ => {}
    }
    alerts
}

/// The names of the secret files that a tenant's sinks and connectors read.
pub fn secret_files(state: &State, tenant: &TenantId) -> BTreeSet<String> {
    let sinks = Sink::all(state).filter(|sink| sink.tenant == *tenant);
    let connectors = Connector::all(state).filter(|connector| connector.tenant == *tenant);
    let of_sinks = sinks.flat_map(|sink| [&sink.settings.url_file, &sink.settings.secret_file]);
    let of_connectors =
        connectors.flat_map(|one| [&one.settings.url_file, &one.settings.secret_file]);
    of_sinks.chain(of_connectors).flatten().cloned().collect()
}

fn fault(state: &State, sink: &Sink) -> Option<String> {
    let (name, backlog) = (&sink.settings.name, sink.backlog(state));
    match &sink.progress.failure {
        Some((since, cause)) if state.at().since(*since) >= FAILING_AFTER => {
            Some(format!("Notifications to sink {name} are failing: {cause}"))
        }
        _ => overflow_warning(backlog).map(|warning| format!("Sink {name} is {warning}")),
    }
}

/// The warning for a backlog that may leave the change feed before it is delivered.
pub fn overflow_warning(backlog: u64) -> Option<String> {
    (backlog >= SINK_BACKLOG_MAX)
        .then(|| format!("{backlog} changes behind, and the change feed keeps {CHANGES_MAX}"))
}
