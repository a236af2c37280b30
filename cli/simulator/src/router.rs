//! Turns end-to-end frames into the frames on each VLAN, before and after the core router.

use std::collections::{BTreeMap, VecDeque};
use std::iter::Peekable;
use std::net::Ipv4Addr;
use std::time::Duration;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use crate::arp;
use crate::hospital::Hospital;
use crate::role::Role;
use crate::subnets::Subnet;
use crate::wire::{IPV4, edit_ipv4, ethertype};

/// Forwarding delay. It is shorter than any host's response time, so each VLAN stays causal.
const LATENCY: Duration = Duration::from_micros(5);

/// A frame on one VLAN.
pub(super) struct Leg {
    pub(super) at: Timestamp,
    pub(super) subnet: Subnet,
    /// The subnet on the router's other side, if the packet is forwarded between two.
    pub(super) beyond: Option<Subnet>,
    /// Whether the router has forwarded it from `beyond`, and so an earlier leg has the same packet.
    pub(super) is_second: bool,
    /// Without a VLAN tag.
    pub(super) frame: Vec<u8>,
}

/// The legs of all frames, in order of time.
pub(super) struct Router<I: Iterator> {
    frames: Peekable<I>,
    mac: MacAddress,
    network: u8,
    /// Places frames without a source address: LLDP and DHCP requests.
    homes: BTreeMap<MacAddress, Subnet>,
    forwarded: VecDeque<Leg>,
}

impl<I: Iterator<Item = (Timestamp, Vec<u8>)>> Router<I> {
    pub(super) fn new(hospital: &Hospital, frames: I) -> Self {
        let hosts = hospital.devices.iter().map(|device| device.host);
        Self {
            frames: frames.peekable(),
            mac: hospital.server(Role::Gateway).host.mac,
            network: hospital.network,
            homes: hosts.filter_map(|host| Some((host.mac, Subnet::of(host.ip)?))).collect(),
            forwarded: VecDeque::new(),
        }
    }

    /// Returns a frame's first leg and queues the second.
    fn route(&mut self, at: Timestamp, mut frame: Vec<u8>) -> Leg {
        let mac = |offset: usize| MacAddress(std::array::from_fn(|index| frame[offset + index]));
        let subnet = |offset: usize| {
            Subnet::of(Ipv4Addr::from_octets(std::array::from_fn(|index| frame[offset + index])))
                .filter(|subnet| subnet.network == self.network)
        };
        let (receiver, sender) = (mac(0), mac(6));
        let (from, to) = match ethertype(&frame) {
            IPV4 => (subnet(26), subnet(30)),
            arp::ETHERTYPE => (subnet(28), None),
            _ => (None, None),
        };
        // Relayed DHCP and packets from the internet appear only on their destination's VLAN.
        let first = to.filter(|_| sender == self.mac).or(from);
        let first = first.or_else(|| self.homes.get(&sender).copied()).unwrap_or(Subnet::SERVERS);
        let second = to.filter(|to| *to != first && receiver != self.mac);
        if let Some(subnet) = second {
            let mut copy = frame.clone();
            copy[6..12].copy_from_slice(&self.mac.0);
            edit_ipv4(&mut copy, |header| header[8] -= 1);
            let leg = Leg {
                at: at.plus(LATENCY),
                subnet,
                beyond: Some(first),
                is_second: true,
                frame: copy,
            };
            self.forwarded.push_back(leg);
            frame[..6].copy_from_slice(&self.mac.0);
        }
        Leg { at, subnet: first, beyond: second, is_second: false, frame }
    }
}

impl<I: Iterator<Item = (Timestamp, Vec<u8>)>> Iterator for Router<I> {
    type Item = Leg;

    fn next(&mut self) -> Option<Leg> {
        let due = self.forwarded.front().map(|leg| leg.at);
        match self.frames.next_if(|(at, _)| due.is_none_or(|due| *at < due)) {
            Some((at, frame)) => Some(self.route(at, frame)),
            None => self.forwarded.pop_front(),
        }
    }
}
