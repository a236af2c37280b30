//! Finds silent sensors, so that an answer over several sites can state which data it lacks.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::outages::SILENT_AFTER;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_model::system::sensors::SensorState;
use wardmesh_model::system::sites::SiteHealth;

use crate::view::View;

/// What a sensor's last word is held against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Now {
    /// The leader's time, as this node knows it.
    At(Timestamp),
    /// The leader was not heard for as long as makes a sensor silent, or never.
    Unknown,
}

impl Now {
    /// The leader's time in a state that was in touch with the leader so long ago.
    pub fn of(view: &View<'_>, last_contact: Option<Duration>) -> Self {
        let touched = last_contact.is_some_and(|since| since <= SILENT_AFTER);
        if touched { Self::At(view.at()) } else { Self::Unknown }
    }

    pub fn state_of(self, sensor: &Sensor) -> SensorState {
        match (sensor.revoked_at, self, sensor.last_received) {
            (Some(_), _, _) => SensorState::Revoked,
            _ if sensor.quarantined_at.is_some() => SensorState::Quarantined,
            (None, Self::Unknown, _) => SensorState::Unknown,
            (None, Self::At(_), None) => SensorState::Enrolled,
            (None, Self::At(at), Some(_)) if sensor.is_silent(at) => SensorState::Silent,
            (None, Self::At(_), Some(_)) => SensorState::Online,
        }
    }
}

/// How many sensors of each site are admitted, how many of them are heard, and how many of those hear anything.
pub struct Watch<'a> {
    now: Now,
    sites: BTreeMap<&'a SiteId, (u32, u32, u32)>,
    retired: Vec<&'a SiteId>,
}

impl<'a> Watch<'a> {
    /// One look at each sensor. `idle` is one that is known to capture nothing.
    pub(crate) fn of(view: &'a View<'_>, now: Now, idle: Option<SensorId>) -> Self {
        let mut sites = BTreeMap::<_, (u32, u32, u32)>::new();
        for sensor in view.sensors().filter(|sensor| sensor.revoked_at.is_none()) {
            let (all, online, seeing) = sites.entry(&sensor.site).or_default();
            let is_online = now.state_of(sensor) == SensorState::Online;
            let is_blind = sensor.blind.is_some_and(|outage| outage.lasts);
            *all += 1;
            *online += u32::from(is_online);
            *seeing += u32::from(is_online && !is_blind && Some(sensor.id) != idle);
        }
        Self { now, sites, retired: view.retired_sites().collect() }
    }

    /// Whether any sensor of a site receives traffic.
    pub(crate) fn is_capturing(&self, site: &SiteId) -> bool {
        matches!(self.health(site), SiteHealth::Ok | SiteHealth::Degraded)
    }

    /// `unknown` (this node knows no time), `ok`, `degraded` (a sensor is not heard, or hears nothing), `silent` (none
    /// is heard), `blind` (none hears anything), `unwatched` (there is none) or `retired`.
    pub fn health(&self, site: &SiteId) -> SiteHealth {
        match (self.now, self.sites.get(site).copied().unwrap_or_default()) {
            _ if self.retired.contains(&site) => SiteHealth::Retired,
            (Now::Unknown, _) => SiteHealth::Unknown,
            (_, (0, ..)) => SiteHealth::Unwatched,
            (_, (_, 0, _)) => SiteHealth::Silent,
            (_, (.., 0)) => SiteHealth::Blind,
            (_, (all, _, seeing)) if seeing < all => SiteHealth::Degraded,
            _ => SiteHealth::Ok,
        }
    }
}

/// The sites of which something is missing.
pub fn partial_sites(view: &View<'_>, now: Now) -> Vec<SiteId> {
    let watch = Watch::of(view, now, None);
    let missing = view
        .sites()
        .filter(|site| !matches!(watch.health(&site.id), SiteHealth::Ok | SiteHealth::Retired));
    missing.map(|site| site.id.clone()).collect()
}
