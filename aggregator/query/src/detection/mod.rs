//! Events, findings, exceptions, hunts and guides.

pub(crate) mod change_digest;
pub mod events;
pub mod finding_summaries;
pub mod history;
pub mod hunts;
