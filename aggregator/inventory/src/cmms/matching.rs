//! Matches CMMS rows to devices. Within one list, a device belongs to at most one row.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::sync::Arc;

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::cmms::{Item, Locator};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;

use super::likeness::{
    contradicts, evidence, is_other_maker, is_other_product, loose, observed, reports_other_serial,
};
use super::list::Line;
use crate::uses::holders::answers_at_address;

/// Characters of a serial number that two manufacturers may both have issued.
pub(super) const SHORT: usize = 7;

/// Devices kept for one identifier. One that this many share identifies none.
const SHARERS_MAX: usize = 256;

/// The ground of a match, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    SerialAndMac,
    Serial,
    Mac,
    /// The observed serial number, but for leading zeros and punctuation.
    SimilarSerial,
    AssignedSerialAndTag,
    AssignedSerial,
    AssetTag,
    HostName,
    Ip,
}

impl Basis {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Mac => "mac",
            Self::AssetTag => "asset_tag",
            Self::HostName => "hostname",
            Self::Ip => "ip",
            _ => "serial",
        }
    }
}

#[derive(PartialEq, Eq, Hash)]
enum Key {
    /// In [`loose`] form.
    Serial(String),
    Tag(String),
    Mac(MacAddress),
    Ip(IpAddr),
    /// In lower case and without its domain.
    Host(String),
}

/// Devices by their identifiers.
#[derive(Default)]
pub struct Known {
    devices: HashMap<Key, Vec<Arc<Device>>>,
    /// The lists that name each device.
    lists: HashMap<DeviceId, Vec<String>>,
}

impl Known {
    /// `whole_of` maps a part of a merged device to that device.
    pub fn new<'a>(
        devices: impl Iterator<Item = Arc<Device>>,
        entries: impl Iterator<Item = Item<'a>>,
        whole_of: impl Fn(DeviceId) -> DeviceId,
    ) -> Self {
        let mut known = Self::default();
        for device in devices {
            let serials =
                evidence(&device, Field::Serial).map(|one| Key::Serial(loose(&one.value)));
            let tags = evidence(&device, Field::AssetTag)
                .map(|one| Key::Tag(one.value.to_ascii_lowercase()));
            let ips = device.ips.iter().map(|address| Key::Ip(address.ip));
            let names = observed(&device, Field::Hostname).map(host_key);
            for key in
                serials.chain(tags).chain(device.macs().map(Key::Mac)).chain(ips).chain(names)
            {
                let sharers = known.devices.entry(key).or_default();
                if sharers.len() < SHARERS_MAX
                    && sharers.last().is_none_or(|last| last.id != device.id)
                {
                    sharers.push(Arc::clone(&device));
                }
            }
        }
        for (device, list) in entries.filter_map(|item| Some((item.listed.device?, item.list))) {
            known.lists.entry(whole_of(device)).or_default().push(list.to_owned());
        }
        known
    }

    /// Gives the accepted rows of a list their devices.
    pub fn assign(&self, list: &str, lines: &mut [Line]) {
        let mut claims = Vec::new();
        for (at, line) in lines.iter_mut().enumerate().filter(|(_, line)| line.is_accepted()) {
            match self.find(list, line) {
                Ok(found) => claims.extend(found.map(|(basis, device)| (basis, at, device))),
                Err(doubt) => line.errors.push(doubt),
            }
        }
        claims.sort_unstable_by_key(|(basis, at, _)| (*basis, Reverse(lines[*at].day), *at));
        let mut owners = HashMap::with_capacity(claims.len());
        for (basis, at, device) in claims {
            let (line, id, by) = (&mut lines[at], device.id, basis.as_str());
            let owner = *owners.entry(id).or_insert(line.line);
            if owner != line.line {
                line.remarks.push(format!(
                    "left unmatched: its {by} leads to {id}, which line {owner} matches"
                ));
                continue;
            }
            (line.listed.device, line.matched_by) = (Some(id), Some(by));
            line.remarks.extend(
                self.other_list(id, list)
                    .map(|other| format!("{id} is also in the list '{other}'")),
            );
            restore_serial(line, device);
        }
    }

    /// Whether an identifier of an entry is that of any device.
    pub(super) fn may_match(&self, locator: &Locator, listed: &Listed) -> bool {
        let macs = listed.mac.iter().chain(&locator.other_macs).copied().map(Key::Mac);
        let name = listed.name().is_empty().then(|| host_key(&locator.key));
        macs.chain(text_keys(listed)).chain(name).any(|key| self.devices.contains_key(&key))
    }

    pub fn with_mac(&self, mac: MacAddress) -> impl Iterator<Item = &Device> {
        self.get(&Key::Mac(mac))
    }

    /// The devices that have reported a host name. Where both names have a domain, that must agree too.
    pub fn with_host_name<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Device> + use<'a> {
        let domain = |name: &str| {
            let (_, domain) = name.trim_end_matches('.').split_once('.')?;
            Some(domain.to_lowercase()).filter(|domain| domain != "local")
        };
        let (key, wanted) = (host_key(name), domain(name));
        self.get(&key).filter(move |device| {
            let own = observed(device, Field::Hostname).filter(|own| host_key(own) == key);
            let domains: Vec<_> = own.filter_map(domain).collect();
            domains.is_empty() || wanted.as_ref().is_none_or(|wanted| domains.contains(wanted))
        })
    }

    pub(super) fn is_in(&self, device: DeviceId, list: &str) -> bool {
        self.lists.get(&device).is_some_and(|lists| lists.iter().any(|name| name == list))
    }

    fn other_list(&self, device: DeviceId, list: &str) -> Option<&String> {
        self.lists.get(&device)?.iter().find(|name| *name != list)
    }

    fn get(&self, key: &Key) -> impl Iterator<Item = &Device> + use<'_> {
        self.devices.get(key).into_iter().flatten().map(Arc::as_ref)
    }

    /// Matches by the identifiers that devices report, and failing that by weaker ones.
    fn find(&self, list: &str, line: &mut Line) -> Result<Option<(Basis, &Device)>, String> {
        let Line { listed, locator, .. } = &*line;
        let reports = |device: &&Device| {
            observed(device, Field::Serial).any(|one| one.eq_ignore_ascii_case(&listed.serial))
        };
        let mut by_serial: Vec<_> =
            self.get(&Key::Serial(loose(&listed.serial))).filter(reports).collect();
        // A gateway repeats the numbers of its devices.
        if by_serial.iter().any(|device| !device.speaks_for_several()) {
            by_serial.retain(|device| !device.speaks_for_several());
        }
        let mut macs = listed
            .mac
            .iter()
            .chain(&locator.other_macs)
            .map(|mac| self.get(&Key::Mac(*mac)).collect::<Vec<_>>());
        let all: HashSet<_> = macs.clone().flatten().map(|device| device.id).collect();
        let by_mac = macs.find(|devices| !devices.is_empty()).unwrap_or_default();
        let by_both: Vec<_> =
            by_serial.iter().copied().filter(|device| all.contains(&device.id)).collect();
        let (basis, devices) = match (by_serial.as_slice(), by_mac.as_slice()) {
            ([], []) => return self.find_weakly(list, line),
            ([], _) => (Basis::Mac, by_mac),
            ([_], _) if !by_both.is_empty() => (Basis::SerialAndMac, by_both),
            _ if !by_both.is_empty() => (Basis::Mac, by_both),
            ([one], [other, ..]) => {
                return Err(format!(
                    "the serial matches {}, but the mac matches {}",
                    one.id, other.id
                ));
            }
            _ => (Basis::Serial, by_serial),
        };
        let device = sole(basis, devices, locator)?;
        if basis == Basis::Serial && listed.serial.len() <= SHORT && is_other_maker(device, listed)
        {
            let vendor = device.value(Field::Vendor).unwrap_or_default();
            return Err(format!(
                "the short serial matches {}, whose vendor is {vendor}: add the MAC address to confirm",
                device.id
            ));
        }
        if let Some(other) = all.iter().filter(|id| **id != device.id).min() {
            line.remarks.push(format!(
                "{other} also has a MAC address of this row: see 'wardmesh devices merge'"
            ));
        }
        Ok(Some((basis, device)))
    }

    /// Matches by a mangled serial number, an earlier label, the host name or the IP address, unless the row contradicts the device.
    fn find_weakly(&self, list: &str, line: &mut Line) -> Result<Option<(Basis, &Device)>, String> {
        let Line { listed, locator, shares_name, remarks, host_name, .. } = line;
        let [serial, tag] = text_keys(listed);
        let by_serial =
            self.get(&serial).filter_map(|device| Some((serial_basis(device, listed)?, device)));
        let by_tag = self.get(&tag).map(|device| (Basis::AssetTag, device));
        let ip = locator.ip.filter(|_| listed.mac.is_none());
        let in_service = ip.filter(|_| listed.is_in_service());
        let by_ip = in_service
            .into_iter()
            .flat_map(|ip| self.get(&Key::Ip(ip)))
            .filter(|device| answers_at_address(device, device.last_seen))
            .map(|device| (Basis::Ip, device));
        let is_here = |device: &Device| locator.site.as_ref().is_none_or(|site| device.is_at(site));
        let is_unique = |basis| basis < Basis::AssetTag && listed.serial.len() > SHORT;
        let leads = by_serial
            .chain(by_tag)
            .chain(
                self.with_host_name(host_name)
                    .filter(|_| listed.is_in_service())
                    .map(|device| (Basis::HostName, device)),
            )
            .chain(by_ip)
            .filter(|(basis, device)| is_unique(*basis) || is_here(device));
        let (sound, contradicted): (Vec<_>, Vec<_>) = leads.partition(|(basis, device)| {
            let is_own = self.is_in(device.id, list) || self.other_list(device.id, list).is_none();
            // The row's own labels confirm nothing if it got them there by the address.
            let is_by_address = *basis == Basis::Ip
                || ip.is_some_and(|ip| device.has_ip(ip)) && *basis > Basis::SimilarSerial;
            match basis {
                _ if is_by_address && is_other_product(device, listed) => false,
                Basis::AssignedSerialAndTag => true,
                // A lease passes on, so an address does not join a host of another name.
                Basis::Ip
                    if !host_name.is_empty()
                        && observed(device, Field::Hostname).next().is_some() =>
                {
                    false
                }
                // A list may correct its own earlier values, but a tag may also pass to other equipment.
                Basis::AssetTag if is_own && !*shares_name => !reports_other_serial(device, listed),
                _ if is_unique(*basis) => !is_other_maker(device, listed),
                _ => !contradicts(device, listed),
            }
        });
        let Some(basis) = sound.iter().map(|(basis, _)| *basis).min() else {
            remarks.extend(contradicted.first().map(|(basis, device)| {
                format!(
                    "left unmatched: its {} leads to {}, whose other values differ",
                    basis.as_str(),
                    device.id
                )
            }));
            return Ok(None);
        };
        let devices = sound.into_iter().filter(|lead| lead.0 == basis).map(|(_, device)| device);
        match sole(basis, devices.collect(), locator) {
            Ok(device) => Ok(Some((basis, device))),
            Err(doubt) => {
                remarks.push(format!("left unmatched: {doubt}"));
                Ok(None)
            }
        }
    }
}

/// The only device, or the only one at the row's site.
fn sole<'a>(
    basis: Basis,
    devices: Vec<&'a Device>,
    locator: &Locator,
) -> Result<&'a Device, String> {
    let mut here = devices
        .iter()
        .filter(|device| locator.site.as_ref().is_some_and(|site| device.is_at(site)));
    match (devices.as_slice(), here.next(), here.next()) {
        ([device], ..) | (_, Some(device), None) if devices.len() < SHARERS_MAX => Ok(device),
        _ => {
            let ids: Vec<_> = devices.iter().take(4).map(|device| device.id.to_string()).collect();
            Err(format!(
                "{} devices have this {}: {}",
                devices.len(),
                basis.as_str(),
                ids.join(", ")
            ))
        }
    }
}

fn host_key(name: &str) -> Key {
    Key::Host(name.split('.').next().unwrap_or(name).to_lowercase())
}

fn text_keys(listed: &Listed) -> [Key; 2] {
    [Key::Serial(loose(&listed.serial)), Key::Tag(listed.asset_tag.to_ascii_lowercase())]
}

/// The ground on which a device whose serial number resembles the row's may match.
fn serial_basis(device: &Device, listed: &Listed) -> Option<Basis> {
    let has = |field, value: &str| {
        evidence(device, field).any(|one| one.value.eq_ignore_ascii_case(value))
    };
    match (has(Field::Serial, &listed.serial), has(Field::AssetTag, &listed.asset_tag)) {
        (true, true) => Some(Basis::AssignedSerialAndTag),
        (true, false) => Some(Basis::AssignedSerial),
        (false, _) => similar_serial(device, listed).map(|_| Basis::SimilarSerial),
    }
}

fn similar_serial<'a>(device: &'a Device, listed: &Listed) -> Option<&'a str> {
    observed(device, Field::Serial).find(|own| loose(own) == loose(&listed.serial))
}

/// Keeps a mangled serial number from becoming the device's label.
fn restore_serial(line: &mut Line, device: &Device) {
    if let Some(own) = similar_serial(device, &line.listed)
        .filter(|own| !own.eq_ignore_ascii_case(&line.listed.serial))
    {
        let written = std::mem::replace(&mut line.listed.serial, own.to_owned());
        line.remarks.push(format!("serial '{written:.40}' read as the device's '{own:.40}'"));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use crate::testkit::fleet_at;
    use wardmesh_domain::state::testkit::says;

    use super::*;

    #[test]
    fn numbers_that_lead_to_two_devices_name_none() {
        let mut fleet = fleet_at(&["east"]);
        let mut feed = fleet.feed(1);
        let (one, other) = ("00:12:21:00:00:01", "00:12:21:00:00:02");
        let said = ["hl7.manufacturer=Acme", "hl7.serial=10042"];
        fleet.hear(&mut feed, &[says(one, 1, &said), says(other, 1, &[])]);
        let twins = ["00:12:21:00:00:03", "00:12:21:00:00:04"];
        fleet.hear(&mut feed, &twins.map(|mac| says(mac, 2, &["hl7.serial=10055"])));
        let known = Known::new(
            fleet.devices().into_iter().cloned().map(Arc::new),
            std::iter::empty(),
            |id| id,
        );
        let [one, other, twin] = [one, other, twins[1]].map(|mac| fleet.device(mac).id);
        // (serial, mac, maker) → what becomes of the line
        let cases = [
            (("10042", "00:12:21:00:00:01", "Acme"), Ok(one)),
            (("10042", "00:12:21:00:00:01", "Whoever sold it"), Ok(one)),
            (("10042", "", "acme"), Ok(one)),
            (("10042", "", ""), Ok(one)),
            (("10055", twins[1], ""), Ok(twin)),
            (("10055", "", ""), Err("2 devices have this serial".to_owned())),
            (("10042", "", "Zenith"), Err("Acme: add the MAC address".to_owned())),
            (("10042", "00:12:21:00:00:02", "Acme"), Err(format!("the mac matches {other}"))),
        ];
        for ((serial, mac, maker), expected) in cases {
            let said = (!maker.is_empty()).then(|| (Field::Vendor, maker.to_owned()));
            let (asset_tag, serial, mac) = (String::new(), serial.to_owned(), mac.parse().ok());
            let said = said.into_iter().collect();
            let listed = Listed { asset_tag, serial, mac, said, device: None };
            let locator = Locator { key: listed.name(), ..Locator::default() };
            let mut row = Line { locator, listed, ..Line::default() };
            known.assign("default", std::slice::from_mut(&mut row));
            match expected {
                Ok(device) => assert_eq!((row.listed.device, row.errors), (Some(device), vec![])),
                Err(why) => assert!(row.errors[0].contains(&why), "{:?}", row.errors),
            }
        }
    }
}
