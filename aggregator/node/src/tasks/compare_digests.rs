//! Compares this replica's state digest with those of the other members while the node runs.
//!
//! A mismatch is reported and the node keeps serving: two replicas cannot tell which one is wrong.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use wardmesh_common::id::NodeId;
use wardmesh_domain::state::State;
use wardmesh_domain::state::storage::digest::Digest;
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::Consensus;

use crate::replica::Replica;

const PERIOD: Duration = Duration::from_secs(5);

/// Compares digests until the node stops.
pub(crate) async fn monitor(
    replica: Arc<Replica>,
    consensus: Arc<Consensus>,
    metrics: Arc<Metrics>,
    stopping: watch::Receiver<bool>,
) {
    let comparing = async {
        let mut peers = BTreeMap::<NodeId, Comparison>::new();
        loop {
            tokio::time::sleep(PERIOD).await;
            let reported = consensus.peer_digests().await;
            peers.retain(|id, _| reported.contains_key(id));
            for (id, digest) in reported {
                let mismatch = peers.entry(id).or_default().update(digest, &replica.state());
                if let Some((own, theirs)) = mismatch {
                    tracing::error!(
                        peer = id,
                        index = own.index,
                        own = format!("{:016x}", own.value),
                        theirs = format!("{:016x}", theirs.value),
                        "state digests differ: run 'wardmesh doctor'"
                    );
                }
            }
            let results = || peers.values().filter_map(|peer| peer.agrees);
            metrics.compared_digests(results().count(), results().filter(|same| !same).count());
        }
    };
    super::until_stopped(stopping, comparing).await;
}

/// The running comparison with one member.
#[derive(Debug, Default)]
struct Comparison {
    /// The member's digest at an index that this node has yet to apply.
    pending: Option<Digest>,
    /// Whether the digests were equal in the latest comparison; `None` before the first one.
    agrees: Option<bool>,
}

impl Comparison {
    /// Compares the member's pending and newly reported digests with this node's at the same index.
    /// Returns this node's digest and the member's if they differ, unless they already differed in
    /// the previous comparison.
    fn update(&mut self, reported: Option<Digest>, state: &State) -> Option<(Digest, Digest)> {
        let mut mismatch = None;
        for theirs in self.pending.take().into_iter().chain(reported) {
            if theirs.index > state.applied() {
                // Keep the earliest pending digest, or a node that always lags would never reach
                // one to compare.
                self.pending.get_or_insert(theirs);
            } else if let Some(own) = state.digest_at(theirs.index) {
                let before = self.agrees.replace(own == theirs);
                if own != theirs && before != Some(false) {
                    mismatch = Some((own, theirs));
                }
            }
        }
        mismatch
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_domain::state::storage::digest::DIGESTS_MAX;

    use super::*;

    fn state_at(index: u64) -> State {
        let mut state = State::new();
        (1..=index).for_each(|index| state.advance(index));
        state
    }

    fn wrong_at(index: u64) -> Digest {
        Digest { index, value: !state_at(index).digest().value }
    }

    #[test]
    fn a_mismatch_is_logged_once_and_stands_until_digests_agree() {
        let (mut peer, state) = (Comparison::default(), state_at(9));
        let expected = (state_at(7).digest(), wrong_at(7));
        assert_eq!(peer.update(Some(wrong_at(7)), &state), Some(expected));
        assert_eq!(peer.update(Some(wrong_at(8)), &state), None);
        peer.update(None, &state);
        assert_eq!(peer.agrees, Some(false));
        peer.update(Some(state.digest()), &state);
        assert_eq!(peer.agrees, Some(true));
    }

    #[test]
    fn a_node_that_always_lags_still_compares() {
        let mut peer = Comparison::default();
        for (applied, agrees) in [(1, None), (2, None), (3, Some(false))] {
            peer.update(Some(wrong_at(applied + 2)), &state_at(applied));
            assert_eq!(peer.agrees, agrees, "at {applied}");
        }
    }

    #[test]
    fn a_digest_older_than_those_kept_is_not_compared() {
        let mut peer = Comparison::default();
        peer.update(Some(wrong_at(1)), &state_at(DIGESTS_MAX as u64 + 1));
        assert_eq!(peer.agrees, None);
    }
}
