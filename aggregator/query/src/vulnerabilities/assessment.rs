//! The scores of an inventory's profiles. A feed update builds these again, and leaves the inventory alone.

use std::sync::Arc;

use parking_lot::{RwLock, RwLockWriteGuard};
use wardmesh_domain::state::State;
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::{Assessor, OpenFindings, ended_systems};

use crate::access::principal::Principal;
use crate::derived::{Dated, Need, Pin, Recipe, Version};
use crate::inventory::device_search::{Scores, Search};
use crate::inventory::index::Inventory;
use crate::requester::Stamp;
use crate::{Error, QueryApi};

pub(crate) struct Assessment {
    pub(crate) inventory: Arc<Inventory>,
    /// It has no findings, because each profile has its own.
    pub(crate) assessor: Assessor,
    scores: RwLock<Scores>,
}

impl Assessment {
    /// Passes a caller's part of the index to `read`, with a score for each profile. Blocks.
    pub(crate) fn read<T>(
        &self,
        principal: &Principal,
        read: impl FnOnce(Search<'_>) -> T,
    ) -> Result<T, Error> {
        self.score_new_profiles();
        let index = self.inventory.index.read();
        let mut scores = self.scores.read();
        if let Some(missing) = scores.missing(&index) {
            drop(scores);
            let mut extended = self.scores.write();
            extended.extend(missing, &self.assessor);
            scores = RwLockWriteGuard::downgrade(extended);
        }
        Ok(read(self.inventory.search(&index, &scores, principal)?))
    }

    /// Matching new software is slow, so the index is not locked meanwhile.
    fn score_new_profiles(&self) {
        let index = self.inventory.index.read();
        let missing = self.scores.read().missing(&index);
        drop(index);
        if let Some(missing) = missing {
            self.scores.write().extend(missing, &self.assessor);
        }
    }
}

struct AssessmentOf {
    /// The whole tenant.
    everywhere: Principal,
    caller: Principal,
    catalogue: Dated<Catalogue>,
    inventory: Dated<Inventory>,
}

impl Recipe for AssessmentOf {
    type Value = Assessment;
    const NAME: &str = "assessment";

    fn key(&self) -> String {
        self.everywhere.tenant.to_string()
    }

    fn inputs(&self) -> Option<Stamp> {
        Some(self.catalogue.stamp.and(Some(self.inventory.stamp)))
    }

    fn version(&self, api: &QueryApi, state: &State) -> Version {
        let (view, treatments) = (api.view_in(state, &self.everywhere), state.treatments());
        let ended =
            (ended_systems(state.at()), self.catalogue.value.unsupported_models(state.at()));
        let settings = (view.risk_weights(), view.current_feeds(), ended);
        let dispositions = (treatments.print(), treatments.next_expiry());
        Version::of((self.catalogue.serial, self.inventory.serial, settings, dispositions))
    }

    fn serves(&self, assessment: &Assessment) -> bool {
        assessment.inventory.has_scope_of(&self.caller)
    }

    fn build(
        &self,
        api: &QueryApi,
        pin: Pin<'_>,
        _: Option<Arc<Assessment>>,
    ) -> Result<Arc<Assessment>, Error> {
        let pin = pin();
        let (catalogue, scores) = (Arc::clone(&self.catalogue.value), Scores::new(pin.hash_key()));
        let assessor = api.view_at(pin, &self.everywhere).assessor(catalogue, OpenFindings::new());
        let inventory = Arc::clone(&self.inventory.value);
        let assessment = Assessment { inventory, assessor, scores: RwLock::new(scores) };
        assessment.score_new_profiles();
        Ok(Arc::new(assessment))
    }
}

impl QueryApi {
    pub(crate) async fn assessment_of(
        &self,
        principal: &Principal,
        need: Need,
    ) -> Result<Dated<Assessment>, Error> {
        let tenant = &principal.tenant;
        let (catalogue, inventory) =
            tokio::try_join!(self.catalogue_of(tenant, need), self.inventory_of(principal, need))?;
        let (everywhere, caller) = (Principal::system(tenant.clone()), principal.clone());
        self.derive(AssessmentOf { everywhere, caller, catalogue, inventory }, need).await
    }
}
