//! Bootstraps a one-node cluster from a snapshot, on a volume that belongs to no other cluster.
//!
//! The new cluster has another ID and refuses the nodes of the old one, so their votes and
//! acknowledgements cannot affect it.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use wardmesh_common::id::{ClusterId, NodeId};

use super::admission::Standing;
use super::log_store::{LogStore, end_process};
use super::snapshot::Snapshots;
use super::state_machine::Frozen;
use super::types::{LeaderId, LogId, Member, Membership, SnapshotMeta, StoredMembership, Vote};

/// Checks that a volume can be restored onto: it belongs to no cluster and is not that of a removed
/// node. Blocking.
///
/// # Errors
/// Any I/O error, or `AlreadyExists` with the reason if the check fails.
pub fn check_vacant(data: &Path) -> io::Result<()> {
    let taken = match Standing::open(data, 0)? {
        Ok(standing) => standing.cluster().map(|cluster| format!("belongs to cluster {cluster}")),
        Err(_) => Some("was a node's that was removed".to_owned()),
    };
    taken.map_or(Ok(()), |taken| Err(refused(data, &taken)))
}

/// The cluster to which a volume belongs; `None` for another folder. Blocking.
#[must_use]
pub fn cluster_of(data: &Path) -> Option<ClusterId> {
    Standing::open(data, 0).ok()?.ok()?.cluster()
}

fn refused(data: &Path, taken: &str) -> io::Error {
    let what = format!(
        "{} {taken}: a backup is restored onto an empty volume; move it away, or empty it",
        data.display()
    );
    io::Error::new(io::ErrorKind::AlreadyExists, what)
}

/// Writes a snapshot and a vote that make `node` the only member of `cluster`, with `state` as of
/// log index `index`. `before` is the metadata of the backup's snapshot. The node becomes leader at
/// its next start. Blocking.
///
/// Call this before the node runs. An interrupted call can be repeated: the files of the earlier
/// attempt are discarded.
///
/// # Errors
/// Any I/O error. Also fails if the volume belongs to another cluster or to a removed node, or has
/// a Raft log of an unknown cluster.
pub fn begin(
    data: &Path,
    (node, member): (NodeId, Member),
    cluster: ClusterId,
    (before, index): (&SnapshotMeta, u64),
    state: &dyn Frozen,
) -> io::Result<()> {
    let standing = Standing::open(data, node)?.map_err(io::Error::other)?;
    let log = data.join("raft/log");
    match standing.cluster() {
        Some(own) if own != cluster => {
            return Err(refused(data, &format!("belongs to cluster {own}")));
        }
        None if LogStore::is_in(&log)? && LogStore::open(&log, end_process())?.is_begun() => {
            return Err(refused(data, "has a Raft log"));
        }
        _ => {}
    }
    match fs::remove_dir_all(data.join("raft")) {
        Err(cause) if cause.kind() != io::ErrorKind::NotFound => return Err(cause),
        _ => {}
    }
    standing.admit(cluster)?;
    let last = before.last_log_id.map_or(LeaderId { term: 0, node_id: node }, |id| id.leader_id);
    let members = BTreeMap::from([(node, member)]);
    let membership = Membership::new(vec![[node].into()], members).map_err(io::Error::other)?;
    let last_log_id = Some(LogId::new(last, index));
    let last_membership = StoredMembership::new(last_log_id, membership);
    let snapshots = Snapshots::open(&data.join("raft/snapshots"))?;
    snapshots.write(&SnapshotMeta { last_log_id, last_membership }, state)?;
    // Vote in a term after the backup's last entry, so that new log ids sort after the old ones.
    LogStore::open(&log, end_process())?.vote(Vote::new(last.term + 1, node))
}
