//! Network lists and address tables in the layouts that users have.

#![allow(clippy::unwrap_used)]

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::testkit::{mac, site};
use wardmesh_files::{Choices, Faults};

use super::addresses::{Addresses, PER_MAC_DEFAULT};
use super::expiry::has_expired;
use super::list;

fn networks(bytes: &[u8]) -> Result<Vec<Network>, Faults> {
    Ok(list::read(bytes, &Choices::default(), |_| Ok(site("east")))?
        .0
        .iter()
        .map(|draft| draft.over(None))
        .collect())
}

fn now() -> Timestamp {
    "2026-06-15T12:00:00Z".parse().unwrap()
}

fn addresses(text: &str) -> Result<Addresses, Faults> {
    Addresses::read(
        text.as_bytes(),
        &Choices::default(),
        |_| Ok(site("east")),
        now(),
        PER_MAC_DEFAULT,
    )
}

#[track_caller]
fn assert_lines(found: &[(usize, String)], expected: &[(usize, &str)]) {
    assert_eq!(found.len(), expected.len(), "{found:?}");
    for (found, (line, words)) in found.iter().zip(expected) {
        assert!(found.0 == *line && found.1.contains(words), "{found:?}: {line} {words}");
    }
}

#[test]
fn every_layout_gives_the_same_network() {
    let mut network = Network::new(site("east"), "10.2.0.0/23".parse().unwrap());
    (network.name, network.vlan, network.zone) = ("Süd".into(), Some(120), "clinical".into());
    let expected = [network];
    for text in [
        "prefix,name,vlan,zone,shared\n10.2.0.0/23,Süd,120,clinical,no\n10.2.0.0/23,Süd,120,Clinical,",
        "Prefix,Status,VLAN,Role,Description\r10.2.0.0/23,Active,ICU 2 (120),Clinical,Süd\r",
        "header-network,address*,netmask*,comment,EA-VLAN,EA-Zone\nnetwork,10.2.0.0,255.255.254.0,Süd,120,clinical",
        "header-network,address*,netmask*,comment,EA-VLAN,EA-Zone\rnetwork,10.2.0.0,255.255.254.0,Süd,120,clinical\rheader-dhcprange,start_address*\r",
        "sep=;\r\nSubnets, all;;\r\n\r\nAddress;CIDR;Display Name;VLAN ID;Zone\r\n;;\r\n10.2.0.0;23;Süd;120,0;clinical;\r\n",
        "Subnet\tName\tVLAN\tZone\n# ICU\n10.2.0.0 255.255.254.0\t Süd \tVlan120\tclinical\n",
    ] {
        let marked = format!("\u{feff}{text}");
        let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let latin1 = text.chars().map(|letter| letter as u8).collect();
        for bytes in [marked.into_bytes(), utf16, latin1] {
            assert_eq!(networks(&bytes).unwrap(), expected, "{text}");
        }
    }
}

#[test]
fn every_bad_line_is_named() {
    let text = "prefix,vlan,shared,mask\r\n\r\n10.0.0.5/24\r\n10.0.1.0\n10.0.2.0/24,5000\n10.0.3.0/24,,maybe\n\n\
        10.0.4.0/24,4\n10.0.4.0/24,5\n0.0.0.0/0\n10.0.5.0/24,,,25\n10.0.6.0/24,,,,x";
    let expected = [
        (3, "10.0.0.0/24"),
        (4, "not a prefix"),
        (5, "4094"),
        (6, "yes or no"),
        (9, "line 8"),
        (10, "internet"),
        (11, "contradicts"),
        (12, "more cells"),
    ];
    assert_lines(&networks(text.as_bytes()).unwrap_err().lines, &expected);
    assert_lines(
        &networks(b"prefix,name\n10.0.0.0/24,\"a\n10.0.1.0/24,b").unwrap_err().lines,
        &[(2, "not closed")],
    );
    assert_lines(&networks(b"").unwrap_err().lines, &[(1, "header")]);
    assert_lines(
        &addresses("ip,mac\n10.0.0,0003b1000a01\n10.0.0.2,3.1E+11").unwrap_err().lines,
        &[(2, "IP address"), (3, "MAC address")],
    );
}

#[test]
fn every_spelling_gives_the_same_mac_address() {
    for text in [
        "00:03:b1:00:0a:01",
        "00-03-B1-00-0A-01",
        "0003.b100.0a01",
        "0003b1-000a01",
        "0003B1000A01",
        "0:3:b1:0:a:1",
        "00 03 B1 00 0A 01",
        "0x0003b1000a01",
        "0100.03b1.000a.01",
        "=\"0003b1000a01\"",
    ] {
        let table = addresses(&format!("Address,Hardware Addr\n10.0.0.5,{text}")).unwrap();
        assert_eq!(table.entries[0].mac, mac("00:03:b1:00:0a:01"), "{text}");
    }
}

#[test]
fn entries_that_bind_nothing_are_named() {
    let mut text = "ip,mac,state,expires\n10.0.0.1,0003b1000001\n10.0.0.2,<incomplete>\n10.0.0.3,0003b1000003,Released\n\
        10.0.0.1,0003b1000004,,2026-01-01\n10.0.0.9,0003b1000005\n10.0.0.9,0003b1000006\nfe80::1%3,0003b1000001\n".to_owned();
    text.extend((1..=5).map(|host| format!("10.0.0.{host},00000c000001\n")));
    let table = addresses(&text).unwrap();
    assert_eq!(table.entries.iter().map(|entry| entry.line).collect::<Vec<_>>(), [2]);
    let mut expected = vec![
        (3, "incomplete"),
        (4, "Released"),
        (5, "expired"),
        (6, "conflict"),
        (7, "conflict"),
        (8, "routable"),
    ];
    expected.extend((9..=13).map(|line| (line, "proxy ARP")));
    assert_lines(&table.skipped, &expected);
    let kea =
        addresses("address,hwaddr,valid_lifetime,state\n10.0.0.1,0003b1000001,60,0\n10.0.0.1,,0,2")
            .unwrap();
    assert_lines(&kea.skipped, &[(2, "superseded"), (3, "state")]);
}

#[test]
fn an_ambiguous_date_is_refused_only_if_it_matters() {
    for (expected, texts) in [
        (Some(true), ["1767225600", "2026-06-15T13:00:00+02:00", "1/2/2026 3:00 PM", "12.01.2026"]),
        (Some(false), ["Infinite", "2026/06/15 08:00:00", "6/16/2026", "Jul 01 2026 10:00 AM"]),
        (None, ["1/12/2026", "46000", "soon", "2026-13-01"]),
    ] {
        assert_eq!(texts.map(|text| has_expired(text, now()).ok()), [expected; 4], "{texts:?}");
    }
}

#[test]
fn a_pasted_lease_binds_its_own_address_while_it_lasts() {
    for (line, is_bound) in [
        ("10.9.0.13  10.9.0.0  00-aa-bb-09-00-0d  pump  Active  12/28/2026 10:00:00 AM", true),
        ("10.9.0.13 - 255.255.255.0 -00-aa-bb-09-00-0d - NEVER EXPIRES -D", true),
        ("10.0.0.2 dhcpd: DHCPACK on 10.9.0.13 to 00:aa:bb:09:00:0d via 10.9.0.1", true),
        ("00:aa:bb:09:00:0d 10.9.0.13 10.9.0.1 ge-0/0/1", true),
        ("10.9.0.13 00:aa:bb:09:00:0d pump MSFT 5.0 Wed Mar  3 10:00:00 2027", true),
        ("10.9.0.13 00:aa:bb:09:00:0d pump MSFT 5.0 Mon Mar  3 10:00:00 2025", false),
        ("1 X 10.9.0.13 00:AA:BB:09:00:0D pump dhcp1 waiting never", false),
    ] {
        let table = addresses(line).unwrap();
        let bound = Vec::from_iter(table.entries.iter().map(|entry| entry.ip.to_string()));
        assert_eq!(bound, Vec::from_iter(is_bound.then_some("10.9.0.13")), "{line}");
        assert_eq!(table.skipped.len(), usize::from(!is_bound), "{line}");
    }
}
