//! Routine operations that resemble attacks, and attacks, added to a hospital's usual traffic.

use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use crate::fleets::Fleet;
use crate::hospital::{Device, Hospital, Host};
use crate::intruder::merged;
use crate::rng::Rng;
use crate::role::Role;
use crate::subnets::Subnet;
use crate::tcp::{Tcp, syn};
use crate::wire::Script;
use crate::{
    Frames, Scenario, Traffic, View, administration, arp, dhcp, dicom, hl7, internet, intrusion,
    ordinary_it, tls,
};

/// Hosts in a sweep: more than the 100 that make a scan.
const SWEPT: u8 = 110;

/// An operation or attack that happens once in a capture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Episode {
    /// The vulnerability scanner 10.20.0.252 probes the wards and the PACS
    Scanner,
    /// A monitoring server polls its agents
    Monitoring,
    /// A second DHCP server answers through the relay
    DhcpFailover,
    /// The DHCP server lists the same DNS servers in another order
    ReorderedDns,
    /// A web proxy connects to many internet servers
    WebProxy,
    /// A firewall cluster fails over; its virtual MAC is the same at every site
    FirewallFailover,
    /// The gateway refreshes its ARP cache
    ArpRefresh,
    /// A laptop takes its address to a docking station
    Docking,
    /// The CT scanner reaches its update service at a new address
    RotatingCdn,
    /// pc-1 tries SMB on every bedside address
    Worm,
    /// A stranger, 10.20.3.252, hands out leases with itself as DNS server
    RogueDhcp,
    /// research-1 guesses AE titles at the PACS
    TitleSweep,
    /// The interface engine, hl7-1, sends HL7 to the internet
    Hl7Leak,
    /// For three hours pc-1 beacons, sprays passwords, scans and then takes over the pump server
    Intrusion,
    /// The same attacker's pc-2 at another site takes over the central station; after two hours the wards fall silent
    IntrusionSpreads,
    /// The hospital's ordinary IT, throughout the capture
    #[value(skip)]
    OrdinaryIt,
    /// Pumps, beds, cabinets and badges that never name themselves, throughout the capture
    #[value(skip)]
    Fleets,
    /// research-1 logs in to a pump, which then calls the internet; with --fleets, an anonymous pump
    PumpTakeover,
}

impl Scenario {
    /// The hospital in which the episodes take place.
    pub(super) fn hospital_for(&self, view: View, episodes: &[Episode]) -> Hospital {
        let mut hospital = if episodes.contains(&Episode::Fleets) {
            self.hospital_with_fleets(view.layout())
        } else {
            self.hospital(view.layout())
        };
        hospital.has_two_resolvers = episodes.contains(&Episode::ReorderedDns);
        hospital
    }

    /// The frames of a view, with episodes at even intervals in the given order.
    pub fn view_with(&self, view: View, episodes: &[Episode]) -> Frames {
        let scenario = self.clamped();
        let hospital = self.hospital_for(view, episodes);
        let (lasting, episodes): (Vec<_>, Vec<_>) = episodes
            .iter()
            .copied()
            .partition(|one| matches!(one, Episode::OrdinaryIt | Episode::Fleets));
        let length = u64::from(scenario.minutes) * 60_000_000_000;
        let (interval, end) =
            (length / (episodes.len() as u64 + 1), scenario.start.as_nanos() + length);
        let mut silent_from = u64::MAX;
        // Clear of the ports of the usual traffic.
        let (mut frames, mut ports) = (Vec::new(), vec![20_000; hospital.devices.len()]);
        for (number, episode) in (1..).zip(episodes) {
            let ([site, seed], at) =
                (hospital.key(), scenario.start.as_nanos() + number * interval);
            let mut script = Script::new(at, Rng::keyed(&[site, seed, at]), &mut ports);
            episode.play(&mut script, &hospital);
            if matches!(episode, Episode::Intrusion | Episode::IntrusionSpreads) {
                script.frames.retain(|(at, _)| *at < end);
            }
            if episode == Episode::IntrusionSpreads {
                silent_from = at + intrusion::IMPACT;
            }
            frames.extend(
                script.frames.into_iter().map(|(at, frame)| (Timestamp::from_nanos(at), frame)),
            );
        }
        frames.sort_by_key(|(at, _)| *at);
        let span = scenario.start.as_nanos()..end;
        let it = lasting
            .contains(&Episode::OrdinaryIt)
            .then(|| ordinary_it::frames(hospital.clone(), span, scenario.rate_per_mille));
        let all = merged(
            merged(Traffic::of(&scenario, hospital.clone()), frames.into_iter()),
            it.into_iter().flatten(),
        );
        view.capture(
            &hospital,
            all.filter(move |(at, frame)| {
                at.as_nanos() < silent_from || !intrusion::is_of_wards(frame)
            }),
        )
    }
}

/// A host beside the roster, with a MAC address that no other site has.
pub(super) fn extra(hospital: &Hospital, [a, b, c]: [u8; 3], ip: Ipv4Addr) -> Host {
    let [site, seed] = hospital.key();
    let [d, e, f] = Rng::keyed(&[site, seed, ip.to_bits().into()]).array();
    Host { mac: MacAddress([a, b, c, d, e, f]), ip, ttl: 64 }
}

pub(super) const VMWARE: [u8; 3] = [0x00, 0x50, 0x56];
pub(super) const INTEL: [u8; 3] = [0x00, 0x1b, 0x21];
const REALTEK: [u8; 3] = [0x00, 0xe0, 0x4c];
const FORTINET: [u8; 3] = [0x00, 0x09, 0x0f];

impl Episode {
    fn play(self, script: &mut Script<'_>, hospital: &Hospital) {
        let server = |number| extra(hospital, VMWARE, Subnet::SERVERS.host(number));
        let farm = (100..100 + SWEPT).map(server);
        let (research, pacs) = (hospital.server(Role::Research), hospital.server(Role::Pacs));
        let mut dhcp = dhcp::Server::usual(hospital, research);
        match self {
            Self::Scanner => {
                sweep(script, &server(252), hospital, Subnet::BEDSIDE);
                (1..=SWEPT.into())
                    .for_each(|port| syn(script, (&server(252), 40_000), (&pacs.host, port)));
            }
            Self::Monitoring => connect_all(script, &server(253), farm, 10_050),
            Self::WebProxy => {
                let gateway = hospital.outside(1);
                let hosts = (0..SWEPT)
                    .map(|number| Host { ip: Ipv4Addr::new(203, 0, 113, number + 1), ..gateway });
                connect_all(script, &server(254), hosts, tls::HTTPS);
            }
            Self::DhcpFailover => dhcp::lease_from(
                script,
                hospital,
                research,
                &dhcp::Server { host: server(251), ..dhcp },
            ),
            Self::ReorderedDns => {
                dhcp.resolvers.reverse();
                dhcp::lease_from(script, hospital, research, &dhcp);
            }
            Self::FirewallFailover => {
                let member = extra(hospital, FORTINET, Subnet::SERVERS.host(250));
                let cluster = Host { mac: MacAddress([0x00, 0x09, 0x0f, 0x09, 0, 1]), ..member };
                for host in [member, cluster] {
                    arp::announce(script, &host);
                }
                script.wait(20_000_000, 21_000_000);
                arp::resolve(script, &cluster, &pacs.host);
            }
            Self::ArpRefresh => {
                farm.for_each(|host| arp::resolve(script, &hospital.gateway(&host), &host))
            }
            Self::Docking => {
                for oui in [INTEL, REALTEK] {
                    arp::announce(script, &extra(hospital, oui, Subnet::OFFICE.host(253)));
                }
            }
            Self::RotatingCdn => {
                let address = script.rng.between(60, 250) as u8;
                internet::fetch(
                    script,
                    hospital,
                    hospital.server(Role::Ct),
                    tls::Client::Embedded,
                    (address, "updates.cdn.example"),
                );
            }
            Self::Worm => {
                let pc = hospital.devices.iter().find(|device| device.role == Role::Pc);
                sweep(script, &pc.unwrap_or(research).host, hospital, Subnet::BEDSIDE);
            }
            Self::RogueDhcp => {
                let host = extra(hospital, INTEL, Subnet::OFFICE.host(252));
                dhcp::lease_from(
                    script,
                    hospital,
                    research,
                    &dhcp::Server { host, relay: None, resolvers: vec![host.ip] },
                );
            }
            Self::TitleSweep => (1..=12).for_each(|guess| {
                dicom::turned_away(
                    script,
                    hospital,
                    &Device { name: format!("guess-{guess}"), ..research.clone() },
                );
            }),
            Self::Intrusion => intrusion::begin(script, hospital),
            Self::IntrusionSpreads => intrusion::spread(script, hospital),
            Self::OrdinaryIt | Self::Fleets => {}
            Self::PumpTakeover => take_over_pump(script, hospital),
            Self::Hl7Leak => {
                let outside =
                    Device { host: hospital.outside(9), ..hospital.server(Role::Ehr).clone() };
                hl7::admission(script, hospital, hospital.server(Role::Engine), &outside);
            }
        }
    }
}

fn connect_all(
    script: &mut Script<'_>,
    client: &Host,
    servers: impl Iterator<Item = Host>,
    port: u16,
) {
    for server in servers {
        Tcp::open(script, (client, 40_000), (&server, port)).close();
    }
}

/// Aims at the first anonymous pump, or else at the first named one.
fn take_over_pump(script: &mut Script<'_>, hospital: &Hospital) {
    let first = |role| hospital.devices.iter().find(|device| device.role == role);
    let Some(pump) = first(Role::Unit(Fleet::Pumps)).or_else(|| first(Role::Pump)) else { return };
    administration::ssh(script, (&hospital.server(Role::Research).host, &pump.host), 9_000);
    script.wait(2_000_000, 4_000_000);
    internet::fetch(script, hospital, pump, tls::Client::Embedded, (46, "files.drop-zone.example"));
}

/// Tries SMB on a subnet of a hospital. Monitors and the pump server answer.
pub(super) fn sweep(script: &mut Script<'_>, source: &Host, hospital: &Hospital, subnet: Subnet) {
    for ip in (2..2 + SWEPT).map(|number| subnet.within(hospital.network).host(number)) {
        match hospital.devices.iter().find(|device| {
            device.host.ip == ip && matches!(device.role, Role::Monitor | Role::PumpServer)
        }) {
            Some(device) => Tcp::open(script, (source, 40_000), (&device.host, 445)).close(),
            None => syn(script, (source, 40_000), (&Host { ip, ..hospital.gateway(source) }, 445)),
        }
        script.wait(5_000, 15_000);
    }
}
