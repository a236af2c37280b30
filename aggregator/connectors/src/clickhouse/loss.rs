//! The finding about shipped events that neither ClickHouse nor the archive holds.

use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::resources::shipped::Span;

/// The finding for an incomplete span. It is raised once for each day of arrival, which is one partition.
pub fn alerts(state: &State, span: &Span) -> Option<Alerts> {
    let arrival = span.received.0.to_rfc3339_millis();
    let day = arrival.split('T').next()?;
    let key = AlertKey::new(RuleName::HistoryIncomplete, None, day);
    state.finding_of(&TenantId::default_tenant(), &key).is_none().then(|| {
        let title = format!("ClickHouse lacks events of {day} that have left the archive");
        Alerts {
            raise: vec![Alert::new(key, Severity::High, title, state.at())],
            clear: Vec::new(),
        }
    })
}
