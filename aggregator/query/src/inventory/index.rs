//! One search index for each tenant, which all site scopes share. It does not depend on vulnerability data.

use std::hash::BuildHasher;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use parking_lot::{Mutex, RwLock};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::State;
use wardmesh_inventory::cmms::units::{ModelClasses, Units};
use wardmesh_inventory::profiling::Compiled;

use crate::access::principal::Principal;
use crate::derived::{Dated, Need, Pin, Recipe, Version};
use crate::inventory::device_search::{Index, Scope, Scores, Search};
use crate::requester::{Requester, Stamp};
use crate::{Error, ErrorKind, QueryApi};

mod stand_ins;
#[cfg(test)]
mod tests;
mod writer;

pub(crate) use stand_ins::listed;
use writer::Writer;
pub(super) use writer::row_of;

/// Site scopes of one tenant: one for each site of a large group, and some for regions. The longest unused makes room.
const SCOPES_MAX: usize = 128;

pub(crate) struct Inventory {
    /// The writer takes this in short steps, so queries run between them.
    pub(crate) index: RwLock<Index>,
    /// The units that the index has stand-ins for.
    pub(super) units: Mutex<Arc<Units>>,
    /// The classes that those units inherit.
    pub(crate) classes: Mutex<Arc<ModelClasses>>,
    /// The site scopes whose rows are complete, with their last use.
    scopes: Mutex<Vec<(Vec<SiteId>, Scope, Instant)>>,
    /// The index's revision at the end of the last update.
    revision: AtomicU64,
    writer: Mutex<Writer>,
}

impl Inventory {
    /// A caller's part of the index. The index must stay locked from before this call, or the scope may be evicted.
    pub(crate) fn search<'a>(
        &self,
        index: &'a Index,
        scores: &'a Scores,
        principal: &Principal,
    ) -> Result<Search<'a>, Error> {
        let scope = self.scope_of(principal).ok_or_else(|| {
            let detail = format!(
                "More than {SCOPES_MAX} site scopes are in use at once. Retry the request."
            );
            Error::new(ErrorKind::Overloaded, detail)
        })?;
        Ok(Search::new(index, scores, scope, principal.sites.as_deref().unwrap_or_default()))
    }

    pub(crate) fn revision(&self) -> u64 {
        self.revision.load(Ordering::Acquire)
    }

    pub(crate) fn has_scope_of(&self, principal: &Principal) -> bool {
        self.scope_of(principal).is_some()
    }

    fn scope_of(&self, principal: &Principal) -> Option<Scope> {
        let Some(sites) = &principal.sites else { return Some(Scope::TENANT) };
        let mut scopes = self.scopes.lock();
        let (_, scope, used_at) = scopes.iter_mut().find(|(own, ..)| own == sites)?;
        *used_at = Instant::now();
        Some(*scope)
    }
}

/// The inventory of a caller's tenant, with the caller's scope in it.
struct InventoryFor {
    principal: Principal,
    packs: Dated<Compiled>,
    units: Dated<Units>,
}

impl Recipe for InventoryFor {
    type Value = Inventory;
    const NAME: &str = "inventory";

    fn key(&self) -> String {
        self.principal.tenant.to_string()
    }

    fn inputs(&self) -> Option<Stamp> {
        Some(self.packs.stamp.and(Some(self.units.stamp)))
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        let configuration = writer::configuration(state, &self.principal.tenant);
        Version::of((self.packs.serial, state.apply_version(), configuration))
            .at(state.hash_key().hash_one((state.applied(), self.units.serial)))
    }

    fn serves(&self, inventory: &Inventory) -> bool {
        inventory.has_scope_of(&self.principal)
    }

    /// The writer reads the journal before the state, so it takes its own pin, and only for a long update.
    fn build(
        &self,
        api: &QueryApi,
        _: Pin<'_>,
        previous: Option<Arc<Inventory>>,
    ) -> Result<Arc<Inventory>, Error> {
        let (tenant, sites) = (&self.principal.tenant, self.principal.sites.clone());
        let foundation = (self.packs.serial, api.backend.state().apply_version());
        let mut scopes = Vec::new();
        if let Some(inventory) = previous {
            let mut writer = inventory.writer.lock();
            let is_fit = writer.foundation == foundation && !inventory.index.read().needs_rebuild();
            if let Some(changed) = writer.read_journal(api).filter(|_| is_fit) {
                writer.update(
                    api,
                    &inventory,
                    &self.units.value,
                    Some(changed),
                    sites.into_iter().collect(),
                );
                drop(writer);
                return Ok(inventory);
            }
            scopes.extend(inventory.scopes.lock().iter().map(|(sites, ..)| sites.clone()));
        }
        let key = api.backend.state().hash_key();
        let inventory = Arc::new(Inventory {
            index: RwLock::new(Index::new(key)),
            units: Mutex::default(),
            classes: Mutex::default(),
            scopes: Mutex::default(),
            revision: AtomicU64::default(),
            writer: Mutex::new(Writer::new(tenant, foundation, &self.packs.value)),
        });
        scopes.extend(sites);
        let mut writer = inventory.writer.lock();
        writer.read_journal(api);
        writer.update(api, &inventory, &self.units.value, None, scopes);
        drop(writer);
        Ok(inventory)
    }
}

impl QueryApi {
    /// The classes that listed units inherit from their models' other units.
    pub(crate) async fn model_classes(
        &self,
        requester: &Requester,
    ) -> Result<Arc<ModelClasses>, Error> {
        let inventory = self.inventory_of(&requester.principal, self.need(requester)).await?;
        Ok(Arc::clone(&inventory.read_by(requester).classes.lock()))
    }

    pub(crate) async fn inventory_of(
        &self,
        principal: &Principal,
        need: Need,
    ) -> Result<Dated<Inventory>, Error> {
        let packs = self.packs_of(&principal.tenant, need).await?;
        let units = self.listed_units_of(&principal.tenant, need).await?;
        self.derive(InventoryFor { principal: principal.clone(), packs, units }, need).await
    }
}
