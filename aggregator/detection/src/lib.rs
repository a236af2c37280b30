//! x

pub mod behaviours;
pub mod findings;
pub mod guides;
pub mod hunts;
pub mod indicators;
pub mod remote_access;
