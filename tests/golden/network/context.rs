//! Attachments, and the hospital's own notes, tags, fields and rules.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Attribute, Event, EventKind};
use wardmesh_simulator::{Episode, Scenario, View};

use super::cluster::Cluster;
use super::hospital::Hospital;

fn hospital(episodes: &[Episode]) -> (Cluster, Scenario) {
    let scenario = Scenario::of_site("a", 1);
    let mut cluster = Cluster::at(scenario.start);
    let frames = scenario.view_with(View::MirroredTwice, episodes);
    Hospital::new(&mut cluster, scenario.clone(), View::MirroredTwice).live(
        &mut cluster,
        frames,
        scenario.start.plus(Duration::from_mins(10)),
    );
    cluster.offline.settle();
    (cluster, scenario)
}

fn names(cluster: &Cluster, filter: &str) -> String {
    let rows = cluster.list(&format!("devices?{filter}&sort=name"));
    rows.iter().map(|row| row["display_name"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

fn mac(scenario: &Scenario, name: &str) -> String {
    scenario.roster().iter().find(|device| device.name == name).unwrap().mac.to_string()
}

fn report(cluster: &mut Cluster, attributes: &[(&'static str, &str)]) {
    let attributes = attributes
        .iter()
        .map(|(key, value)| Attribute { key: (*key).into(), values: vec![(*value).to_owned()] })
        .collect();
    let (sensor, now) =
        (cluster.offline.sensor(&"a".parse().unwrap()).unwrap(), cluster.offline.state().at());
    cluster.ingest(
        sensor,
        &[Event { kind: EventKind::Observation, attributes, ..Event::health(now, Vec::new()) }],
    );
}

fn send(cluster: &Cluster, line: &str, body: Value) -> u16 {
    cluster.request_as(None, line, &body).0
}

#[test]
fn a_port_is_on_the_device_in_filters_and_in_findings_and_gives_its_location() {
    let (mut cluster, scenario) = hospital(&[Episode::Worm]);
    let [pump, pc] = ["pump-1", "pc-1"].map(|name| mac(&scenario, name));
    assert_eq!(names(&cluster, "switch=sw-icu"), "");
    cluster.upload(
        "networks/ports/import",
        &format!(
            "sw-icu#show mac address-table\n 101 {pump} DYNAMIC Gi1/0/7\n 103 {pc} DYNAMIC Gi1/0/9"
        ),
    );
    assert_eq!(
        [names(&cluster, "switch=sw-icu"), names(&cluster, "q=Gi1/0/7")],
        ["pc-1 pump-1", "pump-1"]
    );
    assert_eq!(names(&cluster, "port=GigabitEthernet1/0/7"), "pump-1");
    let scan = cluster.list("findings?rule=host-scan").remove(0);
    assert!(
        scan["source"]["attachment"]
            .as_str()
            .unwrap()
            .starts_with("sw-icu port Gi1/0/9 (at 2026-01-05"),
        "{scan}"
    );

    cluster.post("networks/switches", &json!({"name": "SW-ICU", "location": "ICU"}));
    assert_eq!(send(&cluster, "PATCH devices/pc-1", json!({"location": "Office"})), 200);
    assert_eq!(names(&cluster, "location=ICU"), "pump-1");

    cluster.offline.advance(scenario.start.plus(Duration::from_hours(2)));
    cluster.offline.settle();
    let roaming = [
        ("attachment.source", "radius"),
        ("attachment.macs", &pump),
        ("attachment.switch", "wlc"),
        ("attachment.access_point", "ap-7"),
        ("attachment.ssid", "MED"),
    ];
    report(&mut cluster, &roaming);
    let places: Vec<_> = cluster
        .list("devices/pump-1/attachments")
        .iter()
        .map(|place| place["summary"].clone())
        .collect();
    assert_eq!(places, ["access point ap-7, SSID MED", "sw-icu port Gi1/0/7"]);
    assert_eq!([names(&cluster, "location=ICU"), names(&cluster, "ssid=med")], ["", "pump-1"]);
}

#[test]
fn a_whole_table_ends_the_attachments_that_it_no_longer_lists() {
    let (mut cluster, scenario) = hospital(&[]);
    for name in ["pump-1", "pump-2"] {
        cluster.upload(
            "networks/ports/import",
            &format!("sw#show mac address-table\n 101 {} DYNAMIC Gi1/0/7", mac(&scenario, name)),
        );
        cluster.offline.settle();
    }
    assert_eq!(
        ["pump-1", "pump-2"]
            .map(|name| cluster.get(&format!("devices/{name}"))["attachment"]["ended"].clone()),
        [true, false]
    );
}

#[test]
fn a_polled_medical_device_is_a_high_finding_and_a_failed_poll_is_listed() {
    let (mut cluster, _) = hospital(&[]);
    report(&mut cluster, &[("poll.target", "10.20.0.2"), ("poll.name", "sw-1")]);
    report(&mut cluster, &[("poll.target", "10.20.0.2"), ("poll.fault", "no answer")]);
    assert_eq!(cluster.alarms(), [""; 0]);
    let switch = cluster.list("networks/switches").remove(0);
    assert_eq!([&switch["name"], &switch["fault"]], ["sw-1", "no answer"]);
    report(&mut cluster, &[("poll.target", "10.20.1.2")]);
    assert_eq!(cluster.alarms(), ["high medical-device-polled a 10.20.1.2"]);
}

#[test]
fn a_routers_arp_table_gives_a_routed_device_its_mac_address() {
    let events = super::field::events("routed-link");
    let mut cluster = Cluster::at(events.iter().map(|event| event.observed_at).max().unwrap());
    let sensor = cluster.replay("a", &events);
    let before = cluster.inventory().0.len();
    report(&mut cluster, &[("poll.neighbours", "10.31.6.20 00:12:21:00:00:07")]);
    let later = events.iter().map(|event| Event {
        observed_at: event.observed_at.plus(Duration::from_hours(1)),
        ..event.clone()
    });
    cluster.offline.advance(events[0].observed_at.plus(Duration::from_hours(3)));
    cluster.ingest(sensor, &later.collect::<Vec<_>>());
    cluster.offline.settle();
    let inventory = cluster.inventory();
    inventory.assert_len(before);
    assert_eq!(inventory.one("ips", "10.31.6.20")["macs"], json!(["00:12:21:00:00:07"]));
}

#[test]
fn tags_fields_and_notes_come_from_people_lists_and_rules_and_are_found() {
    let (cluster, scenario) = hospital(&[]);
    assert_eq!(send(&cluster, "PUT fields/Next%20PM", json!({"type": "date"})), 204);
    assert_eq!(send(&cluster, "PUT fields/cost_centre", json!({"type": "text"})), 204);
    assert_eq!(send(&cluster, "PUT fields/serial", json!({"type": "text"})), 400);
    let rule = json!({"subnet": "10.20.2.0/24", "owner": "Radiology", "tags": ["Imaging"], "fields": {"cost_centre": "4100"}});
    assert_eq!(send(&cluster, "PUT label-rules/radiology", rule), 204);
    assert_eq!(names(&cluster, "owner=Radiology"), "ct-1 mr-1 reading-1 us-portable-1");

    let list = format!(
        "Asset tag,MAC,Next PM,KST,Tags\nA1,{},2027-03-31,4711,leased; night\nA2,{},31/03/27,,",
        mac(&scenario, "ct-1"),
        mac(&scenario, "pump-1")
    );
    let imported = cluster.upload("devices/import?column=cost_centre=KST", &list);
    assert!(
        imported["annotated"] == 1
            && imported["rows"][1]["remarks"][0].as_str().unwrap().contains("not a date"),
        "{imported}"
    );
    assert_eq!(
        cluster.upload("devices/import?column=cost_centre=KST", &list)["annotated"],
        Value::Null
    );
    let scanner = cluster.get("devices/ct-1");
    assert_eq!(
        (&scanner["tags"], &scanner["fields"]),
        (
            &json!(["imaging", "leased", "night"]),
            &json!({"cost_centre": "4711", "next_pm": "2027-03-31"})
        )
    );

    assert_eq!(
        send(&cluster, "POST devices/pump-1/annotations", json!({"fields": {"next_pm": "soon"}})),
        400
    );
    cluster.post("devices/pump-1/annotations", &json!({"add_tags": ["leased"], "fields": {"next_pm": "2027-03-31"}, "note": "Battery replaced"}));
    for (filter, expected) in [
        ("tag=leased", "ct-1 pump-1"),
        ("field=next_pm=2027-03-31", "ct-1 pump-1"),
        ("q=battery", "pump-1"),
        ("q=4711", "ct-1"),
    ] {
        assert_eq!(names(&cluster, filter), expected, "{filter}");
    }
    cluster.post("devices/pump-1/annotations", &json!({"remove_note": cluster.get("devices/pump-1")["notes"][0]["id"], "remove_tags": ["leased"]}));
    assert_eq!(
        [
            send(&cluster, "DELETE fields/next_pm", json!({})),
            send(&cluster, "DELETE label-rules/radiology", json!({}))
        ],
        [204; 2]
    );
    assert_eq!(
        ["q=battery", "tag=leased", "q=next_pm", "owner=Radiology"]
            .map(|filter| names(&cluster, filter)),
        ["", "ct-1", "", ""]
    );
    assert!(!Value::from(cluster.list("audit")).to_string().contains("Battery"));
}
