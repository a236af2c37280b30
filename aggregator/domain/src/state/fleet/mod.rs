//! Sites, sensors, enrolment and batch deduplication.

pub mod dedup;
pub mod enrolment;
pub(super) mod registry;
#[allow(missing_docs)]
pub mod retirement;
pub mod sensors;
pub mod sites;
