//! How far shipping is behind, and the finding that warns before unshipped events expire.

use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::{Severity, Status};
use wardmesh_store::archive::ArchiveFile;

/// Longer than the restart of a server.
const FAILING_AFTER: Duration = Duration::from_secs(30);

const AGE_MAX: Duration = Duration::from_mins(10);

/// Leaves as much time again to act.
const SHARE_MAX: f64 = 0.5;

#[derive(Clone, Debug, Default)]
pub struct Lag {
    /// The age of the oldest unshipped event.
    pub age: Duration,
    /// The share of the archive's size limit that has filled since that event. It expires near 1.
    pub share: f64,
    /// For how long shipping has failed, and the latest error.
    pub failure: Option<(Duration, String)>,
}

/// The share of `limit` bytes that the archived entries from `index` on take.
pub fn share(files: &[ArchiveFile], index: u64, limit: u64) -> f64 {
    let bytes = files.iter().filter(|file| file.through >= index).map(|file| {
        let entries_from = |first: u64| (file.through - first + 1) as f64;
        file.bytes as f64 * entries_from(index.max(file.first)) / entries_from(file.first)
    });
    bytes.fold(0.0, |sum, part| sum + part) / limit.max(1) as f64
}

impl Lag {
    /// The change to the default tenant's finding that is due now.
    pub fn review(&self, state: &State) -> Option<Alerts> {
        let key = AlertKey::new(RuleName::HistoryLagging, None, "ClickHouse");
        let status = state.finding_of(&TenantId::default_tenant(), &key).map(|one| one.status);
        if self.failure.is_none() && self.age < FAILING_AFTER && self.share < SHARE_MAX / 2.0 {
            return status?.is_pending().then(|| Alerts { raise: Vec::new(), clear: vec![key] });
        }
        let is_failing = self.failure.as_ref().is_some_and(|(time, _)| *time >= FAILING_AFTER);
        let is_due = is_failing || self.age >= AGE_MAX || self.share >= SHARE_MAX;
        (is_due && status.is_none_or(|status| status == Status::Resolved)).then(|| {
            let title = "Shipping to ClickHouse is behind, and events are lost if they leave the archive first";
            let mut alert = Alert::new(key, Severity::High, title.to_owned(), state.at());
            alert.detail.insert("unshipped_since".to_owned(), state.at().minus(self.age).to_rfc3339_millis());
            alert.detail.extend(self.failure.clone().map(|(_, error)| ("error".to_owned(), error)));
            Alerts { raise: vec![alert], clear: Vec::new() }
        })
    }
}

/// The change to the finding about failing upkeep, such as expired days that cannot be dropped.
pub fn review_upkeep(state: &State, error: Option<String>) -> Option<Alerts> {
    let key = AlertKey::new(RuleName::HistoryLagging, None, "ClickHouse upkeep");
    let status = state.finding_of(&TenantId::default_tenant(), &key).map(|one| one.status);
    let Some(error) = error else {
        return status?.is_pending().then(|| Alerts { raise: Vec::new(), clear: vec![key] });
    };
    status.is_none_or(|status| status == Status::Resolved).then(|| {
        let title = "ClickHouse's tables cannot be maintained, so expired days may stay and lost ones go unnoticed";
        let mut alert = Alert::new(key, Severity::Medium, title.to_owned(), state.at());
        alert.detail.insert("error".to_owned(), error);
        Alerts { raise: vec![alert], clear: Vec::new() }
    })
}
