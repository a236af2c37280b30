//! Caches each tenant's compiled packs.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::packs::StoredPack;

use super::reclassified;
use crate::classify::{ImportedPack, Knowledge, PackError};

/// The classifier's knowledge for each tenant.
#[derive(Debug, Default)]
pub struct Library {
    latest: Mutex<BTreeMap<TenantId, Arc<Compiled>>>,
    /// Held while compiling, so that concurrent callers share the result.
    compiling: Mutex<()>,
}

/// A stored pack and its compiled form. Another build may have accepted a pack that this one rejects.
type Entry = (Arc<StoredPack>, Result<Arc<ImportedPack>, PackError>);

/// One tenant's packs and the knowledge that they add up to.
#[derive(Debug)]
pub struct Compiled {
    pub packs: Vec<Entry>,
    pub knowledge: Knowledge,
}

impl Compiled {
    fn new(mut packs: Vec<Entry>) -> Self {
        let mut knowledge = Knowledge::built_in();
        for (_, result) in &mut packs {
            match result.clone().and_then(|pack| knowledge.clone().with(pack)) {
                Ok(more) => knowledge = more,
                Err(cause) => *result = Err(cause),
            }
        }
        Self { packs, knowledge }
    }

    /// The knowledge without one pack; `None` if there is no such pack.
    pub fn without(&self, name: &str) -> Option<Knowledge> {
        let others: Vec<_> =
            self.packs.iter().filter(|(row, _)| row.pack.name != name).cloned().collect();
        (others.len() < self.packs.len()).then(|| Self::new(others).knowledge)
    }
}

impl Library {
    fn cached(&self, tenant: &TenantId) -> Option<Arc<Compiled>> {
        self.latest.lock().get(tenant).cloned()
    }

    /// The tenants whose knowledge is cached.
    pub fn tenants(&self) -> Vec<TenantId> {
        self.latest.lock().keys().cloned().collect()
    }

    /// Compiles the packs that have changed. This can take seconds: do not hold the state's lock.
    pub fn compile(&self, tenant: &TenantId, rows: Vec<Arc<StoredPack>>) -> Arc<Compiled> {
        let _compiling = self.compiling.lock();
        let cached = self.cached(tenant);
        let known = || cached.iter().flat_map(|cached| &cached.packs);
        if let Some(cached) = &cached
            && known().map(|(row, _)| Arc::as_ptr(row)).eq(rows.iter().map(Arc::as_ptr))
        {
            return Arc::clone(cached);
        }
        let entries = rows.into_iter().map(|row| {
            let result = match known().find(|(old, _)| old.pack == row.pack) {
                Some((_, result)) => result.clone(),
                None => ImportedPack::compile(&row.pack.name, &row.pack.text).map(Arc::new),
            };
            (row, result)
        });
        let compiled = Arc::new(Compiled::new(entries.collect()));
        self.latest.lock().insert(tenant.clone(), Arc::clone(&compiled));
        compiled
    }

    /// Classifies a reader's copy of a device if its answers are for other facts: the leader has not
    /// answered yet, or the reader may not see every site. Compiles no pack.
    pub fn refresh<'a>(&self, device: Cow<'a, Device>) -> Cow<'a, Device> {
        if device.is_classified() {
            return device;
        }
        let cached = self.cached(&device.tenant);
        let knowledge = cached.map_or_else(Knowledge::built_in, |cached| cached.knowledge.clone());
        Cow::Owned(reclassified(&knowledge, device.into_owned()))
    }
}
