//! The faults that a node reports itself, and its clock against that of whoever asks.

use std::time::Duration;

use serde_json::Value;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::time::Timestamp;

use super::at;

/// An authenticator's code is refused beyond this difference.
const DIFFERENCE_MAX: Duration = Duration::from_mins(1);

const CHECKS: [&str; 9] = [
    "capture",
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
    for fault in faults {
        let check = CHECKS.into_iter().find(|check| fault["check"] == *check).unwrap_or("server");
        let finding = if fault["failed"] == true { Finding::bad } else { Finding::doubtful };
        say(finding(check, at(fault, "/message"), at(fault, "/remedy")).of(at(fault, "/site")));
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
