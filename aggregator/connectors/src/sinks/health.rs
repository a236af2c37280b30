//! Findings about other systems: failing sinks and connectors, and entries that will be evicted before they are delivered.

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::audit::DEEDS_MAX;
use wardmesh_domain::state::changes::CHANGES_MAX;
use wardmesh_domain::state::connectors::Connector;
use wardmesh_domain::state::findings::{Severity, Status};
use wardmesh_domain::state::sinks::Sink;
use wardmesh_domain::state::{State, Stored};

/// Longer than the restart of a receiver.
const FAILING_AFTER: std::time::Duration = std::time::Duration::from_secs(30);

/// Leaves a month to act at 180 audit entries a day.
const AUDIT_BACKLOG_MAX: u64 = DEEDS_MAX / 10 * 9;

const SINK_BACKLOG_MAX: u64 = CHANGES_MAX as u64 / 2;

/// The key of a failing connector's finding.
#[doc(hidden)]
pub fn connector_key(name: &str) -> AlertKey {
    AlertKey::new("connector-failing", None, name)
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
    let delivered = sinks().filter_map(|sink| sink.progress.cursor.audit).max().unwrap_or(0);
    let is_at_risk = state.retained_deeds().end.saturating_sub(delivered) >= AUDIT_BACKLOG_MAX;
    let title = || {
        format!(
            "The audit log keeps {DEEDS_MAX} entries, and no sink has received the oldest, which are overwritten next"
        )
    };
    set(
        AlertKey::new("audit-undelivered", None, "audit log"),
        Severity::Medium,
        is_at_risk.then(title),
    );
    alerts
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
#[doc(hidden)]
pub fn overflow_warning(backlog: u64) -> Option<String> {
    (backlog >= SINK_BACKLOG_MAX)
        .then(|| format!("{backlog} changes behind, and the change feed keeps {CHANGES_MAX}"))
}
