//! The group of `wardmesh demo`: three usual hospitals whose servers are in one data centre.
//!
//! Every site has a sensor. North, the clinic and south receive the visitors of the sites `a`, `b`
//! and `c`, and an intruder each.

use std::collections::HashMap;
use std::sync::Arc;

use wardmesh_common::time::Timestamp;

use super::sites::{Site, Sites};
use super::{Group, Sent, Stream, sensor, wan};
use crate::hospital::{Hospital, usual_roles};
use crate::intruder::{self, merged};
use crate::role::Role;
use crate::subnets::Subnet;
use crate::{Frames, SimulatedDevice};

/// The same group for everybody.
const SEED: u64 = 1;

/// The devices of a usual hospital, before its servers move to the centre.
const DEVICES: u32 = 26;

/// The servers that only the centre has.
const SHARED: [Role; 5] = [Role::NameServer, Role::Pacs, Role::Engine, Role::Ehr, Role::PumpServer];

/// When each hospital's intruder comes, per mille of the capture.
const INTRUDERS: [(Site, u32); 3] = [(Site::Clinic, 150), (Site::North, 450), (Site::South, 750)];

/// The role's version is also the pumps', which the demo's advisory is about.
const MONITOR_VERSION: &str = "4.2.1";
/// The version that fixes that advisory.
const UPDATED_PUMP_VERSION: &str = "2.5.0";

/// The length of each capture that the running demo replays in real time.
const LIVE_MINUTES: u32 = 30;
/// The start of each in which the reading stations work, per mille: about 95 seconds.
const LIVE_READING: u32 = 53;

/// The demo's hosts, and some minutes of their traffic.
pub struct DemoGroup {
    pub(super) group: Group,
    pub(super) sites: Sites,
}

impl DemoGroup {
    /// The hosts do not depend on the start or the length.
    pub fn new(start: Timestamp, minutes: u32, has_fleets: bool) -> Self {
        let group = Group { has_fleets, ..Group::new(SEED, DEVICES, minutes, start) };
        let mut numbers = HashMap::new();
        let centre = Sites::centre(&group, &mut numbers);
        let mut hospital = |site: Site, visited_as: &str| {
            let mut hospital = site.without_devices(SEED);
            hospital.centre = Some(Arc::clone(&centre));
            let roles = usual_roles(hospital.layout).take(DEVICES as usize);
            hospital.add_all(roles.filter(|role| !SHARED.contains(role)), &mut numbers);
            hospital.add_visitors(visited_as);
            for monitor in hospital.devices.iter_mut().filter(|one| one.role == Role::Monitor) {
                monitor.version = Some(MONITOR_VERSION);
            }
            if has_fleets {
                // No frame has a unit's name, so each site counts its own.
                hospital.add_fleet_units(&mut HashMap::new());
            }
            hospital
        };
        let north = hospital(Site::North, "a");
        let clinic = hospital(Site::Clinic, "b");
        let south = hospital(Site::South, "c");
        Self { group, sites: Sites { centre, north, south, clinic, west: None } }
    }

    /// The group while the demo runs. The clinic has updated its pumps.
    pub fn live(start: Timestamp) -> Self {
        let mut demo = Self::new(start, LIVE_MINUTES, true);
        let Sites { north, south, clinic, .. } = &mut demo.sites;
        // The cloned pump reports at two sites, and would go back and forth between the versions.
        let pumps = clinic.devices.iter_mut().filter(|one| one.role == Role::Pump);
        for pump in pumps.filter(|pump| !pump.name.contains("clone")) {
            pump.version = Some(UPDATED_PUMP_VERSION);
        }
        for device in [north, south, clinic].into_iter().flat_map(|site| &mut site.devices) {
            match device.role {
                // It would travel in each capture, and seem to be at two sites between them.
                Role::Ultrasound => device.stay = (0, 0),
                // The history has minutes of each day, so a station that read all day would seem to harvest the archive.
                Role::Viewer => device.stay = (0, LIVE_READING),
                _ => {}
            }
        }
        demo
    }

    /// A hospital's units of the fleets, or the centre's servers for them.
    pub fn fleets(&self, site: Site) -> Vec<SimulatedDevice> {
        let all = self.sites.get(site).into_iter().flat_map(|hospital| &hospital.devices);
        all.filter(|device| device.role.is_of_a_fleet()).cloned().map(SimulatedDevice::of).collect()
    }

    /// A site's capture of the usual traffic, in which an intruder scans each hospital's ward.
    pub fn with_intruders(&self, site: Site) -> Frames {
        let mut stream = self.usual(site, self.group.start);
        for (origin, comes) in INTRUDERS {
            let Some(hospital) = self.sites.get(origin) else { continue };
            let ip = Subnet::OFFICE.within(hospital.network).host(254);
            let mac = intruder::mac(hospital.network);
            let probes = self.group.scenario().scan(hospital, mac, ip, comes);
            let sent = probes.map(move |(at, frame)| (at, Sent { origin, frame }));
            stream = Box::new(merged(stream, sent));
        }
        self.capture(site, stream)
    }

    /// The usual traffic that can pass a site, from any start.
    pub(super) fn usual(&self, site: Site, start: Timestamp) -> Stream {
        Group { start, ..self.group.clone() }
            .stream(&self.sites, |origin| wan::reaches(origin, site))
    }

    pub(super) fn hospitals(&self) -> impl Iterator<Item = (Site, &Hospital)> {
        self.sites.iter().filter(|(site, _)| *site != Site::Centre)
    }

    /// The part of a stream that a site's sensor sees.
    pub(super) fn capture(&self, site: Site, stream: Stream) -> Frames {
        match self.sites.get(site) {
            Some(hospital) => sensor::mirrored(site, hospital, stream, |_| true),
            None => Box::new(std::iter::empty()),
        }
    }
}
