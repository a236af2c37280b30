//! Whether a feed is missing, partial, stale or current.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_domain::state::vulnerabilities::imports::Imports;
use wardmesh_files::days;
use wardmesh_inventory::local_time::{iso_date, year_of};

use crate::exposures::OTHER_FILE;

/// Begins the version of a file that has no date of its own.
const UNDATED: &str = "imported ";

/// NVD's first yearly feed, which also has the earlier CVEs.
pub const NVD_FIRST_YEAR: u16 = 2002;

/// The part of NVD or OSV whose date is that of the latest complete update.
pub const SYNCED: &str = "synced";

/// The stored data of one feed.
#[derive(Debug)]
pub struct Freshness {
    pub feed: Feed,
    pub version: Option<String>,
    /// Advisories, CVEs, records or recalls.
    pub entries: usize,
    /// Outstanding files or records, or 0 if their number is unknown. `None` if nothing is outstanding.
    pub left: Option<u32>,
    /// The date of the data, or else of its import.
    pub as_of: Option<Timestamp>,
    pub now: Timestamp,
}

wardmesh_common::closed_set! {
    pub enum FeedState {
        Missing = "missing",
        Partial = "partial",
        Stale = "stale",
        Current = "current",
    }
}

impl Freshness {
    /// The age in days, if the feed is stale.
    fn overdue(&self) -> Option<u64> {
        let most = match self.feed {
            Feed::Csaf | Feed::Recalls => 30,
            _ => 14,
        };
        Some(self.now.since(self.as_of?).as_secs() / 86_400).filter(|age| *age > most)
    }

    /// A filtered feed may be complete without a stored record.
    fn is_missing(&self) -> bool {
        self.entries == 0 && !(matches!(self.feed, Feed::Nvd | Feed::Osv) && self.as_of.is_some())
    }

    pub fn state(&self) -> FeedState {
        match (self.left, self.overdue()) {
            _ if self.is_missing() => FeedState::Missing,
            (Some(_), _) => FeedState::Partial,
            (None, Some(_)) => FeedState::Stale,
            (None, None) => FeedState::Current,
        }
    }

    pub fn warning(&self) -> Option<String> {
        let (subject, unit) = match self.feed {
            Feed::Csaf => ("CSAF advisories are", "document"),
            Feed::Kev => ("the KEV catalogue is", "file"),
            Feed::Epss => ("EPSS scores are", "file"),
            Feed::Nvd => ("NVD's CVE records are", "file"),
            Feed::Osv => ("OSV's package records are", "file"),
            Feed::Recalls => ("FDA recalls are", "record"),
        };
        match self.left {
            _ if self.is_missing() => Some(format!("{subject} missing")),
            Some(0) => Some(format!("{subject} partial")),
            Some(1) => Some(format!("{subject} partial (1 {unit} left)")),
            Some(left) => Some(format!("{subject} partial ({left} {unit}s left)")),
            None => self.overdue().map(|age| format!("{subject} stale ({age} days old)")),
        }
    }
}

/// The date of the oldest imported file of NVD or OSV, and the number of files that were never imported.
pub fn bulk_state(imports: &Imports, feed: Feed) -> (Option<Timestamp>, Option<u32>) {
    let whole = || imports.parts(feed).filter(|part| ![OTHER_FILE, SYNCED].contains(&&*part.name));
    let Some(newest) = whole().map(|part| part.as_of).max() else {
        return (imports.parts(feed).map(|part| part.as_of).max(), Some(0));
    };
    let years = (NVD_FIRST_YEAR..=last_nvd_year(newest)).filter(|_| feed == Feed::Nvd);
    let missing = years.filter(|year| whole().all(|part| part.name != year.to_string())).count();
    let synced = imports.parts(feed).find(|part| part.name == SYNCED).map(|part| part.as_of);
    (whole().map(|part| part.as_of).min().max(synced), (missing > 0).then_some(missing as u32))
}

/// The latest year whose feed must exist. A new year's appears within its first days.
pub fn last_nvd_year(at: Timestamp) -> u16 {
    year_of(at.minus(std::time::Duration::from_hours(7 * 24)))
}

/// The version for a file without a date.
pub fn undated_version(now: Timestamp) -> String {
    format!("{UNDATED}{}", iso_date(now))
}

/// The day of publication or import that a version names.
pub fn date_of(version: &str) -> Option<Timestamp> {
    days(version).into_iter().min()
}

/// Whether `version` is known to have been published before `stored`.
pub fn is_older(version: &str, stored: &str) -> bool {
    let published = |version: &str| date_of(version).filter(|_| !version.starts_with(UNDATED));
    published(version).zip(published(stored)).is_some_and(|(new, old)| new < old)
}
