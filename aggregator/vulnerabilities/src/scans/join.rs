//! Finds the device that a scanner saw: the one that held the address at the scan's time.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::cmms::likeness::are_other_macs;
use wardmesh_inventory::cmms::matching::Known;
use wardmesh_inventory::cmms::units::Units;

use super::Report;
use super::listed::Candidates;
use super::report::{Host, Scan};

/// The devices that results may join.
pub struct Inventory<'a> {
    /// The sites that the scanner may have reached.
    pub sites: &'a [SiteId],
    pub known: &'a Known,
    pub units: &'a Units,
    /// The holder of a site's address at a time.
    pub holder: &'a dyn Fn(&SiteId, IpAddr, Timestamp) -> Option<DeviceId>,
    /// The known MAC addresses of a device.
    pub macs: &'a dyn Fn(DeviceId) -> Vec<MacAddress>,
}

/// A listed unit may have no site.
pub(super) type Place = (Option<SiteId>, DeviceId);

#[derive(Default)]
pub(super) struct Joined<'a> {
    /// A device has one scan for each of its addresses and times.
    pub(super) scans: BTreeMap<Place, Vec<(Timestamp, &'a Scan)>>,
    /// The scans of hosts that are no known device. These hosts have only their own MAC addresses.
    pub(super) unknown: Vec<(Host, &'a Scan)>,
    /// Each host without a device, and the reason.
    pub(super) unmatched: BTreeMap<String, Unmatched>,
}

/// Why a host has no device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unmatched {
    #[error("no device held its address then, or has its name")]
    Unknown,
    #[error("the device with its address or name has another MAC address")]
    OtherMac,
    #[error("several devices fit it; choose the site with --site")]
    Ambiguous,
    #[error(
        "it is no known device, and the room for waiting results is full; import the report again later"
    )]
    NoRoom,
}

impl Unmatched {
    /// Whether the host's results are kept until its device appears.
    pub const fn waits(self) -> bool {
        matches!(self, Self::Unknown | Self::OtherMac)
    }
}

impl Inventory<'_> {
    fn places<'d>(&self, devices: impl Iterator<Item = &'d Device>) -> Vec<Place> {
        let place = |device: &Device| {
            let here = device.sites.iter().filter(|here| self.sites.contains(&here.site));
            Some((Some(here.max_by_key(|here| here.last_seen)?.site.clone()), device.id))
        };
        devices.filter_map(place).collect()
    }

    /// `macs` are the host's own addresses, if the report has them.
    pub(super) fn find(
        &self,
        host: &Host,
        macs: &[MacAddress],
        listed: &Candidates<'_>,
    ) -> Result<Place, Unmatched> {
        let holders = self
            .sites
            .iter()
            .filter_map(|site| Some((Some(site.clone()), (self.holder)(site, host.ip?, host.at)?)));
        let mut holders: Vec<_> = holders.collect();
        let by_mac = self.places(macs.iter().flat_map(|mac| self.known.with_mac(*mac)));
        let mut by_name = self.places(self.known.with_host_name(&host.name));
        let is_among = |all: &[Place], id: DeviceId| all.iter().any(|place| place.1 == id);
        // Sites may use the same addresses, and a lease may have passed on before a sensor saw it.
        for named in [&by_mac, &by_name].into_iter().filter(|named| !named.is_empty()) {
            if holders.iter().any(|place| is_among(named, place.1)) {
                holders.retain(|place| is_among(named, place.1));
            }
        }
        let is_contradicted = |id| {
            !is_among(&by_mac, id) && (!by_mac.is_empty() || are_other_macs(macs, (self.macs)(id)))
        };
        let was_held = !holders.is_empty() || !by_name.is_empty();
        holders.retain(|place| !is_contradicted(place.1));
        by_name.retain(|place| !is_contradicted(place.1));
        let unseen =
            listed.matching(host, macs).iter().map(|unit| (unit.site.clone(), unit.id)).collect();
        let found =
            [holders, by_mac, by_name, unseen].into_iter().find(|places| !places.is_empty());
        let places =
            found.ok_or(if was_held { Unmatched::OtherMac } else { Unmatched::Unknown })?;
        match places.iter().all(|place| place.1 == places[0].1) {
            true => Ok(places[0].clone()),
            false => Err(Unmatched::Ambiguous),
        }
    }

    pub(super) fn join<'r>(&self, report: &'r Report) -> Joined<'r> {
        // A MAC address that several hosts have is a router's.
        let mut owners = BTreeMap::<_, BTreeSet<_>>::new();
        for host in report.hosts.keys() {
            host.macs
                .iter()
                .for_each(|mac| _ = owners.entry(mac).or_default().insert(host.label()));
        }
        let listed = Candidates::of(self.units, self.sites);
        let mut joined = Joined::default();
        for (host, scan) in &report.hosts {
            let own =
                Vec::from_iter(host.macs.iter().copied().filter(|mac| owners[mac].len() == 1));
            match self.find(host, &own, &listed) {
                Ok(place) => joined.scans.entry(place).or_default().push((host.at, scan)),
                Err(why) => {
                    joined.unmatched.insert(host.label(), why);
                    if why.waits() {
                        joined.unknown.push((Host { macs: own, ..host.clone() }, scan));
                    }
                }
            }
        }
        joined
    }
}
