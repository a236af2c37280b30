//! The whole configuration file. [`Config`] is a released struct that cannot gain fields, so
//! [`Extras`] holds the remaining settings.

use serde::{Deserialize, Serialize};
use wardmesh_common::config::{ConfigError, Defaults, Layers};
use wardmesh_common::telemetry::LogConfig;
use wardmesh_query::access::SignInSettings;

use super::history::HistoryConfig;
use super::http::HttpSection;
use super::{
    Config, DeliveryConfig, DiskConfig, EndpointConfig, MetricsConfig, NodeConfig, RaftConfig,
    RetentionConfig,
};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    node: NodeConfig,
    ingest: EndpointConfig,
    raft: RaftConfig,
    #[serde(default)]
    http: HttpSection,
    #[serde(default)]
    metrics: MetricsConfig,
    #[serde(default)]
    retention: RetentionConfig,
    #[serde(default)]
    disk: DiskConfig,
    #[serde(default)]
    log: LogConfig,
    #[serde(default)]
    rollups: RollupsConfig,
    #[serde(default)]
    delivery: DeliveryConfig,
    #[serde(default)]
    history: HistoryConfig,
}

/// The default values of the configuration keys, for `config show --defaults`.
pub(crate) fn defaults(layers: &Layers) -> Result<Defaults, ConfigError> {
    let file: File = layers.load()?;
    let secrets = file.node.data.join(DeliveryConfig::SECRETS);
    let mut defaults =
        file.http.defaults().with("rollups", file.rollups).with("delivery.secrets", secrets);
    if let Some(clickhouse) = &file.history.clickhouse {
        defaults = clickhouse.defaults(defaults, "history.clickhouse");
    }
    Ok(defaults.with("", Config::from(file)).without("http.advertise").without("http.oidc.jwks"))
}

impl From<File> for Config {
    fn from(File { node, ingest, raft, http, metrics, retention, disk, log, .. }: File) -> Self {
        Self { node, ingest, raft, http: http.into(), metrics, retention, disk, log }
    }
}

/// The settings that [`Config`] does not hold.
#[derive(Clone, Debug, Default)]
pub struct Extras {
    pub(crate) sign_in: SignInSettings,
    /// Traffic rollups.
    pub rollups: RollupsConfig,
    /// Notifications.
    pub delivery: DeliveryConfig,
    pub(crate) history: HistoryConfig,
    /// Set by `serve`: the folder for uploaded captures.
    pub captures: Option<std::path::PathBuf>,
    /// Set by `serve`: lets the console change settings of the machine that it runs on.
    pub machine: Option<std::sync::Arc<dyn wardmesh_query::backend::machine::Machine>>,
}

impl Extras {
    /// Loads and validates these sections.
    ///
    /// # Errors
    /// [`ConfigError`] if the configuration cannot be read or is invalid. For an invalid value, it
    /// names the key and its source.
    pub fn load(layers: &Layers) -> Result<Self, ConfigError> {
        let File { http, rollups, delivery, history, .. } = layers.load()?;
        let sign_in = http.sign_in().map_err(|(key, fault)| layers.refuse(&key, fault))?;
        if rollups.max_bytes == 0 {
            return Err(layers.refuse(
                "rollups.max_bytes",
                "must be above 0; set rollups.days = 0 to turn rollups off",
            ));
        }
        if !delivery.has_valid_link() {
            return Err(layers.refuse(
                "delivery.link_url",
                "expected a URL such as https://wardmesh.example.org",
            ));
        }
        if history.clickhouse.as_ref().is_some_and(|server| {
            server.cluster.is_none()
                && (server.replicated == Some(true) || !server.fallback_urls.is_empty())
        }) {
            return Err(layers.refuse(
                "history.clickhouse.cluster",
                "is required with replicated or fallback_urls, so that every server has the tables",
            ));
        }
        Ok(Self { captures: None, machine: None, sign_in, rollups, delivery, history })
    }
}

/// Retention of traffic rollups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct RollupsConfig {
    /// Days for which traffic is kept after it arrived; 0 turns rollups off. Default: `90`.
    pub days: u16,
    /// Size on this node, above which the oldest days are removed early. Default: 16 GiB.
    pub max_bytes: u64,
}

impl Default for RollupsConfig {
    fn default() -> Self {
        Self { days: 90, max_bytes: 16 << 30 }
    }
}
