//! Somebody who looks for computers to take over: a strange PC that tries one port of the whole ward.

use std::iter::Peekable;
use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use crate::hospital::{Hospital, Host, Layout};
use crate::rng::Rng;
use crate::role::Role;
use crate::subnets::Subnet;
use crate::tcp::syn;
use crate::wire::Script;
use crate::{Frames, Scenario, Traffic, View};

/// SMB, which worms have gone from host to host by.
const PORT: u16 = 445;

/// Addresses that are tried, 5 to 15 milliseconds apart: more than any client needs within a minute.
const TRIED: u8 = 200;

impl Scenario {
    /// The site's frames, and between them those of an intruder who comes so far into the capture, per mille.
    pub fn with_intruder(&self, comes: u32) -> impl Iterator<Item = (Timestamp, Vec<u8>)> + use<> {
        self.scanned(&self.hospital(Layout::Basic), Ipv4Addr::new(10, 20, 3, 66), comes)
    }

    /// As [`with_intruder`](Self::with_intruder), for a view. The intruder is on the office VLAN.
    pub fn view_with_intruder(&self, view: View, comes: u32) -> Frames {
        let hospital = self.hospital(view.layout());
        view.capture(&hospital, self.scanned(&hospital, Subnet::OFFICE.host(254), comes))
    }

    fn scanned(
        &self,
        hospital: &Hospital,
        ip: Ipv4Addr,
        comes: u32,
    ) -> impl Iterator<Item = (Timestamp, Vec<u8>)> + use<> {
        let [.., last] = hospital.key()[0].to_be_bytes();
        let traffic = Traffic::of(&self.clamped(), hospital.clone());
        merged(traffic, self.scan(hospital, mac(last), ip, comes))
    }

    /// The probes of an intruder with these addresses, who comes so far into the capture, per mille.
    pub(super) fn scan(
        &self,
        hospital: &Hospital,
        mac: MacAddress,
        ip: Ipv4Addr,
        comes: u32,
    ) -> impl Iterator<Item = (Timestamp, Vec<u8>)> + use<> {
        let length = u64::from(self.minutes) * 60_000_000_000;
        let from = self.start.as_nanos() + length / 1_000 * u64::from(comes);
        let [site, seed] = hospital.key();
        let mut script = Script::new(from, Rng::keyed(&[site, seed, u64::from(PORT)]), &mut []);
        let own = Host { mac, ip, ttl: 128 };
        let gateway = hospital.server(Role::Gateway).host.mac;
        let ward = Subnet::BEDSIDE.within(hospital.network);
        for last in 1..=TRIED {
            let target = Host { mac: gateway, ip: ward.host(last), ttl: 64 };
            syn(&mut script, (&own, 50_000 + u16::from(last)), (&target, PORT));
            script.wait(5_000, 15_000);
        }
        let frames = std::mem::take(&mut script.frames).into_iter();
        frames.map(|(at, bytes)| (Timestamp::from_nanos(at), bytes))
    }
}

/// An address of a maker of office PCs. `last` differs by site, as one machine is not at two.
pub(super) const fn mac(last: u8) -> MacAddress {
    MacAddress([0x00, 0x14, 0x22, 0x66, 0x66, last])
}

pub(super) fn merged<A: Iterator, B: Iterator>(one: A, other: B) -> Merged<A, B> {
    Merged { one: one.peekable(), other: other.peekable() }
}

/// Two captures as one, in the order of time.
pub(super) struct Merged<A: Iterator, B: Iterator> {
    one: Peekable<A>,
    other: Peekable<B>,
}

impl<T: Ord, F, A: Iterator<Item = (T, F)>, B: Iterator<Item = (T, F)>> Iterator for Merged<A, B> {
    type Item = (T, F);

    fn next(&mut self) -> Option<Self::Item> {
        match (self.one.peek(), self.other.peek()) {
            (Some((one, _)), Some((other, _))) if other < one => self.other.next(),
            (Some(_), _) => self.one.next(),
            (None, _) => self.other.next(),
        }
    }
}
