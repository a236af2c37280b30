//! The hosts that can take a server's place, although the devices have never called them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::Direction;
use wardmesh_inventory::services::protocols::is_pooled;

use crate::resolve::COMMON_CLASSES;
use crate::site::Site;
use crate::traffic::Conversation;

/// The addresses that a sensor has seen beside a server's in leases (`dns`, `ntp`) or DNS answers (`name`).
pub(super) fn reported(site: &Site, server: IpAddr, kind: &str) -> Vec<IpAddr> {
    let host = site.any_holder(server).and_then(|id| site.any_host(id));
    let facts = host.into_iter().flat_map(|host| host.device.believed_facts());
    let own = facts.filter(|fact| fact.key().strip_prefix("standby.") == Some(kind));
    let addresses =
        own.flat_map(|fact| fact.value().split(' ')).filter_map(|text| text.parse().ok());
    addresses.filter(|ip| !site.suspicions.is_attacker(*ip)).collect()
}

/// The standbys of the peers in some conversations on one service, each with its evidence.
pub(super) fn of<'a>(
    site: &Site,
    all: impl Iterator<Item = &'a Conversation>,
) -> BTreeMap<IpAddr, &'static str> {
    let peers: BTreeMap<_, _> =
        all.filter(|one| !one.peer.external).map(|one| (one.peer_ip(), one)).collect();
    let (mut found, mut pools, mut classes) = (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
    for (ip, one) in &peers {
        found.extend(
            reported(site, *ip, "name").into_iter().map(|other| (other, "in the same DNS answers")),
        );
        let Some(host) = one.peer.device.and_then(|id| site.any_host(id)) else {
            continue;
        };
        pools.extend(
            served(&host.device)
                .filter_map(|(_, application)| application)
                .filter(|name| is_pooled(name)),
        );
        let class = host.device.value(Field::Class).filter(|class| !COMMON_CLASSES.contains(class));
        let application =
            one.totals.application.as_deref().filter(|_| one.direction == Direction::Outbound);
        classes.extend(
            class.zip(application).map(|(class, application)| (class, one.port, application)),
        );
    }
    let mut add = |hosts: BTreeSet<DeviceId>, evidence| {
        let addresses = hosts.into_iter().flat_map(|id| site.addresses(id).iter().copied());
        addresses.for_each(|ip| _ = found.entry(ip).or_insert(evidence));
    };
    for pool in pools {
        add(
            site.select(|device| served(device).any(|(_, own)| own == Some(pool))),
            "a server of the same domain",
        );
    }
    for (class, port, application) in classes {
        let serves =
            |device: &Device| served(device).any(|own| own == (Some(port), Some(application)));
        add(
            site.select(|device| device.value(Field::Class) == Some(class) && serves(device)),
            "the same class and service",
        );
    }
    found.retain(|ip, _| !peers.contains_key(ip) && !site.suspicions.is_attacker(*ip));
    found
}

/// The port and application of each service that a device offers.
pub(super) fn served(device: &Device) -> impl Iterator<Item = (Option<u16>, Option<&str>)> {
    device
        .services
        .iter()
        .filter(|seen| seen.serves)
        .map(|seen| (seen.port, seen.protocol.as_deref()))
}
