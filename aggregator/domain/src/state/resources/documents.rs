//! The document table: one table and one intent for all resources that ingest does not read.
//!
//! `apply` checks revisions, sites and limits, and never interprets a body. A node therefore stores, replicates and
//! backs up kinds that it does not know. The typed kinds are in [`crate::documents`].

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Bound;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::Actor;
use crate::state::actor::Note;
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

mod usage;

use usage::Totals;
pub(in crate::state) use usage::Usage;

/// Changes in one batch.
pub const CHANGES_MAX: usize = 1_024;

/// Bytes of a kind's name or of a key.
pub const NAME_BYTES_MAX: usize = 256;

/// Bytes of one body, well below the size of a snapshot row.
pub const BODY_BYTES_MAX: usize = 1 << 20;

/// Sites of one document.
pub const SITES_MAX: usize = 1_024;

/// A tenant's documents.
pub(crate) const DOCUMENTS_MAX: usize = if cfg!(test) { 16 } else { 65_536 };

/// A tenant's documents of one kind, so that no kind crowds out the others.
pub(crate) const DOCUMENTS_OF_KIND_MAX: usize = DOCUMENTS_MAX / 2;

/// Bytes of a tenant's bodies, which every node keeps in memory.
pub const BYTES_MAX: usize = if cfg!(test) { 4 << 20 } else { 256 << 20 };

/// The revision of a document that does not exist.
pub const ABSENT: u64 = 0;

/// The part of a document that its author writes.
#[derive(Clone, PartialEq, Eq)]
pub struct Content {
    /// A caller needs all of these to read or change it. An empty list means every site.
    pub sites: Vec<SiteId>,
    /// From this time on, the document does not exist.
    pub expires_at: Option<Timestamp>,
    /// The version of the body's encoding.
    pub version: u16,
    /// The encoded value, which may hold secrets.
    pub body: Vec<u8>,
}

record!(Content { sites, expires_at, version, body });

/// Omits the body.
impl fmt::Debug for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Content({} bytes of version {})", self.body.len(), self.version)
    }
}

/// A stored document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Document {
    /// Its owner.
    pub tenant: TenantId,
    /// The name of its kind.
    pub kind: String,
    /// Unique within the tenant and kind.
    pub key: String,
    /// The log index of its latest change, so a deleted document's revision never returns.
    pub revision: u64,
    /// Its sites, expiry and body.
    pub content: Content,
}

record!(Document { tenant, kind, key, revision, content });

type Key = (TenantId, String, String);

impl Entity for Document {
    type Key = Key;
    const KIND: u8 = 200;

    fn key(&self) -> Key {
        (self.tenant.clone(), self.kind.clone(), self.key.clone())
    }
}

impl Removable for Document {}

impl Scoped for Document {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        &self.content.sites
    }
}

/// A put or a delete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The name of the document's kind.
    pub kind: String,
    /// The document's key. It appears in the audit log, so it must not be a secret.
    pub key: String,
    /// The revision that the document must have, or [`ABSENT`]. `None` accepts any.
    pub expected: Option<u64>,
    /// `None` deletes the document.
    pub content: Option<Content>,
}

record!(Change { kind, key, expected, content });

/// Changes that are applied together or not at all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The author's sites; `None` for all. A document must be within them before and after its change.
    pub scope: Option<Vec<SiteId>>,
    /// At most one for each document.
    pub changes: Vec<Change>,
    /// The audit entry; `None` for the cluster's own bookkeeping, such as the time of a session's latest use.
    pub entry: Option<Note>,
}

record!(Batch { scope, changes, entry });

impl Batch {
    /// The cluster's own changes, which have no scope and no audit entry.
    #[must_use]
    pub const fn bookkeeping(changes: Vec<Change>) -> Self {
        Self { scope: None, changes, entry: None }
    }
}

pub(in crate::state) const WRITE: Handler<Batch> = Handler {
    apply: |state, call, batch| {
        let receipt = state.write_documents(call, batch);
        if let (Receipt::Updated { .. }, Some(Note { what, about, detail })) =
            (&receipt, &batch.entry)
        {
            let Actor { tenant, by, reason } = call.actor;
            state.append_audit(
                call.entry.at,
                (tenant, by, reason),
                (what, about.clone(), detail.clone()),
            );
        }
        receipt
    },
    audit: None,
    scope: |batch| batch.scope.clone().map_or(Scope::Tenant, Scope::Sites),
};

impl Batch {
    /// A batch whose audit entry lists its keys.
    pub fn new(scope: Option<Vec<SiteId>>, changes: Vec<Change>) -> Self {
        let kinds: BTreeSet<_> = changes.iter().map(|change| change.kind.as_str()).collect();
        let each = changes.iter().map(|Change { kind, key, content, .. }| {
            format!("{} {kind}/{key}", if content.is_some() { "put" } else { "delete" })
        });
        let entry = Note {
            what: "document".to_owned(),
            about: Vec::from_iter(kinds).join(", "),
            detail: format!("{} in all: {}", changes.len(), Vec::from_iter(each).join("; ")),
        };
        Self { scope, changes, entry: Some(entry) }
    }

    /// Checks the limits that need no state.
    fn check_form(&self) -> Result<(), String> {
        let count = self.changes.len();
        if !(1..=CHANGES_MAX).contains(&count) {
            return Err(format!("a batch must have 1 to {CHANGES_MAX} changes, not {count}"));
        }
        let mut changed = BTreeSet::new();
        for Change { kind, key, content, .. } in &self.changes {
            let is_name = |name: &String| {
                (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
            };
            if !is_name(kind) || !is_name(key) {
                return Err(format!(
                    "a document's kind and key must each be one line of 1 to {NAME_BYTES_MAX} bytes"
                ));
            }
            if !changed.insert((kind, key)) {
                return Err(format!("the batch changes {kind} '{key}' twice"));
            }
            let Some(Content { sites, body, .. }) = content else { continue };
            if body.len() > BODY_BYTES_MAX {
                let bytes = body.len();
                return Err(format!(
                    "{kind} '{key}' has {bytes} bytes: the limit is {BODY_BYTES_MAX}"
                ));
            }
            if sites.len() > SITES_MAX {
                let count = sites.len();
                return Err(format!("{kind} '{key}' has {count} sites: the limit is {SITES_MAX}"));
            }
        }
        Ok(())
    }

    fn covers(&self, Content { sites, .. }: &Content) -> bool {
        let is_within = |own: &Vec<SiteId>| sites.iter().all(|site| own.contains(site));
        self.scope.as_ref().is_none_or(|own| !sites.is_empty() && is_within(own))
    }
}

impl State {
    /// A tenant's documents of one kind in key order, without expired ones.
    pub fn documents(&self, tenant: &TenantId, kind: &str) -> impl Iterator<Item = &Document> {
        let from = Bound::Included((tenant.clone(), kind.to_owned(), String::new()));
        let rows = self.tables.documents.range((from, Bound::Unbounded));
        let rows = rows.take_while(move |row| row.tenant == *tenant && row.kind == kind);
        rows.filter(|row| !self.has_expired(row))
    }

    /// Changes with a tenant's documents of one kind. It reads each of them.
    pub fn documents_print(&self, tenant: &TenantId, kind: &str) -> (usize, u64) {
        let rows = self.documents(tenant, kind);
        rows.fold((0, 0), |(count, latest), row| (count + 1, latest.max(row.revision)))
    }

    /// One document, unless it has expired.
    pub fn document(&self, tenant: &TenantId, kind: &str, key: &str) -> Option<&Document> {
        let row = self.tables.documents.get(&(tenant.clone(), kind.to_owned(), key.to_owned()));
        row.filter(|row| !self.has_expired(row))
    }

    fn has_expired(&self, row: &Document) -> bool {
        row.content.expires_at.is_some_and(|at| at <= self.core.at)
    }

    fn write_documents(&mut self, call: &Call<'_>, batch: &Batch) -> Receipt {
        let (tenant, revision) = (call.actor.tenant, call.entry.index);
        let checked = batch.check_form().map_err(Receipt::Refused);
        if let Err(refusal) = checked.and_then(|()| self.check_targets(tenant, batch)) {
            return refusal;
        }
        let key_of = |one: &Change| (tenant.clone(), one.kind.clone(), one.key.clone());
        let expired = self.document_usage.expired(tenant, self.times().earlier());
        let outgoing: BTreeSet<_> =
            expired.iter().cloned().chain(batch.changes.iter().map(key_of)).collect();
        if let Err(refusal) = self.check_room(tenant, &outgoing, batch) {
            return Receipt::Refused(refusal);
        }
        for row in outgoing.iter().filter_map(|key| self.tables.documents.get(key)) {
            self.document_usage.remove(row);
        }
        let deleted = batch.changes.iter().filter(|change| change.content.is_none()).map(key_of);
        self.tables.documents.remove(expired.into_iter().chain(deleted));
        for Change { kind, key, content, .. } in batch.changes.iter().cloned() {
            if let Some(content) = content {
                let row = Document { tenant: tenant.clone(), kind, key, revision, content };
                self.document_usage.add(&row);
                self.tables.documents.insert(row);
            }
        }
        Receipt::Updated { revision }
    }

    /// Checks sites and revisions. A document outside the author's scope is answered like a missing one.
    fn check_targets(&self, tenant: &TenantId, batch: &Batch) -> Result<(), Receipt> {
        for Change { kind, key, expected, content } in &batch.changes {
            let stored = self.document(tenant, kind, key);
            let contents = || stored.map(|row| &row.content).into_iter().chain(content);
            let mut sites = content.iter().flat_map(|content| &content.sites);
            if contents().next().is_none()
                || !contents().all(|content| batch.covers(content))
                || sites.any(|site| self.site(tenant, site).is_none())
            {
                return Err(Receipt::NotFound);
            }
            let revision = stored.map_or(ABSENT, |row| row.revision);
            if expected.is_some_and(|expected| expected != revision) {
                return Err(Receipt::Stale { revision });
            }
        }
        Ok(())
    }

    /// Checks that the tenant is within its limits after the batch, which replaces or removes the `outgoing` rows.
    fn check_room(
        &self,
        tenant: &TenantId,
        outgoing: &BTreeSet<Key>,
        batch: &Batch,
    ) -> Result<(), String> {
        let mut totals = self.document_usage.totals(tenant);
        for row in outgoing.iter().filter_map(|key| self.tables.documents.get(key)) {
            totals.remove(&row.kind, &row.content);
        }
        for Change { kind, content, .. } in &batch.changes {
            content.iter().for_each(|content| totals.add(kind, content));
        }
        let Totals { counts, bytes } = totals;
        if let Some((kind, _)) = counts.iter().find(|(_, count)| **count > DOCUMENTS_OF_KIND_MAX) {
            return Err(format!(
                "the limit of {DOCUMENTS_OF_KIND_MAX} documents of kind {kind} is reached: delete some"
            ));
        }
        if counts.values().sum::<usize>() > DOCUMENTS_MAX {
            return Err(format!("the limit of {DOCUMENTS_MAX} documents is reached: delete some"));
        }
        if bytes > BYTES_MAX {
            return Err(format!(
                "the limit of {BYTES_MAX} bytes of documents is reached: delete some"
            ));
        }
        Ok(())
    }
}
