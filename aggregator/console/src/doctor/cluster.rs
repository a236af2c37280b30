//! Checks of the members' reports: leader, reachability, lag, clocks, versions and the latest backup.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::time::Timestamp;
use wardmesh_model::system::cluster::{BackupView, ClusterView, MemberStatusView};

use super::backup_in_words;

/// Log entries that a member may be behind: a second's worth where much comes in.
const LAG_MAX: u64 = 1_000;

/// Milliseconds by which clocks may differ: beyond it times of one event at two sites are hard to compare.
const CLOCK_DOUBTFUL_MS: u64 = 2_000;

/// Milliseconds by which a node's clock is called wrong by the cluster itself.
const CLOCK_WRONG_MS: u64 = 10_000;

/// A daily backup may fail once without a warning.
const BACKUP_AGE_MAX: Duration = Duration::from_hours(50);

pub(super) const fn is_founded(cluster: &ClusterView) -> bool {
    matches!(cluster.cluster, Some(Some(_)))
}

/// Judges a cluster by what the asked node knows of it. `None` is an answer that could not be read.
pub(super) fn judge(
    cluster: Option<&ClusterView>,
    members: Option<&[MemberStatusView]>,
    say: Say<'_>,
) {
    if cluster.is_some_and(|cluster| !is_founded(cluster)) {
        let says = "this node belongs to none yet";
        let way_out = "where other nodes have one, run 'wardmesh cluster replace' or 'add' there; else 'wardmesh cluster init', once";
        return say(Finding::bad("cluster", says, way_out));
    }
    if let Some(members) = members {
        if let Some(cluster) = cluster {
            say(leader(cluster, members));
        }
        say(quorum(members));
        say(versions(members));
    }
    if let Some(latest) = cluster.and_then(|cluster| cluster.latest_backup.as_ref()) {
        say(backup(latest.as_ref(), clock::now()));
    }
    for status in members.unwrap_or_default() {
        let name = &status.member.name;
        if status.last_contact_ms.is_none() {
            let way_out = format!(
                "start it; if its disk is lost: 'wardmesh cluster replace {} --with ADDRESS'",
                status.member.id
            );
            say(Finding::bad("member", "it is not heard", way_out).of(name));
            continue;
        }
        say(lag(status).of(name));
        say(clock(status).of(name));
    }
}

fn leader(cluster: &ClusterView, members: &[MemberStatusView]) -> Finding {
    match members.iter().find(|status| Some(status.member.id) == cluster.leader) {
        Some(leader) => {
            let (name, term) = (&leader.member.name, cluster.term);
            Finding::good("leader", format!("{name} leads in term {term}"))
        }
        None => {
            let way_out = "start the others, and see that 4434/udp passes between them";
            Finding::bad("leader", "nobody leads: nothing new is taken", way_out)
        }
    }
}

/// How many voters may fail before nothing can be agreed on.
fn quorum(members: &[MemberStatusView]) -> Finding {
    let votes = |status: &&MemberStatusView| status.member.voter;
    let voters = members.iter().filter(votes).count();
    let heard = members.iter().filter(votes).filter(|status| status.last_contact_ms.is_some());
    let (heard, needed) = (heard.count(), voters / 2 + 1);
    let finding = match heard.checked_sub(needed) {
        None => {
            let says = format!("{heard} of {voters} voters are heard, {needed} are needed");
            Finding::bad("quorum", says, "bring the others back")
        }
        Some(0) if voters > 1 => {
            let says = format!("{heard} of {voters} voters are heard: not one more may fail");
            let way_out = if heard < voters { "bring the others back" } else { "add a third node" };
            Finding::doubtful("quorum", says, way_out)
        }
        Some(_) if voters > 1 && voters % 2 == 0 => {
            let says = format!("{voters} voters bear no more failures than {} would", voters - 1);
            Finding::doubtful("quorum", says, "add a node or remove one")
        }
        Some(0) => {
            let says = "one node: what its disk loses is lost";
            Finding::doubtful("quorum", says, "'wardmesh cluster add' two more, or keep backups")
        }
        Some(more) => Finding::good(
            "quorum",
            format!("{heard} of {voters} voters are heard, {more} may fail"),
        ),
    };
    finding.measured("voters", voters).measured("heard", heard)
}

fn versions(members: &[MemberStatusView]) -> Finding {
    let mut by = BTreeMap::<&str, Vec<&str>>::new();
    for status in members {
        if let Some(version) = &status.version {
            by.entry(version).or_default().push(&status.member.name);
        }
    }
    let said: Vec<_> =
        by.iter().map(|(version, names)| format!("{version} ({})", names.join(", "))).collect();
    match by.len() {
        0 => Finding::doubtful("version", "nobody said one", "update all nodes to one build"),
        1 => Finding::good("version", format!("all run {}", said.join(""))),
        _ => Finding::doubtful(
            "version",
            format!("they differ: {}", said.join(", ")),
            "update the older ones, then 'wardmesh cluster upgrade'",
        ),
    }
}

fn backup(latest: Option<&BackupView>, now: Timestamp) -> Finding {
    let (says, fix) = (backup_in_words(latest), "run 'wardmesh snapshot save FILE' every day");
    let Some(latest) = latest else {
        return Finding::doubtful("backup", says, fix);
    };
    let age = now.since(latest.at.0);
    let finding = match age <= BACKUP_AGE_MAX {
        true => Finding::good("backup", says),
        false => {
            Finding::doubtful("backup", format!("{says}, {} hours old", age.as_secs() / 3_600), fix)
        }
    };
    finding.measured("age_seconds", age.as_secs())
}

fn lag(member: &MemberStatusView) -> Finding {
    let lag = member.lag.unwrap_or_default();
    let says = format!("reachable, {lag} entries behind");
    let finding = match lag <= LAG_MAX {
        true => Finding::good("member", says),
        false => Finding::doubtful("member", says, "look at its disk and its line; it catches up"),
    };
    finding.measured("lag", lag)
}

fn clock(member: &MemberStatusView) -> Finding {
    let offset = member.clock_offset_ms.unwrap_or_default();
    let says = format!("it differs by {offset} ms from the asked node's");
    let way_out = "let all machines follow a time server";
    let finding = match offset.unsigned_abs() {
        CLOCK_WRONG_MS.. => Finding::bad("clock", says, way_out),
        CLOCK_DOUBTFUL_MS.. => Finding::doubtful("clock", says, way_out),
        _ => Finding::good("clock", says),
    };
    finding.measured("offset_ms", offset)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::described::completed;

    /// The members by name: whether each is heard, how far behind, its clock, its version.
    fn said(members: &[(&str, bool, u64, i64, &str)], leader: Option<u64>) -> String {
        let member = |(id, (name, heard, lag, clock, version)): (
            usize,
            &(&str, bool, u64, i64, &str),
        )| {
            completed(
                "MemberStatusView",
                json!({"id": id + 1, "name": name, "voter": true, "lag": lag, "clock_offset_ms": clock,
                "last_contact_ms": heard.then_some(0), "version": heard.then_some(version)}),
            )
        };
        let members: Vec<MemberStatusView> = members.iter().enumerate().map(member).collect();
        let mut lines = Vec::new();
        let cluster =
            completed("ClusterView", json!({"cluster": "c-1", "leader": leader, "term": 7}));
        judge(Some(&cluster), Some(&members), &mut |finding| lines.push(finding.to_string()));
        lines.join("\n")
    }

    #[test]
    fn a_missing_or_old_backup_is_a_warning() {
        let now = "2026-01-05T12:00:00Z".parse().unwrap();
        for (latest, line) in [
            (json!(null), "! backup: none recorded"),
            (
                json!({"at": "2026-01-05T02:00:00.000Z", "bytes": 1536, "index": 1}),
                "✓ backup: 2026-01-05T02:00:00.000Z, 1.5 KiB",
            ),
            (
                json!({"at": "2026-01-02T12:00:00.000Z", "bytes": 9, "index": 1}),
                "! backup: 2026-01-02T12:00:00.000Z, 9 B, 72 hours old",
            ),
        ] {
            let latest: Option<BackupView> = serde_json::from_value(latest).unwrap();
            let said = backup(latest.as_ref(), now).to_string();
            assert!(said.starts_with(line), "{said}");
        }
    }

    #[test]
    fn each_fault_has_its_line_and_a_way_out() {
        let well = ("agg-1", true, 0, 0, "0.1.0");
        let whole = said(
            &[well, ("agg-2", true, 3, -40, "0.1.0"), ("agg-3", true, 0, 9, "0.1.0")],
            Some(1),
        );
        assert!(!whole.contains(['!', '✗']), "{whole}");
        assert!(whole.contains("✓ leader: agg-1 leads in term 7"), "{whole}");
        assert!(whole.contains("3 of 3 voters are heard, 1 may fail"), "{whole}");
        let hurt = said(
            &[well, ("agg-2", true, 5_000, 12_000, "0.2.0"), ("agg-3", false, 0, 0, "")],
            Some(1),
        );
        for line in [
            "! quorum: 2 of 3 voters are heard: not one more may fail",
            "! version: they differ: 0.1.0 (agg-1), 0.2.0 (agg-2)",
            "! member agg-2: reachable, 5000 entries behind",
            "✗ clock agg-2: it differs by 12000 ms",
            "✗ member agg-3: it is not heard; start it; if its disk is lost: 'wardmesh cluster replace 3",
        ] {
            assert!(hurt.contains(line), "{line}\n{hurt}");
        }
        let gone = said(&[well, ("agg-2", false, 0, 0, ""), ("agg-3", false, 0, 0, "")], None);
        for line in ["✗ leader: nobody leads", "✗ quorum: 1 of 3 voters are heard, 2 are needed"]
        {
            assert!(gone.contains(line), "{line}\n{gone}");
        }
        assert!(said(&[well], Some(1)).contains("! quorum: one node"));
        let mut lines = Vec::new();
        let unfounded = completed("ClusterView", json!({"cluster": null}));
        judge(Some(&unfounded), Some(&[]), &mut |finding| lines.push(finding.to_string()));
        assert!(lines.len() == 1 && lines.join("").contains("wardmesh cluster init"), "{lines:?}");
    }
}
