//! Policies, virtual patches and their rules.

pub(crate) mod groups;
pub(crate) mod patches;
pub mod policies;
