//! Copies of mail that the server deferred while other recipients got theirs, as greylisting does (RFC 6647).

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::sinks::Cursor;

use super::message::Message;

const RETRY_AFTER: Duration = Duration::from_mins(1);

/// Longer than greylisting lasts. A new leader repeats all mail since the oldest copy, so this also bounds duplicates.
const KEPT_FOR: Duration = Duration::from_hours(1);

struct Copy {
    message: Message,
    since: Timestamp,
    /// The committed position before the message.
    cursor: Cursor,
}

#[derive(Default)]
pub(super) struct Deferred {
    copies: Vec<Copy>,
    tried_at: Timestamp,
}

impl Deferred {
    pub(super) fn add(&mut self, messages: Vec<Message>, cursor: Cursor, now: Timestamp) {
        if self.copies.is_empty() {
            self.tried_at = now;
        }
        self.copies.extend(messages.into_iter().map(|message| Copy {
            message,
            since: now,
            cursor,
        }));
    }

    /// The position from which a new leader must go on, while copies wait.
    pub(super) fn cursor(&self) -> Option<Cursor> {
        self.copies.first().map(|copy| copy.cursor)
    }

    /// The copies, if it is time for another attempt.
    pub(super) fn due(&self, now: Timestamp) -> Option<Vec<Message>> {
        let is_due = !self.copies.is_empty() && now.since(self.tried_at) >= RETRY_AFTER;
        is_due.then(|| self.copies.iter().map(|copy| copy.message.clone()).collect())
    }

    /// Keeps the copies that an attempt left, and returns how many of them are too old for another.
    pub(super) fn keep(&mut self, left: &[Message], now: Timestamp) -> u64 {
        self.tried_at = now;
        self.copies.retain_mut(|copy| {
            let is_same =
                |one: &&Message| (&one.key, &one.id) == (&copy.message.key, &copy.message.id);
            let waiting: Vec<_> = left.iter().filter(is_same).flat_map(|one| &one.to).collect();
            copy.message.to.retain(|address| waiting.contains(&address));
            !copy.message.to.is_empty()
        });
        let before = self.copies.len();
        self.copies.retain(|copy| now.since(copy.since) < KEPT_FOR);
        (before - self.copies.len()) as u64
    }
}
