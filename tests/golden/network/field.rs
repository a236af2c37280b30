//! Generated captures of ordinary hospital networks. The expected results are model-labelled.

use std::path::Path;

use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind};

use super::cluster::{Cluster, Sensor};

pub(super) fn events(name: &str) -> Vec<Event> {
    let plain = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("golden/field/{name}.pcap"));
    Sensor::Current.read(&if plain.exists() { plain } else { plain.with_extension("pcap.gz") })
}

/// The events of a capture of real programs.
pub(super) fn lab_events(name: &str) -> Vec<Event> {
    Sensor::Current
        .read(&Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("golden/lab/{name}.pcap.gz")))
}

fn analyze(name: &str) -> Cluster {
    Cluster::of(&events(name))
}

/// Ingests a capture as a live sensor sends it, where a signal overtakes no earlier events.
fn live(name: &str) -> Cluster {
    let mut cluster = Cluster::new();
    let sensor = cluster.add_sensor("a");
    let is_signal = |event: &Event| event.kind == EventKind::Signal;
    for run in events(name).chunk_by(|one, next| is_signal(one) == is_signal(next)) {
        cluster.ingest(sensor, run);
    }
    cluster.offline.settle();
    cluster
}

/// The classes of 10.31.1.20 to 10.31.8.20 in `routed-link`.
const ROUTED: [&str; 8] = [
    "ct-scanner",
    "mr-scanner",
    "ultrasound",
    "patient-monitor",
    "patient-monitor",
    "infusion-pump",
    "infusion-pump",
    "ventilator",
];

#[test]
fn devices_behind_a_router_are_separate_however_few() {
    let all = events("routed-link");
    let ip = |index: usize| format!("10.31.{}.20", index + 1);
    for count in 1..=ROUTED.len() {
        let absent: Vec<_> = (count..ROUTED.len()).map(|index| ip(index).parse().ok()).collect();
        let mut events = all.clone();
        events.retain(|event| {
            !absent.contains(&event.device.ip)
                && !absent.contains(&event.peer.and_then(|peer| peer.ip))
        });
        let inventory = Cluster::of(&events).inventory();
        // There are also two routers and two servers.
        inventory.assert_len(count + 4);
        for (index, class) in ROUTED[..count].iter().enumerate() {
            inventory.assert_class(&ip(index), class);
        }
        let router = inventory.one("macs", "00:1b:54:9f:85:01");
        assert_eq!(router["class"], "router");
        for row in [router, inventory.one("class", "ct-scanner")] {
            assert!(row["model"].is_null() && row["serial"].is_null(), "{row}");
        }
    }
}

#[test]
fn a_routed_device_seen_on_two_vlans_is_one() {
    let inventory = analyze("routed-two-vlans").inventory();
    assert_eq!(inventory.one("class", "ct-scanner"), inventory.one("ips", "10.31.1.20"));
}

#[test]
fn a_packet_mirrored_twice_counts_once() {
    let events = events("mirrored-twice");
    Cluster::of(&events).inventory().assert_len(8);
    let flows = events.iter().filter(|event| event.kind == EventKind::Flow);
    let packets = flows.flat_map(|flow| &flow.counters).filter(|one| one.key.ends_with("packets"));
    assert_eq!(packets.map(|counter| counter.value).sum::<u64>(), 168);
}

#[test]
fn traffic_belongs_to_the_holder_of_a_relayed_lease_at_that_time() {
    let (mut cluster, events) = (Cluster::new(), events("relayed-lease"));
    let sensor = cluster.replay("a", &events);
    cluster.offline.settle();
    let inventory = cluster.inventory();
    let ultrasound = inventory.one("class", "ultrasound");
    assert_eq!(ultrasound["macs"], json!(["00:1b:21:d9:23:04"]));
    assert_eq!(ultrasound["hostnames"], json!(["unit-0"]));
    let pc = inventory.one("macs", "00:1b:21:d9:23:05");
    assert!(inventory.all("ips", "10.50.1.40").iter().all(|row| [ultrasound, pc].contains(row)));
    for (port, holder) in [(104, ultrasound), (443, pc)] {
        let mut flows = events.iter().filter(|event| event.kind == EventKind::Flow);
        let flow = flows.find(|flow| flow.service.as_ref().unwrap().port == Some(port)).unwrap();
        assert_eq!(holder["id"], cluster.device_of(sensor, flow), "port {port}");
    }
}

#[test]
fn an_archive_that_sends_studies_is_the_one_pacs() {
    let cluster = analyze("archive-sends-studies");
    let inventory = cluster.inventory();
    for (class, ip) in
        [("pacs", "10.0.10.9"), ("ct-scanner", "10.0.10.40"), ("mr-scanner", "10.0.10.41")]
    {
        assert_eq!(inventory.one("class", class)["ips"], json!([ip]));
    }
    cluster.assert_no_findings();
}

#[test]
fn a_load_balancer_is_no_modality() {
    let cluster = analyze("balancer-before-archive");
    let inventory = cluster.inventory();
    inventory.assert_class("10.0.10.21", "load-balancer");
    inventory.assert_class("10.0.10.9", "pacs");
    let count = |class| inventory.all("class", class).len();
    assert_eq!(["ct-scanner", "mr-scanner", "ultrasound"].map(count), [2, 2, 3]);
    cluster.assert_no_findings();
}

#[test]
fn an_interface_engine_is_not_the_devices_it_forwards_for() {
    let inventory = analyze("engine-forwards").inventory();
    inventory.assert_len(5);
    for (class, ip, model) in [
        ("interface-engine", "10.0.10.21", Value::Null),
        ("patient-monitor", "10.0.10.40", json!("MON-100")),
        ("infusion-pump", "10.0.10.41", json!("PUMP-200")),
        ("ventilator", "10.0.10.42", json!("VENT-300")),
    ] {
        let row = inventory.one("class", class);
        assert_eq!((&row["ips"], &row["model"]), (&json!([ip]), &model));
    }
}

#[test]
fn a_public_address_that_sends_arp_is_inside() {
    let cluster = analyze("public-inside");
    cluster.inventory().one("ips", "131.99.4.10");
    cluster.assert_no_findings();
}

#[test]
fn a_link_local_address_is_shown_after_the_lease() {
    let cluster = analyze("link-local-beside");
    let inventory = cluster.inventory();
    let monitor = inventory.one("hostnames", "mon-0");
    for device in [monitor, &cluster.detail(monitor)] {
        assert_eq!(device["ips"], json!(["10.89.1.50", "169.254.20.9"]));
    }
}

#[test]
fn a_blocked_name_does_not_name_the_block_page() {
    let inventory = analyze("blocked-name").inventory();
    assert!(!inventory.one("ips", "10.87.0.80").to_string().contains("foreign"), "{inventory}");
}

#[test]
fn a_web_proxy_adds_no_internet_device_and_is_no_scanner() {
    let cluster = analyze("web-proxy");
    cluster.inventory().assert_len(2);
    cluster.assert_no_findings();
}

#[test]
fn devices_inside_tunnels_and_tags_are_classified() {
    for (name, class) in
        [("capwap", "infusion-pump"), ("vn-tag", "ct-scanner"), ("time-tag", "ct-scanner")]
    {
        analyze(name).inventory().assert_class("10.20.1.21", class);
    }
}

#[test]
fn hl7_with_a_byte_order_mark_or_in_utf16_names_the_monitor() {
    for name in ["hl7-bom", "hl7-utf16"] {
        let inventory = analyze(name).inventory();
        inventory.assert_class("10.20.1.21", "patient-monitor");
        assert_eq!(inventory.one("class", "patient-monitor")["model"], "MON-100", "{name}");
    }
}

#[test]
fn truncated_frames_name_the_sender_and_show_in_sensor_health() {
    let cluster = analyze("sliced-256");
    let id = cluster.inventory().one("ips", "10.20.1.21")["id"].clone();
    let evidence = cluster.list(&format!("devices/{}/evidence", id.as_str().unwrap()));
    let is_named =
        |one: &Value| one["source"] == "hl7.sending_application" && one["value"] == "MON-100";
    assert!(evidence.iter().any(is_named), "{evidence:?}");
    let health = &cluster.list("sensors")[0]["health"];
    assert!(health["dropped.capture.truncated"].as_u64() > Some(0), "{health}");
}

#[test]
fn the_name_of_a_phones_owner_is_not_kept() {
    let events = events("owner-in-host-name");
    let cluster = Cluster::of(&events);
    let phone = cluster.detail(cluster.inventory().one("ips", "10.99.0.57"));
    let kept = format!("{phone} {events:?}").to_ascii_lowercase();
    assert!(kept.contains("iphone") && !kept.contains("canary"), "{kept}");
}

#[test]
fn a_samba_host_is_no_windows() {
    let inventory = analyze("samba-hosts").inventory();
    assert!(inventory.0.len() > 3, "{inventory}");
    assert!(
        inventory.0.iter().all(|row| !row["os"].to_string().contains("Windows")),
        "{inventory}"
    );
}

#[test]
fn standby_routers_refresh_their_caches() {
    let cluster = live("standby-routers");
    assert_eq!(cluster.alarms(), [""; 0]);
    ["10.60.4.2", "10.60.4.3"].iter().for_each(|ip| cluster.inventory().assert_class(ip, "router"));
}

#[test]
fn an_address_that_is_handed_over_is_no_conflict() {
    assert_eq!(live("controller-announces").alarms(), [""; 0]);
}

#[test]
fn a_laptop_that_sends_for_its_second_interface_is_no_router() {
    let inventory = analyze("two-interfaces").inventory();
    assert_eq!(inventory.one("class", "router"), inventory.one("ips", "10.61.0.1"));
    assert_eq!(inventory.one("ips", "10.61.0.112"), inventory.one("ips", "10.61.0.110"));
}

#[test]
fn a_router_takes_back_the_address_from_which_it_answered_dhcp() {
    analyze("relay-before-arp").inventory().assert_class("10.62.0.254", "router");
}
