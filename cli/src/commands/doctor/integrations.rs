//! Problems with ClickHouse, sinks and connectors, which the leader reports as findings.

use serde_json::Value;
use wardmesh_sensor::doctor::{Finding, Say};

use crate::output::at;

/// The rules of such findings, each with the name of its check.
pub(super) const RULES: [(&str, &str); 4] = [
    ("history-lagging", "history"),
    ("history-incomplete", "history"),
    ("sink-failing", "sinks"),
    ("connector-failing", "connectors"),
];

/// Reports the findings that are open or acknowledged.
pub(super) fn report(check: &'static str, findings: &[Value], say: Say<'_>) {
    for finding in findings.iter().filter(|one| one["status"] == "open" || one["status"] == "ack") {
        let error = finding["detail"]["error"].as_str().map(|error| format!(" ({error})"));
        let says = at(finding, "/title") + &error.unwrap_or_default();
        say(Finding::bad(
            check,
            says,
            format!("see 'wardmesh findings explain {}'", at(finding, "/id")),
        ));
    }
}
