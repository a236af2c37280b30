//! A recorded fix covers what was known when it was recorded. Later evidence of the flaw reopens the exposure.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::evidence::Field;

use super::Equipment;

/// A report that was on its way when a person recorded a fix does not contradict it.
pub const REPORT_DELAY: Duration = Duration::from_mins(15);

/// The times at which a piece of equipment showed itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sightings {
    /// When it became known. For listed equipment, when its entry last changed.
    appeared: Option<Timestamp>,
    /// Each text with a version that it has reported, and the latest time that counts.
    versions: Vec<(Box<str>, Timestamp)>,
}

impl Sightings {
    pub(crate) fn of(equipment: Equipment<'_>) -> Self {
        let device = match equipment {
            Equipment::Seen(device) => device,
            Equipment::Unseen(unseen) => {
                return Self { appeared: unseen.listed_at, versions: Vec::new() };
            }
        };
        let derived = device.derived_evidence();
        let all = derived.iter().chain(device.believed()).chain(&device.belief().conflicts);
        let reports = all.filter(|one| one.field == Field::Software && !one.source.is_given());
        let versions = reports
            .map(|one| (one.value.clone(), one.first_seen.max(one.last_seen.minus(REPORT_DELAY))));
        Self { appeared: Some(device.id.0.time()), versions: versions.collect() }
    }

    /// Keeps only their order among the times of some fixes, so that devices can share a profile.
    pub(crate) fn among(equipment: Equipment<'_>, fixes: &BTreeSet<Timestamp>) -> Self {
        if fixes.is_empty() {
            return Self::default();
        }
        let Self { appeared, versions } = Self::of(equipment);
        let rounded =
            |at: Timestamp| Some(fixes.range(..at).next_back()?.plus(Duration::from_millis(1)));
        let versions = versions.into_iter().filter_map(|(text, at)| Some((text, rounded(at)?)));
        Self { appeared: appeared.and_then(rounded), versions: versions.collect() }
    }

    pub(super) fn appeared_after(&self, at: Timestamp) -> bool {
        self.appeared > Some(at)
    }

    pub(super) fn reported_after(&self, version: &str, at: Timestamp) -> bool {
        self.versions.iter().any(|(text, latest)| *latest > at && text.contains(version))
    }
}
