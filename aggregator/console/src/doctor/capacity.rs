//! Tables of the cluster that are nearly full.

use wardmesh_common::doctor::{Finding, Say};

use serde_json::Value;

use super::at;

/// Judges the answer of `/capacity`.
pub(super) fn judge(capacity: &Value, say: Say<'_>) {
    let tables = capacity["tables"].as_array().into_iter().flatten();
    let low: Vec<_> = tables.filter(|table| table["low"] == true).collect();
    if low.is_empty() {
        say(Finding::good("capacity", "every table is below 90% of its limit"));
    }
    for table in low {
        let says = format!(
            "{} of {} {} are used",
            at(table, "/used"),
            at(table, "/limit"),
            at(table, "/name")
        );
        let fix = "close or remove unused entries; see 'Capacity' in docs/reference/findings.md";
        say(Finding::bad("capacity", says, fix));
    }
}
