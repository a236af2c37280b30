//! Serves one sink in order. Its cursor passes a message only after the receiver has accepted it, or it was set aside.
//!
//! A message is set aside only if the receiver rejects it, accepts a later one, and then rejects it several times in a row.

use std::collections::VecDeque;
use std::ops::Deref;
use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::changes::{Change, Changed, FindingChange, Transition};
use wardmesh_domain::state::sinks::{Progress, Sink, SinkType, Topic};

use super::exposures::Current;
use super::feed::Reader;
use super::message::{Kind, Message};
use super::settings::is_digest;
use super::shortfall::Shortfall;
use super::transport::{Failure, Fault};

/// The pause when there is nothing to send.
const IDLE: Duration = Duration::from_millis(50);

const BACKOFF_MIN: Duration = Duration::from_millis(250);
const BACKOFF_MAX: Duration = Duration::from_secs(10);
const RETRY_AFTER_MAX: Duration = Duration::from_mins(15);

/// Mail and chat wait this long for related changes, and pause between two messages.
const GROUP_WAIT: Duration = Duration::from_secs(3);
const GROUP_INTERVAL: Duration = Duration::from_secs(30);

const DIGEST_MAX: usize = 2_000;
const BATCH_MAX: usize = 64;

/// Alertmanager keeps alerts only in memory, and expects its clients to repeat them.
const REFRESH: Duration = Duration::from_mins(1);

/// The later batches that are offered to a receiver that rejects the first.
const PROBES_MAX: usize = 64;

/// The rejections in a row that set a suspect aside. One could come from a single faulty server behind a load balancer.
const REJECTIONS_MAX: u32 = 3;

/// The same if the receiver's answer may have nothing to do with the message.
const DOUBTFUL_REJECTIONS_MAX: u32 = 60;

/// The rejections in a row after which the rest of a batch of repeats is left for the next minute.
const REPEAT_REJECTIONS_MAX: u32 = 32;

pub struct Worker {
    reader: Reader,
    kind: SinkType,
    is_digest: bool,
    /// Batches that were read but not accepted. There are several only after a rejection.
    batches: VecDeque<Vec<Message>>,
    /// The position of the batch to send next.
    next: usize,
    /// The position of the last later batch that was rejected, or 0.
    probed: usize,
    /// The first batches, which were rejected before a later one was accepted.
    suspects: usize,
    /// The rejections in a row of the first suspect, or of repeats.
    rejections: u32,
    /// `None` until sending has failed.
    backoff: Option<Duration>,
    shortfall: Shortfall,
    refreshed_at: Timestamp,
    /// The pending findings that Alertmanager is yet to be reminded of.
    reminders: Vec<wardmesh_common::id::FindingId>,
    /// The heartbeat and exposures that are due.
    repeats: Vec<Message>,
    is_reminding: bool,
    /// The exposures that hold now, for Alertmanager.
    pub exposures: Current,
    pub progress: Progress,
}

impl Worker {
    pub fn new(sink: &Sink, link_url: String) -> Self {
        let Sink { tenant, settings, progress, .. } = sink.clone();
        Self {
            reader: Reader {
                tenant,
                filter: settings.filter,
                cursor: progress.cursor,
                link_url,
                sink: Some(settings.name.clone()),
            },
            kind: settings.kind,
            is_digest: is_digest(settings.format),
            batches: VecDeque::new(),
            next: 0,
            probed: 0,
            suspects: 0,
            rejections: 0,
            backoff: None,
            shortfall: Shortfall::restore(&progress),
            refreshed_at: Timestamp::EPOCH,
            reminders: Vec::new(),
            repeats: Vec::new(),
            is_reminding: false,
            exposures: Current::default(),
            progress,
        }
    }

    /// Sends at most one batch, without holding the state. Returns the pause before the next step.
    pub fn step<S: Deref<Target = State>>(
        &mut self,
        state: impl Fn() -> S,
        send: impl FnOnce(&[Message]) -> Result<(), Failure>,
    ) -> Duration {
        let now = state().at();
        if self.backoff.is_none() && self.batches.len() <= 1 && self.suspects == 0 {
            let mut batch = self.batches.pop_front().unwrap_or_default();
            let is_new = batch.is_empty();
            self.read(&state, &mut batch);
            self.is_reminding = batch.is_empty();
            if self.is_reminding {
                batch = self.remind(&state);
            }
            if batch.is_empty() {
                self.settle(now);
                return IDLE;
            }
            self.batches.push_back(batch);
            if is_new && self.is_digest {
                return GROUP_WAIT;
            }
        } else if self.next == self.batches.len() {
            let mut batch = Vec::new();
            if self.next < PROBES_MAX {
                self.read(&state, &mut batch);
            }
            if batch.is_empty() {
                (self.next, self.probed) = (0, 0);
                return self.backoff.unwrap_or_default().clamp(BACKOFF_MIN, BACKOFF_MAX / 2);
            }
            self.batches.push_back(batch);
        }
        match send(&self.batches[self.next]) {
            Ok(()) => {
                self.shortfall.refusal = None;
                self.accepted(now)
            }
            Err(Failure { kind: Fault::Partial, cause, .. }) => {
                self.shortfall.refusal = Some(cause);
                self.accepted(now)
            }
            Err(Failure { kind: Fault::Deferred, cause, .. }) => {
                if !self.is_reminding {
                    self.progress.missed += self.batches[self.next].len() as u64;
                }
                self.shortfall.lose("a recipient's mail", &cause, now);
                self.accepted(now)
            }
            Err(failure) if self.is_rejection(failure.kind) => self.rejected(failure, now),
            Err(failure) => self.failed(failure, now),
        }
    }

    /// A doubtful answer is first retried as an outage, which keeps the order.
    fn is_rejection(&self, fault: Fault) -> bool {
        let is_lasting = self.backoff == Some(BACKOFF_MAX) || self.next > 0 || self.suspects > 0;
        fault == Fault::Rejected || fault == Fault::Doubtful && (is_lasting || self.is_reminding)
    }

    fn read<S: Deref<Target = State>>(&mut self, state: impl Fn() -> S, batch: &mut Vec<Message>) {
        let limit = match self.kind {
            _ if self.is_digest => DIGEST_MAX,
            _ if self.kind == SinkType::Webhook || self.next > 0 => 1,
            _ => BATCH_MAX,
        };
        while batch.len() < limit && !self.reader.is_at_end(&state()) {
            let is_noise =
                |one: &Message| self.is_digest && one.kind == Kind::Finding(Transition::Updated);
            batch.extend(self.reader.step(&state()).filter(|one| !is_noise(one)));
        }
        let state = state();
        self.shortfall.set_behind(!self.reader.is_at_end(&state), state.at());
        if self.is_digest {
            batch.retain(|message| !is_in_incident(&state, &self.reader.tenant, message));
        }
    }

    fn remind<S: Deref<Target = State>>(&mut self, state: impl Fn() -> S) -> Vec<Message> {
        let (tenant, at) = (&self.reader.tenant, state().at());
        if self.reminders.is_empty()
            && self.repeats.is_empty()
            && at.since(self.refreshed_at) >= REFRESH
        {
            self.refreshed_at = at;
            if self.kind == SinkType::Alertmanager {
                self.reminders.extend(
                    state()
                        .findings(tenant, None)
                        .filter(|one| one.status.is_pending())
                        .map(|one| one.id),
                );
                for exposure in self.exposures.of(tenant).iter() {
                    let subject = Changed::Exposure(Box::new(exposure.clone()));
                    self.repeats.extend(self.reader.render(
                        &state(),
                        &Change { number: 0, tenant: tenant.clone(), at, subject },
                    ));
                }
            }
            let beats =
                self.reader.filter.topics.contains(&Topic::Heartbeat) && !self.shortfall.has_loss();
            self.repeats.extend(beats.then(|| Message::heartbeat(&self.reader, at)));
        }
        let mut batch = self.repeats.split_off(self.repeats.len().saturating_sub(BATCH_MAX));
        while batch.len() < BATCH_MAX
            && let Some(id) = self.reminders.pop()
        {
            let state = state();
            let Some(finding) =
                state.finding(tenant, id).filter(|one| state.status_of(one).is_pending())
            else {
                continue;
            };
            let subject = Changed::Finding(FindingChange::of(finding, Transition::Updated));
            let change =
                Change { number: 0, tenant: tenant.clone(), at: finding.changed_at, subject };
            batch.extend(self.reader.render(&state, &change));
        }
        batch
    }

    /// Nothing waits to be sent.
    fn settle(&mut self, now: Timestamp) {
        let since = self.progress.failure.as_ref().map_or(now, |(since, _)| *since);
        self.progress.failure = self.shortfall.report(now).map(|cause| (since, cause));
        self.progress.cursor = self.reader.cursor;
    }

    fn take_batch(&mut self) -> Vec<Message> {
        let batch = self.batches.remove(self.next).unwrap_or_default();
        self.suspects = self.next.max(self.suspects.saturating_sub(1));
        (self.next, self.probed, self.rejections, self.backoff) = (0, 0, 0, None);
        batch
    }

    fn accepted(&mut self, now: Timestamp) -> Duration {
        self.shortfall.end_outage(now);
        if self.next == 0 && self.is_digest {
            // The receiver now takes what it rejected, so the other suspects go in one digest too.
            self.suspects = 0;
        }
        for message in self.take_batch().into_iter().filter(|_| !self.is_reminding) {
            self.progress.delivered += 1;
            self.progress.delivered_at = Some(now);
            if let Kind::Gap(missed) = message.kind {
                self.progress.missed += missed;
            }
        }
        if !self.batches.is_empty() {
            // The rest is sent as it is, without later messages.
            if self.is_digest && self.batches.len() > self.suspects {
                let rest = self.batches.split_off(self.suspects);
                self.batches.push_back(rest.into_iter().flatten().collect());
            }
            self.backoff = Some(Duration::ZERO);
            return Duration::ZERO;
        }
        self.settle(now);
        if self.is_digest { GROUP_INTERVAL } else { Duration::ZERO }
    }

    fn rejected(&mut self, failure: Failure, now: Timestamp) -> Duration {
        if self.is_reminding {
            return self.repeat_rejected(&failure.cause, now);
        }
        if self.suspects > 0 {
            self.rejections += 1;
            let is_doubtful = failure.kind == Fault::Doubtful;
            if self.rejections < if is_doubtful { DOUBTFUL_REJECTIONS_MAX } else { REJECTIONS_MAX }
            {
                return BACKOFF_MIN;
            }
            let batch = self.take_batch();
            let (count, key) = (batch.len(), batch.first().map_or("", |first| &first.key));
            let finding = batch.first().filter(|first| first.id != key);
            let about = finding.map(|one| format!(" (finding {})", one.id)).unwrap_or_default();
            self.progress.missed += count as u64;
            self.shortfall.lose(&format!("message {key}"), &(failure.cause + &about), now);
            self.backoff = (!self.batches.is_empty()).then_some(Duration::ZERO);
        } else if self.is_digest && self.batches[self.next].len() > 1 {
            self.halve();
        } else if self.batches[self.next].len() > 1 {
            self.batches = std::mem::take(&mut self.batches)
                .into_iter()
                .flatten()
                .map(|message| vec![message])
                .collect();
        } else if self.next == 0 {
            // The first batch precedes every probe, so a receiver that recovers gets its backlog in order.
            self.next = self.probed + 1;
            self.failed(failure, now);
        } else {
            self.probed = if self.is_digest && self.next >= PROBES_MAX { 0 } else { self.next };
            self.next = 0;
            return self.failed(failure, now).min(BACKOFF_MAX / 2);
        }
        if self.batches.is_empty() {
            self.settle(now);
        }
        Duration::ZERO
    }

    /// Narrows a batch down to the rejected alerts, and skips those: they are due again in a minute.
    fn repeat_rejected(&mut self, cause: &str, now: Timestamp) -> Duration {
        self.shortfall.end_outage(now);
        self.rejections += 1;
        if self.rejections >= REPEAT_REJECTIONS_MAX {
            self.batches.clear();
        }
        if self.batches.front().is_some_and(|batch| batch.len() > 1) {
            self.halve();
        } else {
            self.batches.pop_front();
            self.shortfall.skip_repeat(cause, now);
        }
        if !self.batches.is_empty() {
            self.backoff = Some(Duration::ZERO);
            return Duration::ZERO;
        }
        (self.rejections, self.backoff) = (0, None);
        self.settle(now);
        BACKOFF_MIN
    }

    fn halve(&mut self) {
        let half = self.batches[self.next].len() / 2;
        let second = self.batches[self.next].split_off(half);
        self.batches.insert(self.next + 1, second);
    }

    fn failed(&mut self, failure: Failure, now: Timestamp) -> Duration {
        self.shortfall.begin_outage(now);
        let since = self.progress.failure.as_ref().map_or(now, |(since, _)| *since);
        let backoff =
            self.backoff.map_or(BACKOFF_MIN, |last| (last * 2).clamp(BACKOFF_MIN, BACKOFF_MAX));
        self.backoff = Some(backoff);
        let (pause, mut cause) =
            (failure.retry_after.clamp(backoff, RETRY_AFTER_MAX), failure.cause);
        if pause > BACKOFF_MAX {
            cause += &format!(
                "; it asked for a pause, so attempts are {} seconds apart until 'sinks add --replace'",
                pause.as_secs()
            );
        }
        self.progress.failure = Some((since, cause));
        pause
    }
}

/// People hear of an incident, and not of each finding in it.
fn is_in_incident(state: &State, tenant: &TenantId, message: &Message) -> bool {
    let finding = message.id.parse().ok().and_then(|id| state.finding(tenant, id));
    finding
        .and_then(|finding| state.incident_of(finding))
        .is_some_and(|incident| state.status_of(incident).is_pending())
}
