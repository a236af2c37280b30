//! The totals and expiry times of the stored documents, so that a write reads only the rows that it changes.
//!
//! They follow from the table, and are no part of snapshots or the digest.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::{Content, Document, Key};
use crate::state::storage::order::Order;
use crate::state::storage::pages::Slot;
use crate::state::storage::table::Entity;

/// One tenant's rows, expired ones included.
#[derive(Clone, Debug, Default)]
pub(super) struct Totals {
    /// By kind.
    pub(super) counts: BTreeMap<String, usize>,
    /// Of all bodies.
    pub(super) bytes: usize,
}

impl Totals {
    pub(super) fn add(&mut self, kind: &str, content: &Content) {
        *self.counts.entry(kind.to_owned()).or_default() += 1;
        self.bytes += content.body.len();
    }

    pub(super) fn remove(&mut self, kind: &str, content: &Content) {
        match self.counts.get_mut(kind) {
            Some(count @ 2..) => *count -= 1,
            _ => drop(self.counts.remove(kind)),
        }
        self.bytes = self.bytes.saturating_sub(content.body.len());
    }
}

/// Cheap to clone, like the table.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct Usage {
    totals: Arc<BTreeMap<TenantId, Totals>>,
    /// A set: the slots mean nothing.
    expiries: Order<Expiry>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Expiry {
    tenant: TenantId,
    at: Timestamp,
    /// `None` sorts before every document.
    document: Option<Key>,
}

impl Expiry {
    fn of(row: &Document) -> Option<Self> {
        let at = row.content.expires_at?;
        Some(Self { tenant: row.tenant.clone(), at, document: Some(row.key()) })
    }
}

impl Usage {
    pub(in crate::state) fn add(&mut self, row: &Document) {
        self.totals_mut(&row.tenant).add(&row.kind, &row.content);
        if let Some(expiry) = Expiry::of(row) {
            self.expiries.insert(expiry, Slot::default());
        }
    }

    pub(super) fn remove(&mut self, row: &Document) {
        self.totals_mut(&row.tenant).remove(&row.kind, &row.content);
        if let Some(expiry) = Expiry::of(row) {
            self.expiries.remove(&expiry);
        }
    }

    pub(super) fn totals(&self, tenant: &TenantId) -> Totals {
        self.totals.get(tenant).cloned().unwrap_or_default()
    }

    /// A tenant's documents that have expired and are still stored.
    pub(super) fn expired(&self, tenant: &TenantId, now: Timestamp) -> Vec<Key> {
        let first = Expiry { tenant: tenant.clone(), at: Timestamp::EPOCH, document: None };
        let all = self.expiries.range((Bound::Included(first), Bound::Unbounded));
        let due = all.take_while(|(one, _)| one.tenant == *tenant && one.at <= now);
        due.filter_map(|(one, _)| one.document.clone()).collect()
    }

    fn totals_mut(&mut self, tenant: &TenantId) -> &mut Totals {
        Arc::make_mut(&mut self.totals).entry(tenant.clone()).or_default()
    }
}
