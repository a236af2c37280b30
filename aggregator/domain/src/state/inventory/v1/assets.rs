//! The import of a tenant's single CMMS inventory. `cmms` replaces it from apply version 2.

use std::collections::BTreeSet;

use wardmesh_common::id::TenantId;

use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::inventory::assets::{ASSETS_MAX, Asset, Listed};
use crate::state::receipt::Receipt;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

/// Entries of one command.
pub(crate) const ASSETS_PER_COMMAND_MAX: usize = 512;

/// Some entries of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// Names the list: a later one has a higher number.
    pub list: u64,
    /// The entries, at most `ASSETS_PER_COMMAND_MAX`.
    pub assets: Vec<Listed>,
}

record!(Listing { list, assets });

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
}

/// The entries of a tenant's latest version 1 list.
pub(in crate::state::inventory) fn latest<'a>(
    assets: &'a Table<Asset>,
    tenant: &TenantId,
) -> Vec<&'a Asset> {
    use std::ops::Bound::{Included, Unbounded};
    let all = assets.range((Included((tenant.clone(), String::new())), Unbounded));
    let all: Vec<_> = all.take_while(|asset| asset.tenant == *tenant).collect();
    let latest = all.iter().map(|asset| asset.list).max();
    all.into_iter().filter(|asset| Some(asset.list) == latest).collect()
}
