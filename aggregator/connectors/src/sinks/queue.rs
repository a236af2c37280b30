//! The batches that a sink has read but not delivered, and the search for a message that its receiver rejects.
//!
//! While the first batch is rejected, later ones are offered as probes. Those before an accepted probe are suspects,
//! and a suspect is set aside after several more rejections in a row.

use std::collections::VecDeque;

use super::message::Message;

/// The later batches that are offered to a receiver that rejects the first.
const PROBES_MAX: usize = 64;

/// The rejections in a row that set a suspect aside. One could come from a single faulty server behind a load balancer.
const REJECTIONS_MAX: u32 = 3;

/// The same if the receiver's answer may have nothing to do with the message.
const DOUBTFUL_REJECTIONS_MAX: u32 = 60;

/// A doubtful answer also needs this many batches in a row that were accepted at their first offer.
const HEALTHY_STREAK: u32 = 2;

/// The rejections in a row after which the rest of a batch of repeats is left for the next minute.
const REPEAT_REJECTIONS_MAX: u32 = 32;

/// The next step after a rejection.
pub(super) enum Then {
    /// The batch was split.
    SendPart,
    /// A later batch is next.
    Probe,
    /// A probe failed too, so the first batch is next, after a pause.
    Wait,
    RetrySuspect,
    SetAside(Vec<Message>),
}

#[derive(Default)]
pub(super) struct Queue {
    is_digest: bool,
    /// There are several only after a rejection.
    batches: VecDeque<Vec<Message>>,
    /// The position of the batch to send next.
    next: usize,
    /// The position of the last rejected probe, or 0.
    probed: usize,
    /// How many of the first batches have been rejected.
    refused: usize,
    /// How many of the first batches were rejected before a later one was accepted.
    suspects: usize,
    /// The rejections in a row of the first suspect, or of repeats.
    rejections: u32,
    /// The batches in a row that were accepted at their first offer.
    streak: u32,
}

impl Queue {
    pub(super) fn new(is_digest: bool) -> Self {
        Self { is_digest, ..Self::default() }
    }

    /// Whether a batch is one mail or chat message.
    pub(super) const fn is_digest(&self) -> bool {
        self.is_digest
    }

    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Whether later batches are being used to find a rejected message.
    pub(super) const fn is_searching(&self) -> bool {
        self.refused > 0
    }

    /// The batch to send. `None` if a probe must be read first.
    pub(super) fn current(&self) -> Option<&[Message]> {
        self.batches.get(self.next).map(Vec::as_slice)
    }

    /// Removes the only batch, or returns an empty one, if later messages may join it.
    pub(super) fn reopen(&mut self) -> Option<Vec<Message>> {
        (self.batches.len() <= 1 && !self.is_searching())
            .then(|| self.batches.pop_front().unwrap_or_default())
    }

    pub(super) fn push(&mut self, batch: Vec<Message>) {
        self.batches.push_back(batch);
    }

    pub(super) const fn has_room_for_probe(&self) -> bool {
        self.next < PROBES_MAX
    }

    /// Returns to the first batch.
    pub(super) const fn rewind(&mut self) {
        (self.next, self.probed) = (0, 0);
    }

    /// Removes the current batch, which the receiver has taken.
    pub(super) fn accept(&mut self) -> Vec<Message> {
        if self.next >= self.refused {
            self.streak = self.streak.saturating_add(1);
        }
        if self.next == 0 && self.is_digest {
            // The receiver now takes what it rejected, so the other suspects go in one digest too.
            (self.suspects, self.refused) = (0, 0);
        }
        let batch = self.take();
        if self.is_digest && self.batches.len() > self.suspects {
            let rest = self.batches.split_off(self.suspects);
            self.batches.push_back(rest.into_iter().flatten().collect());
            self.refused = self.suspects;
        }
        batch
    }

    pub(super) fn reject(&mut self, is_doubtful: bool) -> Then {
        if self.suspects > 0 {
            return self.reject_suspect(is_doubtful);
        }
        if self.current().is_some_and(|batch| batch.len() > 1) {
            self.split();
            return Then::SendPart;
        }
        if self.next >= self.refused {
            (self.refused, self.streak) = (self.next + 1, 0);
        }
        if self.next == 0 {
            // The first batch precedes every probe, so a receiver that recovers gets its backlog in order.
            self.next = self.probed + 1;
            return Then::Probe;
        }
        self.probed = if self.is_digest && self.next >= PROBES_MAX { 0 } else { self.next };
        self.next = 0;
        Then::Wait
    }

    fn reject_suspect(&mut self, is_doubtful: bool) -> Then {
        if is_doubtful && self.streak < HEALTHY_STREAK {
            (self.next, self.suspects, self.rejections) = (self.refused, 0, 0);
            return Then::Probe;
        }
        self.rejections += 1;
        let most = if is_doubtful { DOUBTFUL_REJECTIONS_MAX } else { REJECTIONS_MAX };
        if self.rejections < most { Then::RetrySuspect } else { Then::SetAside(self.take()) }
    }

    /// Narrows repeats down to the rejected ones, which are due again anyway. Returns whether any were dropped.
    pub(super) fn reject_repeats(&mut self) -> bool {
        self.rejections += 1;
        if self.rejections >= REPEAT_REJECTIONS_MAX {
            self.batches.clear();
        }
        if self.current().is_some_and(|batch| batch.len() > 1) {
            self.halve();
            return false;
        }
        self.batches.pop_front();
        if self.is_empty() {
            self.rejections = 0;
        }
        true
    }

    fn take(&mut self) -> Vec<Message> {
        let batch = self.batches.remove(self.next).unwrap_or_default();
        self.suspects = self.next.max(self.suspects.saturating_sub(1));
        self.refused -= usize::from(self.next < self.refused);
        (self.next, self.probed, self.rejections) = (0, 0, 0);
        batch
    }

    /// A digest is halved, so that people get few mails.
    fn split(&mut self) {
        if self.is_digest {
            return self.halve();
        }
        let messages = std::mem::take(&mut self.batches).into_iter().flatten();
        self.batches = messages.map(|message| vec![message]).collect();
    }

    fn halve(&mut self) {
        let Some(batch) = self.batches.get_mut(self.next) else { return };
        let second = batch.split_off(batch.len() / 2);
        self.batches.insert(self.next + 1, second);
    }
}
