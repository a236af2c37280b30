//! Joins the batches of all sensors into commands, so that many batches share one fsync.
//!
//! Batches enter a queue that is bounded in bytes, and leave it in order as commands of about
//! `JOINED_LENGTH_MAX` at most. Each batch gets its own [`Answer`]: a receipt, or
//! [`Unavailable`]. A follower forwards the joined batches to the leader.
//!
//! One sensor's batches keep their order while the leader stays the same. If one fails or is
//! overtaken, later ones may get the receipt `Gap`, and the sensor sends them again.
//!
//! `join` drains the queue, `forward` sends batches to the leader, `gate` timestamps every command
//! and passes it to openraft, and `gaps` refuses batches that follow a refused one. See
//! `ARCHITECTURE.md`, "Terms", for command, receipt and lane.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use wardmesh_common::wire::frame::Cost;
use wardmesh_domain::state::command::Submission;
use wardmesh_domain::state::receipt::BatchReceipt;

use crate::rpc::COMMAND_LENGTH_MAX;
use gaps::Gaps;

pub(crate) mod forward;
mod gaps;
pub(crate) mod gate;
mod join;
#[cfg(test)]
mod tests;

pub(crate) use join::run;

/// Joining stops once a command has this many bytes of batches, so the last batch may exceed the
/// limit. An append of a few such commands still fits between two heartbeats, and larger commands
/// save no more fsync time.
pub(crate) const JOINED_LENGTH_MAX: usize = 256 * 1024;

/// The most batches in one command. Reached when many sensors send small batches.
pub(crate) const JOINED_BATCHES_MAX: usize = 64;

/// Joining stops once a command has this many events, to bound how long apply locks the state. The
/// byte limit cannot do that, because frames are compressed. Applying this many events takes about
/// 5 ms with 100,000 devices, and several times that just after a snapshot starts, because the
/// state is then copied on write.
pub const JOINED_EVENTS_MAX: usize = 2_048;

/// Joining stops once a command's frames decompress to this many bytes. Apply decompresses, checks
/// and reads them at about 200 MB/s.
pub(crate) const JOINED_RAW_MAX: usize = 1024 * 1024;

/// A command with fewer bytes than this waits up to [`LINGER`] for more batches, if other batch
/// commands are in flight.
pub(crate) const JOINED_LENGTH_MIN: usize = 64 * 1024;

/// How long a small command waits for more batches: well below an fsync plus a round trip, so that
/// it adds little latency.
pub const LINGER: Duration = Duration::from_millis(1);

/// The most batch commands that the queue has in flight at once. Several commands let the log group
/// the writes that arrive during a sync, but a leader change can lose all of them. Batches on the
/// forwarding path to another node do not count.
pub(crate) const PROPOSALS_IN_FLIGHT_MAX: usize = 16;

/// The most bytes of batches that are queued or in flight; further batches get `Overloaded`.
pub(crate) const QUEUE_LENGTH_MAX: usize = 32 * 1024 * 1024;

/// Bytes that each batch is charged in the queue in addition to its frame.
const SUBMISSION_OVERHEAD: usize = 128;

/// The retry delay after an overload: the time that a few commands take.
pub(crate) const RETRY_AFTER_OVERLOAD: Duration = Duration::from_millis(100);

/// The retry delay while there is no leader: a fraction of an election.
pub(crate) const RETRY_AFTER_NO_LEADER: Duration = Duration::from_millis(250);

/// The retry delay when a proposal reaches a node that no longer leads. Short, because the new
/// leader is usually known soon. Followers recognise a leader change by this delay, so it must be
/// shorter than the other retry delays.
pub(crate) const RETRY_AFTER_CHANGE: Duration = Duration::from_millis(20);

/// How long batches wait for a leader before they are refused: enough for an election to start and
/// finish. Waiting hides a leadership transfer from sensors, and keeps the batches ahead of those
/// that sensors send later.
pub(crate) const LEADERLESS_PATIENCE: Duration = Duration::from_secs(2);

/// How often waiting batches check for a leader: a fraction of a leadership transfer.
pub(crate) const LEADERLESS_POLL: Duration = Duration::from_millis(5);

/// The retry delay while volumes are full. Freeing space takes time, but senders should resume
/// within seconds afterwards.
pub(crate) const RETRY_AFTER_DISK_FULL: Duration = Duration::from_secs(2);

/// How long to wait for a proposed command's receipt before reporting its outcome as unknown. A
/// leader change takes less, and a disk that takes longer is unusable.
pub(crate) const OUTCOME_PATIENCE: Duration = Duration::from_secs(10);

/// The reason why a command or batch got no receipt.
///
/// A batch that a follower forwarded may have been applied, even if the variant says that nothing
/// was proposed. Resending a batch is always safe, because duplicates are detected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The queue is full, or recently refused an earlier batch of the same lane, so nothing was
    /// proposed. A follower also reports this for a forwarded batch that failed on the leader.
    #[error("the node has more to do than it can hold: try again in {retry_after:?}")]
    Overloaded {
        /// When to try again.
        retry_after: Duration,
    },
    /// There is no leader, or it cannot be reached: nothing was proposed.
    #[error("no leader can be reached: try again in {retry_after:?}")]
    NoLeader {
        /// When to try again.
        retry_after: Duration,
    },
    /// The leader's volume is full, or too few voters have disk space to form a majority: nothing
    /// was proposed.
    #[error("the cluster's volumes are full: {why}; try again in {retry_after:?}")]
    DiskFull {
        /// A message that names the full volume or nodes.
        why: String,
        /// When to try again.
        retry_after: Duration,
    },
    /// The command is too long for the log: nothing was proposed.
    #[error("it takes {length} bytes, and one change has at most {COMMAND_LENGTH_MAX}")]
    TooLong {
        /// The command's length, in bytes.
        length: usize,
    },
    /// The command may or may not be applied, for example because the leader changed or did not
    /// answer in time. Resend a batch, because the watermark detects duplicates. For any other
    /// command, check the state before retrying.
    #[error("the outcome is not known: {0}")]
    Unknown(String),
    /// This node is shutting down or was stopped by an error; another one may serve.
    #[error("this node has stopped: {0}")]
    Stopped(String),
}

impl Unavailable {
    /// How long the caller should wait before retrying. Retrying after [`Self::TooLong`] cannot
    /// succeed.
    #[must_use]
    pub const fn retry_after(&self) -> Duration {
        match self {
            Self::Overloaded { retry_after }
            | Self::NoLeader { retry_after }
            | Self::DiskFull { retry_after, .. } => *retry_after,
            Self::Unknown(_) | Self::Stopped(_) | Self::TooLong { .. } => RETRY_AFTER_NO_LEADER,
        }
    }

    /// The error for a proposal to a node that is no longer the leader.
    pub(crate) const fn leader_changed() -> Self {
        Self::NoLeader { retry_after: RETRY_AFTER_CHANGE }
    }

    pub(crate) const fn no_leader() -> Self {
        Self::NoLeader { retry_after: RETRY_AFTER_NO_LEADER }
    }

    pub(crate) const fn disk_full(why: String) -> Self {
        Self::DiskFull { why, retry_after: RETRY_AFTER_DISK_FULL }
    }
}

/// A batch's receipt and the log index of its command, or the reason why it got no receipt.
pub type Answer = Result<(BatchReceipt, u64), Unavailable>;

/// A batch that waits for its receipt.
pub(crate) struct Waiting {
    pub(crate) submission: Submission,
    answer: oneshot::Sender<Answer>,
    _room: OwnedSemaphorePermit,
}

impl Waiting {
    /// The batch's cost to apply, from its frame header, which ingest admission has verified.
    pub(crate) fn cost(&self) -> Cost {
        Cost::of(&self.submission.frame)
    }

    /// Bytes that the batch is charged in the queue.
    fn length(&self) -> usize {
        length(&self.submission)
    }

    pub(crate) fn answer(self, answer: Answer) {
        // The sensor's session may have ended and dropped its receiver.
        let _ = self.answer.send(answer);
    }
}

fn length(submission: &Submission) -> usize {
    submission.frame.len().saturating_add(SUBMISSION_OVERHEAD)
}

/// The sending half of the batch queue.
pub(crate) struct Queue {
    sender: mpsc::UnboundedSender<Waiting>,
    room: Arc<Semaphore>,
    refused: AtomicU64,
    gaps: Gaps,
}

impl Queue {
    /// Creates the queue and its receiver. The channel is unbounded because the `room` semaphore
    /// limits the queued bytes.
    pub(crate) fn new() -> (Self, mpsc::UnboundedReceiver<Waiting>) {
        let (sender, receiver) = mpsc::unbounded_channel();
        let room = Arc::new(Semaphore::new(QUEUE_LENGTH_MAX));
        let (refused, gaps) = Default::default();
        (Self { sender, room, refused, gaps }, receiver)
    }

    /// Appends a batch without waiting, so that the queue's order is the order of the calls.
    /// Returns `Overloaded` if the queue is full or recently refused an earlier batch of the same
    /// lane, and `Stopped` if the queue is closed.
    pub(crate) fn put(
        &self,
        submission: Submission,
    ) -> Result<oneshot::Receiver<Answer>, Unavailable> {
        let length = u32::try_from(length(&submission)).unwrap_or(u32::MAX);
        let room = match self.gaps.blocks(&submission) {
            true => None,
            false => Arc::clone(&self.room).try_acquire_many_owned(length).ok(),
        };
        let Some(room) = room else {
            self.gaps.record_refusal(&submission);
            self.refused.fetch_add(1, Ordering::Relaxed);
            return Err(Unavailable::Overloaded { retry_after: RETRY_AFTER_OVERLOAD });
        };
        let (answer, receiver) = oneshot::channel();
        let waiting = Waiting { submission, answer, _room: room };
        self.sender
            .send(waiting)
            .map_err(|_| Unavailable::Stopped("the queue is closed".to_owned()))?;
        Ok(receiver)
    }

    /// Bytes of batches that are queued or in flight.
    pub(crate) fn filled(&self) -> usize {
        QUEUE_LENGTH_MAX.saturating_sub(self.room.available_permits())
    }

    /// The number of batches refused as overloaded.
    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }
}
