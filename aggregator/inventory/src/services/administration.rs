//! The services through which a host is administered, as `knowledge/administration.toml` lists them.

use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_domain::state::resources::segmentation::{
    Direction, Entry, Peer, Ports, Protocol, Verdict,
};

use super::call::Call;

#[derive(Default, Deserialize)]
struct File {
    service: Vec<Service>,
    contain: Vec<Service>,
}

// The tests of the levels fail if the file is invalid.
static FILE: LazyLock<File> = LazyLock::new(|| {
    toml::from_str(include_str!("../../../knowledge/administration.toml")).unwrap_or_default()
});

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Service {
    #[expect(dead_code, reason = "explains the row")]
    name: String,
    pub transport: Protocol,
    pub ports: Ports,
    pub direction: Option<Direction>,
    /// It is a web port, which the devices' own servers may use.
    #[serde(default)]
    pub own_servers: bool,
    /// A person or a script logs on through it. No care depends on that.
    #[serde(default)]
    logon: bool,
}

impl Service {
    pub fn entry(&self, action: Verdict, direction: Direction, peer: Peer) -> Entry {
        Entry::new(action, direction, peer).on(self.transport, Some(self.ports))
    }

    /// An entry for each of its directions.
    pub fn entries(&self, action: Verdict, peer: Peer) -> impl Iterator<Item = Entry> {
        let directions = Direction::BOTH.into_iter().filter(|one| self.has(*one));
        directions.map(move |direction| self.entry(action, direction, peer.clone()))
    }

    fn has(&self, direction: Direction) -> bool {
        self.direction.is_none_or(|own| own == direction)
    }

    pub fn includes(&self, protocol: Protocol, port: u16) -> bool {
        self.transport == protocol && self.ports.contains(port)
    }
}

/// The services that the allow-lists keep closed.
pub fn services() -> &'static [Service] {
    &FILE.service
}

/// The services that the level `contain` closes.
pub fn ransomware_paths() -> &'static [Service] {
    &FILE.contain
}

pub fn find(direction: Direction, protocol: Protocol, port: u16) -> Option<&'static Service> {
    services().iter().find(|one| one.has(direction) && one.includes(protocol, port))
}

pub fn is_ransomware_path(protocol: Protocol, port: u16) -> bool {
    ransomware_paths().iter().any(|one| one.includes(protocol, port))
}

pub fn is_logon(protocol: Protocol, port: u16) -> bool {
    ransomware_paths().iter().any(|one| one.logon && one.includes(protocol, port))
}

/// Whether a call administers its target. A web port also serves the device's own server.
pub fn administers(call: Call<'_>) -> bool {
    find(Direction::Inbound, call.protocol, call.port).is_some_and(|one| !one.own_servers)
}

/// Whether some level closes a port.
pub fn is_listed(direction: Direction, protocol: Protocol, port: u16) -> bool {
    find(direction, protocol, port).is_some() || is_ransomware_path(protocol, port)
}

/// The entries that close every service of [`services`].
pub fn denials() -> impl Iterator<Item = Entry> {
    services().iter().flat_map(|service| service.entries(Verdict::Deny, Peer::Any))
}

/// Whether an entry closes exactly one of these services to all hosts.
pub fn is_closed_by(entry: &Entry) -> bool {
    (entry.action, &entry.peer) == (Verdict::Deny, &Peer::Any)
        && services()
            .iter()
            .any(|one| (Some(one.transport), Some(one.ports)) == (entry.protocol, entry.ports))
}
