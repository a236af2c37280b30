//! A device as a list shows it: its distinguishing fields, within a size limit.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::net::IpAddr;

use wardmesh_common::net::is_link_local;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::summary::{display_name, unit_id};
use wardmesh_model::inventory::device_row::{AddressSharing, DeviceRow, RiskView};
use wardmesh_model::inventory::units::ServiceState;
use wardmesh_model::members::Time;
use wardmesh_vulnerabilities::exposures::Equipment;

use crate::inventory::device_row::attachment::attachment_view;

pub mod attachment;
pub mod in_effect;
pub mod risk;
pub mod sharing;

/// Bytes of a row beyond which its lists are cut. The values of `category`, `os`, `firmware`, `serial`,
/// `asset_tag`, `unit_id`, `network`, `zone`, `display_name`, `seen`, `use`, `via`, the service state and `risk` come on top, so that they never displace a site or an address.
pub const ROW_LENGTH_MAX: usize = 573;

/// Bytes of a row whose texts are null and lists empty, with ten digits of events.
const BARE_LENGTH: usize = 339;

pub fn device_row_of<'a>(
    device: &'a Device,
    unseen: Option<&Unseen>,
    service: ServiceState,
    network: Option<&'a Network>,
    around: &'a Surroundings<'_>,
    risk: RiskView,
) -> DeviceRow<'a> {
    let mut addresses: Vec<_> = device.held_addresses().collect();
    addresses.sort_by_key(|address| (is_link_local(address.ip), Reverse(address.last_seen)));
    let seen = unseen.is_none();
    let mut row = DeviceRow {
        id: Equipment::of(device, unseen).reference(),
        seen,
        service,
        sharing: AddressSharing::default(),
        class: device.value(Field::Class).map(Cow::from),
        vendor: device.value(Field::Vendor).map(Cow::from),
        display_name: display_name(device),
        model: device.value(Field::Model).map(Cow::from),
        category: device.category().map(Category::as_str).map(Cow::from),
        os: device.os().map(Cow::from),
        firmware: device.firmware().map(Cow::from),
        serial: device.value(Field::Serial).map(Cow::from),
        asset_tag: device.value(Field::AssetTag).map(Cow::from),
        name: device.value(Field::Name).map(Cow::from),
        location: around.label(device, Field::Location).map(Cow::from),
        attachment: around.attachment.map(attachment_view),
        tags: around.tags.iter().copied().map(Cow::from).collect(),
        fields: around.fields.iter().map(|(&name, &value)| (name.into(), value.into())).collect(),
        criticality: device.value(Field::Criticality).map(Cow::from),
        lifecycle: device.value(Field::Lifecycle).map(Cow::from),
        sites: device.sites.iter().map(|presence| presence.site.as_str().into()).collect(),
        macs: device.macs().collect(),
        ips: addresses.into_iter().map(|address| address.ip).collect(),
        hostnames: device.hostnames().into_iter().map(Cow::from).collect(),
        ae_titles: device.ae_titles().into_iter().map(Cow::from).collect(),
        unit_id: unit_id(device).filter(|_| seen).map(Cow::from),
        more: false,
        router: device.router,
        external: device.is_external(),
        network: network.map(|network| network.prefix.to_string()),
        zone: network
            .map(|network| network.zone.as_str())
            .filter(|zone| !zone.is_empty())
            .map(Cow::from),
        first_seen: seen.then_some(Time(device.first_seen)),
        last_seen: seen.then_some(Time(device.last_seen)),
        events: device.events,
        risk,
    };
    cut_device_row(&mut row);
    row
}

/// Appends the row as JSON. Not generic, so that this crate compiles it, for speed.
pub fn write_device_row<'a>(row: &DeviceRow<'a>, text: &mut Vec<u8>) -> serde_json::Result<()> {
    serde_json::to_writer(text, row)
}

/// Leaves out the last of the longest list until the row fits; one of each stays.
fn cut_device_row<'a>(row: &mut DeviceRow<'a>) {
    let mut length = row_length(row);
    while length > ROW_LENGTH_MAX {
        let lists = [row.sites.len(), row.ips.len(), row.hostnames.len(), row.ae_titles.len()];
        let longest = lists.iter().enumerate().max_by_key(|(_, count)| **count);
        let Some((at, 2..)) = longest.map(|(at, count)| (at, *count)) else { return };
        let left_out = match at {
            0 => row.sites.pop().as_deref().map(quoted),
            1 => row.ips.pop().map(shown),
            2 => row.hostnames.pop().as_deref().map(quoted),
            _ => row.ae_titles.pop().as_deref().map(quoted),
        };
        row.more = true;
        length -= left_out.unwrap_or(length);
    }
}

/// Bytes that count towards [`ROW_LENGTH_MAX`], or a few more.
fn row_length<'a>(row: &DeviceRow<'a>) -> usize {
    let words = [&row.class, &row.vendor, &row.model].into_iter().flatten();
    let lists = [&row.sites, &row.hostnames, &row.ae_titles].into_iter().flatten();
    let texts: usize = words.chain(lists).map(|text| quoted(text)).sum();
    let macs = row.macs.len() * "\"00:00:00:00:00:00\",".len();
    let given = [
        ("name", &row.name),
        ("location", &row.location),
        ("criticality", &row.criticality),
        ("lifecycle", &row.lifecycle),
    ];
    let given =
        given.into_iter().filter_map(|(key, value)| Some(quoted(key) + quoted(value.as_deref()?)));
    BARE_LENGTH
        + texts
        + macs
        + given.sum::<usize>()
        + row.ips.iter().copied().map(shown).sum::<usize>()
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

    use wardmesh_domain::state::testkit::{from_ip, says, sighting};
    use wardmesh_inventory::testkit::fleet_at;

    use super::*;
    use crate::inventory::units::service::service_state_of;

    fn written(device: &Device) -> String {
        without_risk(&device_row_of(
            device,
            None,
            service_state_of(None),
            None,
            &Surroundings::default(),
            no_risk(),
        ))
    }

    fn without_risk(row: &DeviceRow<'_>) -> String {
        let mut row = serde_json::to_value(row).unwrap();
        row.as_object_mut().unwrap().retain(|key, _| {
            !["risk", "display_name", "seen", "service_state", "use", "via"].contains(&key.as_str())
        });
        row.to_string()
    }

    fn no_risk() -> RiskView {
        RiskView {
            score: 0,
            level: wardmesh_model::sets::RiskLevel::Low,
            reasons: Vec::new(),
            end_of_life: None,
            support_ends: None,
            assessment: wardmesh_model::inventory::device_row::Assessment::Checked,
            assessment_reason: None,
            conflicts: Vec::new(),
        }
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
            ..device_row_of(&device, None, service_state_of(None), None, &around, no_risk())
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
