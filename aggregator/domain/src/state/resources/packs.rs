//! Imported fingerprint packs, stored as text. `apply` never interprets them.

use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::clipped;

/// The size limit of one pack. recog's largest file has 500 KiB.
pub const PACK_BYTES_MAX: usize = 1024 * 1024;

/// The number of packs that a tenant can import. recog has 50 files.
pub const PACKS_MAX: usize = 64;

/// The packs of all tenants.
const ROWS_MAX: usize = 4 * PACKS_MAX;

const NAME_LENGTH_MAX: usize = 80;

/// A pack to import. It replaces a pack of the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pack {
    /// Its name within the tenant.
    pub name: String,
    /// TOML or recog's XML.
    pub text: String,
}

record!(Pack { name, text });

impl Pack {
    /// Checks a pack's name and size, but not its content.
    ///
    /// # Errors
    /// The limit that it breaks.
    pub fn new(name: String, text: String) -> Result<Self, String> {
        let pack = Self { name, text };
        pack.check().map(|()| pack)
    }

    fn check(&self) -> Result<(), String> {
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
        if self.name.len() > NAME_LENGTH_MAX
            || !self.name.starts_with(char::is_alphanumeric)
            || !self.name.chars().all(is_plain)
        {
            return Err(format!(
                "a pack name has 1 to {NAME_LENGTH_MAX} ASCII letters, digits, '-', '_' or '.', and starts with a letter or digit"
            ));
        }
        match self.text.len() {
            ..=PACK_BYTES_MAX => Ok(()),
            length => Err(format!(
                "the pack has {length} bytes and the limit is {PACK_BYTES_MAX}: split it"
            )),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredPack {
    pub tenant: TenantId,
    pub pack: Pack,
    pub by: String,
    pub at: Timestamp,
}

record!(StoredPack { tenant, pack, by, at });

impl Entity for StoredPack {
    type Key = (TenantId, String);
    const KIND: u8 = 50;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.pack.name.clone())
    }
}

impl Removable for StoredPack {}

pub(in crate::state) const IMPORT: Handler<Pack> = Handler {
    apply: State::import_pack,
    audit: Some(|pack| ("pack", pack.name.clone(), format!("imported, {} bytes", pack.text.len()))),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE: Handler<String> = Handler {
    apply: |state, call, name| match state
        .tables
        .packs
        .remove([(call.actor.tenant.clone(), name.clone())])
    {
        0 => Receipt::NotFound,
        _ => Receipt::Accepted,
    },
    audit: Some(|name| ("pack", name.clone(), "removed".to_owned())),
    scope: |_| Scope::Tenant,
};

impl State {
    fn import_pack(&mut self, call: &mut Call<'_>, pack: &Pack) -> Receipt {
        if let Err(reason) = pack.check() {
            return Receipt::Refused(reason);
        }
        let (tenant, by) = (call.actor.tenant.clone(), clipped(call.actor.by).to_owned());
        let row = StoredPack { tenant, pack: pack.clone(), by, at: call.entry.at };
        let is_full =
            self.packs(&row.tenant).len() >= PACKS_MAX || self.tables.packs.len() >= ROWS_MAX;
        if is_full && self.tables.packs.get(&row.key()).is_none() {
            return Receipt::Refused(format!(
                "a tenant holds at most {PACKS_MAX} packs and a cluster {ROWS_MAX}: remove one first"
            ));
        }
        self.tables.packs.insert(row);
        Receipt::Accepted
    }

    /// A tenant's packs, sorted by name.
    pub fn packs(&self, tenant: &TenantId) -> Vec<Arc<StoredPack>> {
        let from = Bound::Included((tenant.clone(), String::new()));
        let rows = self.tables.packs.shared((from, Bound::Unbounded));
        rows.take_while(|row| row.tenant == *tenant).collect()
    }

    /// A hash of all packs; `None` under apply version 1, which classifies inside `apply`.
    pub fn packs_hash(&self) -> Option<u64> {
        (!self.is_v1()).then(|| self.tables.packs.settled_sum())
    }
}
