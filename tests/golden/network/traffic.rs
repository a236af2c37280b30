//! Builds small captures and reads them with a sensor.

use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_simulator::{End, Exchange};

use super::cluster::Sensor;
use crate::inspected::capture;

pub(super) const CLIENT: &str = "10.0.0.9";

pub(super) const PCD_01: &str = "IHE_PCD_001^IHE PCD^1.3.6.1.4.1.19376.1.6.1.1.1^ISO";

const ROUTER: MacAddress = MacAddress([0x00, 0x1b, 0x54, 0, 0, 1]);

pub(super) struct Traffic(Exchange);

impl Traffic {
    pub(super) fn new() -> Self {
        Self(Exchange::new(Timestamp::from_parts(1_767_600_000, 0)))
    }

    /// A client and a server on the mirrored link.
    pub(super) fn local(client: &str, server: &str) -> Self {
        Self::new().on_link(End::Client, client).on_link(End::Server, server)
    }

    /// Puts one end on the mirrored link, where it sends ARP.
    pub(super) fn on_link(mut self, end: End, ip: &str) -> Self {
        let ip: std::net::Ipv4Addr = ip.parse().unwrap();
        let [_, b, c, d] = ip.octets();
        self.0.place(end, MacAddress([0x00, 0x1b, 0x21, b, c, d]), ip, 64);
        self.0.announce(end);
        self
    }

    /// Puts one end behind the router.
    pub(super) fn routed(mut self, end: End, ip: &str) -> Self {
        self.0.place(end, ROUTER, ip.parse().unwrap(), 61);
        self
    }

    /// Lets time pass.
    pub(super) fn after(mut self, pause: Duration) -> Self {
        self.0.wait(pause);
        self
    }

    /// Puts a client with this MAC address and TTL on the mirrored link.
    pub(super) fn client(mut self, mac: [u8; 6], ip: &str, ttl: u8) -> Self {
        self.0.place(End::Client, MacAddress(mac), ip.parse().unwrap(), ttl);
        self.0.announce(End::Client);
        self
    }

    pub(super) fn exchange(mut self, port: u16, request: &[u8], reply: &[u8]) -> Self {
        self.0.datagrams(port, request, reply);
        self
    }

    pub(super) fn tcp(mut self, port: u16, request: &[u8], response: &[u8]) -> Self {
        self.0.connection(port, &[(End::Client, request), (End::Server, response)], 1_460);
        self
    }

    pub(super) fn udp(mut self, port: u16, payload: &[u8]) -> Self {
        self.0.datagram(port, payload);
        self
    }

    /// Sends a gateway's ORU^R01 with a profile (MSH-21) and these segments after OBR.
    pub(super) fn oru(self, profile: &str, segments: &str) -> Self {
        self.oru_from("GATEWAY", profile, segments)
    }

    /// Sends a pump's report about itself. Its EUI-64 and its serial number end in `number`.
    pub(super) fn own_report(self, number: u8, model: &str) -> Self {
        let eui = format!("001B21FFFE0000{number:02X}");
        let segments = format!(
            "OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P{number}^^{eui}^EUI-64\r\
             OBX|2|ST|531969^MDC_ID_MODEL_NUMBER^MDC|1.0.0.1|{model}||||||R\r\
             OBX|3|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.2|SN77{number:03}||||||R\r"
        );
        self.oru_from(&format!("P{number}^{eui}^EUI-64"), PCD_01, &segments)
    }

    pub(super) fn oru_from(self, application: &str, profile: &str, segments: &str) -> Self {
        let message = format!(
            "\x0bMSH|^~\\&|{application}|ICU|ENGINE|MAIN|20260105080000||ORU^R01^ORU_R01|1|P|2.8\
             |||||||||{profile}\rPID|||CANARY||CANARY\rOBR|1\r{segments}\x1c\r"
        );
        let ack = b"\x0bMSH|^~\\&|ENGINE|MAIN|||20260105080000||ACK|1|P|2.8\rMSA|AA|1\r\x1c\r";
        self.tcp(2575, message.as_bytes(), ack)
    }

    pub(super) fn events(self) -> Vec<Event> {
        Sensor::Current.read(capture(self.0.frames()).path())
    }
}

/// A DHCP message that 10.0.0.1 relays, with its operation and type, its client and the address that it gives.
pub(super) fn dhcp(
    [operation, kind]: [u8; 2],
    client: [u8; 6],
    yours: [u8; 4],
    options: &[u8],
) -> Vec<u8> {
    let header =
        [&[operation, 1, 6, 1][..], &[0; 12], &yours, &[0; 4], &[10, 0, 0, 1], &client, &[0; 202]]
            .concat();
    [&header[..], &[99, 130, 83, 99, 53, 1, kind], options, &[255]].concat()
}
