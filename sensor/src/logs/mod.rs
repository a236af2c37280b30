//! Turns Zeek and Suricata log lines into the same kinds of events that the sensor produces from
//! frames.
//!
//! [`Logs`] parses the lines of one [`Tool`]. They arrive in [`Portion`]s from the sensor process,
//! which follows the files (see [`crate::tail`]); this module does no I/O. To support another log
//! type, add a file that defines a `Kind`, declare its module here and list it in `KINDS`.
//!
//! Patient data is kept out by an allow-list: each `Kind` copies only the fields that it names, and
//! never a URI, user name, SNMP community or payload.

use serde::{Deserialize, Serialize};
use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;

mod header;
mod line;
mod portion;
mod record;
mod stations;
#[cfg(test)]
mod tests;

mod alert;
mod conn;
mod dhcp;
mod dns;
mod ftp;
mod http;
mod known_devices;
mod known_hosts;
mod known_services;
mod mdns;
mod mqtt;
mod ntlm;
mod smb;
mod snmp;
mod software;
mod ssh;
mod tls;

pub use header::Header;
use line::Line;
pub use portion::{HEAD_BYTES_MAX, LINE_BYTES_MAX, Portion};
use record::Record;
pub(crate) use stations::Stations;

/// All supported log types.
static KINDS: &[&Kind] = &[
    &alert::ALERT,
    &conn::CONN,
    &dhcp::DHCP,
    &dns::DNS,
    &ftp::FTP,
    &http::HTTP,
    &known_devices::KNOWN_DEVICES,
    &known_hosts::KNOWN_HOSTS,
    &known_services::KNOWN_SERVICES,
    &mdns::MDNS,
    &mqtt::MQTT,
    &ntlm::NTLM,
    &smb::SMB,
    &snmp::SNMP,
    &software::SOFTWARE,
    &ssh::SSH,
    &tls::TLS,
];

/// Turns a line, whose time and endpoints are already parsed, into events.
type Read = fn(&Line<'_>, &mut Vec<Event>);

/// One log type, with its parser for each tool.
struct Kind {
    /// The name of Zeek's log, and its parser.
    zeek: Option<(&'static str, Read)>,
    /// Suricata's `event_type`, and its parser.
    suricata: Option<(&'static str, Read)>,
}

/// The tool that wrote a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub enum Tool {
    /// Zeek, which writes one log per type, tab-separated or JSON.
    Zeek,
    /// Suricata, which writes all types to one EVE JSON log.
    Suricata,
}

/// Whether a file name has a compression suffix. Compressed logs are not followed.
#[must_use]
pub(crate) fn is_packed(name: &str) -> bool {
    [".gz", ".bz2", ".xz", ".zst"].iter().any(|end| name.ends_with(end))
}

/// The error for a name that is neither `zeek` nor `suricata`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' writes no logs that are read here: name zeek or suricata")]
pub struct NoTool(String);

impl TryFrom<String> for Tool {
    type Error = NoTool;

    fn try_from(name: String) -> Result<Self, NoTool> {
        let mut tools = [Self::Zeek, Self::Suricata].into_iter();
        tools.find(|tool| tool.as_str() == name).ok_or(NoTool(name))
    }
}

impl From<Tool> for String {
    fn from(tool: Tool) -> Self {
        tool.as_str().to_owned()
    }
}

impl Tool {
    /// `zeek` or `suricata`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Zeek => "zeek",
            Self::Suricata => "suricata",
        }
    }

    fn kind(self, name: &str) -> Option<Read> {
        let named = |kind: &&Kind| match self {
            Self::Zeek => kind.zeek,
            Self::Suricata => kind.suricata,
        };
        let mut named = KINDS.iter().filter_map(named);
        named.find(|(known, _)| *known == name).map(|(_, read)| read)
    }

    /// Whether a file with this name, in a folder of logs, is a supported log of this tool.
    #[must_use]
    pub fn reads(self, name: &str) -> bool {
        match self {
            Self::Zeek => zeek_log(name).is_some(),
            Self::Suricata => name.starts_with("eve") && name.contains("json"),
        }
    }
}

/// The Zeek log type of a file name, before or after rotation: `conn.log`, `conn.log.1`,
/// `conn.2026-01-05-08-00-00.log`, `conn_20260105_08:00:00-09:00:00.log`.
fn zeek_log(name: &str) -> Option<&'static str> {
    let mut logs = KINDS.iter().filter_map(|kind| kind.zeek).map(|(log, _)| log);
    logs.find(|log| {
        let rest = name.strip_prefix(log).map(str::as_bytes);
        matches!(rest, Some([b'.', ..] | [b'-' | b'_', b'0'..=b'9', ..]))
    })
}

/// The parser for the logs of one tool. It remembers the MAC addresses of DHCP leases, and adds
/// them to later events.
pub struct Logs {
    tool: Tool,
    pub(crate) stations: Stations,
}

impl Logs {
    /// Creates a parser for this tool's lines. `key` seeds the hashes of its address table.
    #[must_use]
    pub fn new(tool: Tool, key: HashKey) -> Self {
        Self { tool, stations: Stations::new(key) }
    }

    /// Parses one line of a file and appends its events to `out`. Empty lines, `#` lines and lines
    /// of unsupported types are skipped.
    ///
    /// # Errors
    /// A reason in snake case, if the line is malformed or is recognised as the other tool's.
    pub fn read(
        &mut self,
        (file, header): (&str, &Header),
        line: &[u8],
        out: &mut Vec<Event>,
    ) -> Result<(), &'static str> {
        if line.is_empty() || line.starts_with(b"#") {
            return Ok(());
        }
        let record = Record::read(line, header)?;
        let kind = match self.tool {
            Tool::Suricata => record.text("event_type"),
            Tool::Zeek => {
                let told = [record.text("_path"), header.path.clone()];
                let told = told.into_iter().find(|path| !path.is_empty());
                told.or_else(|| zeek_log(file).map(str::to_owned)).unwrap_or_default()
            }
        };
        if kind.is_empty() && self.tool == Tool::Suricata {
            return Err("not_eve");
        }
        if kind.is_empty() && !record.text("event_type").is_empty() {
            return Err("not_zeek");
        }
        let Some(read) = self.tool.kind(&kind) else { return Ok(()) };
        let line = match self.tool {
            Tool::Zeek => Line::of_zeek(record)?,
            Tool::Suricata => Line::of_suricata(record)?,
        };
        let fresh = out.len();
        read(&line, out);
        for event in out.iter_mut().skip(fresh) {
            self.stations.complete(event);
        }
        Ok(())
    }
}
