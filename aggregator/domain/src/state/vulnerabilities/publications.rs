//! The parts of a CSAF document that the advisory rows of apply version 1 cannot hold.

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::advisories::{AdvisedProduct, Notice};
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, size_of_record, words};
use crate::state::storage::table::{Entity, Removable};

/// The encoded size of an advisory or SBOM, which must fit in one log entry.
pub const PUBLICATION_BYTES_MAX: usize = 6 << 20;

/// An advisory with its revision, scores and remediations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publication {
    /// Its ID, CVEs and affected products.
    pub notice: Notice,
    pub details: Details,
}

record!(Publication { notice, details });

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Details {
    /// The publisher's ID. The stored ID differs if another publisher used it first.
    pub tracking_id: String,
    pub publisher: String,
    pub namespace: String,
    pub revision: String,
    pub released_at: Option<Timestamp>,
    pub url: Option<String>,
    /// The CVE ID of each vulnerability; empty if it has none.
    pub vulnerabilities: Vec<String>,
    pub scores: Vec<Score>,
    pub remediations: Vec<Remediation>,
    /// One for each product of the notice.
    pub products: Vec<ProductDetails>,
    /// Products that are fixed or not affected.
    pub unaffected: Vec<(AdvisedProduct, ProductDetails)>,
}

record!(Details {
    tracking_id,
    publisher,
    namespace,
    revision,
    released_at,
    url,
    vulnerabilities,
    scores,
    remediations,
    products,
    unaffected
});

/// The numbers are positions in the lists of [`Details`], in ascending order for `vulnerabilities`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProductDetails {
    pub status: ProductStatus,
    pub vulnerabilities: Vec<u32>,
    pub scores: Vec<u32>,
    pub remediations: Vec<u32>,
    /// Package URLs, CPE names, model numbers and other names.
    pub identifiers: Vec<String>,
    /// An architecture, serial numbers or the like; empty if all units are meant.
    pub restriction: String,
    /// The product that contains or runs this one.
    pub host: Option<AdvisedProduct>,
}

record!(ProductDetails {
    status,
    vulnerabilities,
    scores,
    remediations,
    identifiers,
    restriction,
    host
});

/// The status of a product in CSAF or VEX.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProductStatus {
    /// Known to be affected.
    #[default]
    Affected,
    /// The first affected version.
    FirstAffected,
    /// The last affected version.
    LastAffected,
    /// The publisher does not know yet.
    UnderInvestigation,
    /// Named without a status.
    Unstated,
    /// Contains a fix.
    Fixed,
    /// Known not to be affected.
    NotAffected,
}

wardmesh_common::words_in_json!(ProductStatus);

words!(ProductStatus {
    Affected => "affected",
    FirstAffected => "first_affected",
    LastAffected => "last_affected",
    UnderInvestigation => "under_investigation",
    Unstated => "unknown",
    Fixed => "fixed",
    NotAffected => "not_affected",
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Score {
    pub vulnerability: u32,
    /// The CVSS base score in tenths.
    pub base: u8,
    pub vector: String,
}

record!(Score { vulnerability, base, vector });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remediation {
    pub category: String,
    pub details: String,
    pub url: Option<String>,
}

record!(Remediation { category, details, url });

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AdvisoryDetails {
    tenant: TenantId,
    id: String,
    pub(super) details: Details,
}

record!(AdvisoryDetails { tenant, id, details });

impl Entity for AdvisoryDetails {
    type Key = (TenantId, String);
    const KIND: u8 = 80;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.id.clone())
    }
}

impl Removable for AdvisoryDetails {}

impl Publication {
    pub fn check(&self) -> Result<(), String> {
        self.notice.check().map_err(|cause| cause.to_string())?;
        match size_of_record(self) {
            ..=PUBLICATION_BYTES_MAX => Ok(()),
            bytes => Err(format!(
                "{} needs {bytes} bytes of storage; the limit is {PUBLICATION_BYTES_MAX}",
                self.notice.id
            )),
        }
    }
}

impl Details {
    /// The namespace without scheme, `www.` and trailing slash.
    fn authority(&self) -> String {
        let namespace = self.namespace.trim().to_ascii_lowercase();
        let rest = namespace.split_once("://").map_or(namespace.as_str(), |(_, rest)| rest);
        rest.trim_start_matches("www.").trim_end_matches('/').to_owned()
    }

    /// An integer or semantic version (CSAF section 3.1.11), and whether it is final.
    fn rank(&self) -> Option<(Vec<u64>, bool)> {
        let version = self.revision.split('+').next()?;
        let numbers: Option<_> =
            version.split('-').next()?.split('.').map(|part| part.parse().ok()).collect();
        Some((numbers?, !version.contains('-')))
    }

    /// Compares revisions if both use one scheme, and otherwise release dates.
    fn precedes(&self, other: &Self) -> bool {
        let dates = self.released_at.zip(other.released_at);
        match self.rank().zip(other.rank()) {
            Some((a, b))
                if a != b && (a.0.len() == b.0.len() || dates.is_none_or(|(a, b)| a == b)) =>
            {
                a < b
            }
            _ => dates.is_some_and(|(a, b)| a < b),
        }
    }
}

pub(in crate::state) const PUBLISH: Handler<Box<Publication>> = Handler {
    apply: |state, call, publication| state.store_publication(call.actor.tenant, publication),
    audit: Some(|one| ("import", one.notice.id.clone(), one.notice.title.clone())),
    scope: |_| Scope::Tenant,
};

impl State {
    /// The ID under which a document is stored, and the stored revision if that is newer.
    pub fn place_publication(&self, tenant: &TenantId, new: &Details) -> (String, Option<String>) {
        let stored = |id: &str| self.advisory_details(tenant, id);
        let authority = new.authority();
        let is_foreign = |old: &Details| {
            !authority.is_empty() && !old.namespace.is_empty() && old.authority() != authority
        };
        let id = match stored(&new.tracking_id).is_some_and(is_foreign) {
            true => format!("{}@{authority}", new.tracking_id),
            false => new.tracking_id.clone(),
        };
        let newer = stored(&id).filter(|old| new.precedes(old)).map(|old| old.revision.clone());
        (id, newer)
    }

    pub fn advisory_details(&self, tenant: &TenantId, id: &str) -> Option<&Details> {
        self.tables.advisory_details.get(&(tenant.clone(), id.to_owned())).map(|row| &row.details)
    }

    pub(super) fn store_publication(
        &mut self,
        tenant: &TenantId,
        publication: &Publication,
    ) -> Receipt {
        if let Err(reason) = publication.check() {
            return Receipt::Refused(reason);
        }
        let Publication { notice, details } = publication;
        let (id, None) = self.place_publication(tenant, details) else { return Receipt::Done };
        let receipt = self.publish(tenant, &Notice { id: id.clone(), ..notice.clone() });
        if receipt == Receipt::Accepted && self.advisory_details(tenant, &id) != Some(details) {
            self.tables.advisory_details.insert(AdvisoryDetails {
                tenant: tenant.clone(),
                id,
                details: details.clone(),
            });
        }
        receipt
    }
}
