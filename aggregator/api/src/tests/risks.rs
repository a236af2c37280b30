//! Risk scores, search, and the index that follows changes.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_common::event::{Event, Peer};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::testkit::{Dice, Feed, Fleet, from_ip, says};
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::testkit::{fleet_at, fleet_of_version};

use super::fake::{Answer, Client, Fake, fake};

/// The sites `north` and `south` behind an API with a device journal.
pub(super) struct Hospital {
    pub(super) client: Client,
    pub(super) node: Arc<Fake>,
    feeds: [Feed; 2],
}

pub(super) fn event(station: u64, seconds: u64, what: &[&str]) -> Event {
    from_ip(
        says(&format!("00:1b:21:00:ab:{station:02x}"), seconds, what),
        [10, 0, 0, station as u8],
    )
}

pub(super) async fn rows(client: &Client, path: &str) -> Vec<Value> {
    let (mut rows, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = client.fetch(&format!("/api/v1/{path}{cursor}")).await.json();
        rows.extend(page["data"].as_array().unwrap_or_else(|| panic!("{path}: {page}")).clone());
        let Some(next) = page["page"]["next"].as_str() else { return rows };
        cursor = format!("&cursor={next}");
    }
}

impl Hospital {
    fn of(fleet: Fleet) -> Self {
        let feeds = [fleet.feed(1), fleet.feed(2)];
        let (client, node) = Client::of(Fake {
            state: fleet.state.into(),
            device_journal: Some(DeviceJournal::default()),
            ..fake()
        });
        Self { client, node, feeds }
    }

    pub(super) fn new() -> Self {
        Self::of(fleet_at(&["north", "south"]))
    }

    pub(super) fn hear(&mut self, site: usize, event: Event) {
        let frame = self.feeds[site].batch(&[event]);
        self.node.apply(Action::Ingest(vec![self.feeds[site].submission(frame)]));
    }

    pub(super) async fn try_patch(&self, path: &str, body: Value) -> Answer {
        let request = Request::patch(format!("/api/v1/{path}")).header("if-match", "*");
        let request = request.header("content-type", "application/json");
        self.client.send(request.body(Body::from(body.to_string())).unwrap()).await
    }

    pub(super) async fn patch(&self, path: &str, body: Value) {
        let answer = self.try_patch(path, body).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    }

    pub(super) async fn import(&self, document: Value) {
        let answer = self.client.post("/api/v1/advisories/import", &document.to_string()).await;
        assert!(answer.status < 300, "{}", answer.text);
    }

    /// Checks the first device's score in its details, its reasons and the index.
    async fn scores(&self, expected: i64, reason: &str) {
        let risk = self.client.fetch("/api/v1/devices/10.0.0.1").await.json()["risk"].take();
        let points =
            risk["reasons"].as_array().unwrap().iter().map(|one| one["points"].as_i64().unwrap());
        assert_eq!((risk["score"].as_i64(), points.sum()), (Some(expected), expected), "{risk}");
        assert!(risk.to_string().contains(reason), "{risk}");
        assert_eq!(rows(&self.client, "devices/counts?ip=10.0.0.1").await[0]["max_risk"], expected);
    }
}

pub(super) fn advisory(number: u8, fixed: &str) -> Value {
    let range = json!({"category": "product_version_range", "name": format!("vers:generic/<{fixed}"),
        "product": {"name": "Acme Dripline", "product_id": "P"}});
    json!({
        "document": {"csaf_version": "2.0", "title": "Made up", "tracking": {"id": format!("A-{number}")}},
        "product_tree": {"branches": [{"category": "vendor", "name": "Acme",
            "branches": [{"category": "product_name", "name": "Dripline", "branches": [range]}]}]},
        "vulnerabilities": [{"cve": format!("CVE-2026-000{number}"), "product_status": {"known_affected": ["P"]},
            "scores": [{"products": ["P"], "cvss_v3": {"baseScore": 8.0}}],
            "remediations": [{"category": "vendor_fix", "details": format!("Update to version {fixed}"), "product_ids": ["P"]}]}],
    })
}

pub(super) fn pump(firmware: &str) -> Value {
    json!({"vendor": "Acme", "model": "Dripline", "class": "infusion-pump", "firmware": firmware, "criticality": "critical"})
}

/// The expected scores follow from the formula in docs/reference/risk.md.
#[tokio::test]
async fn each_factor_moves_the_score_as_documented() {
    let mut hospital = Hospital::new();
    hospital.hear(0, event(1, 5, &["dhcp.hostname=one"]));
    hospital.scores(0, "none").await;
    hospital.patch("devices/one", pump("9.0")).await;
    hospital.scores(5, "criticality").await;
    hospital.import(advisory(1, "12.3")).await;
    hospital.scores(39, "A-1 (affected, CVSS 8.0)").await;
    hospital.import(json!({"catalogVersion": "2026.01.05", "vulnerabilities": [{"cveID": "CVE-2026-0001"}]})).await;
    hospital.scores(73, "CVE-2026-0001 is known exploited").await;
    let exposure = format!(
        "exposures/{}",
        rows(&hospital.client, "exposures").await[0]["id"].as_str().unwrap()
    );
    hospital.patch(&exposure, json!({"state": "mitigated", "reason": "isolated"})).await;
    hospital.scores(19, r#""mitigations","points":-54"#).await;
    hospital.patch("devices/one", json!({"firmware": "12.3", "os": "Windows XP"})).await;
    hospital.scores(43, "end of life on 2014-04-08").await;
    hospital.hear(0, event(1, 6, &["telnet.banner=login"]));
    hospital.scores(60, "legacy Telnet").await;
    let peer = Some(Peer { mac: None, ip: Some([93, 184, 216, 34].into()), port: Some(104) });
    hospital.hear(0, Event { peer, ..event(1, 7, &["tls.sni=example.org"]) });
    hospital.scores(67, "contacts the internet").await;
    hospital
        .patch("risks/weights", json!({"services": 0, "internet": 0, "end_of_life": 100}))
        .await;
    hospital.scores(100, "critical").await;
    hospital.patch("risks/weights", json!({"end_of_life": null})).await;
    hospital.patch("devices/one", json!({"criticality": "low"})).await;
    hospital.scores(25, "labelled low").await;
    let scan = event(1, 8, &["signal.name=host-scan"]);
    hospital.hear(0, Event { kind: wardmesh_common::event::EventKind::Signal, ..scan });
    let finding = rows(&hospital.client, "findings?rule=host-scan").await.remove(0);
    hospital.scores(46, "open host-scan finding (high)").await;
    hospital.scores(46, r#""display_detail":"open “Host scan” finding (high)""#).await;
    let risk = rows(&hospital.client, "risks").await.remove(0);
    assert!(risk.to_string().contains(r#""display_title":"Investigate “Host scan” findings""#));
    hospital
        .patch(
            &format!("findings/{}", finding["id"].as_str().unwrap()),
            json!({"status": "resolved"}),
        )
        .await;
    hospital.scores(25, "Windows XP").await;
}

#[tokio::test]
async fn weights_are_validated_and_need_the_upgrade() {
    let hospital = Hospital::of(fleet_of_version(1, &["north", "south"]));
    for body in [json!({"internet": 101}), json!({"internet": 0.5}), json!({"intrenet": 1})] {
        assert!(matches!(hospital.try_patch("risks/weights", body).await.status, 400 | 422));
    }
    assert_eq!(hospital.try_patch("risks/weights", json!({"internet": 1})).await.status, 409);
    assert_eq!(hospital.client.fetch("/api/v1/risks/weights").await.json()["internet"], 30);
}

#[tokio::test]
async fn devices_are_searched_sorted_and_grouped_by_remedy() {
    let mut hospital = Hospital::new();
    for (station, firmware) in [(1, "9.2"), (2, "12.3"), (3, "10.1"), (4, "")] {
        hospital.hear(
            0,
            event(station, 9 - station, &[&format!("dhcp.hostname=Bed-{station}.icu.example")]),
        );
        hospital.patch(&format!("devices/bed-{station}"), pump(firmware)).await;
    }
    hospital
        .patch(
            "devices/001b.2100.ab03",
            json!({"name": "Süd 2", "asset_tag": "T-77", "serial": "SN8812"}),
        )
        .await;
    hospital.import(advisory(1, "12.3")).await;
    hospital.import(advisory(2, "9.5")).await;
    for (query, expected) in [
        ("q=ED-2", "2"),
        ("q=S%C3%9CD+2", "3"),
        ("q=881+ripl", "3"),
        ("q=t-77", "3"),
        ("q=0.0.4", "4"),
        ("q=AB-01", "1"),
        ("q=2100.ab02", "2"),
        ("q=.*", ""),
        ("hostname=bed-1&hostname=bed", "1"),
        ("subnet=10.0.0.2/31", "23"),
        ("firmware=unknown&model=DRIPLINE", "4"),
        ("risk=low", "2"),
        ("risk=39", "13"),
        ("sort=firmware", "1324"),
        ("sort=-firmware", "2314"),
        ("sort=risk", "1342"),
        ("sort=risk:asc", "2431"),
        ("sort=last_seen", "4321"),
        ("q=bed&at=2001-01-01T00:00:00Z", ""),
    ] {
        let sort = if query.contains("sort") { "" } else { "&sort=ip" };
        let found = rows(&hospital.client, &format!("devices?limit=1&{query}{sort}")).await;
        let stations: String =
            found.iter().map(|row| &row["ips"][0].as_str().unwrap()[7..]).collect();
        assert_eq!(stations, expected, "{query}");
    }
    for query in [
        "risk=101",
        "risk=9-3",
        "vlan=4096",
        "subnet=10.0.0.0/33",
        "sort=colour",
        &format!("q={:x<257}", ""),
    ] {
        hospital
            .client
            .fetch(&format!("/api/v1/devices?{query}"))
            .await
            .is_problem(400, "invalid-parameter");
    }
    let actions = rows(&hospital.client, "risks/actions").await;
    assert_eq!(actions[0]["action"], "Update Dripline to 12.3 on 3 infusion-pump devices");
    assert_eq!((actions.len(), &actions[0]["advisories"]), (1, &json!(["A-1", "A-2"])));
}

#[tokio::test]
async fn a_site_scoped_caller_gets_results_from_its_own_part_of_a_device() {
    let mut hospital = Hospital::new();
    hospital.hear(
        0,
        event(1, 5, &["dhcp.vendor_class=Hewlett-Packard JetDirect", "dhcp.hostname=secret"]),
    );
    hospital.hear(0, event(1, 6, &["telnet.banner=login"]));
    hospital.hear(1, event(1, 9_000, &["dhcp.vendor_class=MSFT 5.0"]));
    let south = hospital.client.granted("viewer", &json!({"sites": ["south"]})).await;
    for (path, expected) in [
        ("devices?class=printer", (1, 0)),
        ("devices?class=computer", (0, 1)),
        ("devices?q=secret", (1, 0)),
        ("risks?risk=1", (1, 0)),
        ("devices/counts?by=site", (1, 1)),
    ] {
        assert_eq!(
            (rows(&hospital.client, path).await.len(), rows(&south, path).await.len()),
            expected,
            "{path}"
        );
    }
    south.fetch("/api/v1/devices/resolve?name=secret").await.is_problem(404, "not-found");
    hospital.hear(1, event(2, 9_000, &["dhcp.hostname=secret"]));
    assert_eq!(south.fetch("/api/v1/devices/secret").await.json()["ips"][0], "10.0.0.2");
    assert!(
        hospital.client.fetch("/api/v1/devices/secret").await.text.contains("matches 2 devices")
    );
    let at_north = hospital.client.fetch("/api/v1/devices/resolve?name=secret&site=north").await;
    assert_eq!(at_north.json()["ip"], "10.0.0.1");
}

#[tokio::test]
async fn an_updated_index_equals_a_new_one() {
    let (mut hospital, mut dice) = (Hospital::new(), Dice::new(19));
    hospital.import(advisory(1, "3.0")).await;
    let mut merged = 0;
    for step in 0..60 {
        let (station, value) = (1 + dice.roll(8), dice.roll(6));
        let said = ["telnet.banner=login", "smb.dialect=1", &format!("dhcp.hostname=host-{value}")];
        let mut event = event(station, 10 + step, &[said[dice.roll(3) as usize]]);
        event.device.vlan = Some(1 + value as u16);
        hospital.hear(station as usize % 2, event);
        let (client, device) = (&hospital.client, format!("10.0.0.{station}"));
        match dice.roll(6) {
            0 => hospital.patch(&format!("devices/{device}"), pump(&format!("{value}.0"))).await,
            1 => {
                let body =
                    json!({"device": device, "parts": [format!("10.0.0.{value}")], "reason": "x"});
                merged += u32::from(
                    client.post("/api/v1/devices/merge", &body.to_string()).await.status == 200,
                );
            }
            2 => drop(
                client.post(&format!("/api/v1/devices/{device}/split"), r#"{"reason":"x"}"#).await,
            ),
            _ => {}
        }
        let new = Client::on(crate::http::router(hospital.node.clone()));
        for path in ["risks/actions", "devices/counts?by=hostname&by=vlan&by=firmware&by=mac"] {
            assert_eq!(rows(client, path).await, rows(&new, path).await, "step {step}: {path}");
        }
    }
    assert!(merged > 0);
}

#[tokio::test]
async fn a_facet_ignores_its_own_filter_but_not_the_scope() {
    let mut hospital = Hospital::new();
    for (station, site, firmware) in [(1, 0, "1.0"), (2, 0, "1.0"), (3, 0, "2.0"), (4, 1, "2.0")] {
        hospital.hear(site, event(station, 5, &["dhcp.hostname=pump"]));
        hospital.patch(&format!("devices/10.0.0.{station}"), pump(firmware)).await;
    }
    let path = "/api/v1/devices/facets?facet=firmware&facet=site&facet=owner&firmware=1.0";
    let counts = |answer: &Value, name: &str| -> Value {
        let values = answer["facets"][name]["values"].as_array().unwrap();
        values.iter().map(|one| json!([one["value"], one["count"]])).collect()
    };
    let all = hospital.client.fetch(path).await.json();
    assert_eq!((&all["total"], &all["new"]), (&json!(2), &json!(2)));
    assert_eq!(counts(&all, "firmware"), json!([["1.0", 2], ["2.0", 2]]));
    assert_eq!(counts(&all, "site"), json!([["north", 2]]));
    assert_eq!(counts(&all, "owner"), json!([[null, 2]]));
    let short = hospital.client.fetch(&format!("{path}&limit=1")).await.json();
    assert_eq!(short["facets"]["firmware"]["more"], 1);
    let south = hospital.client.granted("viewer", &json!({"sites": ["south"]})).await;
    let own = south.fetch(path).await.json();
    assert_eq!((counts(&own, "firmware"), counts(&own, "site")), (json!([["2.0", 1]]), json!([])));
}

#[tokio::test]
async fn finding_counts_agree_with_the_list_in_every_scope() {
    let mut hospital = Hospital::new();
    hospital.hear(0, event(1, 5, &["dhcp.hostname=one"]));
    hospital.hear(1, event(1, 9_000, &["dhcp.hostname=one"]));
    assert!(!rows(&hospital.client, "findings?site=north").await.is_empty());
    let south = hospital.client.granted("viewer", &json!({"sites": ["south"]})).await;
    for client in [&hospital.client, &south] {
        let counts = client.fetch("/api/v1/findings/counts").await.json();
        assert_eq!(counts["total"], rows(client, "findings?limit=9").await.len());
        let at_north = counts["by_site"]["north"].as_u64().unwrap_or_default();
        assert_eq!(at_north, rows(client, "findings?site=north").await.len() as u64);
    }
}

#[tokio::test]
async fn policies_are_filtered_by_device() {
    let mut hospital = Hospital::new();
    hospital.hear(0, event(1, 5, &["dhcp.hostname=one"]));
    hospital.hear(0, event(2, 5, &["dhcp.hostname=two"]));
    hospital.patch("devices/one", pump("1.0")).await;
    let policy =
        json!({"definition": {"class": "infusion-pump", "default": "allow", "entries": []}});
    let request = Request::put("/api/v1/policies/pumps").header("content-type", "application/json");
    let answer = hospital.client.send(request.body(policy.to_string().into()).unwrap()).await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    let south = hospital.client.granted("viewer", &json!({"sites": ["south"]})).await;
    for (name, expected) in [("one", 1), ("two", 0)] {
        let device = hospital.client.fetch(&format!("/api/v1/devices/{name}")).await.json();
        let path = format!("policies?device={}", device["id"].as_str().unwrap());
        assert_eq!(rows(&hospital.client, &path).await.len(), expected);
        assert!(rows(&south, &path).await.is_empty());
    }
}
