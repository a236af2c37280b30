//! The leader's task that links listed equipment to devices as they appear.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use wardmesh_analysis::cmms::join;
use wardmesh_raft::consensus::Consensus;

use crate::replica::Replica;

/// A pass reads every device, so the task rests this many times as long as the pass took.
const REST_FACTOR: u32 = 50;
const REST_MIN: Duration = Duration::from_millis(250);
const REST_MAX: Duration = Duration::from_secs(60);

/// Works until `stop` turns true.
pub(crate) async fn run(
    replica: Arc<Replica>,
    consensus: Arc<Consensus>,
    mut stop: watch::Receiver<bool>,
) {
    tokio::select! {
        _ = stop.wait_for(|stop| *stop) => {}
        () = keep_joined(&replica, &consensus) => {}
    }
}

async fn keep_joined(replica: &Arc<Replica>, consensus: &Consensus) {
    loop {
        let mut took = Duration::ZERO;
        let is_due =
            consensus.leading().is_some() && join::waiting(&replica.state()).next().is_some();
        if is_due {
            let (began, replica) = (Instant::now(), Arc::clone(replica));
            let actions = spawn_blocking(move || join::actions(|| replica.state())).await;
            let actions = actions
                .inspect_err(|cause| tracing::error!(%cause, "matching equipment lists failed"));
            took = began.elapsed();
            for action in actions.unwrap_or_default() {
                if let Err(cause) = consensus.propose(action).await {
                    tracing::debug!(%cause, "equipment matches were not committed; retrying");
                    break;
                }
            }
        }
        sleep((took * REST_FACTOR).clamp(REST_MIN, REST_MAX)).await;
    }
}
