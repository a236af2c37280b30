//! The registry of sensors: where each stands, how far it came, and what it could not see.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::authority::LIFE;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::message::Reason;

use super::dedup::Epochs;
use crate::correlate::EventRef;
pub use crate::correlate::{ClockFault, Clones, Contest, Fork, Outage};
use crate::state::actor::Scoped;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
pub use crate::state::storage::text::TEXT_LENGTH_MAX;
use crate::state::storage::text::clipped;

/// Interfaces named for one sensor: a host has few; a replay names one a file. Those past it share
/// the number `u16::MAX`.
pub const INTERFACES_MAX: usize = 64;

/// Health counters kept for one sensor: one a protocol and reason; those past it are summed as
/// `other`.
pub const HEALTH_COUNTERS_MAX: usize = 256;

/// Interfaces and VLANs of one sensor whose coverage is kept.
pub const COVERAGE_MAX: usize = 1_024;

/// Reasons of refusal kept for one sensor; those past it are summed as `other`.
pub const REASONS_MAX: usize = 32;

/// A sensor's clock that differs by less from the cluster's is right: transit and a stalled line are in
/// the difference.
pub const CLOCK_OFF_MAX: Duration = Duration::from_secs(60);

/// A clock that differs for so long is wrong.
pub const CLOCK_OFF_FOR: Duration = Duration::from_secs(60);

/// What was seen of an interface or VLAN.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Seen {
    /// Frames.
    pub frames: u64,
    /// Their bytes on the wire.
    pub bytes: u64,
    /// When the first were seen (event time).
    pub first_at: Timestamp,
    /// When the latest were.
    pub last_at: Timestamp,
}

/// A capture agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sensor {
    /// Its UUID: names it in its certificate and is unique over all tenants.
    pub id: SensorId,
    /// Whose it is.
    pub tenant: TenantId,
    /// Where it stands.
    pub site: SiteId,
    /// Its name for people.
    pub name: String,
    /// The leader's time when it was enrolled.
    pub enrolled_at: Timestamp,
    /// The leader's time when it was revoked.
    pub revoked_at: Option<Timestamp>,
    /// Its software version at the last hello.
    pub version: String,
    /// Its interfaces and files, in the order in which they were learned.
    pub interfaces: Vec<String>,
    /// Its starts and how far each has been applied.
    pub epochs: Epochs,
    /// The earliest event (event time).
    pub first_event: Option<Timestamp>,
    /// The latest event (event time).
    pub last_event: Option<Timestamp>,
    /// The leader's time when a batch of it was last applied.
    pub last_received: Option<Timestamp>,
    /// Batches applied.
    pub batches: u64,
    /// Events applied, merged ones included.
    pub events: u64,
    /// Batches that came again and were not applied again.
    pub duplicates: u64,
    /// Events that another sensor of the site had seen already.
    pub merged: u64,
    /// Events that name neither a station nor an address.
    pub unattributed: u64,
    /// Batches refused, by reason (`Reason::as_str`, or a `Skip`'s).
    pub rejected: BTreeMap<String, u64>,
    /// Events lost with batches that were passed over.
    pub lost_events: u64,
    /// Sums of the counters of its health events: `dropped.…`, `malformed.…`, `frames`.
    pub health: BTreeMap<String, u64>,
    /// What it saw of each interface (by its number) as a whole, and of each VLAN there.
    pub coverage: BTreeMap<(u16, Option<u16>), Seen>,
    /// The leader's clock minus the sensor's at the last batch, nanoseconds, transit included.
    pub clock_offset: i64,
    /// Events whose time lay beyond the leader's and was set to it.
    pub time_suspects: u64,
    /// Signs that an older image of it was restored.
    pub forked: Option<Fork>,
    /// Signs that it runs twice.
    pub cloned: Option<Clones>,
    /// Since when its clock has been off by more than [`CLOCK_OFF_MAX`], by the leader's time.
    pub clock_off_since: Option<Timestamp>,
    /// When its clock was off for longer than [`CLOCK_OFF_FOR`].
    pub clock_fault: Option<ClockFault>,
    /// The leader's time when it last reported that it had seen frames.
    pub last_frames: Option<Timestamp>,
    /// When nothing came from it.
    pub silent: Option<Outage>,
    /// When it was heard and saw nothing.
    pub blind: Option<Outage>,
    /// What it was certified with here; `None` where its certificates come from elsewhere.
    pub certification: Option<Certification>,
    /// The leader's time since when it waits for somebody to approve it.
    pub quarantined_at: Option<Timestamp>,
    /// When it had not renewed its certificate in time.
    pub overdue: Option<Outage>,
    /// When other machines tried the token that had admitted it.
    pub contested: Option<Contest>,
}

record!(Sensor {
    id,
    tenant,
    site,
    name,
    enrolled_at,
    revoked_at,
    version,
    interfaces,
    epochs,
    first_event,
    last_event,
    last_received,
    batches,
    events,
    duplicates,
    merged,
    unattributed,
    rejected,
    lost_events,
    health,
    coverage,
    clock_offset,
    time_suspects,
    forked,
    cloned,
    clock_off_since,
    clock_fault,
    last_frames,
    silent,
    blind,
    certification,
    quarantined_at,
    overdue,
    contested,
});
record!(Contest { first_at, last_at, count });
record!(Outage { first_at, last_at, count, lasts });
record!(Seen { frames, bytes, first_at, last_at });
record!(ClockFault { first_at, last_at, count, offset, off });

record!(Fork { epoch, seq, first_at, last_at, count, evidence });
record!(Clones { older, newer, first_at, last_at, count, speaking, evidence });

impl Scoped for Sensor {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.site)
    }
}

impl Entity for Sensor {
    type Key = SensorId;
    const KIND: u8 = 3;

    fn key(&self) -> SensorId {
        self.id
    }
}

impl Sensor {
    /// Why its batches are not taken, if they are not.
    #[must_use]
    pub fn inadmissible(&self) -> Option<Reason> {
        self.revoked_at.map(|_| Reason::Revoked)
    }

    /// Health counters that begin with `dropped.`, summed. Counts of bytes and skipped sightings of internet hosts are left out.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        let is_item = |name: &str| {
            name.starts_with("dropped.")
                && !name.ends_with("_bytes")
                && !name.starts_with("dropped.sighting.behind_router")
        };
        let items = self.health.iter().filter(|(name, _)| is_item(name));
        items.fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// Health counters that begin with `malformed.`, summed.
    #[must_use]
    pub fn malformed(&self) -> u64 {
        self.health_sum("malformed.")
    }

    fn health_sum(&self, prefix: &str) -> u64 {
        let counters = self.health.iter().filter(|(name, _)| name.starts_with(prefix));
        counters.fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// Notes a sign that an older image was restored, at a place of a start. The same hello again is no
    /// new one: a sensor repeats it until it has sorted its spool.
    pub(in crate::state) fn note_fork(
        &mut self,
        (epoch, seq): (u64, u64),
        at: Timestamp,
        evidence: Option<EventRef>,
    ) {
        let known = self.forked.is_some_and(|fork| (fork.epoch, fork.seq) == (epoch, seq));
        if known && evidence.is_none() {
            return;
        }
        let (first_at, last_at) = (at, at);
        let fork =
            self.forked.get_or_insert(Fork { epoch, seq, first_at, last_at, count: 0, evidence });
        (fork.epoch, fork.seq) = (epoch, seq);
        fork.evidence = fork.evidence.or(evidence);
        fork.last_at = at;
        fork.count = fork.count.saturating_add(1);
    }

    /// Notes that a batch of a start is applied: two starts that go on beside each other are a clone.
    /// Counts how often the older one spoke again after the newer.
    pub(in crate::state) fn note_speech(
        &mut self,
        (epoch, lane, seq): (u64, Lane, u64),
        at: Timestamp,
        evidence: EventRef,
    ) {
        let newest = self.epochs.newest;
        if !self.epochs.outlives(epoch, lane, seq) {
            if let Some(clones) = self.cloned.as_mut().filter(|_| epoch == newest) {
                clones.speaking = epoch;
            }
            return;
        }
        if self.cloned.as_ref().is_some_and(|clones| clones.speaking == epoch) {
            return;
        }
        let remote = |epoch| self.epochs.find(epoch).map(|known| known.remote.clone());
        let place = |epoch| (epoch, remote(epoch).unwrap_or_default());
        let (older, newer) = (place(epoch), place(newest));
        let (first_at, count, evidence) = match &self.cloned {
            Some(known) => (known.first_at, known.count, known.evidence),
            None => {
                // A token gives the copy an identity of its own; nobody's certificates from elsewhere do.
                if self.certification.is_some() {
                    self.quarantined_at.get_or_insert(at);
                }
                (at, 0, evidence)
            }
        };
        let count = count.saturating_add(1);
        self.cloned =
            Some(Clones { older, newer, first_at, last_at: at, count, speaking: epoch, evidence });
    }

    /// Notes what the difference of the clocks was, of a batch that is applied at `at`.
    pub(in crate::state) fn note_clock(&mut self, offset: i64, at: Timestamp) {
        self.clock_offset = offset;
        let off = u128::from(offset.unsigned_abs()) > CLOCK_OFF_MAX.as_nanos();
        self.clock_off_since = off.then(|| self.clock_off_since.unwrap_or(at));
        let wrong = self.clock_off_since.is_some_and(|since| at.since(since) >= CLOCK_OFF_FOR);
        if wrong || !off {
            // The cluster's clock minus the sensor's, and the finding has it the other way round.
            let offset = offset.saturating_neg();
            self.clock_fault = ClockFault::follow(self.clock_fault, at, offset, wrong);
        }
    }

    pub(in crate::state) fn reject(&mut self, reason: &str) {
        add(&mut self.rejected, reason, 1, REASONS_MAX);
    }

    pub(in crate::state) fn count_health(&mut self, name: &str, count: u64) {
        add(&mut self.health, name, count, HEALTH_COUNTERS_MAX);
    }

    /// Notes that frames were seen of an interface or VLAN.
    pub(in crate::state) fn cover(
        &mut self,
        place: (u16, Option<u16>),
        frames: u64,
        bytes: u64,
        at: Timestamp,
    ) {
        if self.coverage.len() >= COVERAGE_MAX && !self.coverage.contains_key(&place) {
            return;
        }
        let seen = self.coverage.entry(place).or_insert(Seen { first_at: at, ..Seen::default() });
        seen.frames = seen.frames.saturating_add(frames);
        seen.bytes = seen.bytes.saturating_add(bytes);
        seen.last_at = seen.last_at.max(at);
    }

    /// The number of an interface that was learned.
    pub(in crate::state) fn known_interface(&self, name: &str) -> Option<u16> {
        let name = clipped(name);
        let at = self.interfaces.iter().position(|known| known == name)?;
        u16::try_from(at).ok()
    }

    /// The number of an interface, learned where it is new.
    pub(in crate::state) fn interface(&mut self, name: &str) -> u16 {
        if let Some(known) = self.known_interface(name) {
            return known;
        }
        if self.interfaces.len() >= INTERFACES_MAX {
            return u16::MAX;
        }
        self.interfaces.push(clipped(name).to_owned());
        (self.interfaces.len() - 1) as u16
    }
}

fn add(counts: &mut BTreeMap<String, u64>, name: &str, count: u64, limit: usize) {
    let mut name = clipped(name);
    if let Some(sum) = counts.get_mut(name) {
        *sum = sum.saturating_add(count);
        return;
    }
    if counts.len() >= limit {
        name = "other";
    }
    let sum = counts.entry(name.to_owned()).or_default();
    *sum = sum.saturating_add(count);
}

/// What a sensor was certified with here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Certification {
    /// The token that admitted it.
    pub token: u64,
    /// The key that came with the token.
    pub first: Fingerprint,
    /// Its key.
    pub key: Fingerprint,
    /// The one before, whose certificate may not have ended: the answer with the new one may have been lost.
    pub previous: Option<Fingerprint>,
    /// The leader's time when its key was certified.
    pub since: Timestamp,
}

record!(Certification { token, first, key, previous, since });

impl Certification {
    /// When its certificate ends.
    #[must_use]
    pub fn until(&self) -> Timestamp {
        self.since.plus(LIFE)
    }
}
