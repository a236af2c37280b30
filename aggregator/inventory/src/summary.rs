//! Names a device for people, and lists the identifiers that they may use in place of its ID.

use std::cmp::Reverse;
use std::fmt;
use std::net::IpAddr;
use std::sync::LazyLock;

use serde::ser::{Serialize, SerializeStruct, Serializer};
use wardmesh_common::id::DeviceId;
use wardmesh_common::net::{MacAddress, display_rank};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::identity::Identity;

use crate::classify::Knowledge;

/// A device as other resources refer to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceSummary {
    pub id: DeviceId,
    /// Never empty.
    pub name: String,
    pub ip: Option<IpAddr>,
    pub mac: Option<MacAddress>,
    pub class: Option<String>,
}

impl DeviceSummary {
    pub fn of(device: &Device) -> Self {
        Self {
            id: device.id,
            name: display_name(device),
            ip: primary_ip(device),
            mac: device.macs().next(),
            class: device.value(Field::Class).map(str::to_owned),
        }
    }
}

impl fmt::Display for DeviceSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ip.filter(|ip| self.name.parse() != Ok(*ip)) {
            Some(ip) => write!(f, "{} ({ip})", self.name),
            None => f.write_str(&self.name),
        }
    }
}

impl Serialize for DeviceSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_struct("DeviceSummary", 5)?;
        object.serialize_field("id", &self.id.to_string())?;
        object.serialize_field("name", &self.name)?;
        object.serialize_field("ip", &self.ip)?;
        object.serialize_field("mac", &self.mac.map(|mac| mac.to_string()))?;
        object.serialize_field("class", &self.class)?;
        object.end()
    }
}

/// The fields that identify one unit, the most readable first.
const NAMING: [Field; 5] =
    [Field::Name, Field::Hostname, Field::AeTitle, Field::AssetTag, Field::Serial];

/// The most readable identifier of a device.
pub fn display_name(device: &Device) -> String {
    let name =
        NAMING.into_iter().find_map(|field| device.value(field)).or_else(|| unit_name(device));
    name.map(str::to_owned)
        .or_else(|| primary_ip(device).map(|ip| ip.to_string()))
        .or_else(|| device.macs().next().map(|mac| mac.to_string()))
        .unwrap_or_else(|| device.id.to_string())
}

/// The knowledge of this build, without imported packs.
pub fn built_in() -> &'static Knowledge {
    static KNOWLEDGE: LazyLock<Knowledge> = LazyLock::new(Knowledge::built_in);
    &KNOWLEDGE
}

/// The catalogue's name for a vendor that a list or a label spells in another way, such as `Draeger`.
pub fn respelt_vendor(device: &Device) -> Option<&'static str> {
    let given = &*device.vendor().filter(|known| known.source.is_given())?.value;
    built_in()
        .catalogues()
        .find_map(|catalogue| catalogue.vendor(given))
        .filter(|name| *name != given)
}

/// Every identifier but the addresses. Some may repeat.
pub fn names(device: &Device) -> impl Iterator<Item = &str> {
    let aliases =
        device.believed().filter(|one| matches!(one.field, Field::Hostname | Field::AeTitle));
    let decided = NAMING.into_iter().filter_map(|field| device.value(field));
    decided.chain(aliases.map(|one| &*one.value)).chain(unit_id(device)).chain(unit_name(device))
}

/// The first component of a unit's HL7 identifier.
fn unit_name(device: &Device) -> Option<&str> {
    unit_id(device)?.split('^').find(|part| !part.is_empty())
}

/// The most recent IPv4 address, or else the most recent IPv6 address. A link-local address is the last resort.
pub fn primary_ip(device: &Device) -> Option<IpAddr> {
    let best =
        device.held_addresses().min_by_key(|one| (display_rank(one.ip), Reverse(one.last_seen)));
    best.map(|address| address.ip)
}

/// The HL7 equipment identifier, without the site that the state appends to a local one.
pub fn unit_id(device: &Device) -> Option<&str> {
    let Identity::Equipment { id, .. } = &device.identity else { return None };
    let local = id.rsplit_once(" at ").filter(|(_, site)| *site == device.first_site.as_str());
    Some(local.map_or(id.as_str(), |(id, _)| id).trim_end_matches('^'))
}

/// Whether a text is one of a device's names or addresses.
pub fn is_called(device: &Device, text: &str) -> bool {
    names(device).any(|name| name.eq_ignore_ascii_case(text))
        || text.parse().is_ok_and(|ip| device.has_ip(ip))
        || device.macs().any(|mac| text.parse().ok() == Some(mac))
}
