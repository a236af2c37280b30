//! Zeek's baselines: tab-separated logs whose `#fields` line names the columns.
//!
//! A line of `dhcp.log` sums up a transaction, so its values are compared once.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use super::claim::{Claims, Peer, Said, outputs};

pub(super) const PEER: Peer = Peer { folder: "zeek", claims };

/// Columns of `dhcp.log` whose value is one of ours as it stands.
const DHCP: [(&str, &str); 5] = [
    ("mac", "dhcp.client_mac"),
    ("host_name", "dhcp.hostname"),
    ("requested_addr", "dhcp.requested_ip"),
    ("assigned_addr", "dhcp.your_ip"),
    ("server_addr", "dhcp.server"),
];

/// A log, and what reads it where a line is more than its columns.
type Reader = (&'static str, fn(&str, &str) -> Claims);

const READERS: [Reader; 4] =
    [("dhcp.log", dhcp), ("ntp.log", ntp), ("smb_files.log", smb), ("snmp.log", snmp)];

/// A column, our key of its value, and who says it.
type Column = (&'static str, &'static str, Side);

/// Columns of other logs: what the client says, or the server where the key is marked so.
const COLUMNS: [(&str, &[Column]); 3] = [
    (
        "quic.log",
        &[
            ("version", "quic.version", Side::Client),
            ("server_name", "quic.sni", Side::Client),
            ("client_protocol", "quic.alpn", Side::Client),
        ],
    ),
    (
        "rdp.log",
        &[
            ("client_name", "rdp.client_name", Side::Client),
            ("security_protocol", "rdp.security", Side::Server),
        ],
    ),
    (
        "x509.log",
        &[
            ("certificate.subject", "tls.subject", Side::Unknown),
            ("certificate.issuer", "tls.issuer", Side::Unknown),
        ],
    ),
];

/// Who says what a column has.
#[derive(Clone, Copy)]
enum Side {
    Client,
    Server,
    Unknown,
}

fn claims(folder: &Path) -> Vec<Claims> {
    let entries = fs::read_dir(folder.join("expected")).unwrap();
    let mut baselines: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    baselines.sort();
    let mut all = Vec::new();
    for baseline in baselines {
        let name = baseline.file_name().unwrap().to_str().unwrap();
        let (capture, _) = name.split_once(".scripts.").expect("capture and test");
        let file = format!("{capture}.pcap");
        for (name, read) in READERS {
            all.extend(outputs(&baseline, name).iter().map(|(_, text)| read(&file, text)));
        }
        for (name, columns) in COLUMNS {
            all.extend(outputs(&baseline, name).iter().map(|(_, text)| log(&file, text, columns)));
        }
    }
    all
}

/// The lines of a log, by the names of their columns; `-` stands for no value.
fn rows(text: &str) -> impl Iterator<Item = BTreeMap<&str, &str>> {
    let names = text.lines().find_map(|line| line.strip_prefix("#fields\t")).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| names.split('\t').zip(line.split('\t')).filter(|(_, v)| *v != "-").collect())
}

/// Client and server of a line.
fn ends<'a>(row: &BTreeMap<&str, &'a str>) -> (&'a str, &'a str) {
    (row["id.orig_h"], row["id.resp_h"])
}

fn log(file: &str, text: &str, columns: &[Column]) -> Claims {
    let mut claims = Claims::of(file, &[]);
    // Of a chain only the first certificate is the host's.
    for row in rows(text).filter(|row| row.get("host_cert") != Some(&"F")) {
        let text = |column: &str| row.get(column).copied().unwrap_or_default();
        let (client, server) = (text("id.orig_h"), text("id.resp_h"));
        for (column, key, side) in columns {
            let by = match side {
                Side::Client => format!("{client}>{server}"),
                Side::Server => format!("{server}>{client}"),
                Side::Unknown => Said::ANYONE.to_owned(),
            };
            // Texts have no white space at their end here, and names of protocols no capitals.
            let value = text(column).trim_end();
            let is_name = *key == "rdp.security";
            claims.add(&by, key, &if is_name { value.to_lowercase() } else { value.to_owned() });
        }
    }
    claims
}

fn dhcp(file: &str, text: &str) -> Claims {
    let mut claims = Claims::of(file, &["dhcp.message_type"]);
    for row in rows(text) {
        for (column, key) in DHCP {
            claims.once("", key, row.get(column).copied().unwrap_or_default());
        }
        let kinds = row.get("msg_types").copied().unwrap_or_default().split(',');
        kinds.for_each(|kind| claims.add("", "dhcp.message_type", &kind.to_lowercase()));
    }
    claims
}

/// One line a packet: of a client (mode 3), or of a server with its clock.
fn ntp(file: &str, text: &str) -> Claims {
    let mut claims = Claims::of(file, &["ntp.server", "ntp.stratum", "ntp.reference"]);
    for row in rows(text) {
        let (client, server) = ends(&row);
        if row["mode"] == "3" {
            claims.add(&format!("{client}>{server}"), "ntp.server", server);
            continue;
        }
        let by = format!("{server}>{client}");
        let stratum = row["stratum"];
        claims.add(&by, "ntp.stratum", stratum);
        // Below the first, it is the address of another server.
        if stratum == "1" {
            claims.add(&by, "ntp.reference", row["ref_id"].trim_end_matches("\\x00"));
        }
    }
    claims
}

fn smb(file: &str, text: &str) -> Claims {
    let mut claims = Claims::of(file, &[]);
    for (client, server) in rows(text).map(|row| ends(&row)) {
        claims.speak(client, server, "smb");
    }
    claims
}

fn snmp(file: &str, text: &str) -> Claims {
    let mut claims = Claims::of(file, &[]);
    for row in rows(text) {
        let (client, server) = ends(&row);
        claims.speak(client, server, "snmp");
        for by in [format!("{client}>{server}"), format!("{server}>{client}")] {
            claims.once(&by, "snmp.version", row["version"]);
        }
    }
    claims
}
