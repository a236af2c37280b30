//! Whether an attack would be seen: the mirror gives conversations, and the rules have their history.

use std::net::IpAddr;

use wardmesh_common::doctor::mirror::explain;
use wardmesh_common::doctor::{MIRRORED, NO_MIRROR_REMEDY};
use wardmesh_common::time::Timestamp;
use wardmesh_detection::behaviours::history_needed;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_inventory::summary::display_name;
use wardmesh_model::system::faults::Fault;

use crate::QueryApi;
use crate::view::View;

/// What is wrong with a sensor's mirror. One that has never had a mirror fails at once; one that has lost it turns blind.
pub(super) fn mirror_faults(view: &View<'_>, sensor: &Sensor) -> Vec<Fault> {
    let site = &sensor.site;
    if sensor.health.get(MIRRORED) == Some(&0) && !sensor.health.contains_key("lines") {
        let message = format!("{} hears only broadcasts and its own traffic", sensor.name);
        return vec![Fault::failure("capture", message, NO_MIRROR_REMEDY).at(site)];
    }
    let name = |host: IpAddr| {
        let holder = view.holder_of(&sensor.site, host, sensor.last_event.unwrap_or(view.at()));
        let name = holder.and_then(|id| view.device(id)).map(|device| display_name(&device));
        match name.filter(|name| name.parse::<IpAddr>().is_err()) {
            Some(name) => format!("{name} at {host}"),
            None => host.to_string(),
        }
    };
    let warnings = explain(&view.mirror_faults(sensor), name).into_iter();
    warnings
        .map(|one| Fault::warning(one.check, one.says, one.fix).at(site).about(&sensor.name))
        .collect()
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
        Some(Fault::warning("learning", message, remedy).at(&site.id))
    }
}
