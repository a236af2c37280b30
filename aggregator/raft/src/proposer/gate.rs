//! The one place where a command is stamped and handed to openraft, in one order: the log's.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use tokio::sync::oneshot;
use tokio::time::Instant;
use wardmesh_common::clock;
use wardmesh_common::space::{Level, Space};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::receipt::Receipt;

use super::{OUTCOME_PATIENCE, Unavailable};
use crate::clock::{CommandClock, Look, OFF_MAX};
use crate::network::Peers;
use crate::types::{Raft, TypeConfig};

/// Three seconds in all. The leader compares the clocks at each tick.
const CATCH_UP_POLLS: u32 = 150;
const CATCH_UP_POLL: std::time::Duration = std::time::Duration::from_millis(20);

/// The clock of commands together with what it needs of the machine.
#[derive(Debug)]
pub(crate) struct StampClock {
    started: Instant,
    clock: parking_lot::Mutex<CommandClock>,
    /// Whether this node, as the leader, has compared its wall clock with those of the members.
    pub(crate) is_compared: AtomicBool,
}

impl StampClock {
    pub(crate) fn new() -> Self {
        Self {
            started: Instant::now(),
            clock: parking_lot::Mutex::default(),
            is_compared: AtomicBool::new(false),
        }
    }

    /// After an outage of the whole cluster, commands wait for the clock to catch up.
    /// Stamped with the time before it, sensors' backlogs would lie in the future and lose their times.
    async fn caught_up(&self) {
        for _ in 0..CATCH_UP_POLLS {
            if self.is_compared.load(Ordering::Acquire) || self.step() <= OFF_MAX {
                return;
            }
            tokio::time::sleep(CATCH_UP_POLL).await;
        }
    }

    /// The log's time is never behind the calendar, so it takes part in a forward step.
    fn stamp(&self, action: &Action) -> Timestamp {
        let stamp = self.clock.lock().stamp(clock::now(), self.started.elapsed());
        let Some(to) = action.calendar_step() else { return stamp };
        self.observe(to);
        stamp.max(to)
    }

    /// Another leader's command, or one of an earlier life, was stamped with `at`.
    pub(crate) fn observe(&self, at: Timestamp) {
        self.clock.lock().observe(at, self.started.elapsed());
    }

    /// Takes the times of the applied state.
    pub(crate) fn learn(&self, times: Option<Times>) {
        if let Some(times) = times {
            self.clock.lock().learn(times, self.started.elapsed());
        }
    }

    /// The size of a step of the wall clock that can be followed; zero if there is none.
    pub(crate) fn step(&self) -> std::time::Duration {
        self.clock.lock().step(clock::now(), self.started.elapsed())
    }

    /// Holds the wall clock against what the cluster agreed on.
    pub(crate) fn look(&self) -> Look {
        self.clock.lock().look(clock::now(), self.started.elapsed())
    }

    /// The best guess at the time.
    pub(crate) fn now(&self) -> Timestamp {
        self.clock.lock().now(clock::now(), self.started.elapsed())
    }

    /// The clock as it stands, for comparison and counters.
    pub(crate) fn read(&self) -> CommandClock {
        self.clock.lock().clone()
    }
}

/// The way into the log of the node that leads.
pub(crate) struct Gate {
    raft: Raft,
    clock: Arc<StampClock>,
    space: Arc<Space>,
    peers: Arc<Peers>,
    order: tokio::sync::Mutex<()>,
    /// Bytes of commands that went into the log here, for the snapshot policy.
    pub(crate) logged: AtomicU64,
}

impl Gate {
    pub(crate) fn new(
        raft: Raft,
        clock: Arc<StampClock>,
        space: Arc<Space>,
        peers: Arc<Peers>,
    ) -> Self {
        let (order, logged) = (tokio::sync::Mutex::default(), AtomicU64::new(0));
        Self { raft, clock, space, peers, order, logged }
    }

    /// Why a command is not taken before anything is written, if it is not: this volume has no room for
    /// it, or not a majority's has. What a node says of itself and of time is small, and goes on while
    /// the reserve is not touched.
    fn refusal(&self, action: &Action) -> Option<Unavailable> {
        let small = matches!(action, Action::Tick | Action::ReportNode(_))
            || action.calendar_step().is_some();
        let least = if small { Level::Low } else { Level::Ample };
        let level = self.space.level();
        if level < least {
            let (folder, free) = (self.space.folder().display(), self.space.room().free);
            let why = format!("the leader's {folder} has {free} bytes left");
            return Some(Unavailable::disk_full(why));
        }
        let full = self.peers.full();
        if full.is_empty() {
            return None;
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters = metrics.membership_config.voter_ids();
        let (all, roomy) = voters.fold((0, 0), |(all, roomy), voter| {
            (all + 1, roomy + usize::from(!full.contains(&voter)))
        });
        let why = || format!("nodes {full:?} have no room, and without them there is no majority");
        (roomy * 2 <= all).then(|| Unavailable::disk_full(why()))
    }

    /// Lets nothing through for as long as the answer lives.
    pub(crate) async fn hold(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.order.lock().await
    }

    /// Stamps the command and hands it over. When this returns, its place among the commands of this
    /// node is settled; whether it gets into the log is told by the [`Pending`].
    ///
    /// `leads` is asked while no hand-over can begin, so that no command follows one.
    pub(crate) async fn propose(
        &self,
        action: Action,
        leads: impl FnOnce() -> bool,
    ) -> Result<Pending, Unavailable> {
        if let Some(refusal) = self.refusal(&action) {
            return Err(refusal);
        }
        if !matches!(action, Action::Tick | Action::ReportClock(_))
            && action.calendar_step().is_none()
        {
            self.clock.caught_up().await;
        }
        let (responder, receiver) = ProgressResponder::complete_only();
        let handed = {
            let _order = self.order.lock().await;
            if !leads() {
                return Err(Unavailable::succeeded());
            }
            let command = Command::new(self.clock.stamp(&action), action);
            self.logged.fetch_add(command.length() as u64, Ordering::Relaxed);
            self.raft.client_write_ff(command, Some(responder)).await
        };
        handed.map_err(|cause| Unavailable::Stopped(cause.to_string()))?;
        Ok(Pending { receiver })
    }
}

/// A command on its way.
pub(crate) struct Pending {
    receiver: oneshot::Receiver<ClientWriteResult<TypeConfig>>,
}

impl Pending {
    /// What it came to, and its place in the log.
    pub(crate) async fn outcome(self) -> Result<(Receipt, u64), Unavailable> {
        let unknown = |why: String| Unavailable::Unknown(why);
        let answer = tokio::time::timeout(OUTCOME_PATIENCE, self.receiver).await;
        let answer = answer.map_err(|_| unknown(format!("nothing after {OUTCOME_PATIENCE:?}")))?;
        match answer.map_err(|_| unknown("consensus has stopped".to_owned()))? {
            Ok(written) => Ok((written.data.receipt, written.data.index)),
            Err(ClientWriteError::ForwardToLeader(_)) => Err(Unavailable::succeeded()),
            Err(discarded) => Err(unknown(discarded.to_string())),
        }
    }
}
