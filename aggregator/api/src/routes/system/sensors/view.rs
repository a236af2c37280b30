//! A sensor as the API shows it.

use wardmesh_common::doctor::mirror::MirrorFault;
use wardmesh_domain::state::receipt::Watermark;
use wardmesh_domain::state::sensing::sensors::{Fork, Seen, Sensor};
use wardmesh_model::system::sensors::{
    CoverageView, ForkView, MirrorFaultView, SensorView, WatermarkView,
};

use crate::query::format::hex;
use crate::query::system::site_health::Now;
use crate::routes::prelude::*;

pub(super) fn sensor_view(view: &View<'_>, sensor: &Sensor, now: Now) -> SensorView {
    SensorView {
        id: sensor.id,
        site: sensor.site.clone(),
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
        mirror_faults: view.mirror_faults(sensor).into_iter().map(mirror_fault_view).collect(),
        clock_offset_ms: sensor.clock_offset / 1_000_000,
        time_suspects: sensor.time_suspects,
        forked: sensor.forked.as_ref().map(fork_view),
    }
}

fn mirror_fault_view(fault: MirrorFault) -> MirrorFaultView {
    MirrorFaultView {
        kind: fault.kind,
        network: Some(fault.network).filter(|network| !network.is_empty()),
        hosts: fault.hosts.iter().map(ToString::to_string).collect(),
        host_count: fault.host_count,
        percent: (fault.permille > 0).then(|| f64::from(fault.permille) / 10.0),
    }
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

fn fork_view(fork: &Fork) -> ForkView {
    ForkView {
        epoch: hex(fork.epoch),
        seq: fork.seq,
        first_at: time(fork.first_at),
        last_at: time(fork.last_at),
        count: fork.count,
        evidence: fork.evidence,
    }
}

pub(super) fn watermark_view(mark: &Watermark) -> WatermarkView {
    WatermarkView {
        epoch: hex(mark.epoch),
        lane: mark.lane,
        contiguous_seq: mark.seq,
        count: mark.events,
        chain: hex(mark.chains.last().copied().unwrap_or_default()),
    }
}
