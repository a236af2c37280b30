//! Events, findings, exceptions, hunts and guides.

pub(crate) mod drills;
pub(crate) mod events;
pub(crate) mod exceptions;
pub(crate) mod findings;
pub(crate) mod guides;
pub(crate) mod hunts;
pub(crate) mod remote_access;
pub(crate) mod settings;
pub(crate) mod stix;
pub(crate) mod suppressions;
