//! The attributes that devices are filtered, sorted and counted by. A cell has one value a line.

use std::collections::BTreeSet;
use std::fmt::{Display, Write};

use ipnet::IpNet;
use wardmesh_common::net::Transport;
use wardmesh_common::switch_ports::abbreviated;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Criticality, Field};
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::service::{IN_SERVICE, LEAVING, OUT_OF_SERVICE};
use wardmesh_inventory::look_alikes;
use wardmesh_inventory::summary::{display_name, primary_ip, respelt_vendor};
use wardmesh_vulnerabilities::risk::{Risk, RiskLevel};

use super::Row;
use crate::inventory::in_effect;

/// Selects the devices that have no value.
pub const UNKNOWN: &str = "unknown";

macro_rules! attributes {
    ($($variant:ident $name:literal),* $(,)?) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Attribute { $($variant),* }

        impl Attribute {
            /// Each attribute with its name in the API.
            pub const ALL: [(Self, &'static str); [$($name),*].len()] = [$((Self::$variant, $name)),*];
        }
    };
}

attributes! {
    Name "name", Site "site", Class "class", Category "category", Vendor "vendor", Model "model",
    Firmware "firmware", Os "os", Serial "serial", AssetTag "asset_tag", Hostname "hostname",
    Mac "mac", Ip "ip", Subnet "subnet", Vlan "vlan", Zone "zone", Location "location", Owner "owner",
    Criticality "criticality", Lifecycle "lifecycle", Risk "risk", Software "software",
    Assessment "assessment", CareArea "care_area", LifeSupport "life_support", Switch "switch", Port "port",
    AccessPoint "access_point", Ssid "ssid", Tag "tag", Custom "field", Service "service", Internet "internet",
    Exposed "exposed", ServiceState "service_state", Calls "calls", MacVendor "mac_vendor",
    LifeSupportInEffect "life_support_in_effect", CriticalityInEffect "criticality_in_effect", State "state",
}

/// The first attributes were released as query parameters. A later one is only a field of the list.
const PARAMETERS: usize = 35;

impl Attribute {
    /// The attributes that `/devices` takes by name, as a filter or in `sort`, `by` and `facet`. The list is frozen.
    pub fn parameters() -> impl Iterator<Item = (Self, &'static str)> {
        Self::ALL.into_iter().take(PARAMETERS)
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| one.1 == name).map(|one| one.0)
    }

    /// The values of a cell that users see.
    pub(super) fn shown(self, cell: &str) -> impl Iterator<Item = &str> {
        cell.split('\n').take(self.lines_shown())
    }

    /// Further lines serve only filters.
    pub(super) const fn lines_shown(self) -> usize {
        match self {
            Self::Vendor
            | Self::Model
            | Self::Switch
            | Self::Port
            | Self::Exposed
            | Self::ServiceState => 1,
            _ => usize::MAX,
        }
    }

    /// The attributes that depend on vulnerability data. They are kept for each profile, not for each device.
    pub(super) const ASSESSED: [Self; 4] =
        [Self::Risk, Self::Software, Self::Assessment, Self::Exposed];

    /// Its position in [`Self::ASSESSED`].
    pub(super) fn assessed(self) -> Option<usize> {
        Self::ASSESSED.iter().position(|one| *one == self)
    }

    /// The cells of [`Self::ASSESSED`].
    pub(super) fn assessed_values<'a>(risk: &'a Risk<'_>) -> [&'a str; 4] {
        let exposed = match risk.is_exposed() {
            Some(true) if risk.has_exploited_flaw() => "yes\nexploited",
            Some(true) => "yes",
            Some(false) => "no",
            None => "",
        };
        [
            RiskLevel::of(risk.score()).as_str(),
            risk.assessed.software_titles(),
            risk.checked.as_str(),
            exposed,
        ]
    }

    /// Replaces `cell` with the values of a device. That of an assessed attribute stays empty.
    pub(super) fn write(self, row: &Row<'_>, cell: &mut String) {
        let Row { device, network, ref around, absence, .. } = *row;
        cell.clear();
        let place = around.attachment.map(|(_, place)| place);
        match self {
            Self::Name => push(cell, [display_name(device)]),
            Self::Site => push(cell, device.present_sites()),
            Self::Class => push(cell, device.value(Field::Class)),
            Self::Category => push(cell, device.category()),
            Self::Vendor => push(
                cell,
                respelt_vendor(device).into_iter().chain(spellings(device, Field::Vendor)),
            ),
            Self::Model => push(cell, spellings(device, Field::Model)),
            Self::Firmware => push(cell, device.firmware()),
            Self::Os => push(cell, device.os()),
            Self::Serial => push(cell, device.value(Field::Serial)),
            Self::AssetTag => push(cell, device.value(Field::AssetTag)),
            Self::Hostname => push(cell, device.hostnames()),
            Self::Mac => push(cell, device.macs()),
            Self::Ip => {
                let first = primary_ip(device);
                let others = device.ips.iter().map(|one| one.ip).filter(|ip| Some(*ip) != first);
                push(cell, first.into_iter().chain(others));
            }
            Self::Subnet => {
                push(cell, network.map(|one| one.prefix).or_else(|| usual_subnet(device)))
            }
            Self::Vlan => push(cell, vlans(device, network, around)),
            Self::Zone => push(cell, network.map(|network| &network.zone)),
            Self::Location => push(cell, around.label(device, Field::Location)),
            Self::Owner => push(cell, around.label(device, Field::Owner)),
            Self::Criticality => push(cell, device.value(Field::Criticality)),
            Self::Lifecycle => push(cell, [device.lifecycle()]),
            Self::ServiceState => match absence {
                Some(absence) if absence.has_begun => push(cell, [OUT_OF_SERVICE]),
                Some(_) => push(cell, [IN_SERVICE, LEAVING]),
                None => push(cell, [IN_SERVICE]),
            },
            Self::CareArea => push(cell, around.label(device, Field::CareArea)),
            Self::LifeSupport => push(cell, device.value(Field::LifeSupport)),
            Self::Switch => {
                let names = place.into_iter().flat_map(|one| [&one.switch, &one.switch_address]);
                push(cell, names.filter(|name| !name.is_empty()));
            }
            Self::Port => {
                let port = place.and_then(|one| one.named_port());
                push(cell, port.into_iter().flat_map(|port| [port.to_owned(), abbreviated(port)]));
            }
            Self::AccessPoint => push(cell, place.map(|one| &one.access_point)),
            Self::Ssid => push(cell, place.map(|one| &one.ssid)),
            Self::Tag => push(cell, &around.tags),
            Self::Custom => {
                push(cell, around.fields.iter().map(|(name, value)| format!("{name}={value}")))
            }
            Self::Service => {
                let names =
                    device.services.iter().filter(|one| one.transport != Transport::Link).flat_map(
                        |one| {
                            // A client's port is the one that it called.
                            let port = one.port.map(|port| format!("{}/{port}", one.transport));
                            one.protocol.as_ref().map(ToString::to_string).into_iter().chain(port)
                        },
                    );
                push(cell, names.collect::<BTreeSet<_>>());
            }
            Self::Internet => {
                let has = |serves: bool| {
                    device.services.iter().any(|one| one.outside && one.serves == serves)
                };
                let directions = [
                    (has(true), "inbound"),
                    (has(false), "outbound"),
                    (!has(true) && !has(false), "not_seen"),
                ];
                push(
                    cell,
                    directions.into_iter().filter_map(|(applies, word)| applies.then_some(word)),
                );
            }
            Self::LifeSupportInEffect => {
                let supports = in_effect::life_support(device);
                push(cell, supports.map(|supports| if supports { "yes" } else { "no" }));
            }
            Self::CriticalityInEffect => {
                push(cell, in_effect::criticality(device).map(Criticality::as_str));
            }
            Self::State => push(cell, [in_effect::state(device, absence).as_str()]),
            Self::Calls => push(cell, look_alikes::services(device)),
            Self::MacVendor => {
                push(cell, row.unseen.is_none().then(|| look_alikes::registrant(device)))
            }
            Self::Risk | Self::Software | Self::Assessment | Self::Exposed => {}
        }
    }
}

/// The VLANs in a device's frames, or else that of its switch port or of its network.
pub fn vlans(device: &Device, network: Option<&Network>, around: &Surroundings<'_>) -> Vec<u16> {
    let of_port = around.attachment.and_then(|(_, place)| place.vlan);
    match device.vlans.is_empty() {
        true => Vec::from_iter(of_port.or(network.and_then(|one| one.vlan))),
        false => device.vlans.clone(),
    }
}

/// Appends values as lines. A line break within a value becomes a space.
pub(super) fn push(cell: &mut String, values: impl IntoIterator<Item = impl Display>) {
    for value in values {
        if !cell.is_empty() {
            cell.push('\n');
        }
        let start = cell.len();
        let _ = write!(cell, "{value}");
        if cell[start..].contains('\n') {
            let flat = cell.split_off(start).replace('\n', " ");
            cell.push_str(&flat);
        }
    }
}

fn spellings(device: &Device, field: Field) -> impl Iterator<Item = &str> {
    let (shown, reported) = (device.value(field), device.reported(field).map(|one| &*one.value));
    shown
        .into_iter()
        .chain(reported.filter(|one| Some(*one) != shown && device.has_value(field, one)))
}

fn usual_subnet(device: &Device) -> Option<IpNet> {
    let ip = primary_ip(device)?;
    IpNet::new(ip, if ip.is_ipv4() { 24 } else { 64 }).ok().map(|subnet| subnet.trunc())
}
