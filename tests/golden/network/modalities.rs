//! A modality's class follows from the storage SOP classes that it proposes, and its identity from the objects that it stores.

use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_simulator::End;

use super::cluster::Cluster;
use super::traffic::{CLIENT, Traffic};

fn item(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind, 0], &(body.len() as u16).to_be_bytes(), body].concat()
}

/// An A-ASSOCIATE-RQ for storage classes, whose AE titles give no hint.
pub(super) fn request(classes: &[&str]) -> Vec<u8> {
    let titles = format!("{:16}{:16}", "STORE", "ROOM4");
    let mut body = [&[0, 1, 0, 0], titles.as_bytes(), &[0; 32]].concat();
    body.extend(item(0x10, b"1.2.840.10008.3.1.1.1"));
    for (id, class) in (1..).step_by(2).zip(classes) {
        let class = item(0x30, format!("1.2.840.10008.5.1.4.1.1.{class}").as_bytes());
        body.extend(item(
            0x20,
            &[vec![id, 0, 0, 0], class, item(0x40, b"1.2.840.10008.1.2")].concat(),
        ));
    }
    body.extend(item(0x50, &item(0x52, b"2.25.1")));
    [&[1, 0][..], &(body.len() as u32).to_be_bytes(), &body].concat()
}

#[track_caller]
fn assert_class(associations: &[&[&str]], class: &str) {
    let mut traffic = Traffic::local(CLIENT, "10.0.0.10");
    for classes in associations {
        traffic = traffic.tcp(104, &request(classes), &[]);
    }
    Cluster::of(&traffic.events()).inventory().assert_class(CLIENT, class);
}

#[test]
fn enhanced_and_specialised_storage_classes_name_their_modality() {
    assert_class(&[&["13.1.3"]], "mammography");
    assert_class(&[&["130"]], "pet-scanner");
    assert_class(&[&["12.1.1"]], "angiography");
    assert_class(&[&["77.1.6"]], "microscopy");
    assert_class(&[&["77.1.1.1"]], "endoscopy");
}

#[test]
fn a_pet_ct_has_one_class_in_any_order() {
    for [first, second] in [["2", "128"], ["128", "2"]] {
        assert_class(&[&[first, second]], "pet-scanner");
        assert_class(&[&[first], &[second]], "pet-scanner");
    }
}

/// An association that stores one object of a storage class, with its maker, model and serial number.
pub(super) fn store(class: &str, identity: [&str; 3]) -> Vec<u8> {
    store_values(class, &identity)
}

/// A fourth value is the software's version.
fn store_values(class: &str, values: &[&str]) -> Vec<u8> {
    let element = |tag: u32, value: &[u8]| {
        [&tag.rotate_left(16).to_le_bytes()[..], &(value.len() as u32).to_le_bytes(), value]
            .concat()
    };
    let fragment = |control: u8, part: &[u8]| {
        let length = |extra: u32| (part.len() as u32 + extra).to_be_bytes();
        [&[4, 0][..], &length(6), &length(2), &[1, control], part].concat()
    };
    let tags = [0x0008_0070, 0x0008_1090, 0x0018_1000, 0x0018_1020];
    let object: Vec<_> =
        tags.into_iter().zip(values).map(|(tag, value)| element(tag, value.as_bytes())).collect();

    [request(&[class]), fragment(3, &element(0x100, &[1, 0])), fragment(2, &object.concat())]
        .concat()
}

/// The events of a routed ultrasound that stores an object, some hours after the start.
fn stores(ip: &str, (model, serial): (&str, &str), hours: u64) -> Vec<Event> {
    sends(ip, &["Acme", model, serial], hours)
}

fn sends(ip: &str, values: &[&str], hours: u64) -> Vec<Event> {
    let stream = store_values("6.1", values);
    let traffic = Traffic::new().routed(End::Server, "10.0.0.10").routed(End::Client, ip);
    let mut events = traffic.tcp(104, &stream, &[]).events();
    events
        .iter_mut()
        .for_each(|event| event.observed_at = event.observed_at.plus(Duration::from_hours(hours)));
    events
}

#[test]
fn a_modality_is_one_device_at_successive_addresses() {
    let (own, other) = (("Echo 9", "A10001"), ("Echo 9", "A10002"));
    let mut events =
        [stores("10.5.0.1", own, 0), stores("10.6.0.1", own, 1), stores("10.7.0.1", other, 2)]
            .concat();
    let inventory = Cluster::of(&events).inventory();
    assert_eq!(
        inventory.one("serial", "A10001")["ips"],
        serde_json::json!(["10.6.0.1", "10.5.0.1"])
    );
    events.extend(stores("10.5.0.1", other, 3));
    assert_eq!(
        Cluster::of(&events).inventory().one("serial", "A10001")["ips"],
        serde_json::json!(["10.6.0.1"])
    );
}

#[test]
fn a_unit_has_the_version_of_its_predecessor_only_if_it_reports_it() {
    for version in [None, Some("2.31")] {
        let old = |hours| sends("10.5.0.1", &["Acme", "Echo 9", "A10001", "2.31"], hours);
        let values = Vec::from_iter(["Acme", "Echo 9", "B20002"].into_iter().chain(version));
        let new = |hours| sends("10.5.0.1", &values, hours);
        let events = [old(0), old(2), new(5), new(18), new(30)].concat();
        let inventory = Cluster::of(&events).inventory();
        assert_eq!(inventory.one("serial", "B20002")["firmware"].as_str(), version, "{inventory}");
    }
}

#[test]
fn a_replacement_loses_the_identity_of_its_predecessor() {
    let new = |hours| stores("10.5.0.1", ("Echo 10", "B20002"), hours);
    let events = [stores("10.5.0.1", ("Echo 9", "A10001"), 0), new(5), new(30)].concat();
    assert_eq!(Cluster::of(&events).inventory().one("serial", "B20002")["model"], "Echo 10");
}

#[test]
fn a_scanner_that_forwards_an_outside_study_stays_itself() {
    let all = super::field::events("scanner-sends-outside-study");
    let is_worklist =
        |event: &&Event| format!("{:?}", event.attributes).contains("1.2.840.10008.5.1.4.31");
    let without_worklist: Vec<_> =
        all.iter().filter(|event| !is_worklist(event)).cloned().collect();
    for events in [all, without_worklist] {
        let cluster = Cluster::of(&events);
        let inventory = cluster.inventory();
        let scanner = cluster.detail(inventory.one("class", "mr-scanner"));
        let first = |key| events.iter().find_map(|event| event.values(key).first()).unwrap();
        assert_eq!(
            [&scanner["model"], &scanner["serial"]],
            [first("dicom.model"), first("dicom.serial")]
        );
        assert!(
            scanner["conflicts"].as_array().unwrap().iter().any(|claim| claim["field"] == "model"),
            "{scanner}"
        );
    }
}

#[test]
fn a_computer_that_sends_only_other_makers_studies_takes_on_none() {
    let discs = [
        ("2", ["Acme", "Helix 64", "C1001"]),
        ("4", ["Borealis", "Magna 3", "M2002"]),
        ("1.1", ["Cirrus", "Plate 2", "X3003"]),
    ];
    let traffic = discs.into_iter().fold(
        Traffic::local(CLIENT, "10.0.0.10"),
        |traffic, (class, equipment)| {
            traffic.after(Duration::from_hours(5)).tcp(104, &store(class, equipment), &[])
        },
    );
    let inventory = Cluster::of(&traffic.events()).inventory();
    let computer = inventory.one("ips", CLIENT);
    assert!(computer["model"].is_null() && computer["serial"].is_null(), "{inventory}");
}

#[test]
fn a_day_of_studies_that_is_sent_again_counts_once() {
    let events = super::field::events("day-sent-again");
    let mut cluster = Cluster::at(
        events.iter().map(|event| event.observed_at).max().unwrap().plus(Duration::from_hours(1)),
    );
    cluster.replay("a", &events);
    let counts: Vec<_> = cluster
        .list("utilisation?by=class&days=7")
        .iter()
        .map(|fleet| fleet["examinations"].clone())
        .collect();
    assert_eq!(counts, [80], "{:?}", cluster.list("utilisation?by=class&days=7"));
}

#[test]
fn a_worklist_server_is_no_archive_although_toolkits_propose_their_whole_list() {
    let mut worklist = request(&["9"]);
    let at = worklist.windows(7).position(|part| part == b"4.1.1.9").unwrap();
    // A UID may be padded with zero bytes.
    worklist[at..at + 7].copy_from_slice(b"4.31\0\0\0");
    let classes: Vec<_> = (100..140).map(|number| number.to_string()).collect();
    let everything = request(&Vec::from_iter(classes.iter().map(String::as_str)));
    let mut traffic = Traffic::new().on_link(End::Server, "10.0.0.10");
    for (ip, mut association, title) in [("10.0.0.8", worklist, b'1'), (CLIENT, everything, b'2')] {
        association[30] = title;
        let context = item(0x21, &[&[1, 0, 0, 0][..], &item(0x40, b"1.2.840.10008.1.2")].concat());
        let body = [
            &association[6..74],
            &item(0x10, b"1.2.840.10008.3.1.1.1"),
            &context,
            &item(0x50, &item(0x52, b"2.25.2")),
        ]
        .concat();
        let accepted = [&[2, 0][..], &(body.len() as u32).to_be_bytes(), &body].concat();
        traffic = traffic.on_link(End::Client, ip).tcp(104, &association, &accepted);
    }
    Cluster::of(&traffic.events()).inventory().assert_class("10.0.0.10", "clinical-server");
}

#[test]
fn a_late_copy_of_an_acceptance_does_not_take_the_callers_next_proposal() {
    let associate = |traffic: Traffic, class: &str| {
        let mut acceptance = request(&[]);
        acceptance[0] = 2;
        traffic.tcp(104, &request(&[class]), &acceptance)
    };
    let first = || associate(Traffic::local(CLIENT, "10.0.0.10"), "2");
    let next = first().after(Duration::from_secs(1)).on_link(End::Server, "10.0.0.11");
    let mut cluster = Cluster::new();
    cluster.replay("a", &associate(next, "4").events());
    cluster.replay("a", &first().events());
    cluster.offline.settle();
    // With both kinds of image, it would be an archive.
    cluster.inventory().assert_class("10.0.0.10", "dicom-node");
}
