//! The one JSON form of an event, for `inspect` and for `/events`.
//!
//! Every member is always present, `null` where the wire had nothing, so that a reader needs no
//! guess about what is missing. An attribute is a string, or an array where the wire has several.
//! Written as text at once, which takes a quarter of the instructions that a general serialiser does: a busy
//! network has thousands of events a second.

use core::fmt::NumBuffer;
use std::net::IpAddr;

use super::{Attribute, Counter, Event, Name, Party, Peer, Service};
use crate::net::{MacAddress, Transport, write_ip};
use crate::text::write_json_string;

/// Appends an event as one JSON object, harmless to a terminal.
pub fn write(event: &Event, out: &mut Vec<u8>) {
    out.push(b'{');
    write_members(event, out);
    out.push(b'}');
}

/// The same without the braces, for an object that says more.
pub fn write_members(event: &Event, out: &mut Vec<u8>) {
    let Event { observed_at, kind, device, peer, service, attributes, counters, .. } = event;
    let mut begin = *b"\"observed_at\":\"0000-00-00T00:00:00.000000000Z\",\"kind\":\"";
    begin[15..45].copy_from_slice(&observed_at.rfc3339_nanos());
    out.extend_from_slice(&begin);
    out.extend_from_slice(kind.as_str().as_bytes());
    out.extend_from_slice(b"\",\"device\":");
    let Party { mac, ip, vlan } = *device;
    write_station(mac, ip, (b",\"vlan\":", vlan), out);
    out.extend_from_slice(b",\"peer\":");
    match *peer {
        Some(Peer { mac, ip, port }) => write_station(mac, ip, (b",\"port\":", port), out),
        None => out.extend_from_slice(b"null"),
    }
    out.extend_from_slice(b",\"service\":");
    write_service(service.as_ref(), out);
    out.extend_from_slice(b",\"attributes\":{");
    for (at, Attribute { key, values }) in attributes.iter().enumerate() {
        write_key(at, key, out);
        write_values(values, out);
    }
    out.extend_from_slice(b"},\"counters\":{");
    for (at, Counter { key, value }) in counters.iter().enumerate() {
        write_key(at, key, out);
        write_number(Some(*value), out);
    }
    out.push(b'}');
}

/// A party or a peer: addresses, and one number under its key.
fn write_station(
    mac: Option<MacAddress>,
    ip: Option<IpAddr>,
    (key, number): (&[u8], Option<u16>),
    out: &mut Vec<u8>,
) {
    match mac {
        Some(mac) => {
            // As a whole: what is appended piece by piece is measured piece by piece.
            let mut text = *b"{\"mac\":\"00:00:00:00:00:00\",\"ip\":";
            text[8..25].copy_from_slice(&mac.digits());
            out.extend_from_slice(&text);
        }
        None => out.extend_from_slice(b"{\"mac\":null,\"ip\":"),
    }
    match ip {
        Some(ip) => {
            out.push(b'"');
            write_ip(out, ip);
            out.push(b'"');
        }
        None => out.extend_from_slice(b"null"),
    }
    out.extend_from_slice(key);
    write_number(number, out);
    out.push(b'}');
}

fn write_service(service: Option<&Service>, out: &mut Vec<u8>) {
    let Some(Service { transport, port, protocol }) = service else {
        return out.extend_from_slice(b"null");
    };
    out.extend_from_slice(b"{\"transport\":");
    match transport {
        Transport::Tcp => out.extend_from_slice(b"\"tcp\""),
        Transport::Udp => out.extend_from_slice(b"\"udp\""),
        rarer => write_json_string(&rarer.to_string(), out),
    }
    out.extend_from_slice(b",\"port\":");
    write_number(*port, out);
    out.extend_from_slice(b",\"protocol\":");
    match protocol {
        Some(protocol) => write_name(protocol, out),
        None => out.extend_from_slice(b"null"),
    }
    out.push(b'}');
}

fn write_values(values: &[String], out: &mut Vec<u8>) {
    if let [one] = values {
        return write_json_string(one, out);
    }
    out.push(b'[');
    for (at, value) in values.iter().enumerate() {
        if at > 0 {
            out.push(b',');
        }
        write_json_string(value, out);
    }
    out.push(b']');
}

/// The key of an object's member, after a comma where it is not the first.
fn write_key(at: usize, key: &Name, out: &mut Vec<u8>) {
    if at > 0 {
        out.push(b',');
    }
    write_name(key, out);
    out.push(b':');
}

fn write_name(name: &Name, out: &mut Vec<u8>) {
    match name {
        // Ours, and so without anything to escape.
        Name::Borrowed(plain) => {
            out.push(b'"');
            out.extend_from_slice(plain.as_bytes());
            out.push(b'"');
        }
        Name::Owned(any) => write_json_string(any, out),
    }
}

fn write_number(number: Option<impl Into<u64>>, out: &mut Vec<u8>) {
    match number.map(Into::into) {
        // Four digits at once, of which the leading zeros are shifted out: how many a number has is another each
        // time, and no processor foresees it.
        Some(few @ 0..10_000) => {
            let few = few as u32;
            let digits =
                [few / 1000, few / 100 % 10, few / 10 % 10, few % 10].map(|d| d as u8 + b'0');
            let zeros = u32::from(few < 10) + u32::from(few < 100) + u32::from(few < 1000);
            let text = u32::from_be_bytes(digits) << (8 * zeros);
            out.extend_from_slice(&text.to_be_bytes());
            out.truncate(out.len() - zeros as usize);
        }
        Some(many) => out.extend_from_slice(many.format_into(&mut NumBuffer::new()).as_bytes()),
        None => out.extend_from_slice(b"null"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::EventKind;
    use crate::time::Timestamp;

    fn written(event: &Event) -> String {
        let mut out = Vec::new();
        write(event, &mut out);
        String::from_utf8(out).unwrap_or_default()
    }

    #[test]
    fn numbers_are_written_as_they_are() {
        for number in (0..10_010_u64).chain([u64::MAX]) {
            let mut out = Vec::new();
            write_number(Some(number), &mut out);
            assert_eq!(out, number.to_string().into_bytes());
        }
    }

    #[test]
    fn every_member_is_there_whatever_the_wire_had() {
        let bare = Event::health(Timestamp::from_nanos(1_234_567_890_123_456_789), Vec::new());
        assert_eq!(
            written(&bare),
            "{\"observed_at\":\"2009-02-13T23:31:30.123456789Z\",\"kind\":\"health\",\
             \"device\":{\"mac\":null,\"ip\":null,\"vlan\":null},\"peer\":null,\"service\":null,\
             \"attributes\":{},\"counters\":{}}"
        );
        let say = |key: &str, values: &[&str]| Attribute {
            key: Name::Owned(key.to_owned()),
            values: values.iter().map(|value| (*value).to_owned()).collect(),
        };
        let full = Event {
            kind: EventKind::Observation,
            device: Party {
                mac: Some(MacAddress([0, 9, 0xfb, 0x12, 0x34, 0x56])),
                ip: Some(IpAddr::from([192, 0, 2, 9])),
                vlan: Some(7),
            },
            peer: Some(Peer { mac: None, ip: Some(IpAddr::from([0; 16])), port: Some(104) }),
            service: Some(Service {
                transport: Transport::Other(47),
                port: None,
                protocol: Some(Name::Borrowed("toy")),
            }),
            attributes: vec![say("toy.one", &["a\"b"]), say("toy.two", &["c", "d"])],
            counters: vec![Counter { key: Name::Borrowed("times"), value: u64::MAX }],
            ..bare
        };
        assert_eq!(
            written(&full),
            "{\"observed_at\":\"2009-02-13T23:31:30.123456789Z\",\"kind\":\"observation\",\
             \"device\":{\"mac\":\"00:09:fb:12:34:56\",\"ip\":\"192.0.2.9\",\"vlan\":7},\
             \"peer\":{\"mac\":null,\"ip\":\"::\",\"port\":104},\
             \"service\":{\"transport\":\"ip-47\",\"port\":null,\"protocol\":\"toy\"},\
             \"attributes\":{\"toy.one\":\"a\\\"b\",\"toy.two\":[\"c\",\"d\"]},\
             \"counters\":{\"times\":18446744073709551615}}"
        );
    }
}
