//! The levels of a policy. A level is ordinary entries after the learned ones, whose roles each site derives.
//!
//! ```text
//! learned ports, the level's exceptions, its denials, its wide roles, guessed ranges, the default
//! ```

use std::fmt;
use std::str::FromStr;

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Peer, Ports, Protocol, Verdict,
};
use wardmesh_inventory::services::administration::{self, is_ransomware_path, ransomware_paths};

use crate::networks;
use crate::roles::Derived;

/// The traffic that a policy allows beside that from which it was learned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Any port with the care networks and care hosts.
    Boundary,
    /// Any port with the care hosts that were seen, their standbys and the policy's devices.
    Peers,
    /// Nothing more.
    Services,
    /// Everything but the usual paths of ransomware.
    Contain,
}

wardmesh_common::words_in_json!(Level, Self::WITH_CONTAIN);

impl Level {
    /// The allow-lists, from the widest to the narrowest.
    pub const ALL: [Self; 3] = [Self::Boundary, Self::Peers, Self::Services];

    /// Those and `contain`, which is last so that the others keep their positions in the API.
    pub const WITH_CONTAIN: [Self; 4] =
        [Self::Boundary, Self::Peers, Self::Services, Self::Contain];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Boundary => "boundary",
            Self::Peers => "peers",
            Self::Services => "services",
            Self::Contain => "contain",
        }
    }

    /// The traffic that it blocks, for a person who compares the levels.
    pub const fn blocks(self) -> &'static str {
        match self {
            Self::Contain => {
                "only new SMB, NetBIOS, RPC, RDP, SSH, Telnet, WinRM and VNC, to the devices and from them to offices, guests and the internet"
            }
            Self::Boundary => {
                "new traffic with offices, guests, unknown networks and the internet, and new administration"
            }
            Self::Peers => "also new care hosts, and those that change address",
            Self::Services => "also new ports, directions and multicast groups",
        }
    }

    /// Whether a network policy can have it. The narrower levels hold single hosts, which come and go in a ward.
    pub const fn suits_networks(self) -> bool {
        matches!(self, Self::Contain | Self::Boundary)
    }

    /// The role that may use any port.
    const fn role(self) -> Option<Derived> {
        match self {
            Self::Boundary => Some(Derived::Care),
            Self::Peers => Some(Derived::CarePeers),
            Self::Services | Self::Contain => None,
        }
    }

    /// The level whose entries a policy has.
    pub fn of(definition: &Definition) -> Self {
        let mut peers = definition.entries.iter().map(|entry| Derived::of(&entry.peer));
        if definition.default == Verdict::Allow
            && peers.any(|role| role == Some(Derived::OfficeZones))
        {
            return Self::Contain;
        }
        let allows = |role: Derived| {
            let peer = role.peer();
            definition.entries.iter().any(|one| {
                one.action == Verdict::Allow && one.protocol.is_none() && one.peer == peer
            })
        };
        Self::ALL
            .into_iter()
            .find(|level| level.role().is_some_and(allows))
            .unwrap_or(Self::Services)
    }

    /// Replaces the entries of a policy's level with those of this one. `contain` drops the learned entries that it does not need.
    pub fn apply(self, definition: &mut Definition) {
        let former = Self::of(definition);
        let replaced = former.own_entries();
        definition.entries.retain(|entry| !replaced.contains(entry));
        if self == Self::Contain {
            keep_ransomware_paths(definition);
            definition.default = Verdict::Allow;
        } else if former == Self::Contain {
            definition.default = Verdict::Deny;
        }
        let guesses: Vec<_> = definition.entries.extract_if(.., |entry| is_guess(entry)).collect();
        definition.entries.extend(self.entries());
        guesses.into_iter().for_each(|guess| push_after_denials(definition, guess));
    }

    /// The entries that it writes, or that precede a wide entry at any level.
    pub(super) fn own_entries(self) -> Vec<Entry> {
        self.entries().into_iter().chain(administration::denials()).collect()
    }

    fn entries(self) -> Vec<Entry> {
        if self == Self::Contain {
            return contain_entries();
        }
        let Some(role) = self.role() else { return Vec::new() };
        let mut entries = vec![
            Entry::new(Verdict::Allow, Direction::Outbound, Derived::Multicast.peer())
                .on(Protocol::UDP, None),
            Entry::new(Verdict::Deny, Direction::Outbound, Derived::Proxies.peer()),
        ];
        let web = || administration::services().iter().filter(|service| service.own_servers);
        entries
            .extend(web().flat_map(|one| one.entries(Verdict::Allow, Derived::OwnServers.peer())));
        entries.extend(web().filter(|_| self == Self::Boundary).filter_map(|one| {
            let role = Derived::WebNetworks(one.direction?, one.ports.first);
            Some(one.entry(Verdict::Allow, one.direction?, role.peer()))
        }));
        entries.extend(administration::denials());
        entries.extend(
            Direction::BOTH.map(|direction| Entry::new(Verdict::Allow, direction, role.peer())),
        );
        entries
    }
}

fn contain_entries() -> Vec<Entry> {
    let close = |direction, peer: Peer| {
        ransomware_paths().iter().map(move |one| one.entry(Verdict::Deny, direction, peer.clone()))
    };
    // The internet is the rest after the internal addresses. Its own prefixes would not fit a downloadable ACL.
    close(Direction::Inbound, Peer::Any)
        .chain(close(Direction::Outbound, Derived::OfficeZones.peer()))
        .chain([Entry::new(Verdict::Allow, Direction::Outbound, Peer::Internal)])
        .chain(close(Direction::Outbound, Peer::Any))
        .collect()
}

/// Drops the learned entries of all other services, with their roles.
fn keep_ransomware_paths(definition: &mut Definition) {
    definition.entries.retain(|entry| {
        let service = entry.protocol.zip(entry.ports).filter(|_| !is_guess(entry));
        entry.support.is_none()
            || service.is_some_and(|(protocol, ports)| is_ransomware_path(protocol, ports.first))
    });
    let is_used = |peer: &Peer| definition.entries.iter().any(|entry| entry.peer == *peer);
    definition.infer.retain(|peer, _| is_used(peer) || *peer == Derived::PolicyDevices.peer());
    for bound in definition.bindings.values_mut() {
        bound.retain(|peer, _| is_used(peer) || networks::is_selector(peer));
    }
    definition.bindings.retain(|_, bound| !bound.is_empty());
}

/// A learned range of ports, most of which were never seen.
fn is_guess(entry: &Entry) -> bool {
    entry.support.is_some() && entry.ports.is_some_and(|ports| ports.first != ports.last)
}

/// Appends an entry for many ports, after a denial of each administration service among them.
pub(super) fn push_after_denials(definition: &mut Definition, entry: Entry) {
    let range = entry.ports.unwrap_or(Ports::ALL);
    let overlaps = |denial: &Entry| {
        denial.direction == entry.direction
            && entry.protocol.is_none_or(|own| Some(own) == denial.protocol)
            && denial.ports.is_some_and(|own| own.first <= range.last && range.first <= own.last)
    };
    // A policy that allows by default has closed all that it means to.
    let missing = administration::denials().filter(|denial| {
        definition.default == Verdict::Deny
            && overlaps(denial)
            && !definition.entries.contains(denial)
    });
    let missing: Vec<_> = missing.collect();
    definition.entries.extend(missing);
    definition.entries.push(entry);
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Level {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::WITH_CONTAIN.into_iter().find(|level| level.as_str() == text);
        known.ok_or_else(|| {
            format!("unknown level '{text:.40}'; expected contain, boundary, peers or services")
        })
    }
}
