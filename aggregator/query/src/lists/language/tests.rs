//! The meaning of terms, and the wording of mistakes. The golden tests have the properties of whole lists.

#![allow(clippy::unwrap_used)]

use wardmesh_common::time::Timestamp;

use super::*;
use crate::inventory::device_search::DEVICES;

fn at(text: &str) -> Cell<'static> {
    format!("{text}:00Z").parse::<Timestamp>().unwrap().into()
}

fn terms(filter: &str) -> Result<Vec<Term>, Mistake> {
    DEVICES.terms(
        filter,
        &Context::new("2026-10-26T12:00:00Z".parse().unwrap(), Some("Europe/Berlin")).unwrap(),
    )
}

#[test]
fn terms_test_cells() {
    let cases: [(&str, Cell<'_>, bool); _] = [
        ("class:ventilator,infusion-pump", "infusion-pump".into(), true),
        ("Class:\"Infusion pump\"", "infusion-pump".into(), true),
        ("model:\"fluxpump 4\"", "FluxPump 4".into(), true),
        ("model:FluxPump", "FluxPump 4".into(), false),
        ("location:ÖST", "öst".into(), true),
        ("os:windows", "Windows 7".into(), true),
        ("name:sag-*", "SAG-1".into(), true),
        ("name:*icu*-01", "SAG-ICU-PUMP-01".into(), true),
        ("name:a*a", "a".into(), false),
        ("name:\"sag-*\"", "SAG-1".into(), false),
        ("name:un*", Cell::Empty, false),
        ("location:\"Ward 4\"*", "Ward 4, bed 2".into(), true),
        ("-service:dhcp", Cell::Empty, true),
        ("-service:dhcp", Cell::from_iter(["dns", "dhcp"]), false),
        ("no:owner", Cell::Empty, true),
        ("-no:owner", Cell::Empty, false),
        ("firmware:<2.10", "v2.9.1".into(), true),
        ("firmware:<2.10", Cell::Empty, false),
        ("firmware:<2.5.0", "Rev 1.0".into(), true),
        ("firmware:>=2.5.0", "R1.2".into(), false),
        ("firmware:>=2.5.0", "latest".into(), false),
        ("firmware:<2.5.0", "2.5".into(), false),
        ("firmware:<M.04", "L.10".into(), true),
        ("field.cost:>9.5", "9.25".into(), false),
        ("field.cost:<1.1", "1.05".into(), true),
        ("field.bought:<2026-02-01", "2026-01-15".into(), true),
        ("mac:00-1B-21*", "00:1b:21:00:00:01".into(), true),
        ("seen:2h..today", at("2026-10-26T11:00"), true),
        ("seen:2026-10-26T09:00..2026-10-26", at("2026-10-26T07:00"), false),
        ("risk:>=40", 40_u16.into(), true),
        ("risk:>high", 69_u16.into(), false),
        ("risk:<=high", 69_u16.into(), true),
        ("vlan:10..19", 19_u16.into(), true),
        ("criticality:>medium", "critical".into(), true),
        ("criticality:>critical", "critical".into(), false),
        ("ip:10.20.1.0/24,fe80::1", "fe80::1".into(), true),
        ("mac:001B.2100.0001", "00:1b:21:00:00:01".into(), true),
        ("listed:true", true.into(), true),
        ("seen:>3d", at("2026-10-23T11:59"), true),
        ("seen:>3d", Cell::Empty, false),
        ("seen:<3d", at("2026-10-23T12:00"), true),
        ("seen:3d..7d", at("2026-10-21T12:00"), true),
        // That day had 25 hours in Berlin.
        ("seen:yesterday", at("2026-10-24T22:00"), true),
        ("seen:2026-10-25", at("2026-10-25T22:59"), true),
        ("seen:>2026-10-25", at("2026-10-25T22:59"), false),
        ("seen:2026-10-26T09:00..2026-10-26T11:00", at("2026-10-26T08:00"), true),
        ("seen:2026-10-26T09:00..2026-10-26T11:00", at("2026-10-26T10:00"), false),
        ("support_ends:<7d", at("2020-01-14T00:00"), true),
        ("support_ends:<7d", at("2026-11-03T00:00"), false),
        ("support_ends:<=2026-12-31", at("2026-12-31T23:59"), true),
    ];
    let wrong = Vec::from_iter(
        cases
            .iter()
            .filter(|(term, cell, passes)| terms(term).unwrap()[0].accepts(cell) != *passes),
    );
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_mistake_has_its_position_and_its_remedy() {
    for (filter, position, words) in [
        ("zürich -clas:pump", 9, "the nearest is 'class'"),
        ("has:serail", 5, "the nearest is 'serial'"),
        ("category:it,medial", 13, "not one of medical"),
        ("model:\"Flux", 7, "not closed"),
        ("class: pump", 7, "missing"),
        ("vlan:19..10", 6, "ends before"),
        ("risk:inf", 6, "not a score"),
        ("ip:10.20.*", 4, "subnet"),
        ("seen:soon", 6, "not a time"),
        ("class=pump", 1, "a colon"),
        ("tag:a or tag:b", 7, "a comma OR"),
        ("!tag:a", 1, "'-' NOT"),
        ("mac:001b21*", 5, "octets"),
        ("tag:a OR tag:b", 7, "a comma OR"),
        (&"x".repeat(2_049), 1, "2048 bytes"),
        (&"x ".repeat(33), 65, "32 terms"),
        (&format!("tag:{}x", "x,".repeat(128)), 261, "128 values"),
    ] {
        let mistake = terms(filter).unwrap_err();
        assert!(
            mistake.position == position && mistake.message.contains(words),
            "{filter}: {mistake}"
        );
    }
}

#[test]
fn a_quoted_value_means_itself_and_an_address_is_a_word() {
    for value in ["a b", "a,b", "-a", ">3", "1..2", "*", "\"", "a\\", "\\\"", "a:b", "(a:b)", "OR"]
    {
        let all = terms(&format!("name:{0} {0}", quoted(value))).unwrap();
        assert!(all[0].accepts(&value.into()) && !all[0].accepts(&"4".into()), "{value}");
        assert!(matches!(&all[1].subject, Subject::Word(word) if word == value), "{value}");
    }
    assert!(terms("fe80::1 ac:de:48 00:1b").unwrap().iter().all(|term| term.path().is_none()));
}
