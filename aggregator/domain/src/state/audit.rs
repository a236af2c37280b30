//! Who changed what, when, from where and why, and who was refused: the latest of it, in the order in which it was agreed on.
//!
//! Each entry has the hash of the one before it of its tenant, so that none can be altered, taken out or put in without
//! altering all that follow.

use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use wardmesh_common::id::SiteId;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::Scope;
use super::State;
use super::command::{Action, Signed};
use super::detection::changes::Changed;
use super::receipt::Receipt;
use super::storage::record::{Record, record};
use super::storage::table::Entity;
use super::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};

/// The entries that the state holds, those of all tenants together. Each node keeps the older ones in files.
pub const AUDIT_ENTRIES_MAX: u64 = 65_536;

/// What the first entry of a tenant has as the hash of the one before it.
pub const BEGINNING: [u8; 32] = [0; 32];

/// One change that somebody made, or that was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditEntry {
    /// Counts from 0 over all tenants.
    pub number: u64,
    /// Whose data it is about.
    pub tenant: TenantId,
    /// Counts from 1 over those of the tenant.
    pub place: u64,
    /// The leader's time.
    pub at: Timestamp,
    /// Who did it; empty where nobody knows.
    pub by: String,
    /// The address that it was asked from; empty where it was not asked over HTTP.
    pub from: String,
    /// Why; empty where nobody said.
    pub reason: String,
    /// What was done: `label`, `merge`; `denied` and `unauthorized` for what was refused.
    pub what: String,
    /// The id of what it was done to.
    pub about: String,
    /// More of it, in words.
    pub detail: String,
    /// Of the tenant's entry before.
    pub previous: [u8; 32],
}

record!(AuditEntry { number, tenant, place, at, by, from, reason, what, about, detail, previous });

/// The oldest one's place is the next one's.
impl Entity for AuditEntry {
    type Key = u64;
    const KIND: u8 = 11;

    fn key(&self) -> u64 {
        self.number % AUDIT_ENTRIES_MAX
    }
}

impl AuditEntry {
    /// SHA-256 over the entry before and all that this one says. How all tenants' entries are numbered is left out: nobody
    /// who checks it can know.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        let mut bytes = Vec::with_capacity(256);
        Self { number: 0, ..self.clone() }.write(&mut bytes);
        Sha256::digest(&bytes).into()
    }
}

/// Separates the parts of [`Signed::from`], whose encoding in the log is frozen.
const SEPARATOR: char = '\u{1f}';

/// The value of [`Signed::from`] that also names the caller's credential and its issuer. It needs apply version 4.
pub fn with_credential(address: &str, credential: &str, issuer: &str) -> String {
    format!("{address}{SEPARATOR}{credential}{SEPARATOR}{issuer}")
}

/// Facts about an entry that are outside its hash, because released programs verify the chain. Since apply version 4.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Provenance {
    number: u64,
    /// The number under which the change may be undone.
    pub change: u64,
    /// Empty if the cluster acted by itself.
    pub credential: String,
    pub issuer: String,
    /// The sites that the change touched. Empty means every site.
    pub sites: Vec<SiteId>,
}

record!(Provenance { number, change, credential, issuer, sites });

impl Entity for Provenance {
    type Key = u64;

    const KIND: u8 = 205;

    fn key(&self) -> u64 {
        self.number % AUDIT_ENTRIES_MAX
    }
}

/// An entry with its provenance, as the audit files store it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditRecord {
    /// The entry.
    pub entry: AuditEntry,
    /// `None` before apply version 4.
    pub provenance: Option<Provenance>,
}

record!(AuditRecord { entry, provenance });

impl AuditRecord {
    /// Appends its encoding.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.write(out);
    }

    /// Decodes one record, and advances `from` past it.
    pub fn decode(from: &mut &[u8]) -> Option<Self> {
        Self::read(from)
    }
}

impl State {
    /// A copy of a retained entry.
    pub fn audit_record(&self, entry: &AuditEntry) -> AuditRecord {
        AuditRecord { entry: entry.clone(), provenance: self.provenance(entry).cloned() }
    }

    pub fn provenance(&self, deed: &AuditEntry) -> Option<&Provenance> {
        self.tables.provenances.get(&deed.key()).filter(|row| row.number == deed.number)
    }

    /// The sites of a scope. Empty means every site.
    pub(super) fn sites_in(&self, tenant: &TenantId, scope: Scope) -> Vec<SiteId> {
        match scope {
            Scope::Tenant => Vec::new(),
            Scope::Sites(sites) => sites,
            Scope::Devices(devices) => {
                let devices = devices.into_iter().filter_map(|id| self.device(tenant, id));
                let sites = devices.flat_map(|device| &device.sites).map(|presence| &presence.site);
                BTreeSet::from_iter(sites).into_iter().cloned().collect()
            }
        }
    }

    /// Appends an audit entry.
    pub(super) fn append_audit(
        &mut self,
        at: Timestamp,
        (tenant, by, reason): (&TenantId, &str, &str),
        (what, about, detail): (&str, String, String),
    ) {
        let number = self.core.deeds;
        self.core.deeds = number.saturating_add(1);
        let sites = std::mem::take(&mut self.scratch.sites);
        let mut caller =
            self.scratch.from.splitn(if self.is_v4_or_later() { 3 } else { 1 }, SEPARATOR);
        let [from, credential, issuer] =
            [(); 3].map(|()| clipped(caller.next().unwrap_or_default()).to_owned());
        if self.is_v4_or_later() {
            let change = self.applied + 1;
            self.tables.provenances.insert(Provenance {
                number,
                change,
                credential,
                issuer,
                sites,
            });
        }
        let chain = self.core.chains.entry(tenant.clone()).or_insert((0, BEGINNING));
        let deed = AuditEntry {
            number,
            tenant: tenant.clone(),
            place: chain.0.saturating_add(1),
            at,
            by: clipped(by).to_owned(),
            from,
            reason: clipped_to(reason, REASON_LENGTH_MAX).to_owned(),
            what: clipped(what).to_owned(),
            about: clipped(&about).to_owned(),
            detail: clipped_to(&detail, REASON_LENGTH_MAX).to_owned(),
            previous: chain.1,
        };
        *chain = (deed.place, deed.hash());
        self.tables.deeds.insert(deed);
        self.record_change(tenant, Changed::Audit(number));
    }

    /// The numbers of the audit entries that are retained.
    pub const fn retained_audit_entries(&self) -> std::ops::Range<u64> {
        self.core.deeds.saturating_sub(AUDIT_ENTRIES_MAX)..self.core.deeds
    }

    pub fn audit_entry(&self, number: u64) -> Option<&AuditEntry> {
        self.tables.deeds.get(&(number % AUDIT_ENTRIES_MAX)).filter(|deed| deed.number == number)
    }

    /// The tenants that have an audit entry, as every tenant with a sink or an advisory does.
    pub fn audited_tenants(&self) -> impl Iterator<Item = &TenantId> {
        self.core.chains.keys()
    }

    /// Remembers what somebody had done that tells nothing of itself.
    pub(super) fn note_signed(&mut self, signed: &Signed, receipt: &Receipt) {
        let what = match &signed.action {
            Action::DefineSite(site) => ("site", site.site.to_string(), site.title.clone()),
            Action::Enrol(enrol) => {
                ("enrol", enrol.sensor.to_string(), format!("{} at {}", enrol.name, enrol.site))
            }
            Action::Revoke(sensor) => ("revoke", sensor.to_string(), String::new()),
            Action::Publish { notice, .. } => ("import", notice.id.clone(), notice.title.clone()),
            Action::ListExploited { version, cves, .. } => {
                ("import", "known exploited".to_owned(), format!("{version}: {}", cves.len()))
            }
            _ => return,
        };
        if matches!(receipt, Receipt::Accepted | Receipt::Done) {
            self.append_audit(self.core.at, (&signed.tenant, &signed.by, ""), what);
        }
    }

    /// A tenant's changes, the latest first, before the one at a place.
    pub fn audit_entries(
        &self,
        tenant: &TenantId,
        before: Option<u64>,
    ) -> impl Iterator<Item = &AuditEntry> {
        let deeds =
            self.retained_audit_entries().rev().filter_map(|number| self.audit_entry(number));
        let deeds = deeds.filter(move |deed| deed.tenant == *tenant);
        deeds.skip_while(move |deed| before.is_some_and(|before| deed.place >= before))
    }
}
