//! The `[history.clickhouse]` section of a node's configuration.

use std::path::PathBuf;

use serde::Deserialize;
use url::Url;
use wardmesh_common::config::Defaults;

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClickHouseConfig {
    /// The HTTP or HTTPS interface. `HTTPS_PROXY` and `NO_PROXY` apply. Required.
    pub(crate) url: ServerUrl,
    /// Other servers of `cluster`, tried when one fails.
    #[serde(default)]
    pub fallback_urls: Vec<ServerUrl>,
    /// Give each Wardmesh cluster its own, because retention applies to the whole table. Default: `wardmesh`.
    #[serde(default = "database")]
    pub(crate) database: Identifier,
    /// Default: `default`.
    pub(crate) user: Option<String>,
    /// Read for each request, so a new password needs no restart.
    pub(crate) password_file: Option<PathBuf>,
    /// PEM certificates to trust besides the system's.
    pub(crate) ca_file: Option<PathBuf>,
    /// A cluster in the server's `remote_servers`.
    pub cluster: Option<Identifier>,
    /// Create replicated tables. Default: `true` with `cluster`.
    pub replicated: Option<bool>,
    /// Whole UTC days for which events are kept after they arrive; 0 keeps all. Default: `180`.
    #[serde(default = "retention_days")]
    pub(crate) retention_days: u16,
}

impl ClickHouseConfig {
    pub(super) fn user(&self) -> &str {
        self.user.as_deref().unwrap_or("default")
    }

    pub(super) fn is_replicated(&self) -> bool {
        self.replicated.unwrap_or(self.cluster.is_some())
    }

    /// Adds the values of its optional keys below a section.
    pub fn defaults(&self, defaults: Defaults, section: &str) -> Defaults {
        defaults
            .with(&format!("{section}.database"), &self.database.0)
            .with(&format!("{section}.user"), self.user())
            .with(&format!("{section}.replicated"), self.is_replicated())
            .with(&format!("{section}.retention_days"), self.retention_days)
    }
}

fn database() -> Identifier {
    Identifier("wardmesh".to_owned())
}

const fn retention_days() -> u16 {
    180
}

/// A name that needs no escaping between SQL quotes of any kind.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct Identifier(String);

impl TryFrom<String> for Identifier {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_plain =
            text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
        (is_plain && (1..=64).contains(&text.len()))
            .then_some(Self(text))
            .ok_or("expected 1 to 64 letters, digits, underscores or hyphens")
    }
}

impl std::fmt::Display for Identifier {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// The URL of an HTTP interface. It holds no credentials, so it may be logged.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct ServerUrl(pub(crate) Url);

impl TryFrom<String> for ServerUrl {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_base =
            |url: &Url| matches!(url.scheme(), "http" | "https") && !text.contains(['@', '?', '#']);
        text.parse().ok().filter(is_base).map(Self).ok_or(
            "expected a URL such as https://clickhouse.example.org:8443; credentials belong in \
             user and password_file",
        )
    }
}
