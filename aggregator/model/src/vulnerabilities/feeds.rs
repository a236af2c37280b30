//! The state of the advisory feeds.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{Feed, FeedState};

/// The state of all vulnerability feeds.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct Feeds {
    /// CSAF, KEV, EPSS, NVD, OSV and recalls.
    pub feeds: Vec<FeedStatus>,
    /// One sentence for each partial or stale feed, and for each missing one but OSV and recalls.
    pub warnings: Vec<String>,
}

/// The state of one vulnerability feed.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FeedStatus {
    /// `csaf`, `kev`, `epss`, `nvd`, `osv` or `recalls`.
    #[schema(value_type = String, example = "kev")]
    pub feed: Feed,
    /// `missing`, `partial`, `stale` or `current`.
    #[schema(value_type = String, example = "missing")]
    pub state: FeedState,
    /// False until `cluster upgrade` lets the cluster store this feed.
    pub available: bool,
    /// Outstanding documents, files or recalls of a partial feed, if their number is known.
    pub left: Option<u32>,
    /// Version of the KEV catalogue or EPSS scores.
    pub version: Option<String>,
    /// Number of advisories, CVEs, records or recalls.
    pub entries: usize,
    /// Date of the data, or else of its latest import or check.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub as_of: Option<Time>,
    /// Time of the latest complete `advisories update`.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub checked_at: Option<Time>,
    /// The recorded cursor, if `cursors=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

/// The result of checking a feed for changes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedCheck {
    /// Up to 1 MiB of text that tells the client's next check which files it has fetched. An import
    /// omits it, and leaves the cursor and the time of the latest update as they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// Whether every file of the feed is now imported.
    pub complete: bool,
    /// Outstanding documents, files or recalls, if their number is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left: Option<u32>,
}

/// A file of NVD or OSV whose wanted records are all imported.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedPart {
    /// The highest generation in the watch list that filtered the file.
    pub generation: u32,
    /// The time up to which the file has the publisher's changes (RFC 3339).
    pub as_of: String,
    /// The CVEs that were left out.
    #[serde(default, skip_serializing)]
    pub filtered_out: Vec<String>,
}
