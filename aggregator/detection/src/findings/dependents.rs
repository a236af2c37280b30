//! The medical devices that depend on a host, as a finding stores them: `4 infusion pumps (life support) in Ward 4`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::wording::listed;
use wardmesh_inventory::host_kinds::plural;

/// The members of a finding's `detail` with the medical devices that depend on its peer and on its source.
pub const DEPENDENTS: &str = "dependents";
pub const SOURCE_DEPENDENTS: &str = "source_dependents";

/// Their value if the traffic shows none. Without the member, it was not read or is too short to tell.
pub(crate) const NO_DEPENDENTS: &str = "none";

/// The classes and the care areas that are named.
const NAMED_MAX: usize = 3;

#[derive(Default)]
pub(crate) struct DependentDevices {
    /// By the noun of their class.
    pub(crate) counts: BTreeMap<String, usize>,
    pub(crate) areas: BTreeSet<String>,
    pub(crate) has_life_support: bool,
}

impl DependentDevices {
    /// `None` without any device.
    pub(crate) fn into_text(self) -> Option<String> {
        if self.counts.is_empty() {
            return None;
        }
        let mut classes = Vec::from_iter(self.counts);
        classes.sort_by_key(|(_, count)| Reverse(*count));
        let others: usize = classes.iter().skip(NAMED_MAX).map(|(_, count)| count).sum();
        classes.truncate(NAMED_MAX);
        if others > 0 {
            classes.push(("other medical device".to_owned(), others));
        }
        let counts = Vec::from_iter(classes.iter().map(|(noun, count)| plural(*count, noun)));
        let life_support = if self.has_life_support { " (life support)" } else { "" };
        let devices = listed(&counts, counts.len()) + life_support;
        Some(match self.areas.is_empty() {
            true => devices,
            false => format!("{devices} in {}", listed(&Vec::from_iter(self.areas), NAMED_MAX)),
        })
    }
}

/// Dependent devices that are all of one class.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct OnlyClass<'a> {
    pub(super) is_one_device: bool,
    /// The last word of the class's noun, in the singular: `pump`.
    pub(super) kind: &'a str,
}

impl<'a> OnlyClass<'a> {
    /// The one reader of [`DependentDevices::into_text`].
    pub(super) fn read(text: &'a str) -> Option<Self> {
        let devices = text.split(" in ").next().filter(|devices| !devices.contains(" and "))?;
        let devices = devices.split(" (").next()?;
        let kind = devices.rsplit(' ').next()?.trim_end_matches('s');
        Some(Self { is_one_device: devices.starts_with("1 "), kind })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_only_class_is_read_back_from_the_stored_text() {
        let pumps = |is_one_device| Some(OnlyClass { is_one_device, kind: "pump" });
        for (counts, expected) in [
            (&[("infusion pump", 1)][..], pumps(true)),
            (&[("infusion pump", 14)], pumps(false)),
            (&[("infusion pump", 1), ("ventilator", 2)], None),
        ] {
            for areas in [&[][..], &["Ward 4", "A and E"]] {
                let devices = DependentDevices {
                    counts: counts.iter().map(|(noun, n)| ((*noun).to_owned(), *n)).collect(),
                    areas: areas.iter().map(ToString::to_string).collect(),
                    has_life_support: !areas.is_empty(),
                };
                let text = devices.into_text().unwrap();
                assert_eq!(OnlyClass::read(&text), expected, "{text}");
            }
        }
    }
}
