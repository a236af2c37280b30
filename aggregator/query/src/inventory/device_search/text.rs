//! Free-text search, and the lookup of exact identifiers.

use std::net::IpAddr;

use memchr::memmem::Finder;
use wardmesh_common::id::DeviceId;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::summary::names;

use super::attribute::push;
use super::{Attribute, Search, Slot};

/// Searchable attributes that identify no single device.
const DESCRIPTIVE: [Attribute; 12] = {
    use Attribute::{
        AccessPoint, CareArea, Class, Custom, Location, Model, Os, Port, Ssid, Switch, Tag, Vendor,
    };
    [Vendor, Model, Class, Os, Location, CareArea, Switch, Port, AccessPoint, Ssid, Tag, Custom]
};

/// A device's searchable text in lower case: one line of descriptions, then a line for each identifier.
pub(super) fn of<'a>(
    device: &'a Device,
    around: &Surroundings<'_>,
    cell: impl Fn(Attribute) -> &'a str,
) -> String {
    let mut text = cell(Attribute::Mac).replace(':', "").replace('\n', "\t");
    let notes = around.notes.iter().flat_map(|note| note.text.lines());
    // A switch's address would find every device on it.
    let described = DESCRIPTIVE.into_iter().flat_map(|one| {
        cell(one)
            .lines()
            .filter(move |value| one != Attribute::Switch || value.parse::<IpAddr>().is_err())
    });
    for value in described.map(|value| -> &str { value }).chain(notes) {
        text.extend(["\t", value]);
    }
    let hosts = cell(Attribute::Hostname).lines().filter(|name| name.parse::<IpAddr>().is_err());
    let unqualified = hosts.filter_map(|name| Some(name.split_once('.')?.0));
    let addresses = cell(Attribute::Ip).lines().chain(cell(Attribute::Mac).lines());
    let mut identifiers: Vec<_> = names(device).chain(unqualified).chain(addresses).collect();
    identifiers.sort_unstable();
    identifiers.dedup();
    // The line of descriptions may be empty.
    let mut lines = String::new();
    push(&mut lines, identifiers);
    text.extend(["\n", &lines]);
    text.push('\n');
    text.to_lowercase()
}

/// A term in lower case, and in the index's notation if it can be an address or a part of a MAC address.
pub(crate) fn notations(term: &str) -> Vec<String> {
    let term = term.to_lowercase();
    let is_grouped = |separator: char, digits: usize| {
        term.chars().all(|letter| letter == separator || letter.is_ascii_hexdigit())
            && term.split(separator).map(str::len).max() == Some(digits)
    };
    let address = match (term.parse::<IpAddr>(), term.parse::<MacAddress>()) {
        (Ok(ip), _) => Some(ip.to_string()),
        (_, Ok(mac)) => Some(mac.to_string()),
        _ if is_grouped('-', 2) => Some(term.replace('-', ":")),
        _ if is_grouped('.', 4) => Some(term.replace('.', "")),
        _ => None,
    };
    address.filter(|address| *address != term).into_iter().chain([term]).collect()
}

impl Search<'_> {
    /// The devices with exactly this name, address, serial number or asset tag, ignoring case.
    pub fn identified_by(&self, name: &str) -> Vec<DeviceId> {
        let lines: Vec<_> = notations(name).iter().map(|name| format!("\n{name}\n")).collect();
        let devices = self.slots_where(|entry| !entry.is_stand_in);
        let mut ids: Vec<_> =
            self.containing(devices, &lines).iter().map(|slot| self.id(*slot)).collect();
        ids.sort_unstable();
        ids
    }

    fn containing(&self, slots: impl Iterator<Item = Slot>, any: &[String]) -> Vec<Slot> {
        let finders: Vec<_> = any.iter().map(Finder::new).collect();
        let contains = |slot: &Slot| {
            let text = self.index.texts.get(self.index.searchable[*slot as usize]).as_bytes();
            finders.iter().any(|finder| finder.find(text).is_some())
        };
        slots.filter(contains).collect()
    }
}
