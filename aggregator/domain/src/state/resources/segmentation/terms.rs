//! The values in a policy entry. Each has one text form, used in files, JSON and stored rows.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::state::storage::record::Record;

/// The longest DNS name (RFC 1035).
const NAME_LENGTH_MAX: usize = 253;

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected text or a whole number")]
enum Scalar {
    Text(String),
    Number(i64),
}

macro_rules! stored_as_text {
    ($($type:ty),*) => {$(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                let text = match Scalar::deserialize(from)? {
                    Scalar::Text(text) => text,
                    Scalar::Number(number) => number.to_string(),
                };
                text.trim().to_ascii_lowercase().parse().map_err(serde::de::Error::custom)
            }
        }

        impl Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                self.to_string().write(out);
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                String::read(from)?.parse().ok()
            }
        }
    )*};
}

stored_as_text!(Verdict, Direction, Family, Protocol, Ports, Prefix, Peer);

macro_rules! either {
    ($(#[$about:meta])* $type:ident: $one:ident = $first:literal, $other:ident = $second:literal) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $type { $one, $other }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self { Self::$one => $first, Self::$other => $second })
            }
        }

        impl FromStr for $type {
            type Err = String;

            fn from_str(text: &str) -> Result<Self, String> {
                match text {
                    $first => Ok(Self::$one),
                    $second => Ok(Self::$other),
                    _ => Err(format!("'{text:.80}' is neither '{}' nor '{}'", $first, $second)),
                }
            }
        }
    };
}

either!(Verdict: Allow = "allow", Deny = "deny");
either!(Family: V4 = "ipv4", V6 = "ipv6");
either! {
    /// The device opens outbound connections, and its peer opens inbound ones.
    Direction: Outbound = "outbound", Inbound = "inbound"
}

impl Direction {
    pub const BOTH: [Self; 2] = [Self::Outbound, Self::Inbound];

    pub const fn opposite(self) -> Self {
        match self {
            Self::Outbound => Self::Inbound,
            Self::Inbound => Self::Outbound,
        }
    }

    /// Turns (device, peer) into (source, destination), and back.
    pub fn order<T>(self, device: T, peer: T) -> (T, T) {
        match self {
            Self::Outbound => (device, peer),
            Self::Inbound => (peer, device),
        }
    }
}

impl Family {
    pub const BOTH: [Self; 2] = [Self::V4, Self::V6];

    pub const fn of(ip: IpAddr) -> Self {
        if ip.is_ipv4() { Self::V4 } else { Self::V6 }
    }

    pub fn choose<T>(self, v4: T, v6: T) -> T {
        if self == Self::V4 { v4 } else { v6 }
    }
}

/// An IP protocol. ICMP means echo requests of either family: other ICMP messages are never filtered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Protocol(u8);

impl Protocol {
    pub const ICMP: Self = Self(1);
    pub const TCP: Self = Self(6);
    pub const UDP: Self = Self(17);
    const ICMPV6: u8 = 58;

    pub const fn new(number: u8) -> Self {
        if number == Self::ICMPV6 { Self::ICMP } else { Self(number) }
    }

    pub fn number(self, family: Family) -> u8 {
        if (self, family) == (Self::ICMP, Family::V6) { Self::ICMPV6 } else { self.0 }
    }

    pub const fn has_ports(self) -> bool {
        matches!(self, Self::TCP | Self::UDP)
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::ICMP => f.write_str("icmp"),
            Self::TCP => f.write_str("tcp"),
            Self::UDP => f.write_str("udp"),
            Self(number) => write!(f, "{number}"),
        }
    }
}

impl FromStr for Protocol {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "icmp" => Ok(Self::ICMP),
            "tcp" => Ok(Self::TCP),
            "udp" => Ok(Self::UDP),
            _ => text.parse().map(Self::new).map_err(|_| {
                format!("'{text:.80}' is not tcp, udp, icmp or an IP protocol number")
            }),
        }
    }
}

/// An inclusive range of server ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ports {
    pub first: u16,
    pub last: u16,
}

impl Ports {
    pub const ALL: Self = Self { first: 0, last: u16::MAX };

    pub const fn one(port: u16) -> Self {
        Self { first: port, last: port }
    }

    pub const fn contains(self, port: u16) -> bool {
        self.first <= port && port <= self.last
    }
}

impl fmt::Display for Ports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { first, last } = self;
        if first == last { write!(f, "{first}") } else { write!(f, "{first}-{last}") }
    }
}

impl FromStr for Ports {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        match (first.trim().parse(), last.trim().parse()) {
            (Ok(first), Ok(last)) if first <= last => Ok(Self { first, last }),
            _ => Err(format!(
                "'{text:.80}' is not a port up to 65535 or a range such as 24000-24005"
            )),
        }
    }
}

/// A network without host bits, or one address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Prefix(pub IpNet);

impl Prefix {
    pub fn host(self) -> Option<IpAddr> {
        (self.0.prefix_len() == self.0.max_prefix_len()).then(|| self.0.addr())
    }
}

impl From<IpAddr> for Prefix {
    fn from(ip: IpAddr) -> Self {
        Self(ip.into())
    }
}

impl fmt::Display for Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host() {
            Some(ip) => write!(f, "{ip}"),
            None => write!(f, "{}", self.0),
        }
    }
}

impl FromStr for Prefix {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse::<IpNet>()) {
            Ok(net) if net == net.trunc() => Ok(Self(net)),
            Ok(net) => {
                Err(format!("'{net}' has host bits: write {} or {}", net.addr(), net.trunc()))
            }
            Err(_) => Err(format!("'{text:.80}' is not an IP address or prefix")),
        }
    }
}

/// The other end of a connection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Peer {
    Any,
    Internal,
    External,
    /// The site's devices from the vendors of the policy's devices.
    SameVendor,
    /// Hosts that each site binds to its own addresses.
    Role(String),
    /// A DNS name.
    Name(String),
    Network(Prefix),
}

impl Peer {
    pub fn role(name: &str) -> Self {
        Self::Role(name.to_owned())
    }

    /// Whether a site can give it addresses.
    pub const fn is_bindable(&self) -> bool {
        matches!(self, Self::Role(_) | Self::Name(_))
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => f.write_str("any"),
            Self::Internal => f.write_str("internal"),
            Self::External => f.write_str("external"),
            Self::SameVendor => f.write_str("same-vendor"),
            Self::Role(name) => write!(f, "role:{name}"),
            Self::Name(name) => write!(f, "dns:{name}"),
            Self::Network(prefix) => write!(f, "{prefix}"),
        }
    }
}

impl FromStr for Peer {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let name = |name: &str| {
            let name = name.trim_end_matches('.');
            let is_plain =
                name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
            match is_plain && (1..=NAME_LENGTH_MAX).contains(&name.len()) {
                true => Ok(name.to_ascii_lowercase()),
                false => Err(format!(
                    "'{name:.80}' must have 1 to {NAME_LENGTH_MAX} letters, digits, '-', '_' or '.'"
                )),
            }
        };
        match (text, text.split_once(':')) {
            ("any", _) => Ok(Self::Any),
            ("internal", _) => Ok(Self::Internal),
            ("external", _) => Ok(Self::External),
            ("same-vendor", _) => Ok(Self::SameVendor),
            (_, Some(("role", rest))) => name(rest).map(Self::Role),
            (_, Some(("dns", rest))) => name(rest).map(Self::Name),
            _ => text.parse().map(Self::Network).map_err(|cause| {
                format!("{cause}; other peers are role:NAME, dns:NAME, internal, external, same-vendor and any")
            }),
        }
    }
}
