//! Runs membership changes on the leader, one at a time. Except for a forced removal, a change of
//! voters is refused if no majority of the resulting voters is reachable (`quorum`). A new node
//! starts as a learner, and votes only after it has caught up (`catch_up`).
//!
//! Voters change in one entry if the old and new quorums intersect, and otherwise by joint consensus
//! (Raft paper, section 6), so a replaced node and its successor swap in one change. Every change is safe to repeat after an unknown outcome, but a repeated
//! addition may return `AlreadyMember`.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::ChangeMembers;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use tokio::time::Instant;
use wardmesh_common::id::NodeId;

use super::node::Node;
use super::probe::Silent;
use crate::rpc::{Change, ChangeError, Changed, Probed, Role};
use crate::types::{Member, TypeConfig};

mod catch_up;
mod quorum;

/// Timeout for committing a change (up to two log entries), and for each wait until committed
/// entries are applied.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

type Changes = ChangeMembers<NodeId, Member>;

impl Node {
    /// Runs a change on this node, which should be the leader. Returns [`ChangeError::NoLeader`] if
    /// it turns out not to be, and [`ChangeError::Busy`] while another change is in progress.
    pub(super) async fn change_here(&self, change: &Change) -> Result<Changed, ChangeError> {
        let Ok(_turn) = self.changing.try_lock() else { return Err(ChangeError::Busy) };
        match change {
            Change::Add { address, voter } => self.add(address, *voter).await,
            Change::Promote { node } => self.promote(*node).await,
            Change::Remove { node, force } => self.remove(*node, *force).await,
            Change::Replace { node, address } => self.replace(*node, address).await,
            Change::Transfer { to } => self.transfer(*to).await,
        }
    }

    /// Completes a change that was left in a joint membership, for example by an earlier leader.
    /// Until then every commit needs a majority of both the old and the new voters.
    pub(super) async fn finish_change(&self) {
        let joint = self.membership().membership().get_joint_config().len() > 1;
        if joint && let Ok(_turn) = self.changing.try_lock() {
            match self.commit_change(Changes::AddVoterIds(BTreeSet::new())).await {
                Ok(index) => tracing::info!(index, "finished an earlier change of the membership"),
                Err(cause) => tracing::warn!(%cause, "an earlier change is still unfinished"),
            }
        }
    }

    async fn add(&self, address: &str, voter: bool) -> Result<Changed, ChangeError> {
        let (node, taken) = self.add_or_update_node(address, None).await?;
        let votes = self.voters().contains(&node);
        match taken {
            AddOutcome::New(_) | AddOutcome::Known if voter && !votes => self.promote(node).await,
            AddOutcome::New(index) => self.changed(node, Role::Learner, index),
            AddOutcome::Moved(index) if votes => self.changed(node, Role::Voter, index),
            AddOutcome::Moved(_) if voter => self.promote(node).await,
            AddOutcome::Moved(index) => self.changed(node, Role::Learner, index),
            AddOutcome::Known => Err(ChangeError::AlreadyMember { node }),
        }
    }

    /// Adds the empty node at `address` as a learner, or records a member's new addresses. The new
    /// node may reuse the address of `leaving`, the member that it replaces.
    async fn add_or_update_node(
        &self,
        address: &str,
        leaving: Option<NodeId>,
    ) -> Result<(NodeId, AddOutcome), ChangeError> {
        let Probed { node_id: node, member, empty, cluster: theirs } =
            self.probe_member(address).await?;
        self.confirm_leadership().await?;
        if let Some(at) = self.standing.retired(node) {
            return Err(ChangeError::Retired { node, at });
        }
        let Some(cluster) = self.standing.cluster() else {
            return Err(ChangeError::Refused("this node does not know its cluster".to_owned()));
        };
        let known = self.membership().get_node(&node).cloned();
        if known.is_none() {
            self.never_left(node)?;
            self.is_vacant(&member.raft_address, leaving)?;
        }
        let ours = theirs == Some(cluster);
        Ok((
            node,
            match known {
                Some(_) if !ours && empty => return Err(ChangeError::Wiped { node }),
                Some(known) if ours && known == member => AddOutcome::Known,
                Some(_) if ours => {
                    let moved = Changes::SetNodes([(node, member)].into());
                    AddOutcome::Moved(self.commit_change(moved).await?)
                }
                // A non-member with this cluster's log was added by a leader that was deposed
                // before the change was committed. Replication overwrites that leader's entries.
                None if empty || ours => {
                    let version = self.machine.freeze().apply_version();
                    let checked = self.check_builds(vec![(node, member.clone())], version).await;
                    checked.map_err(ChangeError::Refused)?;
                    if empty {
                        self.admit_peer((node, &member), cluster).await?;
                    }
                    let learner = Changes::AddNodes([(node, member)].into());
                    AddOutcome::New(self.commit_change(learner).await?)
                }
                Some(_) | None => {
                    return Err(ChangeError::NotEmpty { node, address: address.to_owned() });
                }
            },
        ))
    }

    /// Checks that no member other than `leaving` has this Raft address. A member whose address a
    /// new node has taken would be unreachable, but still count towards the quorum.
    fn is_vacant(&self, address: &str, leaving: Option<NodeId>) -> Result<(), ChangeError> {
        let membership = self.membership();
        let mut others = membership.nodes().filter(|(id, _)| Some(**id) != leaving);
        let there = others.find(|(_, member)| member.raft_address == address);
        there.map_or(Ok(()), |(old, _)| {
            Err(ChangeError::Refused(format!(
                "node {old} is a member at {address}, where a new node answers now: if {old} is lost, \
                 'wardmesh cluster replace {old} --with {address}' puts the new one in its place"
            )))
        })
    }

    /// Checks that a non-member was never removed from the cluster. Returns `Busy` while the latest
    /// membership entry is unapplied, because a removal in it would not be known yet.
    pub(super) fn never_left(&self, node: NodeId) -> Result<(), ChangeError> {
        let applied = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            *metrics.membership_config.log_id() <= metrics.last_applied
        };
        match self.standing.retired(node) {
            _ if !applied => Err(ChangeError::Busy),
            Some(at) => Err(ChangeError::Retired { node, at }),
            None => Ok(()),
        }
    }

    /// Waits until a majority has confirmed this leader, so that a deposed leader admits no node,
    /// and until all committed entries are applied, so that every removed node is known.
    async fn confirm_leadership(&self) -> Result<(), ChangeError> {
        let needed = self.own_read_index(true).await.map_err(|_| ChangeError::NoLeader)?;
        let applied = self.applied(needed, Instant::now() + COMMIT_TIMEOUT).await;
        applied.map(drop).map_err(|cause| ChangeError::Refused(cause.to_string()))
    }

    async fn promote(&self, node: NodeId) -> Result<Changed, ChangeError> {
        let mut voters = self.voters();
        self.known(node)?;
        if !voters.insert(node) {
            return self.changed(node, Role::Voter, self.applied_index());
        }
        self.check_quorum(&voters, Some(node)).await?;
        if !self.catches_up(node).await? {
            return self.changed(node, Role::Learner, self.applied_index());
        }
        let index = self.commit_change(Changes::AddVoterIds([node].into())).await?;
        self.changed(node, Role::Voter, index)
    }

    async fn remove(&self, node: NodeId, force: bool) -> Result<Changed, ChangeError> {
        let Some(member) = self.membership().get_node(&node).cloned() else {
            // The request may be a retry of a removal whose outcome was unknown.
            let gone = self.standing.retired(node).ok_or(ChangeError::NoSuchMember { node });
            let (member, index) = (Member::default(), self.applied_index());
            return gone.map(|_| Changed { node, member, role: Role::Gone, index });
        };
        let mut voters = self.voters();
        let leaving = if voters.remove(&node) {
            self.check_some(&voters, node)?;
            if !force {
                self.check_quorum(&voters, None).await?;
            }
            self.step_down_if_leaving(node).await?;
            Changes::RemoveVoters([node].into())
        } else {
            Changes::RemoveNodes([node].into())
        };
        let index = self.commit_change(leaving).await?;
        tracing::info!(node, index, "removed a member for good");
        Ok(Changed { node, member, role: Role::Gone, index })
    }

    async fn replace(&self, old: NodeId, address: &str) -> Result<Changed, ChangeError> {
        if self.standing.retired(old).is_some() {
            // The old node is already removed, so treat the request as a retry after an unknown
            // outcome.
            let new = self.probe_member(address).await?.node_id;
            self.known(new)?;
            return self.changed(new, Role::Voter, self.applied_index());
        }
        self.known(old)?;
        self.step_down_if_leaving(old).await?;
        let (new, _) = self.add_or_update_node(address, Some(old)).await?;
        if new == old {
            return Err(ChangeError::AlreadyMember { node: new });
        }
        let mut voters = self.voters();
        let votes = voters.remove(&old);
        let promoted = votes && voters.insert(new);
        self.check_quorum(&voters, promoted.then_some(new)).await?;
        if !self.catches_up(new).await? {
            return self.changed(new, Role::Learner, self.applied_index());
        }
        let role = if voters.contains(&new) { Role::Voter } else { Role::Learner };
        let leaving = if votes {
            Changes::Batch(vec![
                Changes::AddVoterIds([new].into()),
                Changes::RemoveVoters([old].into()),
            ])
        } else {
            Changes::RemoveNodes([old].into())
        };
        let index = self.commit_change(leaving).await?;
        tracing::info!(old, new, index, "replaced a member");
        self.changed(new, role, index)
    }

    async fn transfer(&self, to: Option<NodeId>) -> Result<Changed, ChangeError> {
        if to == Some(self.id) {
            return self.changed(self.id, Role::Voter, self.applied_index());
        }
        if let Some(node) = to {
            self.known(node)?;
            if !self.voters().contains(&node) {
                return Err(ChangeError::Refused(format!("node {node} does not vote")));
            }
            if !self.hears(node) {
                let why = format!("node {node} was not heard lately: it could not take over");
                return Err(ChangeError::Refused(why));
            }
        }
        match self.hand_over(to).await {
            Some(next) => self.changed(next, Role::Voter, self.applied_index()),
            None => Err(ChangeError::Unknown("no other node has taken over in time".to_owned())),
        }
    }

    /// If the leaving node is this leader, transfers leadership and returns `NoLeader`, so that the
    /// caller retries on the next leader. Returns `Refused` if there is no other voter.
    async fn step_down_if_leaving(&self, leaving: NodeId) -> Result<(), ChangeError> {
        if leaving != self.id {
            return Ok(());
        }
        match self.hand_over(None).await {
            Some(_) => Err(ChangeError::NoLeader),
            // No successor yet, but openraft has stopped this node's heartbeats for the transfer,
            // so an election follows.
            None if self.voters().len() > 1 => Err(ChangeError::NoLeader),
            None => Err(ChangeError::Refused("no other voter has taken over in time".to_owned())),
        }
    }

    /// Commits a membership change, and returns the index of its last log entry.
    async fn commit_change(&self, changes: Changes) -> Result<u64, ChangeError> {
        // This waits for an entry of this leader's term, before which openraft refuses a change.
        self.confirm_leadership().await?;
        let agreeing = self.raft.change_membership(changes, false);
        let unknown = |_| ChangeError::Unknown(format!("nothing after {COMMIT_TIMEOUT:?}"));
        match tokio::time::timeout(COMMIT_TIMEOUT, agreeing).await.map_err(unknown)? {
            Ok(written) => {
                // openraft replies before it publishes the metrics that `membership` reads.
                let index = written.log_id.index;
                let published = self.applied(index, Instant::now() + COMMIT_TIMEOUT).await;
                published.map(|_| index).map_err(|cause| ChangeError::Unknown(cause.to_string()))
            }
            Err(RaftError::APIError(error)) => Err(of_raft(error)),
            Err(RaftError::Fatal(fatal)) => Err(ChangeError::Unknown(fatal.to_string())),
        }
    }

    /// The current voters; in a joint membership, the new set.
    fn voters(&self) -> BTreeSet<NodeId> {
        let membership = self.membership();
        membership.membership().get_joint_config().last().cloned().unwrap_or_default()
    }

    fn known(&self, node: NodeId) -> Result<(), ChangeError> {
        let known = self.membership().get_node(&node).is_some();
        known.then_some(()).ok_or(ChangeError::NoSuchMember { node })
    }

    fn changed(&self, node: NodeId, role: Role, index: u64) -> Result<Changed, ChangeError> {
        let member = self.membership().get_node(&node).cloned().unwrap_or_default();
        Ok(Changed { node, member, role, index })
    }
}

/// The result of adding the node at an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AddOutcome {
    /// The node became a learner at this log index.
    New(u64),
    /// The node is a member, and its name or addresses were updated at this log index.
    Moved(u64),
    /// The node is already a member with the same name and addresses.
    Known,
}

impl From<Silent> for ChangeError {
    fn from(Silent { address, cause }: Silent) -> Self {
        Self::Silent { address, cause }
    }
}

fn of_raft(error: ClientWriteError<TypeConfig>) -> ChangeError {
    match error {
        ClientWriteError::ForwardToLeader(_) => ChangeError::NoLeader,
        ClientWriteError::ChangeMembershipError(ChangeMembershipError::InProgress(_)) => {
            ChangeError::Busy
        }
        ClientWriteError::ChangeMembershipError(other) => ChangeError::Refused(other.to_string()),
        other => ChangeError::Unknown(other.to_string()),
    }
}
