//! The types of rollup queries and their results.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::Transport;
use wardmesh_common::remote_tools::remote_tool;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::pipeline::flows::{COUNTERS, DISTANCE, MARK, source_of};

pub const HOUR: Duration = Duration::from_hours(1);
pub const DAY: Duration = Duration::from_hours(24);

/// Rounds `at` down to a multiple of `step`, such as the start of its hour or UTC day.
pub const fn floor(at: Timestamp, step: Duration) -> Timestamp {
    Timestamp::from_nanos(at.as_nanos() - at.as_nanos() % step.as_nanos() as u64)
}

/// The bit of a time's hour in [`Row::hours`].
pub(super) const fn hour_bit(at: Timestamp) -> u32 {
    1 << (at.as_millis() / 3_600_000 % 24)
}

/// Whether a flow may be a media stream. Both its ends begin at once from ports of their own, so each
/// site's sensor takes the nearer one for the client.
pub(super) const fn is_symmetric(transport: Transport, port: Option<u16>) -> bool {
    matches!((transport, port), (Transport::Udp, Some(16_384..)))
}

/// One end of a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct End {
    pub ip: IpAddr,
    /// The device that held the address at the time of the flow, if known. Resolving the row
    /// replaces a member of a merged device with the merged device.
    pub device: Option<DeviceId>,
    /// Whether the address is outside the tenant's networks as they are known at query time. Is
    /// `false` until the row is resolved.
    pub external: bool,
}

/// The length of a VLAN-tagged IPv6 frame that carries a TCP SYN with options.
const SYN_BYTES_MAX: u64 = 102;

/// How the responder answered a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reply {
    /// No packet came back, or the mirror port shows one direction only.
    None,
    /// TCP without data: a reset, a half-open scan or a keep-alive. Also a probe, which carries at
    /// most a greeting and which the sensor marks with the `no_data` counter.
    Empty,
    Full,
}

impl Reply {
    pub(super) const ALL: [Self; 3] = [Self::None, Self::Empty, Self::Full];

    /// Classifies a flow's reply. Flow events carry no TCP flags, so a TCP flow with neither a
    /// recognised protocol nor the `no_data` counter is classified by the number and size of its
    /// frames.
    pub(super) const fn of(
        transport: Transport,
        target: IpAddr,
        has_protocol: bool,
        [packets, bytes, peer_packets, peer_bytes, _, _, no_data]: [u64; COUNTERS.len()],
    ) -> Self {
        // The lengths of two VLAN-tagged frames: a SYN with options, and a reset.
        let (syn, reset) = if target.is_ipv4() { (82, 64) } else { (SYN_BYTES_MAX, 78) };
        if peer_packets == 0 {
            Self::None
        } else if no_data > 0 {
            Self::Empty
        } else if has_protocol
            || !matches!(transport, Transport::Tcp)
            || bytes > packets.saturating_mul(syn)
            || peer_bytes > peer_packets.saturating_mul(syn)
            || (packets > 2
                && peer_packets > 1
                && (packets != peer_packets || peer_bytes > peer_packets.saturating_mul(reset)))
        {
            Self::Full
        } else {
            Self::Empty
        }
    }
}

/// Totals of flow reports. A long connection produces one report a minute.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub flows: u64,
    /// Sent by the initiator.
    pub(crate) packets: u64,
    pub bytes: u64,
    /// Sent by the responder.
    pub(crate) peer_packets: u64,
    pub peer_bytes: u64,
    /// The time of the first packet, to the millisecond. `last` is that of the last packet.
    pub first: Timestamp,
    pub last: Timestamp,
}

impl Counts {
    pub(super) const fn of_flow(
        at: Timestamp,
        [packets, bytes, peer_packets, peer_bytes, millis, times, _]: [u64; COUNTERS.len()],
    ) -> Self {
        let first = at.as_millis();
        let (first, last) = (from_millis(first), from_millis(first.saturating_add(millis)));
        // A sensor may sum several reports into one event. `times` is then their number, and
        // otherwise 0.
        let flows = if times == 0 { 1 } else { times };
        Self { flows, packets, bytes, peer_packets, peer_bytes, first, last }
    }

    pub const fn total_bytes(&self) -> u64 {
        self.bytes.saturating_add(self.peer_bytes)
    }

    pub const fn total_packets(&self) -> u64 {
        self.packets.saturating_add(self.peer_packets)
    }

    pub fn add(&mut self, other: &Self) {
        if other.flows > 0 && (self.flows == 0 || other.first < self.first) {
            self.first = other.first;
        }
        self.last = self.last.max(other.last);
        self.flows = self.flows.saturating_add(other.flows);
        self.packets = self.packets.saturating_add(other.packets);
        self.bytes = self.bytes.saturating_add(other.bytes);
        self.peer_packets = self.peer_packets.saturating_add(other.peer_packets);
        self.peer_bytes = self.peer_bytes.saturating_add(other.peer_bytes);
    }
}

pub(super) const fn from_millis(millis: u64) -> Timestamp {
    Timestamp::from_nanos(millis.saturating_mul(1_000_000))
}

/// Traffic between two ends over one service, however many sensors saw it. A query may return several rows for the same key and
/// period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The initiator's home. It is the responder's if the initiator is external, or if the query's
    /// sites have only that. Until the row is resolved, it is the site whose sensor saw the traffic.
    pub site: SiteId,
    pub initiator: End,
    pub responder: End,
    pub vlan: Option<u16>,
    /// The DNS or TLS name of a public responder, or the object of a [behaviour](Self::behaviour).
    pub peer_name: Option<Arc<str>>,
    pub transport: Transport,
    /// The responder's port.
    pub port: Option<u16>,
    pub protocol: Option<Arc<str>>,
    pub reply: Reply,
    /// The start of the row's day or hour.
    pub from: Timestamp,
    /// Bit `h` is set if a flow began in UTC hour `h`.
    pub(crate) hours: u32,
    pub counts: Counts,
}

impl Row {
    /// The row of one flow event, before [`Selection::resolve`](super::Selection::resolve). Returns
    /// `None` if the event is not a flow, or lacks a service or a target IP address.
    pub fn of_event(site: SiteId, initiator: Option<DeviceId>, event: &Event) -> Option<Self> {
        let service = event.service.as_ref().filter(|_| event.kind == EventKind::Flow)?;
        let (at, target) = (event.observed_at, event.peer?.ip?);
        let counters = COUNTERS.map(|name| event.count(name).unwrap_or(0));
        Some(Self {
            site,
            initiator: End {
                ip: source_of(event.device, target),
                device: initiator,
                external: false,
            },
            responder: End { ip: target, device: None, external: false },
            vlan: event.device.vlan,
            peer_name: event.values("peer.name").first().map(|name| name.as_str().into()),
            transport: service.transport,
            port: service.port,
            protocol: service.protocol.as_deref().map(Arc::from),
            reply: Reply::of(service.transport, target, service.protocol.is_some(), counters),
            from: floor(at, HOUR),
            hours: hour_bit(at),
            counts: Counts::of_flow(at, counters),
        })
    }

    /// The devices at its two ends.
    pub fn devices(&self) -> impl Iterator<Item = DeviceId> + use<> {
        [self.initiator.device, self.responder.device].into_iter().flatten()
    }

    /// Bit `h` is set if a flow began in UTC hour `h`.
    pub const fn active_hours(&self) -> u32 {
        self.hours
    }

    /// The kind of behaviour, such as `dicom-queries`, if this row records an observed action of a
    /// device instead of a flow. `peer_name` then holds the action's object, `bytes` a count, and
    /// `peer_bytes` an amount such as the length of DNS names.
    pub fn behaviour(&self) -> Option<&str> {
        self.protocol.as_deref()?.strip_prefix(MARK)
    }

    /// Whether the row is no traffic, but tells its initiator's distance from a sensor.
    pub(super) fn is_distance(&self) -> bool {
        self.transport == Transport::Link && self.protocol.as_deref() == Some(DISTANCE)
    }

    pub fn remote_tool(&self) -> Option<&'static str> {
        remote_tool(self.transport, self.port, self.protocol.as_deref(), self.peer_name.as_deref())
    }

    /// Whether the flow was answered, or carried a known protocol in one direction, as syslog does.
    pub fn is_established(&self) -> bool {
        self.is_answered() || self.protocol.is_some() && self.reply == Reply::None
    }

    /// Whether the connections appear to have been accepted without the client sending data, as in
    /// a scan, a health check or a connectivity test.
    pub fn is_probe(&self) -> bool {
        let Counts { flows, packets, peer_packets, .. } = self.counts;
        self.reply == Reply::Empty
            && (self.protocol.is_some()
                || packets > flows.saturating_mul(2) && peer_packets > flows)
    }

    /// Whether the responder answered with more than a [`Reply::Empty`]. A one-way mirror port
    /// shows no reply, so TCP data from the client also counts: it is sent only after a handshake.
    pub fn is_answered(&self) -> bool {
        let Counts { flows, packets, bytes, .. } = self.counts;
        let has_data = self.protocol.is_some()
            || packets > flows && bytes > packets.saturating_mul(SYN_BYTES_MAX);
        self.reply == Reply::Full
            || self.transport == Transport::Tcp && self.reply == Reply::None && has_data
    }
}

/// The time that a row covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Grain {
    Day,
    Hour,
    /// Only remote access, with totals by the minute. Unlike at other grains, a flow that began in
    /// an earlier hour of the day is included if its last packet is at or after `since`.
    RemoteAccess,
}

impl Grain {
    pub const fn step(self) -> Duration {
        match self {
            Self::Day => DAY,
            Self::Hour | Self::RemoteAccess => HOUR,
        }
    }
}

/// A filter for rollup rows. The time range does not split a key's totals for an hour or a minute,
/// so a row may include traffic from outside the range.
#[derive(Clone, Debug)]
pub struct Query {
    pub tenant: TenantId,
    /// Only flows with an end whose home is one of these.
    pub sites: Option<Vec<SiteId>>,
    /// That end must be the initiator, unless it is external.
    pub is_by_initiator: bool,
    /// Only flows with one of these devices at either end.
    pub devices: Option<Vec<DeviceId>>,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub grain: Grain,
    /// Only rows that grew after this log index, usually an earlier [`Scanned::cursor`]. A row may
    /// include traffic from before the index too, but not necessarily all of it.
    pub changed_after: u64,
}

impl Query {
    /// All history of a tenant, by day.
    pub const fn all(tenant: TenantId) -> Self {
        Self {
            tenant,
            sites: None,
            is_by_initiator: false,
            devices: None,
            since: None,
            until: None,
            grain: Grain::Day,
            changed_after: 0,
        }
    }

    pub(super) fn admits(&self, (tenant, site): &(TenantId, SiteId)) -> bool {
        *tenant == self.tenant && self.sites.as_ref().is_none_or(|sites| sites.contains(site))
    }

    pub(super) fn overlaps(&self, from: Timestamp, length: Duration) -> bool {
        self.since.is_none_or(|since| since < from.plus(length))
            && self.until.is_none_or(|until| from < until)
    }

    pub(super) fn includes(&self, cell: &Counts) -> bool {
        self.since.is_none_or(|since| since <= cell.last)
            && self.until.is_none_or(|until| cell.first < until)
            && (self.grain == Grain::RemoteAccess || self.overlaps(floor(cell.first, HOUR), HOUR))
    }
}

/// The coverage of a finished scan.
#[derive(Clone, Debug, Default)]
pub struct Scanned {
    /// The log index through which the scan considered every flow, except those that could not be
    /// recovered. Log indexes are the same on every node, so any node accepts the cursor.
    pub cursor: u64,
    /// The hours within the query's time range in which each site had any flow. A site without
    /// sensors has those of the sites that see its hosts.
    pub hours: BTreeMap<SiteId, BTreeSet<Timestamp>>,
    /// Older traffic is still being read from the archive or copied from a peer.
    pub is_rebuilding: bool,
}
