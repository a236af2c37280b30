//! Mirror port (SPAN) faults: their encoding in health events, their symptoms and their remedies.

use std::net::IpAddr;

use super::{Finding, NO_MIRROR_REMEDY};
use crate::event::{Attribute, Event, Name};
use crate::time::Timestamp;
use crate::wording::listed;

/// Maximum number of hosts listed in a [`MirrorFault`]. The rest are only counted.
pub const HOSTS_MAX: usize = 8;

/// Maximum number of networks in a warning, and of hosts named for each.
const NAMED_MAX: usize = 3;

const KIND: &str = "mirror.fault";
const NETWORK: &str = "mirror.network";
const HOSTS: &str = "mirror.hosts";
const HOST_COUNT: &str = "mirror.host_count";
const PERMILLE: &str = "mirror.permille";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Hosts resolve each other's addresses, but no unicast traffic between them is seen.
    Broadcasts,
    /// Only one direction of a host's traffic is seen.
    OneDirection,
    /// Frames arrive truncated.
    Cut,
    /// Packets are missing from TCP streams.
    Loss,
    /// The sensor's kernel dropped packets because the capture buffer was full. The aggregator
    /// derives this fault from a counter.
    Drops,
}

crate::words_in_json!(Kind);

impl Kind {
    /// A kind is stored as its index in this list, so new ones go last.
    pub const ALL: [Self; 5] =
        [Self::Broadcasts, Self::OneDirection, Self::Cut, Self::Loss, Self::Drops];

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Broadcasts => "broadcasts_only",
            Self::OneDirection => "one_direction",
            Self::Cut => "cut_frames",
            Self::Loss => "lost_packets",
            Self::Drops => "dropped_packets",
        }
    }

    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == name)
    }

    const fn check(self) -> &'static str {
        match self {
            Self::Cut => "truncated",
            Self::Drops => "drops",
            Self::Broadcasts | Self::OneDirection | Self::Loss => "mirror",
        }
    }

    const fn symptom(self) -> &'static str {
        match self {
            Self::Broadcasts => "only broadcasts arrive from",
            Self::OneDirection => "only one direction is mirrored in",
            Self::Cut => "frames are cut short in",
            Self::Loss => "packets are lost before they reach the sensor in",
            Self::Drops => "the sensor is too slow, and drops",
        }
    }

    const fn remedy(self) -> &'static str {
        match self {
            Self::Broadcasts => NO_MIRROR_REMEDY,
            Self::OneDirection => {
                "set the mirror's source ports to both directions (rx and tx); \
                 if replies take another route, mirror that too"
            }
            Self::Cut => {
                "turn off packet slicing on the mirror or packet broker; \
                 for ERSPAN, raise the MTU of the session and its path"
            }
            Self::Loss => {
                "the mirror port is probably overloaded: use a faster port, or mirror fewer sources"
            }
            Self::Drops => "raise capture.ring_bytes, then capture.readers",
        }
    }
}

/// A mirror port fault that affects one network, or the whole sensor for [`Kind::Drops`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MirrorFault {
    pub kind: Kind,
    /// The affected /24 or /64 network in CIDR notation. Empty if the whole sensor is affected.
    pub network: String,
    /// Up to [`HOSTS_MAX`] of the hosts concerned.
    pub hosts: Vec<IpAddr>,
    pub host_count: u32,
    /// The packets lost or dropped, per mille. Zero except for [`Kind::Loss`] and [`Kind::Drops`].
    pub permille: u32,
}

impl MirrorFault {
    /// The health event that reports this fault. The event has no counters, because the aggregator
    /// would sum them.
    #[must_use]
    pub fn event(&self, at: Timestamp) -> Event {
        let attributes = [
            (KIND, vec![self.kind.as_str().to_owned()]),
            (NETWORK, vec![self.network.clone()]),
            (HOSTS, self.hosts.iter().map(IpAddr::to_string).collect()),
            (HOST_COUNT, vec![self.host_count.to_string()]),
            (PERMILLE, vec![self.permille.to_string()]),
        ];
        let attributes = attributes
            .into_iter()
            .filter(|(_, values)| !values.is_empty())
            .map(|(key, values)| Attribute { key: Name::Borrowed(key), values });
        Event { attributes: attributes.collect(), ..Event::health(at, Vec::new()) }
    }

    /// Parses a fault from a health event. `values` returns the event's values for an attribute
    /// key. Returns `None` if the kind, the network or a number is missing or invalid.
    pub fn read<'a>(values: impl Fn(&str) -> Vec<&'a str>) -> Option<Self> {
        let first = |key| values(key).first().copied();
        let kind = Kind::named(first(KIND)?)?;
        let (address, length) = first(NETWORK)?.split_once('/')?;
        let hosts = values(HOSTS).into_iter().filter_map(|host| host.parse().ok());
        Some(Self {
            kind,
            network: format!("{}/{}", address.parse::<IpAddr>().ok()?, length.parse::<u8>().ok()?),
            hosts: hosts.take(HOSTS_MAX).collect(),
            host_count: first(HOST_COUNT)?.parse().ok()?,
            permille: first(PERMILLE)?.parse().ok()?,
        })
    }

    /// The fault that an event reports, if any.
    #[must_use]
    pub fn of(event: &Event) -> Option<Self> {
        Self::read(|key| event.values(key).iter().map(String::as_str).collect())
    }

    /// Describes the fault's location, such as `10.1.2.0/24 (2.1%: ct-1 and 10.1.2.9)`.
    fn place(&self, name: &impl Fn(IpAddr) -> String) -> String {
        let share = format!("{}.{}%", self.permille / 10, self.permille % 10);
        let named = Vec::from_iter(self.hosts.iter().take(NAMED_MAX).map(|host| name(*host)));
        let hosts = match (self.host_count as usize).saturating_sub(named.len()) {
            0 => listed(&named, NAMED_MAX),
            rest => format!("{} and {rest} more", named.join(", ")),
        };
        match self.kind {
            Kind::Drops => format!("{share} of its packets"),
            Kind::Loss if hosts.is_empty() => format!("{} ({share})", self.network),
            Kind::Loss => format!("{} ({share}: {hosts})", self.network),
            _ => format!("{} ({hosts})", self.network),
        }
    }
}

/// One warning for each kind that occurs in `faults`, with the worst networks first. `name` returns
/// a host's display name.
pub fn explain(faults: &[MirrorFault], name: impl Fn(IpAddr) -> String) -> Vec<Finding> {
    let of_kind = |kind: Kind| {
        let mut faults = Vec::from_iter(faults.iter().filter(|fault| fault.kind == kind));
        faults.sort_by_key(|fault| std::cmp::Reverse((fault.permille, fault.host_count)));
        let named = faults.iter().take(NAMED_MAX).map(|fault| fault.place(&name));
        let rest = faults.len().checked_sub(NAMED_MAX).filter(|rest| *rest > 0);
        let places = Vec::from_iter(named.chain(rest.map(|rest| format!("{rest} more"))));
        let says = format!("{} {}", kind.symptom(), listed(&places, places.len()));
        (!places.is_empty()).then(|| Finding::doubtful(kind.check(), says, kind.remedy()))
    };
    Kind::ALL.into_iter().filter_map(of_kind).collect()
}
