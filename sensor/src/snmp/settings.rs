//! The settings of an `snmp` source.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_snmp::{Auth, AuthProtocol, MasterKeys, PrivProtocol, UsmConfig};

const TARGETS_MAX: usize = 2_048;
const PORT: u16 = 161;

/// Each target has one request outstanding at a time. Linux's default receive buffer of 208 KiB
/// holds this many answers of one Ethernet frame each while the sensor is busy. If larger answers
/// overflow the buffer, their requests are retried.
const TARGETS_PER_SOCKET: usize = 32;

/// The unvalidated settings of a `[[source]]` table whose type is `snmp`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    pub(crate) targets: Vec<String>,
    pub(crate) community_file: Option<PathBuf>,
    pub(crate) user: Option<String>,
    pub(crate) auth_protocol: Option<String>,
    pub(crate) auth_password_file: Option<PathBuf>,
    pub(crate) privacy_protocol: Option<String>,
    pub(crate) privacy_password_file: Option<PathBuf>,
    pub(crate) interval_seconds: Option<u64>,
    pub(crate) local_address: Option<IpAddr>,
}

pub(super) enum Credentials {
    Community(String),
    User(UsmConfig),
}

impl Credentials {
    /// The credentials for the main tables, or for the bridge table of `vlan`. Cisco IOS serves
    /// each VLAN's table under its own community or SNMPv3 context.
    pub(super) fn auth(&self, vlan: Option<u32>) -> Auth {
        match (self, vlan) {
            (Self::Community(name), None) => Auth::v2c(name.clone()),
            (Self::Community(name), Some(vlan)) => Auth::v2c(format!("{name}@{vlan}")),
            (Self::User(user), None) => user.clone().into(),
            (Self::User(user), Some(vlan)) => {
                user.clone().context_name(format!("vlan-{vlan}")).into()
            }
        }
    }
}

pub(crate) struct Source {
    targets: BTreeSet<SocketAddr>,
    local: Option<IpAddr>,
    pub(super) credentials: Credentials,
    pub(super) interval: Duration,
}

impl Source {
    /// The local address and the targets of each socket.
    pub(super) fn sockets(&self) -> Vec<(IpAddr, Vec<SocketAddr>)> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for target in &self.targets {
            let any = if target.is_ipv4() {
                Ipv4Addr::UNSPECIFIED.into()
            } else {
                Ipv6Addr::UNSPECIFIED.into()
            };
            groups.entry(self.local.unwrap_or(any)).or_default().push(*target);
        }
        let sockets = groups.iter().flat_map(|(local, targets)| {
            targets.chunks(TARGETS_PER_SOCKET).map(|targets| (*local, targets.to_vec()))
        });
        sockets.collect()
    }
}

fn target(text: &str) -> Result<SocketAddr, String> {
    let address = text.parse().ok().or_else(|| Some(SocketAddr::new(text.parse().ok()?, PORT)));
    let is_host = |one: &SocketAddr| {
        !one.ip().is_unspecified() && !one.ip().is_multicast() && one.ip() != Ipv4Addr::BROADCAST
    };
    address.filter(is_host).ok_or_else(|| {
        format!(
            "'{text:.80}' is not the IP address of one host: 'targets' takes no names or ranges"
        )
    })
}

fn secret(path: &Path) -> Result<String, String> {
    let text = std::fs::read_to_string(path)
        .map_err(|cause| format!("cannot read {}: {cause}", path.display()))?;
    Some(text.trim_end_matches(['\r', '\n']).to_owned())
        .filter(|text| !text.is_empty())
        .ok_or_else(|| format!("{} is empty", path.display()))
}

impl Table {
    /// Checks everything but the secrets' files, and returns the targets.
    pub(crate) fn check(&self) -> Result<BTreeSet<SocketAddr>, String> {
        let targets: BTreeSet<_> =
            self.targets.iter().map(|text| target(text)).collect::<Result<_, _>>()?;
        let has_keys = self.auth_password_file.is_some() || self.privacy_password_file.is_some();
        self.protocols()?;
        Err(match (&self.community_file, &self.user) {
            _ if !(1..=TARGETS_MAX).contains(&targets.len()) => format!("an snmp source needs 1 to {TARGETS_MAX} addresses in 'targets'"),
            _ if self.interval_seconds.is_some_and(|seconds| !(10..=3_600).contains(&seconds)) => "'interval_seconds' must be from 10 to 3600".to_owned(),
            _ if self.local_address.is_some_and(|local| targets.iter().any(|one| one.is_ipv4() != local.is_ipv4())) => "'local_address' and 'targets' must be of one IP version".to_owned(),
            (Some(_), None) if !has_keys => return Ok(targets),
            (None, Some(_)) if self.auth_password_file.is_some() => return Ok(targets),
            _ => "an snmp source needs either 'community_file' (v2c), or 'user' and 'auth_password_file' (v3)".to_owned(),
        })
    }

    fn protocols(&self) -> Result<(AuthProtocol, PrivProtocol), String> {
        let auth = self
            .auth_protocol
            .as_deref()
            .unwrap_or("SHA-256")
            .parse()
            .map_err(|cause| format!("'auth_protocol': {cause}"))?;
        match self
            .privacy_protocol
            .as_deref()
            .unwrap_or("AES")
            .parse()
            .map_err(|cause| format!("'privacy_protocol': {cause}"))?
        {
            PrivProtocol::Des | PrivProtocol::Des3 => {
                Err("'privacy_protocol': DES is not supported; use AES".to_owned())
            }
            privacy => Ok((auth, privacy)),
        }
    }

    /// Checks the settings, reads the secrets' files and builds the source.
    pub(crate) fn open(&self) -> Result<Source, String> {
        let (targets, (auth, privacy)) = (self.check()?, self.protocols()?);
        let [community, password, key] =
            [&self.community_file, &self.auth_password_file, &self.privacy_password_file]
                .map(|path| path.as_deref().map(secret).transpose());
        let credentials = match (community?, password?.unwrap_or_default(), key?) {
            (Some(community), ..) => Credentials::Community(community),
            // Derive the master keys once, since each takes a megabyte of hashing. Given passwords,
            // the client would repeat that for each poll and VLAN.
            (None, password, key) => MasterKeys::new(auth, password.as_bytes())
                .and_then(|keys| match key {
                    Some(key) => keys.with_privacy(privacy, key.as_bytes()),
                    None => Ok(keys),
                })
                .and_then(|keys| {
                    UsmConfig::new(self.user.clone().unwrap_or_default()).with_master_keys(keys)
                })
                .map(Credentials::User)
                .map_err(|cause| format!("the SNMP passwords cannot be used: {cause}"))?,
        };
        Ok(Source {
            targets,
            local: self.local_address,
            credentials,
            interval: Duration::from_secs(self.interval_seconds.unwrap_or(300)),
        })
    }
}
