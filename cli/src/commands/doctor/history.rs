//! Problems with the event history in ClickHouse, which the leader reports as findings.

use serde_json::Value;
use wardmesh_sensor::doctor::{Finding, Say};

use crate::output::at;

/// The rules of such findings.
pub(super) const RULES: [&str; 2] = ["history-lagging", "history-incomplete"];

/// Reports the findings that are open or acknowledged.
pub(super) fn judge(findings: &[Value], say: Say<'_>) {
    for finding in findings.iter().filter(|one| one["status"] == "open" || one["status"] == "ack") {
        let error = finding["detail"]["error"].as_str().map(|error| format!(" ({error})"));
        let says = at(finding, "/title") + &error.unwrap_or_default();
        say(Finding::bad(
            "history",
            says,
            format!("see 'wardmesh findings explain {}'", at(finding, "/id")),
        ));
    }
}
