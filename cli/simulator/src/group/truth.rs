//! The ground truth of a group: its hosts, conversations and attackers, whatever the sensors lose.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;

use super::sites::{NAT, Site, Sites};
use super::wan::Path;
use super::{Group, scanner};
use crate::fleets::Fleet;
use crate::hospital::{Device, Hospital};
use crate::intrusion;
use crate::ordinary_it::Server;
use crate::role::Role;
use crate::wire::TAG_LENGTH;

/// A host of a [`Group`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupHost {
    /// The host name, which starts with the role and is unique in the group: `pump-3`.
    pub name: String,
    /// The home site.
    pub site: Site,
    /// The MAC address, which is unique in the group.
    pub mac: MacAddress,
    /// The IP address. A site's router has one for each subnet, and west's also has the NAT address.
    pub ips: Vec<Ipv4Addr>,
    /// The true device class. The traffic does not always reveal it.
    pub class: &'static str,
}

/// One end of a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Endpoint {
    /// `None` for the internet. A broadcast or multicast address has its sender's site.
    pub site: Option<Site>,
    /// The address before NAT.
    pub ip: Ipv4Addr,
}

/// The traffic in one direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Volume {
    /// IPv4 packets.
    pub packets: u64,
    /// The lengths of their frames with the VLAN tag, which is how a sensor counts.
    pub bytes: u64,
}

/// All connections of a client to one service of a server, with each packet counted once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conversation {
    /// The end that sent each connection's first packet.
    pub client: Endpoint,
    /// The other end. A scanned address need not be a host's.
    pub server: Endpoint,
    /// The IANA protocol number: 6 for TCP, 17 for UDP.
    pub protocol: u8,
    /// The server's port.
    pub port: u16,
    /// The traffic from the client.
    pub sent: Volume,
    /// The traffic from the server.
    pub received: Volume,
    /// The sites whose sensors it passes. Traffic within the clinic passes none.
    pub seen_at: BTreeSet<Site>,
}

impl Group {
    /// Every host, by site. The intrusion adds a domain controller to the centre.
    #[must_use]
    pub fn hosts(&self) -> Vec<GroupHost> {
        let sites = Sites::of(self);
        let mut hosts = Vec::new();
        for (site, hospital) in sites.iter() {
            hosts.extend(hospital.devices.iter().map(|device| host(site, hospital, device)));
            if site == Site::Centre && self.intrusion_minute.is_some() {
                let controller = Server::Controller.at(hospital);
                let (name, ips) = ("dc-1".to_owned(), vec![controller.ip]);
                let class = "domain-controller";
                hosts.push(GroupHost { name, site, mac: controller.mac, ips, class });
            }
        }
        hosts
    }

    /// The PC at south that [scans](Self::scan_minute).
    #[must_use]
    pub fn scanner(&self) -> GroupHost {
        let sites = Sites::of(self);
        host(Site::South, &sites.south, scanner(&sites))
    }

    /// The hosts that the [intrusion](Self::intrusion_minute) takes over, in order: a PC at north,
    /// the pump server, and a PC and the central station at south.
    ///
    /// From 30 devices on, the [scanner](Self::scanner) is none of them.
    #[must_use]
    pub fn intrusion_path(&self) -> [GroupHost; 4] {
        let sites = Sites::of(self);
        let [origin, server, pc, station] = intrusion::victims(&sites.north, &sites.south);
        [
            host(Site::North, &sites.north, origin),
            host(Site::Centre, &sites.centre, server),
            host(Site::South, &sites.south, pc),
            host(Site::South, &sites.south, station),
        ]
    }

    /// Every IPv4 conversation, ordered by client, server, protocol and port.
    #[must_use]
    pub fn conversations(&self) -> Vec<Conversation> {
        let sensors = self.sensors();
        let mut connections = HashSet::new();
        let mut conversations = BTreeMap::new();
        for (_, sent) in self.stream(&Sites::of(self), |_| true) {
            let Some(path) = Path::of(&sent) else { continue };
            let frame = &sent.frame;
            let port = |at: usize| u16::from_be_bytes([frame[at], frame[at + 1]]);
            let (from, to, protocol) = ((path.from, port(34)), (path.to, port(36)), frame[23]);
            let is_reply = connections.contains(&(to, from, protocol));
            if !is_reply {
                connections.insert((from, to, protocol));
            }
            let ((client, _), (server, port)) = if is_reply { (to, from) } else { (from, to) };
            let conversation =
                conversations.entry((client, server, protocol, port)).or_insert_with(|| {
                    let sites = sensors.iter().map(|sensor| sensor.site());
                    let seen_at = sites.filter(|site| path.passes(*site)).collect();
                    let (sent, received) = Default::default();
                    Conversation { client, server, protocol, port, sent, received, seen_at }
                });
            let volume = if is_reply { &mut conversation.received } else { &mut conversation.sent };
            volume.packets += 1;
            volume.bytes += (frame.len() + TAG_LENGTH) as u64;
        }
        conversations.into_values().collect()
    }
}

fn host(site: Site, hospital: &Hospital, device: &Device) -> GroupHost {
    let mut ips = BTreeSet::from([device.host.ip]);
    if device.role == Role::Gateway {
        ips.extend(hospital.devices.iter().map(|other| hospital.gateway(&other.host).ip));
        if site == Site::West {
            ips.insert(NAT);
        }
    }
    let (name, ips) = (device.name.clone(), ips.into_iter().collect());
    GroupHost { name, site, mac: device.host.mac, ips, class: class(device.role) }
}

const fn class(role: Role) -> &'static str {
    match role {
        Role::Gateway | Role::InternetRouter => "router",
        Role::Switch => "switch",
        Role::NameServer => "server",
        Role::Pacs => "pacs",
        Role::Engine => "interface-engine",
        Role::Ehr | Role::FleetServer(_) => "clinical-server",
        Role::PumpServer => "device-gateway",
        Role::Central => "central-station",
        Role::Ct => "ct-scanner",
        Role::Mr => "mr-scanner",
        Role::Ultrasound => "ultrasound",
        Role::Pump | Role::Unit(Fleet::Pumps) => "infusion-pump",
        Role::Monitor => "patient-monitor",
        Role::Ventilator => "ventilator",
        Role::Analyser => "lab-analyser",
        Role::Meter => "point-of-care-analyser",
        Role::Pc | Role::Research => "workstation",
        Role::Viewer => "imaging-workstation",
        Role::Printer => "printer",
        Role::Camera => "camera",
        Role::Unit(Fleet::Beds) => "hospital-bed",
        Role::Unit(Fleet::Cabinets) => "dispensing-cabinet",
        Role::Unit(Fleet::Badges) => "clinical-handset",
    }
}
