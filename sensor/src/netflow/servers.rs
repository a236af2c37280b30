//! Sightings of servers. A flow event belongs to its client, so a host that only answers would stay unlisted.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::is_public;
use wardmesh_common::time::Timestamp;

use crate::flow::lru::LruMap;
use crate::flow::scene::party;
use crate::flow::tuple::is_group;

/// Below the 15 minutes of silence that end a device's visit.
const INTERVAL: Duration = Duration::from_mins(10);

/// Beyond this, the oldest server is reported again early.
const SERVERS_MAX: usize = 65_536;

/// When each server was last reported.
pub(super) struct Servers(LruMap<IpAddr, Timestamp>);

impl Servers {
    pub(super) fn new(key: HashKey) -> Self {
        Self(LruMap::new(key))
    }

    /// The sighting that is due for the server of an answered flow. Internet hosts get none.
    pub(super) fn sighting(&mut self, flow: &Event) -> Option<Event> {
        let (ip, at) = (flow.peer?.ip?, flow.observed_at);
        let is_recent = |last: &mut Timestamp| at.since(*last).max(last.since(at)) < INTERVAL;
        if is_public(&ip) || is_group(ip) || self.0.get(&ip).is_some_and(is_recent) {
            return None;
        }
        self.0.put(ip, at, SERVERS_MAX);
        Some(Event {
            observed_at: at,
            kind: EventKind::Sighting,
            interface: flow.interface,
            device: party(None, Some(ip), None),
            peer: None,
            service: None,
            attributes: Vec::new(),
            counters: Vec::new(),
        })
    }
}
