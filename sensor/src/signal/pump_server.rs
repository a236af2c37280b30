//! Detects a host, presumably an infusion pump, that connects to a new server on the [`ALARIS`]
//! port (CISA ICSMA-17-250-02, ICSMA-22-251-01, ICSMA-23-194-01).

use std::net::IpAddr;

use wardmesh_common::calls::NO_DATA;
use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::map::HashKey;
use wardmesh_common::rule::RuleName;

use super::memory::{Few, Memory};
use super::{Signal, Watcher};

const PUMPS_MAX: usize = 16_384;

/// The port of the BD Alaris Systems Manager (CISA ICSMA-23-194-01).
pub(super) const ALARIS: u16 = 3_613;

pub(super) struct PumpServer(Memory<(Option<u16>, IpAddr), Few<IpAddr>>);

impl PumpServer {
    pub(super) fn new(key: HashKey) -> Self {
        Self(Memory::new(key, PUMPS_MAX))
    }
}

impl Watcher for PumpServer {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        if event.kind == EventKind::Flow
            && event.service.as_ref().and_then(|service| service.port) == Some(ALARIS)
            && event.count(NO_DATA).is_none()
            && let Some((pump, server)) = event.device.ip.zip(event.peer.and_then(|peer| peer.ip))
        {
            let servers = self.0.of((event.device.vlan, pump));
            if servers.lacks(&server) {
                let reason = "an infusion pump reports to another server";
                let mut signal = Signal::of(event, RuleName::PumpServerChanged, reason, &[]);
                signal.show("signal.before", servers.texts());
                signals.push(signal);
            }
            servers.add(server);
        }
    }
}
