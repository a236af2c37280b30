//! The node's configuration: read from a file and the environment, validated, and passed to each
//! component as its own struct.
//!
//! [`Config::load`] validates it, and its errors name the key and its source.
//!
//! `endpoint.rs` defines `[ingest]` and `[raft]`, and `http.rs`, `delivery.rs` and `history.rs` define the sections of their names. The doc comments
//! of the keys generate `docs/reference/configuration-keys.md`.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use wardmesh_common::config::{ConfigError, Defaults, Layers};
use wardmesh_common::id::NodeId;
use wardmesh_common::space::Limits;
use wardmesh_common::telemetry::LogConfig;

mod delivery;
mod endpoint;
mod history;
mod http;

pub use delivery::DeliveryConfig;
pub use endpoint::{EndpointConfig, RaftConfig};
pub use history::HistoryConfig;
pub use http::HttpConfig;

/// The sections of a node's configuration.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    pub node: NodeConfig,
    pub ingest: EndpointConfig,
    pub raft: RaftConfig,
    #[serde(default)]
    pub http: HttpConfig,
    #[serde(default)]
    pub metrics: MetricsConfig,
    #[serde(default)]
    pub retention: RetentionConfig,
    #[serde(default)]
    pub disk: DiskConfig,
    #[serde(default)]
    pub log: LogConfig,
    #[serde(default, skip_serializing)]
    pub rollups: RollupsConfig,
    #[serde(default, skip_serializing)]
    pub delivery: DeliveryConfig,
    #[serde(default, skip_serializing)]
    pub history: HistoryConfig,
}

/// An invalid value's key, and the reason that it is invalid.
type Fault = (String, String);

fn fault(key: &str, why: impl Into<String>) -> Fault {
    (key.to_owned(), why.into())
}

impl Config {
    /// Loads and validates the configuration. The `config check` and `run` commands both call this.
    ///
    /// # Errors
    /// [`ConfigError`] if the configuration cannot be read or is invalid. For an invalid value, it
    /// names the key and its source.
    pub fn load(layers: &Layers) -> Result<Self, ConfigError> {
        let config: Self = layers.load()?;
        config.check().map_err(|(key, fault)| layers.refuse(&key, fault))?;
        Ok(config)
    }

    fn check(&self) -> Result<(), Fault> {
        self.ingest.check("ingest", &self.node)?;
        self.raft.endpoint().check("raft", &self.node)?;
        self.raft.check_times()?;
        self.http.check()?;
        if self.disk.low_bytes < self.disk.reserve_bytes {
            let DiskConfig { low_bytes, reserve_bytes } = self.disk;
            let why = format!("{low_bytes} is below disk.reserve_bytes, {reserve_bytes}");
            return Err(fault("disk.low_bytes", why));
        }
        self.log.check().map_err(|cause| fault("log.filter", cause.to_string()))?;
        if self.rollups.max_bytes == 0 {
            let why = "must be above 0; set rollups.days = 0 to turn rollups off";
            return Err(fault("rollups.max_bytes", why));
        }
        if !self.delivery.has_valid_link() {
            let why = "expected a URL such as https://wardmesh.example.org";
            return Err(fault("delivery.link_url", why));
        }
        self.history.check()
    }

    /// The default values of the keys, for `config show --defaults`.
    pub(crate) fn defaults(&self) -> Defaults {
        let secrets = self.node.data.join(DeliveryConfig::SECRETS);
        let mut defaults =
            self.http.defaults().with("rollups", self.rollups).with("delivery.secrets", secrets);
        if let Some(clickhouse) = &self.history.clickhouse {
            defaults = clickhouse.defaults(defaults, "history.clickhouse");
        }
        defaults.with("", self).without("http.advertise").without("http.oidc.jwks")
    }
}

/// The `[node]` section: the node's identity and data directory.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    /// Node ID. It is stored at the first start and never reused. Default: from the certificate, or generated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<NodeId>,
    /// Display name. Required.
    pub name: String,
    /// Data directory. Required.
    pub data: PathBuf,
    /// Cluster name: one lower-case DNS label, the same on all nodes. Required with `authority`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
}

/// The `[metrics]` section: the listener for Prometheus metrics and health probes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct MetricsConfig {
    /// Address of the metrics and probes, which need no token. Default: `127.0.0.1:9464`.
    pub listen: SocketAddr,
}

impl Default for MetricsConfig {
    fn default() -> Self {
        Self { listen: ([127, 0, 0, 1], 9464).into() }
    }
}

/// The `[retention]` section: limits on the event archive, the audit log and the Raft log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct RetentionConfig {
    /// Size of the event archive. The oldest files are deleted first. Default: 64 GiB.
    pub archive_bytes: u64,
    /// Days for which audit entries are kept. Default: `2192`, which is six years.
    pub audit_days: std::num::NonZeroU16,
    /// Log entries between snapshots. Default: `20000`.
    pub snapshot_entries: u64,
    /// Log that is kept for a lagging follower, which needs a snapshot once it is further behind. Default: 2 GiB.
    pub laggard_bytes: u64,
}

impl Default for RetentionConfig {
    fn default() -> Self {
        Self {
            archive_bytes: 64 * 1024 * 1024 * 1024,
            audit_days: const { std::num::NonZeroU16::new(2_192).unwrap() },
            snapshot_entries: 20_000,
            laggard_bytes: 2 * 1024 * 1024 * 1024,
        }
    }
}

/// The `[rollups]` section: retention of traffic rollups.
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

/// The `[disk]` section: thresholds for free space on the data directory's volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct DiskConfig {
    /// Below this much free space the node accepts no new commands, and transfers leadership to a node that has space.
    /// Default: 512 MiB.
    pub low_bytes: u64,
    /// Below this much free space a follower accepts no more entries either, and a start waits. Default: 128 MiB.
    pub reserve_bytes: u64,
}

impl Default for DiskConfig {
    fn default() -> Self {
        Self { low_bytes: 512 * 1024 * 1024, reserve_bytes: 128 * 1024 * 1024 }
    }
}

impl From<DiskConfig> for Limits {
    fn from(DiskConfig { low_bytes, reserve_bytes }: DiskConfig) -> Self {
        Self { low: low_bytes, reserve: reserve_bytes }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    use wardmesh_common::id::{SensorId, TenantId};
    use wardmesh_common::testkit::write_identity;
    use wardmesh_common::tls::Principal;
    use wardmesh_common::tls::authority::{Authority, to_pem};

    use super::*;

    /// Loads a valid sample configuration after replacing `from` with `to` in its text.
    fn load(folder: &Path, (from, to): (&str, &str)) -> Result<Config, String> {
        let at = |name: &str| folder.join(name).display().to_string();
        let endpoint = |name: &str| {
            format!(
                "[{name}]\nlisten = '127.0.0.1:0'\nadvertise = '{name}:4433'\n\
                identity = {{ certificate = '{}', key = '{}', authority = '{}' }}\n",
                at("certificate.pem"),
                at("key.pem"),
                at("authority.pem"),
            )
        };
        let node = "[node]\nid = 1\nname = 'n'\ndata = '/data'\n[http]\nadvertise = 'h:1'\n";
        let toml =
            format!("{node}{}{}[log]\nfilter = 'info'", endpoint("ingest"), endpoint("raft"));
        let file = folder.join("aggregator.toml");
        std::fs::write(&file, toml.replace(from, to)).unwrap();
        let layers = Layers { file: Some(file), ..Layers::default() };
        Config::load(&layers).map_err(|error| error.to_string())
    }

    #[test]
    fn what_could_not_run_is_refused_with_its_key() {
        let folder = tempfile::tempdir().unwrap();
        let cluster = "c".to_owned();
        write_identity(folder.path(), &Principal::Node { cluster: cluster.clone(), node: 1 });
        assert!(load(folder.path(), ("", "")).is_ok());
        for (change, key) in [
            (("id = 1", "id = 2"), "node.id"),
            (("ingest:4433", "ingest"), "ingest.advertise"),
            (("raft:4433", "raft:port"), "raft.advertise"),
            (("h:1", "h"), "http.advertise"),
            (
                ("[http]", "[delivery]\nallowed_networks = ['10.0.0.0/33']\n[http]"),
                "delivery.allowed_networks",
            ),
            (
                ("[http]", "[delivery]\nsecret_hosts = ['mail=smtp.example.org:25']\n[http]"),
                "delivery.secret_hosts",
            ),
            (
                ("[http]", "[http]\ntls = { certificate = 'none.pem', key = 'none.key' }"),
                "http.tls",
            ),
            (("[http]", "[http]\nadmin_token = 'none'"), "http.admin_token"),
            (("[http]", "[http]\naccount_key = 'none'"), "http.account_key"),
            (("[http]", "[http]\nrequire_mfa = true"), "http.require_mfa"),
            (("[http]", "[http]\nidle_timeout = '0s'"), "http.idle_timeout"),
            (("[http]", "[http]\ntrusted_proxies = ['proxy']"), "http.trusted_proxies"),
            (("/key.pem", "/none.pem"), "ingest.identity"),
            (("[log]", "[disk]\nlow_bytes = 1\n[log]"), "disk.low_bytes"),
            (("'info'", "'a=b=c'"), "log.filter"),
        ] {
            let error = load(folder.path(), change).unwrap_err();
            assert!(error.contains(&format!("aggregator.toml: key '{key}': ")), "{error}");
        }
        let (tenant, sensor) = (TenantId::default_tenant(), SensorId::from_random([7; 16]));
        write_identity(folder.path(), &Principal::Sensor { cluster, tenant, sensor });
        let error = load(folder.path(), ("", "")).unwrap_err();
        assert!(error.contains("key 'ingest.identity.certificate': "), "{error}");
    }
    #[test]
    fn a_node_may_sign_for_itself() {
        let folder = tempfile::tempdir().unwrap();
        write_identity(folder.path(), &Principal::Node { cluster: "c".into(), node: 1 });
        let (authority, key) = Authority::draw("ours").unwrap();
        std::fs::write(folder.path().join("ca.pem"), to_pem(&authority.accepted())).unwrap();
        std::fs::write(folder.path().join("ca.key"), key).unwrap();
        let at = |name: &str| folder.path().join(name).display().to_string();
        let (certificate, key) = (at("ca.pem"), at("ca.key"));
        let authority =
            format!("[ingest.authority]\ncertificate = '{certificate}'\nkey = '{key}'\n[log]");
        let error = load(folder.path(), ("[log]", &authority)).unwrap_err();
        assert!(error.contains("key 'ingest.authority': "), "{error}");
        let identity = format!(
            "ingest:4433'\nidentity = {{ certificate = '{}', key = '{}', authority = '{}' }}",
            at("certificate.pem"),
            at("key.pem"),
            at("authority.pem"),
        );
        let own =
            format!("ingest:4433'\nauthority = {{ certificate = '{certificate}', key = '{key}' }}");
        let error = load(folder.path(), (&identity, &own)).unwrap_err();
        assert!(error.contains("key 'node.cluster': "), "{error}");
    }
}
