//! Tells an outage from lost packets and from a restart.
//!
//! A mirror loses packets, so one missing answer shows nothing. A sensor also holds the reports of steady, answered
//! calls back, so the answers between two lost ones may arrive much later than those.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_store::rollups::Row;

/// Unanswered calls in a row. A mirror that loses 2 % shows so many once in 300 million calls.
const CALLS_MIN: u64 = 5;

/// The same for calls whose handshake was sent [`SENT_MIN`] times, which loss does not explain.
const HANDSHAKES_MIN: u64 = 2;
const SENT_MIN: u64 = 3;

/// Longer than the restart of a service, and short enough to report a cut within five minutes.
const DURATION_MIN: Duration = Duration::from_mins(2);

/// The longest time for which a sensor holds a report.
const HELD_MAX: Duration = Duration::from_mins(16);

/// The latest rows, and the latest minutes with unanswered calls, that are remembered for one conversation.
const ROWS_MAX: usize = 4;
const MINUTES_MAX: usize = 24;

/// Calls without a reply.
#[derive(Clone, Copy, Debug)]
pub(super) struct Silence {
    first: Timestamp,
    last: Timestamp,
    calls: u64,
    /// Their TCP packets, if none has data. Otherwise 0.
    handshakes: u64,
}

impl Silence {
    pub(super) fn of(row: &Row) -> Self {
        let counts = &row.counts;
        let is_handshake = row.transport == Transport::Tcp && !row.is_answered();
        Self {
            first: counts.first,
            last: counts.last,
            calls: counts.flows.max(1),
            handshakes: if is_handshake { counts.total_packets() } else { 0 },
        }
    }

    /// The part that is known to be later than a time.
    fn after(self, at: Timestamp) -> Option<Self> {
        let last_call = Self { first: self.last, calls: 1, handshakes: 0, ..self };
        (self.last > at).then_some(if self.first > at { self } else { last_call })
    }

    fn plus(self, other: Self) -> Self {
        Self {
            first: self.first.min(other.first),
            last: self.last.max(other.last),
            calls: self.calls + other.calls,
            handshakes: self.handshakes + other.handshakes,
        }
    }

    fn duration(self) -> Duration {
        self.last.since(self.first)
    }
}

/// The latest unanswered calls of one conversation.
#[derive(Clone, Debug, Default)]
pub(super) struct Silences {
    /// The totals of each row when it was last read, by its first packet.
    rows: BTreeMap<Timestamp, Silence>,
    /// By the minute in which they ended, and the first packet of their row.
    minutes: BTreeMap<(u64, Timestamp), Silence>,
}

impl Silences {
    /// Takes a row's totals. A row that comes again has grown by its latest calls.
    pub(super) fn add(&mut self, row: Silence) {
        let is_latest = self.rows.values().all(|known| known.last < row.last);
        let new = match self.rows.insert(row.first, row) {
            None => row,
            Some(known) if is_latest => Silence {
                first: row.last,
                last: row.last,
                calls: row.calls.saturating_sub(known.calls),
                handshakes: row.handshakes.saturating_sub(known.handshakes),
            },
            Some(_) => return,
        };
        let minute = self.minutes.entry((row.last.as_millis() / 60_000, row.first));
        minute.and_modify(|known| *known = known.plus(new)).or_insert(new);
        if self.rows.len() > ROWS_MAX {
            self.rows.pop_first();
        }
        if self.minutes.len() > MINUTES_MAX {
            self.minutes.pop_first();
        }
    }
}

/// Whether the calls since the last known answer are an outage. `interval` is the usual time between two calls.
pub(super) fn is_lasting<'a>(
    all: impl Iterator<Item = &'a Silences>,
    answered: Timestamp,
    interval: Option<Duration>,
) -> bool {
    let each = all.flat_map(|one| one.minutes.values());
    let since: Vec<_> = each.filter_map(|one| one.after(answered)).collect();
    let retransmitted =
        since.iter().copied().filter(|one| one.handshakes >= SENT_MIN * one.calls.max(1));
    let has_failed_to_connect = retransmitted
        .reduce(Silence::plus)
        .is_some_and(|all| all.calls >= HANDSHAKES_MIN && all.duration() >= DURATION_MIN);
    has_failed_to_connect
        || since.into_iter().reduce(Silence::plus).is_some_and(|all| {
            // Three of four calls are unanswered, so no held answers lie between them.
            let is_dense = interval.is_none_or(|usual| {
                4 * u128::from(all.calls) * usual.as_millis() >= 3 * all.duration().as_millis()
            });
            all.calls >= CALLS_MIN
                && all.duration() >= if is_dense { DURATION_MIN } else { HELD_MAX }
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Timestamp {
        Timestamp::from_nanos(seconds * 1_000_000_000)
    }

    /// The first call at which an outage is seen, if one row grows by each call and the last answer came at 1,000 s.
    fn noticed(calls: impl IntoIterator<Item = u64>, sent: u64, interval: u64) -> Option<u64> {
        let mut silences = Silences::default();
        // An earlier loss shares the row.
        let mut row = Silence { first: at(500), last: at(500), calls: 1, handshakes: 1 };
        silences.add(row);
        calls.into_iter().find(|seconds| {
            row = row.plus(Silence {
                first: at(*seconds),
                last: at(*seconds),
                calls: 1,
                handshakes: sent,
            });
            silences.add(row);
            silences.add(row);
            is_lasting([&silences].into_iter(), at(1_000), Some(Duration::from_secs(interval)))
        })
    }

    #[test]
    fn a_growing_row_shows_an_outage_once_loss_and_a_restart_are_ruled_out() {
        let every = |seconds, until| (1_010..until).step_by(seconds);
        assert_eq!(noticed(every(35, 3_000), 5, 10), Some(1_150), "retransmitted handshakes");
        assert_eq!(noticed(every(10, 1_130), 5, 10), None, "a restart");
        assert_eq!(noticed(every(10, 3_000), 1, 10), Some(1_130), "every call");
        assert_eq!(noticed(every(600, 9_000), 1, 600), Some(3_410), "every rare call");
        assert_eq!(noticed(every(70, 1_900), 1, 10), None, "losses among held answers");
        assert_eq!(noticed(every(70, 3_000), 1, 10), Some(1_990), "slower retries");
    }
}
