//! Writes test connections as a pcap file of raw IP packets. Checksums are zero, and Suricata is told to ignore them.

use std::fmt;
use std::net::IpAddr;

use serde::Deserialize;

/// Version 2.4, a snapshot length of 65,535 and `LINKTYPE_RAW`.
const FILE_HEADER: [u32; 6] = [0xa1b2_c3d4, 0x0004_0002, 0, 0, 65_535, 101];

const CLIENT_PORT: u16 = 49_999;
const SYN: u8 = 0x02;
const ACK: u8 = 0x10;

/// A connection without its client's port. The aliases are the names in Suricata's log.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Connection {
    #[serde(alias = "src_ip")]
    pub(super) source: IpAddr,
    #[serde(alias = "dest_ip")]
    pub(super) destination: IpAddr,
    #[serde(alias = "proto")]
    pub(super) protocol: String,
    #[serde(alias = "dest_port", default)]
    port: u16,
}

impl fmt::Display for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {} {} {}", self.source, self.destination, self.protocol, self.port)
    }
}

impl Connection {
    /// A TCP handshake, or three datagrams in the same directions.
    fn packets(&self) -> [Vec<u8>; 3] {
        let (client, server) = ((self.source, CLIENT_PORT), (self.destination, self.port));
        let steps = [
            (client, server, SYN, 100_u32, 0_u32),
            (server, client, SYN | ACK, 500, 101),
            (client, server, ACK, 101, 501),
        ];
        steps.map(|((source, from), (destination, to), flags, sequence, acknowledged)| {
            let ports = [from.to_be_bytes(), to.to_be_bytes()].concat();
            let (protocol, rest) = match self.protocol.as_str() {
                "tcp" => (
                    6,
                    [
                        sequence.to_be_bytes(),
                        acknowledged.to_be_bytes(),
                        [0x50, flags, 0xff, 0xff],
                        [0; 4],
                    ]
                    .concat(),
                ),
                _ => (17, vec![0, 9, 0, 0, b'.']),
            };
            let length = (ports.len() + rest.len()) as u8;
            let header = match source {
                IpAddr::V4(_) => vec![0x45, 0, 0, 20 + length, 0, 0, 0, 0, 64, protocol, 0, 0],
                IpAddr::V6(_) => vec![0x60, 0, 0, 0, 0, length, protocol, 64],
            };
            [header, octets(source), octets(destination), ports, rest].concat()
        })
    }
}

fn octets(ip: IpAddr) -> Vec<u8> {
    match ip {
        IpAddr::V4(ip) => ip.octets().into(),
        IpAddr::V6(ip) => ip.octets().into(),
    }
}

/// One packet each millisecond.
pub(super) fn pcap<'a>(connections: impl Iterator<Item = &'a Connection>) -> Vec<u8> {
    let mut file = FILE_HEADER.map(u32::to_le_bytes).concat();
    for (packet, millis) in connections.flat_map(Connection::packets).zip(1_000_u32..) {
        let length = packet.len() as u32;
        file.extend(
            [millis / 1_000, millis % 1_000 * 1_000, length, length].map(u32::to_le_bytes).concat(),
        );
        file.extend(packet);
    }
    file
}
