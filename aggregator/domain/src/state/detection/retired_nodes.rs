//! Nodes that left the cluster. Their IDs are never reused.
//!
//! A node that lost its disk may have voted, and one that returns with an old disk may believe that it is a voter.
//! Each is therefore kept for ever, with the log entry that removed it.

use wardmesh_common::id::{NodeId, TenantId};
use wardmesh_common::time::Timestamp;

use super::findings::Cause;
use crate::correlate::reported_by;
use crate::state::State;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// A node that left.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetiredNode {
    /// Its id.
    pub id: NodeId,
    /// The leader's time of the last command before it left; right to a second.
    pub at: Timestamp,
    /// The log index of the membership without it.
    pub index: u64,
}

record!(RetiredNode { id, at, index });

impl Entity for RetiredNode {
    type Key = NodeId;
    const KIND: u8 = 6;

    fn key(&self) -> NodeId {
        self.id
    }
}

impl State {
    /// Passes over a membership: whoever it leaves out is retired.
    pub fn reconfigure(&mut self, index: u64, gone: &[NodeId]) {
        let at = self.core.at;
        for id in gone.iter().copied().filter(|id| self.retired(*id).is_none()).collect::<Vec<_>>()
        {
            self.tables.retired.insert(RetiredNode { id, at, index });
            self.close_findings_of(id);
        }
        self.settle(index);
    }

    /// What a node said of itself is nobody's to mend once it left, and it cannot take it back.
    fn close_findings_of(&mut self, node: NodeId) {
        self.core.clocks.remove(&node);
        self.core.overdue.remove(&node);
        for (kind, subject) in reported_by(node) {
            let tenant = TenantId::default_tenant();
            let cause = Cause { tenant, kind: kind.to_owned(), subject };
            self.resolve_cause(&cause, "the node left the cluster");
        }
    }

    /// The node with this id, if it left the cluster.
    #[must_use]
    pub fn retired(&self, id: NodeId) -> Option<&RetiredNode> {
        self.tables.retired.get(&id)
    }

    /// All nodes that left, in the order of their ids.
    pub fn retired_nodes(&self) -> impl Iterator<Item = &RetiredNode> {
        self.tables.retired.keys().filter_map(|id| self.tables.retired.get(id))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::super::findings::Status;
    use super::*;
    use crate::state::command::{Action, ReportCertificate, ReportClock, ReportNode};
    use crate::state::testkit::{Fleet, at};

    /// A node's full volume, wrong clock and late certificate.
    fn complaints(node: NodeId) -> [Action; 3] {
        let name = format!("agg-{node}");
        let (path, free) = ("/data".to_owned(), 0);
        let full = ReportNode { node, name: name.clone(), path, free, enough: false, short: true };
        let clock = ReportClock { node, name: name.clone(), offset: 3_600_000_000_000, off: true };
        let certificate = ReportCertificate { node, name, late: true };
        [
            Action::ReportNode(full),
            Action::ReportClock(clock),
            Action::ReportCertificate(certificate),
        ]
    }

    #[test]
    fn what_a_node_said_of_itself_ends_with_it() {
        let mut fleet = Fleet::at(&["east"]);
        for action in complaints(2).into_iter().chain(complaints(3)) {
            fleet.apply(action);
        }
        assert_eq!(fleet.state.pending_findings.total(), 6);
        fleet.state.reconfigure(fleet.state.applied() + 1, &[3]);
        for finding in fleet.findings() {
            let left = finding.detail.contains_key("closed");
            assert_eq!(left, finding.cause.subject.ends_with('3'), "{}", finding.title);
            assert_eq!(left, finding.status == Status::Resolved, "{}", finding.title);
        }
        assert_eq!(fleet.state.pending_findings.total(), 3);
        assert_eq!(fleet.state.core.clocks.keys().collect::<Vec<_>>(), [&2]);
    }

    #[test]
    fn who_left_is_remembered_in_digest_and_snapshot() {
        let mut fleet = Fleet::at(&["east"]);
        let (before, index) = (fleet.state.digest().value, fleet.state.applied() + 1);
        fleet.state.reconfigure(index, &[]);
        assert_eq!(fleet.state.digest().value, before, "nobody left");
        fleet.state.reconfigure(index + 1, &[2, 3]);
        let after = fleet.state.digest();
        assert_ne!(after.value, before);
        fleet.state.reconfigure(index + 2, &[2]);
        assert_eq!(fleet.state.digest().value, after.value, "once is for ever");
        let known = RetiredNode { id: 2, at: at(86_400), index: index + 1 };
        assert_eq!((fleet.state.retired(2), fleet.state.retired(1)), (Some(&known), None));
        let mut bytes = Vec::new();
        fleet.state.write(&mut bytes).unwrap();
        let copy = State::read(&mut bytes.as_slice()).unwrap();
        assert!(copy.retired_nodes().eq(fleet.state.retired_nodes()));
        assert_eq!(copy.retired_nodes().map(|node| node.id).collect::<Vec<_>>(), [2, 3]);
    }
}
