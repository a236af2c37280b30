//! Detects mirror port faults from TCP sequence numbers: lost packets, truncated frames and a
//! missing direction.
//!
//! A packet that the network loses is retransmitted, which fills the gap. A packet that only the
//! mirror loses is not.

use wardmesh_common::event::{Counter, Name};

use super::reassembly::TcpSegment;
use super::tuple::Side;

/// The names of flow counters that the pipeline uses to evaluate the mirror port, and then removes
/// from the event.
pub(crate) const ONE_SIDED: &str = "mirror.one_sided";
pub(crate) const LOST: &str = "mirror.lost";
/// Counters that are 1 if a frame was truncated: the originator's, then the responder's.
pub(crate) const CUT: [&str; 2] = ["mirror.cut", "mirror.peer_cut"];

/// The payload of a full Ethernet frame, used to estimate the number of packets in a sequence gap.
const SEGMENT_BYTES: u32 = 1_460;

/// A larger sequence jump is not counted as loss, because it more likely comes from another
/// connection or a forged packet.
pub(super) const HOLE_BYTES_MAX: u32 = 1 << 22;

/// Segments that are watched for a copy in another numbering (see [`super::numbering`]): three after
/// a SYN, in case a copy of the handshake is lost, and a burst's worth without a handshake.
const WATCHED_AFTER_SYN: u8 = 3;
const WATCHED_MID_STREAM: u8 = 64;
/// Marks a flow that has had such a copy.
const WATCHED_ALWAYS: u8 = u8::MAX;

/// Thresholds for concluding that a peer replies although the mirror shows no reply: three segments
/// that advance the sequence number (such as SYN, data and FIN), or more packets than a sender
/// would retry.
const PROGRESS_SEGMENTS_MIN: u16 = 3;
const PROGRESS_PACKETS_MIN: u64 = 20;

/// The full segments that some bytes need.
const fn segments(bytes: u32) -> u16 {
    bytes.div_ceil(SEGMENT_BYTES) as u16
}

/// The distance between two sequence numbers, modulo 2^32 and in either order.
pub(crate) fn distance(a: u32, b: u32) -> u32 {
    a.wrapping_sub(b).cast_signed().unsigned_abs()
}

/// Whether two segments at this distance cannot be neighbours in one numbering.
pub(crate) fn is_far(distance: u32) -> bool {
    distance > HOLE_BYTES_MAX
}

#[derive(Clone, Copy, Default)]
pub(super) struct Sequences {
    /// The next sequence number of each side. Zero before its first segment.
    next: [u32; 2],
    /// The data that advanced a sequence number (`seen`), and that in unfilled gaps (`missing`), since
    /// `report` last reset them. Both count full segments, because receive offload joins frames before capture.
    seen: u16,
    missing: u16,
    is_cut: [bool; 2],
    has_ack: bool,
    /// The segments that are still to be watched, or [`WATCHED_ALWAYS`].
    watched: u8,
}

impl Sequences {
    pub(super) fn new(begins_with_syn: bool) -> Self {
        let watched = if begins_with_syn { WATCHED_AFTER_SYN } else { WATCHED_MID_STREAM };
        Self { watched, ..Self::default() }
    }

    /// The next sequence number of a side that has had a segment.
    pub(super) fn next(&self, side: Side) -> Option<u32> {
        Some(self.next[side as usize]).filter(|next| *next != 0)
    }

    pub(super) fn realign(&mut self, side: Side, translate: impl FnOnce(u32) -> u32) {
        self.next[side as usize] = self.next(side).map_or(0, translate);
    }

    #[inline(always)]
    pub(super) fn is_watched(&self) -> bool {
        self.watched > 0
    }

    pub(super) fn watch(&mut self) {
        self.watched = self.watched.max(WATCHED_MID_STREAM);
    }

    pub(super) fn watch_always(&mut self) {
        self.watched = WATCHED_ALWAYS;
    }

    /// Counts a watched segment. Returns whether the flow has had a copy in another numbering.
    pub(super) fn count_watched(&mut self) -> bool {
        let is_renumbered = self.watched == WATCHED_ALWAYS;
        if !is_renumbered {
            self.watched = self.watched.saturating_sub(1);
        }
        is_renumbered
    }

    #[inline(always)]
    pub(super) fn follow(&mut self, side: Side, segment: &TcpSegment<'_>) {
        let flags = segment.flags;
        let length = segment.wire_length + u32::from(flags.syn) + u32::from(flags.fin);
        self.is_cut[side as usize] |= segment.payload.len() < segment.wire_length as usize;
        self.has_ack |= flags.ack && !flags.syn && !flags.rst;
        let next = self.next[side as usize];
        let ahead = segment.sequence.wrapping_sub(next);
        if ahead != 0 && next != 0 {
            let behind = ahead.wrapping_neg();
            if flags.rst {
                // A reset may have any sequence number.
                return;
            } else if behind <= HOLE_BYTES_MAX {
                // A retransmission fills a gap, but a keep-alive's one repeated byte does not.
                let repeated = if length > 1 { length.min(behind) } else { 0 };
                self.missing = self.missing.saturating_sub(segments(repeated));
                // It may be joined with new data.
                if length <= behind {
                    return;
                }
            } else if is_far(ahead) {
                self.watch();
            } else if self.seen < u16::MAX {
                self.missing = self.missing.saturating_add(segments(ahead));
            }
        }
        self.next[side as usize] = segment.sequence.wrapping_add(length);
        self.seen = self.seen.saturating_add(segments(length));
    }

    /// Appends the fault counters for an interval with `packets` packets, and starts the next
    /// interval. `is_answered` is true if the flow has had packets in both directions.
    pub(super) fn report(&mut self, packets: u64, is_answered: bool, out: &mut Vec<Counter>) {
        let mut add = |key, value| out.push(Counter { key: Name::Borrowed(key), value });
        for (key, is_cut) in CUT.into_iter().zip(std::mem::take(&mut self.is_cut)) {
            if is_cut {
                add(key, 1);
            }
        }
        let has_progress = self.seen >= PROGRESS_SEGMENTS_MIN || packets >= PROGRESS_PACKETS_MIN;
        match is_answered {
            // Scale the estimate up for bare acknowledgements, which leave no gap but are lost as
            // often as other packets.
            true if self.missing > 0 => {
                let missing = u64::from(self.missing);
                add(LOST, (missing * packets / u64::from(self.seen.max(1))).min(missing * 2));
            }
            true => {}
            false if self.has_ack && has_progress => add(ONE_SIDED, 1),
            // Keep the counts, because a slow sender needs several intervals to show progress.
            false => return,
        }
        self.seen = 0;
        self.missing = 0;
    }
}
