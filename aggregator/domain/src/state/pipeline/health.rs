//! A sensor's health events.

use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::{ArchivedCounter, ArchivedEvent};

use super::run::Run;
use crate::state::detection::disk_space::DISK_FULL_SECONDS;
use crate::state::inventory::track::Place;
use crate::state::{Entry, State};

impl State {
    pub(super) fn count_health(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        run: &Run<'_>,
        event: &ArchivedEvent,
        at: Timestamp,
    ) {
        let interface = run.interface(event);
        let Some(sensor) = self.tables.sensors.get_mut(&place.sensor) else { return };
        let count = |name| {
            let named =
                |counter: &&ArchivedCounter| run.words.name(counter.key.to_native()) == name;
            event.counters.iter().find(named).map_or(0, |counter| counter.value.to_native())
        };
        let (vlan, frames) = (event.party().vlan, count("frames"));
        if frames > 0 {
            sensor.last_frames = Some(entry.at);
            sensor.cover((interface, vlan), frames, count("bytes"), at);
        }
        if vlan.is_some() {
            // They are in the interface's own counts as well.
            return;
        }
        let mut waited = 0;
        for counter in event.counters.iter() {
            let (name, value) =
                (run.words.name(counter.key.to_native()), counter.value.to_native());
            sensor.count_health(name, value);
            if name == DISK_FULL_SECONDS {
                waited = value;
            }
        }
        if waited > 0 {
            self.spool_ran_short(entry, place, waited);
        }
    }
}
