//! A simulated hospital that lives from day to day, with one sensor.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use wardmesh_common::id::SensorId;
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_sensor::capture::{Frame, LinkType};
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::Limits;
use wardmesh_sensor::pipeline::Pipeline;
use wardmesh_simulator::Episode;
use wardmesh_simulator::Episode::*;
use wardmesh_simulator::{Scenario, View};

use super::cluster::Cluster;

const DAY: Duration = Duration::from_hours(24);

/// These happen at every site on every day.
const ROUTINE: [Episode; 9] = [
    Scanner,
    Monitoring,
    DhcpFailover,
    ReorderedDns,
    WebProxy,
    FirewallFailover,
    ArpRefresh,
    Docking,
    RotatingCdn,
];

pub(super) struct Hospital {
    pub(super) today: Scenario,
    view: View,
    sensor: SensorId,
    pipeline: Pipeline,
}

impl Hospital {
    pub(super) fn new(cluster: &mut Cluster, scenario: Scenario, view: View) -> Self {
        Self {
            sensor: cluster.add_sensor(&scenario.site),
            today: Scenario { minutes: 24 * 60, rate_per_mille: 1, ..scenario },
            view,
            pipeline: Pipeline::new(DISSECTORS, HashKey([7; 16]), Limits::default()),
        }
    }

    /// Delivers frames, and moves the clocks to `until`.
    pub(super) fn live(
        &mut self,
        cluster: &mut Cluster,
        frames: impl Iterator<Item = (Timestamp, Vec<u8>)>,
        until: Timestamp,
    ) {
        let mut events = Vec::new();
        for (at, bytes) in frames {
            let frame = Frame {
                at,
                interface: 0,
                link: LinkType::Ethernet,
                bytes: &bytes,
                wire_length: bytes.len() as u32,
            };
            self.pipeline.push(&frame, &mut events);
        }
        self.pipeline.tick(until, &mut events);
        cluster.offline.advance(until);
        cluster.ingest(self.sensor, &events);
    }

    pub(super) fn live_a_day(&mut self, cluster: &mut Cluster, episodes: &[Episode]) {
        let frames = self.today.view_with(self.view, &[episodes, &ROUTINE].concat());
        self.today.start = self.today.start.plus(DAY);
        self.live(cluster, frames, self.today.start);
    }

    /// Gives the networks of the anonymous units the zone `clinical`.
    pub(super) fn zone_wards(&self, cluster: &Cluster) {
        let units = self.today.fleets().into_iter().filter(|one| one.name.starts_with("bed-"));
        let wards = BTreeSet::from_iter(units.map(|unit| unit.ip.octets()[..3].to_vec()));
        for ward in wards {
            let prefix = format!("{}.{}.{}.0/24", ward[0], ward[1], ward[2]);
            cluster.post(
                "networks",
                &json!({"site": self.today.site, "prefix": prefix, "zone": "clinical"}),
            );
        }
    }

    pub(super) fn address_of(&self, name: &str) -> String {
        self.today.roster().iter().find(|device| device.name == name).unwrap().ip.to_string()
    }
}
