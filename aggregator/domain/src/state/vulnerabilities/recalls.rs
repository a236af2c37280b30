//! FDA device recalls.

use wardmesh_common::id::TenantId;

use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Recalls of all tenants.
pub(in crate::state) const RECALLS_MAX: usize = 131_072;

/// The recall of one product. Unknown values are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recall {
    pub id: String,
    pub firm: String,
    pub product: String,
    /// The affected lots, serial numbers or versions, as text.
    pub units: String,
    pub reason: String,
    pub action: String,
    pub status: String,
    /// `YYYY-MM-DD`.
    pub initiated_on: String,
    /// From 1, the most severe, to 3; 0 if unknown.
    pub class: u8,
}

record!(Recall { id, firm, product, units, reason, action, status, initiated_on, class });

impl Recall {
    /// Whether the firm is still correcting or removing the product.
    pub fn is_open(&self) -> bool {
        !["terminated", "completed"].iter().any(|closed| self.status.eq_ignore_ascii_case(closed))
    }

    /// openFDA's two endpoints each give some fields. An older export does not reopen a recall.
    fn completed_from(mut self, old: &Self) -> Self {
        let pairs = [
            (&mut self.units, &old.units),
            (&mut self.reason, &old.reason),
            (&mut self.action, &old.action),
            (&mut self.status, &old.status),
            (&mut self.initiated_on, &old.initiated_on),
        ];
        pairs
            .into_iter()
            .filter(|(new, _)| new.is_empty())
            .for_each(|(new, old)| new.clone_from(old));
        if self.class == 0 {
            self.class = old.class;
        }
        if self.is_open() && !old.is_open() {
            self.status.clone_from(&old.status);
        }
        self
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRecall {
    pub(crate) tenant: TenantId,
    pub recall: Recall,
}

record!(StoredRecall { tenant, recall });

impl Entity for StoredRecall {
    type Key = (TenantId, String);
    const KIND: u8 = 82;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.recall.id.clone())
    }
}

pub(in crate::state) const IMPORT: Handler<Vec<Recall>> = Handler {
    apply: |state, call, recalls| state.import_recalls(call.actor.tenant, recalls),
    audit: Some(|recalls| ("import", "recalls".to_owned(), format!("{} records", recalls.len()))),
    scope: |_| Scope::Tenant,
};

impl State {
    fn import_recalls(&mut self, tenant: &TenantId, recalls: &[Recall]) -> Receipt {
        let table = &mut self.tables.recalls;
        let key = |recall: &Recall| (tenant.clone(), recall.id.clone());
        if table.len() + recalls.iter().filter(|one| table.get(&key(one)).is_none()).count()
            > RECALLS_MAX
        {
            return Receipt::Refused(format!("the limit of {RECALLS_MAX} recalls is reached"));
        }
        for new in recalls {
            let recall =
                new.clone().completed_from(table.get(&key(new)).map_or(new, |old| &old.recall));
            table.insert(StoredRecall { tenant: tenant.clone(), recall });
        }
        Receipt::Accepted
    }
}
