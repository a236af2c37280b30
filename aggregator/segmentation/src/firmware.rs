//! Compares the traffic of a model's firmware versions, and predicts what a site's policy would do to the difference.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{Direction, Protocol};
use wardmesh_inventory::keys::natural_key;
use wardmesh_store::rollups::{End, Row};

use crate::ruleset::Ruleset;

/// A kind of connection that can be compared between sites.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Need {
    pub is_outbound: bool,
    pub transport: Transport,
    pub port: u16,
    pub is_external: bool,
    /// The name or address of an external host, or the class of an internal one.
    pub peer: String,
}

#[derive(Debug, Default)]
pub struct Use {
    pub protocol: Option<String>,
    pub addresses: BTreeSet<IpAddr>,
    pub sites: BTreeSet<SiteId>,
    /// The units that have it, by firmware.
    pub units: BTreeMap<String, BTreeSet<DeviceId>>,
}

#[derive(Debug, Default)]
pub struct Comparison {
    /// Each unit's firmware, and the time since which it has had it.
    units: BTreeMap<DeviceId, (String, Timestamp)>,
    pub needs: BTreeMap<Need, Use>,
    /// The units with any traffic, by firmware.
    pub observed: BTreeMap<String, BTreeSet<DeviceId>>,
}

impl Comparison {
    pub fn add_unit(&mut self, device: &Device) {
        // Earlier traffic belongs to the former version.
        let since = device
            .answer(Field::Software)
            .filter(|_| device.has_former(Field::Software))
            .map(|one| one.first_seen);
        self.units.insert(
            device.id,
            (device.firmware().unwrap_or_default().to_owned(), since.unwrap_or_default()),
        );
    }

    /// `class` names an internal peer's class.
    pub fn add(&mut self, row: &Row, class: impl Fn(&End) -> Option<String>) {
        if !matches!(row.transport, Transport::Tcp | Transport::Udp) || row.behaviour().is_some() {
            return;
        }
        for (own, peer, is_outbound) in
            [(&row.initiator, &row.responder, true), (&row.responder, &row.initiator, false)]
        {
            let Some((id, (firmware, since))) =
                own.device.and_then(|id| self.units.get_key_value(&id))
            else {
                continue;
            };
            // A call that a unit did not answer is not its need. Its own call may be blocked already.
            if row.counts.last < *since || !is_outbound && !row.is_answered() {
                continue;
            }
            let name = match peer.external {
                true => row.peer_name.as_deref().filter(|_| is_outbound).map(str::to_owned),
                false => class(peer),
            };
            let (port, is_external) = (row.port.unwrap_or(0), peer.external);
            let need = Need {
                is_outbound,
                transport: row.transport,
                port,
                is_external,
                peer: name.unwrap_or_else(|| peer.ip.to_string()),
            };
            let used = self.needs.entry(need).or_default();
            used.protocol =
                used.protocol.take().or_else(|| row.protocol.as_deref().map(str::to_owned));
            used.addresses.insert(peer.ip);
            used.sites.insert(row.site.clone());
            used.units.entry(firmware.clone()).or_default().insert(*id);
            self.observed.entry(firmware.clone()).or_default().insert(*id);
        }
    }

    /// The oldest firmware that has a need, if an older one was observed without it.
    pub fn introduced_by<'a>(&self, used: &'a Use) -> Option<&'a str> {
        let key = |firmware: &&String| natural_key(firmware.trim_start_matches(['v', 'V']));
        let first = used.units.keys().filter(|one| !one.is_empty()).min_by_key(key)?;
        self.observed
            .keys()
            .any(|other| !other.is_empty() && key(&other) < key(&first))
            .then_some(first)
    }
}

wardmesh_common::closed_set! {
    pub enum Outcome { Blocked = "blocked", Allowed = "allowed", Check = "check" }
}

/// `blocked`, `allowed`, or `check` if the rules allow the service only to hosts that may not be the peer's counterpart.
pub fn outcome(rules: &Ruleset, need: &Need, used: &Use) -> Outcome {
    let direction = if need.is_outbound { Direction::Outbound } else { Direction::Inbound };
    let protocol = if need.transport == Transport::Tcp { Protocol::TCP } else { Protocol::UDP };
    match used
        .addresses
        .iter()
        .any(|ip| rules.blocker(direction, *ip, protocol, need.port).is_some())
    {
        false => Outcome::Allowed,
        true if !need.is_external && rules.has_peers_for(direction, protocol, need.port) => {
            Outcome::Check
        }
        true => Outcome::Blocked,
    }
}
