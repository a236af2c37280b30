//! Reports the services that each host depends on: the first few ports and web servers that it
//! uses, once a day.
//!
//! The aggregator groups unclassified hosts by these services. They are derived from flow events,
//! so that packets, logs and NetFlow are treated alike.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::calls::{MANY, NO_DATA, PORT, WEB, is_web, telling_port};
use wardmesh_common::domain_name::owned_domain;
use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::{Transport, is_global};
use wardmesh_common::time::Timestamp;

use super::sighting::{Key, SIGHTINGS_MAX};
use crate::dissect::attribute;
use crate::flow::REQUESTED_NAME;
use crate::flow::lru::LruMap;

/// Maximum ports per host, and likewise maximum web servers. The aggregator keeps this many values
/// of an attribute.
const SERVICES_MAX: usize = 4;

/// Ports from this number up may change with each transfer, so they make up at most
/// `HIGH_PORTS_MAX` of a host's `SERVICES_MAX` ports.
const HIGH_PORTS: u16 = 32_768;
const HIGH_PORTS_MAX: usize = 2;

/// The minimum interval between reports of a service. A service that is unused for this long no
/// longer counts towards `SERVICES_MAX`.
const DAY: Duration = Duration::from_hours(24);

/// The port of a web proxy. The names that its clients request are treated as internet names, even
/// if the proxy's address is internal.
const PROXY_PORT: u16 = 3_128;

/// The assumed maximum size of a TCP frame without data: a VLAN-tagged IPv6 SYN with 24 bytes of
/// options.
const EMPTY_FRAME_BYTES: u64 = 102;

/// The assumed maximum size of a TCP reset: a minimum-size Ethernet frame, which fits a reset over
/// IPv4.
const RESET_BYTES: u64 = 64;

/// The name or address of a server on a web port.
#[derive(PartialEq)]
enum WebServer<'a> {
    Name(Cow<'a, str>),
    Address(IpAddr),
}

#[derive(PartialEq)]
struct Service<'a> {
    transport: Transport,
    port: u16,
    web_server: Option<WebServer<'a>>,
}

impl<'a> Service<'a> {
    /// `None` if [`telling_port`] rejects the port as useless for classifying the client, or if the
    /// flow is not UDP and went unanswered.
    fn of(flow: &'a Event) -> Option<Self> {
        let service = flow.service.as_ref()?;
        let transport = service.transport;
        let port = telling_port(transport, service.port, service.protocol.as_deref())?;
        let server = flow.peer?.ip?;
        if transport != Transport::Udp && !is_answered(flow, service.protocol.is_some()) {
            return None;
        }
        if !is_web(port) {
            return Some(Self { transport, port, web_server: None });
        }
        let name = flow.values(REQUESTED_NAME).first().or(flow.values("peer.name").first());
        let web_server = match name {
            Some(name) if is_global(&server) || port == PROXY_PORT => {
                WebServer::Name(owned_domain(name).into())
            }
            Some(name) => WebServer::Name(name.into()),
            None => WebServer::Address(server),
        };
        // Count QUIC as TCP, because it reaches the same servers as TLS.
        Some(Self { transport: Transport::Tcp, port, web_server: Some(web_server) })
    }

    fn to_static(&self) -> Service<'static> {
        let web_server = self.web_server.as_ref().map(|server| match server {
            WebServer::Name(name) => WebServer::Name(name.to_string().into()),
            WebServer::Address(ip) => WebServer::Address(*ip),
        });
        Service { transport: self.transport, port: self.port, web_server }
    }

    const fn is_web(&self) -> bool {
        self.web_server.is_some()
    }

    const fn is_high(&self) -> bool {
        self.port >= HIGH_PORTS
    }
}

impl fmt::Display for Service<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.transport, self.port)?;
        match &self.web_server {
            Some(WebServer::Name(name)) => write!(f, " {name}"),
            Some(WebServer::Address(ip)) => write!(f, " {ip}"),
            None => Ok(()),
        }
    }
}

struct Called {
    service: Service<'static>,
    used: Timestamp,
    reported: Timestamp,
}

#[derive(Default)]
struct Caller {
    services: Vec<Called>,
    /// When the host was last reported for using more than `SERVICES_MAX` web servers.
    overflowed: Option<Timestamp>,
    /// The [`Lease::number`] of the host's address when the host was last seen.
    lease: u64,
}

/// The latest DHCP lease of an address. If only routed traffic is mirrored, its MAC addresses do
/// not show that an IP address has passed to another device.
struct Lease {
    client: Box<str>,
    number: u64,
}

pub(super) struct Calls {
    callers: LruMap<Key, Caller>,
    leases: LruMap<Key, Lease>,
    lease_count: u64,
}

/// Whether the server answered, and the flow carried data or completed a handshake. A flow marked
/// `NO_DATA` does not count. Uses packet counts and sizes, which NetFlow and logs also provide.
fn is_answered(flow: &Event, has_protocol: bool) -> bool {
    let count = |key| flow.count(key).unwrap_or(0);
    let peer_packets = count("peer_packets");
    if peer_packets == 0 || flow.count(NO_DATA).is_some() {
        return false;
    }
    if has_protocol {
        return true;
    }
    let packets = count("packets");
    let peer_bytes = count("peer_bytes");
    let has_data = count("bytes") > packets.saturating_mul(EMPTY_FRAME_BYTES)
        || peer_bytes > peer_packets.saturating_mul(EMPTY_FRAME_BYTES);
    let are_resets =
        packets == peer_packets && peer_bytes <= peer_packets.saturating_mul(RESET_BYTES);
    let has_handshake = packets > 2 && peer_packets > 1 && !are_resets;
    has_data || has_handshake
}

impl Caller {
    /// Notes the use of a service. Returns the key of the attribute to report, if a report is due.
    fn call(&mut self, service: &Service<'_>, at: Timestamp) -> Option<&'static str> {
        let is_web = service.is_web();
        let key = if is_web { WEB } else { PORT };
        if let Some(known) = self.services.iter_mut().find(|known| known.service == *service) {
            known.used = known.used.max(at);
            let is_due = at.since(known.reported) >= DAY;
            known.reported = if is_due { at } else { known.reported };
            return is_due.then_some(key);
        }
        self.services.retain(|known| at.since(known.used) < DAY);
        let alike = || self.services.iter().filter(|known| known.service.is_web() == is_web);
        let high = alike().filter(|known| known.service.is_high());
        let has_room =
            alike().count() < SERVICES_MAX && (!service.is_high() || high.count() < HIGH_PORTS_MAX);
        if has_room {
            self.services.reserve_exact(1);
            self.services.push(Called { service: service.to_static(), used: at, reported: at });
            return Some(key);
        }
        let is_due = is_web && self.overflowed.is_none_or(|reported| at.since(reported) >= DAY);
        self.overflowed = if is_due { Some(at) } else { self.overflowed };
        is_due.then_some(MANY)
    }
}

impl Calls {
    pub(super) fn new(key: HashKey) -> Self {
        Self { callers: LruMap::new(key), leases: LruMap::new(key), lease_count: 0 }
    }

    /// Records a flow's service, appends an observation if one is due, and removes the flow's
    /// `REQUESTED_NAME` attribute.
    pub(super) fn read_flow(&mut self, flow: &mut Event, out: &mut Vec<Event>) {
        out.extend(self.observation(flow));
        flow.attributes.retain(|one| one.key != REQUESTED_NAME);
    }

    /// Records the lease in a DHCP server's acknowledgement. If the address has a new client, its
    /// list of services starts afresh with its next flow.
    pub(super) fn read_lease(&mut self, event: &Event) {
        let address = event.values("dhcp.your_ip").first().and_then(|ip| ip.parse().ok());
        let Some((ip, client)) = address.zip(event.values("dhcp.client_mac").first()) else {
            return;
        };
        let key = Key::of(None, Some(ip), None);
        if self.leases.get(&key).is_none_or(|lease| *lease.client != **client) {
            self.lease_count += 1;
            let lease = Lease { client: client.as_str().into(), number: self.lease_count };
            self.leases.put(key, lease, SIGHTINGS_MAX);
        }
    }

    fn observation(&mut self, flow: &Event) -> Option<Event> {
        let service = Service::of(flow)?;
        let client = flow.device.ip?;
        let lease =
            self.leases.get(&Key::of(None, Some(client), None)).map_or(0, |lease| lease.number);
        let key = Key::of(flow.device.mac, Some(client), flow.device.vlan);
        let at = flow.observed_at;
        let due = match self.callers.get(&key).filter(|caller| caller.lease == lease) {
            Some(caller) => caller.call(&service, at),
            None => {
                let mut caller = Caller { lease, ..Caller::default() };
                let due = caller.call(&service, at);
                self.callers.put(key, caller, SIGHTINGS_MAX);
                due
            }
        }?;
        let value = if due == MANY { "yes".to_owned() } else { service.to_string() };
        Some(Event {
            observed_at: at,
            kind: EventKind::Observation,
            interface: flow.interface,
            device: flow.device,
            peer: None,
            service: None,
            attributes: vec![attribute(due, value)],
            counters: Vec::new(),
        })
    }
}
