//! Deduplicates batches with a watermark and the latest chain hashes for each sensor, epoch and
//! lane (see `ARCHITECTURE.md`, "Terms"). [`Epochs`] holds this state for one sensor. In an open
//! epoch, a batch's outcome depends on its sequence number:
//!
//! ```text
//! <= watermark, hash stored    same hash: Duplicate, or PassedOver if skipped; otherwise Forked
//! <= watermark, hash dropped   Duplicate; the sensor compares hashes before it resends
//! watermark + 1                continues the chain: applied; otherwise Forked
//! beyond that                  Gap
//! ```
//!
//! Deduplication uses no clock or time window, so a batch is applied at most once however late or
//! often it arrives. The reply to an accepted hello carries the chain hashes, from which the sensor
//! determines which of its spooled batches were applied.

use wardmesh_common::fault::{Fault, planted};
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::frame::Frame;
use wardmesh_common::wire::message::Reason;

use crate::state::receipt::{BatchReceipt, Watermark};
use crate::state::storage::record::record;

mod closed_epochs;
mod open;

pub use open::OpenEpoch;

pub use closed_epochs::PastStart;
pub(super) use closed_epochs::{recall, remember};
pub use open::OlderImage;

/// The number of chain hashes kept per lane, and the maximum number of a lane's batches in flight
/// (sent but not yet acknowledged).
///
/// The two are equal so that a batch that was applied but not acknowledged still has a stored hash
/// when the sensor resends it. A sensor restored from a disk image may hold older batches.
pub const WINDOW: usize = 32;

/// Maximum number of open epochs per sensor: the current one and those still in its spool.
///
/// If the spool holds more epochs, as after repeated crashes, the sensor's hello lists the oldest
/// ones. A later hello lists the rest, once the batches of the oldest have been delivered.
pub(crate) const OPEN_EPOCHS_MAX: usize = 16;

/// Maximum number of closed epochs kept in the sensor's row, where a resent batch is recognised as
/// a `Duplicate` at once.
///
/// The limit is low because every batch changes that row, which must then be rehashed. Older epochs
/// move to [`PastStart`] rows.
pub(crate) const TOMBSTONES_MAX: usize = 64;

/// Maximum number of [`PastStart`] rows per sensor; the most recent are kept.
///
/// A restored disk image may hold batches of any past epoch, so an epoch with applied batches must
/// not reopen at sequence number zero. With one restart a day the limit lasts eleven years, and at
/// about 250 bytes a row it costs 1 MiB per sensor.
///
/// Once a row has been overwritten, an unknown epoch in [`OpenEpoch::held`] is not opened, because
/// its batches may have been applied. Those batches are rejected with [`Reason::PassedOver`] and
/// become dead letters: kept and counted, but never applied twice.
pub(crate) const PAST_STARTS_MAX: u64 = 4_096;

/// The number of most recently closed epochs that keep all their chain hashes. Older epochs keep
/// only each lane's last hash, because the sensor's row is rehashed often.
const FULL_CHAIN_EPOCHS_MAX: usize = 8;

/// The watermark of one lane of one epoch, with its recent chain hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// The last applied or skipped sequence number; 0 before the first.
    pub seq: u64,
    /// The number of events applied up to `seq`, excluding those of skipped batches.
    pub events: u64,
    /// The chain hashes of the latest batches, oldest first and ending at `seq`; at most
    /// [`WINDOW`].
    pub chains: Vec<u64>,
    /// Bit n is set if the batch at `seq - n` was skipped instead of applied.
    pub skipped: u32,
    /// The last sequence number known to have been sealed when a later epoch began; `None` until a
    /// later epoch's hello opens this lane. A batch beyond this number shows that this epoch's
    /// process was still running.
    pub end: Option<u64>,
}

record!(Mark { seq, events, chains, skipped, end });

/// The result of comparing a batch at or below the watermark with the stored chain hashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Known {
    /// The same batch was applied.
    Applied,
    /// The same batch was skipped.
    Skipped,
    /// A different batch has this sequence number.
    Other,
    /// The chain hash for this sequence number is no longer stored.
    Forgotten,
}

impl Mark {
    /// The chain hash at the watermark; 0 before the first batch.
    #[must_use]
    pub fn chain(&self) -> u64 {
        self.chains.last().copied().unwrap_or_default()
    }

    fn known(&self, seq: u64, chain: u64) -> Known {
        let back = self.seq.saturating_sub(seq).min(WINDOW as u64);
        match self.chains.iter().rev().nth(back as usize) {
            None => Known::Forgotten,
            Some(known) if *known != chain => Known::Other,
            Some(_) if self.skipped >> back & 1 == 1 => Known::Skipped,
            Some(_) => Known::Applied,
        }
    }

    fn advance(&mut self, seq: u64, chain: u64, skipped: bool) {
        // Only an injected fault causes a jump: applied and skipped batches are consecutive.
        if seq != self.seq.saturating_add(1) {
            self.chains.clear();
            self.skipped = 0;
        }
        if self.chains.len() >= WINDOW {
            self.chains.remove(0);
        }
        self.chains.push(chain);
        self.skipped = self.skipped << 1 | u32::from(skipped);
        self.seq = seq;
    }

    /// Drops all chain hashes except the last.
    fn shrink(&mut self) {
        self.chains.drain(..self.chains.len().saturating_sub(1));
        self.chains.shrink_to_fit();
    }
}

/// The deduplication state of one epoch, that is, one run of a sensor process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Epoch {
    /// The epoch's id, which the sensor chose at random.
    pub epoch: u64,
    /// The urgent lane.
    pub urgent: Mark,
    /// The bulk lane.
    pub bulk: Mark,
    /// The source of the epoch's latest hello, as `address:port`; empty if unknown.
    pub remote: String,
}

record!(Epoch { epoch, urgent, bulk, remote });

impl Epoch {
    /// The watermark of `lane`.
    #[must_use]
    pub const fn mark(&self, lane: Lane) -> &Mark {
        match lane {
            Lane::Urgent => &self.urgent,
            Lane::Bulk => &self.bulk,
        }
    }

    fn mark_mut(&mut self, lane: Lane) -> &mut Mark {
        match lane {
            Lane::Urgent => &mut self.urgent,
            Lane::Bulk => &mut self.bulk,
        }
    }

    /// Whether either lane's watermark has advanced.
    fn has_advanced(&self) -> bool {
        self.urgent.seq > 0 || self.bulk.seq > 0
    }
}

/// The open and recently closed epochs of one sensor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Epochs {
    /// The epochs that accept new batches, in order of opening; at most `OPEN_EPOCHS_MAX`.
    pub open: Vec<Epoch>,
    /// Closed epochs with their final watermarks, oldest first; at most `TOMBSTONES_MAX`.
    pub closed: Vec<Epoch>,
    /// The id of the newest epoch: the last one that was still unknown when it sent a hello.
    pub newest: u64,
    /// The number of [`PastStart`] rows ever written for this sensor, including repeated rows of a
    /// reopened epoch. The latest `PAST_STARTS_MAX` rows still exist.
    pub past: u64,
    /// The unknown epochs in [`OpenEpoch::held`] of the latest hello that were not opened, because
    /// their [`PastStart`] rows may have been overwritten.
    pub refused: Vec<u64>,
}

record!(Epochs { open, closed, newest, past, refused });

/// The position of a batch that is to be skipped, relative to its lane's watermark.
pub(super) enum SkipPosition {
    /// The batch directly follows the watermark.
    Next,
    /// The batch is at or below the watermark.
    Passed,
    /// An earlier batch is missing. Holds the expected sequence number.
    Missing(u64),
    /// The epoch is in `Epochs::refused`: all its batches are rejected, and it has no watermark.
    Refused,
    /// The epoch is closed or unknown.
    Closed,
}

impl Epochs {
    /// The watermarks of both lanes of every open epoch.
    #[must_use]
    pub fn watermarks(&self) -> Vec<Watermark> {
        let lanes = self.open.iter().flat_map(|open| Lane::ALL.map(|lane| (open, lane)));
        lanes
            .map(|(open, lane)| {
                let Mark { seq, events, chains, skipped, .. } = open.mark(lane).clone();
                Watermark { epoch: open.epoch, lane, seq, events, chains, skipped }
            })
            .collect()
    }

    /// Checks that a batch belongs to an open epoch, is the next in its lane and continues the hash
    /// chain. Otherwise returns the receipt for the sensor.
    pub(in crate::state) fn due(&self, frame: &Frame<'_>) -> Result<(), BatchReceipt> {
        if planted(Fault::DedupeOff) || planted(Fault::DedupeInMemory) {
            return Ok(());
        }
        let header = &frame.header;
        let of = |known: &&Epoch| known.epoch == header.epoch;
        let open = self.open.iter().find(of);
        let rejected = |reason| Err(BatchReceipt::Rejected(reason));
        let Some(epoch) = open.or_else(|| self.closed.iter().find(of)) else {
            let refused = self.refused.contains(&header.epoch);
            return rejected(if refused { Reason::PassedOver } else { Reason::EpochClosed });
        };
        let mark = epoch.mark(header.lane);
        if header.seq > mark.seq && open.is_none() {
            return rejected(Reason::EpochClosed);
        }
        if header.seq > mark.seq.saturating_add(1) {
            return Err(BatchReceipt::Gap { expected: mark.seq.saturating_add(1) });
        }
        if header.seq > mark.seq {
            let continues = frame.continues(mark.chain());
            return if continues { Ok(()) } else { rejected(Reason::Forked) };
        }
        match mark.known(header.seq, header.chain) {
            Known::Applied | Known::Forgotten => {
                Err(BatchReceipt::Duplicate { watermark: mark.seq })
            }
            Known::Skipped => rejected(Reason::PassedOver),
            Known::Other => rejected(Reason::Forked),
        }
    }

    /// Compares `seq` with the lane's watermark, for a request to skip that batch.
    pub(super) fn skip_position(&self, epoch: u64, lane: Lane, seq: u64) -> SkipPosition {
        let Some(open) = self.open.iter().find(|open| open.epoch == epoch) else {
            let refused = self.refused.contains(&epoch);
            return if refused { SkipPosition::Refused } else { SkipPosition::Closed };
        };
        let mark = open.mark(lane);
        match seq.checked_sub(mark.seq) {
            None | Some(0) => SkipPosition::Passed,
            Some(1) => SkipPosition::Next,
            Some(_) => SkipPosition::Missing(mark.seq + 1),
        }
    }

    /// Advances a lane's watermark to an applied batch, and counts its events. Does nothing unless
    /// the epoch is open.
    pub(in crate::state) fn advance(
        &mut self,
        epoch: u64,
        lane: Lane,
        seq: u64,
        chain: u64,
        events: u32,
    ) {
        if let Some(mark) = self.open_mark(epoch, lane) {
            mark.advance(seq, chain, false);
            mark.events = mark.events.saturating_add(u64::from(events));
        }
    }

    /// Advances a lane's watermark to a batch that cannot be applied, and marks it as skipped. Does
    /// nothing unless the epoch is open.
    pub(super) fn advance_skipped(&mut self, epoch: u64, lane: Lane, seq: u64, chain: u64) {
        if let Some(mark) = self.open_mark(epoch, lane) {
            mark.advance(seq, chain, true);
        }
    }

    fn open_mark(&mut self, epoch: u64, lane: Lane) -> Option<&mut Mark> {
        let open = self.open.iter_mut().find(|open| open.epoch == epoch)?;
        Some(open.mark_mut(lane))
    }

    /// Whether any of the sensor's [`PastStart`] rows has been overwritten.
    const fn has_forgotten(&self) -> bool {
        self.past > PAST_STARTS_MAX
    }

    /// Finds an open or closed epoch by its id.
    pub(in crate::state) fn find(&self, epoch: u64) -> Option<&Epoch> {
        self.open.iter().chain(&self.closed).find(|known| known.epoch == epoch)
    }

    /// Whether a batch shows that two processes share the sensor's identity: it was sealed after a
    /// later epoch began, and the newest epoch has sent batches too.
    pub(super) fn shows_clone(&self, epoch: u64, lane: Lane, seq: u64) -> bool {
        let beyond = self.find(epoch).and_then(|known| known.mark(lane).end);
        epoch != self.newest
            && beyond.is_some_and(|end| seq > end)
            && self.find(self.newest).is_some_and(Epoch::has_advanced)
    }
}
