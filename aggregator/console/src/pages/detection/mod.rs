//! Events, findings, exceptions, hunts and guides.

pub(crate) mod campaigns;
pub(crate) mod drills;
pub(crate) mod findings;
pub(crate) mod guides;
pub(crate) mod hunts;
