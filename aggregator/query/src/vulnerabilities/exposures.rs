//! The exposures within a caller's scope, grouped from the inventory's profiles.

use std::sync::Arc;
use std::time::Duration;

use wardmesh_domain::state::State;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_vulnerabilities::exposures::{Survey, Surveyor};

use super::assessment::Assessment;
use crate::access::principal::Principal;
use crate::derived::{Dated, Pin, Recipe, Version, scope_key};
use crate::inventory::index::listed;
use crate::requester::{Requester, Stamp};
use crate::{Error, QueryApi};

struct SurveyFor {
    principal: Principal,
    assessment: Dated<Assessment>,
    units: Dated<Units>,
    /// The inventory's revision, read before the build.
    revision: u64,
}

impl Recipe for SurveyFor {
    type Value = Survey;
    const NAME: &str = "survey";
    /// Short, because a survey keeps its catalogue in memory.
    const KEPT_FOR: Option<Duration> = Some(Duration::from_mins(1));

    fn key(&self) -> String {
        scope_key(&self.principal)
    }

    fn inputs(&self) -> Option<Stamp> {
        Some(self.assessment.stamp.and(Some(self.units.stamp)))
    }

    fn version(&self, _: &QueryApi, _: &State) -> Version {
        Version::of((self.assessment.serial, self.revision, self.units.serial))
    }

    fn build(
        &self,
        _: &QueryApi,
        pin: Pin<'_>,
        _: Option<Arc<Survey>>,
    ) -> Result<Arc<Survey>, Error> {
        let (principal, assessment) = (&self.principal, &self.assessment.value);
        let (tenant, assessor) = (&principal.tenant, &assessment.assessor);
        let mut surveyor = Surveyor::new(&assessor.catalogue, &assessor.treatments);
        assessment.read(principal, |index| index.survey(&mut surveyor))?;
        let classes = Arc::clone(&assessment.inventory.classes.lock());
        let pin = pin();
        let is_seen = |id| {
            let device = pin.device(tenant, pin.whole_of(id)).and_then(|device| pin.shown(device));
            device.is_some_and(|device| {
                principal.sites.is_none() || device.sites.iter().any(|at| principal.sees(&at.site))
            })
        };
        for (_, unit) in listed(&self.units.value, principal) {
            if !unit.is_at_retired_site && !unit.device.is_some_and(is_seen) {
                surveyor.look_unseen(tenant, assessor.catalogue.unseen(unit, &classes));
            }
        }
        Ok(Arc::new(surveyor.finish()))
    }

    fn bytes(survey: &Survey) -> usize {
        survey.bytes()
    }
}

impl QueryApi {
    /// The exposures that follow from the caller's sites' part of each device.
    pub async fn survey(&self, requester: &Requester) -> Result<Arc<Survey>, Error> {
        let (principal, need) = (requester.principal.clone(), self.need(requester));
        self.upkeep.note_use(&principal.tenant);
        let assessment = self.assessment_of(&principal, need).await?;
        let units = self.listed_units_of(&principal.tenant, need).await?;
        let revision = assessment.value.inventory.revision();
        Ok(self
            .derive(SurveyFor { principal, assessment, units, revision }, need)
            .await?
            .read_by(requester))
    }
}
