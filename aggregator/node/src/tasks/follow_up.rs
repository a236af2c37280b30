//! The leader task that follows work items and delivers saved views.

use std::time::{Duration, Instant};

use wardmesh_api::FollowUp;

use super::LeaderTask;

const INTERVAL: Duration = Duration::from_secs(3);

/// The task pauses this many times as long as it worked.
const PAUSE: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_mins(2);

impl LeaderTask for FollowUp {
    async fn step(&mut self) -> Duration {
        let started = Instant::now();
        Self::step(self).await;
        (started.elapsed() * PAUSE).clamp(INTERVAL, PAUSE_MAX)
    }
}
