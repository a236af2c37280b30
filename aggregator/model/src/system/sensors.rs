//! Sensors, their enrolment and their health.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{SensorId, SiteId};
use wardmesh_common::wire::Lane;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{EventRef, MirrorFaultKind};

/// A sensor to enrol.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSensor {
    /// Sensor UUID from its certificate.
    #[schema(example = "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f")]
    pub sensor: String,
    /// ID of an existing site.
    #[schema(example = "st-jude")]
    pub site: String,
    /// Display name.
    #[schema(example = "core switch, room 2.17")]
    pub name: String,
}

/// An enrolled sensor.
#[derive(Debug, Serialize, ToSchema)]
pub struct SensorEnrolled {
    /// Sensor UUID.
    pub id: String,
    /// Site ID.
    pub site: String,
    /// Display name.
    pub name: String,
}

/// A revoked sensor.
#[derive(Debug, Serialize, ToSchema)]
pub struct SensorRevoked {
    /// Sensor UUID.
    #[schema(value_type = String, example = "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f")]
    pub id: SensorId,
    /// Always `revoked`.
    #[schema(value_type = String, example = "online")]
    pub state: SensorState,
}

/// A network sensor.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Sensor)]
pub struct SensorView {
    /// Sensor UUID.
    #[schema(value_type = String, example = "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f")]
    pub id: SensorId,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Display name.
    pub name: String,
    /// Sensor status: `online`, `silent` (no data for five minutes), `enrolled` (no data yet),
    /// `quarantined` (awaiting approval), `revoked` or `unknown` (this node has had no leader
    /// contact for five minutes).
    #[schema(value_type = String, example = "online")]
    pub state: SensorState,
    /// Software version at the last handshake.
    pub version: String,
    /// Enrolment time.
    #[schema(value_type = String, format = DateTime)]
    pub enrolled_at: Time,
    /// Revocation time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub revoked_at: Option<Time>,
    /// Start of the quarantine.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub quarantined_at: Option<Time>,
    /// Expiry time of the cluster-issued certificate; null if certificates are issued externally.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub certificate_until: Option<Time>,
    /// Capture interfaces and files, in discovery order.
    pub interfaces: Vec<String>,
    /// Time of the earliest event, by the sensor's clock.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub first_event: Option<Time>,
    /// Time of the latest event, by the sensor's clock.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_event: Option<Time>,
    /// Time the latest batch was applied.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_received: Option<Time>,
    /// Number of batches applied.
    pub batches: u64,
    /// Number of events applied, including those counted in `merged`.
    pub events: u64,
    /// Number of retransmitted batches that were ignored.
    pub duplicates: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    pub merged: u64,
    /// Number of events with neither a MAC nor an IP address.
    pub unattributed: u64,
    /// Number of events lost in skipped batches.
    pub lost_events: u64,
    /// Number of rejected batches, by reason.
    pub rejected: BTreeMap<String, u64>,
    /// Total frames and events dropped by the sensor.
    pub dropped: u64,
    /// Total malformed messages across all protocols.
    pub malformed: u64,
    /// Cumulative health counters.
    pub health: BTreeMap<String, u64>,
    /// Traffic observed per interface and VLAN. The sensor has no visibility of unlisted ones.
    pub coverage: Vec<CoverageView>,
    /// The mirror's current faults, for each network.
    pub mirror_faults: Vec<MirrorFaultView>,
    /// Leader clock minus sensor clock at the latest batch, including transit, in milliseconds.
    pub clock_offset_ms: i64,
    /// Number of events whose future timestamp was clamped to the leader's time.
    pub time_suspects: u64,
    /// Evidence that the sensor was restored from an older disk or memory image.
    pub forked: Option<ForkView>,
}

/// Evidence of a restore from an older image: a handshake behind the applied watermark, or a
/// different batch under a used sequence number.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Fork)]
pub struct ForkView {
    /// Epoch of the latest occurrence, as 16 hexadecimal digits.
    pub epoch: String,
    /// Sequence number of the latest occurrence.
    pub seq: u64,
    /// Time of the first occurrence.
    #[schema(value_type = String, format = DateTime)]
    pub first_at: Time,
    /// Time of the latest occurrence.
    #[schema(value_type = String, format = DateTime)]
    pub last_at: Time,
    /// Number of occurrences.
    pub count: u64,
    /// Reference to the first conflicting batch.
    #[schema(value_type = Option<String>)]
    pub evidence: Option<EventRef>,
}

/// A fault of a sensor's mirror in one network.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = MirrorFault)]
pub struct MirrorFaultView {
    /// `broadcasts_only`, `one_direction`, `cut_frames`, `lost_packets` (before the sensor) or `dropped_packets` (by it).
    #[schema(value_type = String, example = "loss")]
    pub kind: MirrorFaultKind,
    /// A /24 or /64 prefix; null for the whole sensor.
    pub network: Option<String>,
    /// Up to eight addresses of the hosts concerned.
    pub hosts: Vec<String>,
    /// Number of hosts concerned.
    pub host_count: u32,
    /// Percentage of packets that are lost or dropped; null for the other kinds.
    pub percent: Option<f64>,
}

/// Traffic observed on an interface or one of its VLANs.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Coverage)]
pub struct CoverageView {
    /// Interface name.
    pub interface: String,
    /// VLAN ID (IEEE 802.1Q); null for the whole interface.
    pub vlan: Option<u16>,
    /// Number of frames.
    pub frames: u64,
    /// Bytes on the wire.
    pub bytes: u64,
    /// Time of the first frame.
    #[schema(value_type = String, format = DateTime)]
    pub first_at: Time,
    /// Time of the latest frame, accurate to one minute.
    #[schema(value_type = String, format = DateTime)]
    pub last_at: Time,
}

/// Delivery progress of one lane in one epoch.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Watermark)]
pub struct WatermarkView {
    /// Sensor epoch, as 16 hexadecimal digits.
    pub epoch: String,
    /// Delivery lane: `urgent` or `bulk`.
    #[schema(value_type = String, example = "bulk")]
    pub lane: Lane,
    /// Highest sequence number applied without gaps; 0 if none.
    pub contiguous_seq: u64,
    /// Number of events applied in this lane and epoch.
    pub count: u64,
    /// Chain hash at `contiguous_seq`, as 16 hexadecimal digits.
    pub chain: String,
}

wardmesh_common::closed_set! {
    pub enum SensorState {
        Online = "online",
        Silent = "silent",
        Enrolled = "enrolled",
        Quarantined = "quarantined",
        Revoked = "revoked",
        Unknown = "unknown",
    }
}
