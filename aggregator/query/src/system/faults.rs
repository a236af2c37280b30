//! The one list of faults: whether conversations are seen, baselines exist, feeds are fresh, alarms arrive and the machine works.
//!
//! `doctor`, every page's header, Coverage, the checklist and the metrics read it.

mod alarms;
pub(crate) mod clock;
mod feeds;
mod losses;
mod sight;

use wardmesh_common::id::SiteId;
use wardmesh_model::system::faults::Fault;
use wardmesh_model::system::sensors::SensorState;
use wardmesh_model::system::sites::SiteHealth;

use crate::QueryApi;
use crate::access::principal::Principal;
use crate::system::site_health::{Now, Watch};
use crate::view::View;

impl QueryApi {
    /// The health of the sites. The sensor of `serve` counts as blind as soon as it has no working interface.
    pub fn watch<'a>(&self, view: &'a View<'_>, now: Now) -> Watch<'a> {
        Watch::of(
            view,
            now,
            self.backend.machine().and_then(|machine| machine.health().idle_sensor),
        )
    }

    /// The faults that a caller may know of, the failures first.
    pub fn faults(&self, caller: &Principal, now: Now) -> Vec<Fault> {
        let machine = self.backend.machine().map(|machine| machine.health()).unwrap_or_default();
        let mut faults = Vec::from_iter(self.clock_fault());
        if caller.runs_the_cluster() {
            faults.extend(self.logout_fault());
            faults.extend(self.second_factor_fault());
        }
        if self.backend.is_disk_full() {
            let message = "this node's disk is full, so it stores no events or changes";
            faults.push(Fault::failure(
                "disk",
                message,
                "free some space, but delete nothing in the data folder",
            ));
        }
        let view = self.view_of(caller);
        let watch = Watch::of(&view, now, machine.idle_sensor);
        if caller.runs_the_cluster() {
            // A site that other sensors cover needs no interface on the server.
            let is_covered = |site: &_| watch.is_capturing(site);
            let matters =
                |fault: &Fault| fault.failed || !fault.site.as_ref().is_some_and(is_covered);
            faults.extend(machine.faults.into_iter().filter(matters));
        }
        let has_delivered = |site: &SiteId| {
            view.sensors().any(|sensor| {
                sensor.site == *site
                    && sensor.revoked_at.is_none()
                    && sensor.last_received.is_some()
                    && Some(sensor.id) != machine.idle_sensor
            })
        };
        for site in view.sites() {
            let cause = match watch.health(&site.id) {
                SiteHealth::Silent => "none of its sensors reports",
                SiteHealth::Blind => "none of its sensors receives traffic",
                _ => continue,
            };
            if has_delivered(&site.id) {
                let remedy =
                    "check the mirror port, and run 'wardmesh-sensor doctor' on each sensor's host";
                let fault = Fault::failure("capture", format!("not capturing: {cause}"), remedy);
                faults.push(fault.at(&site.id));
            }
        }
        let listening = view.sensors().filter(|one| {
            now.state_of(one) == SensorState::Online && Some(one.id) != machine.idle_sensor
        });
        faults.extend(listening.flat_map(|sensor| sight::mirror_faults(&view, sensor)));
        let capturing = view.sites().filter(|site| watch.is_capturing(&site.id));
        faults.extend(capturing.filter_map(|site| self.learning_fault(&view, site)));
        faults.extend(losses::faults(&view));
        faults.extend(feeds::stale_feeds(&view));
        if caller.sites.is_none() {
            faults.extend(alarms::faults(&view));
        }
        let (mut failures, warnings): (Vec<_>, Vec<_>) =
            faults.into_iter().partition(|fault| fault.failed);
        failures.extend(warnings);
        failures
    }
}
