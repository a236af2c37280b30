//! Requests and confirmations in hexadecimal, the settings of a client, and TLS on the same stream.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use super::*;
use crate::dissect::stream_testing::{no_canary, stream, torture, values};
use crate::dissect::testing::{Case, ascii, check, unhex};

fn tcp() -> Case {
    Case::ports(Carrier::Tcp, 50_000, 3389)
}

/// TPKT and X.224 around what stands behind the fixed part.
fn x224(code: u8, behind: &str) -> String {
    let length = unhex(behind).len();
    format!("0300 {:04x} {:02x} {code:02x} 0000 0000 00 {behind}", 11 + length, 6 + length)
}

#[test]
fn requests_and_confirmations() {
    let cookie = |text: &str| ascii(&format!("Cookie: {text}\r\n"));
    let cases = [
        (REQUEST, "01 00 0800 0b000000".to_owned(), "rdp.security=tls|credssp|credssp-ex"),
        (REQUEST, cookie("mstshash=ward"), "rdp.security=rdp"),
        (REQUEST, cookie("mstshash=DOMAIN\\a.CANARY") + "01 00 0800 01000000", "rdp.security=tls"),
        (REQUEST, cookie("msts=3640205228.CANARY") + "0100080000000000", "rdp.security=rdp"),
        (CONFIRMATION, "02 1f 0800 02000000".to_owned(), "rdp.security=credssp"),
        (CONFIRMATION, "02 00 0800 00000000".to_owned(), "rdp.security=rdp"),
        (CONFIRMATION, "03 00 0800 05000000".to_owned(), "rdp.requires=credssp"),
    ];
    for (code, behind, expect) in cases {
        check(&Rdp, tcp(), &x224(code, &behind), &format!("- - {expect}"));
    }
    check(&Rdp, tcp(), &x224(CONFIRMATION, "03 00 0800 02000000"), "");
}

#[test]
fn knows_rdp_by_what_it_has_behind_x224() {
    let cases = [
        ("03", "unsure"),
        ("0300 0013", "unsure"),
        ("0300 0013 0e e0 0000 0000 00", "unsure"),
        ("0300 0013 0e e0 0000 0000 00 01 00", "unsure"),
        ("0300 002c 27 e0 0000 0000 00 436f", "unsure"),
        ("0300 002c 27 e0 0000 0000 00 4361", "no"),
        // S7comm, and a request without anything.
        ("0300 0016 11 e0 0000 0001 00 c1 02 0100 c2 02 0102 c0 01 0a", "no"),
        ("0300 0016 11 d0 0001 0002 00 c0 01 0a c1 02 0100 c2 02 0102", "no"),
        ("0300 0013 0f e0 0000 0000 00 01 00 0800 00000000", "no"),
        ("0301 0013 0e e0 0000 0000 00 01 00 0800 00000000", "no"),
        ("16 0303 0013 01", "no"),
    ];
    for (bytes, expect) in cases {
        check(&Rdp, tcp(), bytes, expect);
    }
    check(&Rdp, Case::ports(Carrier::Udp, 1, 3389), &x224(REQUEST, "0100080000000000"), "no");
}

/// The first message behind a connection without TLS, with the blocks of settings in `blocks`.
fn settings(blocks: &str) -> Vec<u8> {
    let blocks = unhex(blocks);
    let end = [b"\x00\x05\x00\x14CANARY Duca".to_vec(), vec![0x81, 0x10], blocks].concat();
    let begin = [3, 0, 0, 9 + end.len() as u8, 2, 0xf0, 0x80, 0x7f, 0x65];
    [&begin[..], &end].concat()
}

/// Screen and keyboard come before the build and the name, the rest is a canary.
fn core() -> String {
    let name: String = "CT-KONSOLE".chars().map(|c| format!("{:02x}00", c as u8)).collect();
    let name = format!("{name}{}", "00".repeat(12));
    format!("01c0 3e00 04000800 80073804 01ca03aa 09040000 80250000 {name} {}", ascii("CANARY"))
}

#[test]
fn a_client_without_tls_says_its_name() {
    let request = unhex(&x224(REQUEST, "01 00 0800 00000000"));
    let blocks = format!("04c0 0c00 0d00000000000000 {}", core());
    let rest = b"\x03\0\0\x0c\x02\xf0\x80CANARY";
    let bytes = [&request[..], &settings(&blocks), rest].concat();
    for segment in [1, 30, 4096] {
        let found = stream(&Rdp, &bytes, segment);
        assert_eq!(found.len(), 2, "{segment}");
        assert_eq!(values(&found[1], "rdp.client_name"), ["CT-KONSOLE"]);
        assert_eq!(values(&found[1], "rdp.client_build"), ["9600"]);
        no_canary(&found);
    }
    for broken in ["", "01c0", "01c0 0300", "01c0 0800 04000800", "ffff 0400"] {
        let bytes = [&request[..], &settings(broken)].concat();
        assert_eq!(stream(&Rdp, &bytes, 4096).len(), 1, "{broken}");
    }
}

#[test]
fn tls_on_the_same_stream_is_read_too() {
    let hello = format!("0303 {} 00 0002 c02f 01 00", "55".repeat(32));
    let length = unhex(&hello).len();
    let hello = format!("16 0301 {:04x} 01 {length:06x} {hello}", length + 4);
    let request = x224(REQUEST, "01 00 0800 01000000");
    let bytes = unhex(&format!("{request} {hello} 17 0303 0006 {}", ascii("CANARY")));
    for segment in [1, 20, 4096] {
        let found = stream(&Rdp, &bytes, segment);
        assert_eq!(found.len(), 2, "{segment}");
        assert_eq!(values(&found[1], "tls.version"), ["1.2"]);
        no_canary(&found);
    }
    torture(&Rdp, &bytes, 128 * 1024);
}

#[test]
fn hostile_bytes_do_no_harm() {
    check(&Rdp, tcp(), "0300 0013 0e e0 0000 0000 00 01 00 0800 00", "more 19");
    let mut found = Observations::default();
    let bytes = unhex("0300 0004 0e f0");
    let Case { carrier, source, destination } = tcp();
    let payload = Payload { carrier, source, destination, bytes: &bytes, ended: false };
    let malformed = Progress::Malformed { at: 2, reason: "length_too_short" };
    assert_eq!(Rdp.dissect(&payload, &mut found), malformed);
    torture(&Rdp, &settings(&core()), 128 * 1024);
}
