//! A tenant's compiled packs and vulnerability catalogue, as derived values.

use std::sync::Arc;

use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{
    Kind, ModelSupport, ProductLink, ProductList, RequiredActions, ScanImport,
};
use wardmesh_domain::state::State;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_inventory::profiling::Compiled;
use wardmesh_vulnerabilities::exposures::{Catalogue, coverage_print};

use crate::derived::{Dated, Need, Pin, Recipe, Version};
use crate::requester::{Requester, Stamp};
use crate::{Error, QueryApi};

struct Packs(TenantId);

impl Recipe for Packs {
    type Value = Compiled;
    const NAME: &str = "packs";

    fn key(&self) -> String {
        self.0.to_string()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of(state.packs_hash())
    }

    fn build(
        &self,
        api: &QueryApi,
        pin: Pin<'_>,
        _: Option<Arc<Compiled>>,
    ) -> Result<Arc<Compiled>, Error> {
        let packs = pin().packs(&self.0);
        let compiled = api.library.compile(&self.0, packs);
        for (row, result) in &compiled.packs {
            if let Err(cause) = result {
                tracing::error!(tenant = %self.0, pack = row.pack.name, %cause, "an imported pack is ignored");
            }
        }
        Ok(compiled)
    }
}

/// The documents that devices are matched against.
struct Documents(TenantId);

impl Recipe for Documents {
    type Value = Catalogue;
    const NAME: &str = "catalogue";

    fn key(&self) -> String {
        self.0.to_string()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        let kinds =
            [ScanImport::NAME, ModelSupport::NAME, ProductList::NAME, RequiredActions::NAME];
        let documents = kinds.map(|kind| state.documents_print(&self.0, kind));
        Version::of((state.matching_print(), documents))
    }

    fn build(
        &self,
        api: &QueryApi,
        pin: Pin<'_>,
        previous: Option<Arc<Catalogue>>,
    ) -> Result<Arc<Catalogue>, Error> {
        let pin = pin();
        let (published, packs) = (pin.published(), pin.packs(&self.0));
        drop(pin);
        let knowledge = api.library.compile(&self.0, packs).knowledge.clone();
        let catalogue = Catalogue::prepared(&published, &self.0, knowledge);
        Ok(Arc::new(previous.iter().fold(catalogue, |new, old| new.following(old))))
    }
}

/// The same documents with the lists' firmware, and with the product links and the progress of imports, which decide how far a software is covered.
struct Covered {
    tenant: TenantId,
    documents: Dated<Catalogue>,
    units: Dated<Units>,
}

impl Recipe for Covered {
    type Value = Catalogue;
    const NAME: &str = "coverage";

    fn key(&self) -> String {
        self.tenant.to_string()
    }

    fn inputs(&self) -> Option<Stamp> {
        Some(self.documents.stamp.and(Some(self.units.stamp)))
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        let links = state.documents_print(&self.tenant, ProductLink::NAME);
        let coverage = coverage_print(&state.imports(&self.tenant));
        Version::of((self.documents.serial, links, coverage, self.units.value.firmware_print))
    }

    fn build(
        &self,
        _: &QueryApi,
        pin: Pin<'_>,
        previous: Option<Arc<Catalogue>>,
    ) -> Result<Arc<Catalogue>, Error> {
        let relinked = self.documents.value.relinked(&pin().published(), &self.tenant);
        let relinked = previous.iter().fold(relinked, |new, old| new.keeping_assessments(old));
        Ok(Arc::new(relinked.with_firmware(Arc::clone(&self.units.value.firmware))))
    }
}

impl QueryApi {
    /// The compiled packs of the caller's tenant.
    pub async fn packs(&self, requester: &Requester) -> Result<Arc<Compiled>, Error> {
        let packs = self.packs_of(&requester.principal.tenant, self.need(requester));
        Ok(packs.await?.read_by(requester))
    }

    /// The advisories, CVE records, SBOMs and recalls of the caller's tenant, ready to be matched.
    pub async fn catalogue(&self, requester: &Requester) -> Result<Arc<Catalogue>, Error> {
        let catalogue = self.catalogue_of(&requester.principal.tenant, self.need(requester));
        Ok(catalogue.await?.read_by(requester))
    }

    pub(crate) async fn packs_of(
        &self,
        tenant: &TenantId,
        need: Need,
    ) -> Result<Dated<Compiled>, Error> {
        self.derive(Packs(tenant.clone()), need).await
    }

    pub(super) async fn catalogue_of(
        &self,
        tenant: &TenantId,
        need: Need,
    ) -> Result<Dated<Catalogue>, Error> {
        let documents = self.derive(Documents(tenant.clone()), need).await?;
        let units = self.listed_units_of(tenant, need).await?;
        self.derive(Covered { tenant: tenant.clone(), documents, units }, need).await
    }
}
