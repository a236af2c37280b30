//! Counts the hosts that no question about look-alikes can tell apart.

use std::collections::{BTreeMap, HashMap};

use wardmesh_common::id::DeviceId;
use wardmesh_domain::look_alikes::Part;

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
    /// One a line.
    pub sites: &'a str,
    pub os: &'a str,
    pub part: Part,
    pub kind: Kind<'a>,
    pub is_listed: bool,
    pub count: u32,
    /// The earliest of them.
    pub samples: Vec<DeviceId>,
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
        let mut all = HashMap::new();
        let hosts =
            self.slots_where(|one| !one.is_stand_in && !one.is_external && !one.is_at_retired_site);
        for slot in hosts
            .filter(|slot| self.code(*slot, Calls) != 0 && !self.index.retired.contains_key(slot))
        {
            let entry = self.entry(slot);
            let key = (columns.each_ref().map(|code| code(slot)), entry.part, entry.is_listed);
            let alike = all.entry(key).or_insert_with(|| Alike {
                services: self.cell(slot, Calls),
                registrant: self.cell(slot, MacVendor),
                sites: self.cell(slot, Site),
                os: self.cell(slot, Os),
                part: entry.part,
                kind: self.kind(slot),
                is_listed: entry.is_listed,
                count: 0,
                samples: Vec::new(),
            });
            alike.count += 1;
            let id = self.id(slot);
            alike.samples.insert(alike.samples.partition_point(|earlier| *earlier < id), id);
            alike.samples.truncate(SAMPLES_MAX);
        }
        let mut all = Vec::from_iter(all.into_values());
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
