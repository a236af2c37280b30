//! A Kerberos logon over UDP (RFC 4120), with random bytes in place of the encrypted parts.

use crate::hospital::Host;
use crate::wire::Script;

const PORT: u16 = 88;
const REALM: &str = "HOSPITAL.EXAMPLE";
const TIME: &[u8] = b"20370913024805Z";

const PREAUTH_FAILED: u8 = 24;
const PREAUTH_REQUIRED: u8 = 25;

fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let [high, low] = (content.len() as u16).to_be_bytes();
    let length: &[u8] = if content.len() < 128 { &[low] } else { &[0x82, high, low] };
    [&[tag], length, content].concat()
}

/// A sequence of fields with context tags.
fn fields<const N: usize>(all: [(u8, Vec<u8>); N]) -> Vec<u8> {
    element(0x30, &all.map(|(number, value)| element(0xa0 + number, &value)).concat())
}

fn integer(value: u8) -> Vec<u8> {
    element(2, &[value])
}

fn text(value: &str) -> Vec<u8> {
    element(0x1b, value.as_bytes())
}

fn name(parts: &[&str]) -> Vec<u8> {
    let names: Vec<_> = parts.iter().flat_map(|part| text(part)).collect();
    fields([(0, integer(parts.len() as u8)), (1, element(0x30, &names))])
}

/// Asks for a ticket twice: without and with the password.
pub(super) fn log_on(
    script: &mut Script<'_>,
    (client, controller): (&Host, &Host),
    account: &str,
    is_right: bool,
) {
    let (service, sealed) = (
        name(&["krbtgt", REALM]),
        fields([(0, integer(18)), (2, element(4, &script.rng.array::<48>()))]),
    );
    let body = fields([
        (0, element(3, &[0, 0x40, 0x81, 0, 0x10])),
        (1, name(&[account])),
        (2, text(REALM)),
        (3, service.clone()),
        (5, element(0x18, TIME)),
        (7, integer(1)),
        (8, element(0x30, &integer(18))),
    ]);
    let request = element(0x6a, &fields([(1, integer(5)), (2, integer(10)), (4, body)]));
    let error = |code| {
        let all = [
            (0, integer(5)),
            (1, integer(30)),
            (4, element(0x18, TIME)),
            (5, integer(0)),
            (6, integer(code)),
            (9, text(REALM)),
            (10, service.clone()),
        ];
        element(0x7e, &fields(all))
    };
    let ticket = element(
        0x61,
        &fields([(0, integer(5)), (1, text(REALM)), (2, service.clone()), (3, sealed.clone())]),
    );
    let granted = element(
        0x6b,
        &fields([
            (0, integer(5)),
            (1, integer(11)),
            (3, text(REALM)),
            (4, name(&[account])),
            (5, ticket),
            (6, sealed),
        ]),
    );
    for answer in [error(PREAUTH_REQUIRED), if is_right { granted } else { error(PREAUTH_FAILED) }]
    {
        let (from, to) = ((client, script.any_port()), (controller, PORT));
        script.udp(from, to, &request);
        script.wait(500, 2_000);
        script.udp(to, from, &answer);
        script.wait(500, 2_000);
    }
}
