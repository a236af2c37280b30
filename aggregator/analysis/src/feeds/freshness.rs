//! Whether a feed is missing, stale or current.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::feeds::Feed;

use crate::files::days;

/// Begins the version of a file that has no date of its own.
const UNDATED: &str = "imported ";

/// The stored data of one feed.
#[derive(Debug)]
pub struct Freshness {
    pub feed: Feed,
    pub version: Option<String>,
    /// Advisories or CVEs.
    pub entries: usize,
    /// The date of the data, or else of its import.
    pub as_of: Option<Timestamp>,
    pub now: Timestamp,
}

impl Freshness {
    /// The age in days, if the feed is stale.
    fn overdue(&self) -> Option<u64> {
        let most = match self.feed {
            Feed::Csaf => 30,
            _ => 14,
        };
        Some(self.now.since(self.as_of?).as_secs() / 86_400).filter(|age| *age > most)
    }

    pub fn state(&self) -> &'static str {
        match (self.entries, self.overdue()) {
            (0, _) => "missing",
            (_, Some(_)) => "stale",
            (_, None) => "current",
        }
    }

    pub fn warning(&self) -> Option<String> {
        let subject = match self.feed {
            Feed::Csaf => "CSAF advisories are",
            Feed::Kev => "the KEV catalogue is",
            Feed::Epss => "EPSS scores are",
            feed => &format!("feed {feed} is"),
        };
        match self.entries {
            0 => Some(format!("{subject} missing")),
            _ => self.overdue().map(|age| format!("{subject} stale ({age} days old)")),
        }
    }
}

pub fn iso_date(time: Timestamp) -> String {
    format!("{:.10}", time.to_rfc3339_millis())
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
