//! A device as a list shows it: its distinguishing fields, within a size limit.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::Serialize;
use wardmesh_common::net::{MacAddress, is_link_local};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::summary::{display_name, unit_id};
use wardmesh_vulnerabilities::exposures::Equipment;

use crate::ToSchema;
use crate::format::{displayed_all, moment};
use crate::inventory::units::service::ServiceState;

mod attachment;
mod in_effect;
mod risk;
mod sharing;

pub use attachment::AttachmentView;
pub use in_effect::InEffect;
pub use risk::RiskView;
pub use sharing::AddressSharing;

/// Bytes of a row beyond which its lists are cut. The values of `category`, `os`, `firmware`, `serial`,
/// `asset_tag`, `unit_id`, `network`, `zone`, `display_name`, `seen`, `use`, `via`, the service state and `risk` come on top, so that they never displace a site or an address.
pub const ROW_LENGTH_MAX: usize = 573;

/// Bytes of a row whose texts are null and lists empty, with ten digits of events.
const BARE_LENGTH: usize = 339;

/// A device summary; get the device for full details. Unknown values are null or empty.
#[derive(Debug, Serialize, ToSchema)]
pub struct DeviceRow<'a> {
    /// Device ID. It starts with `asset_` if `seen` is false.
    id: String,
    /// False for listed equipment that no sensor has seen.
    seen: bool,
    #[serde(flatten)]
    service: ServiceState,
    #[serde(flatten)]
    pub sharing: AddressSharing,
    /// Device class.
    class: Option<&'a str>,
    /// Manufacturer.
    vendor: Option<&'a str>,
    /// Model name.
    model: Option<&'a str>,
    /// Category: `medical`, `it`, `network`, `building` or `personal`.
    category: Option<&'a str>,
    /// Operating system.
    os: Option<&'a str>,
    /// Firmware version.
    firmware: Option<&'a str>,
    /// Serial number.
    serial: Option<&'a str>,
    /// Hospital asset tag, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    asset_tag: Option<&'a str>,
    /// Display name, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    /// The most readable identifier: the assigned name, a host name, an AE title, the asset tag, the serial number,
    /// an HL7 unit's name or an address.
    display_name: String,
    /// Physical location, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<&'a str>,
    /// Criticality, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    criticality: Option<&'a str>,
    /// Lifecycle stage, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    lifecycle: Option<&'a str>,
    /// Sites where the device was seen, in discovery order.
    sites: Vec<&'a str>,
    /// MAC addresses.
    #[serde(serialize_with = "displayed_all")]
    #[schema(value_type = Vec<String>)]
    macs: Vec<MacAddress>,
    /// Observed IP addresses, most recent first.
    #[serde(serialize_with = "displayed_all")]
    #[schema(value_type = Vec<String>)]
    ips: Vec<IpAddr>,
    /// Hostnames.
    hostnames: Vec<&'a str>,
    /// DICOM application entity (AE) titles.
    ae_titles: Vec<&'a str>,
    /// HL7 equipment identifier, if that is the device's identity.
    #[serde(skip_serializing_if = "Option::is_none")]
    unit_id: Option<&'a str>,
    /// Whether sites, addresses or names were truncated in this summary.
    more: bool,
    /// Whether the device forwards the packets of other hosts.
    router: bool,
    /// Whether this is a host outside the tenant's networks, which counts in no total.
    external: bool,
    /// Prefix of the configured network that the device is in, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    network: Option<String>,
    /// Zone of that network, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    zone: Option<&'a str>,
    /// Time of the earliest event at any site; null if `seen` is false.
    #[serde(serialize_with = "moment")]
    #[schema(value_type = Option<String>, required)]
    first_seen: Option<Timestamp>,
    /// Time of the latest event; null if `seen` is false.
    #[serde(serialize_with = "moment")]
    #[schema(value_type = Option<String>, required)]
    last_seen: Option<Timestamp>,
    /// Number of events, deduplicated across sensors.
    events: u64,
    /// Risk score and its reasons.
    risk: RiskView,
    /// The switch port or access point.
    #[serde(skip_serializing_if = "Option::is_none")]
    attachment: Option<AttachmentView>,
    /// Tags.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<&'a str>,
    /// Values of custom fields.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    fields: BTreeMap<&'a str, &'a str>,
}

impl<'a> DeviceRow<'a> {
    pub fn of(
        device: &'a Device,
        unseen: Option<&Unseen>,
        service: ServiceState,
        network: Option<&'a Network>,
        around: &'a Surroundings<'_>,
        risk: RiskView,
    ) -> Self {
        let mut addresses: Vec<_> = device.held_addresses().collect();
        addresses.sort_by_key(|address| (is_link_local(address.ip), Reverse(address.last_seen)));
        let seen = unseen.is_none();
        let mut row = Self {
            id: Equipment::of(device, unseen).reference(),
            seen,
            service,
            sharing: AddressSharing::default(),
            class: device.value(Field::Class),
            vendor: device.value(Field::Vendor),
            display_name: display_name(device),
            model: device.value(Field::Model),
            category: device.category().map(Category::as_str),
            os: device.os(),
            firmware: device.firmware(),
            serial: device.value(Field::Serial),
            asset_tag: device.value(Field::AssetTag),
            name: device.value(Field::Name),
            location: around.label(device, Field::Location),
            attachment: around.attachment.map(AttachmentView::of),
            tags: around.tags.iter().copied().collect(),
            fields: around.fields.clone(),
            criticality: device.value(Field::Criticality),
            lifecycle: device.value(Field::Lifecycle),
            sites: device.sites.iter().map(|presence| presence.site.as_str()).collect(),
            macs: device.macs().collect(),
            ips: addresses.into_iter().map(|address| address.ip).collect(),
            hostnames: device.hostnames(),
            ae_titles: device.ae_titles(),
            unit_id: unit_id(device).filter(|_| seen),
            more: false,
            router: device.router,
            external: device.is_external(),
            network: network.map(|network| network.prefix.to_string()),
            zone: network.map(|network| network.zone.as_str()).filter(|zone| !zone.is_empty()),
            first_seen: seen.then_some(device.first_seen),
            last_seen: seen.then_some(device.last_seen),
            events: device.events,
            risk,
        };
        row.cut();
        row
    }

    /// Appends the row as JSON. Not generic, so that this crate compiles it, for speed.
    pub fn write(&self, text: &mut Vec<u8>) -> serde_json::Result<()> {
        serde_json::to_writer(text, self)
    }

    /// Leaves out the last of the longest list until the row fits; one of each stays.
    fn cut(&mut self) {
        let mut length = self.length();
        while length > ROW_LENGTH_MAX {
            let lists =
                [self.sites.len(), self.ips.len(), self.hostnames.len(), self.ae_titles.len()];
            let longest = lists.iter().enumerate().max_by_key(|(_, count)| **count);
            let Some((at, 2..)) = longest.map(|(at, count)| (at, *count)) else { return };
            let left_out = match at {
                0 => self.sites.pop().map(quoted),
                1 => self.ips.pop().map(shown),
                2 => self.hostnames.pop().map(quoted),
                _ => self.ae_titles.pop().map(quoted),
            };
            self.more = true;
            length -= left_out.unwrap_or(length);
        }
    }

    /// Bytes that count towards [`ROW_LENGTH_MAX`], or a few more.
    fn length(&self) -> usize {
        let words = [self.class, self.vendor, self.model].into_iter().flatten();
        let lists = [&self.sites, &self.hostnames, &self.ae_titles].into_iter().flatten().copied();
        let texts: usize = words.chain(lists).map(quoted).sum();
        let macs = self.macs.len() * "\"00:00:00:00:00:00\",".len();
        let given = [
            ("name", self.name),
            ("location", self.location),
            ("criticality", self.criticality),
            ("lifecycle", self.lifecycle),
        ];
        let given = given.into_iter().filter_map(|(key, value)| Some(quoted(key) + quoted(value?)));
        BARE_LENGTH
            + texts
            + macs
            + given.sum::<usize>()
            + self.ips.iter().copied().map(shown).sum::<usize>()
    }
}

/// A text in quotes, with a comma; what has to be escaped takes more.
fn quoted(text: &str) -> usize {
    let escaped =
        |byte: u8| if byte < b' ' { 5 } else { usize::from(matches!(byte, b'"' | b'\\')) };
    text.len() + text.bytes().map(escaped).sum::<usize>() + 3
}

/// An address in quotes, with a comma, at most.
const fn shown(ip: IpAddr) -> usize {
    match ip {
        IpAddr::V4(_) => "\"255.255.255.255\",".len(),
        IpAddr::V6(_) => "\"ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff\",".len(),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use wardmesh_domain::state::testkit::{Fleet, from_ip, says, sighting};
    use wardmesh_inventory::testkit::fleet_at;

    use super::*;

    fn written(device: &Device) -> String {
        without_risk(&DeviceRow::of(
            device,
            None,
            ServiceState::of(None),
            None,
            &Surroundings::default(),
            RiskView::default(),
        ))
    }

    fn without_risk(row: &DeviceRow<'_>) -> String {
        let mut row = serde_json::to_value(row).unwrap();
        row.as_object_mut().unwrap().retain(|key, _| {
            !["risk", "display_name", "seen", "service_state", "use", "via"].contains(&key.as_str())
        });
        row.to_string()
    }

    #[test]
    fn a_bare_row_is_as_long_as_it_is_taken_for() {
        let mut fleet = fleet_at(&["north"]);
        let mut feed = fleet.feed(1);
        fleet.hear(&mut feed, &[sighting("00:09:fb:00:00:01", 5)]);
        let mut device = fleet.device("00:09:fb:00:00:01").clone();
        (device.evidence, device.sites, device.events) = (Vec::new(), Vec::new(), 1_234_567_890);
        let around = Surroundings::default();
        let row = DeviceRow {
            macs: Vec::new(),
            class: None,
            vendor: None,
            category: None,
            ..DeviceRow::of(
                &device,
                None,
                ServiceState::of(None),
                None,
                &around,
                RiskView::default(),
            )
        };
        assert_eq!(without_risk(&row).len(), BARE_LENGTH);
    }

    #[test]
    fn what_does_not_fit_is_left_out_and_said() {
        let mut fleet = fleet_at(&["north"]);
        let (mut feed, station) = (fleet.feed(1), "00:09:fb:00:00:01");
        fleet.hear(&mut feed, &[from_ip(sighting(station, 5), [10, 0, 0, 1])]);
        let short: serde_json::Value =
            serde_json::from_str(&written(fleet.device(station))).unwrap();
        assert_eq!((&short["ips"][0], &short["more"]), (&"10.0.0.1".into(), &false.into()));
        for number in 2..30 {
            let name = format!("dhcp.hostname=\"station\" number {number} of many");
            let claim = format!("arp.ip=10.0.0.{number}");
            let event =
                from_ip(says(station, 5 + number, &[&name, &claim]), [10, 0, 0, number as u8]);
            fleet.hear(&mut feed, &[event]);
        }
        let device = fleet.device(station);
        let (text, all) = (written(device), (device.ips.len(), device.hostnames().len()));
        assert!(text.len() <= ROW_LENGTH_MAX && text.len() > ROW_LENGTH_MAX - 80, "{text}");
        let row: serde_json::Value = serde_json::from_str(&text).unwrap();
        let shown = [&row["ips"], &row["hostnames"]].map(|list| list.as_array().unwrap().len());
        assert!(shown[0] < all.0 && shown[1] < all.1 && shown.iter().all(|count| *count > 0));
        assert_eq!((&row["ips"][0], &row["more"]), (&"10.0.0.29".into(), &true.into()));
    }
}
