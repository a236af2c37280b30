//! An analyst's work with findings and hunts.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind, Peer};
use wardmesh_domain::state::testkit::*;
use wardmesh_inventory::testkit::{fleet_at, fleet_of_version};
use wardmesh_store::StoredEvent;

use super::fake::{Answer, Client, Fake, fake, store};
use super::risks::rows;

const SITES: [&str; 3] = ["north", "south", "west"];

/// An event of host `number` at the site with the number `place`.
fn host(place: u8, number: u8, what: &[&str]) -> Event {
    from_ip(
        says(&format!("00:14:22:00:{place:02x}:{number:02x}"), place.into(), what),
        [10, place, 0, number],
    )
}

fn signal(place: u8, number: u8, port: u16, what: &[&str]) -> Event {
    let mut event = Event { kind: EventKind::Signal, ..host(place, number, what) };
    event.service.as_mut().unwrap().port = Some(port);
    event
}

fn hospitals(version: u16, events: impl Fn(u8) -> Vec<Event>) -> Client {
    let (mut fleet, mut stored) = (fleet_of_version(version, &SITES), Vec::new());
    for (place, name) in (1..).zip(SITES) {
        let mut feed = fleet.feed(place);
        for event in events(place) {
            // Ids are ordered by the millisecond of their creation.
            fleet.now = at(86_400 + stored.len() as u64);
            fleet.hear(&mut feed, std::slice::from_ref(&event));
            let device = Some(fleet.device(&event.device.mac.unwrap().to_string()).id);
            let row = store(&fleet.state, fleet.state.applied(), place, 1, event);
            stored.push(StoredEvent { site: site(name), device, ..row });
        }
    }
    Client::of(Fake { state: fleet.state.into(), stored, ..fake() }).0
}

/// At each site a workstation scans port 445. The signal arrives before its name and its targets are known.
fn worm(place: u8) -> Vec<Event> {
    let (probed, reached) = (
        format!("signal.probed=10.{place}.0.20-10.{place}.0.200"),
        format!("signal.reached=10.{place}.0.20"),
    );
    let claim = |number| host(place, number, &[&format!("arp.ip=10.{place}.0.{number}")]);
    vec![
        signal(place, 9, 445, &["signal.name=host-scan", &probed, &reached]),
        host(place, 9, &[&format!("dhcp.hostname=ws-{place}")]),
        claim(20),
        claim(21),
        claim(250),
        signal(place, 21, 23, &["signal.name=legacy-protocol"]),
    ]
}

/// At each site one device contacts the same server.
fn beacons(place: u8) -> Vec<Event> {
    let peer = Some(Peer { mac: None, ip: Some([198, 51, 100, 7].into()), port: Some(443) });
    vec![Event { peer, ..host(place, 9, &["tls.sni=c2.evil.example"]) }]
}

async fn list(client: &Client, path: &str) -> Vec<Value> {
    let (mut all, mut cursor) = (Vec::new(), String::new());
    loop {
        let answer = client.fetch(&format!("/api/v1/{path}&limit=2{cursor}")).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
        let page = answer.json();
        all.extend(page["data"].as_array().unwrap().clone());
        let Some(next) = page["page"]["next"].as_str() else { return all };
        cursor = format!("&cursor={next}");
    }
}

fn column(rows: &[Value], member: &str) -> Value {
    rows.iter().map(|row| row[member].clone()).collect()
}

async fn patch(client: &Client, kind: &str, row: &Value, body: Value) -> Answer {
    let request = Request::patch(format!("/api/v1/{kind}/{}", row["id"].as_str().unwrap()));
    let request = request.header("content-type", "application/json").header("if-match", "*");
    client.send(request.body(Body::from(body.to_string())).unwrap()).await
}

async fn hunt(client: &Client, body: Value) -> Value {
    let started = client.post("/api/v1/hunts", &body.to_string()).await;
    assert_eq!(started.status, 202, "{}", started.text);
    loop {
        tokio::task::yield_now().await;
        let hunt = client.fetch(&format!("/api/v1/hunts/{}", started.json()["id"])).await.json();
        if hunt["state"] != "running" {
            return hunt;
        }
    }
}

#[tokio::test]
async fn a_hunt_reads_the_text_of_a_file() {
    let client = hospitals(2, worm);
    let done = hunt(&client, json!({"file": "indicator,note\nevil[.]example,bulletin 7\n"})).await;
    assert_eq!(done["indicators"], json!(["evil.example"]));
    client.post("/api/v1/hunts", r#"{"file": "<xml/>"}"#).await.is_problem(400, "invalid-body");
}

#[tokio::test]
async fn one_answer_names_the_source_the_port_and_the_medical_devices() {
    let client = hospitals(2, worm);
    let pump = &list(&client, "devices?ip=10.1.0.20").await[0];
    assert_eq!(
        patch(&client, "devices", pump, json!({"class": "infusion-pump"})).await.status,
        200
    );
    let scan = &list(&client, "findings?rule=host-scan&site=north").await[0];
    assert_eq!(
        scan["title"],
        "ws-1 (10.1.0.9, 00:14:22:00:01:09) at north scanned TCP port 445 on many hosts"
    );
    let reached =
        list(&client, &format!("findings/{}/devices?role=reached", scan["id"].as_str().unwrap()))
            .await;
    assert_eq!(column(&reached, "ip"), json!(["10.1.0.20", "10.1.0.21"]));
    assert_eq!(column(&reached, "answered"), json!([true, false]));

    let all = list(&client, "findings?sort=severity&since=-1h").await;
    assert_eq!(
        column(&all, "severity"),
        json!(["critical", "high", "high", "high", "low", "low", "low"])
    );
    assert_eq!(
        column(all[0]["named_devices"].as_array().unwrap(), "name"),
        json!(["ws-3", "ws-2", "ws-1"])
    );
    for finding in [scan, &all[0]] {
        assert_eq!((&finding["port"], &finding["techniques"]), (&json!(445), &json!(["T1046"])));
        assert_eq!(
            column(finding["medical_reached"].as_array().unwrap(), "device"),
            json!([pump["id"]])
        );
    }
    assert!(list(&client, "findings?since=2027-01-01T00:00:00Z").await.is_empty());
}

#[tokio::test]
async fn sources_are_triaged_alone_in_bulk_or_with_their_campaign() {
    let client = hospitals(2, |place| {
        [22, 445, 3389]
            .map(|port| signal(place, port as u8, port, &["signal.name=host-scan"]))
            .to_vec()
    });
    let north = async || list(&client, "findings?rule=host-scan&site=north").await;
    let scans = north().await;
    assert_eq!(column(&scans, "port"), json!([3389, 445, 22]));
    let bulk = async |ids| {
        client
            .post(
                "/api/v1/findings/triage",
                &json!({"ids": ids, "status": "ack", "note": "seen"}).to_string(),
            )
            .await
    };
    bulk(json!([scans[2]["id"], "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX"]))
        .await
        .is_problem(404, "not-found");
    assert_eq!(bulk(column(&scans[..2], "id")).await.json()["updated"], 2);
    let taken =
        patch(&client, "findings", &scans[0], json!({"status": "in_progress", "note": "mine"}))
            .await
            .json();
    assert_eq!(column(taken["notes"].as_array().unwrap(), "text"), json!(["seen", "mine"]));
    assert_eq!(column(&north().await, "status"), json!(["in_progress", "ack", "open"]));
    let campaign = &list(&client, "findings?rule=campaign").await[0];
    patch(&client, "findings", campaign, json!({"status": "resolved"})).await;
    assert_eq!(column(&north().await, "status"), json!(["in_progress", "resolved", "resolved"]));
}

#[tokio::test]
async fn a_lookup_raises_nothing_and_a_repeated_hunt_reopens_nothing() {
    let client = hospitals(2, beacons);
    let body = json!({"indicators": ["198.51.100.0/24", "evil[.]example", "192.0.2.0/24"], "lookup": true, "since": "2026-01-04T08:00:00Z"});
    let found = hunt(&client, body).await;
    assert_eq!((&found["met"], &found["hits"][0]["kind"]), (&json!(6), &json!("network")));
    assert_eq!(
        found["unsearched"][0],
        json!({"site": null, "cause": null, "from": "2026-01-04T08:00:00.000Z", "until": "2026-01-05T08:00:01.000Z"})
    );
    let outages = found["unsearched"].as_array().unwrap()[1..].iter();
    assert_eq!(Vec::from_iter(outages.map(|one| &one["site"])), ["north", "south", "west"]);
    assert!(list(&client, "findings?status=open").await.is_empty());

    let body = json!({"indicators": ["198.51.100.0/24"]});
    hunt(&client, body.clone()).await;
    let raised = list(&client, "findings?sort=severity").await;
    assert_eq!(
        raised[1]["title"],
        "Indicator 198.51.100.0/24 matched traffic of 3 devices at north, south, west"
    );
    patch(&client, "findings", &raised[0], json!({"status": "resolved"})).await;
    hunt(&client, body).await;
    assert!(list(&client, "findings?status=open").await.is_empty());
}

#[tokio::test]
async fn every_hit_of_a_long_list_raises_a_finding() {
    let client = hospitals(2, |place| {
        (1..=7).map(|n| host(place, n, &[&format!("dns.query=h{place}{n}.example")])).collect()
    });
    let indicator = |n| json!({"type": "indicator", "pattern": format!("[domain-name:value = 'h{n}.example']")});
    let found =
        hunt(&client, json!({"stix": {"objects": (0..2_500).map(indicator).collect::<Vec<_>>()}}))
            .await;
    assert_eq!(
        json!([found["indicator_count"], found["met"], found["truncated"]]),
        json!([2_500, 21, false])
    );
    assert_eq!(list(&client, "findings?rule=indicator-seen").await.len(), 21);
}

#[tokio::test]
async fn a_hunt_past_the_limit_of_hits_says_so() {
    let mut fleet = fleet_at(&SITES);
    let id = fleet.hunt("north", 16_385, true);
    let client = Client::of(Fake { state: fleet.state.into(), ..fake() }).0;
    let found = &list(&client, "hunts?consistency=leader").await[0];
    assert_eq!(json!([found["id"], found["met"], found["truncated"]]), json!([id, 16_384, true]));
}

#[tokio::test]
async fn a_site_analyst_sees_and_hunts_only_that_site() {
    let admin = hospitals(2, |place| [worm(place), beacons(place)].concat());
    let analyst = admin.granted("analyst", &json!({"sites": ["south"]})).await;
    let wide = hunt(&admin, json!({"indicators": ["evil.example"], "watch": true})).await;
    let own = hunt(&analyst, json!({"indicators": ["evil.example"], "watch": true})).await;
    assert_eq!(
        json!([own["sites"], own["met"], own["events"], own["state"]]),
        json!([["south"], 1, 7, "watching"])
    );
    assert_eq!(column(&list(&analyst, "hunts?consistency=leader").await, "id"), json!([own["id"]]));
    let stop =
        async |hunt: &Value| analyst.post(&format!("/api/v1/hunts/{}/stop", hunt["id"]), "").await;
    stop(&wide).await.is_problem(404, "not-found");
    assert_eq!(stop(&own).await.json()["state"], "done");
    analyst.fetch(&format!("/api/v1/hunts/{}", wide["id"])).await.is_problem(404, "not-found");
    analyst
        .post("/api/v1/hunts", r#"{"indicators":["a.example"],"sites":["north"]}"#)
        .await
        .is_problem(404, "not-found");

    let whole = &list(&admin, "findings?rule=indicator-seen").await[0];
    assert_eq!((&whole["sites"], &whole["count"]), (&json!(SITES), &json!(3)));
    patch(&admin, "findings", whole, json!({"note": "began at north", "assignee": "west team"}))
        .await;
    patch(&analyst, "findings", whole, json!({"status": "ack"})).await.is_problem(403, "forbidden");
    let parts = list(&analyst, "findings?sort=severity").await;
    assert_eq!(
        column(&parts, "rule"),
        json!(["campaign", "campaign", "indicator-seen", "host-scan", "legacy-protocol"])
    );
    let mut others = list(&admin, "devices?site=north&site=west").await;
    others.extend(list(&admin, "events?site=north&since=-7d").await);
    others.extend(list(&admin, "findings?site=west&rule=host-scan").await);
    for part in parts {
        assert_eq!(json!([part["count"], part["device_count"]]), json!([1, 1]), "{part}");
        let devices = list(
            &analyst,
            &format!("findings/{}/devices?consistency=leader", part["id"].as_str().unwrap()),
        )
        .await;
        let text = json!([part, devices]).to_string();
        let ids = others.iter().map(|row| row["id"].as_str().unwrap());
        for secret in ids.chain([
            "north",
            "west",
            "10.1.0",
            "10.3.0",
            "3 sites",
            "05T08:00:01",
            "05T08:00:03",
        ]) {
            assert!(!text.contains(secret), "{secret}: {text}");
        }
    }
}

#[tokio::test]
async fn summaries_of_a_large_campaign_give_the_same_answers() {
    let mut fleet = fleet_at(&["north", "north-2", "south"]);
    for place in 1..=3 {
        let mut feed = fleet.feed(place);
        let scans = (30..200).map(|number| signal(place, number, 445, &["signal.name=host-scan"]));
        fleet.hear(&mut feed, &Vec::from_iter(worm(place).into_iter().chain(scans)));
    }
    let reached = fleet.device("00:14:22:00:01:14").id;
    let (client, node) = Client::of(Fake { state: fleet.state.into(), ..fake() });
    node.apply(wardmesh_domain::state::command::Action::Tick);
    let north = client.granted("viewer", &json!({"sites": ["north"]})).await;
    let paths = [
        "findings?nested=true".to_owned(),
        "findings?q=WS-1".to_owned(),
        "findings?q=10.2.0.3".to_owned(),
        format!("findings?device={reached}"),
        format!("lists/findings?filter=device:{reached}"),
        "lists/findings?nested=true".to_owned(),
        "lists/findings?filter=rebooted".to_owned(),
    ];
    for round in 0..2 {
        let index = node.state.lock().applied();
        for (reader, parts) in [(&client, 513), (&north, 171)] {
            for path in &paths {
                assert_eq!(
                    rows(reader, &format!("{path}&max_age=1m&min_index={index}")).await,
                    rows(reader, path).await,
                    "{path}"
                );
            }
            assert_eq!(
                rows(reader, "findings?rule=campaign&q=host-scan&max_age=1m").await[0]["linked"]
                    .as_array()
                    .unwrap()
                    .len(),
                parts
            );
            let campaign = "findings?rule=campaign&q=host-scan&max_linked=2";
            let brief = &rows(reader, campaign).await[0];
            assert_eq!(brief["linked"].as_array().unwrap().len(), 2);
            assert_eq!(brief["linked_count"], parts);
        }
        assert_eq!(rows(&client, "findings?q=rebooted&max_age=1m").await.len(), round);
        let first = &rows(&client, "findings?q=ws-1&rule=host-scan").await[0];
        assert_eq!(
            patch(&client, "findings", first, json!({"note": "Rebooted"})).await.status,
            200
        );
    }
    assert!(node.rebuilt.lock().contains(&"findings"));
}
