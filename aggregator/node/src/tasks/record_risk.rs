//! The leader task that records the risk trend once in every clock hour.

use std::time::Duration;

use wardmesh_api::NodeApi;

use super::LeaderTask;

const CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(super) struct RecordRisk(pub(super) NodeApi);

impl LeaderTask for RecordRisk {
    const FIRST_PAUSE: Duration = CHECK_INTERVAL;

    async fn step(&mut self) -> Duration {
        self.0.record_risk().await;
        CHECK_INTERVAL
    }
}
