//! Counts the units of work that met and missed their due dates.

use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::detection::work::{Origin, Progress};

use crate::view::View;
use crate::work::figures::QUARTER_DAYS;

#[derive(Debug, Default)]
pub struct Timeliness {
    pub met: u64,
    pub missed: u64,
}

impl Timeliness {
    /// Of the last quarter, at some sites or at all. Closing an item excuses none of its open units.
    pub fn of(view: &View<'_>, sites: &[SiteId]) -> Self {
        let now = view.at();
        let since = now.minus(Duration::from_hours(24 * QUARTER_DAYS));
        let mut counts = Self::default();
        for item in view.work_items().filter(|item| item.task.origin != Origin::Finding) {
            let is_due = item.due < now && (item.closed_at.is_none() || item.due >= since);
            let here = item.units.iter().filter(|unit| {
                sites.is_empty() || unit.site.as_ref().is_some_and(|site| sites.contains(site))
            });
            for unit in here {
                match unit.progress {
                    Progress::Fixed | Progress::Done if unit.at < since => {}
                    Progress::Fixed | Progress::Done if unit.at <= item.due => counts.met += 1,
                    Progress::Fixed | Progress::Done => counts.missed += 1,
                    Progress::Open => counts.missed += u64::from(is_due),
                    Progress::Deferred | Progress::Removed => {}
                }
            }
        }
        counts
    }
}
