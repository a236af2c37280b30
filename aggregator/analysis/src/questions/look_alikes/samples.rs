//! Chooses the units that a person checks. They should differ if the group holds two families, and include no rare stranger.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::DeviceId;

use crate::search::Alike;

/// A variant may be another family if it has one in so many of the group's hosts.
const NOTABLE_ONE_IN: u32 = 12;

/// The hosts of a group that have the same services and operating system.
struct Variant<'a> {
    os: &'a str,
    /// Without the group's own service.
    services: BTreeSet<&'a str>,
    hosts: Vec<&'a Alike<'a>>,
    count: u32,
}

impl Variant<'_> {
    /// How far it may be another family. A unit that has used fewer services so far shows no difference.
    fn distance(&self, other: &Self) -> u8 {
        let have_others = !self.services.is_empty() && !other.services.is_empty();
        let have_systems = !self.os.is_empty() && !other.os.is_empty();
        2 * u8::from(have_others && self.services.is_disjoint(&other.services))
            + 2 * u8::from(have_systems && self.os != other.os)
            + u8::from(self.services != other.services)
    }
}

/// The largest first.
fn variants<'a>(hosts: &[&'a Alike<'a>], service: &str) -> Vec<Variant<'a>> {
    let mut by_traits = BTreeMap::<_, Vec<_>>::new();
    hosts.iter().for_each(|one| by_traits.entry((one.services, one.os)).or_default().push(*one));
    let each = by_traits.into_iter().map(|((services, os), hosts)| Variant {
        os,
        services: services.lines().filter(|own| *own != service).collect(),
        count: hosts.iter().map(|one| one.count).sum(),
        hosts,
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
