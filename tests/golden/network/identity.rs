//! One row for each physical device, whatever its addresses, ports and gateways. The expected results are model-labelled.

use serde_json::{Value, json};
use wardmesh_simulator::End;

use super::cluster::Cluster;
use super::field::events;
use super::traffic::{CLIENT, PCD_01, Traffic, dhcp};

const ENGINE: &str = "10.0.0.10";

fn analyze(name: &str) -> Cluster {
    Cluster::of(&events(name))
}

#[test]
fn a_replacement_takes_over_the_address() {
    let inventory = analyze("replaced-monitor").inventory();
    let mut monitors = inventory.all("class", "patient-monitor");
    monitors.sort_by_key(|row| row["last_seen"].to_string());
    let addresses = monitors.iter().map(|row| row["ips"].as_array().unwrap().len());
    assert_eq!(Vec::from_iter(addresses), [0, 1], "{inventory}");
    assert!(inventory.all("class", "device-gateway").is_empty(), "{inventory}");
}

#[test]
fn a_roaming_pump_is_one() {
    let inventory = analyze("roaming-pump").inventory();
    assert!(!inventory.one("class", "infusion-pump")["ips"][0].is_null());
}

#[test]
fn bonded_ports_are_one_archive() {
    let cluster = analyze("bonded-archive");
    assert_eq!(cluster.inventory().one("class", "pacs")["macs"].as_array().unwrap().len(), 2);
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn different_eui_64s_are_different_devices() {
    let inventory = analyze("shared-serial").inventory();
    let counts = ["patient-monitor", "ventilator"].map(|class| inventory.all("class", class).len());
    assert_eq!(counts, [3, 2], "{inventory}");
}

#[test]
fn an_archive_seen_one_way_is_no_modality() {
    let inventory = analyze("one-way-mirror").inventory();
    inventory.one("class", "pacs");
    assert!(inventory.all("class", "ct-scanner").is_empty(), "{inventory}");
}

#[test]
fn a_lease_and_a_slaac_address_are_one_device() {
    let inventory = analyze("dual-stack-routed").inventory();
    assert_eq!(inventory.one("class", "ultrasound")["ips"].as_array().unwrap().len(), 2);
}

#[test]
fn a_unit_that_reports_about_itself_is_its_host() {
    let events = Traffic::local("10.0.0.21", ENGINE).own_report(21, "Model 7").events();
    let inventory = Cluster::of(&events).inventory();
    inventory.assert_len(2);
    let pump = inventory.one("class", "infusion-pump");
    assert_eq!(
        (&pump["macs"], &pump["serial"]),
        (&json!(["00:1b:21:00:00:15"]), &json!("SN77021"))
    );
}

#[test]
fn a_unit_behind_a_gateway_joins_the_host_whose_mac_address_it_names() {
    let pump =
        |id: &str| format!("OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||{id}\r");
    let status = pump("P2^ICU")
        + "OBX|2|ST|69416^MDC_NCC_WIRELESS_MAC^MDC|1.0.0.1|00-1B-21-00-00-16||||||R\r\
           OBX|3|ST|0^MDC_NCC_WIRELESS_AP_MAC^MDC|1.0.0.2|00-1B-21-00-00-17||||||R\r";
    let hosts = ["10.0.0.21", "10.0.0.22", "10.0.0.23", CLIENT];
    let traffic = hosts
        .iter()
        .fold(Traffic::local(CLIENT, ENGINE), |traffic, ip| traffic.on_link(End::Client, ip));
    let traffic = traffic.oru(PCD_01, &pump("P1^^001B21FFFE000015^EUI-64")).oru(PCD_01, &status);
    let inventory = Cluster::of(&traffic.events()).inventory();
    inventory.assert_len(5);
    inventory.assert_class("10.0.0.21", "infusion-pump");
    inventory.assert_class("10.0.0.22", "infusion-pump");
    inventory.assert_class(CLIENT, "device-gateway");
    assert!(
        inventory.one("ips", "10.0.0.23")["class"].is_null(),
        "an access point is not the unit"
    );
}

#[test]
fn hosts_that_claim_one_unit_at_the_same_time_stay_apart() {
    let mut traffic = Traffic::local(CLIENT, ENGINE);
    for ip in ["10.5.0.21", "10.6.0.21"].repeat(4) {
        traffic = traffic.routed(End::Client, ip).own_report(21, "Model 7");
    }
    let inventory = Cluster::of(&traffic.events()).inventory();
    assert_ne!(inventory.one("ips", "10.5.0.21"), inventory.one("ips", "10.6.0.21"));
}

/// An ASTM E1381 transfer of a header and a result.
fn astm(sender: &str) -> Vec<u8> {
    let records = [
        format!("H|\\^&|||{sender}|||||||P|1"),
        "P|1||CANARY".into(),
        "R|1|^^^NA|140".into(),
        "L|1".into(),
    ];
    let frames = (1..).zip(records).map(|(number, record)| {
        let body = format!("{number}{record}\r\x03");
        format!("\x02{body}{:02X}\r\n", body.bytes().fold(0, u8::wrapping_add))
    });
    format!("\x05{}\x04", String::from_iter(frames)).into_bytes()
}

#[test]
fn instruments_on_the_ports_of_a_serial_server_are_separate() {
    let traffic = Traffic::local(ENGINE, CLIENT).tcp(4001, &[], &astm("XN-550^00-22^12345"));
    let traffic = traffic.tcp(4002, &[], &astm("ABL90 FLEX^Ward 4"));
    let inventory = Cluster::of(&traffic.events()).inventory();
    inventory.assert_class(CLIENT, "serial-server");
    assert_eq!(inventory.one("model", "XN-550")["vendor"], "Sysmex");
    assert_eq!(inventory.one("model", "ABL90 FLEX")["vendor"], "Radiometer");
    assert!(inventory.one("ips", CLIENT)["model"].is_null(), "{inventory}");
}

#[test]
fn a_merge_warns_and_a_split_undoes_it_exactly() {
    let traffic = Traffic::local("10.0.0.21", ENGINE).own_report(21, "Model 7");
    let traffic = traffic.on_link(End::Client, "10.0.0.22").own_report(22, "Model 9");
    let mut cluster = Cluster::of(&traffic.events());
    let before = cluster.inventory();
    let [one, other] =
        ["Model 7", "Model 9"].map(|model| before.one("model", model)["id"].as_str().unwrap());

    let (status, merged) = cluster.request_as(
        None,
        "POST devices/merge",
        &json!({"device": one, "parts": [other], "reason": "one pump"}),
    );
    assert_eq!(status, 200, "{merged}");
    assert!(merged.contains("the model differs: Model 7, Model 9"), "{merged}");
    cluster.offline.settle();
    cluster.inventory().assert_len(2);

    cluster.post(&format!("devices/{one}/split"), &json!({"reason": "two pumps"}));
    cluster.offline.settle();
    assert_eq!(cluster.inventory().0, before.0);
}

#[test]
fn every_device_has_one_readable_name() {
    let unit = "OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P7^^001221FFFE000007^EUI-64\r";
    let cluster = Cluster::of(&Traffic::local(CLIENT, ENGINE).oru(PCD_01, unit).events());
    let inventory = cluster.inventory();
    for (row, name) in
        [(inventory.one("class", "infusion-pump"), "P7"), (inventory.one("ips", ENGINE), ENGINE)]
    {
        assert_eq!(
            [&row["display_name"], &cluster.detail(row)["display_name"]],
            [&Value::from(name); 2]
        );
    }
}

/// A DNS query for `NAME.example` and its answer.
fn look_up(name: &str, address: [u8; 4]) -> [Vec<u8>; 2] {
    let question = [&[name.len() as u8], name.as_bytes(), b"\x07example\0\0\x01\0\x01"].concat();
    let answer = [&b"\xc0\x0c\0\x01\0\x01\0\0\x0e\x10\0\x04"[..], &address].concat();
    [
        [&b"\0\x07\x01\0\0\x01\0\0\0\0\0\0"[..], &question].concat(),
        [&b"\0\x07\x81\x80\0\x01\0\x01\0\0\0\0"[..], &question, &answer].concat(),
    ]
}

#[test]
fn a_host_that_dns_names_is_listed_by_that_name() {
    let [query, answer] = look_up("engine01", [10, 0, 0, 10]);
    let traffic = Traffic::local(CLIENT, "10.0.0.53").exchange(53, &query, &answer);
    let traffic = traffic.on_link(End::Server, ENGINE).own_report(9, "Model 7");
    let inventory = Cluster::of(&traffic.events()).inventory();
    assert!(
        inventory.one("ips", ENGINE)["display_name"].as_str().unwrap().starts_with("engine01"),
        "{inventory}"
    );
}

#[test]
fn a_given_name_wins_over_the_host_names_of_others() {
    let cluster = analyze("shared-serial");
    let rows = cluster.inventory().0;
    let named = rows.iter().find(|row| row["serial"].is_string()).unwrap();
    let other = rows.iter().find(|row| row["serial"] != named["serial"]).unwrap();
    let rename = json!({"name": named["serial"]});
    assert_eq!(
        cluster
            .request_as(None, &format!("PATCH devices/{}", other["id"].as_str().unwrap()), &rename)
            .0,
        200
    );
    assert_eq!(
        cluster.get(&format!("devices/{}", named["serial"].as_str().unwrap()))["id"],
        other["id"]
    );
}

#[test]
fn hosts_that_are_active_at_once_stay_apart_although_they_are_clones() {
    let image = super::modalities::store("6.1", ["Acme", "Echo 9", "A10001"]);
    let traffic = (0..24).fold(Traffic::new().routed(End::Server, ENGINE), |traffic, turn| {
        let ip = ["10.5.0.1", "10.6.0.1"][turn % 2];
        traffic
            .routed(End::Client, ip)
            .tcp(104, &image, &[])
            .after(std::time::Duration::from_mins(4))
    });
    let inventory = Cluster::of(&traffic.events()).inventory();
    assert_ne!(
        inventory.one("ips", "10.5.0.1")["id"],
        inventory.one("ips", "10.6.0.1")["id"],
        "{inventory}"
    );
}

#[test]
fn a_declined_lease_leaves_the_address_to_its_user() {
    let (laptop, address) = ([0xf8, 0xbc, 0x12, 0, 0, 7], [10, 0, 0, 9]);
    let image = super::modalities::store("6.1", ["Acme", "Echo 9", "A10001"]);
    let examine = |traffic: Traffic| {
        traffic.routed(End::Client, CLIENT).routed(End::Server, "10.9.0.4").tcp(104, &image, &[])
    };
    let wanted = [&[50, 4][..], &address].concat();
    let relay = examine(Traffic::new())
        .after(std::time::Duration::from_mins(5))
        .routed(End::Client, "10.0.0.1")
        .routed(End::Server, "10.9.0.3");
    let leased = relay.exchange(
        67,
        &dhcp([1, 3], laptop, [0; 4], &wanted),
        &dhcp([2, 5], laptop, address, &[51, 4, 0, 1, 0, 0]),
    );
    let inventory =
        Cluster::of(&examine(leased.udp(67, &dhcp([1, 4], laptop, [0; 4], &wanted))).events())
            .inventory();
    assert_eq!(inventory.one("serial", "A10001")["macs"], json!([]), "{inventory}");
    assert_eq!(inventory.one("macs", "f8:bc:12:00:00:07")["ips"], json!([]), "{inventory}");
}
