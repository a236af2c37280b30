//! The protocols by which a covered network's own routers find each other. No network policy blocks them.
//!
//! The routers have addresses in the network. If they stop hearing each other, both become the gateway.

use wardmesh_domain::state::resources::segmentation::{
    Direction, Family, Ports, Protocol, Resolution,
};

use crate::addresses::AddressSet;
use crate::networks;
use crate::resolve::parsed;
use crate::ruleset::addresses_of;

/// The multicast groups that never leave a link (RFC 5771 and RFC 4291).
const LINK_GROUPS: [&str; 2] = ["224.0.0.0/24", "ff02::/16"];

/// EIGRP, OSPF, PIM and VRRP; then HSRP for each family, GLBP and BFD.
pub(super) const SERVICES: [(Protocol, Option<Ports>); 8] = [
    (Protocol::new(88), None),
    (Protocol::new(89), None),
    (Protocol::new(103), None),
    (Protocol::new(112), None),
    (Protocol::UDP, Some(Ports::one(1985))),
    (Protocol::UDP, Some(Ports::one(2029))),
    (Protocol::UDP, Some(Ports::one(3222))),
    (Protocol::UDP, Some(Ports { first: 3784, last: 3785 })),
];

pub(super) fn is_routing(protocol: Protocol, port: u16) -> bool {
    SERVICES
        .iter()
        .any(|(own, ports)| *own == protocol && ports.is_none_or(|own| own.contains(port)))
}

/// The other ends of these protocols: the link's groups, and the networks themselves, because neighbours also use unicast.
/// Empty unless the resolution is a network policy's.
pub(super) fn peers(resolution: &Resolution, direction: Direction) -> AddressSet {
    let Some(covered) = networks::frozen(resolution) else { return AddressSet::default() };
    let groups = parsed(&LINK_GROUPS).into_iter().filter(|group| {
        direction == Direction::Outbound && !covered.only(Family::of(group.0.addr())).is_empty()
    });
    let exceptions = addresses_of(&networks::exceptions_role(), resolution);
    covered.union(&groups.collect()).union(&exceptions)
}
