//! Detects rogue DHCP servers and IPv6 routers, and changes to the DNS servers that a subnet is
//! given.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::memory::{Few, Memory};
use super::{Segment, Signal, Watcher};

/// Maximum segments remembered, and likewise maximum subnets.
const PLACES_MAX: usize = 16_384;

/// Bytes kept of a server's identifier.
const SERVER_BYTES_MAX: usize = 128;

/// The learning period for a segment's usual servers. By default, a router advertises at least this
/// often (RFC 4861 section 6.2.1).
const LEARNING: Duration = Duration::from_mins(10);

/// The ports on which relays receive replies (RFC 2131 section 4.1, RFC 8415 section 7.2).
const RELAYS: [u16; 2] = [67, 547];

/// Attributes that only a router advertisement has.
const ADVERTISED: [&str; 3] = ["ndp.router", "ndp.prefix", "ndp.dns_servers"];

/// The attributes that are copied into a signal as evidence.
const SHOWN: [&str; 8] = [
    "dhcp.server",
    "dhcp.message_type",
    "dhcp.routers",
    "dhcp.dns_servers",
    "ndp.ip",
    "ndp.router",
    "ndp.prefix",
    "ndp.dns_servers",
];

/// The configuration protocol. Servers are tracked separately for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Protocol {
    Dhcp,
    Dhcpv6,
    /// Router advertisements (RFC 4861).
    Router,
}

/// A DHCP reply or a router advertisement.
struct Offer {
    way: Protocol,
    server: String,
    client: Option<MacAddress>,
    subnet: Option<IpAddr>,
    /// Whether the reply assigns an address. A boot server's reply, or one to DHCPINFORM, does not.
    assigns: bool,
    is_to_relay: bool,
    is_from_relay: bool,
    routers: Vec<IpAddr>,
    resolvers: Vec<IpAddr>,
}

impl Offer {
    fn of(event: &Event) -> Option<Self> {
        let first = |key| event.values(key).first().map(String::as_str);
        let addresses =
            |key| event.values(key).iter().filter_map(|text| text.parse::<IpAddr>().ok());
        let (way, server) = match first("dhcp.message_type") {
            Some("offer" | "ack") => (Protocol::Dhcp, first("dhcp.server")?),
            Some("advertise" | "reply") => (Protocol::Dhcpv6, first("dhcp.server")?),
            _ => (Protocol::Router, ADVERTISED.into_iter().find_map(first).and(first("ndp.ip"))?),
        };
        let mask = first("dhcp.subnet_mask").and_then(|mask| mask.parse().ok());
        let subnet_of = |ip| match ip {
            IpAddr::V4(ip) => IpAddr::V4(ip & mask.unwrap_or(Ipv4Addr::new(255, 255, 255, 0))),
            IpAddr::V6(ip) => IpAddr::V6(ip & Ipv6Addr::from_bits(u128::MAX << 64)),
        };
        let (leased, peer) = (addresses("dhcp.your_ip").next(), event.peer.unwrap_or_default());
        let prefix = first("ndp.prefix").and_then(|prefix| prefix.split('/').next()?.parse().ok());
        let subnet = leased.or(prefix).or(peer.ip.filter(|_| way == Protocol::Dhcp)).map(subnet_of);
        let is_relay = |ip| server.parse() != Ok(ip) && Some(subnet_of(ip)) == subnet;
        Some(Self {
            way,
            server: server.get(..server.floor_char_boundary(SERVER_BYTES_MAX))?.to_owned(),
            client: first("dhcp.client_mac").and_then(|mac| mac.parse().ok()),
            subnet,
            assigns: way == Protocol::Router || leased.is_some(),
            is_to_relay: peer.port.is_some_and(|port| RELAYS.contains(&port)),
            is_from_relay: way == Protocol::Dhcp && event.device.ip.is_some_and(is_relay),
            routers: addresses("dhcp.routers").collect(),
            resolvers: addresses("dhcp.dns_servers").chain(addresses("ndp.dns_servers")).collect(),
        })
    }

    fn new_server(&self, event: &Event) -> Signal {
        let (name, reason) = match self.way {
            Protocol::Router => (
                RuleName::SecondRouter,
                "a router that was not there before advertises itself to every device",
            ),
            Protocol::Dhcp | Protocol::Dhcpv6 => (
                RuleName::SecondDhcpServer,
                "a server that was not there before hands out addresses",
            ),
        };
        Signal::of(event, name, reason, &SHOWN)
    }
}

/// The sets of gateways and DNS servers that were handed out.
#[derive(Default)]
struct Options {
    routers: Few<IpAddr>,
    resolvers: Few<IpAddr>,
}

impl Options {
    fn learn(&mut self, offer: &Offer) {
        offer.routers.iter().for_each(|ip| self.routers.add(*ip));
        offer.resolvers.iter().for_each(|ip| self.resolvers.add(*ip));
    }
}

/// The history of one configuration protocol on one segment.
#[derive(Default)]
struct Link {
    since: Option<Timestamp>,
    servers: Few<String>,
    /// The stations that sent or relayed the usual servers' replies.
    senders: Few<MacAddress>,
    clients: Few<MacAddress>,
    has_relay: bool,
    /// The gateways and DNS servers of all the segment's subnets together.
    options: Options,
}

impl Link {
    /// Whether a reply takes the same path as those of the known servers. Any reply to a relay
    /// counts as such, because a relay only asks its configured servers.
    fn is_usual_path(&self, offer: &Offer, sender: Option<MacAddress>) -> bool {
        offer.is_to_relay
            || sender.is_some_and(|mac| self.senders.contains(&mac))
            || (offer.is_from_relay && self.servers.contains(&offer.server))
    }

    /// Whether an offer may belong to another VLAN, which looks like this segment if the mirror
    /// port strips VLAN tags.
    fn may_be_elsewhere(&self, offer: &Offer, vlan: Option<u16>) -> bool {
        vlan.is_none()
            && (offer.is_from_relay || !self.has_relay)
            && offer.client.is_none_or(|mac| !self.clients.contains(&mac))
    }
}

pub(super) struct NewServer {
    links: Memory<(Segment, Protocol), Link>,
    subnets: Memory<(Segment, Protocol, Option<IpAddr>), Option<Options>>,
}

impl NewServer {
    pub(super) fn new(key: HashKey) -> Self {
        Self { links: Memory::new(key, PLACES_MAX), subnets: Memory::new(key, PLACES_MAX) }
    }
}

impl Watcher for NewServer {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let Some(offer) = Offer::of(event) else { return };
        let at = event.observed_at;
        let segment = Segment::of(event);
        let link = self.links.of((segment, offer.way));
        let subnet = self.subnets.of((segment, offer.way, offer.subnet));
        let is_learning = at.since(*link.since.get_or_insert(at)) < LEARNING;
        let is_usual = link.is_usual_path(&offer, event.device.mac);
        // A new subnet is a legitimate DHCP scope only if the offer took the known servers' path
        // or, while learning, may belong to another VLAN. Otherwise, compare its options with the
        // whole segment's, so that a rogue server cannot evade the check by inventing a subnet.
        let is_scope =
            is_usual || (is_learning && link.may_be_elsewhere(&offer, event.device.vlan));
        let known = subnet.as_ref().or((!is_scope).then_some(&link.options));
        let resolvers = known
            .map(|known| &known.resolvers)
            .filter(|known| offer.resolvers.iter().any(|ip| known.lacks(ip)));
        let differs = resolvers.is_some()
            || known.is_some_and(|known| offer.routers.iter().any(|ip| known.routers.lacks(ip)));
        let is_new =
            offer.assigns && link.servers.lacks(&offer.server) && (differs || !is_learning);
        if is_new {
            let mut signal = offer.new_server(event);
            signal.show("signal.before", link.servers.texts());
            if is_usual && !differs {
                signal.routine("same path and options as the known servers");
            }
            signals.push(signal);
        }
        // Skip replies to a relay, because classes of clients behind it may have their own DNS
        // servers.
        if let Some(before) = resolvers.filter(|_| !offer.is_to_relay) {
            let reason = "devices are told to ask other name servers than before";
            let mut signal = Signal::of(event, RuleName::OtherDnsServers, reason, &SHOWN);
            signal.show("signal.before", before.texts());
            if is_new {
                signal.show(
                    "signal.part_of",
                    Vec::from_iter(offer.new_server(event).name.map(|name| name.to_string())),
                );
            }
            signals.push(signal);
        }
        subnet.get_or_insert_default().learn(&offer);
        link.options.learn(&offer);
        link.has_relay |= offer.is_from_relay;
        offer.client.into_iter().for_each(|mac| link.clients.add(mac));
        if let Some(mac) = event.device.mac.filter(|_| !differs && (is_usual || is_learning)) {
            link.senders.add(mac);
        }
        if offer.assigns {
            link.servers.add(offer.server);
        }
    }
}
