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
    if sensor.health.get(MIRRORED) != Some(&0) || sensor.health.contains_key("lines") {
        return None;
    }
    let frames = sensor.health.get("frames")?;
    let message = format!("{} has heard {frames} frames, and all were broadcasts", sensor.name);
    Some(Fault::failure("capture", message, NO_MIRROR_REMEDY).at(sensor.site.as_str()))
}

impl QueryApi {
    /// When the behaviour rules begin at a site, if that is still to come. They learn again after their history was lost.
    pub fn learning_until(&self, view: &View<'_>, site: &Site) -> Option<Timestamp> {
        view.learning_until(site).or_else(|| {
            let latest = site.last_event?;
            let first =
                self.backend.rollups()?.first_hour(&site.tenant, &site.id).unwrap_or(latest);
            let end = first.plus(history_needed(view.learning_period(site)));
            (end > latest).then_some(end)
        })
    }

    pub(super) fn learning_fault(&self, view: &View<'_>, site: &Site) -> Option<Fault> {
        let until = self.learning_until(view, site)?.to_rfc3339_millis();
        let message = format!("detection is learning until {until:.10}, and misses most attacks");
        let remedy = "wait; 'wardmesh detection coverage' lists what is watched already";
        Some(Fault::warning("learning", message, remedy).at(site.id.as_str()))
    }
}
