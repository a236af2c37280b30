//! Commands from their line to what they print, against a cluster of prepared answers.

#![allow(clippy::unwrap_used, clippy::panic)]

use serde_json::{Value, json};

use crate::failure::{Exit, Failure};
use crate::testing::{Answer, Fake, run_line};

fn list(items: Value) -> Answer {
    (200, json!({"data": items, "page": {"next": null}, "meta": {"partial_sites": []}}).to_string())
}

fn cluster(line: &str, _: &str) -> Answer {
    let path = line.split(['?', ' ']).nth(1).unwrap_or_default();
    match path.strip_prefix("/api/v1/").unwrap_or(path) {
        "cluster" => {
            let cluster = json!({"node_id": 2, "leader": 1, "term": 3, "applied": 812});
            (200, cluster.to_string())
        }
        "cluster/members" => list(json!([
            {"id": 1, "name": "agg-1", "role": "leader", "matched": 812, "lag": 0, "last_contact_ms": 0},
            {"id": 2, "name": "agg-2", "role": "follower", "matched": 810, "lag": 2, "last_contact_ms": 40}])),
        "sites" => {
            list(json!([{"id": "a", "health": "ok", "sensors": 1, "devices": 3, "events": 90,
            "last_event": "2026-01-05T08:05:00.000Z"}]))
        }
        "sensors" => {
            list(json!([{"id": "5f0c1c3e", "site": "a", "name": "span\u{1b}[2J", "state": "online",
            "events": 90, "last_received": "2026-01-05T08:05:01.000Z"}]))
        }
        "totals" => (200, json!({"by_class": {"ct-scanner": 2, "unknown": 1}}).to_string()),
        "findings/counts" => (200, json!({"by_severity": {"medium": 1}}).to_string()),
        "feeds" => (200, json!({}).to_string()),
        "figures" | "sinks" | "networks" => list(json!([])),
        "cluster/init" => (201, json!({"cluster": "c-1", "admin_token": "wm_secret"}).to_string()),
        _ => (404, json!({"title": "Not found"}).to_string()),
    }
}

fn run(server: &Fake, line: &str) -> (Result<(), Failure>, String) {
    let line = format!("wardmesh {line} --server {}", server.url);
    let mut out = Vec::new();
    let done = run_line(line.split(' '), &mut out);
    (done, String::from_utf8(out).unwrap())
}

#[test]
fn one_screen_says_how_all_stands() {
    let (done, screen) = run(&Fake::serve(cluster), "status --wait --timeout 5");
    done.unwrap();
    let expected = "\
cluster        leader 1, term 3, applied 812, members 2 (asked node 2)
devices        3: 2 ct-scanner, 1 unknown
findings open  1: 1 medium
sensors        1: 1 online

NODE  NAME   ROLE      MATCHED  LAG  LAST CONTACT MS
1     agg-1  leader    812      0    0
2     agg-2  follower  810      2    40

SITE  HEALTH  SENSORS  DEVICES  EVENTS  LAST EVENT                ENDS
a     ok      1        3        90      2026-01-05T08:05:00.000Z  -

SENSOR    SITE  NAME           STATE   EVENTS  LAST RECEIVED
5f0c1c3e  a     span\\u{1b}[2J  online  90      2026-01-05T08:05:01.000Z
";
    assert_eq!(screen, expected);
    let (done, text) = run(&Fake::serve(cluster), "status -o json");
    done.unwrap();
    let status: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(status["devices"]["by_class"], json!({"ct-scanner": 2, "unknown": 1}));
}

#[test]
fn what_is_not_known_is_named_and_the_rest_is_shown() {
    let no_leader = Fake::serve(|line, body| match line.contains("/cluster") {
        true => cluster(line, body),
        false => (503, json!({"title": "Cluster has no leader"}).to_string()),
    });
    let (done, screen) = run(&no_leader, "status");
    let failure = done.unwrap_err();
    assert_eq!(failure.exit(), Exit::Partial, "{failure}");
    assert!(failure.to_string().contains("sites, sensors, devices, findings_open"), "{failure}");
    assert!(screen.contains("devices        unknown\n"), "{screen}");
    let nothing =
        Fake::serve(|_, _| (401, json!({"title": "Authentication required"}).to_string()));
    let (done, screen) = run(&nothing, "status");
    assert_eq!((done.unwrap_err().exit(), screen.as_str()), (Exit::Auth, ""));
}

#[test]
fn sinks_are_counted_by_status() {
    let server = Fake::serve(|line, body| match line.contains("/sinks") {
        true => list(json!([{"status": "ok"}, {"status": "failing"}, {"status": "ok"}])),
        false => cluster(line, body),
    });
    let (done, screen) = run(&server, "status");
    done.unwrap();
    assert!(screen.contains("sinks          3: 2 ok, 1 failing\n"), "{screen}");
}

#[test]
fn the_exit_code_says_who_is_missing() {
    let members = |silent: bool| {
        let contact = if silent { Value::Null } else { json!(0) };
        list(json!([{"id": 1, "name": "agg-1", "last_contact_ms": 0},
            {"id": 2, "name": "agg-2", "last_contact_ms": contact}]))
    };
    // (leader, whether a member is silent) → exit code
    let cases = [
        (json!(1), false, Exit::Ok),
        (json!(1), true, Exit::Partial),
        (Value::Null, true, Exit::Unavailable),
    ];
    for (leader, silent, exit) in cases {
        let server = Fake::serve(move |line, body| match line.split(['?', ' ']).nth(1) {
            Some("/api/v1/cluster") => {
                (200, json!({"cluster": "c-1", "node_id": 1, "leader": leader}).to_string())
            }
            Some("/api/v1/cluster/members") => members(silent),
            _ => cluster(line, body),
        });
        for wait in ["", " --wait --timeout 1"] {
            let (done, _) = run(&server, &format!("status{wait}"));
            let code = done.map_or_else(|failure| failure.exit(), |()| Exit::Ok);
            assert_eq!(code, exit, "{wait}");
        }
        assert!(exit == Exit::Ok || server.requests().len() > 8, "it was waited for");
    }
}

#[test]
fn each_command_asks_its_route() {
    let cases = [
        (
            "devices count --site a --site b --seen-since -24h --consistency linearizable",
            "GET /api/v1/devices/counts?seen_since=-24h&site=a&site=b&seen=any&limit=1000&consistency=linearizable ",
        ),
        (
            "devices get dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX",
            "GET /api/v1/devices/dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX ",
        ),
        (
            "devices evidence dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX",
            "GET /api/v1/devices/dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX/evidence ",
        ),
        (
            "list findings --filter status:open --tz UTC -o json",
            "GET /api/v1/lists/findings?tz=UTC&filter=status",
        ),
        (
            "findings get fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX",
            "GET /api/v1/findings/fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX ",
        ),
        ("events list --sensor s --since -1h", "GET /api/v1/events?sensor=s&since=-1h&limit=1000 "),
        ("sites list", "GET /api/v1/sites?limit=1000 "),
        (
            "sensors list --site a --state silent",
            "GET /api/v1/sensors?site=a&state=silent&limit=1000 ",
        ),
        ("cluster members", "GET /api/v1/cluster/members "),
        ("cluster status --digest-at latest", "GET /api/v1/cluster?digest_at=latest "),
        ("sites add stj", "POST /api/v1/sites "),
        ("sensors enrol --site a --name n", "POST /api/v1/sensors "),
        (
            "sensors revoke 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11 --yes",
            "POST /api/v1/sensors/5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11/revoke ",
        ),
    ];
    for (line, request) in cases {
        let server = Fake::serve(cluster);
        let (_, out) = run(&server, line);
        let requests = server.requests();
        // A site filter may be checked against the known sites afterwards.
        let is_check =
            |sent: &String| request.contains("site=") && sent.starts_with("GET /api/v1/sites");
        assert!(
            requests[0].starts_with(request) && requests[1..].iter().all(is_check),
            "{line}: {requests:?}\n{out}"
        );
    }
}

#[test]
fn founding_sends_its_terms_and_prints_the_token_once() {
    let server = Fake::serve(cluster);
    let (done, out) = run(&server, "cluster init --expect 3 --seeds a:4434,b:4434 -o json");
    done.unwrap();
    assert_eq!(out.matches("wm_secret").count(), 1, "{out}");
    let sent = server.requests().pop().unwrap();
    assert!(sent.ends_with("{\"seeds\":[\"a:4434\",\"b:4434\"],\"expect\":3}"), "{sent}");
    let (done, out) = run(&server, "devices get dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX");
    assert_eq!((done.unwrap_err().exit(), out.as_str()), (Exit::NotFound, ""));
}

#[test]
fn founding_again_is_done_where_that_is_asked_for() {
    let server = Fake::serve(|line, body| match line.starts_with("POST") {
        true => (409, json!({"title": "It exists", "code": "already-initialised"}).to_string()),
        false => cluster(line, body),
    });
    let (done, _) = run(&server, "cluster init --expect 3 --seeds a:1,b:1,c:1");
    assert_eq!(done.unwrap_err().exit(), Exit::Conflict);
    let (done, out) = run(&server, "cluster init --expect 1 --if-needed -o json");
    done.unwrap();
    assert!(out.contains("\"admin_token\": null"), "{out}");
}

#[test]
fn totals_and_blind_spots_come_from_the_server() {
    let server = Fake::serve(|line, body| match line.split(['?', ' ']).nth(1) {
        Some("/api/v1/totals") => {
            (200, json!({"by_class": {"a": 1, "b": 250_000}, "by_severity": {}}).to_string())
        }
        Some("/api/v1/networks") => list(
            json!([{"site": "a", "prefix": "10.9.0.0/24", "shared": false, "source": "configured"}]),
        ),
        _ => cluster(line, body),
    });
    let (done, screen) = run(&server, "status");
    done.unwrap();
    assert!(screen.contains("devices        250001: 250000 b, 1 a\n"), "{screen}");
    assert!(screen.contains("blind spots    1: 10.9.0.0/24 at a\n"), "{screen}");
    assert!(!server.requests().iter().any(|sent| sent.contains("/devices")));
}

#[test]
fn a_strict_status_needs_every_sink_to_deliver() {
    for (sinks, is_healthy) in [
        (json!({"by_status": {"ok": 2, "new": 1}}), true),
        (json!({"by_status": {}}), true),
        (json!({"by_status": {"ok": 2, "failing": 1}}), false),
        (json!({"by_status": {"degraded": 1}}), false),
        (Value::Null, false),
    ] {
        assert_eq!(super::delivering(&sinks).is_ok(), is_healthy, "{sinks}");
    }
}

#[test]
fn devices_are_counted_as_the_console_does() {
    let server = Fake::serve(|line, body| match line.contains("/figures") {
        true => list(json!([{"key": "devices", "value": 3, "with_listed": 5}])),
        false => cluster(line, body),
    });
    let (_, screen) = run(&server, "status");
    assert!(screen.contains("5: 2 ct-scanner, 1 unknown, 2 only listed"), "{screen}");
    let status: Value = serde_json::from_str(&run(&server, "status -o json").1).unwrap();
    assert_eq!(status["devices"]["total"], 5);
}
