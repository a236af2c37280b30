//! The match conditions of one access control entry (RFC 8519, with the extensions of RFC 8520).

use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use serde_json::Value;
use wardmesh_common::net::is_public;
use wardmesh_domain::state::resources::segmentation::{
    Direction, Entry, Family, Peer, Ports, Prefix, Protocol, Verdict,
};

use super::{CONTROLLER_URN, local, members};

#[derive(Default)]
pub(super) struct Matches {
    peers: Vec<Peer>,
    family: Option<Family>,
    protocol: Option<Protocol>,
    source_ports: Option<Vec<Ports>>,
    destination_ports: Option<Vec<Ports>>,
    initiated: Option<Direction>,
    is_broadcast: bool,
    pub(super) is_controller: bool,
    pub(super) is_not_ip: bool,
    /// ICMP other than echo requests, which every policy allows.
    pub(super) is_icmp_control: bool,
    /// Conditions that the other fields leave out.
    pub(super) unsupported: Vec<String>,
}

/// A whole number, also when written as decimal or hexadecimal text.
fn number<T: TryFrom<u64>>(value: &Value) -> Option<T> {
    let parse = |text: &str| match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => text.strip_suffix(".0").unwrap_or(text).parse().ok(),
    };
    let text = value.as_str().map_or_else(|| value.to_string(), |text| text.trim().to_owned());
    parse(&text)?.try_into().ok()
}

fn ports(value: &Value) -> Option<Vec<Ports>> {
    let has_only = |names: [&str; 2]| members(value).all(|(name, _)| names.contains(&name));
    if has_only(["lower-port", "upper-port"]) {
        let first = number(&value["lower-port"])?;
        let last = value.get("upper-port").map_or(Some(first), number)?;
        return (first <= last).then(|| vec![Ports { first, last }]);
    }
    let port: u16 = number(&value["port"]).filter(|_| has_only(["operator", "port"]))?;
    let (up_to, from) =
        (|last| Ports { last, ..Ports::ALL }, |first| Ports { first, ..Ports::ALL });
    match value.get("operator").map_or(Some("eq"), Value::as_str)? {
        "eq" => Some(vec![Ports::one(port)]),
        "lte" => Some(vec![up_to(port)]),
        "gte" => Some(vec![from(port)]),
        "neq" => Some(
            port.checked_sub(1)
                .map(up_to)
                .into_iter()
                .chain(port.checked_add(1).map(from))
                .collect(),
        ),
        _ => None,
    }
}

/// The role for a URI or host name.
fn role(prefix: &str, uri: &str) -> Option<Peer> {
    let name = uri
        .strip_prefix("urn:ietf:params:mud:")
        .or_else(|| uri.strip_prefix("https://"))
        .unwrap_or(uri);
    let name = name.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.', "-");
    format!("role:{prefix}{name}").parse().ok()
}

/// Sets a condition, unless it contradicts an earlier one.
fn agree<T: PartialEq + Copy>(slot: &mut Option<T>, value: T) -> Option<()> {
    (*slot.get_or_insert(value) == value).then_some(())
}

impl Matches {
    pub(super) fn read(matches: &Value, list_type: &str, packets: Direction) -> Self {
        let mut read = Self {
            family: list_type.get(..4).and_then(|start| start.parse().ok()),
            ..Self::default()
        };
        if !matches.is_object() && !matches.is_null() {
            read.unsupported.push("'matches' that is not an object".to_owned());
        }
        for (name, value) in members(matches) {
            let is_layer = value.is_object() && read.layer(name).is_some();
            let leaves = if is_layer { members(value).collect() } else { vec![(name, value)] };
            for (name, value) in leaves {
                if read.leaf(name, value, packets).is_none() {
                    read.unsupported.push(format!("'{name:.40}' = {:.80}", value.to_string()));
                }
            }
        }
        read
    }

    fn layer(&mut self, name: &str) -> Option<()> {
        match name.trim_end_matches("-acl") {
            name @ ("ipv4" | "ipv6") => self.family = name.parse().ok(),
            name @ ("tcp" | "udp" | "icmp") => agree(&mut self.protocol, name.parse().ok()?)?,
            "eth" | "mud" => {}
            _ => return None,
        }
        Some(())
    }

    /// Takes in one condition; `None` if it is unknown or malformed.
    fn leaf(&mut self, name: &str, value: &Value, packets: Direction) -> Option<()> {
        let text = value.as_str().map(str::trim);
        match name.trim_end_matches("-or-operator").trim_end_matches("-range") {
            "protocol" => agree(&mut self.protocol, Protocol::new(number(value)?))?,
            "source-port" => self.source_ports = Some(ports(value)?),
            "destination-port" => self.destination_ports = Some(ports(value)?),
            "direction-initiated" if text == Some("from-device") => {
                self.initiated = Some(Direction::Outbound)
            }
            "direction-initiated" if text == Some("to-device") => {
                self.initiated = Some(Direction::Inbound)
            }
            "ethertype" => match (number::<u16>(value), text.map(local)) {
                (Some(0x0800), _) | (_, Some("ipv4")) => agree(&mut self.family, Family::V4)?,
                (Some(0x86dd), _) | (_, Some("ipv6")) => agree(&mut self.family, Family::V6)?,
                _ => self.is_not_ip = true,
            },
            "destination-mac-address"
                if packets == Direction::Outbound
                    && text?.eq_ignore_ascii_case("ff:ff:ff:ff:ff:ff") =>
            {
                self.is_broadcast = true;
            }
            "type" if self.protocol == Some(Protocol::ICMP) => {
                self.is_icmp_control = !matches!(number::<u8>(value)?, 8 | 128)
            }
            "code" if self.protocol == Some(Protocol::ICMP) && number(value) == Some(0_u8) => {}
            _ => {
                self.peers.push(peer(name, value, packets)?);
                self.is_controller |= name.ends_with("controller");
            }
        }
        Some(())
    }

    /// The one peer that satisfies all peer conditions.
    fn peer(&mut self) -> Peer {
        self.peers.sort();
        let is_local = |Prefix(net): &Prefix| {
            net.prefix_len() >= 4 && !is_public(&net.network()) && !is_public(&net.broadcast())
        };
        match (self.peers.as_slice(), self.is_broadcast) {
            ([] | [Peer::Internal], true) => {
                Peer::Network(IpAddr::from(Ipv4Addr::BROADCAST).into())
            }
            ([Peer::Network(prefix)] | [Peer::Internal, Peer::Network(prefix)], true)
                if prefix.host().is_some() =>
            {
                Peer::Network(*prefix)
            }
            ([], false) => Peer::Any,
            ([only], false) => only.clone(),
            ([Peer::Internal, Peer::Network(prefix)], false) if is_local(prefix) => {
                Peer::Network(*prefix)
            }
            ([.., last], _) => {
                self.unsupported.push("several conditions on the peer".to_owned());
                last.clone()
            }
        }
    }

    /// The connections that the matched packets belong to. A rule with only a source port describes replies.
    pub(super) fn entries(&mut self, action: Verdict, packets: Direction) -> Vec<Entry> {
        let (source, destination) = (self.source_ports.take(), self.destination_ports.take());
        let is_reply = self
            .initiated
            .map_or(source.is_some() && destination.is_none(), |opener| opener != packets);
        let (direction, server, client) = if is_reply {
            (packets.opposite(), source, destination)
        } else {
            (packets, destination, source)
        };
        if client.is_some_and(|ports| ports != [Ports::ALL]) {
            self.unsupported.push("the client's port".to_owned());
        }
        let entry = Entry {
            protocol: self.protocol,
            family: self.family,
            ..Entry::new(action, direction, self.peer())
        };
        match server {
            Some(ranges) if self.protocol.is_some_and(Protocol::has_ports) => {
                return ranges
                    .into_iter()
                    .map(|ports| Entry { ports: Some(ports), ..entry.clone() })
                    .collect();
            }
            Some(_) => self.unsupported.push("a port without TCP or UDP".to_owned()),
            None => {}
        }
        vec![entry]
    }
}

fn peer(name: &str, value: &Value, packets: Direction) -> Option<Peer> {
    let text = value.as_str().map(str::trim);
    match (name, packets) {
        _ if *value == false => None,
        ("local-networks", _) => Some(Peer::Internal),
        ("same-manufacturer", _) => Some(Peer::SameVendor),
        ("my-controller", _) => Some(Peer::role("my-controller")),
        ("controller", _) => text?
            .strip_prefix(CONTROLLER_URN)
            .map_or_else(|| role("", text?), |own| own.parse().ok()),
        ("manufacturer" | "model", _) => role(&format!("{name}-"), text?),
        ("dst-dnsname", Direction::Outbound) | ("src-dnsname", Direction::Inbound) => {
            let host = text?;
            host.parse().map(Peer::Network).or_else(|_| format!("dns:{host}").parse()).ok()
        }
        ("destination-ipv4-network" | "destination-ipv6-network", Direction::Outbound)
        | ("source-ipv4-network" | "source-ipv6-network", Direction::Inbound) => {
            let network = text?.parse::<IpNet>().ok().map(|net| Prefix(net.trunc()));
            network.or_else(|| text?.parse().ok()).map(Peer::Network)
        }
        _ => None,
    }
}
