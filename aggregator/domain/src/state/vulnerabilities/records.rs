//! Vulnerability records of NVD, the CVE List and OSV, in one compact form. Since apply version 3.

use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::advisories::ID_BYTES_MAX;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, size_of_record, words};
use crate::state::storage::table::{Entity, Table};

/// Records of all tenants.
pub const RECORDS_MAX: usize = if cfg!(test) { 4 } else { 262_144 };

/// The encoded size of one record. NVD's largest, with 4,900 Cisco releases, needs 150 KiB.
const RECORD_BYTES_MAX: usize = 2 << 20;

const EXPLOITED: &str = "note:exploited";
const LINK: &str = "note:link";

/// The database that a record comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    Nvd,
    CveList,
    Osv,
}

words!(Origin { Nvd => "NVD", CveList => "CVE List", Osv => "OSV" });

/// One vulnerability, or one update that fixes several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CveRecord {
    pub id: String,
    pub origin: Origin,
    pub published: Option<Timestamp>,
    pub modified: Option<Timestamp>,
    /// Rejected or withdrawn. Such a record has no configurations.
    pub is_withdrawn: bool,
    /// Sorted.
    pub cves: Vec<String>,
    pub summary: String,
    /// The CVSS base score in tenths, and the vector.
    pub cvss: Option<(u8, String)>,
    pub configurations: Vec<Configuration>,
}

record!(CveRecord {
    id,
    origin,
    published,
    modified,
    is_withdrawn,
    cves,
    summary,
    cvss,
    configurations
});

/// Vulnerable products, and the platforms of which they need one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Configuration {
    pub products: Vec<Product>,
    /// Empty for any platform.
    pub platforms: Vec<Product>,
}

record!(Configuration { products, platforms });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Product {
    /// `cpe:VENDOR:PRODUCT`, a package URL without a version, or `name:VENDOR:PRODUCT`.
    pub key: Box<str>,
    pub kind: ProductKind,
    /// A distribution's release, or the software that a CPE name targets. Empty for all.
    pub scope: Box<str>,
    pub spans: Vec<Span>,
}

record!(Product { key, kind, scope, spans });

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProductKind {
    Application,
    OperatingSystem,
    Hardware,
    Package,
    /// Named by a CVE numbering authority, which does not state the kind.
    Unstated,
}

words!(ProductKind {
    Application => "application",
    OperatingSystem => "operating_system",
    Hardware => "hardware",
    Package => "package",
    Unstated => "unstated",
});

/// Some versions of a product. An empty bound is open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub form: Form,
    pub from: Box<str>,
    pub to: Box<str>,
    /// These versions are an exception to the other spans.
    pub is_unaffected: bool,
}

record!(Span { form, from, to, is_unaffected });

/// The meaning of a span's bounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// `from` is one version, and `to` its update or service pack.
    Exact,
    /// `from` is a range in words.
    Text,
    FromBefore,
    FromThrough,
    AfterBefore,
    AfterThrough,
}

words!(Form {
    Exact => "exact",
    Text => "text",
    FromBefore => "from_before",
    FromThrough => "from_through",
    AfterBefore => "after_before",
    AfterThrough => "after_through",
});

impl CveRecord {
    /// The encoded size, or the reason that the record cannot be stored.
    pub fn check(&self) -> Result<usize, String> {
        let is_id = |id: &String| (1..=ID_BYTES_MAX).contains(&id.len());
        if !is_id(&self.id) || !self.cves.iter().all(is_id) {
            return Err(format!("a record's ID must have 1 to {ID_BYTES_MAX} bytes"));
        }
        match size_of_record(self) {
            bytes @ ..=RECORD_BYTES_MAX => Ok(bytes),
            bytes => Err(format!(
                "{} needs {bytes} bytes of storage; the limit is {RECORD_BYTES_MAX}",
                self.id
            )),
        }
    }

    /// Notes that the publisher reports attacks, with its name for the flaw, which may be empty.
    pub fn mark_exploited(&mut self, name: &str) {
        self.add_note(EXPLOITED, name);
    }

    /// The name in the note of [`mark_exploited`](Self::mark_exploited), if there is one.
    pub fn exploited_as(&self) -> Option<&str> {
        self.notes(EXPLOITED).next()
    }

    /// Notes the address of the vendor's bulletin or patch.
    pub fn add_link(&mut self, address: &str) {
        self.add_note(LINK, address);
    }

    pub fn links(&self) -> impl Iterator<Item = &str> {
        self.notes(LINK)
    }

    /// A note is a configuration without products, which matches nothing and needs no new format.
    fn add_note(&mut self, key: &str, text: &str) {
        let note = Product {
            key: key.into(),
            kind: ProductKind::Unstated,
            scope: text.into(),
            spans: Vec::new(),
        };
        self.configurations.push(Configuration { products: Vec::new(), platforms: vec![note] });
    }

    fn notes(&self, key: &'static str) -> impl Iterator<Item = &str> {
        let notes = self.configurations.iter().filter(|one| one.products.is_empty());
        let notes = notes.flat_map(|one| &one.platforms);
        notes.filter(move |one| &*one.key == key).map(|one| &*one.scope)
    }

    /// The vulnerable products of all configurations.
    pub fn products(&self) -> impl Iterator<Item = &Product> {
        self.configurations.iter().flat_map(|one| &one.products)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredRecord {
    tenant: TenantId,
    /// The time of the first import. Later revisions do not reopen dispositions.
    pub created_at: Timestamp,
    /// The time at which one of its CVEs last entered KEV.
    pub exploited_at: Option<Timestamp>,
    pub record: CveRecord,
}

record!(StoredRecord { tenant, created_at, exploited_at, record });

impl StoredRecord {
    /// A record that is derived from another document, and never stored.
    pub const fn derived(tenant: TenantId, created_at: Timestamp, record: CveRecord) -> Self {
        Self { tenant, created_at, exploited_at: None, record }
    }
}

type Key = (TenantId, Origin, String);

impl Entity for StoredRecord {
    type Key = Key;
    const KIND: u8 = 84;

    fn key(&self) -> Key {
        (self.tenant.clone(), self.record.origin, self.record.id.clone())
    }
}

pub(super) fn of_tenant(table: &Table<StoredRecord>, tenant: &TenantId) -> Vec<Arc<StoredRecord>> {
    let from = Bound::Included((tenant.clone(), Origin::Nvd, String::new()));
    table.shared((from, Bound::Unbounded)).take_while(|row| row.tenant == *tenant).collect()
}

pub(in crate::state) const STORE: Handler<Vec<CveRecord>> = Handler {
    apply: |state, call, records| state.store_records(call.actor.tenant, records),
    audit: Some(|records| {
        let first = records.first().map(|one| one.id.as_str()).unwrap_or_default();
        ("import", "CVE records".to_owned(), format!("{} records from {first}", records.len()))
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    /// Stores all records or none. One that is older than the stored revision is skipped.
    fn store_records(&mut self, tenant: &TenantId, records: &[CveRecord]) -> Receipt {
        if let Some(reason) = records.iter().find_map(|one| one.check().err()) {
            return Receipt::Refused(reason);
        }
        let table = &mut self.tables.records;
        let key = |record: &CveRecord| (tenant.clone(), record.origin, record.id.clone());
        let new = records.iter().filter(|one| table.get(&key(one)).is_none()).count();
        if table.len() + new > RECORDS_MAX {
            return Receipt::Refused(format!("the limit of {RECORDS_MAX} CVE records is reached"));
        }
        for record in records {
            let (created_at, exploited_at) = match table.get(&key(record)) {
                Some(old) if old.record == *record || record.modified < old.record.modified => {
                    continue;
                }
                Some(old) => (old.created_at, old.exploited_at),
                None => (self.core.at, None),
            };
            let (tenant, record) = (tenant.clone(), record.clone());
            table.insert(StoredRecord { tenant, created_at, exploited_at, record });
        }
        Receipt::Accepted
    }

    /// Notes the time at which some records became known exploited.
    pub(super) fn mark_records_exploited(
        &mut self,
        tenant: &TenantId,
        is_new: impl Fn(&String) -> bool,
    ) {
        let rows = self.tables.records.in_row_order();
        let rows = rows.filter(|row| row.tenant == *tenant && row.record.cves.iter().any(&is_new));
        for key in rows.map(Entity::key).collect::<Vec<_>>() {
            if let Some(row) = self.tables.records.get_mut(&key) {
                row.exploited_at = Some(self.core.at);
            }
        }
    }

    /// A tenant's record from one database.
    pub(crate) fn cve_record(
        &self,
        tenant: &TenantId,
        origin: Origin,
        id: &str,
    ) -> Option<&StoredRecord> {
        self.tables.records.get(&(tenant.clone(), origin, id.to_owned()))
    }

    /// The number of a tenant's records from one database.
    pub fn count_cve_records(&self, tenant: &TenantId, origin: Origin) -> usize {
        let [first, last] =
            [String::new(), char::MAX.into()].map(|id| (tenant.clone(), origin, id));
        self.tables.records.count((Bound::Included(first), Bound::Included(last)))
    }

    /// Whether an origin has any record. Unlike counting them, this takes no time.
    #[must_use]
    pub fn has_cve_records(&self, tenant: &TenantId, origin: Origin) -> bool {
        let [first, last] =
            [String::new(), char::MAX.into()].map(|id| (tenant.clone(), origin, id));
        self.tables.records.range((Bound::Included(first), Bound::Included(last))).next().is_some()
    }
}
