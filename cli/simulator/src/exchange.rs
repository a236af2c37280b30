//! Conversations whose bytes a test brings, for what the hospital's usual traffic does not say.
//!
//! A PC asks a server; frames, checksums and times are those of every other conversation.

use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use crate::arp;
use crate::hospital::{DEVICES_MIN, Device, Hospital, Host, Layout};
use crate::rng::Rng;
use crate::role::Role;
use crate::tcp::{End, Tcp};
use crate::wire::Script;

/// Conversations one after the other.
pub struct Exchange {
    /// The client and the server.
    ends: [Device; 2],
    ports: Vec<u32>,
    frames: Vec<(u64, Vec<u8>)>,
    at: u64,
}

impl Exchange {
    /// None yet; the first begins at `start`.
    #[must_use]
    pub fn new(start: Timestamp) -> Self {
        let hospital = Hospital::new("exchange", 1, DEVICES_MIN, Layout::Basic);
        let ports = vec![0; hospital.devices.len()];
        let ends = [Role::Research, Role::Ehr].map(|role| hospital.server(role).clone());
        Self { ends, ports, frames: Vec::new(), at: start.as_nanos() }
    }

    /// Sets the source MAC address, IP address and TTL of one end for the following conversations.
    pub fn place(&mut self, end: End, mac: MacAddress, ip: Ipv4Addr, ttl: u8) {
        self.ends[end as usize].host = Host { mac, ip, ttl };
    }

    /// One end sends a gratuitous ARP request.
    pub fn announce(&mut self, end: End) {
        let host = self.ends[end as usize].host;
        self.play(|script, _, _| arp::announce(script, &host));
    }

    /// A TCP connection to `port` in which both ends say what they do in segments of at most `step`
    /// bytes.
    pub fn connection(&mut self, port: u16, said: &[(End, &[u8])], step: usize) {
        self.play(|script, pc, server| {
            let from = script.port(pc);
            let mut tcp = Tcp::open(script, (&pc.host, from), (&server.host, port));
            let segments = said
                .iter()
                .flat_map(|(end, bytes)| bytes.chunks(step.max(1)).map(|segment| (*end, segment)));
            segments.for_each(|(end, segment)| tcp.say(end, segment));
            tcp.close();
        });
    }

    /// A datagram from `port` to the same port.
    pub fn datagram(&mut self, port: u16, said: &[u8]) {
        self.play(|script, pc, server| script.udp((&pc.host, port), (&server.host, port), said));
    }

    /// A datagram to a server's port, and the answer.
    pub fn datagrams(&mut self, port: u16, request: &[u8], reply: &[u8]) {
        self.play(|script, pc, server| {
            let (client, server) = ((&pc.host, 49_152), (&server.host, port));
            script.udp(client, server, request);
            script.udp(server, client, reply);
        });
    }

    /// Delays the next conversation.
    pub fn wait(&mut self, pause: std::time::Duration) {
        self.at = Timestamp::from_nanos(self.at).plus(pause).as_nanos();
    }

    /// All frames in the order of time.
    pub fn frames(self) -> impl Iterator<Item = (Timestamp, Vec<u8>)> {
        self.frames.into_iter().map(|(at, frame)| (Timestamp::from_nanos(at), frame))
    }

    fn play(&mut self, conversation: impl FnOnce(&mut Script<'_>, &Device, &Device)) {
        let [pc, server] = &self.ends;
        let chance = Rng::keyed(&[self.frames.len() as u64]);
        let mut script = Script::new(self.at, chance, &mut self.ports);
        conversation(&mut script, pc, server);
        script.wait(1_000, 2_000);
        self.at = script.now();
        self.frames.append(&mut script.frames);
    }
}
