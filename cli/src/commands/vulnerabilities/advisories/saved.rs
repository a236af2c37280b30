//! The state of each feed in a folder that `advisories update --save` wrote.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;

#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct SavedState {
    /// Outstanding files or records: 0 if their number is unknown, and `None` if the feed is complete.
    pub(super) left: Option<u32>,
    /// The time up to which a complete feed has the publisher's changes.
    pub(super) as_of: Option<String>,
}

impl SavedState {
    pub(super) fn path(folder: &Path, feed: Feed) -> PathBuf {
        folder.join(format!(".{feed}.state"))
    }

    /// A state that cannot be read counts as incomplete.
    pub(super) fn all(folder: &Path) -> Vec<(Feed, Self)> {
        let read = |feed: &Feed| {
            let bytes = fs::read(Self::path(folder, *feed)).ok()?;
            Some((
                *feed,
                serde_json::from_slice(&bytes).unwrap_or(Self { left: Some(0), as_of: None }),
            ))
        };
        Feed::ALL.iter().filter_map(read).collect()
    }

    pub(super) fn as_of(&self) -> Option<Timestamp> {
        self.as_of.as_ref()?.parse().ok()
    }
}
