//! The faults that a node reports itself, and its clock against that of whoever asks.

use std::time::Duration;

use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::time::Timestamp;
use wardmesh_model::members::Time;
use wardmesh_model::system::faults::{Fault, Faults};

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

/// Reports an answer that arrived at `now`.
pub(super) fn judge(answer: &Faults, now: Timestamp, say: Say<'_>) {
    let faults = &answer.faults;
    // Each sink has a line of its own, whether it fails or not.
    let is_of_sink = |fault: &Fault| fault.check == "sinks" && fault.subject.is_some();
    for fault in faults.iter().filter(|fault| !is_of_sink(fault)) {
        let check = CHECKS.into_iter().find(|check| fault.check == *check).unwrap_or("server");
        let finding = if fault.failed { Finding::bad } else { Finding::doubtful };
        let of =
            Vec::from_iter(fault.site.iter().map(AsRef::as_ref).chain(fault.subject.as_deref()));
        say(finding(check, &fault.message, &fault.remedy).of(of.join("/")));
    }
    let Some(Time(wall)) = answer.wall_clock else { return };
    if wall.since(now).max(now.since(wall)) >= DIFFERENCE_MAX {
        let [theirs, ours] = [wall, now].map(Timestamp::to_rfc3339_millis);
        let says = format!("the server's clock shows {theirs}, and this machine's {ours}");
        say(Finding::bad(
            "clock",
            says,
            "set the wrong one right, and let both follow a time server",
        ));
    } else if faults.iter().all(|fault| fault.check != "clock") {
        say(Finding::good("clock", "the wall clock agrees with the cluster's time"));
    }
}
