//! Sensors that are not heard any more, or hear nothing: what happens there is not seen, which is no sign of peace.
//!
//! Only time shows it, so that it is looked for at each tick.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::authority::LIFE;

use super::findings::Cause;
use crate::correlate::{Blindness, Outage, Subject};
use crate::state::sensing::sensors::Sensor;
use crate::state::{Entry, Feature, State};

/// A sensor reports at least its health every minute; after five it is silent.
pub const SILENT_AFTER: Duration = Duration::from_mins(5);

/// No network is without a frame for so long.
const BLIND_AFTER: Duration = Duration::from_mins(15);

/// Ticks come at least every five seconds. A cluster that had none for so long was away itself, or its clock was set: sensors have the
/// time from then on to be heard again.
const AWAY_AFTER: Duration = Duration::from_secs(30);

/// The interval at which findings that wait only for time are raised or resolved.
const REVIEW_MILLIS: u64 = 10_000;

impl Sensor {
    /// Whether nothing has come from it for too long.
    #[must_use]
    pub fn is_silent(&self, now: Timestamp) -> bool {
        self.last_received.is_some_and(|heard| now.since(heard) > SILENT_AFTER)
    }

    /// Whether it is silent, and whether it is heard and has reported no frame for too long, as far as the cluster could
    /// tell since some time. From apply version 2, only a batch or a frame ends an outage.
    pub(super) fn outages(&self, now: Timestamp, since: Timestamp, is_v1: bool) -> (bool, bool) {
        let lacks = |last: Option<Timestamp>, longest| {
            last.is_some_and(|last| now.since(last.max(since)) > longest)
        };
        let goes_on = |outage: Option<Outage>, last: Option<Timestamp>, longest| {
            !is_v1
                && outage.is_some_and(|outage| outage.lasts)
                && last.is_some_and(|last| now.since(last) > longest)
        };
        let silent = lacks(self.last_received, SILENT_AFTER)
            || goes_on(self.silent, self.last_received, SILENT_AFTER);
        let turns_blind = !silent && lacks(self.last_frames, BLIND_AFTER);
        (silent, turns_blind || goes_on(self.blind, self.last_frames, BLIND_AFTER))
    }

    /// Whether it was ever heard, and is still wanted.
    pub(super) fn is_watching(&self) -> bool {
        self.revoked_at.is_none() && self.last_received.is_some()
    }

    /// Whether an outage lasts.
    pub(super) fn is_out(&self) -> bool {
        [self.silent, self.blind].into_iter().flatten().any(|outage| outage.lasts)
    }

    /// Whether it should have renewed its certificate days ago: it does so after two thirds of its life.
    fn is_overdue(&self, now: Timestamp) -> bool {
        self.certification.is_some_and(|own| now > own.since.plus(LIFE * 5 / 6))
    }

    /// Whether an outage began or ended.
    fn turned(&self, now: Timestamp, since: Timestamp, is_v1: bool) -> bool {
        let lasts = |outage: Option<Outage>| outage.is_some_and(|outage| outage.lasts);
        let known = (lasts(self.silent), lasts(self.blind));
        let turned =
            known != self.outages(now, since, is_v1) || lasts(self.overdue) != self.is_overdue(now);
        self.revoked_at.is_none() && turned
    }
}

impl State {
    /// Notes which outages began and ended.
    pub(in crate::state) fn watch_sensors(&mut self, entry: &mut Entry) {
        let now = entry.at;
        if now.since(self.core.ticked_at) > AWAY_AFTER {
            self.core.watched_since = now;
        }
        let is_review_due =
            now.as_millis() / REVIEW_MILLIS != self.core.ticked_at.as_millis() / REVIEW_MILLIS;
        self.core.ticked_at = now;
        let (since, is_v1) = (self.core.watched_since, self.is_v1());
        let sensors = self.tables.sensors.in_row_order();
        let turned = sensors.filter(|sensor| sensor.turned(now, since, is_v1));
        let turned: Vec<SensorId> = turned.map(|sensor| sensor.id).collect();
        let mut sites = Vec::new();
        for id in turned {
            let Some(sensor) = self.tables.sensors.get_mut(&id) else { continue };
            let (silent, blind) = sensor.outages(now, since, is_v1);
            sensor.silent = Outage::follow(sensor.silent, now, silent);
            sensor.blind = Outage::follow(sensor.blind, now, blind);
            sensor.overdue = Outage::follow(sensor.overdue, now, sensor.is_overdue(now));
            sites.push((sensor.tenant.clone(), sensor.site.clone()));
        }
        sites.sort_unstable();
        sites.dedup();
        sites.into_iter().for_each(|(tenant, site)| self.judge_site(entry, &tenant, &site));
        if is_review_due && self.has(Feature::GroupedOutages) {
            self.review_outages(entry, |_| true);
        }
    }

    /// The sites where a sensor hears something.
    pub(super) fn seen_sites(&self, tenant: &TenantId) -> BTreeSet<&SiteId> {
        let hearing =
            self.sensors(tenant).filter(|sensor| sensor.is_watching() && !sensor.is_out());
        hearing.map(|sensor| &sensor.site).collect()
    }

    /// The sensors of a site that were ever heard, and those of them that are silent or blind.
    fn count_sensors(&self, tenant: &TenantId, site: &SiteId) -> (u32, u32) {
        let (mut sensors, mut out) = (0, 0);
        let here = self.sensors(tenant).filter(|sensor| sensor.site == *site);
        for sensor in here.filter(|sensor| sensor.is_watching()) {
            sensors += 1;
            out += u32::from(sensor.is_out());
        }
        (sensors, out)
    }

    /// Resolves the outages of a site's revoked sensors, without claiming that they have recovered.
    fn close_revoked(&mut self, tenant: &TenantId, site: &SiteId) {
        let revoked = self
            .sensors(tenant)
            .filter(|sensor| sensor.site == *site && sensor.revoked_at.is_some());
        for id in revoked.map(|sensor| sensor.id).collect::<Vec<_>>() {
            for rule in [RuleName::SensorSilent, RuleName::SensorBlind, RuleName::CertificateEnds] {
                let cause = Cause {
                    tenant: tenant.clone(),
                    kind: rule.to_string(),
                    subject: id.to_string(),
                };
                self.resolve_cause(&cause, "the sensor was revoked");
            }
        }
    }

    /// Raises that a site is not seen at all, or is seen again.
    pub(in crate::state) fn judge_site(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        site: &SiteId,
    ) {
        if !self.is_v1() {
            self.close_revoked(tenant, site);
        }
        if self.has(Feature::GroupedOutages) {
            return self
                .review_outages(entry, |sensor| sensor.tenant == *tenant && sensor.site == *site);
        }
        // Retirement revokes the sensors one at a time.
        let (sensors, out) = if self.is_site_retired(tenant, site) {
            (0, 0)
        } else {
            self.count_sensors(tenant, site)
        };
        let subject = Subject::Site(Blindness { site, sensors, out, at: entry.at });
        let verdicts = self.judged(tenant, &subject);
        self.raise_all(entry, verdicts);
    }
}
