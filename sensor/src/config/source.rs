//! The `[[source]]` tables: log, NetFlow and SNMP sources.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Config;
use crate::logs::Tool;
use crate::privacy::Prefix;
use crate::snmp;
use crate::tail::Place;

/// Logs to follow.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SourceConfig {
    /// Who writes them: `zeek` or `suricata`.
    #[serde(rename = "type")]
    pub tool: Tool,
    /// A file, a folder, or a pattern for files such as `/var/log/suricata/eve*.json`. The files may come later,
    /// their folder must be there. How far they were read is kept by this path.
    pub path: PathBuf,
}

/// A collector of NetFlow and IPFIX.
#[derive(Clone, Debug)]
pub struct NetflowConfig {
    pub(crate) listen: SocketAddr,
    /// The networks from which flow exports are accepted. Exports are not authenticated, so there
    /// is no default.
    pub(crate) exporters: Vec<Prefix>,
}

/// One `[[source]]`.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Table")]
pub enum Entry {
    Logs(SourceConfig),
    Netflow(NetflowConfig),
    Snmp(Box<snmp::Table>),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    /// `zeek`, `suricata`, `netflow` or `snmp`. Required.
    r#type: Type,
    /// For logs: a file, a folder, or a pattern such as `/var/log/suricata/eve*.json`.
    path: Option<PathBuf>,
    /// For NetFlow and IPFIX: the UDP address to bind.
    listen: Option<String>,
    /// For NetFlow and IPFIX: the networks that may send. Required, because flow exports are not authenticated.
    #[serde(default)]
    exporters: Vec<Prefix>,
    /// For SNMP: up to 2,048 addresses of switches, each with an optional port.
    #[serde(default)]
    targets: Vec<String>,
    /// For SNMP v2c, in place of `user` and its passwords.
    community_file: Option<PathBuf>,
    /// For SNMP v3.
    user: Option<String>,
    /// `MD5`, `SHA`, `SHA-224`, `SHA-256`, `SHA-384` or `SHA-512`. Default: `SHA-256`.
    auth_protocol: Option<String>,
    /// File with the SNMP v3 authentication password.
    auth_password_file: Option<PathBuf>,
    /// `AES`, `AES-256-CISCO` or `AES-256-BLUMENTHAL`. Default: `AES`.
    privacy_protocol: Option<String>,
    /// File with the SNMP v3 privacy password. Without it, nothing is encrypted.
    privacy_password_file: Option<PathBuf>,
    /// Between SNMP polls, from 10 to 3,600. Default: `300`.
    interval_seconds: Option<u64>,
    /// The address from which SNMP polls are sent. Default: by the routing table.
    local_address: Option<IpAddr>,
}

#[derive(Deserialize)]
#[serde(try_from = "String")]
enum Type {
    Logs(Tool),
    Netflow,
    Snmp,
}

impl TryFrom<String> for Type {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        match Tool::try_from(name.clone()) {
            Ok(tool) => Ok(Self::Logs(tool)),
            Err(_) if name == "netflow" => Ok(Self::Netflow),
            Err(_) if name == "snmp" => Ok(Self::Snmp),
            Err(_) => Err(format!(
                "'{name}' is not a source type: use zeek, suricata, snmp or netflow (which includes IPFIX)"
            )),
        }
    }
}

impl TryFrom<Table> for Entry {
    type Error = &'static str;

    fn try_from(table: Table) -> Result<Self, Self::Error> {
        let polling = snmp::Table {
            targets: table.targets,
            community_file: table.community_file,
            user: table.user,
            auth_protocol: table.auth_protocol,
            auth_password_file: table.auth_password_file,
            privacy_protocol: table.privacy_protocol,
            privacy_password_file: table.privacy_password_file,
            interval_seconds: table.interval_seconds,
            local_address: table.local_address,
        };
        let exporters = table.exporters;
        match (table.r#type, table.path, table.listen, exporters.len()) {
            (Type::Snmp, None, None, 0) => Ok(Self::Snmp(Box::new(polling))),
            (Type::Snmp, ..) => Err("an snmp source takes no 'path', 'listen' or 'exporters'"),
            _ if polling != snmp::Table::default() => {
                Err("only an snmp source takes 'targets', credentials and an interval")
            }
            (Type::Logs(tool), Some(path), None, 0) => Ok(Self::Logs(SourceConfig { tool, path })),
            (Type::Logs(_), ..) => {
                Err("a log source needs 'path', and takes no 'listen' or 'exporters'")
            }
            (Type::Netflow, None, Some(listen), 1..=256) => {
                let listen = listen
                    .parse()
                    .map_err(|_| "'listen' needs an address and a port, as in '0.0.0.0:2055'")?;
                Ok(Self::Netflow(NetflowConfig { listen, exporters }))
            }
            (Type::Netflow, ..) => Err(
                "a netflow source needs 'listen' and 1 to 256 networks in 'exporters', and takes no 'path'",
            ),
        }
    }
}

impl Entry {
    pub(super) fn logs(&self) -> Option<&SourceConfig> {
        match self {
            Self::Logs(logs) => Some(logs),
            Self::Netflow(_) | Self::Snmp(_) => None,
        }
    }
}

impl Config {
    pub(crate) fn logs(&self) -> impl Iterator<Item = &SourceConfig> {
        self.source.iter().filter_map(Entry::logs)
    }

    pub(crate) fn netflow(&self) -> impl Iterator<Item = &NetflowConfig> {
        self.source.iter().filter_map(|entry| match entry {
            Entry::Netflow(netflow) => Some(netflow),
            Entry::Logs(_) | Entry::Snmp(_) => None,
        })
    }

    /// The SNMP sources, with their secrets read.
    pub(crate) fn polled(&self) -> anyhow::Result<Vec<snmp::Source>> {
        let opened = self.source.iter().enumerate().filter_map(|(index, entry)| match entry {
            Entry::Snmp(table) => {
                Some(table.open().map_err(|fault| anyhow::anyhow!("source[{index}]: {fault}")))
            }
            Entry::Logs(_) | Entry::Netflow(_) => None,
        });
        opened.collect()
    }
}

/// Validates the sources. An error holds the dotted configuration key and the message.
pub(super) fn check(sources: &[Entry]) -> Result<(), (String, String)> {
    for (index, source) in sources.iter().enumerate() {
        if let Entry::Netflow(NetflowConfig { listen, .. }) = source {
            let is_taken = |before: &Entry| matches!(before, Entry::Netflow(before) if before.listen.port() == listen.port());
            if listen.port() == 0 || sources.iter().take(index).any(is_taken) {
                let fault = "each NetFlow source needs a port of its own, as in '0.0.0.0:2055'";
                return Err((format!("source[{index}].listen"), fault.to_owned()));
            }
        }
        if let Entry::Snmp(table) = source {
            table.check().map_err(|fault| (format!("source[{index}]"), fault))?;
        }
        let Some(source) = source.logs() else { continue };
        Place::of(source.tool, &source.path)
            .map_err(|cause| (format!("source[{index}].path"), cause.to_string()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn netflow_sources_need_distinct_ports() {
        let source = |port| {
            Entry::Netflow(NetflowConfig {
                listen: ([0, 0, 0, 0], port).into(),
                exporters: Vec::new(),
            })
        };
        for (ports, fault) in [
            ([2_055, 2_056], None),
            ([2_055, 2_055], Some("source[1].listen")),
            ([0, 9], Some("source[0].listen")),
        ] {
            assert_eq!(check(&ports.map(source)).err().map(|(key, _)| key).as_deref(), fault);
        }
    }
}
