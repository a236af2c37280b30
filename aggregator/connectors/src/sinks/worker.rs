//! Serves one sink in order. Its cursor passes a message only after the receiver has accepted it, or it was set aside.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::time::Duration;

use wardmesh_common::id::{FindingId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::has_parts;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::changes::{Change, Changed, FindingChange, Transition};
use wardmesh_domain::state::detection::sinks::{Cursor, Progress, Sink, SinkType, Topic};

use super::deferred::Deferred;
use super::exposures::Current;
use super::feed::Reader;
use super::message::{Kind, Message};
use super::queue::{Queue, Then};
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

/// Teams turns off a workflow after 90 days without a message, so a quiet chat channel gets one after this long.
const CHAT_QUIET_MAX: Duration = Duration::from_hours(30 * 24);

/// The same for a channel that never had one. It counts from the worker's start, which every new leader repeats.
const CHAT_UNUSED_MAX: Duration = Duration::from_hours(24);

pub struct Worker {
    reader: Reader,
    kind: SinkType,
    queue: Queue,
    /// `None` until sending has failed.
    backoff: Option<Duration>,
    shortfall: Shortfall,
    refreshed_at: Timestamp,
    /// The time of the first step without anything to send.
    idle_from: Option<Timestamp>,
    /// The pending findings that Alertmanager is yet to be reminded of.
    reminders: Vec<FindingId>,
    /// The pending findings that a new sink has yet to get, the most severe last. The cursor waits for them.
    opening: Option<Vec<FindingId>>,
    /// The heartbeat and exposures that are due.
    repeats: Vec<Message>,
    is_reminding: bool,
    deferred: Deferred,
    /// The position before the queue. The committed one stays behind it while deferred copies wait.
    settled: Cursor,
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
            queue: Queue::new(is_digest(settings.format)),
            backoff: None,
            shortfall: Shortfall::restore(&progress),
            refreshed_at: Timestamp::EPOCH,
            idle_from: None,
            reminders: Vec::new(),
            opening: None,
            repeats: Vec::new(),
            is_reminding: false,
            deferred: Deferred::default(),
            settled: progress.cursor,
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
        if let Some(copies) = self.deferred.due(now).filter(|_| self.queue.is_empty()) {
            let sent = send(&copies);
            self.resent(&copies, sent, now);
            return Duration::ZERO;
        }
        if self.backoff.is_none()
            && let Some(mut batch) = self.queue.reopen()
        {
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
            self.queue.push(batch);
            if is_new && self.queue.is_digest() {
                return GROUP_WAIT;
            }
        } else if self.queue.current().is_none() && self.queue.has_room_for_probe() {
            let mut probe = Vec::new();
            self.read(&state, &mut probe);
            if !probe.is_empty() {
                self.queue.push(probe);
            }
        }
        let Some(batch) = self.queue.current() else {
            self.queue.rewind();
            return self.backoff.unwrap_or_default().clamp(BACKOFF_MIN, BACKOFF_MAX / 2);
        };

        match send(batch) {
            Ok(()) => {
                self.shortfall.refusal = None;
                self.accepted(now)
            }
            Err(Failure { kind: Fault::Partial, cause, .. }) => {
                self.shortfall.refusal = Some(cause);
                self.accepted(now)
            }
            Err(Failure { kind: Fault::Deferred, cause, left, .. }) => {
                self.deferred.add(left, self.settled, now);
                self.shortfall.deferral = Some(cause);
                self.accepted(now)
            }
            Err(failure) if self.is_rejection(failure.kind) => self.rejected(failure, now),
            Err(failure) => self.failed(failure, now),
        }
    }

    /// Takes the result of another attempt at deferred copies.
    fn resent(&mut self, copies: &[Message], sent: Result<(), Failure>, now: Timestamp) {
        let (left, cause) = match sent {
            Ok(()) => (Vec::new(), String::new()),
            Err(Failure { kind: Fault::Partial, cause, .. }) => {
                self.shortfall.refusal = Some(cause);
                (Vec::new(), String::new())
            }
            Err(Failure { kind: Fault::Deferred, cause, left, .. }) => (left, cause),
            Err(Failure { cause, .. }) => (copies.to_vec(), cause),
        };
        let lost = self.deferred.keep(&left, now);
        if lost > 0 {
            self.progress.missed += lost;
            self.shortfall.lose("a recipient's mail", &cause, now);
        }
        self.shortfall.deferral = self.deferred.cursor().map(|_| cause);
        self.settle(now);
    }

    /// Takes the result of checking the sink's files, so that a sink with nothing to send can fail too.
    pub fn set_checked(&mut self, checked: Result<(), String>) {
        self.shortfall.setup_error = checked.err();
    }

    /// A doubtful answer is first retried as an outage, which keeps the order.
    fn is_rejection(&self, fault: Fault) -> bool {
        let is_lasting = self.backoff == Some(BACKOFF_MAX) || self.queue.is_searching();
        // Repeats are due every minute, so only the first refusal of one holds up the rest.
        let is_known = self.is_reminding
            && (self.backoff == Some(Duration::ZERO) || self.shortfall.has_skipped_repeat());
        fault == Fault::Rejected || fault == Fault::Doubtful && (is_lasting || is_known)
    }

    fn read<S: Deref<Target = State>>(&mut self, state: impl Fn() -> S, batch: &mut Vec<Message>) {
        let limit = match self.kind {
            _ if self.queue.is_digest() => DIGEST_MAX,
            _ if self.kind == SinkType::Webhook || self.queue.is_searching() => 1,
            _ => BATCH_MAX,
        };
        while batch.len() < limit && !self.reader.is_at_end(&state()) {
            let entry = self.reader.opening(&state());
            let pending = entry.as_ref().and_then(|entry| self.next_pending(&state(), entry));
            if let Some(id) = pending {
                let message = self.render_pending(state(), id, entry.as_ref());
                batch
                    .extend(message.map(|one| Message { key: format!("{}_{id}", one.key), ..one }));
                continue;
            }
            let is_noise = |one: &Message, state: &State| {
                self.queue.is_digest()
                    && (one.kind == Kind::Finding(Transition::Updated)
                        || one.is_change()
                        || state.is_question(&one.rule, one.severity)
                        || one.is_merge())
            };
            let state = state();
            let is_long = self.reader.is_at_campaign(&state);
            unlock_if(is_long, state, |state| {
                let personal = self.reader.assignment(state);
                let escalation = self.queue.is_digest().then(|| self.reader.escalation(state));
                let message = self.reader.step(state).filter(|one| !is_noise(one, state));
                let message = escalation.flatten().map(|one| keep_heading(one, batch)).or(message);
                batch.extend(message.into_iter().chain(personal));
            });
        }
        let state = state();
        self.shortfall.set_behind(!self.reader.is_at_end(&state), state.at());
        if self.queue.is_digest() {
            batch.retain(|message| !is_in_incident(&state, &self.reader.tenant, message));
        }
    }

    fn next_pending(&mut self, state: &State, opening: &Change) -> Option<FindingId> {
        let left = self.opening.get_or_insert_with(|| {
            let all = state.findings(&opening.tenant, None);
            let pending = all.filter(|one| one.status.is_pending() && one.raised_at <= opening.at);
            let ranked = BTreeSet::from_iter(pending.map(|one| (one.severity, one.id)));
            ranked.into_iter().map(|(_, id)| id).collect()
        });
        left.pop()
    }

    /// The message about a finding as it is now: as new at a sink's opening, and otherwise as a reminder.
    fn render_pending(
        &self,
        state: impl Deref<Target = State>,
        id: FindingId,
        opening: Option<&Change>,
    ) -> Option<Message> {
        let tenant = self.reader.tenant.clone();
        let finding = state.finding(&tenant, id).filter(|one| state.status_of(one).is_pending())?;
        let (number, at, transition) = match opening {
            Some(entry) => (entry.number, entry.at, Transition::Created),
            None => (0, finding.changed_at, Transition::Updated),
        };
        let subject = Changed::Finding(FindingChange::of(finding, transition));
        let change = Change { number, tenant, at, subject };
        let is_long = has_parts(&finding.rule);
        unlock_if(is_long, state, |state| self.reader.render(state, &change))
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
            let unused_until = self.idle_from.get_or_insert(at).plus(CHAT_UNUSED_MAX);
            let quiet_until =
                self.progress.delivered_at.map_or(unused_until, |last| last.plus(CHAT_QUIET_MAX));
            let is_quiet_chat =
                self.kind == SinkType::Webhook && self.queue.is_digest() && at >= quiet_until;
            let beats = is_quiet_chat
                || self.reader.filter.topics.contains(&Topic::Heartbeat)
                    && !self.shortfall.has_loss();
            self.repeats.extend(beats.then(|| Message::heartbeat(&self.reader, at)));
        }
        let mut batch = self.repeats.split_off(self.repeats.len().saturating_sub(BATCH_MAX));
        while batch.len() < BATCH_MAX
            && let Some(id) = self.reminders.pop()
        {
            batch.extend(self.render_pending(state(), id, None));
        }
        batch
    }

    /// Nothing waits to be sent.
    fn settle(&mut self, now: Timestamp) {
        let since = self.progress.failure.as_ref().map_or(now, |(since, _)| *since);
        self.progress.failure = self.shortfall.report(now).map(|cause| (since, cause));
        self.settled = self.reader.cursor;
        self.progress.cursor = self.deferred.cursor().unwrap_or(self.settled);
    }

    fn accepted(&mut self, now: Timestamp) -> Duration {
        self.shortfall.accept(now);
        for message in self.queue.accept() {
            self.progress.delivered += u64::from(!self.is_reminding);
            if !self.is_reminding || message.kind == Kind::Heartbeat {
                self.progress.delivered_at = Some(now);
            }
            if let Kind::Gap(missed) = message.kind {
                self.progress.missed += missed;
            }
        }
        let is_done = self.proceed(now);
        if is_done && self.queue.is_digest() { GROUP_INTERVAL } else { Duration::ZERO }
    }

    /// Goes on after a batch has left the queue. Returns whether it was the last.
    fn proceed(&mut self, now: Timestamp) -> bool {
        let is_done = self.queue.is_empty();
        // The rest is sent as it is, without later messages.
        self.backoff = (!is_done).then_some(Duration::ZERO);
        if is_done {
            self.settle(now);
        }
        is_done
    }

    fn rejected(&mut self, failure: Failure, now: Timestamp) -> Duration {
        if self.is_reminding {
            self.shortfall.end_outage(now);
            if self.queue.reject_repeats() {
                self.shortfall.skip_repeat(&failure.cause, now);
            }
            return if self.proceed(now) { BACKOFF_MIN } else { Duration::ZERO };
        }
        match self.queue.reject(failure.kind == Fault::Doubtful) {
            Then::SendPart => {}
            Then::Probe => _ = self.failed(failure, now),
            Then::Wait => return self.failed(failure, now).min(BACKOFF_MAX / 2),
            Then::RetrySuspect => return BACKOFF_MIN,
            Then::SetAside(batch) => {
                let key = batch.first().map_or("", |first| &first.key);
                let finding = batch.first().filter(|first| first.id != key);
                let about = finding.map(|one| format!(" (finding {})", one.id)).unwrap_or_default();
                self.progress.missed += batch.len() as u64;
                self.shortfall.lose(&format!("message {key}"), &(failure.cause + &about), now);
                self.proceed(now);
            }
        }
        Duration::ZERO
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

/// A digest has only the latest message about an incident. A lesser step must not replace the headline of a waiting one.
fn keep_heading(mut message: Message, batch: &[Message]) -> Message {
    let gravest = message.finding.timeline.iter().find(|step| step.gravest);
    if let Some(gravest) = gravest.filter(|_| batch.iter().any(|one| one.id == message.id)) {
        message.heading = Some(gravest.headline.clone());
    }
    message
}

/// People hear of an incident, and not of each finding in it.
fn is_in_incident(state: &State, tenant: &TenantId, message: &Message) -> bool {
    let finding = message.id.parse().ok().and_then(|id| state.finding(tenant, id));
    finding
        .and_then(|finding| state.incident_of(finding))
        .is_some_and(|incident| state.status_of(incident).is_pending())
}

/// Passes the state to `read`. A long read gets a copy-on-write clone, so that `apply` does not wait for it.
fn unlock_if<T>(
    is_long: bool,
    state: impl Deref<Target = State>,
    read: impl FnOnce(&State) -> T,
) -> T {
    if !is_long {
        return read(&state);
    }
    let pin = State::clone(&state);
    drop(state);
    read(&pin)
}
