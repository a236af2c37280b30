//! Chooses the units that a person checks. They should differ if the group holds two families, and include no rare stranger.

use std::cmp::Reverse;

use wardmesh_common::id::DeviceId;

use crate::inventory::device_search::Alike;

/// A variant may be another family if it has one in so many of the group's hosts.
const NOTABLE_ONE_IN: u32 = 12;

/// The hosts of a group that have the same services and operating system.
struct Variant<'a> {
    os: &'a str,
    /// Sorted, and without the group's own service.
    services: Vec<&'a str>,
    hosts: &'a [&'a Alike<'a>],
    count: u32,
}

impl Variant<'_> {
    /// How far it may be another family. A unit that has used fewer services so far shows no difference.
    fn distance(&self, other: &Self) -> u8 {
        let have_others = !self.services.is_empty() && !other.services.is_empty();
        let have_systems = !self.os.is_empty() && !other.os.is_empty();
        let share_one = self.services.iter().any(|own| other.services.contains(own));
        2 * u8::from(have_others && !share_one)
            + 2 * u8::from(have_systems && self.os != other.os)
            + u8::from(self.services != other.services)
    }
}

/// The largest first. `hosts` have one registrant, and are in the order of their traits.
fn variants<'a>(hosts: &'a [&'a Alike<'a>], service: &str) -> Vec<Variant<'a>> {
    let equal = hosts.chunk_by(|one, next| one.services == next.services && one.os == next.os);
    let each = equal.map(|hosts| {
        let mut services = Vec::from_iter(hosts[0].services.lines().filter(|own| *own != service));
        services.sort_unstable();
        Variant { os: hosts[0].os, services, hosts, count: hosts.iter().map(|one| one.count).sum() }
    });
    let mut all: Vec<_> = each.collect();
    all.sort_by_key(|variant| Reverse(variant.count));
    all
}

/// Up to `wanted` units: of the variants that differ most, and of different sites.
pub(super) fn choose(hosts: &[&Alike<'_>], service: &str, wanted: usize) -> Vec<DeviceId> {
    let variants = variants(hosts, service);
    let total: u32 = variants.iter().map(|variant| variant.count).sum();
    let mut chosen: Vec<(DeviceId, &Variant<'_>, &str)> = Vec::new();
    while chosen.len() < wanted {
        let units = variants.iter().flat_map(|variant| {
            let hosts = variant.hosts.iter();
            hosts.flat_map(move |one| one.samples.iter().map(move |id| (*id, variant, one.sites)))
        });
        let best = units
            .filter(|(id, ..)| chosen.iter().all(|(other, ..)| other != id))
            .min_by_key(|(_, variant, sites)| {
                let is_notable = NOTABLE_ONE_IN * variant.count >= total;
                let distance = chosen.iter().map(|(_, other, _)| variant.distance(other)).min();
                let is_new_site = chosen.iter().all(|(.., other)| other != sites);
                Reverse((is_notable, distance, is_new_site))
            });
        let Some(best) = best else { break };
        chosen.push(best);
    }
    chosen.into_iter().map(|(id, ..)| id).collect()
}
