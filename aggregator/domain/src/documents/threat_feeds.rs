//! The indicators that a connector has read from a TAXII collection.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// The place from which a collection is read on. Its key is the connector's name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeedCursor {
    /// A hash of the collection's URL, which may be a secret.
    pub source: String,
    /// As the server wrote it.
    pub added_after: Option<String>,
    /// Valid indicators that exceeded the limits, since the collection was last read whole.
    pub dropped: u64,
}

record!(FeedCursor { source, added_after, dropped });

impl Kind for FeedCursor {
    const NAME: &str = "threat-feed";
    const VERSION: u16 = 1;
}

/// The latest version of a STIX indicator.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeedIndicator {
    /// The time of that version.
    pub modified: Option<Timestamp>,
    /// It has no values, and keeps an earlier version from counting.
    pub is_revoked: bool,
    /// Its values, as lines of a hunt's list.
    pub lines: Vec<String>,
}

record!(FeedIndicator { modified, is_revoked, lines });

/// One of a feed's 256 parts. Its key is `CONNECTOR/NUMBER`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeedIndicators {
    /// By the hash of their STIX ID.
    pub by_id: BTreeMap<u128, FeedIndicator>,
}

record!(FeedIndicators { by_id });

impl Kind for FeedIndicators {
    const NAME: &str = "threat-feed-part";
    const VERSION: u16 = 1;
}
