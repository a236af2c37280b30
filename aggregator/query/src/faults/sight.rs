//! Whether an attack would be seen: the mirror gives conversations, and the rules have their history.

use wardmesh_analysis::behaviours::history_needed;
use wardmesh_common::doctor::{MIRRORED, NO_MIRROR_REMEDY};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::sensors::Sensor;
use wardmesh_domain::state::sites::Site;

use super::Fault;
use crate::QueryApi;
use crate::view::View;

/// The fault of a sensor that has only ever heard broadcasts. One that has lost its mirror turns blind instead.
pub(super) fn mirror_fault(sensor: &Sensor) -> Option<Fault> {
    let has_other_source = sensor.health.contains_key("lines");
    let frames = sensor.health.get("frames")?;
    let message = format!("{} has heard {frames} frames, and all were broadcasts", sensor.name);
    (sensor.health.get(MIRRORED) == Some(&0) && !has_other_source)
        .then(|| Fault::failure("capture", message, NO_MIRROR_REMEDY).at(sensor.site.as_str()))
}

impl QueryApi {
    /// When the behaviour rules begin at a site, if that is still to come. They learn again after their history was lost.
    pub fn learning_until(&self, view: &View<'_>, site: &Site) -> Option<Timestamp> {
        let relearned =
            self.backend.rollups().zip(site.last_event).and_then(|(rollups, latest)| {
                let first = rollups.first_hour(&site.tenant, &site.id).unwrap_or(latest);
                Some(first.plus(history_needed(view.learning_period(site))))
                    .filter(|end| *end > latest)
            });
        view.learning_until(site).or(relearned)
    }

    pub(super) fn learning_fault(&self, view: &View<'_>, site: &Site) -> Option<Fault> {
        let until = self.learning_until(view, site)?.to_rfc3339_millis();
        let message = format!("detection is learning until {until:.10}, and misses most attacks");
        let remedy = "wait; 'wardmesh detection coverage' lists what is watched already";
        Some(Fault::warning("learning", message, remedy).at(site.id.as_str()))
    }
}
