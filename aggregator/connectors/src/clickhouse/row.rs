//! An event as a row of the `events` table. An absent address or device is an empty string.

use std::borrow::Cow;
use std::net::IpAddr;
use std::str::FromStr;

use wardmesh_common::event::{Attribute, Counter, Event, EventKind, Party, Peer, Service};
use wardmesh_common::id::{ClusterId, DeviceId};
use wardmesh_common::net::{MacAddress, Transport, ip_text};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_store::{EventRef, StoredEvent};

use super::binary::Value;
use super::{day, keys};

/// A name and a type.
pub(super) type Column = (&'static str, &'static str);

type Text<'a> = Cow<'a, str>;

/// The columns that select events and are not read back. They follow [`CONTENT`].
const SELECTORS: &[Column] = &[
    ("day", "Date"),
    ("origin", "UInt64"),
    ("tenant", "String"),
    ("indicator_keys", "Array(UInt64)"),
];

macro_rules! content {
    ($($name:ident: $type:ty = $sql:literal,)*) => {
        /// The columns from which an event is rebuilt.
        pub(super) const CONTENT: &[Column] = &[$((stringify!($name), $sql)),*];

        struct Content<'a> { $($name: $type),* }

        impl Value for Content<'_> {
            fn write(&self, out: &mut Vec<u8>) {
                $(self.$name.write(out);)*
            }

            fn read(input: &mut &[u8]) -> Option<Self> {
                Some(Self { $($name: Value::read(input)?),* })
            }
        }
    };
}

content! {
    log_index: u64 = "UInt64",
    batch: u32 = "UInt32",
    position: u32 = "UInt32",
    site: Text<'a> = "String",
    sensor: Text<'a> = "String",
    epoch: u64 = "UInt64",
    lane: Text<'a> = "String",
    seq: u64 = "UInt64",
    received_ns: u64 = "UInt64",
    observed_ns: u64 = "UInt64",
    interface: Text<'a> = "String",
    interface_index: u16 = "UInt16",
    kind: Text<'a> = "String",
    device: Text<'a> = "String",
    device_mac: Text<'a> = "String",
    device_ip: Text<'a> = "String",
    vlan: Option<u16> = "Nullable(UInt16)",
    has_peer: u8 = "UInt8",
    peer_mac: Text<'a> = "String",
    peer_ip: Text<'a> = "String",
    peer_port: Option<u16> = "Nullable(UInt16)",
    transport: Text<'a> = "String",
    port: Option<u16> = "Nullable(UInt16)",
    protocol: Option<Text<'a>> = "Nullable(String)",
    attribute_keys: Vec<Text<'a>> = "Array(String)",
    attribute_values: Vec<Vec<Text<'a>>> = "Array(Array(String))",
    counter_keys: Vec<Text<'a>> = "Array(String)",
    counter_values: Vec<u64> = "Array(UInt64)",
}

pub(super) fn columns() -> impl Iterator<Item = &'static Column> {
    CONTENT.iter().chain(SELECTORS)
}

pub(super) fn names(columns: impl Iterator<Item = &'static Column>) -> String {
    columns.map(|(name, _)| *name).collect::<Vec<_>>().join(", ")
}

/// Keeps apart the rows of clusters that write to one table, such as a restored copy and its original.
pub(super) fn origin(cluster: ClusterId) -> u64 {
    u128::from_be_bytes(cluster.0) as u64
}

/// Appends the rows of a batch's events.
pub fn encode(cluster: ClusterId, batch: &AppliedBatch, events: &[StoredEvent], out: &mut Vec<u8>) {
    let (sensor, mut selectors) = (batch.sensor.to_string(), Vec::new());
    (day(batch.received_at), origin(cluster)).write(&mut selectors);
    Text::from(batch.tenant.as_str()).write(&mut selectors);
    for stored in events {
        content(stored, &sensor).write(out);
        out.extend_from_slice(&selectors);
        keys::of_event(&stored.event).write(out);
    }
}

fn content<'a>(stored: &'a StoredEvent, sensor: &'a str) -> Content<'a> {
    let event = &stored.event;
    let (peer, service) = (event.peer.unwrap_or_default(), event.service.as_ref());
    let values = |one: &'a Attribute| one.values.iter().map(Text::from).collect();
    Content {
        log_index: stored.reference.index,
        batch: stored.reference.ordinal,
        position: stored.reference.position,
        site: stored.site.as_str().into(),
        sensor: sensor.into(),
        epoch: stored.epoch,
        lane: stored.lane.as_str().into(),
        seq: stored.seq,
        received_ns: stored.received_at.as_nanos(),
        observed_ns: event.observed_at.as_nanos(),
        interface: stored.interface.as_str().into(),
        interface_index: event.interface,
        kind: event.kind.as_str().into(),
        device: text(stored.device),
        device_mac: text(event.device.mac),
        device_ip: event.device.ip.map(ip_text).unwrap_or_default().into(),
        vlan: event.device.vlan,
        has_peer: event.peer.is_some().into(),
        peer_mac: text(peer.mac),
        peer_ip: peer.ip.map(ip_text).unwrap_or_default().into(),
        peer_port: peer.port,
        transport: text(service.map(|service| service.transport)),
        port: service.and_then(|service| service.port),
        protocol: service.and_then(|service| service.protocol.as_deref()).map(Text::from),
        attribute_keys: event.attributes.iter().map(|one| Text::from(&*one.key)).collect(),
        attribute_values: event.attributes.iter().map(values).collect(),
        counter_keys: event.counters.iter().map(|one| Text::from(&*one.key)).collect(),
        counter_values: event.counters.iter().map(|one| one.value).collect(),
    }
}

fn text(value: Option<impl ToString>) -> Text<'static> {
    value.map(|value| value.to_string()).unwrap_or_default().into()
}

/// Reads the `CONTENT` of one row.
pub fn decode(input: &mut &[u8]) -> Option<StoredEvent> {
    let row = Content::read(input)?;
    let (mac, ip) = (optional::<MacAddress>, optional::<IpAddr>);
    let peer = Peer { mac: mac(&row.peer_mac)?, ip: ip(&row.peer_ip)?, port: row.peer_port };
    let service = match &*row.transport {
        "" => None,
        name => {
            Some(Service { transport: transport(name)?, port: row.port, protocol: row.protocol })
        }
    };
    let attributes =
        row.attribute_keys.into_iter().zip(row.attribute_values).map(|(key, values)| Attribute {
            key,
            values: values.into_iter().map(Cow::into_owned).collect(),
        });
    let counters = row.counter_keys.into_iter().zip(row.counter_values);
    Some(StoredEvent {
        reference: EventRef { index: row.log_index, ordinal: row.batch, position: row.position },
        site: row.site.parse().ok()?,
        sensor: row.sensor.parse().ok()?,
        epoch: row.epoch,
        lane: Lane::ALL.into_iter().find(|lane| lane.as_str() == row.lane)?,
        seq: row.seq,
        received_at: Timestamp::from_nanos(row.received_ns),
        interface: row.interface.into_owned(),
        device: optional::<DeviceId>(&row.device)?,
        event: Event {
            observed_at: Timestamp::from_nanos(row.observed_ns),
            kind: EventKind::ALL.into_iter().find(|kind| kind.as_str() == row.kind)?,
            interface: row.interface_index,
            device: Party { mac: mac(&row.device_mac)?, ip: ip(&row.device_ip)?, vlan: row.vlan },
            peer: (row.has_peer != 0).then_some(peer),
            service,
            attributes: attributes.collect(),
            counters: counters.map(|(key, value)| Counter { key, value }).collect(),
        },
    })
}

/// `None` if the text is neither empty nor a value.
fn optional<T: FromStr>(text: &str) -> Option<Option<T>> {
    if text.is_empty() { Some(None) } else { text.parse().ok().map(Some) }
}

fn transport(name: &str) -> Option<Transport> {
    Some(match name {
        "link" => Transport::Link,
        "tcp" => Transport::Tcp,
        "udp" => Transport::Udp,
        "icmp" => Transport::Icmp,
        other => Transport::Other(other.strip_prefix("ip-")?.parse().ok()?),
    })
}
