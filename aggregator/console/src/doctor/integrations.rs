//! Checks of the systems that a cluster works with: sinks, connectors, backups and ClickHouse.

use serde_json::Value;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::rule::RuleName;

use super::{Read, at, checked, list};

/// The checks that read findings, each with its rule.
const RULES: [(&str, &str); 4] = [
    ("history", RuleName::HistoryLagging.as_str()),
    ("history", RuleName::HistoryIncomplete.as_str()),
    ("backup", RuleName::BackupFailing.as_str()),
    ("secrets", RuleName::SinkFailing.as_str()),
];

pub(super) fn check(read: Read<'_>, say: Say<'_>) {
    for (check, path) in [("sinks", "/api/v1/sinks"), ("connectors", "/api/v1/connectors")] {
        for one in list(read, check, path, say).unwrap_or_default() {
            say(judge(check, &one).of(at(&one, "/name")));
        }
    }
    findings(read, say);
}

/// Judges a sink or a connector by its own status, which does not change when its finding is closed or suppressed.
fn judge(check: &'static str, one: &Value) -> Finding {
    let latest = one["delivered_at"].as_str().or(one["synced_at"].as_str());
    match (one["error"].as_str(), latest) {
        (Some(error), _) => Finding::bad(check, error, format!("see 'wardmesh {check} list'")),
        (None, Some(latest)) => Finding::good(check, format!("last succeeded at {latest}")),
        (None, None) if check == "sinks" => {
            let fix = format!("try it with 'wardmesh sinks test {}'", at(one, "/name"));
            Finding::doubtful(check, "no notification has been delivered yet", fix)
        }
        (None, None) => {
            Finding::doubtful(check, "no sync has finished yet", "see 'wardmesh connectors list'")
        }
    }
}

fn findings(read: Read<'_>, say: Say<'_>) {
    let Some(caller) = checked("history", read("/api/v1/whoami", false), say) else { return };
    if caller["sites"].is_array() {
        let says = "not checked: its findings belong to no site";
        return say(Finding::doubtful("history", says, "use a token for all sites"));
    }
    for (check, rule) in RULES {
        let Some(findings) = list(read, check, &format!("/api/v1/findings?rule={rule}"), say)
        else {
            return;
        };
        let is_pending = |one: &&Value| one["status"] == "open" || one["status"] == "ack";
        // A sink's own finding repeats its status, but that of a follower's files has no other source.
        let is_new = |one: &&Value| check != "secrets" || one["detail"]["node"].is_string();
        for finding in findings.iter().filter(is_pending).filter(is_new) {
            let error = finding["detail"]["error"].as_str().map(|error| format!(" ({error})"));
            let fix = format!("see 'wardmesh findings explain {}'", at(finding, "/id"));
            say(Finding::bad(check, at(finding, "/title") + &error.unwrap_or_default(), fix));
        }
    }
}
