//! Tests of answers from a node of another release.

use serde_json::json;

use super::*;
use crate::testing::described::completed;

/// The lines of all checks. A path without an answer is refused.
fn report(known: &Value, answers: &[(&str, Value)]) -> Vec<String> {
    let read = |path: &str, _: bool| {
        let found = answers.iter().find(|(own, _)| path.strip_prefix("/api/v1") == Some(*own));
        found.map(|(_, answer)| answer.clone()).ok_or_else(|| (403, "Refused".to_owned()))
    };
    let mut lines = Vec::new();
    check_cluster(&read, known, &|_, _| {}, &mut |finding| lines.push(finding.to_string()));
    lines
}

fn founded() -> Value {
    completed("ClusterView", json!({"cluster": "c-1", "leader": 1, "latest_backup": null}))
}

#[track_caller]
fn assert_has(lines: &[String], start: &str) {
    assert!(lines.iter().any(|line| line.starts_with(start)), "no {start:?} in {lines:#?}");
}

#[test]
fn a_network_of_the_previous_release_is_read() {
    let network =
        json!({"site": "a", "prefix": "10.9.0.0/24", "shared": false, "source": "configured"});
    let lines = report(&founded(), &[("/networks?blind_spot=true", json!({"data": [network]}))]);
    assert_has(&lines, "! networks: no sensor sees 10.9.0.0/24 at a");
}

#[test]
fn an_unreadable_answer_is_a_warning_and_the_other_checks_run() {
    let refused = report(&founded(), &[]);
    for (check, path) in [
        ("sensors", "/sensors"),
        ("capture", "/faults"),
        ("networks", "/networks?blind_spot=true"),
        ("switches", "/networks/switches"),
        ("capacity", "/capacity"),
        ("sinks", "/sinks"),
        ("connectors", "/connectors"),
        ("history", "/whoami"),
        ("access", "/access"),
        ("cluster", "/cluster/members"),
    ] {
        let lines = report(&founded(), &[(path, json!({}))]);
        assert_has(&lines, &format!("! {check}: not checked: the node's answer cannot be read"));
        assert!(lines.iter().all(|line| line.starts_with('!')), "{lines:#?}");
        for other in refused.iter().filter(|line| !line.starts_with(&format!("! {check}:"))) {
            assert_has(&lines, other);
        }
    }
}

#[test]
fn an_unreadable_cluster_status_leaves_the_other_checks() {
    let member: Value =
        completed("MemberStatusView", json!({"id": 1, "name": "agg-1", "voter": true}));
    let lines = report(&json!({}), &[("/cluster/members", json!({"data": [member]}))]);
    assert_has(&lines, "! cluster: not checked: the node's answer cannot be read");
    assert_has(&lines, "✗ member agg-1: it is not heard");
    assert_has(&lines, "! sensors: not checked: Refused");
}

#[test]
fn an_unreadable_sink_does_not_hide_a_failing_one() {
    let failing: Value = completed("Sink", json!({"name": "mail", "error": "code 550"}));
    let unknown: Value = completed("Sink", json!({"name": "pager", "type": "of-a-later-release"}));
    let lines = report(&founded(), &[("/sinks", json!({"data": [unknown, failing]}))]);
    assert_has(&lines, "! sinks: 1 of 2 not checked: the node's answer cannot be read");
    assert_has(&lines, "✗ sinks mail: code 550");
}

#[test]
fn unreadable_access_settings_name_their_node() {
    let mut lines = Vec::new();
    let mut say = |finding: Finding| lines.push(finding.to_string());
    check_node("agg-2", &|_, _| Ok(json!({})), Ok(String::new()), &mut say);
    assert_has(&lines, "! accounts agg-2: not checked: the node's answer cannot be read");
}
