//! Opens and closes epochs on a sensor's hello, and detects restored disk images.
//!
//! Epochs are ordered by their first hello, never by a clock. A hello of the newest epoch closes
//! the epochs that it does not list. A hello of an older epoch (from a clone, or delayed) opens
//! that epoch beside the newest; otherwise the two would close and reopen each other forever.

use wardmesh_common::id::{SensorId, TenantId};
use wardmesh_common::wire::Lane;

use crate::state::sensing::dedup::{
    Epoch, Epochs, FULL_CHAIN_EPOCHS_MAX, OPEN_EPOCHS_MAX, TOMBSTONES_MAX,
};

/// Evidence of a restored disk image: the last sequence number that a hello reports for a lane (its
/// tail) is below the lane's watermark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OlderImage {
    /// The affected epoch.
    pub epoch: u64,
    /// The lane's last sequence number according to the sensor.
    pub tail: u64,
}

/// The earlier epochs that a hello lists, limited to the last `OPEN_EPOCHS_MAX - 1`.
pub(super) fn held(hello: &OpenEpoch) -> &[u64] {
    let newest = hello.held.len().saturating_sub(OPEN_EPOCHS_MAX - 1);
    hello.held.get(newest..).unwrap_or_default()
}

/// The command that opens the epochs in a sensor's hello (`Action::OpenEpoch`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenEpoch {
    /// The sensor that sent the hello.
    pub sensor: SensorId,
    /// The tenant in the sensor's certificate. The command is refused if the sensor is enrolled
    /// with another tenant.
    pub tenant: TenantId,
    /// The id of the sensor's current epoch.
    pub epoch: u64,
    /// Earlier epochs that still have batches in the spool. A hello of the newest epoch closes the
    /// open epochs that are neither `epoch` nor listed here.
    pub held: Vec<u64>,
    /// The lane that the hello opens.
    pub lane: Lane,
    /// The lane's last sequence numbers: first the last one sealed in `epoch`, then the last one
    /// spooled for each epoch in `held` (0 for none). Empty if the sensor does not report them.
    pub tails: Vec<u64>,
    /// The sensor's `address:port`, as seen by the node.
    pub remote: String,
    /// The sensor's software version.
    pub version: String,
}

impl OpenEpoch {
    /// The lane's last sequence number in `epoch`. Returns `None` if the hello reports none, or if
    /// `epoch` is an earlier epoch with no spooled batch in this lane.
    #[must_use]
    pub fn tail(&self, epoch: u64) -> Option<u64> {
        if epoch == self.epoch {
            return self.tails.first().copied();
        }
        let at = self.held.iter().position(|held| *held == epoch)?;
        self.tails.get(at + 1).copied().filter(|tail| *tail > 0)
    }
}

impl Epochs {
    /// Opens the hello's epoch and those in `hello.held`, and closes all others. A hello of an
    /// older epoch closes others only to stay within `OPEN_EPOCHS_MAX`. Once a `PastStart` row has
    /// been overwritten, unknown epochs in `hello.held` go to `refused` instead of being opened.
    ///
    /// A reopened epoch resumes at its watermarks, so no batch is applied twice. Returns any
    /// evidence of a restored image, and the epochs that overflowed the closed list, which the
    /// caller must store as `PastStart` rows.
    pub(in crate::state) fn open(&mut self, hello: &OpenEpoch) -> (Option<OlderImage>, Vec<Epoch>) {
        let held = held(hello);
        let is_new = self.find(hello.epoch).is_none();
        let comes_back = !is_new && hello.epoch != self.newest;
        if is_new {
            self.newest = hello.epoch;
        }
        let named = |known: &Epoch| known.epoch == hello.epoch || held.contains(&known.epoch);
        let stays = |known: &Epoch| comes_back || named(known);
        let (mut open, closing): (Vec<_>, Vec<_>) = self.open.drain(..).partition(stays);
        let (again, closed): (Vec<_>, Vec<_>) = self.closed.drain(..).partition(named);
        open.extend(again);
        self.refused.clear();
        for &new in held.iter().chain([&hello.epoch]) {
            if open.iter().any(|known| known.epoch == new) {
                continue;
            }
            // Once past epochs have been overwritten, an unknown held epoch may be one of them.
            // Only the hello's own epoch, which the sensor has just chosen, is taken as new.
            if self.has_forgotten() && new != hello.epoch {
                self.refused.push(new);
            } else {
                open.push(Epoch { epoch: new, ..Epoch::default() });
            }
        }
        let newest = self.newest;
        let mut closed: Vec<Epoch> = closed.into_iter().chain(closing).collect();
        while open.len() > OPEN_EPOCHS_MAX {
            let runs = |known: &Epoch| known.epoch == newest || known.epoch == hello.epoch;
            let spare = open.iter().position(|known| !named(known) && !runs(known));
            let at = spare.or_else(|| open.iter().position(|known| !runs(known)));
            closed.push(open.remove(at.unwrap_or_default()));
        }
        let past = closed.drain(..closed.len().saturating_sub(TOMBSTONES_MAX)).collect::<Vec<_>>();
        let whole = closed.len().saturating_sub(FULL_CHAIN_EPOCHS_MAX);
        for old in closed.iter_mut().take(whole) {
            old.urgent.shrink();
            old.bulk.shrink();
        }
        (self.open, self.closed) = (open, closed);
        (self.learn(hello, comes_back), past)
    }

    /// Records the hello's source address. Unless the hello is from an older epoch (`comes_back`),
    /// also records `Mark::end` of the hello's lane in the other epochs. Returns evidence of a
    /// restored image if a reported last sequence number is below its watermark.
    fn learn(&mut self, hello: &OpenEpoch, comes_back: bool) -> Option<OlderImage> {
        let lane = hello.lane;
        let mut older = None;
        for known in self.open.iter_mut().chain(&mut self.closed) {
            let is_own = known.epoch == hello.epoch;
            if is_own {
                crate::state::storage::text::clipped(&hello.remote).clone_into(&mut known.remote);
            }
            let told = hello.tail(known.epoch);
            let epoch = known.epoch;
            let mark = known.mark_mut(lane);
            if let Some(tail) = told
                && tail < mark.seq
            {
                older = Some(OlderImage { epoch, tail });
            }
            if !comes_back && !is_own {
                let end = mark.seq.max(told.unwrap_or_default());
                mark.end = Some(mark.end.unwrap_or_default().max(end));
            }
        }
        older
    }
}
