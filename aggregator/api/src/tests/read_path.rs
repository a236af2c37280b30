//! The read path's promises: readers never delay a command, answers state their age, and feeds rebuild little.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::testkit::{Dice, flow, host, says, tenant};
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_domain::state::vulnerabilities::imports::{Part, PartImport};
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::testkit::fleet_at;
use wardmesh_store::rollups::{Query, Rollups};

use super::fake::{Client, Fake, fake};
use super::risks::{Hospital, advisory, event, pump, rows};
use crate::access::principal::Principal;
use crate::query::requester::Requester;
use crate::{Api, NodeApi};

/// Only a deadlock takes this long.
const DEADLINE: Duration = Duration::from_secs(60);

/// Two devices, of which the first is an affected pump.
async fn hospital() -> Hospital {
    let mut hospital = Hospital::new();
    (1..=2).for_each(|station| hospital.hear(0, event(station, 5, &["telnet.banner=login"])));
    hospital.hear(
        0,
        Event { kind: EventKind::Signal, ..event(1, 6, &["signal.name=legacy-protocol"]) },
    );
    hospital.import(advisory(1, "3.0")).await;
    hospital.patch("devices/10.0.0.1", pump("2.0")).await;
    hospital
}

async fn label_second_pump(hospital: &Hospital) -> u64 {
    let answer = hospital.try_patch("devices/10.0.0.2", pump("2.1")).await;
    answer.header("wardmesh-applied-index").parse().unwrap()
}

/// Applies a command from another thread, and fails if the caller's read keeps it waiting.
fn apply_meanwhile(node: &Arc<Fake>) {
    let ((applied, has_applied), node) = (mpsc::channel(), Arc::clone(node));
    std::thread::spawn(move || applied.send(node.apply(Action::Tick)));
    has_applied.recv_timeout(DEADLINE).unwrap();
}

/// Blocks rebuilds of a value until it is dropped.
struct Blocked<'a>(&'a Fake);

impl<'a> Blocked<'a> {
    fn new(node: &'a Fake, value: &'static str) -> Self {
        node.rebuilt.lock().clear();
        *node.blocked.lock() = Some(value);
        Self(node)
    }

    async fn is_reached(&self) {
        while !self.0.blocked.lock().is_some_and(|value| self.0.rebuilt.lock().contains(&value)) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

impl Drop for Blocked<'_> {
    fn drop(&mut self) {
        *self.0.blocked.lock() = None;
    }
}

#[tokio::test]
async fn a_command_applies_in_the_middle_of_a_findings_search() {
    let Hospital { node, .. } = hospital().await;
    let (api, principal) = (Api::new(Arc::clone(&node) as _), Principal::anyone());
    let view = api.pinned(&principal);
    let mut query = crate::query::lists::FindingQuery::default();
    query.containing("legacy");
    let before = view.applied();
    assert_eq!(view.select_findings(&query).inspect(|_| apply_meanwhile(&node)).count(), 1);
    assert_eq!((view.applied(), node.state.lock().applied()), (before, before + 1));
}

#[tokio::test]
async fn a_command_applies_in_the_middle_of_a_rollup_scan() {
    let (mut fleet, rollups, mut state) =
        (fleet_at(&["north"]), Rollups::default(), Default::default());
    rollups.record(&mut state, |state| {
        fleet.state.record_flows();
        fleet.hear(&mut fleet.feed(1), &[104, 443].map(|port| flow(host(1), host(2), port, 5, 9)));
        std::mem::swap(state, &mut fleet.state);
    });
    let node = Arc::new(Fake { state: state.into(), rollups: Some(rollups), ..fake() });
    let api = Api::new(Arc::clone(&node) as _);
    let count = move |rows: &mut usize, _: &_, _: &crate::query::view::View<'_>| {
        apply_meanwhile(&node);
        *rows += 1;
    };
    assert_eq!(
        api.fold_traffic(&Principal::anyone(), Query::all(tenant()), 0, count).await.unwrap().0,
        2
    );
}

#[tokio::test]
async fn a_command_applies_in_the_middle_of_an_index_build() {
    let hospital = hospital().await;
    let (api, caller) =
        (Api::new(Arc::clone(&hospital.node) as _), Requester::new(Principal::anyone()));
    // A slow query holds the index, so the next build stops between reading the state and writing its rows.
    let ((entered, has_entered), (release, is_released)) =
        (tokio::sync::oneshot::channel(), mpsc::channel());
    let slow =
        api.look_up(&caller, move |_| (entered.send(()), is_released.recv_timeout(DEADLINE)).1);
    let build = async {
        has_entered.await.unwrap();
        let rule = json!({"class": "infusion-pump", "owner": "Biomed"}).to_string();
        let request =
            Request::put("/api/v1/label-rules/pumps").header("content-type", "application/json");
        assert!(hospital.client.send(request.body(Body::from(rule)).unwrap()).await.status < 300);
        hospital.node.rebuilt.lock().clear();
        let meanwhile = async {
            while !hospital.node.rebuilt.lock().contains(&"inventory") {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            for _ in 0..20 {
                apply_meanwhile(&hospital.node);
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            release.send(()).unwrap();
        };
        tokio::join!(api.look_up(&caller, |_| ()), meanwhile).0
    };
    let (slow, build) = tokio::join!(slow, build);
    assert!(slow.unwrap().is_ok() && build.is_ok());
}

#[tokio::test]
async fn every_list_returns_its_callers_write_under_min_index() {
    let hospital = hospital().await;
    let description: Value = serde_json::from_str(crate::http::openapi::DOCUMENT).unwrap();
    let device =
        rows(&hospital.client, "devices?ip=10.0.0.2").await[0]["id"].as_str().unwrap().to_owned();
    let is_list = |item: &Value| {
        let schema = &item["get"]["responses"]["200"]["content"]["application/json"]["schema"];
        schema["$ref"].as_str().is_some_and(|name| name.contains("/List_"))
    };
    let lists = description["paths"].as_object().unwrap().iter().filter(|(_, item)| is_list(item));
    let lists = lists.map(|(path, _)| path.replace("/devices/{id}", &format!("/devices/{device}")));
    let lists: Vec<_> = lists.filter(|path| !path.contains('{')).collect();
    assert!(lists.len() > 45, "{lists:?}");
    for path in &lists {
        hospital.client.fetch(&format!("{path}?max_age=1h")).await;
    }
    let written = label_second_pump(&hospital).await;
    let fresh = Client::on(crate::http::router(Arc::clone(&hospital.node) as _));
    for path in &lists {
        let path = format!("{path}?max_age=1h&min_index={written}");
        let (answer, expected) =
            (hospital.client.fetch(&path).await.json(), fresh.fetch(&path).await.json());
        assert!(answer["meta"]["applied_index"].as_u64() >= Some(written), "{path}: {answer}");
        assert_eq!(answer["data"], expected["data"], "{path}");
    }
    assert_eq!(rows(&hospital.client, &format!("exposures?min_index={written}")).await.len(), 2);
}

#[tokio::test]
async fn with_a_build_blocked_max_age_answers_state_the_older_index() {
    let hospital = hospital().await;
    let (client, fetch) = (&hospital.client, async |path: &str| hospital.client.fetch(path).await);
    let before = fetch("/api/v1/exposures").await.json();
    let blocked = Blocked::new(&hospital.node, "catalogue");
    hospital.node.advance(5);
    hospital.import(advisory(2, "3.0")).await;
    let imported = hospital.node.state.lock().applied();

    let older = fetch("/api/v1/exposures?max_age=1m").await;
    let (header, older) = (older.header("wardmesh-applied-index").to_owned(), older.json());
    assert_eq!((&older["data"], &older["meta"]["updating"]), (&before["data"], &json!(true)));
    for member in ["applied_index", "as_of"] {
        assert_eq!(older["meta"][member], before["meta"][member]);
    }
    assert_eq!(header, before["meta"]["applied_index"].to_string());
    assert!(fetch("/console/devices").await.text.contains("An update is under way"));
    // A name needs no catalogue.
    assert_eq!(
        fetch("/api/v1/devices/10.0.0.1/history").await.json()["meta"]["applied_index"],
        imported
    );

    let path = format!("exposures?max_age=1m&min_index={imported}");
    let unblock = async move { blocked.is_reached().await };
    let (strict, current, ()) =
        tokio::join!(rows(client, &path), rows(client, "exposures?limit=9"), unblock);
    assert_eq!((strict.len(), current.len()), (2, 2));
    assert_eq!(fetch("/api/v1/exposures?max_age=1m").await.json()["meta"].get("updating"), None);
}

#[tokio::test]
async fn a_firewall_gets_its_feed_while_the_catalogue_or_the_inventory_is_rebuilt() {
    let hospital = hospital().await;
    let group = json!({"name": "pumps", "filter": "class=infusion-pump"}).to_string();
    let created = hospital.client.post("/api/v1/groups", &group).await;
    assert!(created.status < 300, "{}", created.text);
    let feed = async || hospital.client.fetch("/api/v1/groups/pumps/feed").await.text;
    let before = feed().await;
    assert!(before.contains("10.0.0.1"), "{before}");

    let blocked = Blocked::new(&hospital.node, "catalogue");
    hospital.import(advisory(2, "3.0")).await;
    assert_eq!(feed().await, before);
    drop(blocked);
    let blocked = Blocked::new(&hospital.node, "inventory");
    let request =
        Request::put("/api/v1/label-rules/none").header("content-type", "application/json");
    let rule = json!({"class": "printer", "owner": "IT"}).to_string();
    assert!(hospital.client.send(request.body(Body::from(rule)).unwrap()).await.status < 300);
    assert_eq!(feed().await, before);
    blocked.is_reached().await;
}

#[tokio::test]
async fn connections_with_max_age_do_not_wait_for_a_rebuild_of_the_inventory() {
    let (client, node) = Client::of(Fake { rollups: Some(Rollups::default()), ..fake() });
    rows(&client, "lists/devices?limit=9").await;
    let blocked = Blocked::new(&node, "inventory");
    let request =
        Request::put("/api/v1/label-rules/none").header("content-type", "application/json");
    let rule = json!({"class": "printer", "owner": "IT"}).to_string();
    assert!(client.send(request.body(Body::from(rule)).unwrap()).await.status < 300);
    let written = node.state.lock().applied();
    let path = "/api/v1/lists/connections?filter=client.class:printer&max_age=1h";
    let first = tokio::time::timeout(DEADLINE, client.fetch(path)).await.unwrap().json();
    assert_eq!(first["meta"]["updating"], true, "{first}");
    let reused = client.fetch(path).await.json();
    assert!(reused["meta"]["applied_index"].as_u64() < Some(written), "{reused}");
    blocked.is_reached().await;
    drop(blocked);
    // The cached sums are newer than the write, but the devices that they were filtered by are not.
    let list = client.fetch(&format!("{path}&min_index={written}")).await.json();
    assert_eq!(list["meta"]["applied_index"], written, "{list}");
}

#[tokio::test]
async fn whole_ids_select_the_same_devices_as_their_text() {
    let hospital = hospital().await;
    let ids = async |filter: &str| {
        let list = format!("lists/devices?columns=id&sort=id&filter={filter}");
        Vec::from_iter(rows(&hospital.client, &list).await.iter().map(|row| row["id"].clone()))
    };
    let all = ids("has:id").await;
    let [first, second] = [0, 1].map(|at| all[at].as_str().unwrap());
    assert_eq!(ids(&format!("id:{first}")).await, all[..1]);
    assert_eq!(ids(&format!("id:{}", first.to_lowercase())).await, all[..1]);
    assert_eq!(ids(&format!("-id:{first}")).await, all[1..]);
    assert_eq!(ids(&format!("id:{first},{second}")).await, all[..2]);
}

#[tokio::test]
async fn a_feed_rebuilds_only_what_it_changes_once_for_routes_and_tasks() {
    let hospital = hospital().await;
    let (node, api) = (&hospital.node, NodeApi::new(Arc::clone(&hospital.node) as _));
    let client = Client::on(api.routers().0);
    let rebuilt = async || {
        for path in ["exposures?limit=9", "risks?limit=9", "devices?q=pump"] {
            rows(&client, path).await;
        }
        api.catalogue(tenant()).await.unwrap();
        api.follow_up().await;
        api.record_risk().await;
        std::mem::take(&mut *node.rebuilt.lock())
    };
    let file = |name: &str| {
        let part = Part {
            feed: Feed::Nvd,
            name: name.into(),
            generation: 0,
            as_of: node.state.lock().at(),
        };
        node.apply(
            Intent::RecordFeedPart(PartImport { part, filtered_out: vec![(2026, 7)] })
                .into_action(tenant()),
        );
    };
    rebuilt().await;
    // The first file of a feed changes what is covered.
    file("2025");
    assert_eq!(rebuilt().await, ["coverage", "assessment", "survey"]);
    for name in ["2025", "2026", "modified"] {
        file(name);
        assert_eq!(rebuilt().await, [""; 0], "{name}");
    }
    hospital.import(advisory(2, "3.0")).await;
    assert_eq!(rebuilt().await, ["catalogue", "coverage", "assessment", "survey"]);
}

#[tokio::test]
async fn the_console_waits_for_the_visitors_own_write() {
    let hospital = hospital().await;
    let page = async |cookie: String| {
        let request = Request::get("/console/vulnerabilities").header("cookie", cookie);
        hospital.client.send(request.body(Body::empty()).unwrap()).await.text
    };
    let form = page(String::new()).await;
    let form = hospital.client.fetch("/console/admin/feeds").await.text + &form;
    let csrf = form.split_once("name=\"csrf\" value=\"").unwrap().1.split('"').next().unwrap();
    let body = format!(
        "--b\r\nContent-Disposition: form-data; name=\"csrf\"\r\n\r\n{csrf}\r\n\
         --b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.json\"\r\n\r\n{}\r\n--b--\r\n",
        advisory(2, "3.0")
    );
    let upload = Request::post("/console/admin/feeds/advisories")
        .header("content-type", "multipart/form-data; boundary=b");
    let imported = hospital.client.send(upload.body(Body::from(body)).unwrap()).await;
    let cookie = imported.header("set-cookie").split(';').next().unwrap().to_owned();
    let written = hospital.node.state.lock().applied();
    assert_eq!(cookie, format!("wardmesh_written={written}"), "{}", imported.text);

    // The cookie of a later write makes the page wait, while other visitors get the previous result.
    page(cookie).await;
    let blocked = Blocked::new(&hospital.node, "catalogue");
    hospital.import(advisory(3, "3.0")).await;
    let cookie = format!("wardmesh_written={}", hospital.node.state.lock().applied());
    let other = async move {
        let text = page(String::new()).await;
        drop(blocked);
        text
    };
    let (own, other) = tokio::join!(page(cookie), other);
    assert_eq!((own.contains("A-3"), other.contains("A-3")), (true, false));
}

#[tokio::test]
async fn the_reads_of_a_page_share_one_pin() {
    let Hospital { client, node, .. } = hospital().await;
    for path in ["/console", "/console/report", "/api/v1/figures"] {
        client.fetch(path).await;
        *node.pins.lock() = 0;
        assert_eq!(client.fetch(path).await.status, 200);
        assert_eq!(*node.pins.lock(), 1, "{path}");
    }
}

#[tokio::test]
async fn a_campaign_is_never_read_under_the_lock() {
    let fleet = fleet_at(&["a", "b", "c", "d"]);
    let mut feeds = [1, 2, 3, 4].map(|sensor| fleet.feed(sensor));
    let (client, node) = Client::of(Fake {
        state: fleet.state.into(),
        device_journal: Some(DeviceJournal::default()),
        ..fake()
    });
    let mut scan = |site: usize| {
        let scan = event(site as u64 + 1, 5, &["signal.name=host-scan"]);
        let frame = feeds[site].batch(&[Event { kind: EventKind::Signal, ..scan }]);
        node.apply(Action::Ingest(vec![feeds[site].submission(frame)]));
    };
    let pins = async |path: &str| {
        *node.pins.lock() = 0;
        client.fetch(&format!("/api/v1/{path}")).await;
        *node.pins.lock()
    };
    pins("devices").await;
    scan(0);
    assert_eq!(pins("devices").await, 0, "a small update needs no pin");
    (1..4).for_each(scan);
    assert_eq!(pins("devices").await, 1);
    let campaign = rows(&client, "findings?rule=campaign").await.remove(0);
    for path in ["", "/devices", "/stix"] {
        assert_ne!(pins(&format!("findings/{}{path}", campaign["id"].as_str().unwrap())).await, 0);
    }
}

#[tokio::test]
async fn matches_that_are_carried_over_equal_new_ones() {
    let (mut hospital, mut dice) = (Hospital::new(), Dice::new(48));
    for station in 1..=4 {
        let banner = format!("http.server=Apache/2.4.{}", station * 10);
        hospital.hear(0, event(station, 5, &[&banner]));
    }
    let mut seen = 0;
    for round in 0..40 {
        let id = format!("CVE-2026-{}", 1_000 + dice.roll(9));
        let file = match dice.roll(8) {
            0 => {
                json!({"catalogVersion": format!("2026.01.{round:02}"), "vulnerabilities": [{"cveID": id}]})
            }
            choice => json!({"format": "NVD_CVE", "vulnerabilities": [{"cve": {
                "id": id, "lastModified": format!("2026-01-01T00:{round:02}:00.000"),
                "vulnStatus": if choice == 1 { "Rejected" } else { "Analyzed" },
                "metrics": {"cvssMetricV31": [{"type": "Primary", "cvssData": {
                    "vectorString": "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H", "baseScore": 1 + dice.roll(9)}}]},
                "configurations": [{"nodes": [{"operator": "OR", "cpeMatch": [{"vulnerable": true,
                    "criteria": "cpe:2.3:a:apache:http_server:*:*:*:*:*:*:*:*",
                    "versionEndExcluding": format!("2.4.{}", dice.roll(50))}]}]}],
            }}]}),
        };
        hospital.import(file).await;
        let fresh = Client::on(crate::http::router(Arc::clone(&hospital.node) as _));
        for path in ["exposures?limit=99", "risks?limit=9", "risks/actions?limit=9"] {
            let carried = rows(&hospital.client, path).await;
            assert_eq!(carried, rows(&fresh, path).await, "round {round}: {path}");
            seen = seen.max(carried.len());
        }
    }
    assert!(seen > 10, "only {seen} exposures were compared");
}

#[tokio::test]
async fn a_rare_filter_pages_through_all_of_its_devices_in_order() {
    let mut fleet = fleet_at(&["north"]);
    let mut feed = fleet.feed(1);
    for block in 0..20 {
        let mac = |station| format!("00:1b:21:00:{block:02x}:{station:02x}");
        let name = |station| match (block % 9, station) {
            (0, 7 | 200) => "dhcp.vendor_class=JetDirect printer",
            _ => "dhcp.hostname=ward",
        };
        fleet.hear(&mut feed, &Vec::from_iter((0..250).map(|at| says(&mac(at), 5, &[name(at)]))));
    }
    let (client, _) = Client::of(Fake {
        state: fleet.state.into(),
        device_journal: Some(DeviceJournal::default()),
        ..fake()
    });
    let mut expected = rows(&client, "devices?limit=1000").await;
    expected.retain(|row| row["class"] == "printer");
    assert_eq!(expected.len(), 6);
    for limit in [1, 4, 100] {
        assert_eq!(rows(&client, &format!("devices?class=printer&limit={limit}")).await, expected);
    }
}

#[tokio::test]
async fn the_released_list_of_open_findings_agrees_with_a_pinned_view() {
    let mut hospital = Hospital::new();
    hospital.hear(0, Event { kind: EventKind::Signal, ..event(1, 6, &["signal.name=host-scan"]) });
    let node = hospital.node;
    let (api, principal) = (Api::new(Arc::clone(&node) as _), Principal::anyone());
    let pinned = api.pinned(&principal).open_findings_by_device();
    let state = node.state.lock();
    let open = state.open_findings_by_device(&tenant(), None);
    let rules = open.iter().map(|(id, all)| (pinned[id].len(), all.len(), &*all[0].rule));
    assert_eq!(Vec::from_iter(rules), [(1, 1, "host-scan")]);
    assert!(state.open_findings_by_device(&tenant(), Some(&["south".parse().unwrap()])).is_empty());
}

#[tokio::test]
async fn pages_of_exposures_equal_those_of_a_whole_read() {
    let mut hospital = Hospital::new();
    for station in 1..=9 {
        hospital.hear(0, event(station, 5, &["telnet.banner=login"]));
        hospital
            .patch(&format!("devices/10.0.0.{station}"), pump(&format!("{}.0", station % 3)))
            .await;
    }
    for (number, fixed) in [(1, "1.0"), (2, "3.0"), (3, "2.0")] {
        hospital.import(advisory(number, fixed)).await;
    }
    for sort in ["-priority,advisory", "severity", "-software"] {
        // A term about the ID needs every row.
        let path = format!("lists/exposures?sort={sort}&filter=-device:10.0.0.4");
        let whole = rows(&hospital.client, &format!("{path}+has:id")).await;
        assert!(whole.len() > 12, "{}", whole.len());
        for limit in [1, 3, 100] {
            assert_eq!(rows(&hospital.client, &format!("{path}&limit={limit}")).await, whole);
        }
        let first = hospital.client.fetch(&format!("/api/v1/{path}&limit=1")).await.json();
        assert_eq!(first["summary"]["total"], whole.len());
    }
}

#[tokio::test]
async fn sites_and_devices_select_among_equal_exposures() {
    let mut hospital = Hospital::new();
    for (station, site) in (1..).zip([0, 1, 0, 1, 0]) {
        hospital.hear(site, event(station, 5, &["telnet.banner=login"]));
        hospital.patch(&format!("devices/10.0.0.{station}"), pump("2.0")).await;
    }
    hospital.import(advisory(1, "3.0")).await;
    for (path, count) in [
        ("lists/exposures?site=north", 3),
        ("lists/exposures?filter=-site:north", 2),
        ("lists/exposures?filter=site:north+-device:10.0.0.3", 2),
        ("exposures?site=south", 2),
        ("exposures?site=north&site=south", 5),
        ("exposures?device=10.0.0.5&device=10.0.0.2&device=10.0.0.5", 2),
        ("exposures?device=10.0.0.5&device=10.0.0.2&site=south", 1),
    ] {
        assert_eq!(rows(&hospital.client, path).await.len(), count, "{path}");
    }
}

#[tokio::test]
async fn a_prepared_page_leaves_its_first_visitor_no_scan() {
    let node = Arc::new(Fake { rollups: Some(Rollups::default()), ..fake() });
    let api = Api::new(Arc::clone(&node) as _);
    let client = Client::on(crate::http::main_router(api.clone()));
    let pages = api.pages_to_prepare(1);
    assert!(pages.iter().any(|page| page.starts_with("/console/coverage?site=")), "{pages:?}");
    assert_eq!(api.pages_to_prepare(1_000), pages[..4], "a small site is read on demand");
    for page in pages {
        assert!(crate::http::visit(&api, page.clone()).await, "{page}");
        assert!(std::mem::take(&mut *node.rebuilt.lock()).contains(&"scan"), "{page}");
        assert_eq!(client.fetch(&page).await.status, 200);
        assert_eq!(*node.rebuilt.lock(), [""; 0], "{page}");
    }
}

#[tokio::test]
async fn all_scopes_share_one_scan_for_detection_coverage() {
    let state = fleet_at(&["north", "south"]).state.into();
    let (client, node) = Client::of(Fake { state, ..fake() });
    let north = client.granted("viewer", &json!({"sites": ["north"]})).await;
    let all = rows(&client, "detection/coverage").await;
    let at_north = Vec::from_iter(all.iter().filter(|row| row["site"] == "north").cloned());
    assert_eq!(2 * at_north.len(), all.len());
    assert_eq!(std::mem::take(&mut *node.rebuilt.lock()), ["scan"]);
    assert_eq!(rows(&north, "detection/coverage").await, at_north);
    assert_eq!(rows(&client, "detection/coverage?site=north").await, at_north);
    assert_eq!(*node.rebuilt.lock(), [""; 0]);
}

#[tokio::test]
async fn a_node_without_rollups_does_not_retry_its_pages() {
    let api = Api::new(Arc::new(Fake { rollups: None, ..fake() }));
    for page in api.pages_to_prepare(1) {
        assert!(crate::http::visit(&api, page.clone()).await, "{page}");
    }
}
