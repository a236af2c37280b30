//! Detects LLMNR and NetBIOS name spoofing: one station that answers for many names.
//!
//! If DNS cannot resolve a name, Windows asks the local network and may log in to any host that
//! answers (MITRE ATT&CK T1557.001).

use std::hash::BuildHasher;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::memory::Memory;
use super::{Signal, Watcher};

/// Maximum names that one station may claim without a signal. A cluster node legitimately has a
/// name for each of its services.
const NAMES_MAX: usize = 8;

/// The window within which a station's names are counted.
const WINDOW: Duration = Duration::from_hours(1);

/// Stations remembered.
const STATIONS_MAX: usize = 4_096;

/// The hashes of the names that a station has claimed.
#[derive(Default)]
struct Names {
    since: Timestamp,
    hashes: Vec<u64>,
}

pub(super) struct NameSpoofing {
    key: HashKey,
    stations: Memory<(Option<u16>, IpAddr), Names>,
}

impl NameSpoofing {
    pub(super) fn new(key: HashKey) -> Self {
        Self { key, stations: Memory::new(key, STATIONS_MAX) }
    }
}

impl Watcher for NameSpoofing {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let said = ["llmnr.name", "nbns.name"].map(|key| event.values(key));
        // Identify the station by IP address, because all hosts behind a router share its MAC
        // address.
        let has_said = said.iter().any(|names| !names.is_empty());
        let Some(ip) = event.device.ip.filter(|_| has_said) else { return };
        let names = self.stations.of((event.device.vlan, ip));
        if event.observed_at.since(names.since) > WINDOW {
            *names = Names { since: event.observed_at, ..Names::default() };
        }
        for name in said.into_iter().flatten() {
            let host = name.split('.').next().unwrap_or_default().to_lowercase();
            let hash = self.key.hash_one(host);
            if names.hashes.len() <= NAMES_MAX && !names.hashes.contains(&hash) {
                names.hashes.push(hash);
            }
        }
        if names.hashes.len() > NAMES_MAX {
            let reason = "one station answers to the names of many";
            signals.push(Signal::of(
                event,
                RuleName::NameSpoofing,
                reason,
                &["llmnr.name", "nbns.name"],
            ));
        }
    }
}
