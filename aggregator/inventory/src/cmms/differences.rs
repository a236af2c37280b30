//! Compares a CMMS row with the observed values of its device.

use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Field, best_observed};

/// A field whose CMMS value differs from the observed one.
pub struct Difference {
    pub field: Field,
    pub listed: String,
    pub seen: String,
}

/// What a device says of itself otherwise than its entry; a longer name of the same is no other.
pub fn differences(device: &Device, listed: &Listed) -> Vec<Difference> {
    let serial = Some(listed.serial.as_str()).filter(|serial| !serial.is_empty());
    let fields = [
        (Field::Vendor, listed.value(Field::Vendor)),
        (Field::Model, listed.value(Field::Model)),
        (Field::Serial, serial),
        (Field::Software, listed.value(Field::Software)),
    ];
    let believed: Vec<_> = device.believed().cloned().collect();
    let compare = |(field, listed): (Field, Option<&str>)| {
        // Reported software may be a component, so only classified firmware counts.
        let reported = best_observed(&believed, field).filter(|_| field != Field::Software);
        let observed = device.answers().map_or(reported, |answers| answers.get(field));
        let (listed, seen) = (listed?, &observed?.value);
        let is_same = observed.into_iter().chain(reported).any(|known| {
            let (one, other) = (listed.to_lowercase(), known.value.to_lowercase());
            if field == Field::Software {
                return version(&one).eq(version(&other));
            }
            one.contains(&other) || other.contains(&one)
        });
        let (listed, seen) = (listed.to_owned(), seen.to_string());
        (!is_same).then_some(Difference { field, listed, seen })
    };
    fields.into_iter().filter_map(compare).collect()
}

/// The parts of a version, without a leading `v` or `rev` and without leading zeros.
pub(super) fn version(text: &str) -> impl Iterator<Item = &str> {
    let last = text.rsplit(' ').next().unwrap_or(text);
    last.trim_start_matches('v').split(['.', '_', '-']).map(|part| part.trim_start_matches('0'))
}
