//! Counts the hosts that no question about look-alikes can tell apart.

use std::collections::BTreeMap;

use wardmesh_common::id::DeviceId;
use wardmesh_inventory::look_alikes::Part;

use super::{Attribute, Search, Slot};

/// The units that a question shows.
const SAMPLES_MAX: usize = 3;

/// A class, vendor and model. Each may be empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kind<'a> {
    pub class: &'a str,
    pub vendor: &'a str,
    pub model: &'a str,
}

/// Hosts with equal traits.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Alike<'a> {
    /// One a line.
    pub services: &'a str,
    pub registrant: &'a str,
    pub os: &'a str,
    /// One a line.
    pub sites: &'a str,
    pub part: Part,
    pub kind: Kind<'a>,
    pub is_listed: bool,
    pub count: u32,
    /// The earliest of them.
    pub samples: Vec<DeviceId>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Host<T> {
    traits: T,
    id: DeviceId,
    slot: Slot,
}

impl<'a> Search<'a> {
    fn kind(&self, slot: Slot) -> Kind<'a> {
        let shown = |attribute| self.cell(slot, attribute).lines().next().unwrap_or_default();
        Kind {
            class: shown(Attribute::Class),
            vendor: shown(Attribute::Vendor),
            model: shown(Attribute::Model),
        }
    }

    /// The seen hosts that have a service, in the order of their traits.
    pub fn alike(&self) -> Vec<Alike<'a>> {
        use Attribute::{Calls, Class, MacVendor, Model, Os, Site, Vendor};
        let columns = [Calls, MacVendor, Site, Os, Class, Vendor, Model].map(|one| self.codes(one));
        let seen =
            self.slots_where(|one| !one.is_stand_in && !one.is_external && !one.is_at_retired_site);
        let hosts = seen
            .filter(|slot| self.code(*slot, Calls) != 0 && !self.index.retired.contains_key(slot));
        let mut hosts = Vec::from_iter(hosts.map(|slot| {
            let entry = self.entry(slot);
            let traits = (columns.each_ref().map(|code| code(slot)), entry.part, entry.is_listed);
            Host { traits, id: self.id(slot), slot }
        }));
        hosts.sort_unstable();
        let each = hosts.chunk_by(|one, next| one.traits == next.traits).map(|equal| {
            let slot = equal[0].slot;
            Alike {
                services: self.cell(slot, Calls),
                registrant: self.cell(slot, MacVendor),
                os: self.cell(slot, Os),
                sites: self.cell(slot, Site),
                part: self.entry(slot).part,
                kind: self.kind(slot),
                is_listed: self.entry(slot).is_listed,
                count: equal.len() as u32,
                samples: equal.iter().take(SAMPLES_MAX).map(|host| host.id).collect(),
            }
        });
        // The codes differ between nodes, so their order must not reach the questions.
        let mut all = Vec::from_iter(each);
        all.sort_unstable();
        all
    }

    /// The number of listed units in service that no sensor has seen, by kind.
    pub fn unjoined_rows(&self) -> BTreeMap<Kind<'a>, u32> {
        let mut rows = BTreeMap::new();
        for slot in
            self.slots_where(|one| one.is_stand_in && !one.is_dormant && !one.is_at_retired_site)
        {
            *rows.entry(self.kind(slot)).or_default() += 1;
        }
        rows
    }
}
