//! IntelliVue data export (Data Export Interface Programming Guide 4535 642 59271): a monitor waits for
//! computers; the central station associates with it, is told what it is, and polls it.
//!
//! Bed label and demographics are canaries in plain text, where the guide has UTF-16, so that a search finds
//! them.

use crate::hospital::{Device, Hospital, Host};
use crate::patient;
use crate::role::Role;
use crate::wire::Script;

/// Where monitors announce themselves, and where they export data.
const INDICATION: u16 = 24_005;
const EXPORT: u16 = 24_105;
/// Session data of an association's request and acceptance.
const SESSION_DATA: [u8; 14] = [5, 8, 0x13, 1, 0, 0x16, 1, 2, 0x80, 0, 0x14, 2, 0, 2];
/// The system type of a monitor (ISO/IEEE 11073-10101, MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS).
const MONITOR: [u8; 4] = [0, 1, 0x11, 0x4d];

/// Connect indication, association, system object, one poll.
pub(super) fn export(script: &mut Script<'_>, hospital: &Hospital, monitor: &Device) {
    let central = hospital.server(Role::Central);
    let waiting = list(&[attribute(0x0986, &MONITOR)]);
    let indication = event([0, 0, 1, 0], 0, 0x0d17, &waiting);
    script.udp((&monitor.host, EXPORT), (&Host::BROADCAST, INDICATION), &indication);
    script.wait(20_000, 90_000);
    let client = (&central.host, script.port(central));
    let server = (&monitor.host, EXPORT);
    let request = session(0x0d, &script.rng.bytes(200));
    script.udp(client, server, &request);
    script.wait(2_000, 9_000);
    let acceptance = session(0x0e, &script.rng.bytes(180));
    script.udp(server, client, &acceptance);
    script.wait(2_000, 9_000);
    script.udp(server, client, &event([0xe1, 0, 0, 2], 1, 0x0d06, &system(monitor)));
    script.wait(2_000, 9_000);
    let demographics = [patient::NAME, patient::NUMBER, patient::LOCATION].join("\0");
    let result = [&[0xe1, 0, 0, 2, 0, 2][..], &sized(demographics.as_bytes())].concat();
    script.udp(server, client, &result);
}

/// A session header with its length in one byte.
fn session(kind: u8, presentation: &[u8]) -> Vec<u8> {
    let body = [&SESSION_DATA[..], presentation].concat();
    [&[kind, body.len() as u8][..], &body].concat()
}

/// The attributes by which a monitor describes itself.
fn system(monitor: &Device) -> Vec<u8> {
    let profile = monitor.profile();
    let label = |text: &str| sized(text.as_bytes());
    let specification =
        |kind: u8, component: u8, text: &str| [&[0, kind, 0, component][..], &label(text)].concat();
    let production =
        [specification(1, 0x08, &monitor.serial()), specification(4, 0x58, profile.version)];
    let attributes = list(&[
        attribute(0x0986, &MONITOR),
        attribute(0x0984, &sized(&monitor.host.mac.0)),
        attribute(0x0928, &[label(profile.maker), label(profile.model)].concat()),
        attribute(0x091e, &label(patient::LOCATION)),
        attribute(0x092d, &list(&production)),
    ]);
    [&[0, 0x21, 0, 0, 0, 0][..], &attributes].concat()
}

/// An event of the system object, invoked with a command: 0 wants no answer, 1 does.
fn event(front: [u8; 4], command: u8, kind: u16, body: &[u8]) -> Vec<u8> {
    let object = [0, 0x21, 0, 0, 0, 0, 0, 0x12, 0x34, 0x56];
    let event = [&object[..], &kind.to_be_bytes(), &sized(body)].concat();
    let invocation = [&[0, 1, 0, command][..], &sized(&event)].concat();
    [&front[..], &[0, 1], &sized(&invocation)].concat()
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    [&kind.to_be_bytes()[..], &sized(value)].concat()
}

/// How many, how long, and the entries.
fn list(entries: &[Vec<u8>]) -> Vec<u8> {
    [&(entries.len() as u16).to_be_bytes()[..], &sized(&entries.concat())].concat()
}

fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u16).to_be_bytes()[..], bytes].concat()
}
