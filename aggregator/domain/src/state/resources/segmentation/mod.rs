//! Segmentation policies of apply version 2: their revisions, and their rollout at each site.
//!
//! ```text
//! definition ─► revision ─► simulation ─► rollout at each site
//! ```
//!
//! `apply` stores them and guards the order simulate, approve, confirm. `wardmesh_analysis::segmentation` evaluates them.

#[allow(missing_docs)]
mod change;
#[allow(missing_docs)]
mod definition;
#[allow(missing_docs)]
mod enforcement;
mod exempt;
#[allow(missing_docs)]
mod groups;
#[allow(missing_docs)]
mod revisions;
#[allow(missing_docs)]
mod rollout;
#[allow(missing_docs)]
mod terms;
#[cfg(test)]
pub(in crate::state) mod tests;

pub use change::PolicyChange;
#[doc(hidden)]
pub use change::Step;
pub(in crate::state) use change::{CHANGE, DRIFT};
#[doc(hidden)]
pub use definition::{Definition, ENTRIES_MAX, Entry, Role, Support};
#[doc(hidden)]
pub use enforcement::Enforcement;
pub(in crate::state) use enforcement::{DESCRIBE, StoredEnforcement};
pub(in crate::state) use exempt::EXEMPT;
pub(crate) use exempt::ExemptHosts;
pub use exempt::Exemption;
pub(in crate::state) use groups::{CHANGE_GROUP, UPDATE_GROUP};
#[doc(hidden)]
pub use groups::{
    DeviceGroup, GROUPS_MAX, GroupChange, GroupSettings, GroupUpdate, MEMBERS_MAX, Member,
};
#[doc(hidden)]
pub use revisions::{Draft, Revision, Target};
#[doc(hidden)]
pub use rollout::{Approval, Approve, Confirm, Deployment, Resolution, Rollout, Simulation};
pub use rollout::{Drift, MULTICAST_GROUPS};
#[doc(hidden)]
pub use terms::{Direction, Family, Peer, Ports, Prefix, Protocol, Verdict};
