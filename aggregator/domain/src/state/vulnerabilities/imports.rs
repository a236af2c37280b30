//! What the bulk imports of CVE records have covered. Since apply version 3.
//!
//! An import keeps only the records about products on the watch list. Each product has the generation in which it joined
//! the list, and each imported file the generation that filtered it. A product that is newer than a file was not assessed.

use std::ops::Bound;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::advisories::ID_BYTES_MAX;
use super::feeds::Feed;
use crate::advisory;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

/// Watched products of all tenants.
pub(crate) const WATCHED_MAX: usize = 524_288;

/// Bytes of a watched product's key.
pub const KEY_BYTES_MAX: usize = 8_192;

/// Imported files and years of CVE IDs, each of all tenants.
const PARTS_MAX: usize = 16_384;

/// Filtered-out CVEs of one year. There were 48,000 CVEs in 2025.
const FILTERED_MAX: usize = 524_288;

#[derive(Clone, Debug)]
pub(in crate::state) struct Watched {
    tenant: TenantId,
    key: String,
    generation: u32,
}

record!(Watched { tenant, key, generation });

impl Entity for Watched {
    type Key = (TenantId, String);
    const KIND: u8 = 85;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.key.clone())
    }
}

/// One file of a feed that was imported in full.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    pub feed: Feed,
    /// A year of NVD, an ecosystem of OSV, or another name for any other file.
    pub name: String,
    /// The generation of the watch list that filtered it.
    pub generation: u32,
    /// The time up to which it has the publisher's changes.
    pub as_of: Timestamp,
}

record!(Part { feed, name, generation, as_of });

/// The result of importing one file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartImport {
    pub part: Part,
    /// The year and number of each CVE that was left out.
    pub filtered_out: Vec<(u16, u32)>,
}

record!(PartImport { part, filtered_out });

#[derive(Clone, Debug)]
pub(in crate::state) struct StoredPart {
    tenant: TenantId,
    part: Part,
}

record!(StoredPart { tenant, part });

impl Entity for StoredPart {
    type Key = (TenantId, Feed, String);
    const KIND: u8 = 86;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.part.feed, self.part.name.clone())
    }
}

/// The CVEs of one year that an import has left out.
#[derive(Clone, Debug)]
pub(in crate::state) struct FilteredYear {
    tenant: TenantId,
    year: u16,
    /// Sorted.
    numbers: Vec<u32>,
}

record!(FilteredYear { tenant, year, numbers });

impl Entity for FilteredYear {
    type Key = (TenantId, u16);
    const KIND: u8 = 87;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.year)
    }
}

/// A snapshot of one tenant's watch list and imported files.
#[derive(Clone, Debug)]
pub struct Imports {
    tenant: TenantId,
    watched: Table<Watched>,
    parts: Table<StoredPart>,
    filtered: Table<FilteredYear>,
}

impl Imports {
    /// The watched products, each with its generation.
    pub fn watched(&self) -> impl Iterator<Item = (&str, u32)> {
        let from = Bound::Included((self.tenant.clone(), String::new()));
        let rows = self.watched.range((from, Bound::Unbounded));
        rows.take_while(|row| row.tenant == self.tenant).map(|row| (&*row.key, row.generation))
    }

    /// Changes with the watch list.
    pub fn watched_print(&self) -> u64 {
        self.watched.sum()
    }

    pub fn generation_of(&self, key: &str) -> Option<u32> {
        self.watched.get(&(self.tenant.clone(), key.to_owned())).map(|row| row.generation)
    }

    pub fn parts(&self, feed: Feed) -> impl Iterator<Item = &Part> {
        let from = Bound::Included((self.tenant.clone(), feed, String::new()));
        let rows = self.parts.range((from, Bound::Unbounded));
        rows.take_while(move |row| row.tenant == self.tenant && row.part.feed == feed)
            .map(|row| &row.part)
    }

    /// Whether an import has ever left a CVE out.
    pub fn was_filtered_out(&self, cve: &str) -> bool {
        advisory::cve(cve).is_some_and(|(year, number)| {
            let row = self.filtered.get(&(self.tenant.clone(), year));
            row.is_some_and(|row| row.numbers.binary_search(&number).is_ok())
        })
    }

    pub(super) fn for_tenant(&self, tenant: &TenantId) -> Self {
        Self { tenant: tenant.clone(), ..self.clone() }
    }
}

pub(in crate::state) const WATCH: Handler<Vec<String>> = Handler {
    apply: |state, call, keys| state.watch_products(call.actor.tenant, keys),
    audit: None,
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const RECORD: Handler<PartImport> = Handler {
    apply: |state, call, import| state.record_part(call.actor.tenant, import),
    audit: Some(|PartImport { part, filtered_out }| {
        let detail = format!("{}: {} CVEs filtered out", part.name, filtered_out.len());
        ("update", format!("feed {}", part.feed), detail)
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    pub fn imports(&self, tenant: &TenantId) -> Imports {
        Imports {
            tenant: tenant.clone(),
            watched: self.tables.watched.clone(),
            parts: self.tables.feed_parts.clone(),
            filtered: self.tables.filtered_cves.clone(),
        }
    }

    fn watch_products(&mut self, tenant: &TenantId, keys: &[String]) -> Receipt {
        let table = &mut self.tables.watched;
        if keys.iter().any(|key| key.len() > KEY_BYTES_MAX)
            || table.len() + keys.len() > WATCHED_MAX
        {
            return Receipt::Refused(format!(
                "the watch list is limited to {WATCHED_MAX} products of {KEY_BYTES_MAX} bytes"
            ));
        }
        let own = table.in_row_order().filter(|row| row.tenant == *tenant);
        let generation = own.map(|row| row.generation).max().unwrap_or(0).saturating_add(1);
        for key in keys {
            let row = Watched { tenant: tenant.clone(), key: key.clone(), generation };
            if table.get(&row.key()).is_none() {
                table.insert(row);
            }
        }
        Receipt::Accepted
    }

    fn record_part(&mut self, tenant: &TenantId, import: &PartImport) -> Receipt {
        let mut filtered = import.filtered_out.clone();
        filtered.sort_unstable();
        let mut years = Vec::new();
        for cves in filtered.chunk_by(|a, b| a.0 == b.0) {
            let (year, new) = (cves[0].0, cves.iter().map(|cve| cve.1));
            let old = self.tables.filtered_cves.get(&(tenant.clone(), year));
            let old = old.into_iter().flat_map(|row| row.numbers.iter().copied());
            let mut numbers: Vec<u32> = old.chain(new).collect();
            numbers.sort_unstable();
            numbers.dedup();
            years.push(FilteredYear { tenant: tenant.clone(), year, numbers });
        }
        let rows = self.tables.feed_parts.len().max(self.tables.filtered_cves.len() + years.len());
        if rows >= PARTS_MAX
            || import.part.name.len() > ID_BYTES_MAX
            || years.iter().any(|year| year.numbers.len() > FILTERED_MAX)
        {
            return Receipt::Refused(format!(
                "a feed is limited to {PARTS_MAX} files with names of {ID_BYTES_MAX} bytes, and {FILTERED_MAX} CVEs a year"
            ));
        }
        years.into_iter().for_each(|year| _ = self.tables.filtered_cves.insert(year));
        let mut row = StoredPart { tenant: tenant.clone(), part: import.part.clone() };
        row.part.as_of = row.part.as_of.min(self.core.at);
        // An older file takes no record away.
        if let Some(old) = self.tables.feed_parts.get(&row.key())
            && old.part.generation >= row.part.generation
        {
            row.part.generation = old.part.generation;
            row.part.as_of = row.part.as_of.max(old.part.as_of);
        }
        self.tables.feed_parts.insert(row);
        Receipt::Accepted
    }
}
