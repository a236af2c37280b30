//! The [`Sensor`] row: a sensor's site, certification, delivery progress, counters and faults.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::authority::LIFE;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::Lane;

use crate::correlate::EventRef;
pub use crate::correlate::{ClockFault, Clones, Contest, Fork, Outage};
use crate::state::actor::Scoped;
use crate::state::sensing::dedup::Epochs;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
pub use crate::state::storage::text::TEXT_LENGTH_MAX;
use crate::state::storage::text::clipped;

/// Maximum number of interface names per sensor. A host has few, but each replayed capture file
/// counts as an interface. Further interfaces share the index `u16::MAX`.
pub const INTERFACES_MAX: usize = 64;

/// Maximum number of named counters in [`Sensor::health`], whose names vary by protocol and reason.
/// Further counters are summed under `other`.
pub(crate) const HEALTH_COUNTERS_MAX: usize = 256;

/// Maximum number of entries in [`Sensor::coverage`].
pub(crate) const COVERAGE_MAX: usize = 1_024;

/// Maximum number of rejection reasons counted per sensor. Further ones are summed under `other`.
pub const REASONS_MAX: usize = 32;

/// The largest tolerated offset between a sensor's clock and the cluster's. The measured offset
/// includes transit time and any stall of the link.
pub const CLOCK_OFF_MAX: Duration = Duration::from_secs(60);

/// How long the offset must exceed [`CLOCK_OFF_MAX`] to count as a clock fault.
pub(crate) const CLOCK_OFF_FOR: Duration = Duration::from_secs(60);

/// The traffic totals of one interface or VLAN.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Seen {
    /// The number of frames.
    pub frames: u64,
    /// The frames' size on the wire, in bytes.
    pub bytes: u64,
    /// The event time of the first health event that counted frames.
    pub first_at: Timestamp,
    /// The event time of the latest health event that counted frames.
    pub last_at: Timestamp,
}

/// A capture agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sensor {
    /// The UUID in the sensor's certificate, unique across all tenants.
    pub id: SensorId,
    /// The owning tenant.
    pub tenant: TenantId,
    /// The site at which the sensor is installed.
    pub site: SiteId,
    /// The display name.
    pub name: String,
    /// The leader's time when the sensor was enrolled.
    pub enrolled_at: Timestamp,
    /// The leader's time when the sensor was revoked; `None` if it is not revoked.
    pub revoked_at: Option<Timestamp>,
    /// The software version in the latest hello.
    pub version: String,
    /// The names of the sensor's interfaces and capture files, in order of first appearance.
    pub interfaces: Vec<String>,
    /// The sensor's epochs and their watermarks.
    pub epochs: Epochs,
    /// The event time of the sensor's earliest event.
    pub first_event: Option<Timestamp>,
    /// The event time of the sensor's latest event.
    pub last_event: Option<Timestamp>,
    /// The leader's time when the sensor's latest batch was applied.
    pub last_received: Option<Timestamp>,
    /// Batches applied.
    pub batches: u64,
    /// The number of events applied, including those counted in `merged`.
    pub events: u64,
    /// Resent batches that were recognised as duplicates.
    pub duplicates: u64,
    /// The number of events recognised as duplicates of another sensor's at the same site.
    pub merged: u64,
    /// The number of events without a usable MAC or IP address, plus device usage reports that
    /// could not be assigned to a device.
    pub unattributed: u64,
    /// The number of rejected or skipped batches by reason: `Reason::as_str` or `Skip::reason`.
    pub rejected: BTreeMap<String, u64>,
    /// Events lost in skipped batches.
    pub lost_events: u64,
    /// The totals of the counters in the sensor's health events, such as `dropped.…`, `malformed.…`
    /// and `frames`. Per-VLAN health events are excluded.
    pub health: BTreeMap<String, u64>,
    /// Traffic totals by interface index and VLAN. The VLAN `None` stands for the whole interface.
    pub coverage: BTreeMap<(u16, Option<u16>), Seen>,
    /// The cluster's clock minus the sensor's at the latest applied batch, in nanoseconds. Includes
    /// the connection's shortest recent transit time.
    pub clock_offset: i64,
    /// Events with an implausible timestamp, which was replaced by the leader's time.
    pub time_suspects: u64,
    /// Evidence that the sensor was restored from an older disk image.
    pub forked: Option<Fork>,
    /// Evidence that two processes have run under this sensor's identity at once. Cleared when the
    /// sensor is approved or replaced.
    pub cloned: Option<Clones>,
    /// The leader's time at which the clock offset began to exceed [`CLOCK_OFF_MAX`], if it still
    /// does.
    pub clock_off_since: Option<Timestamp>,
    /// The periods in which the clock offset stayed excessive for `CLOCK_OFF_FOR` or longer.
    pub clock_fault: Option<ClockFault>,
    /// The leader's time of the latest batch that showed the sensor to be capturing traffic. The
    /// sensor's first batch always counts as one.
    pub last_frames: Option<Timestamp>,
    /// The outages in which no batch arrived from the sensor.
    pub silent: Option<Outage>,
    /// The outages in which the sensor sent batches but captured no usable traffic.
    pub blind: Option<Outage>,
    /// The keys that this cluster certified; `None` if the certificates are issued externally.
    pub certification: Option<Certification>,
    /// The leader's time when the sensor was quarantined; `None` unless it awaits approval.
    pub quarantined_at: Option<Timestamp>,
    /// The periods in which the sensor's certificate renewal was overdue.
    pub overdue: Option<Outage>,
    /// Attempts by other machines to redeem the spent token whose latest sensor is this one.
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
    /// The sum of the health counters that begin with `dropped.`. Excludes byte counts, and the
    /// sightings of internet hosts that the sensor skips deliberately.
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

    /// Records evidence of a restored disk image at a sequence number of an epoch.
    ///
    /// `evidence` is `None` if a hello, rather than a batch, shows the restore. A hello with the
    /// recorded epoch and sequence number is not counted again, because a sensor repeats its hello
    /// until it has reconciled its spool.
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

    /// Checks an applied batch for evidence of a clone: two epochs that send concurrently.
    ///
    /// The count in `cloned` rises each time that the older epoch sends again after the newer one.
    /// The first evidence quarantines a sensor that enrolled by token.
    pub(in crate::state) fn detect_clone(
        &mut self,
        (epoch, lane, seq): (u64, Lane, u64),
        at: Timestamp,
        evidence: EventRef,
    ) {
        let newest = self.epochs.newest;
        if !self.epochs.shows_clone(epoch, lane, seq) {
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
                // Quarantine only a sensor that enrolled by token, where a new token gives the
                // clone its own identity. Externally issued certificates offer no such remedy.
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

    /// Records the clock offset of a batch applied at `at`, and starts or ends a clock fault.
    pub(in crate::state) fn note_clock(&mut self, offset: i64, at: Timestamp) {
        self.clock_offset = offset;
        let off = u128::from(offset.unsigned_abs()) > CLOCK_OFF_MAX.as_nanos();
        self.clock_off_since = off.then(|| self.clock_off_since.unwrap_or(at));
        let wrong = self.clock_off_since.is_some_and(|since| at.since(since) >= CLOCK_OFF_FOR);
        if wrong || !off {
            // `offset` is the cluster's clock minus the sensor's; the finding uses the opposite
            // sign.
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

    /// Adds frames and bytes to the coverage of an interface or VLAN. Ignores a new interface or
    /// VLAN once there are [`COVERAGE_MAX`] entries.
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

    /// The index of a known interface.
    pub(in crate::state) fn known_interface(&self, name: &str) -> Option<u16> {
        let name = clipped(name);
        let at = self.interfaces.iter().position(|known| known == name)?;
        u16::try_from(at).ok()
    }

    /// The index of an interface, which is added if new. Returns `u16::MAX` for a new interface if
    /// the list is full.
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

/// The keys that this cluster has certified for a sensor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Certification {
    /// The number of the token that enrolled the sensor, or that last replaced its machine.
    pub token: u64,
    /// The key that was presented with the token.
    pub first: Fingerprint,
    /// The current key.
    pub key: Fingerprint,
    /// The key that authenticated the latest renewal. It is still accepted because the reply with
    /// the new certificate may have been lost, and the old certificate may not have expired.
    pub previous: Option<Fingerprint>,
    /// The leader's time when the current key was certified.
    pub since: Timestamp,
}

record!(Certification { token, first, key, previous, since });

impl Certification {
    /// The expiry time of the current certificate.
    #[must_use]
    pub fn until(&self) -> Timestamp {
        self.since.plus(LIFE)
    }
}
