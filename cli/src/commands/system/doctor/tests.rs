//! The checks of a tenant, against prepared answers.

#![allow(clippy::unwrap_used)]

use clap::Parser;
use serde_json::{Value, json};

use crate::access::Access;
use crate::testing::{Answer, Fake};

#[derive(Parser)]
struct Line {
    #[command(flatten)]
    access: Access,
}

fn report(answer: impl Fn(&str) -> Answer + Send + 'static) -> Vec<String> {
    let server = Fake::serve(move |line, _| answer(line));
    let line = Line::try_parse_from(["doctor", "--server", &server.url]).unwrap();
    let mut lines = Vec::new();
    let client = line.access.client();
    super::checks::check_tenant(
        &|path, is_list| super::read(&client, path, is_list),
        &mut |finding| lines.push(finding.to_string()),
    );
    lines
}

fn list(items: &Value) -> Answer {
    (200, json!({"data": items, "page": {"next": null}}).to_string())
}

const AT: &str = "2026-03-02T08:05:00.000Z";

fn sink(members: &Value) -> Value {
    let mut sink = json!({
        "type": "webhook", "url": "", "format": "json", "topics": [], "min_severity": "low", "sites": [], "to": [],
        "status": "ok", "backlog": 0, "delivered": 0, "missed": 0,
    });
    sink.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
    sink
}

fn sensor(state: &str) -> Value {
    json!({
        "id": "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f", "site": "a", "name": state, "state": state, "version": "",
        "enrolled_at": AT, "interfaces": [], "batches": 0, "events": 0, "duplicates": 0, "merged": 0, "unattributed": 0,
        "lost_events": 0, "rejected": {}, "dropped": 0, "malformed": 0, "health": {}, "coverage": [], "mirror_faults": [],
        "clock_offset_ms": 0, "time_suspects": 0,
    })
}

#[test]
fn every_check_that_cannot_run_is_named() {
    for status in [403, 500] {
        let lines = report(move |_| (status, json!({"title": "Refused"}).to_string()));
        let checks = [
            "sensors",
            "capture",
            "networks",
            "switches",
            "capacity",
            "sinks",
            "connectors",
            "history",
            "access",
        ];
        assert_eq!(lines.len(), checks.len(), "{lines:?}");
        for (line, check) in lines.iter().zip(checks) {
            assert!(line.starts_with(&format!("! {check}: not checked: Refused")), "{line}");
        }
    }
}

#[test]
fn a_token_for_one_site_cannot_check_history() {
    let user = json!({
        "name": "", "roles": [], "tenant": "default", "sites": ["north"], "operations": [], "teams": [], "credential": "",
    });
    let lines = report(move |line| match line.contains("/whoami") {
        true => (200, user.to_string()),
        false => list(&json!([])),
    });
    assert!(lines.iter().any(|line| line.starts_with("! history: not checked")), "{lines:?}");
    assert!(
        !lines.iter().any(|line| line.starts_with("! history") && line.contains("cannot be read")),
        "{lines:?}"
    );
}

#[test]
fn a_sink_is_judged_without_its_finding() {
    let lines = report(|line| match line.contains("/sinks") {
        true => list(&json!([
            sink(&json!({"name": "mail", "delivered_at": AT, "error": "code 550"})),
            sink(&json!({"name": "siem", "delivered_at": AT})),
            sink(&json!({"name": "soar", "topics": ["heartbeat"]}))
        ])),
        false => list(&json!([])),
    });
    let expected = [
        "✗ sinks mail: code 550; see 'wardmesh sinks list'",
        "✓ sinks siem: last succeeded at 2026-03-02T08:05:00.000Z",
        "! sinks soar: no notification has been delivered yet; try it with 'wardmesh sinks test soar'",
    ];
    let of_sinks = lines.iter().filter(|line| line.contains(" sinks "));
    assert_eq!(Vec::from_iter(of_sinks), expected);
}

#[test]
fn a_sensor_that_delivers_nothing_is_named() {
    let sensors = ["online", "silent", "enrolled", "quarantined"].map(sensor);
    let lines =
        report(move |line| list(&json!(sensors[..4 * usize::from(line.contains("/sensors"))])));
    let named = lines.iter().filter_map(|line| line.strip_prefix("! sensor a/")?.split(':').next());
    assert_eq!(Vec::from_iter(named), ["silent", "enrolled", "quarantined"]);
}
