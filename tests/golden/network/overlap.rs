//! Generated captures in which several sensors see the same hosts. The expected results are model-labelled.

use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind};

use super::cluster::Cluster;
use super::field::events;

const SINCE: &str = "since=2026-01-01T00:00:00Z";

/// The site of a capture such as `north-2`.
fn site(sensor: &str) -> &str {
    sensor.trim_end_matches("-2")
}

/// Enrols all sensors, lists some networks, and then gives each sensor its events in turn.
fn replay(sensors: &[(&str, Vec<Event>)], networks: &[Value]) -> Cluster {
    let mut cluster = Cluster::new();
    let ids = Vec::from_iter(sensors.iter().map(|(name, _)| cluster.add_sensor(site(name))));
    networks.iter().for_each(|network| cluster.post("networks", network));
    ids.into_iter().zip(sensors).for_each(|(id, (_, events))| cluster.ingest(id, events));
    cluster.offline.settle();
    cluster
}

fn captures<'a>(case: &str, sensors: &[&'a str]) -> Vec<(&'a str, Vec<Event>)> {
    sensors.iter().map(|sensor| (*sensor, events(&format!("{case}-{sensor}")))).collect()
}

/// The case with its sensors in every rotation.
fn in_each_order(case: &str, sensors: &[&str], networks: &[Value], check: impl Fn(&Cluster)) {
    let mut all = captures(case, sensors);
    for _ in sensors {
        println!("{case}, first {}", all[0].0);
        check(&replay(&all, networks));
        all.rotate_left(1);
    }
}

fn listed() -> [Value; 2] {
    [
        json!({"site": "centre", "prefix": "10.9.0.0/16", "shared": true}),
        json!({"site": "clinic", "prefix": "10.1.0.0/16"}),
    ]
}

fn sum(rows: &[Value], member: &str) -> u64 {
    rows.iter().map(|row| row[member].as_u64().unwrap()).sum()
}

/// The five devices of 10.1.1.0/24 are at `home` alone, and their 300 packets count once.
#[track_caller]
fn assert_five_devices(cluster: &Cluster, home: &str) {
    let inventory = cluster.inventory();
    let devices = Vec::from_iter(
        (10..15).map(|host| inventory.one("ips", &format!("10.1.1.{host}")).clone()),
    );
    let mut flows = Vec::new();
    for device in &devices {
        assert_eq!(device["sites"], json!([home]), "{inventory}");
        flows.extend(
            cluster.list(&format!("flows?{SINCE}&device={}", device["id"].as_str().unwrap())),
        );
    }
    assert_eq!(sum(&flows, "packets"), 300);
    assert!(flows.iter().all(|row| row["site"] == home));
    assert_eq!(sum(&Vec::from_iter(devices.iter().map(|row| cluster.detail(row))), "packets"), 300);
}

fn count_at(cluster: &Cluster, site: &str) -> u64 {
    let sites = cluster.list("sites");
    sites.iter().find(|one| one["id"] == site).unwrap()["devices"].as_u64().unwrap()
}

#[test]
fn silent_units_of_a_listed_network_are_at_its_site() {
    in_each_order("two-sites-silent-units", &["clinic", "centre"], &listed(), |cluster| {
        assert_five_devices(cluster, "clinic");
        cluster.assert_no_findings();
    });
}

#[test]
fn the_same_connections_show_that_monitors_are_the_same() {
    in_each_order("two-sites-one-flow", &["clinic", "centre"], &[], |cluster| {
        assert_five_devices(cluster, "clinic");
        let inventory = cluster.inventory();
        assert_eq!(inventory.all("class", "patient-monitor").len(), 5, "{inventory}");
        assert_eq!(inventory.one("ips", "10.9.0.25")["sites"], json!(["centre"]));
        for site in ["clinic", "centre"] {
            assert_eq!(
                count_at(cluster, site),
                inventory.all("sites", site).len() as u64,
                "{site}"
            );
        }
        let networks = cluster.list("networks");
        let shown = |one: &Value| {
            ["site", "prefix", "seen_at", "home_reason"].map(|name| one[name].clone())
        };
        assert_eq!(
            json!(Vec::from_iter(networks.iter().map(shown))),
            json!([
                ["centre", "10.9.0.0/24", ["clinic"], "connections"],
                ["clinic", "10.1.1.0/24", ["centre"], "connections"]
            ])
        );
        assert!(
            cluster
                .list("audit")
                .iter()
                .any(|entry| entry.to_string().contains("10.1.1.0/24 at centre: clinic"))
        );
    });
}

#[test]
fn a_scan_of_two_other_sites_is_one_finding_and_no_campaign() {
    for networks in [&listed()[..], &[]] {
        in_each_order(
            "three-sites-one-scan",
            &["clinic", "centre", "south"],
            networks,
            |cluster| {
                assert_eq!(cluster.alarms(), ["high host-scan clinic centre south 10.1.3.5"]);
                assert!(!cluster.findings().contains(&json!("campaign")));
            },
        );
    }
}

#[test]
fn a_scan_of_the_centre_is_one_finding_that_its_viewer_sees() {
    in_each_order("two-sites-one-scan", &["clinic", "centre"], &[], |cluster| {
        assert_eq!(cluster.alarms(), ["high host-scan clinic centre 10.1.3.5"]);
        let pc = cluster.inventory().one("ips", "10.1.3.5")["id"].as_str().unwrap().to_owned();
        for (site, owns) in [("centre", false), ("clinic", true)] {
            let (status, body) = cluster.get_at(site, "findings?status=open");
            let findings = body["data"].as_array().unwrap();
            assert_eq!((status, findings.len()), (200, 1), "{body}");
            assert_eq!(
                (&findings[0]["sites"], &findings[0]["read_only"]),
                (&json!([site]), &json!(!owns))
            );
            assert_eq!(findings[0]["source"]["ip"], "10.1.3.5");
            let text = body.to_string();
            assert_eq!((text.contains(&pc), text.contains("clinic")), (owns, owns), "{text}");
        }
    });
}

#[test]
fn a_poller_whose_answers_another_sensor_saw_is_no_scanner() {
    in_each_order("split-poller", &["north", "north-2"], &[], |cluster| {
        assert_eq!(cluster.alarms(), [""; 0]);
        let findings = cluster.list("findings?rule=host-scan");
        assert_eq!(Vec::from_iter(findings.iter().map(|one| &one["severity"])), ["low"]);
        assert_five_devices(cluster, "north");
    });
}

#[test]
fn a_poller_whose_targets_answer_no_sensor_is_a_scanner() {
    let mut sensors = captures("split-poller", &["north", "north-2"]);
    let is_poll =
        |event: &Event| event.kind == EventKind::Flow && event.peer.unwrap().port == Some(9_182);
    for (_, events) in &mut sensors {
        events.retain(|event| !is_poll(event) || event.count("packets") > Some(0));
        for event in events.iter_mut().filter(|event| is_poll(event)) {
            // Only the SYN is left.
            (event.counters[0].value, event.counters[1].value) = (1, 66);
            event.service.as_mut().unwrap().protocol = None;
        }
    }
    assert_eq!(replay(&sensors, &[]).alarms(), ["medium host-scan north 10.1.0.30"]);
}

#[test]
fn sensors_with_skewed_clocks_count_once() {
    let alone = replay(&captures("two-sensors-skewed", &["north"]), &[]).list("findings");
    in_each_order("two-sensors-skewed", &["north", "north-2"], &[], |cluster| {
        assert_five_devices(cluster, "north");
        assert_eq!(cluster.alarms(), ["high host-scan north 10.1.3.5"]);
        assert_eq!(cluster.list("findings")[0]["count"], alone[0]["count"]);
    });
}

/// The device that was at both sites.
fn moved(cluster: &Cluster) -> Value {
    let inventory = cluster.inventory();
    let both =
        inventory.all("sites", "north").into_iter().filter(|row| row["sites"] != json!(["north"]));
    let both = Vec::from_iter(both);
    assert_eq!(both.len(), 1, "{inventory}");
    assert_eq!(both[0]["sites"], json!(["south", "north"]));
    assert_eq!(count_at(cluster, "north"), inventory.all("sites", "north").len() as u64 - 1);
    assert_eq!(count_at(cluster, "north"), cluster.list("devices?site=north").len() as u64);
    assert_eq!(count_at(cluster, "south"), inventory.all("sites", "south").len() as u64);
    both[0].clone()
}

#[test]
fn a_moved_device_counts_where_it_is_now() {
    in_each_order("moved-device", &["north", "south"], &[], |cluster| {
        assert_eq!(cluster.detail(&moved(cluster))["presence"].as_array().unwrap().len(), 2);
    });
}

#[test]
fn an_address_that_another_host_holds_is_only_history() {
    in_each_order("moved-address-reused", &["north", "south"], &[], |cluster| {
        let monitor = moved(cluster);
        let history = cluster.detail(&monitor)["addresses"].as_array().unwrap().clone();
        assert_eq!((monitor["ips"].as_array().unwrap().len(), history.len()), (1, 2), "{monitor}");
        let former = history.iter().find(|one| one["ip"] != monitor["ips"][0]).unwrap();
        assert_ne!(
            cluster.inventory().one("ips", former["ip"].as_str().unwrap())["id"],
            monitor["id"]
        );
    });
}

#[test]
fn a_routed_scanner_with_a_serial_number_stays_one() {
    in_each_order("moved-scanner-routed", &["north", "south"], &[], |cluster| {
        assert_eq!(moved(cluster)["serial"], "SN70311");
        cluster.inventory().one("serial", "SN70311");
    });
}

#[test]
fn without_ttls_a_question_or_a_listing_decides() {
    let mut sensors = captures("two-sites-silent-units", &["clinic", "centre"]);
    sensors[1].1.retain(|event| event.kind == EventKind::Flow);
    sensors[1]
        .1
        .iter_mut()
        .for_each(|event| (event.device.mac, event.peer.as_mut().unwrap().mac) = (None, None));
    let cluster = replay(&sensors, &[]);
    assert_eq!(cluster.inventory().all("ips", "10.1.1.10").len(), 2);
    let questions = cluster.list("questions?kind=home");
    assert_eq!(questions.len(), 2);
    for question in questions {
        let (mut body, prefix) =
            (question["write"]["body"].clone(), &question["subjects"][0]["key"]);
        (body["site"], body["prefix"]) =
            (json!(if prefix == "10.1.1.0/24" { "clinic" } else { "centre" }), prefix.clone());
        cluster.post("networks", &body);
    }
    let listed = replay(&sensors, &listed());
    for cluster in [cluster, listed] {
        assert_five_devices(&cluster, "clinic");
        assert_eq!(cluster.list("questions?kind=home").len(), 0);
    }
}

#[test]
fn a_network_listed_at_a_site_without_sensors_belongs_there() {
    let mut cluster = Cluster::new();
    let centre = cluster.add_sensor("centre");
    cluster.post("sites", &json!({"site": "clinic", "title": "Clinic"}));
    cluster.post("networks", &listed()[1]);
    cluster.ingest(centre, &events("two-sites-one-scan-centre"));
    cluster.offline.settle();
    assert_five_devices(&cluster, "clinic");
    assert_eq!(cluster.alarms(), ["high host-scan clinic centre 10.1.3.5"]);
}

#[test]
fn decisions_about_copies_and_duplicates_pass_to_the_originals() {
    let mut cluster = Cluster::new();
    let sensors = ["clinic", "centre"].map(|site| (site, cluster.add_sensor(site)));
    for (site, sensor) in sensors {
        cluster.ingest(sensor, &events(&format!("two-sites-one-scan-{site}")));
    }
    let at_centre = |path: &str| cluster.list(path)[0]["id"].as_str().unwrap().to_owned();
    let [labelled, plain] =
        ["10.1.1.10", "10.1.1.11"].map(|ip| at_centre(&format!("devices?site=centre&ip={ip}")));
    let duplicate = at_centre("findings?site=centre");
    for (line, body) in [
        (
            format!("PATCH devices/{labelled}"),
            json!({"name": "Bed 4", "reason": "Walked the ward"}),
        ),
        (
            format!("PATCH findings/{duplicate}"),
            json!({"assignee": "soc", "note": "Called the clinic"}),
        ),
    ] {
        let (status, answer) = cluster.request_as(None, &line, &body);
        assert_eq!(status, 200, "{line}: {answer}");
    }
    cluster.post("work-items", &json!({"devices": [plain], "title": "Check", "owner": "biomed"}));
    let changes = cluster.offline.state().last_change();
    cluster.offline.learn_homes().unwrap();
    {
        use wardmesh_domain::state::detection::changes::Changed;
        let state = cluster.offline.state();
        assert!(
            !state.changes_after(changes).any(|one| matches!(one.subject, Changed::Finding(_)))
        );
    }
    cluster.offline.settle();
    assert_five_devices(&cluster, "clinic");
    let inventory = cluster.inventory();
    assert_eq!(inventory.one("ips", "10.1.1.10")["name"], "Bed 4");
    assert_eq!(
        cluster.get(&format!("devices/{plain}"))["id"],
        inventory.one("ips", "10.1.1.11")["id"]
    );
    cluster.follow_up();
    let units = cluster.list("work-items/1/units");
    let open = units.iter().filter(|unit| unit["state"] == "open").map(|unit| &unit["device"]);
    assert_eq!(Vec::from_iter(open), [&inventory.one("ips", "10.1.1.11")["id"]], "{units:?}");
    let (kept, duplicate) =
        (&cluster.list("findings?status=open")[0], cluster.get(&format!("findings/{duplicate}")));
    assert_eq!(
        (&kept["assignee"], &kept["notes"][0]["text"]),
        (&json!("soc"), &json!("Called the clinic"))
    );
    assert_eq!(
        (&duplicate["status"], &duplicate["linked"]),
        (&json!("resolved"), &json!([kept["id"]]))
    );
}
