//! The last measurement of risk on each UTC day, for each site and for all sites together.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
use crate::state::times::Times;

/// Days that are kept: enough to compare a month with that of the year before.
pub const DAYS_MAX: u64 = 400;

/// UTC days since 1970.
pub const fn day(at: Timestamp) -> u64 {
    at.as_millis() / 86_400_000
}

/// The risk scores of a set of devices.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RiskTally {
    /// Devices at each risk level, lowest first.
    pub levels: Vec<u64>,
    pub score_sum: u64,
    pub max_score: u8,
}

record!(RiskTally { levels, score_sum, max_score });

/// The tally of each site, and under `None` that of the tenant.
pub type Measurement = Vec<(Option<SiteId>, RiskTally)>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RiskHistory {
    tenant: TenantId,
    pub site: Option<SiteId>,
    /// Oldest first.
    pub days: Vec<(Timestamp, RiskTally)>,
}

record!(RiskHistory { tenant, site, days });

impl Entity for RiskHistory {
    type Key = (TenantId, Option<SiteId>);
    const KIND: u8 = 181;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

impl Scoped for RiskHistory {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        self.site.as_slice()
    }
}

/// Whether a point is of one of the `days` before today.
pub(super) fn is_kept(at: Timestamp, days: u64, times: Times) -> bool {
    day(at) < day(times.later()) && day(times.earlier()).saturating_sub(day(at)) <= days
}

pub(in crate::state) const RECORD: Handler<Measurement> = Handler {
    apply: |state, call, measurement| state.record_risk(call, measurement),
    audit: None,
    scope: |_| Scope::Tenant,
};

impl State {
    fn record_risk(&mut self, call: &Call<'_>, measurement: &Measurement) -> Receipt {
        let times = self.times();
        for (site, tally) in measurement {
            let key = (call.actor.tenant.clone(), site.clone());
            let known = self.tables.risk_history.get(&key).into_iter().flat_map(|row| &row.days);
            let kept = known.filter(|(at, _)| is_kept(*at, DAYS_MAX - 1, times));
            let days = kept.cloned().chain([(times.later(), tally.clone())]).collect();
            self.tables.risk_history.insert(RiskHistory { tenant: key.0, site: key.1, days });
        }
        Receipt::Accepted
    }

    pub fn risk_recorded_at(&self, tenant: &TenantId) -> Option<Timestamp> {
        Some(self.tables.risk_history.get(&(tenant.clone(), None))?.days.last()?.0)
    }
}
