//! ASTM: an analyser uploads a result to the record system, in frames of CLSI LIS01-A2 with records of
//! LIS02-A2, each acknowledged. The patient is a canary.

use crate::hospital::{Device, Hospital};
use crate::patient;
use crate::role::Role;
use crate::tcp::{End, Tcp};
use crate::wire::Script;

/// The port that this hospital's laboratory interface was given; there is no registered one.
const PORT: u16 = 15_200;
const ENQ: u8 = 0x05;
const ACK: u8 = 0x06;
const EOT: u8 = 0x04;

/// One result: header, patient, order, result, terminator.
pub(super) fn upload(script: &mut Script<'_>, hospital: &Hospital, analyser: &Device) {
    let system = hospital.server(Role::Ehr);
    let (profile, serial) = (analyser.profile(), analyser.serial());
    let (name, number) = (patient::NAME, patient::NUMBER);
    let glucose = script.rng.between(40, 90);
    let records = [
        format!("H|\\^&|||{}^{}^{serial}|||||||P|LIS2-A2", profile.model, profile.version),
        format!("P|1||{number}||{name}||19000101|U"),
        format!("O|1|{number}||^^^GLU|R"),
        format!("R|1|^^^GLU|{}.{}|mmol/L||N||F||{}", glucose / 10, glucose % 10, patient::DOCTOR),
        "L|1|N".to_owned(),
    ];
    let port = script.port(analyser);
    let mut tcp = Tcp::open(script, (&analyser.host, port), (&system.host, PORT));
    tcp.say(End::Client, &[ENQ]);
    tcp.say(End::Server, &[ACK]);
    for (index, record) in (1..).zip(records) {
        tcp.say(End::Client, &frame(index, &record));
        tcp.say(End::Server, &[ACK]);
    }
    tcp.say(End::Client, &[EOT]);
    tcp.close();
}

/// STX, frame number, text, ETX, the sum of all but the first, CR, LF.
fn frame(number: u8, record: &str) -> Vec<u8> {
    let body = format!("{}{record}\r\x03", number % 8);
    let sum = body.bytes().fold(0_u8, u8::wrapping_add);
    format!("\x02{body}{sum:02X}\r\n").into_bytes()
}
