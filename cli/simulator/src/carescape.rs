//! CARESCAPE (Unity) monitoring network: the discovery that a monitor broadcasts, with its address, its
//! place, and the patient's name, which is a canary like the room.

use crate::hospital::{Device, Host};
use crate::wire::Script;

const PORT: u16 = 7_000;
/// Care unit and room, in sixteen bytes.
const PLACE: &[u8] = b"ICU|CANARY";
/// Who lies there, in fifteen.
const PATIENT: &[u8] = b"CANARY,PATIENT";
/// Services and their ports, after how many there are.
const SERVICES: [u8; 13] = [3, 0, 3, 0x07, 0xd0, 0, 0x13, 0x0b, 0xb8, 0, 0x1c, 0x0b, 0xb9];
/// Bytes of a discovery.
const LENGTH: usize = 88;

/// A monitor tells its network where it is.
pub(super) fn discover(script: &mut Script<'_>, monitor: &Device) {
    let seconds = (script.now() / 1_000_000_000) as u32;
    let mut message = vec![1, 4, 0, 0];
    message.extend_from_slice(&monitor.host.ip.octets());
    message.extend_from_slice(&seconds.to_be_bytes());
    message.extend_from_slice(PLACE);
    message.resize(28, 0);
    message.extend_from_slice(PATIENT);
    message.resize(43, 0);
    message.extend_from_slice(&SERVICES);
    message.resize(LENGTH, 0);
    script.udp((&monitor.host, PORT), (&Host::BROADCAST, PORT), &message);
}
