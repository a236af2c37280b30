//! Adds to an alert the medical devices that depend on its hosts, so that a message can name them without the traffic.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_domain::state::detection::steps::HARM;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::flows::dependents::{Dependents, has_history};
use wardmesh_inventory::host_kinds::{class_noun, is_care_device, is_care_host};
use wardmesh_inventory::profiling::explain;
use wardmesh_inventory::summary::built_in;
use wardmesh_store::rollups::{DAY, Query};

use super::Sources;
use crate::findings::dependents::{DependentDevices, NO_DEPENDENTS};
use crate::findings::{DEPENDENTS, SOURCE_DEPENDENTS, device_within, traffic};

/// A device that has not called a host for this long does not depend on it.
const HISTORY: Duration = DAY.saturating_mul(14);

/// A member of an alert's detail that is still to be filled.
struct Wanted {
    alert: usize,
    member: &'static str,
    host: DeviceId,
}

impl Sources<'_> {
    /// The traffic is read once for each finding and host.
    pub(super) fn add_dependents(&self, alerts: &mut [Alert]) -> io::Result<()> {
        let wanted = self.keep_known_dependents(alerts);
        let Some(earliest) = wanted.iter().map(|one| alerts[one.alert].at).min() else {
            return Ok(());
        };
        let mut found = BTreeMap::new();
        for &Wanted { host, .. } in &wanted {
            let state = self.state();
            let device = device_within(&state, self.tenant, host, None);
            // A clinical server may poll its devices.
            let with_contacted =
                device.is_some_and(|one| is_care_host(&one) && !is_care_device(&one));
            found.insert(host, Dependents { server: host, with_contacted, found: BTreeMap::new() });
        }
        let devices = Some(Vec::from_iter(found.keys().copied()));
        let query = Query { devices, since: Some(earliest.minus(HISTORY)), ..self.query() };
        self.rollups.scan(&query, self.state, |row| {
            for id in row.devices() {
                found.entry(id).and_modify(|dependents| dependents.add(row));
            }
        })?;
        for Wanted { alert, member, host } in wanted {
            let alert = &mut alerts[alert];
            let began = alert.detail.get("began").and_then(|time| time.parse().ok());
            let began = began.unwrap_or(alert.at);
            let state = self.state();
            let text = words(&state, self.tenant, &found[&host], began).or_else(|| {
                let device = device_within(&state, self.tenant, host, None)?;
                has_history(self.rollups, &device, began).then(|| NO_DEPENDENTS.to_owned())
            });
            alert.detail.extend(text.map(|text| (member.to_owned(), text)));
        }
        Ok(())
    }

    /// Copies what the alerts' findings already say, and returns the rest.
    fn keep_known_dependents(&self, alerts: &mut [Alert]) -> Vec<Wanted> {
        let mut wanted = Vec::new();
        for (at, alert) in alerts.iter_mut().enumerate() {
            if catalogue::find(&alert.key.rule).is_none_or(|rule| rule.tactic().is_none()) {
                continue;
            }
            let state = self.state();
            let known =
                state.finding_of(self.tenant, &alert.key).filter(|one| one.status.is_pending());
            let before = known.map(|one| traffic(&state, one)).unwrap_or_default();
            let victim = alert.facts.peer.filter(|_| alert.detail.contains_key(HARM));
            for (member, end, end_before) in [
                (SOURCE_DEPENDENTS, alert.facts.source, before.source),
                (DEPENDENTS, victim, before.peer),
            ] {
                let Some(host) = end.and_then(|end| end.device) else { continue };
                let is_same = end_before.is_some_and(|end| end.device == Some(host));
                match known.and_then(|one| one.detail.get(member)).filter(|_| is_same) {
                    Some(text) => alert.set_detail(member, text),
                    None => wanted.push(Wanted { alert: at, member, host }),
                }
            }
        }
        wanted
    }
}

/// An intruder can make its victims call it, so later ones do not count.
fn words(
    state: &State,
    tenant: &TenantId,
    dependents: &Dependents,
    began: Timestamp,
) -> Option<String> {
    let mut devices = DependentDevices::default();
    for dependent in dependents.found.values() {
        let is_earlier = dependent.counts.first < began;
        let device = dependent.end.device.and_then(|id| device_within(state, tenant, id, None));
        let Some(device) = device.filter(|device| is_earlier && is_care_device(device)) else {
            continue;
        };
        *devices.counts.entry(class_noun(&device)).or_default() += 1;
        devices.has_life_support |= explain(built_in(), &device).life_support;
        let around = state.surroundings(&device);
        let area =
            around.label(&device, Field::CareArea).or(around.label(&device, Field::Location));
        devices.areas.extend(area.map(str::to_owned));
    }
    devices.into_text()
}
