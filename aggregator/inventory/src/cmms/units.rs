//! Listed units: the entries of all equipment lists, grouped by the equipment that they describe.
//!
//! Units are derived, so an import creates no device. Each entry's ID leads to its unit, and from there to the seen device.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasher, Hash};
use std::net::IpAddr;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    FirmwareDates, FirmwareLists, Kind, ListDates, ListDetails, ServiceStatement, UnitLabels,
    Unreadable, decode,
};
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::cmms::{ListEntry, Lists};
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle};
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_domain::state::{State, Stored};

use super::likeness::model_key;
use super::service::{self, Statements};
use super::supplement::{Dates, Details, Versions};
use crate::cmms::unseen::{Entered, Unseen};
use crate::version::is_version;

mod classes;
mod firmware;
mod grouping;

pub use classes::{ModelClasses, SeenModels};
pub use firmware::{Claim, Dispute, Firmware, ListedVersions, answer_key};

#[derive(Debug)]
struct Entry {
    id: DeviceId,
    row: Arc<ListEntry>,
    /// The day on which the list's source last heard from the device.
    day: Option<Timestamp>,
    /// In lower case; empty if the row has none.
    host_name: String,
    /// The time of the first import with the row's present firmware.
    firmware_since: Timestamp,
}

impl Entry {
    fn listed(&self) -> &Listed {
        &self.row.asset.listed
    }

    fn site(&self) -> Option<&SiteId> {
        self.row.locator.site.as_ref()
    }

    fn macs(&self) -> impl Iterator<Item = MacAddress> {
        self.listed().mac.iter().chain(&self.row.locator.other_macs).copied()
    }

    /// By the row's date, or else its last change. Of equally recent rows, a retired one is the older.
    fn recency(&self) -> impl Ord + use<> {
        let changed_at = self.row.asset.listed_at;
        (self.day.unwrap_or(changed_at), self.listed().is_in_service(), changed_at)
    }

    fn firmware(&self) -> Option<&str> {
        self.listed().value(Field::Software).filter(|text| is_version(text))
    }

    /// Like [`Self::recency`], but only a change of the firmware counts.
    fn firmware_recency(&self) -> impl Ord + use<> {
        let since = self.firmware_since;
        (self.day.unwrap_or(since), self.listed().is_in_service(), since)
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id && self.site() == other.site() && self.listed() == other.listed()
    }
}

/// Whether two names in lower case are equal, or one is the other without its domain.
pub fn is_same_host(one: &str, other: &str) -> bool {
    one == other || one.split('.').next() == Some(other) || other.split('.').next() == Some(one)
}

/// One piece of listed equipment.
#[derive(Debug, PartialEq)]
pub struct ListedUnit {
    /// The ID of its first entry by list and key, so that a changed row does not change it.
    pub id: DeviceId,
    /// The device that any of its entries has matched.
    pub device: Option<DeviceId>,
    pub site: Option<SiteId>,
    pub is_at_retired_site: bool,
    /// The latest first. Never empty.
    entries: Vec<Entry>,
    /// The version that counts, if its lists differ.
    firmware: Option<String>,
    entered: Option<Arc<Entered>>,
}

impl ListedUnit {
    fn of(mut entries: Vec<Entry>, retired_sites: &BTreeSet<SiteId>) -> Self {
        let id = entries[0].id;
        entries.sort_by_key(|entry| Reverse(entry.recency()));
        let site = entries.iter().find_map(Entry::site).cloned();
        Self {
            id,
            device: entries.iter().find_map(|entry| entry.listed().device),
            is_at_retired_site: site.as_ref().is_some_and(|site| retired_sites.contains(site)),
            site,
            entries,
            firmware: None,
            entered: None,
        }
    }

    /// The IDs of its entries.
    pub fn ids(&self) -> impl Iterator<Item = DeviceId> {
        self.entries.iter().map(|entry| entry.id)
    }

    /// The entry that gives it its ID.
    pub fn first_entry(&self) -> &ListEntry {
        &self.entries.iter().find(|entry| entry.id == self.id).unwrap_or(&self.entries[0]).row
    }

    /// Whether its latest entry retires it.
    pub fn is_listed_as_retired(&self) -> bool {
        self.entries[0].listed().value(Field::Lifecycle) == Some(Lifecycle::Retired.as_str())
    }

    /// False if it is retired, only planned, or at a retired site.
    pub fn is_counted(&self) -> bool {
        let is_labelled = self.label(Field::Lifecycle).is_some();
        let latest = || self.entries[0].listed().is_in_service();
        !self.is_at_retired_site
            && if is_labelled { self.unseen().listed.is_in_service() } else { latest() }
    }

    fn label(&self, field: Field) -> Option<&str> {
        self.entered.as_ref()?.value.get(field)
    }

    /// Its entries without those of other sites, whose values its own site may not read.
    fn local_entries(&self) -> impl Iterator<Item = &Entry> {
        self.entries
            .iter()
            .filter(|entry| entry.site().is_none() || entry.site() == self.site.as_ref())
    }

    /// The value that [`Self::unseen`] has for a field other than the lifecycle.
    fn value(&self, field: Field) -> Option<&str> {
        let decided =
            self.label(field).or(self.firmware.as_deref().filter(|_| field == Field::Software));
        decided.or_else(|| self.local_entries().find_map(|entry| entry.listed().value(field)))
    }

    fn model_key(&self) -> String {
        let [vendor, model] = [Field::Vendor, Field::Model].map(|field| self.value(field));
        model_key(vendor.unwrap_or_default(), model.unwrap_or_default())
    }

    /// The latest row. Earlier rows fill its empty cells, but do not retire it. Labels override them all, but do not keep it from being retired.
    pub fn unseen(&self) -> Unseen {
        let latest = &self.entries[0].row;
        let mut listed = latest.asset.listed.clone();
        for earlier in self.local_entries().skip(1).map(Entry::listed) {
            for (own, other) in
                [(&mut listed.asset_tag, &earlier.asset_tag), (&mut listed.serial, &earlier.serial)]
            {
                if own.is_empty() {
                    own.clone_from(other);
                }
            }
            listed.mac = listed.mac.or(earlier.mac);
            for (field, value) in &earlier.said {
                if *field != Field::Lifecycle && listed.value(*field).is_none() {
                    listed.said.push((*field, value.clone()));
                }
            }
        }
        let version = self.firmware.clone().map(|version| (Field::Software, version));
        let labels = self.entered.iter().flat_map(|entered| entered.value.labels.clone());
        let labels =
            labels.filter(|(field, _)| *field != Field::Lifecycle || !self.is_listed_as_retired());
        for (field, value) in version.into_iter().chain(labels) {
            listed.said.retain(|(own, _)| *own != field);
            listed.said.push((field, value));
        }

        Unseen {
            id: self.id,
            aliases: self.ids().filter(|id| *id != self.id).collect(),
            list: latest.list.clone(),
            key: latest.locator.key.clone(),
            site: self.site.clone(),
            is_at_retired_site: self.is_at_retired_site,
            listed_at: Some(latest.asset.listed_at),
            listed,
            entered: self.entered.clone(),
        }
    }

    pub fn macs(&self) -> impl Iterator<Item = MacAddress> {
        self.local_entries().flat_map(Entry::macs)
    }

    pub fn host_name(&self) -> Option<&str> {
        self.local_entries().map(|entry| entry.host_name.as_str()).find(|name| !name.is_empty())
    }

    pub fn ip(&self) -> Option<IpAddr> {
        self.local_entries().find_map(|entry| entry.row.locator.ip)
    }

    /// Whether a text in lower case is its asset tag, serial number, name or host name.
    pub fn is_called(&self, text: &str) -> bool {
        let mut names = self.local_entries().map(Entry::listed).flat_map(|listed| {
            [&listed.asset_tag, &listed.serial, listed.value(Field::Name).unwrap_or_default()]
        });
        names.any(|name| !name.is_empty() && name.to_lowercase() == text)
            || self.label(Field::Name).is_some_and(|name| name.to_lowercase() == text)
            || self.host_name().is_some_and(|own| is_same_host(own, text))
    }

    /// The latest date of the rows that have an operating system.
    pub fn day_of_system(&self, system: Option<&str>) -> Option<Timestamp> {
        let stating =
            self.entries.iter().filter(|entry| entry.listed().value(Field::Platform) == system);
        stating.filter_map(|entry| entry.day).max()
    }
}

/// The inputs of a tenant's units, for use without the state's lock.
pub struct Inputs {
    tenant: TenantId,
    lists: Lists,
    published: Published,
    retired_sites: BTreeSet<SiteId>,
}

fn retired_sites(state: &State, tenant: &TenantId) -> BTreeSet<SiteId> {
    let all = Site::all(state).map(|site| &site.id);
    all.filter(|site| state.is_site_retired(tenant, site)).cloned().collect()
}

impl Inputs {
    pub fn of(state: &State, tenant: &TenantId) -> Self {
        Self {
            tenant: tenant.clone(),
            lists: state.lists(),
            published: state.published(),
            retired_sites: retired_sites(state, tenant),
        }
    }

    /// Changes with the inputs.
    pub fn print(state: &State, tenant: &TenantId) -> impl Hash + use<> {
        let kinds = [
            ListDates::NAME,
            ListDetails::NAME,
            ServiceStatement::NAME,
            FirmwareDates::NAME,
            FirmwareLists::NAME,
            UnitLabels::NAME,
        ];
        (
            state.lists_print(),
            kinds.map(|kind| state.documents_print(tenant, kind)),
            retired_sites(state, tenant),
        )
    }

    fn entries(&self, details: &Details<'_>) -> Result<Vec<Entry>, Unreadable> {
        let dates = Dates::of(&self.published, &self.tenant)?;
        let versions = Versions::of(&self.published, &self.tenant)?;
        let entries = self.lists.shared(&self.tenant).into_iter().map(|row| {
            let key = &row.locator.key;
            let host_name = match details.get(&row.list, key) {
                Some(details) => &details.host_name,
                // A row without another identifier is listed under its host name.
                None if row.asset.listed.name().is_empty() => {
                    key.split(' ').next().unwrap_or_default()
                }
                None => "",
            };
            Entry {
                id: Unseen::id_of(&row.list, key),
                day: dates.get(&row.list, key).copied(),
                host_name: host_name.to_owned(),
                firmware_since: versions.since(&row),
                row,
            }
        });
        Ok(entries.collect())
    }

    /// By the model's [`answer_key`].
    fn answers(&self) -> Result<BTreeMap<String, FirmwareLists>, Unreadable> {
        let rows = self.published.documents(&self.tenant, FirmwareLists::NAME);
        rows.map(|row| Ok((row.key.clone(), decode(row)?.value))).collect()
    }
}

/// A tenant's listed units, and the service states of all its equipment.
#[derive(Debug, Default)]
pub struct Units {
    /// Ordered by list and key.
    all: Vec<ListedUnit>,
    /// Positions in `all`, by the ID of each entry.
    positions: HashMap<DeviceId, usize>,
    pub service: Statements,
    pub firmware: Arc<Firmware>,
    /// Changes with `firmware`.
    pub firmware_print: u64,
    /// Without the seen devices, which the inventory adds.
    pub classes: ModelClasses,
}

impl Units {
    pub fn of(inputs: &Inputs) -> Result<Self, Unreadable> {
        let details = Details::of(&inputs.published, &inputs.tenant)?;
        let entries = inputs.entries(&details)?;
        let groups = grouping::groups(&entries);
        let mut entries: Vec<_> = entries.into_iter().map(Some).collect();
        let mut units = Self::default();
        for members in groups {
            let mut own = Vec::with_capacity(members.len());
            own.extend(members.iter().filter_map(|at| entries[*at].take()));
            let unit = ListedUnit::of(own, &inputs.retired_sites);
            let statuses = unit.local_entries().filter_map(|Entry { row, .. }| {
                details.get(&row.list, &row.locator.key)?.service.clone()
            });
            statuses.for_each(|status| {
                units.service.add(unit.device.unwrap_or(unit.id), service::Author::List, status)
            });
            units.positions.extend(unit.ids().map(|id| (id, units.all.len())));
            units.all.push(unit);
        }
        for row in inputs.published.documents(&inputs.tenant, ServiceStatement::NAME) {
            if let Some(id) = service::subject(&row.key) {
                units.service.add(
                    units.current_id(id),
                    service::Author::Person,
                    decode(row)?.value,
                );
            }
        }
        for row in inputs.published.documents(&inputs.tenant, UnitLabels::NAME) {
            let position = service::subject(&row.key).and_then(|id| units.positions.get(&id));
            if let Some(unit) = position.map(|at| &mut units.all[*at]) {
                let entered = Entered { revision: row.revision, value: decode(row)?.value };
                unit.entered = Some(Arc::new(entered));
            }
        }
        units.firmware = Arc::new(Firmware::decide(&mut units.all, &inputs.answers()?));
        units.firmware_print = HashKey::default().hash_one(&units.firmware);
        units.classes = ModelClasses::of_listed(&units.all);
        Ok(units)
    }

    pub fn all(&self) -> &[ListedUnit] {
        &self.all
    }

    /// The unit of an entry.
    pub fn get(&self, id: DeviceId) -> Option<&ListedUnit> {
        self.all.get(*self.positions.get(&id)?)
    }

    /// The device or unit that an entry's ID leads to. Any other ID stays.
    pub fn current_id(&self, id: DeviceId) -> DeviceId {
        self.get(id).map_or(id, |unit| unit.device.unwrap_or(unit.id))
    }
}
