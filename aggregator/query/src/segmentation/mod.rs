//! Policies, virtual patches and their rules.

pub mod approvals;
pub mod confirmations;
pub mod consent;
pub mod patches;
pub mod policies;
pub mod policy_changes;
pub mod rollouts;
pub mod rule_exports;
pub mod rule_uses;
pub mod simulations;
