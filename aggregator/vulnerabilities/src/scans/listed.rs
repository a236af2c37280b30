//! Finds the listed unit that a scanner saw and no sensor has.

use std::collections::HashMap;
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;
use wardmesh_inventory::cmms::likeness::are_other_macs;
use wardmesh_inventory::cmms::units::{ListedUnit, Units, is_same_host};

use super::report::Host;

#[derive(PartialEq, Eq, Hash)]
enum Key {
    Mac(MacAddress),
    /// Without its domain.
    Name(String),
    Ip(IpAddr),
}

/// The strongest first.
fn keys(
    macs: impl Iterator<Item = MacAddress>,
    name: Option<&str>,
    ip: Option<IpAddr>,
) -> impl Iterator<Item = Key> {
    let name = name.and_then(|name| name.split('.').next()).map(|name| Key::Name(name.to_owned()));
    macs.map(Key::Mac).chain(name).chain(ip.map(Key::Ip))
}

/// The unseen units at some sites or at none.
pub(super) struct Candidates<'a>(HashMap<Key, Vec<&'a ListedUnit>>);

impl<'a> Candidates<'a> {
    pub(super) fn of(units: &'a Units, sites: &[SiteId]) -> Self {
        let mut by_key = HashMap::<_, Vec<_>>::new();
        let unseen = units.all().iter().filter(|unit| unit.device.is_none() && unit.is_counted());
        for unit in unseen.filter(|unit| unit.site.as_ref().is_none_or(|site| sites.contains(site)))
        {
            keys(unit.macs(), unit.host_name(), unit.ip())
                .for_each(|key| by_key.entry(key).or_default().push(unit));
        }
        Self(by_key)
    }

    /// The units with a host's strongest identifier. A lease or a name passes on, so it counts only if nothing else differs.
    pub(super) fn matching(&self, host: &Host, macs: &[MacAddress]) -> Vec<&'a ListedUnit> {
        let name = Some(host.name.to_lowercase())
            .filter(|name| !name.is_empty() && name.parse::<IpAddr>().is_err());
        let has_other_name = |unit: &ListedUnit| {
            unit.host_name().zip(name.as_ref()).is_some_and(|(own, name)| !is_same_host(own, name))
        };
        let mut each = keys(macs.iter().copied(), name.as_deref(), host.ip).map(|key| {
            let sharers = self.0.get(&key).into_iter().flatten().copied();
            Vec::from_iter(sharers.filter(|unit| match key {
                Key::Mac(_) => true,
                Key::Name(_) | Key::Ip(_) => {
                    !has_other_name(unit) && !are_other_macs(macs, unit.macs())
                }
            }))
        });
        each.find(|units| !units.is_empty()).unwrap_or_default()
    }
}
