//! The kernel gives each pair of hosts to one reader, whatever carries its frames.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::Duration;

use wardmesh_sensor::capture::live::{self, LiveCapture, Settings};

use crate::harness::volume::on_a_network;
use crate::harness::wait_until;
use crate::live_capture::{PLAYER, TAP, WIRE, lay_wire};

const PAIRS: u8 = 24;
const READERS: usize = 4;

fn ethernet(rest: &[&[u8]]) -> Vec<u8> {
    [&[2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 2][..], &rest.concat()].concat()
}

/// An IP packet between two hosts, after its EtherType.
fn ip(is_v6: bool, [from, to]: [u8; 2], protocol: u8, parts: &[&[u8]]) -> Vec<u8> {
    let payload = parts.concat();
    let [high, low] = (payload.len() as u16 + if is_v6 { 0 } else { 20 }).to_be_bytes();
    match is_v6 {
        true => [
            &[0x86, 0xdd, 0x60, 0, 0, 0, high, low, protocol, 64][..],
            &[0xfd; 15],
            &[from],
            &[0xfd; 15],
            &[to],
            &payload,
        ]
        .concat(),
        false => [
            &[
                8, 0, 0x45, 0, high, low, 0, 0, 0, 0, 64, protocol, 0, 0, 10, 0, 0, from, 10, 0, 0,
                to,
            ][..],
            &payload,
        ]
        .concat(),
    }
}

/// A packet in each wrapping. A tunnel over UDP has a source port for each direction.
fn wrapped(packet: &[u8], port: u8) -> Vec<Vec<u8>> {
    let frame = &ethernet(&[&[0x81, 0, 0, 7], packet]);
    let tunnel = |protocol, parts: &[&[u8]]| ethernet(&[&ip(false, [201, 202], protocol, parts)]);
    let vxlan = &[200, port, 0x12, 0xb5, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 1, 0];
    vec![
        ethernet(&[packet]),
        ethernet(&[&[0x88, 0xa8, 0, 5, 0x81, 0, 0, 7], packet]),
        ethernet(&[&[0x91, 0, 0, 5, 0x89, 0x09, 1, 1, 0, 1, 0, 9, 0x89, 0x26, 0, 0, 0, 0], packet]),
        ethernet(&[&[0x88, 0x47, 0, 1, 0, 64, 0, 2, 1, 64], &packet[2..]]),
        ethernet(&[&[0x88, 0x64, 0x11, 0, 0, 1, 0, 0, 0, 0x21], &packet[2..]]),
        ethernet(&[&[0x88, 0xe7, 0, 0, 0, 1], frame]),
        tunnel(17, &[vxlan, frame]),
        ethernet(&[&ip(true, [201, 202], 17, &[vxlan, frame])]),
        tunnel(17, &[&[200, port, 0x17, 0xc1, 0, 0, 0, 0, 1, 0, 0x65, 0x58], &[0; 8], frame]),
        tunnel(if packet[0] == 8 { 4 } else { 41 }, &[&packet[2..]]),
        tunnel(47, &[&[0, 0], packet]),
        tunnel(47, &[&[0xa0, 0, 0x65, 0x58], &[0; 8], frame]),
        tunnel(47, &[&[0, 0, 0x88, 0xbe], frame]),
        tunnel(47, &[&[0x10, 0, 0x88, 0xbe], &[0; 12], &tunnel(17, &[vxlan, frame])]),
        tunnel(47, &[&[0x10, 0, 0x22, 0xeb], &[0; 15], &[1], &[0; 8], frame]),
    ]
}

#[test]
fn a_pair_of_hosts_has_one_reader_and_a_tunnel_has_all() {
    if !on_a_network("fanout::a_pair_of_hosts_has_one_reader_and_a_tunnel_has_all") {
        return;
    }
    lay_wire();
    let mut frames = Vec::new();
    for pair in 1..=PAIRS {
        for hosts in [[pair, 100], [100, pair]] {
            frames.extend(wrapped(&ip(pair % 2 == 0, hosts, 6, &[&[pair; 40]]), hosts[0]));
        }
    }
    let records = frames
        .iter()
        .flat_map(|frame| [&(frame.len() as u32).to_le_bytes().repeat(4), &frame[..]].concat());
    let capture = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&capture, Vec::from_iter([0; 24].into_iter().chain(records))).unwrap();
    let settings = Settings {
        interface: TAP.to_owned(),
        ring_bytes: 16 << 20,
        filter: "".parse().unwrap(),
        fanout: Some(1),
    };
    let mut readers =
        [(); READERS].map(|()| LiveCapture::open(live::socket().unwrap(), &settings).unwrap());

    // Received frames, and sent ones.
    for interface in [WIRE, TAP] {
        assert!(
            Command::new("python3")
                .args(["-c", PLAYER, interface])
                .arg(capture.path())
                .status()
                .unwrap()
                .success()
        );
    }
    let mut of_pair = BTreeMap::<u8, BTreeSet<usize>>::new();
    let mut count = 0;
    wait_until("every frame is read", || {
        for (number, reader) in readers.iter_mut().enumerate() {
            while let Some(frame) = reader.next_frame(Duration::from_millis(10)).unwrap() {
                of_pair.entry(*frame.bytes.last().unwrap()).or_default().insert(number);
                count += 1;
            }
        }
        count == 2 * frames.len()
    });
    assert!(of_pair.values().all(|readers| readers.len() == 1), "{of_pair:?}");
    assert_eq!(BTreeSet::from_iter(of_pair.values().flatten()).len(), READERS);
}
