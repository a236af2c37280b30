//! Equipment lists as hospitals export them, from the request to the device's labels.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_domain::state::command::newest_version;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::assets::{ASSETS_MAX, Listed};
use wardmesh_domain::state::inventory::cmms::ListChange;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::v1::assets::Listing;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::testkit::{Fleet, from_ip, mac, says, tenant};
use wardmesh_inventory::cmms::join;
use wardmesh_inventory::testkit::{apply_and_classify, fleet_at, fleet_of_version};

use super::fake::{Answer, Client, Fake, fake};

pub(super) fn file(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../golden/imports/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

pub(super) async fn send(
    client: &Client,
    method: &str,
    path: &str,
    bytes: impl AsRef<[u8]>,
) -> Answer {
    let request = Request::builder().uri(format!("/api/v1/{path}")).method(method);
    client
        .send(
            request
                .header("content-type", "text/csv")
                .body(Body::from(bytes.as_ref().to_vec()))
                .unwrap(),
        )
        .await
}

fn station(number: u8) -> String {
    format!("00:1b:21:a0:00:0{number}")
}

/// Devices 1 to 3 are silent. Devices 4 and 5 report their serial numbers.
fn appear(fleet: &mut Fleet) {
    let maker = "hl7.manufacturer=Example Medical";
    let reports: [&[&str]; 5] =
        [&[], &[], &[], &[maker, "hl7.serial=0014021877"], &[maker, "hl7.serial=0014021878"]];
    let events =
        (1..).zip(reports).map(|(n, said)| from_ip(says(&station(n), 1, said), [10, 9, 0, n + 1]));
    fleet.hear(&mut fleet.feed(1), &events.collect::<Vec<_>>());
}

struct Hospital(Client, Arc<Fake>);

impl Hospital {
    fn empty() -> Self {
        Self::of(fleet_at(&["east", "west"]))
    }

    fn of(fleet: Fleet) -> Self {
        let (client, fake) = Client::of(Fake { state: fleet.state.into(), ..fake() });
        Self(client, fake)
    }

    fn seen() -> Self {
        let hospital = Self::empty();
        hospital.with(appear);
        hospital
    }

    fn with<T>(&self, work: impl FnOnce(&mut Fleet) -> T) -> T {
        let mut state = self.1.state.lock();
        let mut fleet =
            Fleet { step: apply_and_classify, now: state.at(), state: std::mem::take(&mut state) };
        let result = work(&mut fleet);
        *state = fleet.state;
        result
    }

    fn join(&self) -> usize {
        self.with(|fleet| {
            let actions = join::actions(|| &fleet.state);
            actions.iter().for_each(|action| drop(fleet.apply(action.clone())));
            actions.len()
        })
    }

    async fn import(&self, query: &str, bytes: impl AsRef<[u8]>) -> Answer {
        send(&self.0, "POST", &format!("devices/import?{query}"), bytes).await
    }

    fn label(&self, number: u8, field: Field) -> String {
        self.with(|fleet| {
            let mut evidence = fleet.device(&station(number)).evidence.iter();
            evidence
                .find(|one| one.field == field && one.source.is_given())
                .map(|one| one.value.to_string())
                .unwrap_or_default()
        })
    }
}

/// The tags of a reconciliation, read one page for each row.
async fn reconciled(client: &Client, query: &str) -> Vec<Value> {
    let (mut tags, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(next) = cursor {
        let page = client
            .fetch(&format!("/api/v1/devices/reconciliation?limit=1&{query}{next}"))
            .await
            .json();
        tags.extend(page["data"].as_array().unwrap().iter().map(|row| row["asset_tag"].clone()));
        cursor = page["page"]["next"].as_str().map(|next| format!("&cursor={next}"));
    }
    tags
}

/// A file, its matched and unmatched rows, words of the response, and labels of devices.
type Case = (&'static str, [usize; 2], &'static str, &'static [(u8, Field, &'static str)]);

#[rustfmt::skip]
const CASES: &[Case] = {
    use Field::*;
    &[
        ("plain.csv", [1, 0], "", &[(1, Name, "Pump 7"), (1, Location, "Ward 7")]),
        ("placeholder-serial.csv", [1, 1], "'N/A' ignored", &[(1, Model, "Evita V500"), (1, LifeSupport, "yes"), (1, Serial, "")]),
        ("same-serial-two-makers.csv", [1, 1], "", &[(1, Model, "HAMILTON-T1")]),
        ("servicenow.csv", [1, 0], "", &[(1, Vendor, "Philips"), (1, Model, "IntelliVue MX450"), (1, Software, "M.04.00")]),
        ("netbox.csv", [2, 0], "", &[(4, Name, "vent-4"), (4, Class, "ventilator"), (1, Model, "IntelliVue MX450")]),
        ("risk-class.csv", [1, 0], "'IIb' ignored", &[(4, Class, ""), (4, AssetTag, "CE-1004")]),
        ("repeated-tag.csv", [0, 3], "'LOANER' ignored: a placeholder", &[]),
        ("cmms-headings.csv", [1, 0], "", &[(1, AssetTag, "CE-1001"), (1, Serial, "14021001"), (1, Software, "9.19.1.2")]),
        ("title-rows.csv", [1, 0], "line 2: skipped", &[(1, AssetTag, "CE-1001")]),
        ("semicolons-comma-in-heading.csv", [1, 0], "Building, floor", &[(1, AssetTag, "CE-1001")]),
        ("workbook.xlsx", [1, 0], "", &[(1, AssetTag, "CE-1001")]),
        ("unicode-text.txt", [1, 0], "", &[(1, AssetTag, "CE-1001")]),
        ("cmms-values.csv", [3, 0], "'Unknown' ignored", &[(1, Criticality, "critical"), (2, LifeSupport, ""), (4, Criticality, "high")]),
        ("macs.csv", [3, 0], "", &[(2, AssetTag, "CE-1002")]),
        ("macs-usual.csv", [3, 0], "", &[(3, AssetTag, "CE-1003")]),
        ("spreadsheet-serials.csv", [2, 0], "'14021877' read as", &[(4, Serial, "0014021877"), (5, AssetTag, "CE-1005")]),
        ("snipe-it.csv", [1, 0], "", &[(1, Vendor, "BD"), (1, Model, "Alaris PC Unit")]),
        ("formula.csv", [1, 0], "", &[(1, Name, "Pump,=1+1")]),
    ]
};

#[tokio::test]
async fn every_export_is_read_right_and_a_second_import_changes_nothing() {
    for (name, [matched, unmatched], words, labels) in CASES {
        let hospital = Hospital::seen();
        let mut indexes = Vec::new();
        for _ in 0..2 {
            let answer = hospital.import("", file(name)).await;
            let counts =
                ["matched", "unmatched", "refused"].map(|member| answer.json()[member].clone());
            assert_eq!(counts, [*matched, *unmatched, 0], "{name}: {}", answer.text);
            assert!(answer.text.contains(words), "{name}: {}", answer.text);
            assert_eq!(hospital.join(), 0, "{name}");
            indexes.push(hospital.with(|fleet| fleet.state.applied()));
        }
        assert_eq!(indexes[0], indexes[1], "{name}");
        for (device, field, value) in *labels {
            assert_eq!(hospital.label(*device, *field), *value, "{name}");
        }
        assert_eq!(reconciled(&hospital.0, "kind=unseen").await.len(), *unmatched, "{name}");
    }
}

#[tokio::test]
async fn entries_join_devices_that_appear_later() {
    // That file finds one device by its IP address, which counts only during an import.
    for (name, [matched, _], _, labels) in CASES.iter().filter(|case| case.0 != "netbox.csv") {
        let hospital = Hospital::empty();
        hospital.import("", file(name)).await;
        hospital.with(appear);
        assert_eq!([hospital.join(), hospital.join()], [1.min(*matched), 0], "{name}");
        for (device, field, value) in *labels {
            assert_eq!(hospital.label(*device, *field), *value, "{name}");
        }
        assert_eq!(reconciled(&hospital.0, "kind=unlisted").await.len(), 5 - matched, "{name}");
        assert_eq!(hospital.import("", file(name)).await.json()["updated"], 0, "{name}");
    }
}

#[tokio::test]
async fn each_site_has_its_list_and_removals_are_announced() {
    let hospital = Hospital::seen();
    hospital.import("", file("first-hospital.csv")).await;
    for (query, left) in [("dry_run=true", "E-1001"), ("", "W-2001")] {
        let answer = hospital.import(query, file("second-hospital.csv")).await.json();
        assert_eq!(
            (&answer["removed"], &answer["removed_entries"]),
            (&json!(1), &json!(["E-1001"]))
        );
        assert_eq!(reconciled(&hospital.0, "kind=unseen").await, [left]);
    }
    assert_eq!(send(&hospital.0, "DELETE", "devices/lists/default", "").await.status, 204);
    hospital.import("site=east", format!("tag,mac\n1,{}\nE-2,", station(1))).await;
    hospital.import("site=west", "tag,model\n1,Scale").await;
    hospital.import("list=loans", "tag\nL-1").await;
    hospital.with(Fleet::restart);
    assert_eq!((hospital.join(), hospital.label(1, Field::Model)), (0, String::new()));
    assert_eq!(reconciled(&hospital.0, "kind=unseen").await, ["L-1", "E-2", "1"]);
    assert_eq!(reconciled(&hospital.0, "list=loans").await, ["L-1"]);
    assert_eq!(reconciled(&hospital.0, "site=west&q=SCAL").await, ["1"]);
    let west = hospital.0.granted("viewer", &json!({"sites": ["west"]})).await;
    assert_eq!(reconciled(&west, "").await, ["1"]);
    assert_eq!(
        west.fetch("/api/v1/devices/lists").await.json()["data"].as_array().unwrap().len(),
        1
    );
    hospital.import("site=north", "tag\n1").await.is_problem(404, "not-found");
}

#[tokio::test]
async fn a_tag_in_another_list_matches_only_the_same_equipment() {
    let hospital = Hospital::seen();
    hospital.import("list=biomed", format!("tag,mac,model\n1,{},Evita", station(1))).await;
    assert_eq!(hospital.import("list=kitchen", "tag,model\n1,Scale").await.json()["matched"], 0);
    hospital.import("list=service", "tag,firmware\n1,2.60").await;
    hospital.join();
    assert_eq!(
        [Field::Model, Field::Software].map(|field| hospital.label(1, field)),
        ["Evita", "2.60"]
    );
}

#[tokio::test]
async fn a_reused_tag_does_not_relabel_a_device_that_reports_another_serial() {
    let hospital = Hospital::seen();
    hospital.import("", "tag,serial,model\n1,0014021877,Aerolo").await;
    let reused = hospital.import("", "tag,serial,model\n1,BED77777,InTouch").await;
    assert!(reused.text.contains("left unmatched: its asset_tag leads to"), "{}", reused.text);
    hospital.join();
    assert_ne!(hospital.label(4, Field::Model), "InTouch");
}

#[tokio::test]
async fn several_columns_for_one_field_are_combined_or_named() {
    use Field::{Model, Software};
    for (headings, cells, field, value, remark) in [
        (
            "Software Version (target),Software Version (installed)",
            "12.3,9.19",
            Software,
            "9.19",
            "(target)' ignored",
        ),
        ("Firmware (WLAN card),Room", "17.2,4", Software, "", "(WLAN card)' ignored"),
        ("Firmware,Software Version", ",9.19", Software, "9.19", ""),
        ("Firmware,Software Version", "2.1,9.19", Software, "2.1", "'9.19' ignored"),
        ("Model Name,Model Number", "N/A,8015", Model, "8015", ""),
        ("Model Name,Model Number", "Infusion pump,8015", Model, "8015", ""),
        ("Model Name,Model Number", "MX450,866062", Model, "MX450", ""),
    ] {
        let hospital = Hospital::seen();
        // The second row fills every column.
        let file = format!("mac,{headings}\n{},{cells}\n{},1.0,1.0", station(1), station(2));
        let answer = hospital.import("", file).await;
        assert!(answer.text.contains(remark), "{}", answer.text);
        assert_eq!(hospital.label(1, field), value, "{headings}: {cells}");
    }
}

#[tokio::test]
async fn a_row_that_lacks_a_cell_is_named() {
    let answer = Hospital::seen().import("", "tag,make,model\nA,BD,8015\nB,8015\nC,BD,").await;
    let remark = "line 3: fewer cells than the header has: check that no value has shifted";
    assert_eq!(answer.json()["remarks"], serde_json::json!([remark]));
}

#[tokio::test]
async fn bad_files_lose_nothing() {
    let hospital = Hospital::seen();
    hospital.import("", "tag,model\nA,x\nB,y").await;
    let open = hospital.import("", file("open-quote.csv")).await;
    assert!(
        open.status == 400 && open.text.contains("line 2: a quote is not closed"),
        "{}",
        open.text
    );
    assert_eq!(hospital.import("", "tag,model\n").await.json()["removed"], 0);
    assert_eq!(hospital.import("", "tag,model\nA,x\nB,y,z").await.json()["refused"], 1);
    let one_too_many: String = (1..ASSETS_MAX).map(|tag| format!("\n{tag}")).collect();
    assert_eq!(hospital.import("list=full", format!("tag{one_too_many}")).await.status, 409);
    let outdated =
        ListChange { list: "default".into(), remove: vec!["A".into()], ..ListChange::default() };
    assert!(matches!(
        hospital.with(|fleet| fleet.decide(Intent::ChangeList(outdated))),
        Receipt::Refused(_)
    ));
    assert_eq!(reconciled(&hospital.0, "kind=unseen").await, ["A", "B"]);
}

#[tokio::test]
async fn a_device_has_one_row_and_labels_follow_a_corrected_address() {
    let hospital = Hospital::seen();
    let query = "column=asset_tag=Code&column=vendor=By";
    for (a, b, tags) in [
        (1, 1, ["A", "", ""]),
        (1, 2, ["A", "B", ""]),
        (2, 1, ["B", "A", ""]),
        (2, 3, ["", "A", "B"]),
    ] {
        let answer = hospital
            .import(query, format!("Code,mac,By\nA,{},Acme\nB,{},Acme", station(a), station(b)))
            .await;
        assert_eq!(answer.text.contains("which line 2 matches"), a == b, "{}", answer.text);
        assert_eq!([1, 2, 3].map(|device| hospital.label(device, Field::AssetTag)), tags);
        assert_eq!(hospital.label(a, Field::Vendor), "Acme");
    }
}

#[tokio::test]
async fn the_upgrade_keeps_the_latest_list() {
    let mut fleet = fleet_of_version(1, &["east", "west"]);
    let former = vec![Listed { asset_tag: "A".into(), ..Listed::default() }];
    let latest = (1..=3).map(|number| Listed {
        asset_tag: format!("CE-100{number}"),
        mac: Some(mac(&station(number))),
        ..Listed::default()
    });
    for (list, assets) in [(1, former), (2, latest.collect())] {
        fleet.decide(Intent::List(Listing { list, assets }));
    }
    let hospital = Hospital::of(fleet);
    assert_eq!(reconciled(&hospital.0, "").await, ["CE-1001", "CE-1002", "CE-1003"]);
    hospital.with(|fleet| {
        let before: Vec<_> = fleet.state.assets(&tenant()).into_iter().cloned().collect();
        fleet.decide(Intent::Upgrade(newest_version()));
        fleet.restart();
        assert!(fleet.state.assets(&tenant()).into_iter().eq(&before));
        appear(fleet);
    });
    hospital.join();
    assert_eq!(hospital.import("", file("macs-usual.csv")).await.json()["unchanged"], 3);
}

#[tokio::test]
async fn a_report_of_unknown_length_counts_only_if_it_arrives_whole() {
    let hospital = Hospital::empty();
    hospital.import("", "Asset Tag,IP\nCE-1,10.9.0.2\n").await;
    let upload = async |parts: Vec<std::io::Result<&'static str>>| {
        let request = Request::post("/api/v1/scans/import").header("content-type", "text/csv");
        let body = Body::from_stream(futures::stream::iter(parts));
        hospital.0.send(request.body(body).unwrap()).await
    };
    let rows = || vec![Ok("Plugin ID,Risk,Host\n7,Hi"), Ok(""), Ok("gh,10.9.0.2\n")];

    let mut cut_off = rows();
    cut_off.push(Err(std::io::ErrorKind::ConnectionReset.into()));
    upload(cut_off).await.is_problem(400, "invalid-body");
    assert_eq!(hospital.0.fetch("/api/v1/scans").await.json()["data"], json!([]));

    let answer = upload(rows()).await.json();
    assert_eq!([&answer["added"], &answer["results"]], [1, 1], "{answer}");
}

fn pumps(tags: std::ops::Range<u32>, location: &str) -> String {
    String::from("tag,location\n")
        + &String::from_iter(tags.map(|tag| format!("P-{tag},{location}\n")))
}

#[tokio::test]
async fn an_import_that_removes_over_a_tenth_stops_and_names_what_would_go() {
    let hospital = Hospital::empty();
    let entries = async || {
        hospital.0.fetch("/api/v1/devices/lists").await.json()["data"][0]["entries"].clone()
    };
    hospital.import("", pumps(10..40, "Ward")).await;
    let refusal = hospital.import("", pumps(50..53, "Ward")).await;
    refusal.is_problem(409, "refused");
    assert!(refusal.text.contains("lacks 30 of its 30 entries (P-10, P-11"), "{}", refusal.text);
    let preview = hospital.import("dry_run=true", pumps(50..53, "Ward")).await.json();
    assert_eq!((&preview["removed"], &preview["needs_allow_removals"]), (&json!(30), &json!(true)));
    hospital.import("", pumps(14..40, "Ward")).await.is_problem(409, "refused");
    hospital.import("", pumps(10..40, "")).await.is_problem(409, "refused");
    assert_eq!(entries().await, 30);
    assert_eq!(hospital.import("", pumps(13..40, "Ward")).await.json()["removed"], 3);
    hospital.import("allow_removals=true", pumps(50..53, "Ward")).await;
    assert_eq!(entries().await, 3);
}

#[tokio::test(start_paused = true)]
async fn a_list_whose_import_was_cut_off_is_incomplete_until_one_finishes() {
    let hospital = Hospital::empty();
    let is_marked = async || {
        let list = hospital.0.fetch("/api/v1/devices/lists").await.json()["data"][0].take();
        let has_fault = hospital.0.fetch("/api/v1/faults").await.text.contains("is incomplete");
        assert_eq!(list["incomplete"], has_fault);
        has_fault
    };
    hospital.import("", pumps(0..2_100, "Old")).await;
    for (proposals, location, is_cut) in [(1, "A", false), (2, "B", true), (4, "C", true)] {
        *hospital.1.proposals_left.lock() = Some(proposals);
        assert!(hospital.import("", pumps(0..2_100, location)).await.status >= 500);
        assert_eq!(is_marked().await, is_cut, "{proposals}");
        *hospital.1.proposals_left.lock() = None;
        assert_eq!(hospital.import("", pumps(0..2_100, location)).await.status, 200);
        assert!(!is_marked().await, "{proposals}");
    }
}
