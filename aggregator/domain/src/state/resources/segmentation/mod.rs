//! Segmentation policies of apply version 2: their revisions, and their rollout at each site.
//!
//! ```text
//! definition ─► revision ─► simulation ─► rollout at each site
//! ```
//!
//! `apply` stores them and guards the order simulate, approve, confirm. `wardmesh_segmentation` evaluates them.

mod change;
mod definition;
mod enforcement;
mod exempt;
mod groups;
mod revisions;
mod rollout;
mod terms;
#[cfg(test)]
pub(in crate::state) mod tests;

pub(in crate::state) use change::{APPROVE_ALONE, CHANGE, DRIFT};
pub use change::{PolicyChange, SoleApproval, Step};
pub use definition::{Definition, ENTRIES_MAX, Entry, Role, Support};
pub use enforcement::Enforcement;
pub(in crate::state) use enforcement::{DESCRIBE, StoredEnforcement};
pub(in crate::state) use exempt::EXEMPT;
pub(crate) use exempt::ExemptHosts;
pub use exempt::Exemption;
pub(in crate::state) use groups::{CHANGE_GROUP, UPDATE_GROUP};
pub use groups::{
    DeviceGroup, GROUPS_MAX, GroupChange, GroupSettings, GroupUpdate, MEMBERS_MAX, Member,
};
pub use revisions::{Draft, PolicyKind, Revision, Target};
pub use rollout::{Approval, Approve, Confirm, Deployment, Resolution, Rollout, Simulation};
pub use rollout::{Drift, MULTICAST_GROUPS};
pub use terms::{Direction, Family, Peer, Ports, Prefix, Protocol, Verdict};
