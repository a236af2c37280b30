//! Applies the batches of an ingest command in order. For each, checks the sensor, the sequence
//! number and the encoding, then applies its events.
//!
//! The proposing node has already validated each batch. The checks are repeated because peers and
//! disks can corrupt data, and `apply` must reach the same result on every replica. A refused batch
//! gets a receipt. At most, it changes its sensor's counters and the evidence of a restored disk
//! image (`Sensor::forked`), which can raise a finding.

use bytes::Bytes;
use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::wire::frame::{Frame, FrameError, Header, Schema};
use wardmesh_common::wire::message::Reason;
use wardmesh_common::wire::v1::{self, Batched};

use super::flows::Reporter;
use super::hint::public_claims;
use super::prefetch::PREFETCH_EVENTS;
use super::run::{BatchContext, Tally};
use crate::correlate::host_role::HostRole;
use crate::state::detection::findings::EventRef;
use crate::state::effects::{AppliedBatch, Effects};
use crate::state::inventory::track::Place;
use crate::state::receipt::{BatchReceipt, Receipt};
use crate::state::{Entry, Feature, State};

/// One batch in an ingest command.
#[derive(Clone, PartialEq, Eq)]
pub struct Submission {
    /// The sensor whose certificate authenticated the connection.
    pub sensor: SensorId,
    /// The cluster's clock minus the sensor's, in nanoseconds, as measured by the node that
    /// received the batch. Includes the transit time.
    pub clock_offset: i64,
    /// The sealed frame, byte for byte.
    pub frame: Bytes,
}

impl State {
    pub(in crate::state) fn ingest(
        &mut self,
        entry: &mut Entry,
        submissions: &[Submission],
        effects: &mut Effects,
    ) -> Receipt {
        let mut receipts = Vec::with_capacity(submissions.len());
        for (ordinal, submission) in submissions.iter().enumerate() {
            entry.ordinal = ordinal as u32;
            let mut archive = std::mem::take(&mut self.scratch.archive);
            let outcome = self.submit(entry, submission, &mut archive, effects);
            self.scratch.archive = archive;
            receipts.push(match outcome {
                Ok(()) => BatchReceipt::Applied,
                Err(receipt) => {
                    self.count_refused(entry, submission, &receipt);
                    receipt
                }
            });
        }
        Receipt::Ingested(receipts)
    }

    fn submit(
        &mut self,
        entry: &mut Entry,
        submission: &Submission,
        scratch: &mut Vec<u8>,
        effects: &mut Effects,
    ) -> Result<(), BatchReceipt> {
        let rejected = BatchReceipt::Rejected;
        let is_revoked = self.sensor(submission.sensor).is_some_and(|one| one.revoked_at.is_some());
        if is_revoked
            && !self.takes_spooled(submission.sensor, &submission.frame, submission.clock_offset)
        {
            return Err(rejected(Reason::Revoked));
        }
        let Some(sensor) = self.tables.sensors.get(&submission.sensor) else {
            return Err(rejected(Reason::NotEnrolled));
        };
        let frame = Frame::open(&submission.frame).map_err(|error| rejected(reason(error)))?;
        if frame.header.schema != Schema::Batch {
            return Err(rejected(Reason::OutOfTurn));
        }
        sensor.epochs.due(&frame)?;
        let (tenant, site) = (sensor.tenant.clone(), sensor.site.clone());
        let archive = frame.archive(scratch).map_err(|error| rejected(reason(error)))?;
        let batch =
            v1::open(archive, frame.header.events).map_err(|_| rejected(Reason::Malformed))?;
        if batch.sensor != submission.sensor.0 {
            return Err(rejected(Reason::WrongSensor));
        }
        let mut tally = self.apply_batch(entry, submission, &frame.header, (&tenant, &site), batch);
        if self.close_batch(entry, submission, &frame.header, &tally) {
            // A sensor's first batch may end its site's outage.
            self.judge_site(entry, &tenant, &site);
        }
        self.forget_guests_names(&tenant, &tally.devices);
        let refaceted = tally.refaceted.drain(..);
        effects.refaceted.extend(refaceted.map(|device| (tenant.clone(), device)));
        let place = (tenant, site);
        effects.batches.push(applied(entry, submission.sensor, place, &frame.header, tally));
        Ok(())
    }

    fn apply_batch(
        &mut self,
        entry: &mut Entry,
        submission: &Submission,
        header: &Header,
        (tenant, site): (&TenantId, &SiteId),
        batch: Batched<'_>,
    ) -> Tally {
        let site_key = (tenant.clone(), site.clone());
        let shared = self.tables.sites.get(&site_key).is_some_and(|site| site.sensors > 1);
        let place = Place {
            at: self.core.at,
            tenant,
            site,
            sensor: submission.sensor,
            clock_offset: submission.clock_offset,
            sealed_at: header.sealed_at,
        };
        let has_homes = self.has(Feature::OneNetwork);
        let window =
            (shared && !has_homes).then(|| self.windows.remove(&site_key).unwrap_or_default());
        let mut run = BatchContext::new(&place, batch, window, self.hash_key());
        (run.may_overlap, run.has_other_sensors) = (has_homes && self.may_overlap(tenant), shared);
        if let Some(sensor) = self.tables.sensors.get_mut(&submission.sensor) {
            run.learn_interfaces(sensor, batch);
        }
        let observe = if self.is_v1() { Self::observe_v1 } else { Self::observe };
        if !self.is_v1() {
            run.claimed = public_claims(&run.words, batch);
        }
        run.keeps_standing = self.is_v4_or_later();
        if self.has(Feature::SharedAddresses) {
            run.words.keep_signs();
        }
        let reporter = Reporter::of(self, &place);
        self.scratch.flows.begin(reporter, batch);
        run.scanners = self.authorised(tenant, site, &[HostRole::Scanner]);
        let mut positions = 0..;
        for events in batch.events.chunks(PREFETCH_EVENTS) {
            let found = self.find(&mut run, tenant, events);
            for ((event, found), position) in events.iter().zip(found).zip(&mut positions) {
                entry.position = position;
                observe(self, entry, &place, &mut run, batch, (event, found));
            }
        }
        if let Some(window) = run.window {
            self.windows.insert(site_key, window);
        }
        let mut tally = run.tally;
        tally.refaceted.extend(run.effects.refaceted.into_iter().map(|(_, device)| device));
        self.leave(place.tenant, std::mem::take(&mut tally.left));
        tally.devices.sort_unstable();
        tally.devices.dedup();
        tally
    }

    /// Advances the watermark and updates the sensor's and site's counters. Returns whether this
    /// was the sensor's first batch.
    fn close_batch(
        &mut self,
        entry: &Entry,
        submission: &Submission,
        header: &Header,
        tally: &Tally,
    ) -> bool {
        let Header { epoch, lane, seq, chain, events, .. } = *header;
        let needs_unicast = self.has(Feature::BroadcastsAreNoSight);
        let Some(sensor) = self.tables.sensors.get(&submission.sensor) else { return false };
        // Broadcasts reveal devices even without a working mirror port. So if the sensor reports a
        // count of mirrored unicast packets, only that count shows that it sees traffic.
        let is_graded =
            needs_unicast && sensor.health.contains_key(wardmesh_common::doctor::MIRRORED);
        let minutes = if is_graded { &tally.sighted } else { &tally.minutes };
        self.note_periods((sensor.tenant.clone(), sensor.site.clone()), minutes, &tally.losses);
        let Some(sensor) = self.tables.sensors.get_mut(&submission.sensor) else { return false };
        sensor.detect_clone((epoch, lane, seq), entry.at, first_event(entry));
        sensor.epochs.advance(epoch, lane, seq, chain, events);
        sensor.note_clock(submission.clock_offset, entry.at);
        let is_first = sensor.last_received.is_none();
        sensor.last_received = Some(entry.at);
        if is_first || !is_graded && !tally.devices.is_empty() {
            sensor.last_frames = Some(entry.at);
        }
        sensor.batches = sensor.batches.saturating_add(1);
        sensor.events = sensor.events.saturating_add(u64::from(header.events));
        sensor.merged = sensor.merged.saturating_add(tally.merged);
        sensor.unattributed = sensor.unattributed.saturating_add(tally.unattributed);
        sensor.time_suspects = sensor.time_suspects.saturating_add(tally.time_suspects);
        if let Some((first, last)) = tally.span {
            sensor.first_event = Some(sensor.first_event.map_or(first, |known| known.min(first)));
            sensor.last_event = sensor.last_event.max(Some(last));
        }
        let site_key = (sensor.tenant.clone(), sensor.site.clone());
        let Some(site) = self.tables.sites.get_mut(&site_key) else { return is_first };
        let counted = u64::from(header.events).saturating_sub(tally.merged);
        site.events = site.events.saturating_add(counted);
        site.merged = site.merged.saturating_add(tally.merged);
        site.devices = site.devices.saturating_add(tally.arrivals);
        site.last_event = site.last_event.max(tally.span.map(|(_, last)| last));
        site.first_received.get_or_insert(entry.at);
        site.last_received = Some(entry.at);
        self.extend_baseline(site_key);
        is_first
    }

    fn count_refused(&mut self, entry: &Entry, submission: &Submission, receipt: &BatchReceipt) {
        let reason = match receipt {
            BatchReceipt::Applied | BatchReceipt::Gap { .. } => return,
            BatchReceipt::Duplicate { .. } => None,
            BatchReceipt::Rejected(reason) => Some(*reason),
        };
        let Some(sensor) = self.tables.sensors.get_mut(&submission.sensor) else { return };
        match reason {
            None => sensor.duplicates = sensor.duplicates.saturating_add(1),
            Some(reason) => sensor.reject(reason.as_str()),
        }
        if reason == Some(Reason::Forked)
            && let Ok(frame) = Frame::open(&submission.frame)
        {
            let Header { epoch, seq, .. } = frame.header;
            sensor.note_fork((epoch, seq), entry.at, Some(first_event(entry)));
        }
    }
}

/// A reference to the current batch's first event.
fn first_event(entry: &Entry) -> EventRef {
    EventRef { index: entry.index, ordinal: entry.ordinal, position: 0 }
}

fn reason(error: FrameError) -> Reason {
    match error {
        FrameError::TooLarge { .. } => Reason::TooLarge,
        FrameError::UnknownSchema { .. } => Reason::UnknownSchema,
        FrameError::Length { .. }
        | FrameError::Magic
        | FrameError::Checksum { .. }
        | FrameError::Field(_)
        | FrameError::Compression(_) => Reason::Malformed,
    }
}

fn applied(
    entry: &Entry,
    sensor: SensorId,
    (tenant, site): (TenantId, SiteId),
    header: &Header,
    tally: Tally,
) -> AppliedBatch {
    let (observed_min, observed_max) = tally.observed.unwrap_or_default();
    AppliedBatch {
        ordinal: entry.ordinal,
        tenant,
        site,
        sensor,
        epoch: header.epoch,
        lane: header.lane,
        seq: header.seq,
        events: header.events,
        observed_min,
        observed_max,
        received_at: entry.at,
        devices: tally.devices,
    }
}
