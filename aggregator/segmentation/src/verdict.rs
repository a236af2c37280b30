//! Answers whether one host may open a connection to another, from the rules that also give the reach table.

use std::net::IpAddr;

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Protocol, Resolution, Verdict,
};

use crate::deployed::Deployed;
use crate::ruleset::Ruleset;
use crate::site::Site;

/// A new connection.
#[derive(Clone, Copy, Debug)]
pub struct Connection {
    pub client: IpAddr,
    pub server: IpAddr,
    pub protocol: Protocol,
    pub port: u16,
}

/// The verdict of one policy.
#[derive(Debug)]
pub struct Decision {
    pub passes: bool,
    /// The deciding entry, as in `deny inbound any tcp 445`.
    pub entry: String,
    /// Its position in the policy, from 1. `None` for an exemption or the default.
    pub number: Option<usize>,
}

impl Connection {
    /// `None` if the rules cover neither end. If they cover both, both must allow it.
    pub fn under(self, definition: &Definition, resolution: &Resolution) -> Option<Decision> {
        let rules = Ruleset::new(definition, resolution);
        let entries = Direction::BOTH.into_iter().filter_map(|direction| {
            let (own, peer) = direction.order(self.client, self.server);
            let entry = rules.decider(direction, peer, self.protocol, self.port);
            entry.filter(|_| rules.devices.contains(own))
        });
        let entry = entries.max_by_key(|entry| entry.action == Verdict::Deny)?;
        Some(Decision {
            passes: entry.action == Verdict::Allow,
            entry: entry.to_string(),
            number: definition.entries.iter().position(|own| own == entry).map(|index| index + 1),
        })
    }

    pub fn under_deployed(self, deployed: &Deployed) -> Option<Decision> {
        self.under(deployed.definition(), &deployed.deployment.resolution)
    }

    /// Whether it stays within one subnet, where only a list on the switch port filters it.
    pub fn is_local(self, site: &Site) -> bool {
        site.share_subnet(self.client, self.server)
    }

    /// Whether a deployment's rules see it at all.
    pub fn meets(self, deployed: &Deployed, site: &Site) -> bool {
        !self.is_local(site) || deployed.format.is_some_and(|format| format.is_port_acl())
    }
}
