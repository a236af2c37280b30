//! Events, findings, exceptions, hunts and guides.

pub mod drills;
pub mod events;
pub mod exceptions;
pub mod findings;
pub mod guides;
pub mod history;
pub mod hunts;
pub mod remote_access;
pub mod settings;
pub mod suppressions;
