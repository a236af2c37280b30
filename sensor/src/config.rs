//! The sensor's configuration: the sum of its parts' structs.

use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use wardmesh_common::config::{ConfigError, Defaults, Layers, check_address};
use wardmesh_common::telemetry::LogConfig;
use wardmesh_common::tls::{Identity, IdentityFiles, Principal};

use crate::capture::live::Filter;
use crate::confine::User;
use crate::enrolment::{Papers, told_nodes};
use crate::pipeline::PipelineConfig;
use crate::privacy::PrivacyConfig;
use crate::uplink::UplinkConfig;

mod sizing;
mod source;
mod uplink;

pub(crate) use source::NetflowConfig;
pub use source::{Entry, SourceConfig};
pub(crate) use uplink::route;

/// The smallest spool, bytes: below, it holds hardly more than one batch as the wire allows it, and
/// the sensor could never get ahead of its uplink.
pub(crate) const BUDGET_BYTES_MIN: u64 = 2 * 1024 * 1024;

/// Maximum number of excluded networks, because each packet is compared with all of them.
const EXCLUDED_MAX: usize = 256;

/// The sections of a sensor's configuration. Who the sensor is stands in its certificate.
#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Config {
    /// Default: the files that enrolment writes to `/var/lib/wardmesh-sensor/identity`. For token enrolment,
    /// `certificate` and `key` name the same file.
    pub identity: IdentityFiles,
    pub uplink: UplinkConfig,
    pub spool: SpoolConfig,
    pub capture: CaptureConfig,
    /// Other sources than interfaces, each a `[[source]]` table.
    #[serde(skip_serializing)]
    pub source: Vec<Entry>,
    pub log: LogConfig,
    /// The user or `uid:gid` to switch to when started as root. It must own the spool.
    pub user: Option<String>,
    #[serde(skip_serializing)]
    pub privacy: PrivacyConfig,
    #[serde(skip_serializing)]
    pub pipeline: PipelineConfig,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            identity: enrolled(),
            uplink: UplinkConfig::default(),
            spool: SpoolConfig::default(),
            capture: CaptureConfig::default(),
            source: Vec::new(),
            log: LogConfig::default(),
            user: None,
            privacy: PrivacyConfig::default(),
            pipeline: PipelineConfig::default(),
        }
    }
}

/// Where a service keeps its state (systemd's `StateDirectory`).
const STATE: &str = "/var/lib/wardmesh-sensor";

fn enrolled() -> IdentityFiles {
    let file = |name: &str| Path::new(STATE).join("identity").join(name);
    let certificate = file("identity.pem");
    IdentityFiles { key: certificate.clone(), certificate, authority: file("authority.pem") }
}

/// The key of a value that cannot be used, and why.
type Fault = (&'static str, String);

impl Config {
    /// Reads the layers and refuses what could not run, so that `config check` and `run` agree.
    ///
    /// # Errors
    /// [`ConfigError`], which names the key and the layer.
    pub fn load(layers: &Layers) -> Result<Self, ConfigError> {
        let config = Self::read(layers)?;
        config.check().map_err(|(key, fault)| layers.refuse(key, fault))?;
        source::check(&config.source).map_err(|(key, fault)| layers.refuse(&key, fault))?;
        route(&config.uplink, layers)?;
        Ok(config)
    }

    /// Reads the layers as they are: for who has no identity yet.
    ///
    /// # Errors
    /// [`ConfigError`], which names the key and the layer.
    pub fn read(layers: &Layers) -> Result<Self, ConfigError> {
        layers.load()
    }

    /// Where the nodes are: where the cluster told with the certificate, unless somebody says it.
    #[must_use]
    pub fn nodes(&self) -> Vec<String> {
        let configured = &self.uplink.addresses;
        if configured.is_empty() { told_nodes(&self.identity) } else { configured.clone() }
    }

    fn check(&self) -> Result<(), Fault> {
        let identity = Identity::load(&self.identity).map_err(|cause| {
            let is_enrolled = Papers::kept(&self.identity).is_none_or(|papers| papers.exist());
            let fix =
                if is_enrolled { "" } else { "; enrol this machine: 'wardmesh-sensor enroll'" };
            ("identity", format!("{cause}{fix}"))
        })?;
        match identity.principal() {
            Ok(Principal::Sensor { .. }) => {}
            Ok(other) => {
                return Err(("identity.certificate", format!("{other} is no sensor's name")));
            }
            Err(cause) => return Err(("identity.certificate", cause.to_string())),
        }
        let nodes = self.nodes();
        if nodes.is_empty() {
            let fault = "name at least one aggregator, as host:port";
            return Err(("uplink.addresses", fault.to_owned()));
        }
        for address in &nodes {
            check_address(address).map_err(|fault| ("uplink.addresses", fault))?;
        }
        if let Some(budget @ ..BUDGET_BYTES_MIN) = self.spool.budget_bytes {
            let fault = format!("{budget} is below {BUDGET_BYTES_MIN}");
            return Err(("spool.budget_bytes", fault));
        }
        if self.capture.readers == Some(0) {
            return Err(("capture.readers", "0 processes read nothing".to_owned()));
        }
        let filter = self.capture.filter.parse::<Filter>();
        filter.map_err(|cause| ("capture.filter", cause.to_string()))?;
        let user = self.user.as_deref().map(str::parse::<User>).transpose();
        user.map_err(|cause| ("user", cause.to_string()))?;
        self.log.check().map_err(|cause| ("log.filter", cause.to_string()))?;
        let PrivacyConfig { exclude_vlans, exclude_networks, .. } = &self.privacy;
        if let Some(vlan) = exclude_vlans.iter().find(|vlan| !(1..=4094).contains(*vlan)) {
            return Err(("privacy.exclude_vlans", format!("{vlan} is not a VLAN id (1 to 4094)")));
        }
        if exclude_networks.len() > EXCLUDED_MAX {
            return Err((
                "privacy.exclude_networks",
                format!("list at most {EXCLUDED_MAX} networks"),
            ));
        }
        if self.pipeline.observations_max == 0 {
            return Err(("pipeline.observations_max", "must be at least 1".to_owned()));
        }
        Ok(())
    }

    /// The default values of the keys, for `config show --defaults`.
    pub(crate) fn defaults(&self) -> Defaults {
        Defaults::default()
            .with("privacy", &self.privacy)
            .with("pipeline", &self.pipeline)
            .with("pipeline.summarise_flows", true)
            .with("uplink.transport", self.uplink.transport)
            .with("", self)
    }
}

/// Where to keep what is not acknowledged yet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct SpoolConfig {
    /// The spool directory. Default: `/var/lib/wardmesh-sensor/spool`.
    pub folder: PathBuf,
    /// Size of the spool's folder on disk, at least 2 MiB. Each GiB holds about four million events. Default: half of the
    /// free space at the start, up to 64 GiB.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budget_bytes: Option<u64>,
    /// Below this much free space nothing more is spooled. Spooled events are kept and sent. Default: 64 MiB.
    pub reserve_bytes: u64,
}

impl Default for SpoolConfig {
    fn default() -> Self {
        Self {
            folder: Path::new(STATE).join("spool"),
            budget_bytes: None,
            reserve_bytes: 64 * 1024 * 1024,
        }
    }
}

/// What to read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct CaptureConfig {
    /// Interfaces to monitor, such as `["eth1"]`. Nothing is sent on them.
    pub interfaces: Vec<String>,
    /// Processes that share the flows of each interface. Default: one for each 5 Gbit/s of the link, on at most half of
    /// the cores.
    pub readers: Option<u16>,
    /// The kernel's ring buffer for each reader. Default: 200 ms of the link, shared among its readers; at least 16 MiB
    /// each, and else within a sixteenth of the machine's memory and a quarter of the memory limit.
    pub ring_bytes: Option<usize>,
    /// A compiled BPF filter: the output of `tcpdump -ddd EXPRESSION`. Default: all frames.
    pub filter: String,
    /// Captures to replay at the start. One whose content was read before is skipped, unless `--again` is given.
    pub files: Vec<PathBuf>,
    /// Replay speed: `max`, or a multiple such as `10x`. Default: `max`.
    pub speed: Speed,
}

/// How fast a capture is replayed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Speed {
    /// As fast as the spool takes it.
    #[default]
    Max,
    /// A multiple of the capture's own time, at least 1.
    Times(u32),
}

/// A text that is no speed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a speed: write max, or a whole multiple such as 1x or 10x")]
pub struct NotASpeed(String);

impl FromStr for Speed {
    type Err = NotASpeed;

    fn from_str(text: &str) -> Result<Self, NotASpeed> {
        if text == "max" {
            return Ok(Self::Max);
        }
        let times = text.strip_suffix('x').and_then(|times| times.parse().ok());
        times.filter(|times| *times > 0).map(Self::Times).ok_or_else(|| NotASpeed(text.to_owned()))
    }
}

impl fmt::Display for Speed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Max => f.write_str("max"),
            Self::Times(times) => write!(f, "{times}x"),
        }
    }
}

impl<'de> Deserialize<'de> for Speed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

impl Serialize for Speed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    use wardmesh_common::id::{SensorId, TenantId};
    use wardmesh_common::testkit::write_identity;
    use wardmesh_common::tls::Principal;

    use super::*;

    #[test]
    fn speeds_are_max_or_a_multiple() {
        assert_eq!("max".parse(), Ok(Speed::Max));
        assert_eq!("10x".parse(), Ok(Speed::Times(10)));
        for text in ["", "x", "0x", "-1x", "1.5x", "10", "fast"] {
            assert!(text.parse::<Speed>().is_err(), "{text}");
        }
    }

    #[test]
    fn exclusions_can_be_set_in_the_environment() {
        let privacy = |key: &str, value: &str| {
            let environment = [(format!("WARDMESH__PRIVACY__{key}"), value.to_owned())].into();
            Config::read(&Layers { environment, ..Layers::default() }).map(|config| config.privacy)
        };
        assert_eq!(privacy("EXCLUDE_VLANS", "99").unwrap().exclude_vlans, [99]);
        assert_eq!(privacy("EXCLUDE_VLANS", "98, 99").unwrap().exclude_vlans, [98, 99]);
        assert!(privacy("EXCLUDE_VLANS", "guest").is_err());
        let networks = privacy("EXCLUDE_NETWORKS", "10.99.0.0/16,fd00::/64").unwrap();
        assert_eq!(networks.exclude_networks.len(), 2);
    }

    /// Loads a configuration in which one text is replaced.
    fn load(folder: &Path, (from, to): (&str, &str)) -> Result<Config, String> {
        let at = |name: &str| folder.join(name).display().to_string();
        let toml = format!(
            "[identity]\ncertificate = '{}'\nkey = '{}'\nauthority = '{}'\n\
            [uplink]\naddresses = ['agg-1:4433']\n\
            [spool]\nfolder = '/spool'\nbudget_bytes = 2097152\n[log]\nfilter = 'info'\n\
            [[source]]\ntype = 'zeek'\npath = '{}'\n\
            [[source]]\ntype = 'suricata'\npath = '{}/eve.json'\n",
            at("certificate.pem"),
            at("key.pem"),
            at("authority.pem"),
            folder.display(),
            folder.display(),
        );
        let file = folder.join("sensor.toml");
        std::fs::write(&file, toml.replace(from, to)).unwrap();
        let layers = Layers { file: Some(file), ..Layers::default() };
        Config::load(&layers).map_err(|error| error.to_string())
    }

    #[test]
    fn what_could_not_run_is_refused_with_its_key() {
        let folder = tempfile::tempdir().unwrap();
        let (cluster, sensor) = ("c".to_owned(), SensorId::from_random([7; 16]));
        let tenant = TenantId::default_tenant();
        write_identity(folder.path(), &Principal::Sensor { cluster, tenant, sensor });
        assert!(load(folder.path(), ("", "")).is_ok());
        for (change, key) in [
            (("['agg-1:4433']", "[]"), "uplink.addresses"),
            (("agg-1:4433", "agg-1"), "uplink.addresses"),
            (("2097152", "2097151"), "spool.budget_bytes"),
            (("/key.pem", "/none.pem"), "identity"),
            (("[log]", "[privacy]\nexclude_vlans = [5000]\n[log]"), "privacy.exclude_vlans"),
            (
                ("[log]", "[privacy]\nexclude_networks = ['10.9.0.0/8']\n[log]"),
                "privacy.exclude_networks",
            ),
            (("[log]", "[pipeline]\nobservations_max = 0\n[log]"), "pipeline.observations_max"),
            (("'info'", "'a=b=c'"), "log.filter"),
            (("/eve.json", "/none/eve.json"), "source[1].path"),
            (("/eve.json", "*/eve.json"), "source[1].path"),
            (("'suricata'", "'snort'"), "source[1].type"),
            (("'suricata'", "'netflow'"), "source[1]"),
        ] {
            let error = load(folder.path(), change).err().unwrap();
            assert!(error.contains(&format!("sensor.toml: key '{key}': ")), "{error}");
        }
        write_identity(folder.path(), &Principal::Node { cluster: "c".to_owned(), node: 1 });
        let error = load(folder.path(), ("", "")).err().unwrap();
        assert!(
            error.contains("'identity.certificate': spiffe://c/node/1 is no sensor"),
            "{error}"
        );
    }
}
