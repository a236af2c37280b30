//! Software bills of materials and their VEX statements, by model and firmware.

use std::collections::BTreeSet;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::publications::{PUBLICATION_BYTES_MAX, ProductStatus};
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, size_of_record};
use crate::state::storage::table::{Entity, Removable};

/// SBOMs of all tenants.
pub(in crate::state) const SBOMS_MAX: usize = 2_048;

/// A model and some of its firmware versions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Model {
    pub vendor: String,
    pub name: String,
    /// A version or a range; empty for every version.
    pub firmware: String,
}

record!(Model { vendor, name, firmware });

impl Model {
    /// An ID that ignores case, spacing and punctuation in the names.
    pub fn id(&self) -> String {
        let fold = |name: &str| {
            name.replace(|c: char| c.is_ascii() && !c.is_ascii_alphanumeric() && c != '+', "")
        };
        let firmware = if self.firmware.is_empty() { "all" } else { &self.firmware };
        format!("{}:{}:{firmware}", fold(&self.vendor), fold(&self.name)).to_ascii_lowercase()
    }
}

/// The components of a model, VEX statements about it, or both.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sbom {
    pub model: Model,
    pub format: String,
    /// References to the described product itself.
    pub roots: Vec<String>,
    /// Empty for a VEX document.
    pub components: Vec<Component>,
    pub statements: Vec<Statement>,
}

record!(Sbom { model, format, roots, components, statements });

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Component {
    pub name: String,
    pub version: String,
    pub supplier: String,
    /// Its ID in the document, package URLs and CPE names.
    pub references: Vec<String>,
}

record!(Component { name, version, supplier, references });

/// A VEX statement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statement {
    pub vulnerability: String,
    /// A reference to a component or to the product; empty for the product.
    pub target: String,
    /// The target's versions; empty for all.
    pub versions: String,
    pub status: ProductStatus,
    pub justification: String,
    pub remedy: String,
    /// The base score in tenths, and the vector.
    pub cvss: Option<(u8, String)>,
    /// It came with the components, and is replaced with them.
    pub is_embedded: bool,
}

record!(Statement {
    vulnerability,
    target,
    versions,
    status,
    justification,
    remedy,
    cvss,
    is_embedded
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSbom {
    pub(crate) tenant: TenantId,
    pub sbom: Sbom,
    /// The time of the first import for the model.
    pub created_at: Timestamp,
}

record!(StoredSbom { tenant, sbom, created_at });

impl Entity for StoredSbom {
    type Key = (TenantId, String);
    const KIND: u8 = 81;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.sbom.model.id())
    }
}

impl Removable for StoredSbom {}

impl Sbom {
    /// Components replace the stored ones. A statement replaces those on the same vulnerability and target.
    fn updated_by(&self, new: &Self) -> Self {
        let is_vex = new.components.is_empty();
        let restated: BTreeSet<_> =
            new.statements.iter().map(|one| (&one.vulnerability, &one.target)).collect();
        let kept = self.statements.iter().filter(|old| {
            (is_vex || !old.is_embedded) && !restated.contains(&(&old.vulnerability, &old.target))
        });
        let base = if is_vex { self } else { new };
        Self { statements: kept.chain(&new.statements).cloned().collect(), ..base.clone() }
    }

    pub fn check(&self) -> Result<(), String> {
        match size_of_record(self) {
            ..=PUBLICATION_BYTES_MAX => Ok(()),
            bytes => Err(format!(
                "the SBOM and its VEX need {bytes} bytes of storage; the limit is {PUBLICATION_BYTES_MAX}"
            )),
        }
    }
}

pub(in crate::state) const ATTACH: Handler<Box<Sbom>> = Handler {
    apply: |state, call, sbom| state.attach_sbom(call.actor.tenant, sbom),
    audit: Some(|sbom| {
        let (components, statements) = (sbom.components.len(), sbom.statements.len());
        (
            "sbom",
            sbom.model.id(),
            format!("imported {components} components and {statements} VEX statements"),
        )
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE: Handler<String> = Handler {
    apply: |state, call, id| match state
        .tables
        .sboms
        .remove([(call.actor.tenant.clone(), id.clone())])
    {
        0 => Receipt::NotFound,
        _ => Receipt::Accepted,
    },
    audit: Some(|id| ("sbom", id.clone(), "removed".to_owned())),
    scope: |_| Scope::Tenant,
};

impl State {
    fn attach_sbom(&mut self, tenant: &TenantId, new: &Sbom) -> Receipt {
        let (sbom, created_at) = match self.tables.sboms.get(&(tenant.clone(), new.model.id())) {
            Some(old) => (old.sbom.updated_by(new), old.created_at),
            None if self.tables.sboms.len() < SBOMS_MAX => (new.clone(), self.core.at),
            None => {
                return Receipt::Refused(format!(
                    "the limit of {SBOMS_MAX} SBOMs is reached: remove one first"
                ));
            }
        };
        if let Err(reason) = sbom.check() {
            return Receipt::Refused(reason);
        }
        self.tables.sboms.insert(StoredSbom { tenant: tenant.clone(), sbom, created_at });
        Receipt::Accepted
    }
}
