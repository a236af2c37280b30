//! What makers and agencies published about the security of products, as it was imported.
//!
//! Read and normalised on the node that proposes it, so that every replica holds the same words; which devices are
//! meant follows from them and is not stored (`exposures`).

use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::descriptions::{Descriptions, StoredDescriptions};
use super::epss::ScoredYear;
use super::imports::Imports;
use super::kev::{EXPLOITED_MAX, Exploited};
use super::publications::{AdvisoryDetails, Details};
use super::recalls::StoredRecall;
use super::records::{self, StoredRecord};
use super::sboms::StoredSbom;
use crate::advisory;
use crate::state::State;
use crate::state::receipt::Receipt;
use crate::state::resources::documents::Document;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

/// Advisories of all tenants: CISA publishes some hundred a year, the largest makers some hundred each.
pub const ADVISORIES_MAX: usize = 32_768;

/// Bytes of one advisory in the log: the largest of CISA's has 20 KiB.
pub(crate) const NOTICE_BYTES_MAX: usize = 1024 * 1024;

/// Bytes of an advisory's id: publishers' longest have half of them.
pub const ID_BYTES_MAX: usize = 80;

/// Bytes that a product or vulnerability takes beside its text.
const FRAME_BYTES: usize = 32;

/// An advisory of a tenant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Advisory {
    /// Who imported it.
    pub tenant: TenantId,
    /// The leader's time when it came, or named other products or vulnerabilities than before.
    pub imported_at: Timestamp,
    /// The leader's time when one more of its vulnerabilities was listed as used in attacks, if any is.
    pub used_at: Option<Timestamp>,
    /// What it says.
    pub notice: Notice,
}

record!(Advisory { tenant, imported_at, used_at, notice });

/// What an advisory says, as far as it is matched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// Its publisher's name for it: `ICSMA-22-174-01`.
    pub id: String,
    /// What it is about, in one line.
    pub title: String,
    /// The vulnerabilities (CVE ids) that it is about, in order.
    pub cves: Vec<String>,
    /// The products that it is about.
    pub products: Vec<AdvisedProduct>,
}

record!(Notice { id, title, cves, products });

/// A product that is affected in some versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvisedProduct {
    /// Its maker as written; empty where nobody is named.
    pub vendor: String,
    /// Its name as written.
    pub name: String,
    /// Its versions as written.
    pub versions: String,
    /// They can be held against a device's: else only people know what is meant.
    pub understood: bool,
}

record!(AdvisedProduct { vendor, name, versions, understood });

/// Why something that was published cannot be held.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TooMuch {
    /// An advisory's id, or a catalogue's version, is no name.
    #[error("the advisory id has {0} bytes; it must have 1 to {ID_BYTES_MAX}")]
    Id(usize),
    /// An advisory says more than anybody has to read.
    #[error("{id} has {bytes} bytes of names and versions; the limit is {NOTICE_BYTES_MAX}")]
    Text {
        /// Which.
        id: String,
        /// How many it has.
        bytes: usize,
    },
    /// A catalogue has too many vulnerabilities, or what is none.
    #[error("the catalogue has {0} entries; the limit is {EXPLOITED_MAX} CVE ids")]
    Catalogue(usize),
}

impl Notice {
    /// Whether two notices name the same products and CVEs, however much of them was understood.
    fn has_scope_of(&self, other: &Self) -> bool {
        fn scope(one: &AdvisedProduct) -> [&String; 3] {
            [&one.vendor, &one.name, &one.versions]
        }
        self.cves == other.cves
            && self.products.iter().map(scope).eq(other.products.iter().map(scope))
    }

    pub(super) fn check(&self) -> Result<(), TooMuch> {
        let of = |one: &AdvisedProduct| {
            one.vendor.len() + one.name.len() + one.versions.len() + FRAME_BYTES
        };
        let products = self.products.iter().map(of).sum::<usize>();
        let cves = self.cves.iter().map(|cve| cve.len() + FRAME_BYTES).sum::<usize>();
        check(&self.id, self.title.len() + products + cves)
    }
}

fn check(id: &str, bytes: usize) -> Result<(), TooMuch> {
    if !(1..=ID_BYTES_MAX).contains(&id.len()) {
        return Err(TooMuch::Id(id.len()));
    }
    if bytes > NOTICE_BYTES_MAX {
        return Err(TooMuch::Text { id: id.to_owned(), bytes });
    }
    Ok(())
}

impl Entity for Advisory {
    type Key = (TenantId, String);
    const KIND: u8 = 8;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.notice.id.clone())
    }
}

impl State {
    /// Takes an advisory in place of the one with its id.
    pub(in crate::state) fn publish(&mut self, tenant: &TenantId, notice: &Notice) -> Receipt {
        let key = (tenant.clone(), notice.id.clone());
        let known = self.tables.advisories.get(&key);
        if known.is_some_and(|known| known.notice == *notice) {
            return Receipt::Accepted;
        }
        if let Err(why) = notice.check() {
            return Receipt::Refused(why.to_string());
        }
        if known.is_none() && self.tables.advisories.len() >= ADVISORIES_MAX {
            return Receipt::Refused(format!(
                "cannot import the advisory: the limit of {ADVISORIES_MAX} is reached"
            ));
        }
        let is_about = |known: &&Advisory| {
            (&known.notice.products, &known.notice.cves) == (&notice.products, &notice.cves)
                || !self.is_v1() && known.notice.has_scope_of(notice)
        };
        let imported_at = known.filter(is_about).map_or(self.core.at, |known| known.imported_at);
        let used_at = known.and_then(|known| known.used_at);
        let (tenant, notice) = (tenant.clone(), notice.clone());
        self.tables.advisories.insert(Advisory { tenant, imported_at, used_at, notice });
        self.tables.descriptions.remove([key.clone()]);
        self.tables.advisory_details.remove([key]);
        Receipt::Accepted
    }

    /// A tenant's advisories in the order of their ids, after one.
    pub fn advisories(
        &self,
        tenant: &TenantId,
        after: Option<&str>,
    ) -> impl Iterator<Item = &Advisory> {
        of(&self.tables.advisories, tenant, after)
    }

    /// One advisory.
    #[must_use]
    pub fn advisory(&self, tenant: &TenantId, id: &str) -> Option<&Advisory> {
        self.tables.advisories.get(&(tenant.clone(), id.to_owned()))
    }

    /// Another number whenever anything that was published is another.
    #[must_use]
    pub fn published_print(&self) -> u64 {
        let tables = &self.tables;
        let progress = [tables.watched.sum(), tables.feed_parts.sum(), tables.filtered_cves.sum()];
        progress.into_iter().fold(self.matching_print(), u64::wrapping_add)
    }

    /// Changes with the published data that decides matches. The progress of imports only decides coverage.
    pub fn matching_print(&self) -> u64 {
        let tables = &self.tables;
        let feeds = [
            tables.advisories.sum(),
            tables.advisory_details.sum(),
            tables.exploited.sum(),
            tables.scored.sum(),
            tables.descriptions.sum(),
            tables.records.sum(),
        ];
        // Packs extend the product catalogue.
        let products = [tables.sboms.sum(), tables.recalls.sum(), tables.packs.sum()];
        feeds.into_iter().chain(products).fold(0, u64::wrapping_add)
    }

    /// All that was published as it is now, at the cost of some references.
    #[must_use]
    pub fn published(&self) -> Published {
        Published {
            advisories: self.tables.advisories.clone(),
            exploited: self.tables.exploited.clone(),
            scored: self.tables.scored.clone(),
            details: self.tables.advisory_details.clone(),
            sboms: self.tables.sboms.clone(),
            recalls: self.tables.recalls.clone(),
            descriptions: self.tables.descriptions.clone(),
            records: self.tables.records.clone(),
            documents: self.tables.documents.clone(),
            imports: self.imports(&TenantId::default_tenant()),
            print: self.published_print(),
        }
    }
}

/// What was published to all tenants, as it was.
#[derive(Debug)]
pub struct Published {
    advisories: Table<Advisory>,
    exploited: Table<Exploited>,
    scored: Table<ScoredYear>,
    details: Table<AdvisoryDetails>,
    sboms: Table<StoredSbom>,
    recalls: Table<StoredRecall>,
    descriptions: Table<StoredDescriptions>,
    records: Table<StoredRecord>,
    documents: Table<Document>,
    imports: Imports,
    print: u64,
}

/// A tenant's rows in key order.
fn shared<E: Entity<Key = (TenantId, String)>>(table: &Table<E>, tenant: &TenantId) -> Vec<Arc<E>> {
    let rows = table.shared((Bound::Included((tenant.clone(), String::new())), Bound::Unbounded));
    rows.take_while(|row| row.key().0 == *tenant).collect()
}

impl Published {
    /// As [`State::published_print`].
    #[must_use]
    pub fn print(&self) -> u64 {
        self.print
    }

    pub fn details(&self, tenant: &TenantId, id: &str) -> Option<&Details> {
        self.details.get(&(tenant.clone(), id.to_owned())).map(|row| &row.details)
    }

    pub fn descriptions(&self, tenant: &TenantId, id: &str) -> Option<&Descriptions> {
        self.descriptions.get(&(tenant.clone(), id.to_owned())).map(|row| &row.descriptions)
    }

    pub fn records(&self, tenant: &TenantId) -> Vec<Arc<StoredRecord>> {
        records::of_tenant(&self.records, tenant)
    }

    /// A tenant's documents of a kind that never expires, in key order.
    pub fn documents(&self, tenant: &TenantId, kind: &str) -> impl Iterator<Item = &Document> {
        let from = Bound::Included((tenant.clone(), kind.to_owned(), String::new()));
        let rows = self.documents.range((from, Bound::Unbounded));
        rows.take_while(move |row| row.tenant == *tenant && row.kind == kind)
    }

    pub fn imports(&self, tenant: &TenantId) -> Imports {
        self.imports.for_tenant(tenant)
    }

    pub fn sboms(&self, tenant: &TenantId) -> Vec<Arc<StoredSbom>> {
        shared(&self.sboms, tenant)
    }

    pub fn recalls(&self, tenant: &TenantId) -> Vec<Arc<StoredRecall>> {
        shared(&self.recalls, tenant)
    }

    /// A tenant's advisories in the order of their ids.
    pub fn advisories(&self, tenant: &TenantId) -> impl Iterator<Item = &Advisory> {
        of(&self.advisories, tenant, None)
    }

    /// How likely a vulnerability (CVE id) is to be used in an attack within a month, in parts per million; `None` where
    /// no list was imported that has it.
    #[must_use]
    pub fn likelihood(&self, tenant: &TenantId, id: &str) -> Option<u32> {
        let (year, number) = advisory::cve(id)?;
        self.scored.get(&(tenant.clone(), year))?.of(number)
    }

    /// The vulnerabilities that are used in attacks.
    pub fn exploited(&self, tenant: &TenantId) -> impl Iterator<Item = &str> {
        let cves = self.exploited.get(tenant).into_iter().flat_map(|known| &known.cves);
        cves.map(String::as_str)
    }
}

/// A tenant's advisories in the order of their ids, after one.
pub(in crate::state) fn of<'a>(
    advisories: &'a Table<Advisory>,
    tenant: &TenantId,
    after: Option<&str>,
) -> impl Iterator<Item = &'a Advisory> + use<'a> {
    let from = (tenant.clone(), after.unwrap_or_default().to_owned());
    let from = if after.is_some() { Bound::Excluded(from) } else { Bound::Included(from) };
    let (rows, tenant) = (advisories.range((from, Bound::Unbounded)), tenant.clone());
    rows.take_while(move |advisory| advisory.tenant == tenant)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::state::command::Action;
    use crate::state::testkit::Fleet;

    fn notice(id: &str, product: &str) -> Notice {
        let product = AdvisedProduct {
            vendor: "OFFIS".into(),
            name: product.into(),
            versions: "<3.6.7".into(),
            understood: true,
        };
        let (title, cves) = ("a parser".to_owned(), vec!["CVE-2022-2119".to_owned()]);
        Notice { id: id.to_owned(), title, cves, products: vec![product] }
    }

    #[test]
    fn what_is_published_is_agreed_on_and_survives_a_snapshot() {
        let mut fleet = Fleet::at(&["east"]);
        let tenant: TenantId = "default".parse().unwrap();
        let publish = |notice| Action::Publish { tenant: "default".parse().unwrap(), notice };
        let empty = fleet.state.published_print();
        assert_eq!(fleet.apply(publish(notice("B", "DCMTK"))).receipt, Receipt::Accepted);
        fleet.apply(publish(notice("A", "DCMTK")));
        let (print, before) = (fleet.state.published_print(), fleet.state.digest().value);
        assert_ne!(print, empty);
        fleet.apply(publish(notice("A", "DCMTK")));
        assert_eq!(fleet.state.digest().value, before, "the same again changes nothing");
        fleet.apply(publish(notice("A", "DCMTK tools")));
        assert_ne!(fleet.state.published_print(), print);
        let cves = vec!["CVE-2017-0144".to_owned()];
        let list = Action::ListExploited { tenant: tenant.clone(), version: "1".into(), cves };
        fleet.apply(list);
        let other: TenantId = "elsewhere".parse().unwrap();
        assert!(
            fleet.state.advisory(&other, "A").is_none() && fleet.state.exploited(&other).is_none()
        );
        let mut bytes = Vec::new();
        fleet.state.write(&mut bytes).unwrap();
        let copy = State::read(&mut bytes.as_slice()).unwrap();
        let ids: Vec<_> =
            copy.advisories(&tenant, None).map(|one| one.notice.id.as_str()).collect();
        assert_eq!(ids, ["A", "B"]);
        assert_eq!(copy.advisories(&tenant, Some("A")).count(), 1);
        assert_eq!(copy.exploited(&tenant), fleet.state.exploited(&tenant));
        assert_eq!(copy.published_print(), fleet.state.published_print());
        let mut long = notice("C", "DCMTK");
        long.title = "x".repeat(NOTICE_BYTES_MAX);
        assert!(matches!(fleet.apply(publish(long)).receipt, Receipt::Refused(_)));
        let unnamed = notice("", "DCMTK");
        assert!(matches!(fleet.apply(publish(unnamed)).receipt, Receipt::Refused(_)));
        let cves = vec![String::new(); EXPLOITED_MAX + 1];
        assert_eq!(Exploited::check("7", &cves), Err(TooMuch::Catalogue(EXPLOITED_MAX + 1)));
    }
}
