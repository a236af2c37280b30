//! Tests of the classifier, and the notation they share.

mod devices;
mod packs;
mod registrants;

use wardmesh_common::net::Transport;

use super::*;

/// Classifies a device written as `key=value` items separated by ` | `. `oui=`, `serves=PORT
/// PROTOCOL`, `uses-udp=PORT PROTOCOL`, `forwards=`, `equipment=` and stored evidence
/// (`source:field=`) fill the other inputs.
fn classify_with(knowledge: &Knowledge, device: &str) -> Classification {
    let (mut facts, mut services, mut stored) = (Vec::new(), Vec::new(), Vec::new());
    let mut input = Input::default();
    for (key, value) in device.split(" | ").map(|item| item.split_once('=').unwrap()) {
        match (key, key.split_once(':')) {
            ("oui", _) => input.oui_vendor = Some(value),
            ("forwards", _) => input.forwards = true,
            ("equipment", _) => input.equipment = true,
            ("serves", _) => {
                let mut words = value.split(' ');
                let (port, protocol) = (words.next().unwrap().parse().ok(), words.next());
                services.push(Service { transport: Transport::Tcp, port, protocol, serves: true });
            }
            ("uses-udp", _) => {
                let (port, protocol) = value.split_once(' ').unwrap();
                services.push(Service {
                    transport: Transport::Udp,
                    port: port.parse().ok(),
                    protocol: Some(protocol),
                    serves: false,
                });
            }
            (_, Some((source, field))) => {
                let weight = match source {
                    "people.said" => 1_000,
                    "people.inventory" => 970,
                    _ => 850,
                };
                stored.push(Stored { field, value, source, weight });
            }
            _ => facts.push(Fact { key, value }),
        }
    }
    let input = Input { services: &services, stored: &stored, ..input };
    let result = classify(knowledge, &Input { facts: &facts, ..input });
    facts.sort_by_key(|fact| std::cmp::Reverse(fact.key));
    assert_eq!(classify(knowledge, &Input { facts: &facts, ..input }), result, "key order");
    result
}

fn built_in(device: &str) -> Classification {
    classify_with(&Knowledge::built_in(), device)
}

/// `class/vendor/model/os/firmware/serial`, without trailing unknowns.
fn summary(result: &Classification) -> String {
    let Classification { class, vendor, model, os, firmware, serial, .. } = result;
    let values = [class, vendor, model, os, firmware, serial].map(|answer| {
        assert!(answer.iter().all(|one| !one.evidence.is_empty() && one.confidence <= 1_000));
        answer.as_ref().map_or("", |answer| &answer.value)
    });
    values.join("/").trim_end_matches('/').to_owned()
}

/// Checks lines of `DEVICE => SUMMARY`.
#[track_caller]
fn check_with(knowledge: &Knowledge, table: &str) {
    let wrong = table.trim().lines().filter_map(|line| {
        let (device, expected) = line.trim().split_once(" =>").unwrap();
        let found = summary(&classify_with(knowledge, device));
        (found != expected.trim()).then(|| format!("{}, but got {found}", line.trim()))
    });
    let wrong: Vec<_> = wrong.collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[track_caller]
fn check(table: &str) {
    check_with(&Knowledge::built_in(), table);
}
