//! The task that raises findings from the traffic rollups while this node leads: volumes and remote access.

use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use wardmesh_analysis::traffic_rules;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;
use wardmesh_raft::consensus::Consensus;
use wardmesh_store::rollups::Rollups;

use crate::replica::Replica;

/// The pause between rounds is this many times a round's length, within [`PAUSES`].
const IDLE_FACTOR: u32 = 100;
const PAUSES: (Duration, Duration) = (Duration::from_secs(2), Duration::from_mins(5));

/// Recent log entries are evaluated in every round, because classes, vendors and the leader may have changed since.
const LOOKBACK_ENTRIES: u64 = 100_000;

/// Works until `stop` turns true.
pub(crate) async fn run(
    replica: Arc<Replica>,
    consensus: Arc<Consensus>,
    mut stop: watch::Receiver<bool>,
) {
    let Some(rollups) = replica.store().rollups() else { return };
    let working = async {
        let (mut done, mut pause) = (u64::MAX, PAUSES.0);
        loop {
            tokio::time::sleep(pause).await;
            if consensus.leading().is_none() {
                (done, pause) = (u64::MAX, PAUSES.0);
                continue;
            }
            let (applied, began) = (replica.state().applied(), Instant::now());
            done = done.min(applied.saturating_sub(LOOKBACK_ENTRIES));
            // An incomplete baseline would make usual traffic look new.
            if rollups.is_rebuilding() {
                continue;
            }
            let (replica, rollups) = (Arc::clone(&replica), Arc::clone(rollups));
            let actions =
                tokio::task::spawn_blocking(move || evaluate(&rollups, || replica.state(), done))
                    .await;
            // One stalled round must not delay findings for minutes.
            pause = (began.elapsed() * IDLE_FACTOR).clamp(PAUSES.0, PAUSES.1.min(pause * 3));
            let committing = async {
                for action in actions?? {
                    consensus.propose(action).await.map_err(io::Error::other)?;
                }
                io::Result::Ok(())
            };
            match committing.await {
                Ok(()) => done = applied,
                Err(cause) => {
                    tracing::warn!(%cause, "the traffic rules failed and will be retried")
                }
            }
        }
    };
    tokio::select! {
        _ = stop.wait_for(|stop| *stop) => {}
        () = working => {}
    }
}

/// The commands for new findings in the traffic that arrived after a log index. Blocks.
pub(crate) fn evaluate<S: Deref<Target = State>>(
    rollups: &Rollups,
    state: impl Fn() -> S,
    changed_after: u64,
) -> io::Result<Vec<Action>> {
    let evaluation = traffic_rules::evaluate(rollups, state, changed_after)?;
    for tenant in evaluation.truncated {
        tracing::warn!(%tenant, "there are too many remote access sessions to evaluate them all");
    }
    Ok(evaluation.actions)
}
