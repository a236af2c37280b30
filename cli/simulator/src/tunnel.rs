//! A remote mirror session from the switch to a sensor, which never answers.

use wardmesh_common::net::MacAddress;

use crate::hospital::{Hospital, Host};
use crate::rng::Rng;
use crate::role::Role;
use crate::subnets::Subnet;
use crate::wire::Script;

/// IANA protocol number of GRE.
const GRE: u8 = 47;
/// GRE flags (sequence number present) and the protocol type of ERSPAN type II.
const GRE_ERSPAN: [u8; 4] = [0x10, 0, 0x88, 0xbe];
/// The ERSPAN header after its version and VLAN: tag preserved, session 1, port index 0.
const ERSPAN_SESSION: [u8; 6] = [0x18, 1, 0, 0, 0, 0];
/// UDP source and destination ports of GENEVE.
const GENEVE_PORTS: (u16, u16) = (49_152, 6_081);
/// A GENEVE header without options: Ethernet payload, VNI 1.
const GENEVE: [u8; 8] = [0, 0, 0x65, 0x58, 0, 0, 1, 0];

const SENSOR: Host =
    Host { mac: MacAddress([0x02, 0, 0, 0, 0, 0xfe]), ip: Subnet::SERVERS.host(254), ttl: 64 };

pub(super) struct Tunnel {
    switch: Host,
    sequence: u32,
}

impl Tunnel {
    pub(super) fn new(hospital: &Hospital) -> Self {
        Self { switch: hospital.server(Role::Switch).host, sequence: 0 }
    }

    /// Wraps a frame of the server VLAN in GENEVE, and any other in ERSPAN.
    pub(super) fn wrap(&mut self, subnet: Subnet, frame: &[u8]) -> Vec<u8> {
        let mut script = Script::new(0, Rng::keyed(&[]), &mut []);
        if subnet == Subnet::SERVERS {
            let (from, to) = GENEVE_PORTS;
            script.udp((&self.switch, from), (&SENSOR, to), &[&GENEVE, frame].concat());
        } else {
            self.sequence = self.sequence.wrapping_add(1);
            let (sequence, version) =
                (self.sequence.to_be_bytes(), (0x1000 | subnet.vlan()).to_be_bytes());
            let packet = [&GRE_ERSPAN[..], &sequence, &version, &ERSPAN_SESSION, frame].concat();
            script.ipv4(&self.switch, &SENSOR, GRE, &packet);
        }
        script.frames.pop().unwrap_or_default().1
    }
}
