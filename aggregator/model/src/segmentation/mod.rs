//! Policies, virtual patches and their rules.

pub mod approvals;
pub mod consent;
pub mod groups;
pub mod policies;
