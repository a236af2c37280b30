//! Escaping and size limits. `tests/system/delivery` checks the formats with outside validators.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use wardmesh_domain::state::testkit::at;
use wardmesh_inventory::testkit::fleet_at;

use super::*;
use crate::sinks::formats::syslog::{RECORD_BYTES_MAX, record};
use crate::sinks::formats::{alertmanager, render, text};
use crate::sinks::settings::formats;

const MARKUP: &str = "a|b\\ src=1\r\nBcc: x <!channel> [y](z) {{DATE()}}";

fn named(name: &str) -> Message {
    let mut message = Message::test(&tenant(), "siem", "", at(0));
    (message.id, message.title, message.devices[0].name) =
        (name.into(), name.into(), Some(name.into()));
    message
}

#[test]
fn cef_escapes_the_header_and_the_extension() {
    let line = record(Format::Cef, &named(MARKUP), "n1");
    assert!(
        line.starts_with("<134>1 2026-01-05T08:00:00.000Z n1 wardmesh - test - CEF:0|Wardmesh|"),
        "{line}"
    );
    assert!(line.contains(r"|test|a\|b\\ src=1  Bcc"), "{line}");
    assert!(line.contains(r" src=192.0.2.1 shost=a|b\\ src\=1  Bcc"), "{line}");
    assert!(!line.contains(char::is_control));
}

#[test]
fn names_stay_text_in_chat_and_mail() {
    let batch = [named(MARKUP)];
    let [slack, teams, mail] =
        [Format::Slack, Format::Teams, Format::Text].map(|format| render(format, &batch));
    assert!(slack.contains("&lt;!channel&gt;") && !slack.contains("<!"), "{slack}");
    assert!(
        teams.contains("[y](z)") && !teams.contains("\"TextBlock") && !teams.contains("{{"),
        "{teams}"
    );
    assert!(!mail.contains("\nBcc") && !text::subject(&batch).contains(char::is_control));
}

#[test]
fn a_large_digest_fits_and_starts_with_the_most_severe() {
    let mut batch: Vec<_> = (0..200).map(|number| named(&format!("pump-{number}."))).collect();
    batch[150].severity = Severity::Critical;
    for format in [Format::Slack, Format::Teams] {
        let digest = render(format, &batch);
        assert!(
            digest.contains("pump-150.") && digest.contains("190 more") && digest.len() < 28_000
        );
    }
    let mail = render(Format::Text, &batch);
    assert!(
        mail.starts_with("[CRITICAL] pump-150.")
            && batch.iter().all(|one| mail.contains(&one.title))
    );
}

#[test]
fn a_long_syslog_record_is_reduced_and_stays_valid() {
    let long = "é\\=\"".repeat(200);
    let mut message = Message { id: "fnd".into(), ..named(&long) };
    message.devices = vec![message.devices[0].clone(); 64];
    let detail: Value = (0..64).map(|key| (key.to_string(), long.clone())).collect();
    message.facts = json!({"ports": vec![445; 5_000], "detail": detail});
    for format in [Format::Cef, Format::Json, Format::Ocsf, Format::Ecs] {
        let line = record(format, &message, "n1");
        assert!(line.len() <= RECORD_BYTES_MAX && line.contains(&message.patient_safety), "{line}");
        if format != Format::Cef {
            serde_json::from_str::<Value>(line.splitn(8, ' ').last().unwrap()).unwrap();
            assert!(line.contains(r#""truncated":true"#));
        }
    }
}

#[test]
fn a_long_port_list_is_counted() {
    let mut message = named("scanner");
    let ports: Vec<u16> = (1..=150).collect();
    message.facts = json!({"ports": ports});
    let mail = render(Format::Text, &[message]);
    assert!(mail.contains("15, 16 and at least 134 more\n"), "{mail}");
}

#[test]
fn an_escalation_ends_the_alert_with_the_former_labels() {
    let mut fleet = fleet_at(&["north"]);
    for severity in [Severity::Low, Severity::High] {
        raise(&mut fleet, "a", severity);
    }
    let alerts = alertmanager::alerts(&drain(&mut reader(Topic::Findings), &fleet)[1..], fleet.now);
    let is_over = |alert: &Value| alert["endsAt"] == fleet.now.to_rfc3339_millis();
    let found: Vec<_> = alerts
        .as_array()
        .unwrap()
        .iter()
        .map(|one| json!([one["labels"]["severity"], is_over(one)]))
        .collect();
    assert_eq!(found, [json!(["low", true]), json!(["high", false])]);
}

#[test]
fn every_format_has_its_own_renderer_and_a_type_of_sink() {
    let rendered: BTreeSet<_> =
        Format::ALL.iter().map(|format| render(*format, &[named("pump")])).collect();
    assert_eq!(rendered.len(), Format::ALL.len());
    for format in Format::ALL {
        assert!(SinkType::ALL.iter().any(|kind| formats(*kind).contains(format)), "{format}");
    }
}
