//! A sensor as the API shows it.

use std::collections::BTreeMap;

use wardmesh_common::doctor::mirror::MirrorFault;
use wardmesh_domain::state::receipt::Watermark;
use wardmesh_domain::state::sensing::sensors::{Fork, Seen, Sensor};

use crate::query::format::hex;
use crate::query::system::site_health::Now;
use crate::routes::prelude::*;

/// A network sensor.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Sensor)]
pub(super) struct SensorView {
    /// Sensor UUID.
    id: String,
    /// Site ID.
    site: String,
    /// Display name.
    name: String,
    /// Sensor status: `online`, `silent` (no data for five minutes), `enrolled` (no data yet),
    /// `quarantined` (awaiting approval), `revoked` or `unknown` (this node has had no leader
    /// contact for five minutes).
    state: &'static str,
    /// Software version at the last handshake.
    version: String,
    /// Enrolment time.
    enrolled_at: String,
    /// Revocation time.
    revoked_at: Option<String>,
    /// Start of the quarantine.
    quarantined_at: Option<String>,
    /// Expiry time of the cluster-issued certificate; null if certificates are issued externally.
    certificate_until: Option<String>,
    /// Capture interfaces and files, in discovery order.
    interfaces: Vec<String>,
    /// Time of the earliest event, by the sensor's clock.
    first_event: Option<String>,
    /// Time of the latest event, by the sensor's clock.
    last_event: Option<String>,
    /// Time the latest batch was applied.
    last_received: Option<String>,
    /// Number of batches applied.
    batches: u64,
    /// Number of events applied, including those counted in `merged`.
    events: u64,
    /// Number of retransmitted batches that were ignored.
    duplicates: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    merged: u64,
    /// Number of events with neither a MAC nor an IP address.
    unattributed: u64,
    /// Number of events lost in skipped batches.
    lost_events: u64,
    /// Number of rejected batches, by reason.
    rejected: BTreeMap<String, u64>,
    /// Total frames and events dropped by the sensor.
    dropped: u64,
    /// Total malformed messages across all protocols.
    malformed: u64,
    /// Cumulative health counters.
    health: BTreeMap<String, u64>,
    /// Traffic observed per interface and VLAN. The sensor has no visibility of unlisted ones.
    coverage: Vec<CoverageView>,
    /// The mirror's current faults, for each network.
    mirror_faults: Vec<MirrorFaultView>,
    /// Leader clock minus sensor clock at the latest batch, including transit, in milliseconds.
    clock_offset_ms: i64,
    /// Number of events whose future timestamp was clamped to the leader's time.
    time_suspects: u64,
    /// Evidence that the sensor was restored from an older disk or memory image.
    forked: Option<ForkView>,
}

/// Evidence of a restore from an older image: a handshake behind the applied watermark, or a
/// different batch under a used sequence number.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Fork)]
pub(super) struct ForkView {
    /// Epoch of the latest occurrence, as 16 hexadecimal digits.
    epoch: String,
    /// Sequence number of the latest occurrence.
    seq: u64,
    /// Time of the first occurrence.
    first_at: String,
    /// Time of the latest occurrence.
    last_at: String,
    /// Number of occurrences.
    count: u64,
    /// Reference to the first conflicting batch.
    evidence: Option<String>,
}

impl SensorView {
    pub(super) fn of(view: &View<'_>, sensor: &Sensor, now: Now) -> Self {
        Self {
            id: sensor.id.to_string(),
            site: sensor.site.to_string(),
            name: sensor.name.clone(),
            state: now.state_of(sensor),
            version: sensor.version.clone(),
            enrolled_at: time(sensor.enrolled_at),
            revoked_at: time_of(sensor.revoked_at),
            quarantined_at: time_of(sensor.quarantined_at),
            certificate_until: time_of(sensor.certification.map(|own| own.until())),
            interfaces: sensor.interfaces.clone(),
            first_event: time_of(sensor.first_event),
            last_event: time_of(sensor.last_event),
            last_received: time_of(sensor.last_received),
            batches: sensor.batches,
            events: sensor.events,
            duplicates: sensor.duplicates,
            merged: sensor.merged,
            unattributed: sensor.unattributed,
            lost_events: sensor.lost_events,
            rejected: sensor.rejected.clone(),
            dropped: sensor.dropped(),
            malformed: sensor.malformed(),
            health: sensor.health.clone(),
            coverage: coverage(sensor),
            mirror_faults: view
                .mirror_faults(sensor)
                .into_iter()
                .map(MirrorFaultView::of)
                .collect(),
            clock_offset_ms: sensor.clock_offset / 1_000_000,
            time_suspects: sensor.time_suspects,
            forked: sensor.forked.as_ref().map(ForkView::of),
        }
    }
}

/// A fault of a sensor's mirror in one network.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MirrorFault)]
pub(super) struct MirrorFaultView {
    /// `broadcasts_only`, `one_direction`, `cut_frames`, `lost_packets` (before the sensor) or `dropped_packets` (by it).
    kind: &'static str,
    /// A /24 or /64 prefix; null for the whole sensor.
    network: Option<String>,
    /// Up to eight addresses of the hosts concerned.
    hosts: Vec<String>,
    /// Number of hosts concerned.
    host_count: u32,
    /// Percentage of packets that are lost or dropped; null for the other kinds.
    percent: Option<f64>,
}

impl MirrorFaultView {
    fn of(fault: MirrorFault) -> Self {
        Self {
            kind: fault.kind.as_str(),
            network: Some(fault.network).filter(|network| !network.is_empty()),
            hosts: fault.hosts.iter().map(ToString::to_string).collect(),
            host_count: fault.host_count,
            percent: (fault.permille > 0).then(|| f64::from(fault.permille) / 10.0),
        }
    }
}

/// Traffic observed on an interface or one of its VLANs.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Coverage)]
pub(super) struct CoverageView {
    /// Interface name.
    interface: String,
    /// VLAN ID (IEEE 802.1Q); null for the whole interface.
    vlan: Option<u16>,
    /// Number of frames.
    frames: u64,
    /// Bytes on the wire.
    bytes: u64,
    /// Time of the first frame.
    first_at: String,
    /// Time of the latest frame, accurate to one minute.
    last_at: String,
}

fn coverage(sensor: &Sensor) -> Vec<CoverageView> {
    let view = |(&(interface, vlan), seen): (&(u16, Option<u16>), &Seen)| CoverageView {
        interface: sensor.interfaces.get(usize::from(interface)).cloned().unwrap_or_default(),
        vlan,
        frames: seen.frames,
        bytes: seen.bytes,
        first_at: time(seen.first_at),
        last_at: time(seen.last_at),
    };
    sensor.coverage.iter().map(view).collect()
}

impl ForkView {
    fn of(fork: &Fork) -> Self {
        Self {
            epoch: hex(fork.epoch),
            seq: fork.seq,
            first_at: time(fork.first_at),
            last_at: time(fork.last_at),
            count: fork.count,
            evidence: fork.evidence.map(|at| at.to_string()),
        }
    }
}

/// Delivery progress of one lane in one epoch.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Watermark)]
pub(super) struct WatermarkView {
    /// Sensor epoch, as 16 hexadecimal digits.
    epoch: String,
    /// Delivery lane: `urgent` or `bulk`.
    lane: &'static str,
    /// Highest sequence number applied without gaps; 0 if none.
    contiguous_seq: u64,
    /// Number of events applied in this lane and epoch.
    count: u64,
    /// Chain hash at `contiguous_seq`, as 16 hexadecimal digits.
    chain: String,
}

impl WatermarkView {
    pub(super) fn of(mark: &Watermark) -> Self {
        Self {
            epoch: hex(mark.epoch),
            lane: mark.lane.as_str(),
            contiguous_seq: mark.seq,
            count: mark.events,
            chain: hex(mark.chains.last().copied().unwrap_or_default()),
        }
    }
}
