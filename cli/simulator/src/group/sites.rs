//! The sites of a group, with their networks and devices.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use super::{Group, NAME, wan};
use crate::hospital::{GROWTH, Hospital, Layout};
use crate::role::Role;
use crate::subnets::USUAL_NETWORK;

const CENTRE: [Role; 8] = [
    Role::Gateway,
    Role::Switch,
    Role::NameServer,
    Role::Pacs,
    Role::Engine,
    Role::Ehr,
    Role::PumpServer,
    Role::InternetRouter,
];
/// The first devices of every other site. Each comes after the devices that it needs.
const BRANCH: [Role; 14] = [
    Role::Gateway,
    Role::Central,
    Role::Monitor,
    Role::Pump,
    Role::Printer,
    Role::Pc,
    Role::Ct,
    Role::Pc,
    Role::Mr,
    Role::Analyser,
    Role::Viewer,
    Role::Switch,
    Role::Research,
    Role::Camera,
];
/// The fewest devices of such a site: up to its first PC.
const BRANCH_MIN: usize = 6;
/// The fewest devices of a group.
pub(crate) const DEVICES_MIN: u32 = (CENTRE.len() + 3 * BRANCH_MIN) as u32;
/// The ordinals of one site: more than the largest has devices. Ports are counted from a site's
/// first ordinal, and this step spreads the sites over the ephemeral range.
const ORDINALS: u32 = 61_000;

/// The address of west's router, behind which the other sites see all of west's hosts.
pub(super) const NAT: Ipv4Addr = Ipv4Addr::new(10, 23, 0, 1);

/// A site of a [`Group`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Site {
    /// The data centre, 10.9.0.0/16, with the servers, DHCP, DNS and the way to the internet.
    Centre,
    /// A hospital, 10.20.0.0/16.
    North,
    /// A hospital, 10.21.0.0/16.
    South,
    /// A clinic without a sensor, 10.22.0.0/16.
    Clinic,
    /// A hospital that reuses north's network behind NAT, with its own DHCP and DNS server.
    West,
}

impl Site {
    /// The name in lower case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Centre => "centre",
            Self::North => "north",
            Self::South => "south",
            Self::Clinic => "clinic",
            Self::West => "west",
        }
    }

    /// The second octet of the site's addresses, which are a /16 of 10.0.0.0/8.
    #[must_use]
    pub const fn network(self) -> u8 {
        match self {
            Self::Centre => 9,
            Self::North | Self::West => USUAL_NETWORK,
            Self::South => 21,
            Self::Clinic => 22,
        }
    }

    pub(super) fn without_devices(self, seed: u64) -> Hospital {
        let mut hospital = Hospital::empty(NAME, seed, Layout::Routed, self.network());
        hospital.first_ordinal = self as u32 * ORDINALS;
        hospital.transit = wan::TRANSIT;
        hospital
    }

    fn roles(self) -> impl Iterator<Item = Role> {
        // The archive cannot call a viewer behind NAT, and DHCP cannot be relayed through it.
        let is_behind_nat = self == Self::West;
        let name_server = is_behind_nat.then_some(Role::NameServer);
        let usual = BRANCH.into_iter().filter(move |role| !is_behind_nat || *role != Role::Viewer);
        name_server.into_iter().chain(usual).chain(GROWTH.into_iter().cycle())
    }
}

pub(super) struct Sites {
    pub(super) centre: Arc<Hospital>,
    pub(super) north: Hospital,
    pub(super) south: Hospital,
    pub(super) clinic: Hospital,
    pub(super) west: Option<Hospital>,
}

impl Sites {
    /// The clinic gets a fifth of the devices outside the centre, and the hospitals share the rest.
    /// Host names are numbered across the group.
    pub(super) fn of(group: &Group) -> Self {
        let mut numbers = HashMap::new();
        let centre = Self::centre(group, &mut numbers);
        let mut branch = |site: Site, count: usize| {
            let mut hospital = site.without_devices(group.seed);
            hospital.centre = Some(Arc::clone(&centre));
            hospital.add_all(site.roles().take(count), &mut numbers);
            if group.has_fleets {
                hospital.add_fleet_units(&mut numbers);
            }
            hospital
        };
        let outside_centre = group.scenario().devices as usize - CENTRE.len();
        let at_clinic = (outside_centre / 5).max(BRANCH_MIN);
        let at_south = (outside_centre - at_clinic) / 2;
        let at_north = outside_centre - at_clinic - at_south;
        let north = branch(Site::North, at_north);
        let south = branch(Site::South, at_south);
        let clinic = branch(Site::Clinic, at_clinic);
        let west = group.has_west.then(|| branch(Site::West, at_north));
        Self { centre, north, south, clinic, west }
    }

    pub(super) fn centre(group: &Group, numbers: &mut HashMap<Role, usize>) -> Arc<Hospital> {
        let mut centre = Site::Centre.without_devices(group.seed);
        centre.add_all(CENTRE, numbers);
        if group.has_fleets {
            centre.add_fleet_servers();
        }
        Arc::new(centre)
    }

    pub(super) fn get(&self, site: Site) -> Option<&Hospital> {
        match site {
            Site::Centre => Some(&self.centre),
            Site::North => Some(&self.north),
            Site::South => Some(&self.south),
            Site::Clinic => Some(&self.clinic),
            Site::West => self.west.as_ref(),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Site, &Hospital)> {
        let all = [Site::Centre, Site::North, Site::South, Site::Clinic, Site::West];
        all.into_iter().filter_map(|site| Some((site, self.get(site)?)))
    }
}
