//! The paths between a group's sites, and a frame's form at each site on its path.
//!
//! A provider's network joins the sites' routers, so traffic between two hospitals bypasses the
//! centre. Traffic with the internet crosses the centre's server VLAN, between its two routers.

use std::collections::VecDeque;
use std::net::Ipv4Addr;
use std::time::Duration;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::sites::{NAT, Site};
use super::{Endpoint, Sent, Stream};
use crate::hospital::Hospital;
use crate::role::Role;
use crate::subnets::Subnet;
use crate::wire::{addresses, edit_ipv4, is_to_many, readdress};

/// Nanoseconds from one site to another.
pub(super) const TRANSIT: u64 = 2_000_000;
/// The routers between two sites' hosts: one at each site, and the provider's.
const HOPS: u8 = 3;

/// The ends of an IPv4 packet.
#[derive(Clone, Copy)]
pub(super) struct Path {
    pub(super) from: Endpoint,
    pub(super) to: Endpoint,
}

impl Path {
    /// `None` for a frame without an IPv4 packet.
    pub(super) fn of(sent: &Sent) -> Option<Self> {
        let locate = |ip: Ipv4Addr| {
            if is_to_many(&sent.frame) {
                return Some(sent.origin);
            }
            let network = Subnet::of(ip)?.network;
            let sites = [sent.origin, Site::Centre, Site::North, Site::South, Site::Clinic];
            sites.into_iter().find(|site| site.network() == network)
        };
        let [from, to] = addresses(&sent.frame)?.map(|ip| Endpoint { site: locate(ip), ip });
        Some(Self { from, to })
    }

    fn is_between_sites(self) -> bool {
        self.from.attachment() != self.to.attachment()
    }

    /// Whether the packet is on a VLAN of a site. A router's own packets to other sites, such as
    /// relayed DHCP, are on none of that router's VLANs.
    pub(super) fn passes(self, site: Site) -> bool {
        let passes = |end: Endpoint| {
            end.attachment() == site && !(self.is_between_sites() && end.is_router())
        };
        passes(self.from) || passes(self.to)
    }
}

impl Endpoint {
    /// The site at which the end's packets enter and leave the group.
    fn attachment(self) -> Site {
        self.site.unwrap_or(Site::Centre)
    }

    fn is_router(self) -> bool {
        Subnet::of(self.ip).is_some_and(|subnet| subnet.router() == self.ip)
    }

    fn seen_from(self, site: Site) -> Ipv4Addr {
        if self.site == Some(Site::West) && site != Site::West { NAT } else { self.ip }
    }
}

/// Whether a site's usual traffic can pass another. Only attacks reach a hospital from elsewhere.
pub(super) fn reaches(origin: Site, site: Site) -> bool {
    site == Site::Centre || origin == site
}

/// The frames at one site, in order of time, before the site's router puts them on VLANs.
pub(super) fn frames_at(
    site: Site,
    hospital: Hospital,
    stream: Stream,
) -> impl Iterator<Item = (Timestamp, Vec<u8>)> + Send {
    let mut stream = stream.peekable();
    let mut under_way = VecDeque::<(Timestamp, Vec<u8>)>::new();
    std::iter::from_fn(move || {
        loop {
            let due = under_way.front().map(|(at, _)| *at);
            let Some((at, sent)) = stream.next_if(|(at, _)| due.is_none_or(|due| *at < due)) else {
                return under_way.pop_front();
            };
            match Path::of(&sent) {
                None if sent.origin == site => return Some((at, sent.frame)),
                Some(path) if path.passes(site) => {
                    let frame = localised(sent.frame, path, site, &hospital);
                    if path.from.attachment() == site {
                        return Some((at, frame));
                    }
                    under_way.push_back((at.plus(Duration::from_nanos(TRANSIT)), frame));
                }
                _ => {}
            }
        }
    })
}

/// Gives a packet the MAC addresses, TTL and IP addresses that it has at a site on its path.
fn localised(mut frame: Vec<u8>, path: Path, site: Site, hospital: &Hospital) -> Vec<u8> {
    for (end, at) in [(path.to, 0), (path.from, 6)] {
        if let Some(mac) = stand_in(end, site, hospital) {
            frame[at..at + 6].copy_from_slice(&mac.0);
        }
    }
    if path.from.attachment() != site {
        let hops = HOPS - u8::from(path.from.is_router());
        edit_ipv4(&mut frame, |header| header[8] -= hops);
        // A scan addresses its probes to the router, which knows the hosts.
        if frame.starts_with(&hospital.server(Role::Gateway).host.mac.0)
            && let Some(target) = hospital.devices.iter().find(|one| one.host.ip == path.to.ip)
        {
            frame[..6].copy_from_slice(&target.host.mac.0);
        }
    }
    let seen = [path.from, path.to].map(|end| end.seen_from(site));
    if seen != [path.from.ip, path.to.ip] {
        readdress(&mut frame, seen);
    }
    frame
}

/// The MAC address of the router behind which a site sees an end; `None` for its own hosts.
fn stand_in(end: Endpoint, site: Site, hospital: &Hospital) -> Option<MacAddress> {
    let router = match end.site {
        Some(home) if home == site => return None,
        None if site == Site::Centre => Role::InternetRouter,
        _ => Role::Gateway,
    };
    Some(hospital.server(router).host.mac)
}
