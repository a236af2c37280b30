//! Lets the sensors of a retired site deliver what they had spooled before. Since apply version 7.
//!
//! They are revoked, but may connect until a later batch shows that their backlog has arrived. Revoking one by hand ends that.

use std::time::Duration;

use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::frame::Frame;
use wardmesh_common::wire::message::Reason;

use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Feature, State};

/// A sensor that is away for longer is refused.
const DRAIN_WITHIN: Duration = Duration::from_hours(30 * 24);

#[derive(Clone, Debug)]
pub(in crate::state) struct Draining {
    sensor: SensorId,
    retired_at: Timestamp,
}

record!(Draining { sensor, retired_at });

impl Entity for Draining {
    type Key = SensorId;
    const KIND: u8 = 228;

    fn key(&self) -> SensorId {
        self.sensor
    }
}

impl Removable for Draining {}

impl State {
    pub(super) fn begin_draining(&mut self, sensor: SensorId) {
        if self.has(Feature::SpoolsAccounted) {
            self.tables.draining.insert(Draining { sensor, retired_at: self.core.at });
        }
    }

    pub(in crate::state) fn end_draining(&mut self, sensor: SensorId) {
        self.tables.draining.remove([sensor]);
    }

    /// The time up to which a revoked sensor's batches are still taken.
    pub(in crate::state) fn drains_until(&self, sensor: SensorId) -> Option<Timestamp> {
        let at = self.tables.draining.get(&sensor)?.retired_at;
        (self.core.at.since(at) < DRAIN_WITHIN).then_some(at)
    }

    /// The reason to refuse a connection of an enrolled sensor that presents a key.
    pub fn connection_refusal(
        &self,
        id: SensorId,
        key: Option<Fingerprint>,
    ) -> Option<(Reason, String)> {
        let sensor = self.sensor(id)?;
        match self.drains_until(id) {
            Some(_) => sensor.key_refusal(key),
            None => sensor.refusal(key),
        }
    }

    /// Whether a revoked sensor sealed a batch before its site was retired. A later one on the bulk lane ends the backlog.
    pub(in crate::state) fn takes_spooled(
        &mut self,
        sensor: SensorId,
        frame: &[u8],
        clock_offset: i64,
    ) -> bool {
        let Some(until) = self.drains_until(sensor) else { return false };
        let Ok(Frame { header, .. }) = Frame::open(frame) else { return false };
        let sealed_at = header.sealed_at.as_nanos().saturating_add_signed(clock_offset);
        let is_earlier = sealed_at <= until.as_nanos();
        if !is_earlier && header.lane == Lane::Bulk {
            self.end_draining(sensor);
        }
        is_earlier
    }
}
