//! Detects the format of a published file from its contents, since file names are unreliable.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{KnownExploited, Scored};

/// A parsed KEV or EPSS file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Document {
    /// CISA's catalogue of known exploited vulnerabilities (KEV).
    KnownExploited(KnownExploited),
    /// Exploit probabilities (EPSS scores).
    Scored(Scored),
}

#[derive(Deserialize)]
struct Members {
    #[serde(rename = "catalogVersion")]
    catalogue: Option<IgnoredAny>,
    document: Option<IgnoredAny>,
}

impl Document {
    /// Whether a JSON file does not look like CSAF or KEV data, such as an index or a schema in a
    /// publisher's folder. Returns `false` for a malformed JSON object, which may be a damaged
    /// document.
    #[must_use]
    pub fn is_beside(bytes: &[u8]) -> bool {
        match serde_json::from_slice::<Members>(bytes) {
            Ok(members) => members.catalogue.is_none() && members.document.is_none(),
            Err(_) => !bytes.trim_ascii_start().starts_with(b"{"),
        }
    }
}
