//! Reads a row of the rollups as the things that a host did. Nothing here judges them.

use std::borrow::Cow;
use std::fmt;
use std::ops::RangeInclusive;

use wardmesh_common::domain_name::owned_domain;
use wardmesh_common::net::Transport;
use wardmesh_inventory::flows::Host;
use wardmesh_store::rollups::{End, Row};

use super::tools::tool;

pub(super) const MB: u64 = 1_000_000;

/// Smaller rows do not matter to the rules on amounts.
const TRANSFER_BYTES_MIN: u64 = MB;
const DIRECTORY_BYTES_MIN: u64 = MB / 20;

/// A row counts as a burst from this many flows on, if they are more than a lasting connection reports.
const BURST_FLOWS_MIN: u64 = 50;
const BURST_FLOWS_PER_MINUTE_MIN: u64 = 3;

/// Connections that end after the key exchange and a few passwords: their least number in a row, which is a minute, and the size of each.
const GUESS_FLOWS_MIN: u64 = 4;
const GUESS_BYTES: RangeInclusive<u64> = 400..=10_000;

/// Below this port, the number names the service.
const WELL_KNOWN_PORTS: u16 = 1_024;

/// Servers pick ports from here on anew for each start or transfer.
const DYNAMIC_PORTS: u16 = 32_768;

/// LDAP and the global catalogue, each also over TLS, and Active Directory Web Services.
const DIRECTORY_PORTS: [u16; 5] = [389, 636, 3_268, 3_269, 9_389];
const PROXY_PORTS: [u16; 4] = [3_128, 8_000, 8_080, 9_090];

/// DHCP, name resolution on a link, discovery and Windows update sharing, which hosts use with any neighbour.
const NEIGHBOUR_PORTS: [u16; 11] = [67, 68, 137, 138, 546, 547, 1_900, 3_702, 5_353, 5_355, 7_680];

/// The largest frame of an NTP request or response without extensions.
const NTP_FRAME_BYTES_MAX: u64 = 114;

/// A transport and a port. All dynamic ports are one service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Service(pub(super) Transport, pub(super) Option<u16>);

impl Service {
    pub(super) fn of(row: &Row) -> Self {
        Self(row.transport, row.port.filter(|port| *port < DYNAMIC_PORTS))
    }
}

impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let transport = self.0.to_string().to_uppercase();
        match self.1 {
            Some(port) => write!(f, "{transport} port {port}"),
            None => write!(f, "a dynamic {transport} port"),
        }
    }
}

/// A kind of act. Its two measures are the bytes sent and received, unless others are named.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Topic {
    /// Calls an internet domain or address.
    Destination,
    /// Calls one at regular intervals: calls and seconds.
    Periodic,
    /// Calls the servers of a remote control tool.
    Tool,
    /// Opens a shell, a desktop or a VPN to an internet host.
    Session(&'static str),
    /// Looks up long names in a domain: queries and characters.
    LongQuery,
    /// Sends data to a web proxy.
    Proxy,
    /// Uses a service of another device.
    Uses(Service),
    /// Tries a well-known port, or else the protocol that its object names, on any host.
    Speaks {
        port: Option<Service>,
        is_external: bool,
    },
    /// Tries many hosts or ports. No single row shows it.
    Scan,
    /// Sends data in an hour or a day, whichever end connected. No single row shows it.
    Sent,
    /// Serves an internet host.
    Accepts(Service),
    /// Administers a device with a tool.
    Administers(&'static str),
    /// Moves data to or from an internal host.
    Transfer,
    /// Opens many TCP connections to an internal host: connections.
    Burst,
    /// Fails to log on: failures and accounts.
    Spray,
    Guess,
    /// Opens many short SSH or RDP connections: connections.
    ShortSessions,
    /// Changes a server's files: those written, and those renamed or deleted.
    Files,
    /// The same on the share with this number.
    Writes(u16),
    /// Writes files that begin like a document or an image: files.
    Documents,
    /// Reads from a FHIR server: responses and kilobytes.
    Fhir,
    /// Asks a domain controller for its changes: requests.
    Replication,
    /// Searches the directory: entries and searches.
    Directory,
    /// The same by its bytes, which encryption does not hide.
    DirectoryBytes,
    /// Gets Kerberos tickets: services, and those with RC4.
    Tickets,
    /// Answers for a name on its link.
    Name,
    /// Sends HL7 messages under an application's name.
    Hl7,
    /// Calls a DICOM node.
    Dicom,
    /// Gets query results and studies from it.
    Queries,
    /// Shows a network stack.
    System,
}

pub(super) const SMB: Topic = Topic::Uses(Service(Transport::Tcp, Some(445)));
pub(super) const SHARE: Topic = Topic::Administers("an admin share");

/// The target of an act.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Object<'a> {
    Name(Cow<'a, str>),
    Host(Host),
}

impl Object<'_> {
    pub(super) fn into_owned(self) -> Object<'static> {
        match self {
            Self::Name(name) => Object::Name(name.into_owned().into()),
            Self::Host(host) => Object::Host(host),
        }
    }

    pub(super) fn name(&self) -> Option<&str> {
        match self {
            Self::Name(name) => Some(name),
            Self::Host(_) => None,
        }
    }
}

impl fmt::Display for Object<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(name) => name.fmt(f),
            Self::Host(host) => host.fmt(f),
        }
    }
}

#[derive(Debug)]
pub(super) struct Act<'a> {
    pub(super) topic: Topic,
    pub(super) object: Object<'a>,
}

impl Act<'_> {
    pub(super) const fn measures(&self, Row { counts, .. }: &Row) -> [u64; 2] {
        match self.topic {
            Topic::Burst | Topic::ShortSessions => [counts.flows, 0],
            _ => [counts.bytes, counts.peer_bytes],
        }
    }
}

/// A row has at most this many acts, beside a burst and its way of speaking.
type Acts<'a> = [Option<Act<'a>>; 3];

const fn act(topic: Topic, object: Object<'_>) -> Option<Act<'_>> {
    Some(Act { topic, object })
}

pub(super) fn lower(text: &str) -> Cow<'_, str> {
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        text.to_ascii_lowercase().into()
    } else {
        text.into()
    }
}

/// The domain of a host name, or an address that was given instead.
pub(super) fn destination(name: &str) -> Object<'_> {
    match (name.trim_matches(['[', ']']).parse(), lower(name)) {
        (Ok(ip), _) => Object::Host(Host::Address(ip)),
        (_, Cow::Borrowed(name)) => Object::Name(owned_domain(name).into()),
        (_, Cow::Owned(name)) => Object::Name(owned_domain(&name).to_owned().into()),
    }
}

fn hosted_tool(name: &str) -> Option<Act<'static>> {
    act(Topic::Tool, Object::Name(tool(&lower(name))?))
}

fn remote_protocol(row: &Row) -> Option<&'static str> {
    let tool = match (row.remote_tool(), row.transport, row.port) {
        (Some("rdp"), ..) => "RDP",
        (Some("vnc"), ..) => "VNC",
        (Some("ssh"), ..) => "SSH",
        (Some("telnet"), ..) => "Telnet",
        (_, Transport::Tcp, Some(5_985 | 5_986)) => "WinRM",
        _ => return None,
    };
    row.is_established().then_some(tool)
}

fn service(row: &Row) -> Option<Service> {
    (has_service(row) && row.is_answered()).then(|| Service::of(row))
}

fn has_service(row: &Row) -> bool {
    matches!(row.transport, Transport::Tcp | Transport::Udp)
        && row.port.is_some_and(|port| !NEIGHBOUR_PORTS.contains(&port))
}

fn speech(row: &Row) -> Option<Act<'_>> {
    if !has_service(row) || row.behaviour().is_some() || row.initiator.external {
        return None;
    }
    let port = (row.port < Some(WELL_KNOWN_PORTS)).then(|| Service::of(row));
    let protocol = if port.is_some() { "" } else { row.protocol.as_deref()? };
    act(Topic::Speaks { port, is_external: row.responder.external }, Object::Name(protocol.into()))
}

/// NetFlow shows only the port and the size.
fn is_time_service(row: &Row) -> bool {
    let counts = &row.counts;
    row.protocol.as_deref() == Some("ntp")
        || (row.transport, row.port) == (Transport::Udp, Some(123))
            && counts.total_bytes() <= counts.total_packets().saturating_mul(NTP_FRAME_BYTES_MAX)
}

/// The acts in a sensor's report of a behaviour.
fn reported<'a>(row: &'a Row, behaviour: &str) -> Acts<'a> {
    let name = row.peer_name.as_deref().unwrap_or_default();
    let peer = Object::Host(Host::from(&row.responder));
    let one = match behaviour {
        "proxied" => return [act(Topic::Destination, destination(name)), hosted_tool(name), None],
        "periodic" => act(Topic::Periodic, destination(name)),
        "long-query" => act(Topic::LongQuery, Object::Name(lower(name))),
        "admin-share" => act(SHARE, peer),
        "service-control" => act(Topic::Administers("service control"), peer),
        "password-spray" => act(Topic::Spray, peer),
        "password-guessing" => act(Topic::Guess, peer),
        "file-changes" => {
            let on_share =
                name.parse().ok().and_then(|share| act(Topic::Writes(share), peer.clone()));
            return [act(Topic::Files, peer), on_share, None];
        }
        "documents" => act(Topic::Documents, peer),
        "fhir-reads" => act(Topic::Fhir, peer),
        "directory-replication" => act(Topic::Replication, peer),
        "directory-searches" => act(Topic::Directory, peer),
        "service-tickets" => act(Topic::Tickets, peer),
        "dicom-queries" => act(Topic::Queries, peer),
        "name" => act(Topic::Name, Object::Name(lower(name.split('.').next().unwrap_or(name)))),
        "hl7-sender" => act(Topic::Hl7, Object::Name(lower(name))),
        "system" => act(Topic::System, Object::Name(name.into())),
        _ => None,
    };
    [one, None, None]
}

fn outbound(row: &Row) -> Acts<'_> {
    if is_time_service(row) {
        return [None, None, None];
    }
    let name = row.peer_name.as_deref();
    let object = name.map_or(Object::Host(Host::Address(row.responder.ip)), destination);
    let remote = name.and_then(hosted_tool).or_else(|| match row.remote_tool()? {
        "teamviewer" => act(Topic::Tool, Object::Name("TeamViewer".into())),
        "anydesk" => act(Topic::Tool, Object::Name("AnyDesk".into())),
        "vpn" if row.is_answered() => act(Topic::Session("a VPN"), object.clone()),
        _ => act(Topic::Session(remote_protocol(row)?), object.clone()),
    });
    [act(Topic::Destination, object), remote, None]
}

fn internal(row: &Row) -> Acts<'_> {
    let on_peer = |topic| act(topic, Object::Host(Host::from(&row.responder)));
    let is_at = |ports: &[u16]| row.port.is_some_and(|port| ports.contains(&port));
    let access =
        remote_protocol(row).map(Topic::Administers).or_else(|| service(row).map(Topic::Uses));
    let purpose = match row.protocol.as_deref() {
        Some("dicom") => Some(Topic::Dicom),
        Some("http" | "tls") if is_at(&PROXY_PORTS) => Some(Topic::Proxy),
        protocol if protocol == Some("ldap") || is_at(&DIRECTORY_PORTS) => {
            (row.counts.peer_bytes >= DIRECTORY_BYTES_MIN).then_some(Topic::DirectoryBytes)
        }
        _ => None,
    };
    // DICOM and the directory have their own rules.
    let is_transfer = row.counts.total_bytes() >= TRANSFER_BYTES_MIN
        && matches!(purpose, None | Some(Topic::Proxy));
    [
        access.filter(|_| row.responder.device.is_some()).and_then(on_peer),
        purpose.and_then(on_peer),
        is_transfer.then_some(Topic::Transfer).and_then(on_peer),
    ]
}

fn burst(row: &Row) -> Option<Act<'_>> {
    let counts = &row.counts;
    let is_guessing = matches!(row.protocol.as_deref(), Some("ssh" | "rdp"))
        && !row.is_probe()
        && GUESS_BYTES.contains(&(counts.total_bytes() / counts.flows.max(1)));
    let (topic, least) = match is_guessing {
        true => (Topic::ShortSessions, GUESS_FLOWS_MIN),
        false => (Topic::Burst, BURST_FLOWS_MIN),
    };
    let is_burst = counts.flows >= least
        && row.transport == Transport::Tcp
        && row.behaviour().is_none()
        && !row.initiator.external
        && row.responder.device.is_some()
        && counts.flows * 60
            >= counts.last.since(counts.first).as_secs() * BURST_FLOWS_PER_MINUTE_MIN;
    act(topic, Object::Host(Host::from(&row.responder))).filter(|_| is_burst)
}

fn inbound(row: &Row) -> Acts<'_> {
    let served = service(row).filter(|one| matches!(one, Service(Transport::Tcp, Some(_))));
    let own = Object::Host(Host::from(&row.responder));
    [served.and_then(|service| act(Topic::Accepts(service), own)), None, None]
}

/// The end whose history a row belongs to.
pub(super) const fn actor(row: &Row) -> End {
    if row.initiator.external { row.responder } else { row.initiator }
}

pub(super) fn of(row: &Row) -> impl Iterator<Item = Act<'_>> {
    let acts = match (row.behaviour(), row.initiator.external, row.responder.external) {
        (Some(behaviour), false, _) => reported(row, behaviour),
        (None, false, false) => internal(row),
        (None, false, true) => outbound(row),
        (None, true, false) => inbound(row),
        (_, true, _) => [None, None, None],
    };
    acts.into_iter().flatten().chain(burst(row)).chain(speech(row))
}
