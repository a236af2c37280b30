//! MEDIBUS (Dräger RS 232 MEDIBUS Protocol Definition 90 28 258) through a ventilator's converter from RS-232
//! to Ethernet: the central station asks what the device is and for its settings.

use crate::hospital::{Device, Hospital};
use crate::role::Role;
use crate::tcp::{End, Tcp};
use crate::wire::Script;

/// Where Lantronix converters serve their serial line.
const PORT: u16 = 10_001;
const COMMAND: u8 = 0x1b;
const RESPONSE: u8 = 0x01;

/// Initialisation, identification, one reading of settings, stop.
pub(super) fn poll(script: &mut Script<'_>, hospital: &Hospital, ventilator: &Device) {
    let central = hospital.server(Role::Central);
    let profile = ventilator.profile();
    let identity = format!("8800'{}'{}:06.00", profile.model, profile.version);
    let rate = format!("04{:>5}", script.rng.between(10, 20));
    let port = script.port(central);
    let mut tcp = Tcp::open(script, (&central.host, port), (&ventilator.host, PORT));
    for (code, answer) in [(0x51, ""), (0x52, identity.as_str()), (0x29, &rate), (0x55, "")] {
        tcp.say(End::Client, &message(COMMAND, code, ""));
        tcp.script.wait(4_000, 20_000);
        tcp.say(End::Server, &message(RESPONSE, code, answer));
    }
    tcp.close();
}

/// First character, code, text, the sum of all in two digits, CR.
fn message(first: u8, code: u8, text: &str) -> Vec<u8> {
    let said = [&[first, code][..], text.as_bytes()].concat();
    let sum = said.iter().copied().fold(0_u8, u8::wrapping_add);
    [said, format!("{sum:02X}\r").into_bytes()].concat()
}
