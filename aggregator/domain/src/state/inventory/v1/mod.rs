//! Inventory behaviour that only apply version 1 has. Frozen: released logs must replay to their digests.

pub(in crate::state) mod dicom;
pub(in crate::state) mod equipment;
pub(in crate::state) mod hear;
mod routing;
