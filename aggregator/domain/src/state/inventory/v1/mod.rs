//! Inventory behaviour that only apply version 1 has. Frozen: released logs must replay to their digests.

pub mod assets;
pub(in crate::state) mod dicom;
pub(in crate::state) mod equipment;
mod routing;
pub(in crate::state) mod traffic;
