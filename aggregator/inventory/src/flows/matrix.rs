//! Traffic between groups of hosts: by class, zone, VLAN or site.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{BuildHasher, Hash};
use std::net::IpAddr;
use std::sync::Arc;

use hashbrown::HashTable;
use wardmesh_common::id::SiteId;
use wardmesh_common::map::HashKey;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_store::rollups::{Counts, End, Row};

use super::services::{Services, is_smb_administration, is_windows_transport};
use super::{Host, TOTALS_MAX};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Axis {
    Class,
    Zone,
    Vlan,
    Site,
}

impl Axis {
    pub const ALL: [(&str, Self); 4] =
        [("class", Self::Class), ("zone", Self::Zone), ("vlan", Self::Vlan), ("site", Self::Site)];
}

/// The group of one end of a flow. `home` is `None` if the caller may not see that site.
pub fn group(
    axis: Axis,
    (row, end): (&Row, &End),
    (device, network, home): (Option<&Device>, Option<&Network>, Option<&SiteId>),
) -> Arc<str> {
    let is_broadcast = matches!(end.ip, IpAddr::V4(ip) if ip.octets()[3] == 255)
        || network.is_some_and(|network| network.prefix.broadcast() == end.ip);
    let group = match axis {
        _ if end.ip.is_multicast() => Some("multicast".to_owned()),
        _ if end.external => Some("external".to_owned()),
        _ if is_broadcast && device.is_none() => Some("broadcast".to_owned()),
        Axis::Class => device.and_then(|device| device.value(Field::Class)).map(str::to_owned),
        Axis::Zone => network.map(|network| network.zone.clone()).filter(|zone| !zone.is_empty()),
        Axis::Vlan => {
            // The frame's tag is that of the mirrored link, which a routed host is not on.
            let own = device.map_or(&[][..], |device| &device.vlans);
            let seen = row.vlan.filter(|vlan| own.contains(vlan)).or(own.last().copied());
            network.and_then(|network| network.vlan).or(seen).map(|vlan| vlan.to_string())
        }
        Axis::Site => home.map(SiteId::to_string),
    };
    group.as_deref().unwrap_or("unknown").into()
}

/// The flows that one group opened to another.
#[derive(Debug, Default)]
pub struct Cell {
    /// Distinct hosts.
    pub initiators: usize,
    pub responders: usize,
    pub services: Services,
    pub is_answered: bool,
    /// Its clients and servers of SMB and RPC.
    windows_pairs: HashSet<[u32; 2]>,
    pub counts: Counts,
}

/// Numbers distinct values in the order of their first use.
#[derive(Debug)]
struct Numbers<T>(HashMap<T, u32>);

impl<T> Default for Numbers<T> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<T: Hash + Eq> Numbers<T> {
    fn of(&mut self, value: T) -> u32 {
        let next = self.0.len() as u32;
        *self.0.entry(value).or_insert(next)
    }
}

/// One end of a flow, with the number of its row's site and the frame's VLAN.
type Sighting = (u32, End, Option<u16>);

/// The numbers of an end's group and host.
#[derive(Clone, Copy, Debug)]
struct Numbered {
    group: u32,
    host: u32,
}

/// A row costs two lookups of its ends. All else compares numbers.
#[derive(Debug, Default)]
pub struct Matrix {
    cells: Vec<Cell>,
    /// The position of each cell, by the numbers of its groups.
    positions: BTreeMap<[u32; 2], u32>,
    groups: Numbers<Arc<str>>,
    sites: Numbers<SiteId>,
    hosts: Numbers<Host>,
    /// The site of the previous row, which most rows share.
    last_site: Option<(SiteId, u32)>,
    ends: HashTable<(Sighting, Numbered)>,
    key: HashKey,
    /// The clients and servers of admin shares and service control.
    administered: HashSet<[u32; 2]>,
    /// For each host, the sorted cells that count it, each with whether it responded there.
    counted: Vec<Vec<(u32, bool)>>,
}

impl Matrix {
    pub fn new(key: HashKey) -> Self {
        Self { key, ..Self::default() }
    }

    /// `group` is called once for each distinct end.
    pub fn add(&mut self, row: &Row, group: impl Fn(&End) -> Arc<str>) {
        if self.ends.len() > TOTALS_MAX {
            self.ends.clear();
        }
        self.last_site.take_if(|(site, _)| *site != row.site);
        let site = self
            .last_site
            .get_or_insert_with(|| (row.site.clone(), self.sites.of(row.site.clone())))
            .1;
        let [from, to] =
            [row.initiator, row.responder].map(|end| self.number((site, end, row.vlan), &group));
        if is_smb_administration(row) {
            self.administered.insert([from.host, to.host]);
            return;
        }
        let position = *self.positions.entry([from.group, to.group]).or_insert_with(|| {
            self.cells.push(Cell::default());
            self.cells.len() as u32 - 1
        });
        let cell = &mut self.cells[position as usize];
        for (end, count, responds) in
            [(from, &mut cell.initiators, false), (to, &mut cell.responders, true)]
        {
            let counted = &mut self.counted[end.host as usize];
            if let Err(at) = counted.binary_search(&(position, responds)) {
                counted.insert(at, (position, responds));
                *count += 1;
            }
        }
        cell.services.add(row);
        cell.windows_pairs.extend(is_windows_transport(row).then_some([from.host, to.host]));
        cell.is_answered |= row.is_answered();
        cell.counts.add(&row.counts);
    }

    /// The services of a cell with which a host is controlled from another.
    pub fn administration(&self, cell: &Cell) -> Vec<String> {
        cell.services.administration(!self.administered.is_disjoint(&cell.windows_pairs))
    }

    /// Each cell with the names of its groups.
    pub fn cells(&self) -> impl Iterator<Item = ([&str; 2], &Cell)> {
        let names: HashMap<_, _> =
            self.groups.0.iter().map(|(name, number)| (*number, &**name)).collect();
        self.positions
            .iter()
            .map(move |(groups, at)| (groups.map(|one| names[&one]), &self.cells[*at as usize]))
    }

    fn number(&mut self, sighting: Sighting, group: impl Fn(&End) -> Arc<str>) -> Numbered {
        let hash = |sighting: &Sighting| hash(self.key, sighting);
        if let Some((_, known)) = self.ends.find(hash(&sighting), |(own, _)| *own == sighting) {
            return *known;
        }
        let (group, host) = (group(&sighting.1), Host::from(&sighting.1));
        let new = Numbered { group: self.groups.of(group), host: self.hosts.of(host) };
        self.counted.resize(self.hosts.0.len(), Vec::new());
        self.ends.insert_unique(hash(&sighting), (sighting, new), |(own, _)| hash(own));
        new
    }
}

/// Only the address needs hashing: a device's ID ends in a keyed hash, and sites and VLANs are few.
fn hash(key: HashKey, (site, end, vlan): &Sighting) -> u64 {
    let address = match end.ip {
        IpAddr::V4(ip) => u128::from(ip.to_bits()),
        IpAddr::V6(ip) => ip.to_bits(),
    };
    let place = u64::from(*site) << 16 | u64::from(vlan.unwrap_or(0));
    key.hash_one(address)
        ^ end.device.map_or(0, |id| id.0.0 as u64)
        ^ place.wrapping_mul(0x9e37_79b9_7f4a_7c15)
}
