//! The pages of a TAXII collection, and the findings of its indicators.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Attribute, Event, EventKind, Peer};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_detection::hunts::{Scan, Subject, end_of};
use wardmesh_domain::correlate::Spell;
use wardmesh_domain::state::detection::hunts::{NewSearch, Options, SearchReport};
use wardmesh_domain::state::detection::indicator_hits::IndicatorHit;
use wardmesh_domain::state::intents::Intent;
use wardmesh_simulator::End;
use wardmesh_store::{EventPage, StoredEvent};

use super::cluster::{Cluster, NOW};
use super::stand_in::{StandIn, reply};
use super::traffic::Traffic;

const DATE: &str = "2026-01-01T00:00:00.123456Z";

fn page(number: u8, date: &str, mut envelope: Value) -> String {
    envelope["objects"] = json!([{"type": "indicator", "id": number.to_string(), "pattern": format!("[ipv4-addr:value = '192.0.2.{number}']")}]);
    reply(&format!("200 OK\r\nX-TAXII-Date-Added-Last: {date}"), envelope)
}

/// The preview of a collection with some pages, and the query of the last request.
fn preview(pages: &[String]) -> (String, String) {
    let server = StandIn::start((pages.to_vec(), String::new()), |(pages, asked), request| {
        *asked = request.target.replace("/api1/collections/c/objects/?", "").replace("%3A", ":");
        pages.remove(0)
    });
    let cluster = Cluster::new();
    cluster.post("connectors", &json!({"name": "isac", "type": "taxii", "url": format!("{}/api1/collections/c", server.url)}));
    let (_, answer) = cluster.request_as(None, "POST connectors/isac/test", &json!({}));
    (answer, server.state().1.clone())
}

#[test]
fn pages_are_followed_by_next_or_by_date_until_they_stand_still() {
    let more = page(1, DATE, json!({"more": true}));
    let with_next = |number| page(number, DATE, json!({"more": true, "next": "a b"}));
    let last = page(2, DATE, json!({}));
    let by_date = format!("limit=1000&added_after={DATE}");
    for (pages, words, query) in [
        (
            vec![with_next(1), with_next(3), last.clone()],
            "indicators added: 3",
            "limit=1000&next=a+b",
        ),
        (vec![more.clone(), last], "indicators added: 2", &by_date),
        (vec![more.clone(), more], "repeats a page", &by_date),
        (
            vec![page(1, "Thu Jan 01 2026", json!({"more": true})); 2],
            "repeats a page",
            "limit=1000",
        ),
        (vec![reply("200 OK", "{}")], "nothing to import", "limit=1000"),
        (
            vec![reply("200 OK", json!({"title": "A collection"}))],
            "no TAXII 2.1 envelope",
            "limit=1000",
        ),
    ] {
        let (answer, asked) = preview(&pages);
        assert!(answer.contains(words) && asked == query, "{words}: {asked}: {answer}");
    }
}

#[test]
fn a_widespread_indicator_is_one_finding_that_one_answer_hides() {
    for (matched, rules) in [(6, &["indicator-seen"][..]), (1, &["indicator-seen", "campaign"])] {
        let mut cluster = Cluster::new();
        let hits = [("a", 1), ("b", 2), ("c", 3)].map(|(site, subnet)| {
            let hosts = (1..=6).flat_map(|host| {
                Traffic::local(&format!("10.0.{subnet}.{host}"), &format!("10.0.{subnet}.99"))
                    .events()
            });
            cluster.replay(site, &Vec::from_iter(hosts));
            let devices = cluster.list(&format!("devices?site={site}&limit={matched}"));
            let at = Timestamp::from_parts(1_767_600_000, 0);
            IndicatorHit {
                indicator: "8.8.8.8".to_owned(),
                site: site.parse().unwrap(),
                count: 9,
                period: Spell { from: at, to: at, evidence: Default::default() },
                devices: devices
                    .iter()
                    .map(|one| one["id"].as_str().unwrap().parse().unwrap())
                    .collect(),
                has_more_devices: false,
            }
        });
        cluster.offline.apply(
            Intent::StartSearch(NewSearch {
                options: Options::default(),
                list: "8.8.8.8".to_owned(),
            })
            .into_action(TenantId::default_tenant()),
        );
        let hunt = cluster.list("hunts")[0]["id"].as_u64().unwrap();
        cluster.offline.apply(
            Intent::ReportSearch(SearchReport {
                hunt,
                hits: hits.into(),
                ..SearchReport::default()
            })
            .into_action(TenantId::default_tenant()),
        );
        assert_eq!(cluster.findings(), rules);
        let finding = &cluster.list("findings?rule=indicator-seen")[0];
        assert_eq!(finding["title"].to_string().contains("is it harmless?"), matched > 1);
        cluster.post("exceptions", &json!({"rule": "indicator-seen", "subject": finding["subject"], "reason": "Our resolver"}));
        assert_eq!(cluster.alarms(), [""; 0]);
    }
}

/// A TAXII collection with one page of objects, which a test can replace.
pub(super) fn follow(cluster: &Cluster, objects: Value) -> StandIn<Value> {
    let server = StandIn::start(objects, |objects, _| reply("200 OK", json!({"objects": objects})));
    let url = format!("{}/api1/collections/c", server.url);
    cluster.post("connectors", &json!({"name": "isac", "type": "taxii", "url": url}));
    cluster.sync_connectors();
    server
}

impl Cluster {
    /// Matches ingested events against the feed, as the leader does with its archive.
    pub(super) fn watch(&mut self, events: &[Event]) {
        let tenant = TenantId::default_tenant();
        let site: SiteId = "a".parse().unwrap();
        let sensor = self.offline.sensor(&site).unwrap();
        let state = self.offline.state();
        let search = state.searches(&tenant).remove(0);
        let list = state.indicators_of(&search).into_owned();
        let mut scans = [Scan::of_watch(search, &list).unwrap()];
        let through = end_of(state.applied());
        let stored = events.iter().map(|event| StoredEvent {
            reference: through,
            site: site.clone(),
            sensor,
            epoch: 1,
            lane: Lane::Bulk,
            seq: 1,
            received_at: state.at(),
            interface: "eth0".to_owned(),
            device: event
                .device
                .ip
                .and_then(|ip| state.holder_of(&tenant, &site, ip, event.observed_at)),
            event: event.clone(),
        });
        let page = EventPage { events: stored.collect(), next: None, history_from: 0 };
        let subject = |one: &StoredEvent| Subject::of(&state, &tenant, one);
        Scan::read(&mut scans, &page, (through, state.at()), subject);
        drop(state);
        self.offline.apply(Intent::ReportSearch(scans[0].take_report(false)).into_action(tenant));
    }

    /// The feed's finding after some hosts have called an address under a name.
    fn call_listed(&mut self, hosts: u8, address: &str, port: u16, name: &str) -> Option<Value> {
        let events = Vec::from_iter((1..=hosts).flat_map(|host| {
            let mut events = Traffic::local(&format!("10.20.1.{host}"), "10.20.1.99")
                .tcp(9_100, b"x", b"y")
                .events();
            let mut call = events.iter().find(|one| one.kind == EventKind::Flow).unwrap().clone();
            call.peer = Some(Peer { mac: None, ip: address.parse().ok(), port: Some(port) });
            call.service.as_mut().unwrap().port = Some(port);
            call.attributes
                .push(Attribute { key: "tls.sni".into(), values: vec![name.to_owned()] });
            events.push(call);
            events
        }));
        self.replay("a", &events);
        self.watch(&events);
        self.list("findings?rule=indicator-seen").pop()
    }
}

fn indicator(pattern: &str, mut further: Value) -> Value {
    further["type"] = "indicator".into();
    further["id"] = "indicator--1".into();
    further["pattern"] = pattern.into();
    further
}

#[test]
fn an_indicator_matches_only_as_widely_as_its_pattern_and_its_confidence_bounds_the_severity() {
    let url = "[url:value = 'https://files.example/x/a.ps1']";
    let shared = "[url:value = 'https://raw.githubusercontent.com/x/y/main/a.ps1']";
    let port =
        "[network-traffic:dst_ref.value = '198.18.7.1' AND network-traffic:dst_port = '8443']";
    let ports =
        "[network-traffic:dst_port IN (80, 8443) AND network-traffic:dst_ref.value = '198.18.7.1']";
    let with_file = "[file:name = 'rclone.exe' AND domain-name:value = 'files.example']";
    let either = "[file:name = 'rclone.exe' OR domain-name:value = 'files.example']";
    let address = "[ipv4-addr:value = '198.18.7.1']";
    for (pattern, further, (hosts, port, name), expected) in [
        (url, json!({}), (1, 443, "files.example"), "medium path"),
        (url, json!({}), (3, 443, "files.example"), "low path"),
        (url, json!({}), (1, 443, "pump-updates.files.example"), ""),
        (shared, json!({}), (1, 443, "raw.githubusercontent.com"), "low path"),
        ("[url:value = 'https://files.example/']", json!({}), (1, 443, "files.example"), "high"),
        (port, json!({}), (1, 443, ""), ""),
        (port, json!({}), (1, 8_443, ""), "high"),
        (ports, json!({}), (1, 8_443, ""), "high"),
        (with_file, json!({}), (1, 443, "files.example"), "medium file:name"),
        (either, json!({}), (1, 443, "a.files.example"), "high"),
        ("[hostname:value = 'c2.bad.example']", json!({}), (1, 443, "c2.bad.example"), "high"),
        (address, json!({"indicator_types": ["benign"]}), (1, 443, ""), ""),
        (address, json!({"confidence": 0}), (1, 443, ""), "low"),
        (
            address,
            json!({"confidence": 100, "extensions": {"opencti": {"score": 10}}}),
            (1, 443, ""),
            "low",
        ),
        (address, json!({"confidence": 50}), (1, 443, ""), "medium"),
        (address, json!({"confidence": 85}), (3, 443, ""), "high"),
        ("[ipv4-addr:value = '10.20.1.1']", json!({}), (1, 443, ""), ""),
        ("[ipv4-addr:value = '0.0.0.0/0']", json!({}), (1, 443, ""), ""),
    ] {
        let mut cluster = Cluster::new();
        let _feed = follow(&cluster, json!([indicator(pattern, further.clone())]));
        let found = cluster.call_listed(hosts, "198.18.7.1", port, name).unwrap_or_default();
        let words = [&found["severity"], &found["detail"]["not_compared"]]
            .map(|one| one.as_str().unwrap_or_default());
        assert_eq!(words.join(" ").trim(), expected, "{pattern} {further}: {port} {name}");
    }
}

#[test]
fn a_listed_address_that_only_tries_a_public_server_is_low() {
    for (bytes, expected) in [(900, "low"), (900_000, "high")] {
        let mut cluster = Cluster::new();
        let listed = indicator("[ipv4-addr:value = '198.18.7.1']", json!({"confidence": 90}));
        let _feed = follow(&cluster, json!([listed]));
        let request = b"GET / HTTP/1.1\r\nHost: hospital.example\r\n\r\n";
        let answer = b"HTTP/1.1 200 OK\r\nServer: nginx\r\nContent-Length: 0\r\n\r\n";
        let mut events =
            Traffic::local("198.18.7.1", "10.20.9.10").tcp(80, request, answer).events();
        events.retain(|one| one.service.as_ref().is_none_or(|service| service.port == Some(80)));
        let counters = events.iter_mut().flat_map(|one| &mut one.counters);
        counters.filter(|one| one.key == "bytes").for_each(|one| one.value = bytes);
        cluster.replay("a", &events);
        cluster.watch(&events);
        assert_eq!(cluster.list("findings?rule=indicator-seen")[0]["severity"], expected);
    }
}

#[test]
fn a_finding_names_its_feed_threat_and_marking_and_follows_the_latest_version() {
    let version = |day: u8, is_revoked: bool| {
        let further = json!({
            "name": "Loader\nserver", "confidence": 90, "modified": format!("2026-01-0{day}T00:00:00Z"), "revoked": is_revoked,
            "object_marking_refs": ["marking-definition--f88d31f6-486f-44da-b317-01333bde0b82"],
        });
        json!([indicator("[ipv4-addr:value = '198.18.7.1']", further), {"type": "indicator", "id": "2", "pattern": "[ipv4-addr:value = '10.20.1.7']"}])
    };
    let mut cluster = Cluster::new();
    let feed = follow(&cluster, version(1, false));
    let (_, preview) = cluster.request_as(None, "POST connectors/isac/test", &json!({}));
    assert!(preview.contains("10.20.1.7 (a private or reserved address)"), "{preview}");
    let found = cluster.call_listed(1, "198.18.7.1", 443, "").unwrap();
    let detail = json!({"kind": "address", "feed": "isac", "threat": "Loader server", "confidence": "90 of 100", "marking": "TLP:AMBER"});
    assert_eq!(found["detail"], detail);
    assert!(found["title"].to_string().contains("(Loader server)"), "{found}");

    *feed.state() = version(2, true);
    cluster.sync_connectors();
    let found = &cluster.list("findings?rule=indicator-seen")[0];
    assert!(found["title"].to_string().contains("its feed has withdrawn it"), "{found}");
    *feed.state() = version(3, false);
    cluster.sync_connectors();
    assert_eq!(cluster.call_listed(2, "198.18.7.1", 443, "").unwrap()["detail"], detail);
}

#[test]
fn the_preview_of_a_discovery_url_offers_its_readable_collections() {
    let server = StandIn::start((), |(), request| match request.target.as_str() {
        "/taxii2/" => {
            reply("200 OK", json!({"api_roots": ["/api1/", "http://127.0.0.1:9/other/"]}))
        }
        "/api1/collections/" => {
            let collections = [("c", true), ("d", false)]
                .map(|(id, can_read)| json!({"id": id, "title": "Health", "can_read": can_read}));
            reply("200 OK", json!({"collections": collections}))
        }
        _ => reply("404 Not Found", "{}"),
    });
    let cluster = Cluster::new();
    cluster.post(
        "connectors",
        &json!({"name": "isac", "type": "taxii", "url": format!("{}/taxii2/", server.url)}),
    );
    let (_, preview) = cluster.request_as(None, "POST connectors/isac/test", &json!({}));
    let preview: Value = serde_json::from_str(&preview).unwrap();
    assert_eq!(
        preview["collections"],
        json!([{"title": "Health", "url": format!("{}/api1/collections/c/", server.url)}])
    );
    cluster.sync_connectors();
    assert!(cluster.list("connectors")[0]["error"].to_string().contains("1 readable collection"));
}

#[test]
fn a_device_that_only_got_an_address_in_a_dns_answer_is_told_apart() {
    const QUESTION: &[u8] = b"\x01a\x07example\0\0\x01\0\x01";
    let query = [b"\0\x01\x01\0\0\x01\0\0\0\0\0\0", QUESTION].concat();
    let record = b"\xc0\x0c\0\x01\0\x01\0\0\0\x3c\0\x04\xc6\x33\x64\x32";
    let answer = [b"\0\x01\x81\x80\0\x01\0\x01\0\0\0\0", QUESTION, record].concat();
    let asks = |ip| Traffic::local(ip, "10.20.1.99").exchange(53, &query, &answer);
    let calls = asks("10.20.1.2").routed(End::Server, "198.51.100.50").tcp(8_443, b"x", b"y");
    let events = [asks("10.20.1.1").events(), calls.events()].concat();
    let mut cluster = Cluster::of(&events);
    let options =
        Options { watch_until: Some(NOW.plus(Duration::from_hours(1))), ..Options::default() };
    let new = NewSearch { options, list: "198.51.100.50".to_owned() };
    cluster.offline.apply(Intent::StartSearch(new).into_action(TenantId::default_tenant()));
    cluster.watch(&events);
    let hunt = cluster.get(&format!("hunts/{}", cluster.list("hunts")[0]["id"]));
    let id = |ip: &str| cluster.inventory().one("ips", ip)["id"].clone();
    let [hit] = &hunt["hits"].as_array().unwrap()[..] else { panic!("{hunt}") };
    assert!(hit["devices"].as_array().unwrap().contains(&id("10.20.1.2")), "{hit}");
    assert_eq!(hit["dns_answer_only"], json!([id("10.20.1.1")]));
}
