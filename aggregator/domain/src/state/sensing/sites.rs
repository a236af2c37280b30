//! The [`Site`] row: one facility and its counters.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::actor::Scoped;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// A facility.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// The owning tenant.
    pub tenant: TenantId,
    /// The site's id, as used in URLs.
    pub id: SiteId,
    /// The display name.
    pub title: String,
    /// The leader's time when the site was defined.
    pub defined_at: Timestamp,
    /// The number of sensors enrolled at the site, including revoked ones.
    pub sensors: u32,
    /// The number of device rows that are currently recorded at the site.
    pub devices: u64,
    /// The number of events from the site, excluding those counted in `merged`.
    pub events: u64,
    /// The number of events recognised as duplicates: another sensor of the site reported the same
    /// event within two seconds.
    pub merged: u64,
    /// The leader's time when the site's first batch was applied.
    pub first_received: Option<Timestamp>,
    /// The event time of the site's latest event.
    pub last_event: Option<Timestamp>,
    /// The leader's time when the site's latest batch was applied.
    pub last_received: Option<Timestamp>,
}

record!(Site {
    tenant,
    id,
    title,
    defined_at,
    sensors,
    devices,
    events,
    merged,
    first_received,
    last_event,
    last_received,
});

impl Scoped for Site {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.id)
    }
}

impl Entity for Site {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 2;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.id.clone())
    }
}
