//! The `[delivery]` section.

use std::path::PathBuf;

use serde::Deserialize;

/// A node's settings for notifications. The sinks themselves are replicated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct DeliveryConfig {
    /// The directory of the files that sinks may name; by default `sink-secrets` in `node.data`.
    pub secrets: Option<PathBuf>,
    /// The API's URL for links in messages; by default that of `http.advertise`.
    pub link_url: Option<String>,
}

impl DeliveryConfig {
    /// The name of the default secrets directory.
    pub const SECRETS: &str = "sink-secrets";

    pub(super) fn has_valid_link(&self) -> bool {
        let is_base = |url: url::Url| {
            matches!(url.scheme(), "http" | "https") && !url.as_str().contains(['@', '?', '#'])
        };
        self.link_url.as_ref().is_none_or(|text| text.parse().is_ok_and(is_base))
    }
}
