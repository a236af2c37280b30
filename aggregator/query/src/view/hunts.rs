//! Hunts within the caller's scope: those whose sites it may all see.

use std::borrow::Cow;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_detection::hunts::Subject;
use wardmesh_domain::state::detection::hunts::Search;
use wardmesh_domain::state::detection::indicator_hits::IndicatorHit;
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_store::StoredEvent;

use super::View;
use crate::system::data_gaps::period_without_data;

impl View<'_> {
    /// Newest first.
    pub fn hunts(&self) -> impl Iterator<Item = Search> {
        self.state
            .searches(self.tenant())
            .into_iter()
            .filter(|one| self.principal.sees_all_of(&one.options.sites))
    }

    pub fn hunt(&self, id: u64) -> Option<Search> {
        self.state
            .search(self.tenant(), id)
            .filter(|one| self.principal.sees_all_of(&one.options.sites))
    }

    pub fn indicators_of(&self, hunt: &Search) -> Cow<'_, str> {
        self.state.indicators_of(hunt)
    }

    pub fn hits_of(&self, hunt: &Search) -> Vec<IndicatorHit> {
        self.state.hits_of(hunt)
    }

    /// The device that received an event's traffic.
    pub(crate) fn subject_of(&self, stored: &StoredEvent) -> Subject {
        Subject::of(&self.state, self.tenant(), stored)
    }

    /// The periods for which a hunt's sites lacked data, apart from those that the hunt's own gaps cover.
    pub fn data_gaps_of(&self, hunt: &Search) -> Vec<PeriodWithoutData> {
        let mut gaps = self.state.data_gaps_of(hunt);
        gaps.retain(|gap| {
            self.principal.sees(&gap.site)
                && !hunt.gaps.iter().any(|own| own.from <= gap.from && gap.until <= own.until)
        });
        gaps.into_iter().map(period_without_data).collect()
    }

    pub fn answered_only(&self, hunt: &Search, hit: &IndicatorHit) -> Vec<DeviceId> {
        self.state.answered_only(hunt, hit)
    }

    /// The device that held an address of a site at a time.
    pub(crate) fn holder_of(&self, site: &SiteId, ip: IpAddr, at: Timestamp) -> Option<DeviceId> {
        self.state.holder_of(self.tenant(), site, ip, at)
    }
}
