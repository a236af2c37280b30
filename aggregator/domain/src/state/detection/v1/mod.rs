//! Detection that only apply version 1 runs. Frozen: released logs must replay to their digests.

pub mod firsts;
pub mod hunts;
pub mod incidents;

use wardmesh_common::time::Timestamp;

use crate::advisory::Maker;
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::{Field, best_observed};

/// The time and description of a change of class or vendor in the evidence since `known`.
pub(super) fn class_change(device: &Device, known: Timestamp) -> Option<(Timestamp, String)> {
    let before = device.as_of(known)?;
    let turned = [Field::Class, Field::Vendor].into_iter().filter_map(|field| {
        let (was, is) = (best_observed(&before.evidence, field)?, device.best(field)?);
        let is_same = match field {
            // Its address names whoever registered the block; what the device says itself is nearer.
            Field::Vendor => {
                was.source.is_of_address() || Maker::read(&is.value).is(&Maker::read(&was.value))
            }
            _ => is.value == was.value,
        };
        let is_other = is.first_seen > known && !is_same && !is.source.is_given();
        is_other.then(|| (is.first_seen, format!("{} instead of {}", is.value, was.value)))
    });
    turned.max_by_key(|(at, _)| *at)
}
