//! Applies imports and late matches to equipment lists.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::{DEFAULT_LIST, List, ListEntry, ListedDevice, Locator, entries_after};
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::inventory::assets::{ASSETS_MAX, Asset, Listed};
use crate::state::inventory::evidence::{Field, clipped};
use crate::state::inventory::labels::{Label, Speaker};
use crate::state::inventory::v1::assets::latest;
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};
use crate::state::{Feature, State};

/// Lists of all tenants.
const LISTS_MAX: usize = 4_096;

/// One part of an import. Applying it twice is harmless.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListChange {
    pub list: String,
    pub site: Option<SiteId>,
    /// The same in all parts of one import.
    pub import: u64,
    /// The revision of the list that the file was compared with.
    pub base: u64,
    pub remove: Vec<String>,
    pub set: Vec<(Locator, Listed)>,
}

record!(ListChange { list, site, import, base, remove, set });

/// Devices that appeared after their entries were imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joins {
    pub list: String,
    /// The revision of the list that was matched.
    pub base: u64,
    pub entries: Vec<Join>,
}

record!(Joins { list, base, entries });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Join {
    pub key: String,
    pub device: DeviceId,
    /// The entry's serial number, in the device's spelling.
    pub serial: String,
}

record!(Join { key, device, serial });

impl ListChange {
    fn audit_detail(&self) -> String {
        format!("list {}: {} entries set, {} removed", self.list, self.set.len(), self.remove.len())
    }

    /// The one reader of its audit entry's detail. Returns the list's name, and the text that counts the entries.
    pub fn read_audit_detail(detail: &str) -> Option<(&str, &str)> {
        detail.strip_prefix("list ")?.rsplit_once(": ")
    }
}

pub(in crate::state) const CHANGE: Handler<ListChange> = Handler {
    apply: |state, call, change| state.change_list(call.actor.tenant, change, call.effects),
    audit: Some(|change| ("import", "equipment".to_owned(), change.audit_detail())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const JOIN: Handler<Joins> = Handler {
    apply: |state, call, joins| state.join_entries(call.actor.tenant, joins, call.effects),
    audit: None,
    scope: |_| Scope::Tenant,
};

/// A field that a former entry gave a device, and the value of the latest remaining entry.
#[derive(Default)]
struct Refill {
    old: String,
    new: String,
    since: Option<Timestamp>,
}

/// An entry's values. One without a lifecycle states that the equipment is in use, which is an empty value.
fn stated(listed: &Listed) -> impl Iterator<Item = (Field, String)> {
    let in_use =
        listed.value(Field::Lifecycle).is_none().then(|| (Field::Lifecycle, String::new()));
    listed.values().into_iter().chain(in_use)
}

impl State {
    fn change_list(
        &mut self,
        tenant: &TenantId,
        change: &ListChange,
        effects: &mut Effects,
    ) -> Receipt {
        let name = &change.list;
        let mut list = self.list_or_new(tenant, name);
        if list.entries > 0 && list.import != change.import && list.revision != change.base {
            return Receipt::Refused(format!(
                "another import changed the list '{name}': repeat this one"
            ));
        }
        if list.entries == 0 && self.tables.lists.len() >= LISTS_MAX {
            return Receipt::Refused(format!(
                "cannot create the list '{name}': the limit of {LISTS_MAX} is reached"
            ));
        }
        let key = |key: &String| (tenant.clone(), name.clone(), key.clone());
        let entries = &self.tables.list_entries;
        let removed: BTreeSet<_> = change.remove.iter().map(key).collect();
        let mut released: Vec<_> =
            removed.iter().filter_map(|key| Some(entries.get(key)?.asset.listed.device)).collect();
        let added =
            change.set.iter().filter(|(locator, _)| entries.get(&key(&locator.key)).is_none());
        if added.count() > self.room_in_lists() + released.len() {
            return Receipt::Refused(format!(
                "CMMS inventories hold at most {ASSETS_MAX} entries in total"
            ));
        }
        let values_follow = self.has(Feature::ValuesFollowLists);
        let outgoing = change.set.iter().map(|(locator, _)| key(&locator.key));
        let outgoing = removed.iter().cloned().chain(outgoing).filter(|_| values_follow);
        let former = Vec::from_iter(outgoing.filter_map(|key| {
            Some(&entries.get(&key)?.asset.listed).filter(|old| old.device.is_some()).cloned()
        }));
        let gone = removed.iter().filter(|_| self.is_v4_or_later() && !values_follow);
        let gone = gone.filter_map(|key| entries.get(key));
        let by_address = gone.filter(|entry| self.device_at_address(entry).is_some());
        for old in by_address.map(|entry| entry.asset.listed.clone()).collect::<Vec<_>>() {
            self.withdraw_entry_labels(tenant, &old, effects);
        }
        self.tables.list_entries.remove(removed);
        (list.site, list.import, list.changed_at) =
            (change.site.clone(), change.import, self.core.at);
        list.revision += 1;
        for (locator, listed) in &change.set {
            let old = self.tables.list_entries.get(&key(&locator.key));
            if let Some(old) = old.map(|old| old.asset.listed.clone()) {
                released.push(old.device);
                if old.device != listed.device && !values_follow {
                    self.withdraw_entry_labels(tenant, &old, effects);
                }
            }
            self.label_from_entry(tenant, listed, effects);
            self.store_entry(&mut list, locator.clone(), listed.clone());
        }
        self.release_entries(list, &released);
        self.withdraw_values(tenant, &former, effects);
        Receipt::Accepted
    }

    /// Takes the values of former entries from their devices. The latest remaining entry that has such a field fills it.
    fn withdraw_values(&mut self, tenant: &TenantId, former: &[Listed], effects: &mut Effects) {
        let speaker = Speaker::Inventory;
        let mut left = BTreeMap::<DeviceId, BTreeMap<Field, Refill>>::new();
        for old in former {
            let whole = old.device.and_then(|id| self.device(tenant, self.whole_of(id)));
            let Some(device) = whole.and_then(|row| self.shown(row)) else { continue };
            for (field, value) in stated(old) {
                let mut labels =
                    device.evidence.iter().filter(|one| one.source == speaker.source());
                let label = labels.find(|one| one.field == field).map_or("", |one| &one.value);
                if *clipped(&value) == *label {
                    let refill = Refill { old: value, ..Refill::default() };
                    left.entry(device.id).or_default().insert(field, refill);
                }
            }
        }
        if left.is_empty() {
            return;
        }
        for ListEntry { asset, .. } in entries_after(&self.tables.list_entries, tenant, ("", "")) {
            let own = asset.listed.device.and_then(|id| left.get_mut(&self.whole_of(id)));
            let Some(fields) = own else { continue };
            for (field, value) in stated(&asset.listed) {
                let since = Some(asset.listed_at);
                if let Some(refill) = fields.get_mut(&field).filter(|one| one.since <= since) {
                    (refill.since, refill.new) = (since, value);
                }
            }
        }
        for (device, fields) in left {
            let changed = fields.into_iter().filter(|(_, refill)| refill.new != refill.old);
            let values = Vec::from_iter(changed.map(|(field, refill)| (field, refill.new)));
            if !values.is_empty() {
                let label = Label { device, expected: Vec::new(), speaker, values };
                let _ = self.label(tenant, &label, effects);
            }
        }
    }

    fn join_entries(&mut self, tenant: &TenantId, joins: &Joins, effects: &mut Effects) -> Receipt {
        let mut list = self.list_or_new(tenant, &joins.list);
        if list.revision != joins.base {
            return Receipt::Stale { revision: list.revision };
        }
        let mut released = Vec::new();
        for Join { key, device, serial } in &joins.entries {
            let entry =
                self.tables.list_entries.get(&(tenant.clone(), joins.list.clone(), key.clone()));
            let entry = entry.filter(|entry| {
                entry.asset.listed.device.is_none() && self.device(tenant, *device).is_some()
            });
            let Some(ListEntry { locator, asset, .. }) = entry.cloned() else { continue };
            let listed = Listed { device: Some(*device), serial: serial.clone(), ..asset.listed };
            self.label_from_entry(tenant, &listed, effects);
            self.store_entry(&mut list, locator, listed);
            released.push(None);
        }
        self.release_entries(list, &released);
        Receipt::Accepted
    }

    /// Makes each tenant's version 1 list its default list.
    pub(in crate::state) fn migrate_assets(&mut self) {
        let empty = Table::new(self.hash_key());
        let old = std::mem::replace(&mut self.tables.assets, empty);
        for tenant in old.keys().map(|(tenant, _)| tenant).collect::<BTreeSet<_>>() {
            let mut list = self.list_or_new(tenant, DEFAULT_LIST);
            for Asset { list: number, listed_at, listed, .. } in latest(&old, tenant) {
                (list.revision, list.changed_at) = (*number, *listed_at);
                self.store_entry(
                    &mut list,
                    Locator { key: listed.name(), ..Locator::default() },
                    listed.clone(),
                );
            }
            self.tables.lists.insert(list);
        }
    }

    fn list_or_new(&self, tenant: &TenantId, name: &str) -> List {
        let key = (tenant.clone(), name.to_owned());
        self.tables.lists.get(&key).cloned().unwrap_or(List {
            tenant: key.0,
            name: key.1,
            site: None,
            import: 0,
            revision: 0,
            changed_at: self.core.at,
            entries: 0,
            matched: 0,
        })
    }

    /// Stores and counts an entry. The caller releases the one that it replaces.
    fn store_entry(&mut self, list: &mut List, locator: Locator, listed: Listed) {
        list.entries += 1;
        if let Some(device) = listed.device
            && let Some(row) =
                self.tables.listed_devices.entry(&device, |_| ListedDevice { device, entries: 0 })
        {
            row.entries += 1;
            list.matched += 1;
        }
        let asset = Asset {
            tenant: list.tenant.clone(),
            list: list.revision,
            listed_at: list.changed_at,
            listed,
        };
        self.tables.list_entries.insert(ListEntry { list: list.name.clone(), locator, asset });
    }

    /// Subtracts removed and replaced entries, given by their devices, and stores the list.
    fn release_entries(&mut self, mut list: List, devices: &[Option<DeviceId>]) {
        list.entries = list.entries.saturating_sub(devices.len() as u64);
        let mut unlisted = Vec::new();
        for device in devices.iter().flatten() {
            list.matched = list.matched.saturating_sub(1);
            if let Some(row) = self.tables.listed_devices.get_mut(device) {
                row.entries = row.entries.saturating_sub(1);
                unlisted.extend((row.entries == 0).then_some(*device));
            }
        }
        self.tables.listed_devices.remove(unlisted);
        if list.entries == 0 {
            self.tables.lists.remove([list.key()]);
        } else {
            self.tables.lists.insert(list);
        }
    }

    /// Before apply version 7: takes an entry's labels from its former device, unless another entry has labelled that since.
    fn withdraw_entry_labels(&mut self, tenant: &TenantId, old: &Listed, effects: &mut Effects) {
        let Some(device) = old.device.and_then(|id| self.device(tenant, id)) else { return };
        let (speaker, mut values) = (Speaker::Inventory, old.values());
        let labels = || device.evidence.iter().filter(|known| known.source == speaker.source());
        if values.iter().all(|(field, value)| {
            labels().any(|known| known.field == *field && *known.value == **value)
        }) {
            values.iter_mut().for_each(|(_, value)| value.clear());
            let label = Label { device: device.id, expected: Vec::new(), speaker, values };
            let _ = self.label(tenant, &label, effects);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ListChange;

    #[test]
    fn a_list_is_read_back_from_its_audit_entry() {
        for list in ["default", "site:north", "site:north:loan pool"] {
            let change = ListChange { list: list.to_owned(), ..ListChange::default() };
            let detail = change.audit_detail();
            let counts = "0 entries set, 0 removed";
            assert_eq!(ListChange::read_audit_detail(&detail), Some((list, counts)));
        }
    }
}
