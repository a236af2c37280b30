//! The ways in which a working sink fails to deliver everything. They are replicated as one text, from which a new
//! leader continues.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::sinks::Progress;

/// Starts the cause of a sink that delivers, but not everything.
pub const PARTIAL: &str = "not everything is delivered: ";

const SET_ASIDE: &str = "was set aside, because";
const REPEAT: &str = "a repeated alert or heartbeat";
const SLOW: &str = "the receiver has been too slow to clear the backlog for five minutes";
const AND: &str = "; also, ";

const SLOW_AFTER: Duration = Duration::from_mins(5);

/// How long a lost message is reported.
const LOSS_NOTICE: Duration = Duration::from_mins(10);

/// How long a rejected repeat is reported: until the next has had its turn.
const REPEAT_NOTICE: Duration = Duration::from_mins(2);

/// Something that was set aside.
struct Notice {
    text: String,
    until: Timestamp,
}

#[derive(Default)]
pub(super) struct Shortfall {
    /// A refused recipient, until the next complete delivery.
    pub(super) refusal: Option<String>,
    /// A deferred recipient, until it has all its copies.
    pub(super) deferral: Option<String>,
    /// Why nothing could be sent from this node, such as a missing secret file.
    pub(super) setup_error: Option<String>,
    loss: Option<Notice>,
    /// No loss, since a repeat is due again anyway.
    skipped_repeat: Option<Notice>,
    /// Since when no read has reached the end of the feed, moved on by the length of each outage.
    behind_since: Option<Timestamp>,
    failing_since: Option<Timestamp>,
    /// When the receiver last took anything, repeats included.
    accepted_at: Option<Timestamp>,
}

impl Shortfall {
    pub(super) fn restore(progress: &Progress) -> Self {
        let mut restored = Self { accepted_at: progress.delivered_at, ..Self::default() };
        let Some((since, cause)) = &progress.failure else { return restored };
        let latest = progress.delivered_at.unwrap_or(*since).max(*since);
        let notice =
            |text: &str, length| Some(Notice { text: text.to_owned(), until: latest.plus(length) });
        let parts = cause.strip_prefix(PARTIAL).or(cause.contains(REPEAT).then_some(cause));
        for part in parts.into_iter().flat_map(|all| all.split(AND)) {
            if part == SLOW {
                restored.behind_since = Some(Timestamp::EPOCH);
            } else if part.starts_with(REPEAT) {
                restored.skipped_repeat = notice(part, REPEAT_NOTICE);
            } else if part.contains(SET_ASIDE) {
                restored.loss = notice(part, LOSS_NOTICE);
            } else {
                restored.refusal = Some(part.to_owned());
            }
        }
        restored
    }

    pub(super) fn lose(&mut self, what: &str, cause: &str, now: Timestamp) {
        let text = format!("{what} {SET_ASIDE} {cause}");
        self.loss = Some(Notice { text, until: now.plus(LOSS_NOTICE) });
    }

    pub(super) fn skip_repeat(&mut self, cause: &str, now: Timestamp) {
        let text = format!("{REPEAT} {SET_ASIDE} {cause}");
        self.skipped_repeat = Some(Notice { text, until: now.plus(REPEAT_NOTICE) });
    }

    pub(super) fn has_loss(&self) -> bool {
        self.loss.is_some()
    }

    pub(super) fn has_skipped_repeat(&self) -> bool {
        self.skipped_repeat.is_some()
    }

    pub(super) fn set_behind(&mut self, is_behind: bool, now: Timestamp) {
        self.behind_since = is_behind.then(|| self.behind_since.unwrap_or(now));
    }

    pub(super) fn begin_outage(&mut self, now: Timestamp) {
        self.failing_since.get_or_insert(now);
    }

    pub(super) fn accept(&mut self, now: Timestamp) {
        (self.accepted_at, self.setup_error) = (Some(now), None);
        self.end_outage(now);
    }

    /// An outage does not count as slowness.
    pub(super) fn end_outage(&mut self, now: Timestamp) {
        if let Some(began) = self.failing_since.take() {
            self.behind_since =
                self.behind_since.map(|since| since.plus(now.since(began.max(since))));
        }
    }

    /// The cause to report now, if any. A receiver that rejects repeats and takes nothing else is failing outright.
    pub(super) fn report(&mut self, now: Timestamp) -> Option<String> {
        if self.setup_error.is_some() {
            return self.setup_error.clone();
        }
        let [loss, repeat] = [&mut self.loss, &mut self.skipped_repeat].map(|notice| {
            notice.take_if(|notice| notice.until <= now);
            notice.as_ref().map(|notice| notice.text.as_str())
        });
        let slow = self.behind_since.filter(|since| now.since(*since) >= SLOW_AFTER).map(|_| SLOW);
        let parts: Vec<_> = [loss, repeat, self.refusal.as_deref(), self.deferral.as_deref(), slow]
            .into_iter()
            .flatten()
            .collect();
        let works =
            repeat.is_none() || self.accepted_at.is_some_and(|at| now.since(at) < REPEAT_NOTICE);
        let prefix = if works { PARTIAL } else { "" };
        (!parts.is_empty()).then(|| format!("{prefix}{}", parts.join(AND)))
    }
}
