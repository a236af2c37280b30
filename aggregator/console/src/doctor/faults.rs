//! The faults that a node reports itself, and its clock against that of whoever asks.

use std::time::Duration;

use serde_json::Value;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::time::Timestamp;

use super::at;

/// An authenticator's code is refused beyond this difference.
const DIFFERENCE_MAX: Duration = Duration::from_mins(1);

const CHECKS: [&str; 15] = [
    "capture",
    "mirror",
    "truncated",
    "drops",
    "spool",
    "lists",
    "sinks",
    "clock",
    "disk",
    "certificate",
    "address",
    "backup",
    "sign-in",
    "feeds",
    "learning",
];

/// Reports the answer of `/faults`, which arrived at `now`.
pub(super) fn judge(answer: &Value, now: Timestamp, say: Say<'_>) {
    let faults = answer["faults"].as_array().map_or(&[][..], Vec::as_slice);
    // Each sink has a line of its own, whether it fails or not.
    let is_of_sink = |fault: &Value| fault["check"] == "sinks" && fault["subject"].is_string();
    for fault in faults.iter().filter(|fault| !is_of_sink(fault)) {
        let check = CHECKS.into_iter().find(|check| fault["check"] == *check).unwrap_or("server");
        let finding = if fault["failed"] == true { Finding::bad } else { Finding::doubtful };
        let of = Vec::from_iter(["site", "subject"].iter().filter_map(|key| fault[key].as_str()));
        say(finding(check, at(fault, "/message"), at(fault, "/remedy")).of(of.join("/")));
    }
    let Ok(wall) = at(answer, "/wall_clock").parse::<Timestamp>() else { return };
    if wall.since(now).max(now.since(wall)) >= DIFFERENCE_MAX {
        let [theirs, ours] = [wall, now].map(Timestamp::to_rfc3339_millis);
        let says = format!("the server's clock shows {theirs}, and this machine's {ours}");
        say(Finding::bad(
            "clock",
            says,
            "set the wrong one right, and let both follow a time server",
        ));
    } else if faults.iter().all(|fault| fault["check"] != "clock") {
        say(Finding::good("clock", "the wall clock agrees with the cluster's time"));
    }
}
