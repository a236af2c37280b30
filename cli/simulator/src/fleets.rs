//! Fleets that never name themselves: pumps, beds, cabinets and voice badges.
//!
//! A unit shows the MAC address of a radio module or mainboard, a common DHCP request, and one
//! connection to its fleet's server. Proportions, ports and intervals are invented.

use crate::hospital::{Device, Hospital, Layout};
use crate::tcp::{End, Tcp};
use crate::tls::{self, Client, HTTPS};
use crate::wire::Script;
use crate::{Scenario, SimulatedDevice};

/// The most devices of a site with fleets, which add three for every two to the same address plan.
pub(super) const DEVICES_MAX: u32 = 24_000;

/// The fewest units of a fleet: enough for a question.
const UNITS_MIN: usize = 3;

const PUMP_PORT: u16 = 7_410;
/// MQTT over TLS.
const BED_PORT: u16 = 8_883;
const BADGE_PORT: u16 = 5_002;

/// The units of one product, with a server of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Fleet {
    Pumps,
    Beds,
    Cabinets,
    Badges,
}

impl Fleet {
    pub(super) const ALL: [Self; 4] = [Self::Pumps, Self::Beds, Self::Cabinets, Self::Badges];

    /// The number of units at a site where `named_pumps` state their model.
    pub(super) fn units(self, named_pumps: usize) -> usize {
        let units = match self {
            Self::Pumps => named_pumps * 2,
            Self::Beds => named_pumps * 5 / 4,
            Self::Cabinets => named_pumps / 8,
            Self::Badges => named_pumps / 3,
        };
        units.max(UNITS_MIN)
    }

    /// The name that the units ask for. It is the same at every site, and leads to the site's own server.
    pub(super) const fn server_name(self) -> &'static str {
        match self {
            Self::Pumps => "doses.hospital.example",
            Self::Beds => "beds.hospital.example",
            Self::Cabinets => "cabinets.hospital.example",
            Self::Badges => "badges.hospital.example",
        }
    }

    /// One report of a unit to its server.
    pub(super) fn call(self, script: &mut Script<'_>, hospital: &Hospital, unit: &Device) {
        let server = &hospital.fleet_server(self).host;
        let client = (&unit.host, script.port(unit));
        let sent = script.rng.between(120, 600) as usize;
        let name = self.server_name();
        match self {
            Self::Pumps => {
                let report = opaque(script, sent);
                let reply = opaque(script, 24);
                let mut tcp = Tcp::open(script, client, (server, PUMP_PORT));
                tcp.say(End::Client, &report);
                tcp.say(End::Server, &reply);
                tcp.close();
            }
            Self::Beds => {
                tls::exchange(
                    script,
                    client,
                    (server, BED_PORT),
                    Client::Embedded,
                    name,
                    (sent, 40),
                );
            }
            Self::Cabinets => {
                let sizes = (sent, 2_000);
                tls::exchange(script, client, (server, HTTPS), Client::Embedded, name, sizes);
            }
            Self::Badges => {
                let keepalive = opaque(script, 48);
                let reply = opaque(script, 16);
                script.udp(client, (server, BADGE_PORT), &keepalive);
                script.wait(300, 2_000);
                script.udp((server, BADGE_PORT), client, &reply);
            }
        }
    }
}

/// A message of a proprietary protocol. Its fixed start keeps the noise from passing for a known protocol.
fn opaque(script: &mut Script<'_>, length: usize) -> Vec<u8> {
    [&[0xa5, 0x5a, 0xc3, 0x3c][..], &script.rng.bytes(length)].concat()
}

impl Scenario {
    /// The devices that [`Episode::Fleets`](crate::Episode::Fleets) adds to the [roster](Self::roster).
    /// A unit's name, such as `bed-3`, appears in no frame.
    #[must_use]
    pub fn fleets(&self) -> Vec<SimulatedDevice> {
        let devices = self.hospital_with_fleets(Layout::Routed).devices.into_iter();
        devices.filter(|device| device.role.is_of_a_fleet()).map(SimulatedDevice::of).collect()
    }

    /// More than [`DEVICES_MAX`] devices are taken for that number.
    pub(super) fn hospital_with_fleets(&self, layout: Layout) -> Hospital {
        let scenario = Self { devices: self.devices.min(DEVICES_MAX), ..self.clone() };
        let mut hospital = scenario.hospital(layout);
        hospital.add_fleets();
        hospital
    }
}
