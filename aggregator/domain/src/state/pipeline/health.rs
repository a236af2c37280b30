//! Applies a sensor's health events: counters, coverage, mirror faults and spool stalls.

use std::time::Duration;

use wardmesh_common::doctor::MIRRORED;
use wardmesh_common::doctor::mirror::{Kind, MirrorFault};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::{ArchivedCounter, ArchivedEvent};

use super::run::BatchContext;
use crate::state::detection::disk_space::{DISK_FULL_SECONDS, SpoolLoss};
use crate::state::inventory::track::Place;
use crate::state::sensing::periods::{QUIET_MAX, minute_of};
use crate::state::{Entry, Feature, State};

/// Begins the names of the counters of events that a spool refused or lost.
const SPOOL_LOSS: &str = "dropped.spool.";

/// The counter of the seconds from a full spool's first refusal to the report.
const REFUSING_SECONDS: &str = "spool.refusing_seconds";

/// A `Drops` fault, if the kernel dropped at least one packet in a thousand during capture.
fn drops(dropped: u64, frames: u64) -> Option<MirrorFault> {
    let permille = dropped.saturating_mul(1_000).checked_div(dropped.saturating_add(frames))?;
    (permille > 0).then(|| MirrorFault {
        kind: Kind::Drops,
        network: String::new(),
        hosts: Vec::new(),
        host_count: 0,
        permille: permille as u32,
    })
}

impl State {
    pub(super) fn count_health(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        run: &mut BatchContext<'_>,
        event: &ArchivedEvent,
        at: Timestamp,
    ) {
        let interface = run.interface(event);
        let needs_unicast = self.has(Feature::BroadcastsAreNoSight);
        let count = |name| {
            let named =
                |counter: &&ArchivedCounter| run.words.name(counter.key.to_native()) == name;
            event.counters.iter().find(named).map(|counter| counter.value.to_native())
        };
        let vlan = event.party().vlan;
        let frames = count("frames").unwrap_or(0);
        // Without this counter, a longer loss still shows as a hole in the site's data.
        let losing = count(REFUSING_SECONDS).map_or(QUIET_MAX, Duration::from_secs);
        if self.has(Feature::MirrorFaults) {
            let values = |key: &str| {
                let named = run.words.named(event).filter(|(name, _)| *name == key);
                named.flat_map(|(_, values)| values).collect()
            };
            let drops = || drops(count("dropped.capture.kernel")?, frames);
            if let Some(fault) = MirrorFault::read(values).or_else(drops) {
                self.note_mirror_fault(place.sensor, fault, entry.at);
            }
        }
        let Some(sensor) = self.tables.sensors.get_mut(&place.sensor) else { return };
        let has_sight = match needs_unicast {
            true => {
                vlan.is_none() && count(MIRRORED).unwrap_or(frames) > 0 || count("lines").is_some()
            }
            false => frames > 0,
        };
        if has_sight {
            sensor.last_frames = Some(entry.at);
            run.tally.sighted.push(minute_of(at));
        }
        if frames > 0 {
            sensor.cover((interface, vlan), frames, count("bytes").unwrap_or(0), at);
        }
        if vlan.is_some() {
            // A VLAN's counters are already included in those of its interface.
            return;
        }
        let (mut waited, mut loss) = (0, None);
        for counter in event.counters.iter() {
            let (name, value) =
                (run.words.name(counter.key.to_native()), counter.value.to_native());
            sensor.count_health(name, value);
            if name == DISK_FULL_SECONDS {
                waited = value;
            } else if value > 0 && name.starts_with(SPOOL_LOSS) {
                let loss =
                    loss.get_or_insert(SpoolLoss { events: 0, from: at.minus(losing), until: at });
                if name.ends_with("_events") {
                    loss.events = loss.events.saturating_add(value);
                }
            }
        }
        run.tally.losses.extend(loss.map(|loss| (loss.from, loss.until)));
        let loss = loss.filter(|_| self.has(Feature::SpoolsAccounted));
        if waited > 0 || loss.is_some() {
            self.spool_ran_short(entry, place, waited, loss);
        }
    }
}
