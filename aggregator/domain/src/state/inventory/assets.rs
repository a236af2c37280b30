//! The list of equipment that a hospital keeps (CMMS), as it was imported last: what ought to be there.

use std::collections::BTreeSet;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::evidence::Field;
use super::labels::{Label, Speaker};
use super::lists::{DEFAULT_LIST, entries_after};
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

/// Entries of all tenants, those of former lists included, which make room.
pub const ASSETS_MAX: usize = if cfg!(test) { 8 } else { 524_288 };

/// Entries of one command.
pub const ASSETS_PER_COMMAND_MAX: usize = 512;

/// One entry of a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listed {
    /// The number that the hospital gave it; empty where it has none.
    pub asset_tag: String,
    /// The maker's number; empty where nobody wrote it down.
    pub serial: String,
    /// Its MAC address.
    pub mac: Option<MacAddress>,
    /// What else the list says.
    pub said: Vec<(Field, String)>,
    /// The device that it is, where that was seen.
    pub device: Option<DeviceId>,
}

record!(Listed { asset_tag, serial, mac, said, device });

/// Some entries of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// Names the list: a later one has a higher number.
    pub list: u64,
    /// The entries, at most [`ASSETS_PER_COMMAND_MAX`].
    pub assets: Vec<Listed>,
}

record!(Listing { list, assets });

/// An entry with its list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asset {
    /// Whose it is.
    pub tenant: TenantId,
    /// The list that had it last.
    pub list: u64,
    /// The leader's time when that came.
    pub listed_at: Timestamp,
    /// What it says.
    pub listed: Listed,
}

record!(Asset { tenant, list, listed_at, listed });

impl Entity for Asset {
    type Key = (TenantId, String);
    const KIND: u8 = 20;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.listed.name())
    }
}

impl Listed {
    /// What tells it from the others: its tag, else its serial number, else its address.
    #[must_use]
    pub fn name(&self) -> String {
        match (self.asset_tag.as_str(), self.serial.as_str(), self.mac) {
            ("", "", mac) => mac.map_or_else(String::new, |mac| mac.to_string()),
            ("", serial, _) => serial.to_owned(),
            (tag, ..) => tag.to_owned(),
        }
    }

    /// What the list says of its device.
    #[doc(hidden)]
    pub fn values(&self) -> Vec<(Field, String)> {
        let numbers = [(Field::AssetTag, &self.asset_tag), (Field::Serial, &self.serial)];
        let numbers = numbers.into_iter().map(|(field, value)| (field, value.clone()));
        numbers.chain(self.said.iter().cloned()).filter(|(_, value)| !value.is_empty()).collect()
    }

    /// A value that the list has for a field.
    #[must_use]
    pub fn value(&self, field: Field) -> Option<&str> {
        self.said.iter().find(|(said, _)| *said == field).map(|(_, value)| value.as_str())
    }
}

impl Listing {
    fn told(&self) -> String {
        let seen = self.assets.iter().filter(|asset| asset.device.is_some()).count();
        format!("{} entries, {seen} of them seen", self.assets.len())
    }
}

pub(in crate::state) const LIST: Handler<Listing> = Handler {
    apply: |state, call, listing| state.list_assets(call.actor.tenant, listing, call.effects),
    audit: Some(|listing| ("import", "equipment".to_owned(), listing.told())),
    scope: |_| Scope::Tenant,
};

impl State {
    /// Takes entries of a list, and has their devices say what it says.
    pub(in crate::state) fn list_assets(
        &mut self,
        tenant: &TenantId,
        listing: &Listing,
        effects: &mut Effects,
    ) -> Receipt {
        if listing.assets.len() > ASSETS_PER_COMMAND_MAX {
            return Receipt::Refused(format!(
                "one import request takes at most {ASSETS_PER_COMMAND_MAX} entries"
            ));
        }
        let is_new =
            |listed: &&Listed| self.tables.assets.get(&(tenant.clone(), listed.name())).is_none();
        let new = listing.assets.iter().filter(is_new).count();
        let beyond = (self.tables.assets.len() + new).saturating_sub(ASSETS_MAX);
        let mut places = self.former_places(tenant, listing, beyond);
        if places.len() < beyond {
            return Receipt::Refused(format!(
                "CMMS inventories hold at most {ASSETS_MAX} entries in total"
            ));
        }
        let is_current = |listed: &&Listed| {
            let known = self.tables.assets.get(&(tenant.clone(), listed.name()));
            known.is_none_or(|known| known.list <= listing.list)
        };
        // A list that was held up undoes no later one.
        let current: Vec<_> = listing.assets.iter().filter(is_current).collect();
        for listed in current {
            self.label_from_entry(tenant, listed, effects);
            let (tenant, list, listed) = (tenant.clone(), listing.list, listed.clone());
            let asset = Asset { tenant, list, listed_at: self.core.at, listed };
            let is_new = self.tables.assets.get(&asset.key()).is_none();
            match if is_new { places.pop() } else { None } {
                Some(place) => drop(self.tables.assets.replace(place, asset)),
                None => drop(self.tables.assets.insert(asset)),
            }
        }
        Receipt::Accepted
    }

    /// At most so many places of entries that a tenant's lists before this one had, and its entries do not.
    fn former_places(&self, tenant: &TenantId, listing: &Listing, most: usize) -> Vec<Slot> {
        if most == 0 {
            return Vec::new();
        }
        let names: BTreeSet<_> = listing.assets.iter().map(Listed::name).collect();
        let former = self.tables.assets.in_slots().filter(|(_, asset)| {
            let is_former = asset.tenant == *tenant && asset.list < listing.list;
            is_former && !names.contains(&asset.listed.name())
        });
        former.map(|(slot, _)| slot).take(most).collect()
    }

    /// The number of a tenant's next list: by the agreed time, and after the latest one's.
    #[must_use]
    pub fn next_list(&self, tenant: &TenantId) -> u64 {
        let latest = self.assets(tenant).first().map_or(0, |asset| asset.list);
        self.core.at.as_nanos().max(latest.saturating_add(1))
    }

    /// The entries of a tenant's default list.
    #[must_use]
    pub fn assets(&self, tenant: &TenantId) -> Vec<&Asset> {
        let entries = entries_after(&self.tables.list_entries, tenant, (DEFAULT_LIST, ""));
        let entries =
            entries.take_while(|entry| entry.list == DEFAULT_LIST).map(|entry| &entry.asset);
        latest(&self.tables.assets, tenant).into_iter().chain(entries).collect()
    }

    pub(super) fn label_from_entry(
        &mut self,
        tenant: &TenantId,
        listed: &Listed,
        effects: &mut Effects,
    ) {
        if let Some(device) = listed.device {
            let (expected, speaker, values) = (Vec::new(), Speaker::Inventory, listed.values());
            // A device that is gone by now is looked for again at the next import.
            let _ = self.label(tenant, &Label { device, expected, speaker, values }, effects);
        }
    }
}

/// The entries of a tenant's latest version 1 list.
pub(super) fn latest<'a>(assets: &'a Table<Asset>, tenant: &TenantId) -> Vec<&'a Asset> {
    use std::ops::Bound::{Included, Unbounded};
    let all = assets.range((Included((tenant.clone(), String::new())), Unbounded));
    let all: Vec<_> = all.take_while(|asset| asset.tenant == *tenant).collect();
    let latest = all.iter().map(|asset| asset.list).max();
    all.into_iter().filter(|asset| Some(asset.list) == latest).collect()
}
