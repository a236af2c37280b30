//! Evaluates the clues of readers that share an interface, and batches the resulting signals and flow reports.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use wardmesh_common::clock;
use wardmesh_common::wire::v1;

use super::{Source, Ward};
use crate::batch::{Archive, Batcher};
use crate::pipeline::SharedSignals;
use crate::reader::{Outlet, random_key};

/// The shared detectors, by interface name.
pub(crate) type Hub = Mutex<BTreeMap<String, SharedSignals>>;

/// Passes each clue of a batch to the detectors.
pub(super) fn feed(shared: &mut SharedSignals, clues: &Archive) {
    let Ok(batch) = v1::open(&clues.bytes, clues.events) else { return };
    (0..clues.events as usize).filter_map(|at| batch.event(at)).for_each(|clue| shared.push(clue));
}

impl Ward {
    /// Runs `step` on the detectors of a shared interface and spools the signals that are due.
    pub(super) fn correlate<O: Outlet>(
        &self,
        source: &Source,
        intake: &mut O,
        step: impl FnOnce(&mut SharedSignals),
    ) -> Result<(), O::Error> {
        if !source.is_shared() {
            return Ok(());
        }
        let mut hub = self.hub.lock().unwrap_or_else(PoisonError::into_inner);
        let shared = hub
            .entry(source.name.clone())
            .or_insert_with(|| SharedSignals::new(random_key(), &self.settings));
        step(shared);
        let signals = shared.poll(clock::now());
        drop(hub);
        if signals.is_empty() {
            return Ok(());
        }
        let mut batcher = Batcher::new(self.sensor, vec![source.name.clone()]);
        batcher.seal_all(signals).into_iter().try_for_each(|archive| intake.take(archive))
    }
}
