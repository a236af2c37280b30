//! Checks of the systems that a cluster works with: sinks, connectors, backups and ClickHouse.

use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::rule::RuleName;
use wardmesh_model::access::credentials::WhoAmI;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::members::Time;
use wardmesh_model::sets::FindingStatus;
use wardmesh_model::system::connectors::ConnectorView;
use wardmesh_model::system::sinks::SinkView;

use super::{Read, checked, list, readable};

/// The checks that read findings, each with its rule.
const RULES: [(&str, &str); 4] = [
    ("history", RuleName::HistoryLagging.as_str()),
    ("history", RuleName::HistoryIncomplete.as_str()),
    ("backup", RuleName::BackupFailing.as_str()),
    ("secrets", RuleName::SinkFailing.as_str()),
];

pub(super) fn check(read: Read<'_>, say: Say<'_>) {
    for sink in list::<SinkView>(read, "sinks", "/api/v1/sinks", say).unwrap_or_default() {
        let finding = judge("sinks", sink.error, sink.delivered_at).unwrap_or_else(|| {
            let fix = format!("try it with 'wardmesh sinks test {}'", sink.name);
            Finding::doubtful("sinks", "no notification has been delivered yet", fix)
        });
        say(finding.of(sink.name));
    }
    for one in
        list::<ConnectorView>(read, "connectors", "/api/v1/connectors", say).unwrap_or_default()
    {
        let finding = judge("connectors", one.error, one.synced_at).unwrap_or_else(|| {
            Finding::doubtful(
                "connectors",
                "no sync has finished yet",
                "see 'wardmesh connectors list'",
            )
        });
        say(finding.of(one.name));
    }
    findings(read, say);
}

/// Judges a sink or a connector by its own status, which does not change when its finding is closed or suppressed.
/// `None` if it has neither failed nor succeeded.
fn judge(check: &'static str, error: Option<String>, latest: Option<Time>) -> Option<Finding> {
    match error {
        Some(error) => Some(Finding::bad(check, error, format!("see 'wardmesh {check} list'"))),
        None => latest.map(|latest| Finding::good(check, format!("last succeeded at {latest}"))),
    }
}

fn findings(read: Read<'_>, say: Say<'_>) {
    let Some(caller) = checked("history", read("/api/v1/whoami", false), say) else { return };
    if readable("history", &caller, say).is_some_and(|caller: WhoAmI| caller.sites.is_some()) {
        let says = "not checked: its findings belong to no site";
        return say(Finding::doubtful("history", says, "use a token for all sites"));
    }
    for (check, rule) in RULES {
        let Some(findings) = list(read, check, &format!("/api/v1/findings?rule={rule}"), say)
        else {
            return;
        };
        let is_pending =
            |one: &&FindingView| matches!(one.status, FindingStatus::Open | FindingStatus::Ack);
        // A sink's own finding repeats its status, but that of a follower's files has no other source.
        let is_new = |one: &&FindingView| check != "secrets" || one.detail.contains_key("node");
        for finding in findings.iter().filter(is_pending).filter(is_new) {
            let error = finding.detail.get("error").map_or_default(|error| format!(" ({error})"));
            let fix = format!("see 'wardmesh findings explain {}'", finding.id);
            say(Finding::bad(check, format!("{}{error}", finding.title), fix));
        }
    }
}
