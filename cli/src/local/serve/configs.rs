//! Generates the node's and the sensor's configuration.

use anyhow::Context;
use wardmesh_common::config::Layers;
use wardmesh_common::telemetry::LogConfig;
use wardmesh_common::tls::IdentityFiles;
use wardmesh_common::tls::authority::AuthorityFiles;
use wardmesh_node::config as node;
use wardmesh_sensor::config as sensor;
use wardmesh_sensor::uplink::UplinkConfig;

use super::addresses::{API_PORT, Addresses, local};
use super::certificate;
use super::choices::Choices;
use super::controls::Controls;
use super::directory::ACCOUNT_KEY;
use super::directory::{
    AUTHORITY, Directory, NODE_CONFIG, NODE_DATA, SENSOR, SENSOR_CA, SENSOR_CONFIG,
    SENSOR_IDENTITY, SENSOR_SPOOL, TOKEN,
};
use super::limits::Limits;

/// The cluster's name in certificates.
const CLUSTER: &str = "wardmesh";

const COMMENT: &str =
    "Rewritten at each start of 'wardmesh serve'. Override keys with WARDMESH__SECTION__KEY.";

/// Warnings, and the outcome of each `--replay`.
const LOG_FILTER: &str = "warn,openraft=error,wardmesh_sensor::worker::import=info";

fn section(variable: &str) -> Option<&str> {
    variable.strip_prefix("WARDMESH__")?.split("__").next()
}

fn is_sensor_override(variable: &str) -> bool {
    matches!(section(variable), Some("CAPTURE" | "PIPELINE" | "PRIVACY" | "SPOOL" | "UPLINK"))
}

/// Whether an environment variable sets a key that the sensor would reject. `LOG` applies to both.
pub(super) fn is_node_override(variable: &str) -> bool {
    section(variable).is_some_and(|section| section != "LOG") && !is_sensor_override(variable)
}

fn log() -> LogConfig {
    LogConfig { filter: LOG_FILTER.to_owned(), ..LogConfig::default() }
}

/// Writes the node's configuration and loads it with the environment's overrides.
pub(super) fn node(
    directory: &Directory,
    addresses: &Addresses,
    choices: &Choices,
) -> anyhow::Result<node::Config> {
    let file = |name: &str| directory.path(AUTHORITY).join(name);
    let endpoint = |listen, purpose| node::EndpointConfig {
        listen,
        advertise: addresses.advertised(listen),
        identity: None,
        authority: Some(AuthorityFiles {
            certificate: file(&format!("{purpose}-ca.pem")),
            key: file(&format!("{purpose}-ca.key")),
            trusted: None,
        }),
    };
    let mut metrics = node::MetricsConfig::default();
    if addresses.api.port() != API_PORT {
        metrics.listen.set_port(0);
    }
    let config = node::Config {
        node: node::NodeConfig {
            id: None,
            name: addresses.host_name.clone(),
            data: directory.path(NODE_DATA),
            cluster: Some(CLUSTER.to_owned()),
        },
        ingest: endpoint(addresses.ingest, "ingest"),
        raft: endpoint(addresses.raft, "raft").into(),
        http: node::HttpConfig {
            listen: addresses.api,
            advertise: addresses.advertised(addresses.api),
            tls: (!choices.api_address().ip().is_loopback())
                .then(|| certificate::own_files(directory)),
            admin_token: Some(directory.path(TOKEN)),
            account_key: Some(directory.path(ACCOUNT_KEY)).filter(|key| key.exists()),
            ..node::HttpConfig::default()
        },
        metrics,
        retention: node::RetentionConfig {
            archive_bytes: Limits::load(directory)?.archive_bytes,
            ..node::RetentionConfig::default()
        },
        disk: node::DiskConfig::default(),
        log: log(),
        rollups: node::RollupsConfig::default(),
        delivery: node::DeliveryConfig::default(),
        history: node::HistoryConfig::default(),
    };
    directory.write_toml(NODE_CONFIG, COMMENT, &config)?;
    let layers = layers(directory, choices);
    let loaded = node::Config::load(&layers)?;
    let fixed = [
        ("node.data", "--data", loaded.node.data == config.node.data),
        ("http.admin_token", "DIR/admin-token", loaded.http.admin_token == config.http.admin_token),
        ("http.listen", "--listen", loaded.http.listen == config.http.listen),
        (
            "ingest.listen",
            "--listen and --ingest-port",
            loaded.ingest.listen == config.ingest.listen,
        ),
        ("raft.listen", "--listen and --raft-port", loaded.raft.listen == config.raft.listen),
    ];
    match fixed.into_iter().find(|(.., is_unchanged)| !is_unchanged) {
        Some((key, source, _)) => {
            Err(layers.refuse(key, format!("'wardmesh serve' takes it from {source}")).into())
        }
        None => with_secrets(directory, loaded),
    }
}

fn layers(directory: &Directory, choices: &Choices) -> Layers {
    let mut layers = Layers::of_process(Some(&directory.path(NODE_CONFIG)), Vec::new());
    layers.environment.extend(choices.variables.clone());
    layers.environment.retain(|variable, _| !is_sensor_override(variable));
    layers
}

/// Fails if a node would refuse the variables of these choices.
pub(super) fn try_node(directory: &Directory, choices: &Choices) -> anyhow::Result<()> {
    node::Config::load(&layers(directory, choices))?;
    Ok(())
}

fn with_secrets(directory: &Directory, mut config: node::Config) -> anyhow::Result<node::Config> {
    let secrets = directory.path(node::DeliveryConfig::SECRETS);
    std::fs::create_dir_all(&secrets)
        .with_context(|| format!("cannot create {}", secrets.display()))?;
    config.delivery.secrets.get_or_insert(secrets);
    Ok(config)
}

pub(super) fn sensor_identity(directory: &Directory) -> IdentityFiles {
    let file = |name| directory.path(SENSOR).join(name);
    IdentityFiles {
        certificate: file(SENSOR_IDENTITY),
        key: file(SENSOR_IDENTITY),
        authority: file(SENSOR_CA),
    }
}

/// Writes the sensor's configuration.
pub(super) fn sensor(controls: &Controls) -> anyhow::Result<()> {
    let Controls { directory, addresses, .. } = controls;
    let folder = directory.path(SENSOR).join(SENSOR_SPOOL);
    let interfaces = controls.choices().interfaces;
    let addresses = vec![local(addresses.ingest).to_string()];
    let config = sensor::Config {
        identity: sensor_identity(directory),
        uplink: UplinkConfig { addresses, backoff_max_ms: 1_000, ..UplinkConfig::default() },
        spool: sensor::SpoolConfig {
            folder,
            budget_bytes: Some(Limits::load(directory)?.spool_bytes),
            ..sensor::SpoolConfig::default()
        },
        capture: sensor::CaptureConfig { interfaces, ..sensor::CaptureConfig::default() },
        log: log(),
        ..sensor::Config::default()
    };
    directory.write_toml(&format!("{SENSOR}/{SENSOR_CONFIG}"), COMMENT, &config)
}
