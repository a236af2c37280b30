//! The leader task that records the risk trend once in every clock hour.

use std::sync::Arc;
use std::time::Duration;

use wardmesh_api::backend::Backend;
use wardmesh_api::risk_trend;

use super::LeaderTask;

const CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(super) struct RecordRisk(pub(super) Arc<dyn Backend>);

impl LeaderTask for RecordRisk {
    const FIRST_PAUSE: Duration = CHECK_INTERVAL;

    async fn step(&mut self) -> Duration {
        risk_trend::record_due(&self.0).await;
        CHECK_INTERVAL
    }
}
