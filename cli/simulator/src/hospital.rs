//! The devices of one site and their addresses.
//!
//! Every site numbers its hosts from the same 10.20.0.0/16, so that an address alone identifies
//! nothing across sites. MAC addresses differ from site to site, except those of `visitors`.
//! The sites of a `group` have networks of their own instead, and share a data centre's servers.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use wardmesh_common::net::MacAddress;

use crate::fleets::Fleet;
use crate::rng::{Rng, text_key};
use crate::role::{PHILIPS_MONITORING, Profile, Role};
use crate::subnets::{Allocator, Subnet, USUAL_NETWORK};
use crate::visitors::visitors;

/// The servers, in the order of their addresses 10.20.0.1 and up; then one device each of the other
/// roles. What a site has beyond these follows [`GROWTH`].
const CORE: [Role; 14] = [
    Role::Gateway,
    Role::Switch,
    Role::NameServer,
    Role::Pacs,
    Role::Engine,
    Role::Ehr,
    Role::PumpServer,
    Role::Central,
    Role::Ct,
    Role::Mr,
    Role::Analyser,
    Role::Research,
    Role::Printer,
    Role::Camera,
];
/// How many of [`CORE`] are servers with fixed addresses.
const SERVERS: u32 = 8;
/// What a site grows by, over and over: every twenty devices bring eight pumps, six monitors, two
/// PCs, a ventilator, a point-of-care analyser and a pair of scanners.
pub(super) const GROWTH: [Role; 20] = [
    Role::Pump,
    Role::Monitor,
    Role::Pc,
    Role::Pump,
    Role::Monitor,
    Role::Ventilator,
    Role::Pump,
    Role::Monitor,
    Role::Meter,
    Role::Pump,
    Role::Monitor,
    Role::Pump,
    Role::Monitor,
    Role::Pump,
    Role::Pc,
    Role::Pump,
    Role::Monitor,
    Role::Pump,
    Role::Ct,
    Role::Mr,
];
/// The fewest devices of a site: the core, two pumps, a monitor and a PC.
pub(super) const DEVICES_MIN: u32 = 18;
/// The most devices of a site: what fits 10.20.1.0 to 10.20.240.250 with 250 addresses a /24.
pub(super) const DEVICES_MAX: u32 = 60_000;
/// Multiplies a device's ordinal into the NIC part of its MAC address: odd, so that no two devices
/// of a site with one OUI share an address.
const NIC_STEP: u32 = 0x9e_3779;

/// Where a frame comes from or goes to.
#[derive(Clone, Copy, Debug)]
pub(super) struct Host {
    /// The address on the link.
    pub(super) mac: MacAddress,
    /// The address on the network.
    pub(super) ip: Ipv4Addr,
    /// The TTL of what it sends.
    pub(super) ttl: u8,
}

impl Host {
    /// Everybody on the link, at 255.255.255.255.
    pub(super) const BROADCAST: Self =
        Self { mac: MacAddress::BROADCAST, ip: Ipv4Addr::BROADCAST, ttl: 64 };
}

/// A device of the site.
#[derive(Clone, Debug)]
pub(super) struct Device {
    /// Its index in [`Hospital::devices`], plus [`Hospital::first_ordinal`].
    pub(super) ordinal: u32,
    /// What it is.
    pub(super) role: Role,
    /// Its addresses.
    pub(super) host: Host,
    /// Its host name, one DNS label.
    pub(super) name: String,
    /// The part of the capture in which it is at this site, per mille: from, until.
    pub(super) stay: (u32, u32),
    /// Its software version, if that is not its role's.
    pub(super) version: Option<&'static str>,
}

impl Device {
    /// What its role says of itself.
    pub(super) fn profile(&self) -> Profile {
        let usual = self.role.profile();
        Profile { version: self.version.unwrap_or(usual.version), ..usual }
    }

    /// Whether it is a monitor that a central station reads; others broadcast and report themselves.
    pub(super) fn is_exporter(&self) -> bool {
        self.role == Role::Monitor && self.host.mac.0.starts_with(&PHILIPS_MONITORING)
    }

    /// The invented serial number: the NIC part of the MAC address.
    pub(super) fn serial(&self) -> String {
        let [.., a, b, c] = self.host.mac.0;
        format!("SN{a:02X}{b:02X}{c:02X}")
    }

    /// The EUI-64 made from the MAC address (IEEE, as in IHE PCD-01 OBX-18).
    pub(super) fn eui64(&self) -> String {
        let [a, b, c, d, e, f] = self.host.mac.0;
        format!("{a:02X}{b:02X}{c:02X}FFFE{d:02X}{e:02X}{f:02X}")
    }
}

/// The network and workload of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    /// One segment without the extended activities. Its captures never change.
    Basic,
    /// The devices, addresses and activities of `Routed` on one segment.
    Flat,
    /// Subnets for each department, joined by the gateway.
    Routed,
}

/// One site.
#[derive(Clone)]
pub(super) struct Hospital {
    /// DHCP names a secondary DNS server.
    pub(super) has_two_resolvers: bool,
    /// People's web pages depend on the time too. Captures in a row would otherwise repeat each visit, as a beacon does.
    pub(super) has_varied_browsing: bool,
    pub(super) layout: Layout,
    addresses: Allocator,
    /// The site's name.
    pub(super) site: String,
    /// The scenario's seed.
    pub(super) seed: u64,
    /// All devices, the servers first.
    pub(super) devices: Vec<Device>,
    /// The index in `devices` of the first fleet's server, which the other fleets' follow.
    fleet_servers: usize,
    /// The second octet of the site's addresses.
    pub(super) network: u8,
    /// The ordinal of the first device. It keeps apart the MAC addresses and traffic of a group's sites.
    pub(super) first_ordinal: u32,
    /// The data centre, which has the servers that this site lacks.
    pub(super) centre: Option<Arc<Self>>,
    /// Nanoseconds that a packet takes to another network.
    pub(super) transit: u64,
}

impl Hospital {
    /// A site without devices.
    pub(super) fn empty(site: &str, seed: u64, layout: Layout, network: u8) -> Self {
        Self {
            layout,
            has_two_resolvers: false,
            has_varied_browsing: false,
            addresses: Allocator::new(network),
            site: site.to_owned(),
            seed,
            devices: Vec::new(),
            fleet_servers: 0,
            network,
            first_ordinal: 0,
            centre: None,
            transit: 0,
        }
    }

    /// A site with `count` devices of its own, at most [`DEVICES_MAX`], and those that visit it.
    pub(super) fn new(site: &str, seed: u64, count: u32, layout: Layout) -> Self {
        let mut hospital = Self::empty(site, seed, layout, USUAL_NETWORK);
        hospital.add_all(usual_roles(layout).take(count as usize), &mut HashMap::new());
        hospital.add_visitors(site);
        hospital
    }

    /// Adds the devices that visit the site of that name.
    pub(super) fn add_visitors(&mut self, site: &str) {
        for (visitor, stay) in visitors(site) {
            self.place(visitor.role, visitor.mac, visitor.name.to_owned(), stay);
        }
    }

    /// Adds the fleets after all other devices, which keep their addresses and their traffic.
    pub(super) fn add_fleets(&mut self) {
        self.add_fleet_servers();
        self.add_fleet_units(&mut HashMap::new());
    }

    pub(super) fn add_fleet_servers(&mut self) {
        self.fleet_servers = self.devices.len();
        for fleet in Fleet::ALL {
            self.add(Role::FleetServer(fleet), 1);
        }
    }

    pub(super) fn add_fleet_units(&mut self, numbers: &mut HashMap<Role, usize>) {
        self.has_varied_browsing = true;
        let named_pumps = self.devices.iter().filter(|device| device.role == Role::Pump).count();
        for fleet in Fleet::ALL {
            self.add_all(std::iter::repeat_n(Role::Unit(fleet), fleet.units(named_pumps)), numbers);
        }
    }

    /// Adds a device for each role. `numbers` has the last number in each role's host names.
    pub(super) fn add_all(
        &mut self,
        roles: impl IntoIterator<Item = Role>,
        numbers: &mut HashMap<Role, usize>,
    ) {
        for role in roles {
            let number = numbers.entry(role).or_insert(0);
            *number += 1;
            self.add(role, *number);
        }
    }

    /// The site with the shared servers: the data centre, or else this one.
    pub(super) fn server_site(&self) -> &Self {
        self.centre.as_deref().unwrap_or(self)
    }

    /// A fleet's server, after [`Self::add_fleets`].
    pub(super) fn fleet_server(&self, fleet: Fleet) -> &Device {
        let site = self.server_site();
        &site.devices[site.fleet_servers + fleet as usize]
    }

    /// The first device of a role that a site starts with, such as those of [`CORE`], or else the data centre's.
    pub(super) fn server(&self, role: Role) -> &Device {
        let mut core = [self, self.server_site()]
            .into_iter()
            .flat_map(|site| site.devices.iter().take(CORE.len()));
        core.find(|device| device.role == role).unwrap_or(&self.devices[0])
    }

    /// The ordinal after the last device's.
    pub(super) fn next_ordinal(&self) -> u32 {
        self.first_ordinal + self.devices.len() as u32
    }

    /// The router's interface on a host's subnet.
    pub(super) fn gateway(&self, host: &Host) -> Host {
        let router = self.server(Role::Gateway).host;
        let subnet = Subnet::of(host.ip).filter(|_| self.layout == Layout::Routed);
        Host { ip: subnet.map_or(router.ip, Subnet::router), ..router }
    }

    /// The neighbour that `from` resolves with ARP to reach `to`.
    pub(super) fn next_hop(&self, from: &Host, to: &Host) -> Host {
        let gateway = self.gateway(from);
        if gateway.ip == self.gateway(to).ip { *to } else { gateway }
    }

    /// The site's DNS domain.
    pub(super) fn domain(&self) -> String {
        format!("{}.hospital.example", self.site)
    }

    /// A device's name in the site's domain.
    pub(super) fn fqdn(&self, device: &Device) -> String {
        format!("{}.{}", device.name, self.domain())
    }

    /// The HL7 facility and the DICOM AE prefix: `SITE_A`.
    pub(super) fn facility(&self) -> String {
        format!("SITE_{}", self.site.to_ascii_uppercase().replace('-', "_"))
    }

    /// A host beyond the gateway, in the documentation range 198.51.100.0/24 (RFC 5737).
    pub(super) fn outside(&self, last: u8) -> Host {
        let mac = self.server(Role::Gateway).host.mac;
        Host { mac, ip: Ipv4Addr::new(198, 51, 100, last), ttl: 52 }
    }

    /// The key of everything random about this site.
    pub(super) fn key(&self) -> [u64; 2] {
        [text_key(&self.site), self.seed]
    }

    fn add(&mut self, role: Role, number: usize) {
        let profile = role.profile();
        let oui = profile.ouis[number % profile.ouis.len()];
        let mac = self.mac(oui, self.next_ordinal());
        let name = format!("{}-{number}", profile.label);
        self.place(role, mac, name, (0, 1_000));
    }

    fn place(&mut self, role: Role, mac: MacAddress, name: String, stay: (u32, u32)) {
        let ordinal = self.next_ordinal();
        let ip = match self.layout {
            Layout::Basic => address(ordinal),
            Layout::Flat | Layout::Routed => self.addresses.assign(role),
        };
        let host = Host { mac, ip, ttl: role.profile().ttl };
        self.devices.push(Device { ordinal, role, host, name, stay, version: None });
    }

    fn mac(&self, oui: [u8; 3], ordinal: u32) -> MacAddress {
        let [site, seed] = self.key();
        let [a, b, c] = oui;
        let base = Rng::keyed(&[site, seed, text_key("mac")]).draw();
        let nic = (base as u32).wrapping_add(ordinal.wrapping_mul(NIC_STEP));
        let [_, d, e, f] = nic.to_be_bytes();
        MacAddress([a, b, c, d, e, f])
    }
}

/// The roles of a single hospital's devices, without end.
pub(super) fn usual_roles(layout: Layout) -> impl Iterator<Item = Role> {
    let viewer = (layout != Layout::Basic).then_some(Role::Viewer);
    CORE.into_iter().chain(viewer).chain(GROWTH.into_iter().cycle())
}

/// 10.20.0.1 and up for servers, 10.20.1.1 and up, 250 a /24, for all others.
fn address(ordinal: u32) -> Ipv4Addr {
    if ordinal < SERVERS {
        return Ipv4Addr::new(10, 20, 0, 1 + ordinal as u8);
    }
    let client = ordinal - SERVERS;
    Ipv4Addr::new(10, 20, 1 + (client / 250) as u8, 1 + (client % 250) as u8)
}
