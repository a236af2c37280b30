//! Named CMMS inventories, from apply version 2 on. Version 1 keeps a single list in `v1::assets`.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::assets::{ASSETS_MAX, Asset, Listed};
use super::devices::Device;
use super::evidence::{Evidence, Field};
use super::source::Source;
use super::v1::assets::latest;
use crate::state::State;
use crate::state::actor::Scoped;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable, Table};

mod change;

pub use change::Join;
pub(in crate::state) use change::{CHANGE, JOIN};
pub use change::{Joins, ListChange};

/// The list of an import that names neither a site nor a list.
pub const DEFAULT_LIST: &str = "default";

/// Bytes of an entry's key, without the counter of a repeated one.
pub const KEY_LENGTH_MAX: usize = 100;

/// A list's summary. It exists while the list has entries.
#[derive(Clone, Debug)]
pub struct List {
    pub tenant: TenantId,
    pub name: String,
    pub site: Option<SiteId>,
    /// Identifies the import that changed it last.
    pub import: u64,
    /// Counts the parts of imports.
    pub revision: u64,
    pub changed_at: Timestamp,
    pub entries: u64,
    /// Entries that have a device.
    pub matched: u64,
}

record!(List { tenant, name, site, import, revision, changed_at, entries, matched });

impl Entity for List {
    type Key = (TenantId, String);
    const KIND: u8 = 70;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.name.clone())
    }
}

impl Removable for List {}

impl Scoped for List {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        self.site.as_slice()
    }
}

/// The identifiers of an entry that [`Listed`] has no field for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Locator {
    /// Unique in its list.
    pub key: String,
    pub site: Option<SiteId>,
    pub other_macs: Vec<MacAddress>,
    pub ip: Option<IpAddr>,
}

record!(Locator { key, site, other_macs, ip });

#[derive(Clone, Debug)]
pub struct ListEntry {
    pub list: String,
    pub locator: Locator,
    pub asset: Asset,
}

record!(ListEntry { list, locator, asset });

impl Entity for ListEntry {
    type Key = (TenantId, String, String);
    const KIND: u8 = 71;

    fn key(&self) -> Self::Key {
        (self.asset.tenant.clone(), self.list.clone(), self.locator.key.clone())
    }
}

impl Removable for ListEntry {}

/// The number of entries that name a device, so that reconciliation need not scan the lists.
#[derive(Clone, Debug)]
pub(in crate::state) struct ListedDevice {
    device: DeviceId,
    entries: u32,
}

record!(ListedDevice { device, entries });

impl Entity for ListedDevice {
    type Key = DeviceId;
    const KIND: u8 = 72;

    fn key(&self) -> DeviceId {
        self.device
    }
}

impl Removable for ListedDevice {}

/// An entry of either apply version.
#[derive(Clone, Debug)]
pub struct Item<'a> {
    pub list: &'a str,
    /// Unique in its list.
    pub key: Cow<'a, str>,
    pub site: Option<&'a SiteId>,
    pub listed: &'a Listed,
}

/// The lists of all tenants at one moment, for use without the state's lock.
#[derive(Clone, Debug)]
pub struct Lists {
    lists: Table<List>,
    entries: Table<ListEntry>,
    version_1: Table<Asset>,
}

impl Lists {
    /// A hash that changes with any entry.
    pub fn print(&self) -> u64 {
        self.lists.sum().wrapping_add(self.version_1.sum())
    }

    pub fn list(&self, tenant: &TenantId, name: &str) -> Option<&List> {
        self.lists.get(&(tenant.clone(), name.to_owned()))
    }

    /// A tenant's entries, ordered by list and key.
    pub fn items<'a>(&'a self, tenant: &TenantId) -> impl Iterator<Item = Item<'a>> + use<'a> {
        items(&self.version_1, &self.entries, tenant, ("", ""))
    }

    /// The entries of [`Self::items`], to keep without a copy.
    pub fn shared(&self, tenant: &TenantId) -> Vec<Arc<ListEntry>> {
        let old = latest(&self.version_1, tenant).into_iter().map(|asset| {
            let locator = Locator { key: asset.listed.name(), ..Locator::default() };
            Arc::new(ListEntry { list: DEFAULT_LIST.to_owned(), locator, asset: asset.clone() })
        });
        let from = Excluded((tenant.clone(), String::new(), String::new()));
        let own = self
            .entries
            .shared((from, Unbounded))
            .take_while(|entry| entry.asset.tenant == *tenant);
        old.chain(own).collect()
    }

    /// The entries of one list, ordered by key. Empty at apply version 1.
    pub fn entries<'a>(
        &'a self,
        tenant: &TenantId,
        list: &'a str,
    ) -> impl Iterator<Item = &'a ListEntry> + use<'a> {
        entries_after(&self.entries, tenant, (list, "")).take_while(move |entry| entry.list == list)
    }
}

pub(super) fn entries_after<'a>(
    entries: &'a Table<ListEntry>,
    tenant: &TenantId,
    (list, key): (&str, &str),
) -> impl Iterator<Item = &'a ListEntry> + use<'a> {
    let (from, tenant) =
        (Excluded((tenant.clone(), list.to_owned(), key.to_owned())), tenant.clone());
    entries.range((from, Unbounded)).take_while(move |entry| entry.asset.tenant == tenant)
}

fn items<'a>(
    version_1: &'a Table<Asset>,
    entries: &'a Table<ListEntry>,
    tenant: &TenantId,
    after: (&str, &str),
) -> impl Iterator<Item = Item<'a>> + use<'a> {
    let old = latest(version_1, tenant);
    let passed = old.partition_point(|asset| (DEFAULT_LIST, asset.listed.name().as_str()) <= after);
    let old = old.into_iter().skip(passed).map(|Asset { listed, .. }| Item {
        list: DEFAULT_LIST,
        key: listed.name().into(),
        site: None,
        listed,
    });
    old.chain(entries_after(entries, tenant, after).map(|ListEntry { list, locator, asset }| {
        Item {
            list,
            key: Cow::Borrowed(&locator.key),
            site: locator.site.as_ref(),
            listed: &asset.listed,
        }
    }))
}

impl State {
    pub fn lists(&self) -> Lists {
        let tables = &self.tables;
        Lists {
            lists: tables.lists.clone(),
            entries: tables.list_entries.clone(),
            version_1: tables.assets.clone(),
        }
    }

    /// As [`Lists::print`], without a copy of the tables.
    pub fn lists_print(&self) -> u64 {
        self.tables.lists.sum().wrapping_add(self.tables.assets.sum())
    }

    /// A tenant's entries after a list and key.
    pub fn listed_after<'a>(
        &'a self,
        tenant: &TenantId,
        after: (&str, &str),
    ) -> impl Iterator<Item = Item<'a>> + use<'a> {
        items(&self.tables.assets, &self.tables.list_entries, tenant, after)
    }

    /// The device of an entry, if only the IP address links them.
    pub fn device_at_address(&self, entry: &ListEntry) -> Option<Cow<'_, Device>> {
        let Asset { tenant, listed, .. } = &entry.asset;
        let id = listed.device.filter(|_| entry.locator.ip.is_some() && listed.mac.is_none())?;
        let device = self.shown(self.device(tenant, self.whole_of(id))?)?;
        let confirms = |known: &Evidence| {
            matches!(known.field, Field::Serial | Field::AssetTag)
                && known.source != Source::INVENTORY
                && [&listed.serial, &listed.asset_tag]
                    .iter()
                    .any(|own| own.eq_ignore_ascii_case(&known.value))
        };
        let is_confirmed = device.evidence_and_answers().any(confirms);
        (!is_confirmed).then_some(device)
    }

    /// The number of entries that the cluster can still take.
    pub fn room_in_lists(&self) -> usize {
        ASSETS_MAX.saturating_sub(self.tables.list_entries.len())
    }

    /// A test for whether a list names a device or one of its parts.
    pub fn listed_devices<'a>(&'a self, tenant: &TenantId) -> impl Fn(&Device) -> bool + use<'a> {
        let old =
            latest(&self.tables.assets, tenant).into_iter().filter_map(|asset| asset.listed.device);
        let old: BTreeSet<_> = old.collect();
        move |device| {
            let mut ids = self.parts_of(device).iter().chain([&device.id]);
            ids.any(|id| old.contains(id) || self.tables.listed_devices.get(id).is_some())
        }
    }
}
