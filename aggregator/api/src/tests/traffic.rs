//! Flows, remote access and their findings, from events to the API.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_common::event::{Counter, Event, Party};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::testkit::{at, flow, host, says};
use wardmesh_inventory::testkit::{fleet_at, fleet_of_version};
use wardmesh_store::rollups::Rollups;

use super::fake::{Answer, Client, Fake, fake, store};
use crate::backend::Backend;
use crate::query::inventory::connections::Connection;

const MB: u64 = 1_000_000;
const DAY: u64 = 86_400;

fn internet(number: u8) -> Party {
    Party { ip: Some([198, 51, 100, number].into()), ..Party::default() }
}

struct Ward {
    client: Client,
    fake: Arc<Fake>,
    /// Host 1, a CT scanner.
    ct: String,
}

impl Ward {
    /// The flows are seen at the site `north`. Time 0 is a Monday, 08:00.
    async fn with(flows: &[Event]) -> Self {
        Self::at(at(40 * DAY), flows).await
    }

    async fn at(now: Timestamp, flows: &[Event]) -> Self {
        let (mut fleet, rollups) = (fleet_at(&["north", "south"]), Rollups::default());
        fleet.now = now;
        let arp = |number| Event {
            device: host(number),
            ..says("00:1b:21:00:00:01", 0, &[&format!("arp.ip=10.0.0.{number}")])
        };
        let events: Vec<_> = (1..=4).map(arp).chain(flows.iter().cloned()).collect();
        let mut state = Default::default();
        rollups.record(&mut state, |state| {
            fleet.state.record_flows();
            fleet.hear(&mut fleet.feed(1), &events);
            std::mem::swap(state, &mut fleet.state);
        });
        fleet.state = state;
        let ct = fleet.device("00:1b:21:00:00:01").id;
        let mut stored: Vec<_> =
            flows.iter().map(|event| store(&fleet.state, 1, 1, 1, event.clone())).collect();
        stored
            .iter_mut()
            .for_each(|stored| stored.device = (stored.event.device == host(1)).then_some(ct));
        let (client, fake) = Client::of(Fake {
            state: fleet.state.into(),
            stored,
            rollups: Some(rollups),
            ..fake()
        });
        let labelled = send(
            &client,
            "PATCH",
            &format!("devices/{ct}"),
            json!({"class": "ct-scanner", "name": "CT"}),
        )
        .await;
        assert_eq!(labelled.status, 200, "{}", labelled.text);
        Self { client, fake, ct: ct.to_string() }
    }

    /// Runs the traffic rules. Returns the sorted titles of a rule's findings.
    async fn findings(&self, rule: &str) -> Vec<String> {
        let evaluate = || {
            wardmesh_detection::behaviours::Monitor::of_history()
                .round(self.fake.rollups.as_ref().unwrap(), || self.fake.state.lock())
                .unwrap()
                .actions
        };
        for action in evaluate() {
            self.fake.propose(action).await.unwrap();
        }
        assert!(evaluate().is_empty(), "a finding is raised once");
        let mut titles = rows(&self.client, &format!("findings?rule={rule}"), "title").await;
        titles.sort();
        titles
    }
}

async fn send(client: &Client, method: &str, path: &str, body: Value) -> Answer {
    let request = Request::builder().uri(format!("/api/v1/{path}")).method(method);
    let request = request.header("content-type", "application/json").header("if-match", "*");
    client.send(request.body(Body::from(body.to_string())).unwrap()).await
}

/// Some members of each item, as one line.
async fn rows(client: &Client, path: &str, members: &str) -> Vec<String> {
    let answer = client.fetch(&format!("/api/v1/{path}")).await;
    assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    let line = |item: &Value| {
        let cells = members
            .split(' ')
            .map(|member| item.pointer(&format!("/{member}")).unwrap().to_string());
        cells.collect::<Vec<_>>().join(" ").replace('"', "")
    };
    answer.json()["data"].as_array().unwrap().iter().map(line).collect()
}

#[tokio::test]
async fn a_bound_within_an_hour_is_exact() {
    let ward =
        Ward::with(&[60, 600, 1_200].map(|seconds| flow(host(1), host(2), 104, seconds, seconds)))
            .await;
    for (span, bytes) in [
        ("since=2026-01-05T08:00:00Z", "1860"),
        ("since=2026-01-05T08:05:00Z", "1800"),
        ("until=2026-01-05T08:15:00Z", "660"),
        ("since=2026-01-05T08:05:00Z&until=2026-01-05T08:15:00Z", "600"),
    ] {
        assert_eq!(
            rows(&ward.client, &format!("flows?{span}"), "bytes_sent").await,
            [bytes],
            "{span}"
        );
    }
}

#[tokio::test]
async fn traffic_stays_with_the_device_that_held_the_address() {
    let successor = Party { ip: host(1).ip, ..host(9) };
    let claim = Event { device: successor, ..says("00:1b:21:00:00:09", 900, &["arp.ip=10.0.0.1"]) };
    let ward = Ward::with(&[
        flow(host(2), host(1), 80, 60, 7),
        claim,
        flow(host(2), successor, 80, 1_000, 9),
    ])
    .await;
    let path = format!("flows?device={}&since=-90d", ward.ct);
    assert_eq!(
        rows(&ward.client, &path, "local/name direction remote/ip bytes_received").await,
        ["CT inbound 10.0.0.2 7"]
    );
}

#[tokio::test]
async fn sessions_are_checked_against_sources_and_windows() {
    let mut refused = flow(internet(66), host(1), 23, 0, 0);
    refused.counters.truncate(2);
    let rdp = |seconds| flow(internet(7), host(1), 3389, seconds, 500);
    let others = [
        refused,
        flow(host(2), host(1), 22, 5_000, 500),
        flow(host(1), internet(200), 5938, 6_000, 500),
        flow(host(2), host(3), 22, 0, 500),
    ];
    let ward = Ward::with(&[[480, 0, 240, 2_400].map(rdp), others].concat()).await;
    let listed = async |members| rows(&ward.client, "remote-access", members).await;
    assert_eq!(
        listed("tool source/ip direction bytes status").await,
        [
            "teamviewer 198.51.100.200 outbound 1500 unapproved",
            "ssh 10.0.0.2 inbound 1500 unreviewed",
            "rdp 198.51.100.7 inbound 1500 unapproved",
            "rdp 198.51.100.7 inbound 4500 unapproved"
        ]
    );
    assert_eq!(
        listed("device/name start end").await[3],
        "CT 2026-01-05T08:00:00.000Z 2026-01-05T08:08:00.000Z"
    );
    let set = async |body| send(&ward.client, "PUT", "remote-access/vendors/Acme", body).await;
    for (member, other) in [("tools", "vnc"), ("classes", "ventilator"), ("manufacturers", "Other")]
    {
        assert_eq!(set(json!({"sources": ["0.0.0.0/0"], member: [other]})).await.status, 200);
        assert_eq!(listed("status").await, ["unapproved"; 4]);
    }
    set(json!({"sources": ["198.51.100.0/25"], "windows": ["Mon 09:00-09:30 +01:00"]})).await;
    for bad in [
        json!({"sources": []}),
        json!({"sources": ["10.0.0.1/8"]}),
        json!({"sources": ["::1"], "windows": ["soon"]}),
    ] {
        set(bad).await.is_problem(400, "invalid-body");
    }
    assert_eq!(listed("status vendor").await[2..], ["outside-window acme", "approved acme"]);
    assert_eq!(
        ward.findings("unapproved-remote-access").await,
        [
            "Remote access (rdp) from 198.51.100.7 to CT (10.0.0.1) outside the maintenance windows of acme",
            "Remote access (ssh) from 10.0.0.2 to CT (10.0.0.1) without approval",
            "Remote access (teamviewer) from CT (10.0.0.1) to 198.51.100.200 without approval",
        ]
    );
}

#[tokio::test]
async fn a_session_stays_approved_after_its_vendor_is_removed_and_other_sites_see_neither() {
    let ward = Ward::with(&[flow(internet(7), host(1), 5900, 40 * DAY, 500)]).await;
    let (path, terms) =
        ("remote-access/vendors/acme", json!({"site": "north", "sources": ["198.51.100.7"]}));
    send(&ward.client, "PUT", path, terms.clone()).await;
    let south = ward.client.granted("admin", &json!({"sites": ["south"]})).await;
    for list in [
        "flows",
        "flows/matrix",
        "remote-access",
        "remote-access?site=north",
        "remote-access/vendors",
    ] {
        for (client, count) in [(&ward.client, 1), (&south, 0)] {
            assert_eq!(
                client.fetch(&format!("/api/v1/{list}")).await.json()["data"]
                    .as_array()
                    .unwrap()
                    .len(),
                count,
                "{list}"
            );
        }
    }
    send(&south, "PUT", path, terms).await.is_problem(404, "not-found");
    send(&south, "DELETE", path, Value::Null).await.is_problem(403, "forbidden");
    for status in [204, 404] {
        assert_eq!(
            send(&ward.client, "DELETE", &format!("{path}?site=north"), Value::Null).await.status,
            status
        );
    }
    assert_eq!(rows(&ward.client, "remote-access", "status").await, ["approved"]);
}

#[tokio::test]
async fn volume_is_compared_with_the_devices_own_history() {
    let usual: Vec<_> =
        (0..9).map(|day| flow(host(1), host(2), 104, day * DAY, 200 * MB)).collect();
    let sent =
        |to, port, day: u64, megabytes| vec![flow(host(1), to, port, day * DAY, megabytes * MB)];
    let mut retrieved = flow(host(3), host(1), 104, 9 * DAY, 900);
    retrieved.counters[3].value = 300 * MB;
    let slow =
        (0..12).map(|hour| flow(host(1), host(3), 445, 9 * DAY + hour * 3_600, 100 * MB)).collect();
    for (more, expected) in [
        (sent(host(2), 104, 9, 900), None),
        (sent(host(3), 104, 2, 5_000), None),
        (sent(host(3), 104, 9, 20), None),
        (sent(host(2), 104, 9, 1_000), Some("1000 MB in one hour, against at most 200 MB before")),
        (slow, Some("1200 MB in one day, against at most 200 MB before")),
        (
            sent(internet(9), 443, 9, 30),
            Some("30 MB to the internet in one hour, against at most 0 MB before"),
        ),
        (sent(host(3), 104, 9, 60), Some("60 MB of DICOM data to a new peer, 10.0.0.3")),
        (
            vec![flow(host(3), host(1), 104, 0, 900), retrieved],
            Some("300 MB of DICOM data to a new peer, 10.0.0.3"),
        ),
    ] {
        let ward = Ward::with(&[usual.clone(), more].concat()).await;
        let found = [
            ward.findings("unusual-outbound-volume").await,
            ward.findings("bulk-dicom-transfer").await,
        ]
        .concat();
        assert_eq!(
            found,
            Vec::from_iter(expected.map(|text| format!("CT (10.0.0.1) sent {text}")))
        );
    }
}

#[tokio::test]
async fn a_vendors_window_follows_daylight_saving_time_in_its_zone() {
    let time = |text: &str| text.parse::<Timestamp>().unwrap();
    let visits = ["2027-03-23T02:30:00+01:00", "2027-03-30T02:30:00+02:00"]
        .map(|text| flow(internet(7), host(1), 3389, time(text).since(at(0)).as_secs(), 500));
    let ward = Ward::at(time("2027-03-30T12:00:00Z"), &visits).await;
    let set = async |client, zone| {
        let terms =
            json!({"sources": ["198.51.100.7"], "windows": [format!("Tue 02:00-04:00 {zone}")]});
        send(client, "PUT", "remote-access/vendors/acme", terms).await
    };
    for (zone, latest) in [("+01:00", "outside-window"), ("Europe/Berlin", "approved")] {
        assert_eq!(set(&ward.client, zone).await.status, 200);
        assert_eq!(rows(&ward.client, "remote-access", "status").await, [latest, "approved"]);
    }
    let unknown = set(&ward.client, "Europe/Berln").await;
    unknown.is_problem(400, "invalid-body");
    assert!(unknown.text.contains("'Europe/Berln' is no IANA time zone"), "{}", unknown.text);

    let (old, _) = Client::of(Fake { state: fleet_of_version(4, &[]).state.into(), ..fake() });
    let early = set(&old, "Europe/Berlin").await;
    assert!(early.status == 409 && early.text.contains("cluster upgrade"), "{}", early.text);
    assert_eq!(set(&old, "+01:00").await.status, 200);
}

#[tokio::test]
async fn a_totals_community_id_is_searched_only_around_its_first_packet() {
    let call = |port, seconds, client_port| {
        let mut event = flow(host(1), host(2), port, seconds, 100);
        event.counters.push(Counter { key: "client_port".into(), value: client_port });
        event
    };
    let calls = [
        call(104, 60, 50_001),
        call(443, 120, 50_002),
        call(2_575, 7_200, 50_003),
        call(104, 30_000, 50_004),
    ];
    let ward = Ward::with(&calls).await;
    let path = format!("flows?device={}&since=-90d", ward.ct);
    let expected = calls[..3].iter().map(|event| {
        let connection = Connection::of(event).unwrap();
        format!("{} {}", connection.server.1, connection.community_id())
    });
    assert_eq!(rows(&ward.client, &path, "port community_id").await, Vec::from_iter(expected));
    let searches = ward.fake.asked.lock().clone();
    let spans = searches.iter().map(|one| (one.device.unwrap().to_string(), one.since, one.until));
    let around = |first: u64, last: u64| (ward.ct.clone(), Some(at(first - 1)), Some(at(last + 1)));
    assert_eq!(Vec::from_iter(spans), [around(60, 120), around(7_200, 7_200)]);
}
