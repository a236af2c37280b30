//! Events, findings, exceptions, hunts and guides.

pub(crate) mod drills;
pub mod events;
pub(crate) mod exceptions;
pub mod findings;
pub(crate) mod guides;
pub mod hunts;
pub(crate) mod remote_access;
pub(crate) mod settings;
