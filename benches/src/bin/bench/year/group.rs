//! The events of a hospital group, day by day.

use std::net::Ipv4Addr;

use wardmesh_benches::events::event_of;
use wardmesh_common::event::{Attribute, Event, EventKind, Party};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

pub(crate) const SITES: u64 = 20;

/// A device sends one event in this many days.
const REPORT_DAYS: u64 = 10;

/// One device in this many moves to the next site every month.
const TRAVELLER_EVERY: u64 = 101;

/// One new phone a day for this many devices.
const DEVICES_PER_VISITOR: u64 = 150;

/// Addresses in each site's guest pool.
const GUEST_POOL: u64 = 4_096;

/// The kinds of [`event_of`].
const SIGHTING: u64 = 0;
const FLOW: u64 = 3;
const TLS: u64 = 7;
const DHCP: u64 = 8;
const DICOM: u64 = 9;
const KINDS: [u64; 5] = [DHCP, DICOM, TLS, FLOW, SIGHTING];

/// The events of one site on one day, for a group with this many permanent devices.
pub(crate) fn events(devices: u64, site: u64, day: u64, at: Timestamp) -> Vec<Event> {
    let mut events = Vec::new();
    // Every device sends each kind of event on the first day.
    let (step, kinds) = match day {
        0 => (1, &KINDS[..]),
        _ => (REPORT_DAYS, &KINDS[(day / REPORT_DAYS) as usize % KINDS.len()..][..1]),
    };
    for rank in (day % step..devices / SITES).step_by(step as usize) {
        let moves = if rank % TRAVELLER_EVERY == 0 { day / 30 % SITES } else { 0 };
        let station = rank * SITES + (site + SITES - moves) % SITES;
        events.extend(kinds.iter().map(|kind| event_of(station, *kind, station + day, at)));
    }
    let attacker = events.get(day as usize % events.len().max(1));
    events.extend(attacker.map(|event| scan(event.device, at)));
    let visitors = devices.div_ceil(DEVICES_PER_VISITOR * SITES);
    events.extend((day * visitors..(day + 1) * visitors).flat_map(|number| phone(number, at)));
    events
}

/// A visitor's phone, with a randomised MAC address that is never seen again.
fn phone(number: u64, at: Timestamp) -> [Event; 3] {
    let [.., a, b, c, d] = number.to_be_bytes();
    let [.., high, low] = (number % GUEST_POOL).to_be_bytes();
    let device = Party {
        mac: Some(MacAddress([0x06, 0x5a, a, b, c, d])),
        ip: Some(Ipv4Addr::new(172, 16, high, low).into()),
        vlan: None,
    };
    let [request, hello, flow] =
        [DHCP, TLS, FLOW].map(|kind| Event { device, ..event_of(0, kind, number, at) });
    let attributes = vec![
        attribute("dhcp.message_type", "request"),
        attribute("dhcp.hostname", &format!("android-{number:016x}")),
        attribute("dhcp.vendor_class", "android-dhcp-14"),
        attribute("dhcp.parameter_list", "1,3,6,15,26,28,51,58,59,43,114,108"),
    ];
    [Event { attributes, ..request }, hello, flow]
}

/// A station that identifies itself as an infusion pump.
pub(crate) fn pump(station: u64, at: Timestamp) -> Event {
    let attributes = vec![attribute("hl7.system_type", "MDC_DEV_PUMP_INFUS_SYRINGE_MDS")];
    Event { kind: EventKind::Observation, attributes, ..event_of(station, SIGHTING, 0, at) }
}

/// A sensor's signal that a device scans the network.
pub(crate) fn scan(device: Party, at: Timestamp) -> Event {
    let attributes = vec![attribute("signal.name", "host-scan")];
    Event { kind: EventKind::Signal, device, attributes, ..event_of(0, FLOW, 0, at) }
}

fn attribute(key: &'static str, value: &str) -> Attribute {
    Attribute { key: key.into(), values: vec![value.to_owned()] }
}
