//! The counts behind each site's rates, on each of the last days. Since apply version 3.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::risk_history::is_kept;
use crate::state::actor::{Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// A measurement is compared with one up to this many days older.
const DAYS_MAX: u64 = 30;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SiteCounts {
    pub devices: u64,
    /// Devices under a deployed policy.
    pub segmented: u64,
    pub medical: u64,
    /// This and the next three count medical devices.
    pub without_model: u64,
    pub unlisted: u64,
    pub exposed: u64,
    pub unchecked: u64,
    pub overdue_work: u64,
}

record!(SiteCounts {
    devices,
    segmented,
    medical,
    without_model,
    unlisted,
    exposed,
    unchecked,
    overdue_work
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiteRates {
    tenant: TenantId,
    pub site: SiteId,
    /// The last measurement of each UTC day, oldest first.
    pub days: Vec<(Timestamp, SiteCounts)>,
}

record!(SiteRates { tenant, site, days });

impl Entity for SiteRates {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 163;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

impl Scoped for SiteRates {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.site)
    }
}

pub(in crate::state) const RECORD: Handler<Vec<(SiteId, SiteCounts)>> = Handler {
    apply: |state, call, measurement| {
        let times = state.times();
        for (site, counts) in measurement {
            let key = (call.actor.tenant.clone(), site.clone());
            let known = state.tables.site_rates.get(&key).into_iter().flat_map(|row| &row.days);
            let kept = known.filter(|(at, _)| is_kept(*at, DAYS_MAX, times));
            let days = kept.cloned().chain([(times.later(), counts.clone())]).collect();
            state.tables.site_rates.insert(SiteRates { tenant: key.0, site: key.1, days });
        }
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
