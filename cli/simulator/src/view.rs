//! One hospital as sensors in different places see it. All views have the same devices.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use crate::Scenario;
use crate::hospital::{Device, Hospital, Layout};
use crate::rng::fnv;
use crate::router::{Leg, Router};
use crate::subnets::Subnet;
use crate::tunnel::Tunnel;
use crate::wire::{edit_ipv4, tagged};

/// Ethernet frames in order of time.
pub type Frames = Box<dyn Iterator<Item = (Timestamp, Vec<u8>)> + Send>;

/// The hospital's network and the part of it that is captured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum View {
    /// All devices on one segment, without VLANs
    Flat,
    /// The server and office VLANs; medical devices are behind the router
    Routed,
    /// Every VLAN, so each routed packet appears before and after routing
    MirroredTwice,
    /// The routed view, delivered through GENEVE and ERSPAN
    #[value(alias = "tunneled")]
    Tunnelled,
    /// The first of two sensors: the server VLAN
    SplitServers,
    /// The second of two sensors: all other VLANs
    SplitClients,
}

/// A device that every [`View`] of a scenario is generated from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimulatedDevice {
    /// The host name, which starts with the device's role: `pump-3`.
    pub name: String,
    /// The MAC address.
    pub mac: MacAddress,
    /// The IP address; for the router, that on the server VLAN.
    pub ip: Ipv4Addr,
}

impl SimulatedDevice {
    pub(super) fn of(device: Device) -> Self {
        Self { name: device.name, mac: device.host.mac, ip: device.host.ip }
    }
}

impl Scenario {
    /// The frames of a view. Beyond [`traffic`](Self::traffic), the PACS sends studies, the
    /// interface engine forwards device reports, and more hosts use the internet.
    pub fn view(&self, view: View) -> Frames {
        self.view_with(view, &[])
    }

    /// The devices of the views, visitors included: the ground truth for an inventory.
    #[must_use]
    pub fn roster(&self) -> Vec<SimulatedDevice> {
        self.hospital(Layout::Routed).devices.into_iter().map(SimulatedDevice::of).collect()
    }
}

impl View {
    pub(super) fn layout(self) -> Layout {
        if self == Self::Flat { Layout::Flat } else { Layout::Routed }
    }

    /// Routes end-to-end frames and keeps those that this view's sensor receives.
    pub(super) fn capture(
        self,
        hospital: &Hospital,
        frames: impl Iterator<Item = (Timestamp, Vec<u8>)> + Send + 'static,
    ) -> Frames {
        let frames = numbered(frames);
        if self == Self::Flat {
            return Box::new(frames);
        }
        let legs = Router::new(hospital, frames).filter(move |leg| self.shows(leg));
        let legs = legs.map(|leg| Leg { frame: tagged(&leg.frame, leg.subnet.vlan()), ..leg });
        if self == Self::Tunnelled {
            let mut tunnel = Tunnel::new(hospital);
            let wrapped = legs.map(move |leg| (leg.at, tunnel.wrap(leg.subnet, &leg.frame)));
            return Box::new(numbered(wrapped));
        }
        Box::new(legs.map(|leg| (leg.at, leg.frame)))
    }

    fn shows(self, leg: &Leg) -> bool {
        match self {
            Self::Flat | Self::MirroredTwice => true,
            Self::Routed | Self::Tunnelled => {
                leg.subnet == Subnet::SERVERS
                    || (leg.subnet == Subnet::OFFICE && leg.beyond != Some(Subnet::SERVERS))
            }
            Self::SplitServers => leg.subnet == Subnet::SERVERS,
            Self::SplitClients => leg.subnet != Subnet::SERVERS,
        }
    }
}

/// Gives the packets of each source address consecutive IP IDs.
fn numbered(
    frames: impl Iterator<Item = (Timestamp, Vec<u8>)>,
) -> impl Iterator<Item = (Timestamp, Vec<u8>)> {
    let mut ids = BTreeMap::new();
    frames.map(move |(at, mut frame)| {
        edit_ipv4(&mut frame, |header| {
            let source = fnv(&header[12..16]);
            let id: &mut u16 = ids.entry(source).or_insert(source as u16);
            *id = id.wrapping_add(1);
            header[4..6].copy_from_slice(&id.to_be_bytes());
        });
        (at, frame)
    })
}
