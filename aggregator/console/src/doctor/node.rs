//! Checks of one node's metrics: free disk space, encryption, certificate expiry, state digests, the apply version and loopback trust.

use wardmesh_common::clock;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::encryption::Encryption;
use wardmesh_common::time::Timestamp;

const MIB: f64 = 1024.0 * 1024.0;

/// Free below which a node takes nothing new, MiB, unless it is configured otherwise (`disk.low_bytes`).
const LOW_MIB: f64 = 512.0;

/// The share of a volume that should be free, percent.
const FREE_PERCENT: f64 = 10.0;

/// Days before its end that a certificate should have been renewed: nodes renew what they sign for themselves with ten left.
const RENEWED_BEFORE_DAYS: i64 = 7;

const DAY: i64 = 86_400;

/// Judges a node by its metrics.
pub(super) fn judge(name: &str, metrics: &str, say: Say<'_>) {
    let one = |metric| samples(metrics, metric).next().map(|(_, value)| value);
    if let (Some(free), Some(total)) =
        (one("wardmesh_disk_free_bytes"), one("wardmesh_disk_total_bytes"))
    {
        say(disk(free / MIB, total / MIB).of(name));
        say(encryption(metrics).of(name));
    }
    if let (Some(peers), Some(mismatches)) =
        (one("wardmesh_state_digest_peers"), one("wardmesh_state_digest_mismatches"))
        && peers > 0.0
    {
        say(digest(peers as u64, mismatches as u64).of(name));
    }
    if let (Some(current), Some(supported)) =
        (one("wardmesh_apply_version"), one("wardmesh_apply_version_supported"))
        && (1.0..supported).contains(&current)
    {
        let says = format!("the cluster is at {current} and this node supports {supported}");
        let fix = "when all nodes run this build, run 'wardmesh cluster upgrade', which rules out a rollback";
        say(Finding::doubtful("apply version", says, fix).of(name));
    }
    if one("wardmesh_http_trust_loopback").is_some_and(|value| value > 0.0) {
        let says = "requests from its host, also through a local reverse proxy, are administrators without a token";
        say(Finding::doubtful("access", says, "set http.trust_loopback = false").of(name));
    }
    for (labels, until) in samples(metrics, "wardmesh_certificate_expiry_timestamp_seconds") {
        let purpose = labels.split('"').nth(1).unwrap_or_default();
        say(certificate(until as i64, clock::now()).of(format!("{name} {purpose}").trim()));
    }
}

/// A metric's samples: labels, as they stand between the braces, and value.
fn samples<'a>(metrics: &'a str, name: &'a str) -> impl Iterator<Item = (&'a str, f64)> {
    metrics.lines().filter_map(move |line| {
        let rest = line.strip_prefix(name)?;
        let (labels, value) = match rest.strip_prefix('{') {
            Some(labelled) => labelled.split_once('}')?,
            None => ("", rest),
        };
        Some((labels, value.strip_prefix(' ')?.split(' ').next()?.parse().ok()?))
    })
}

fn disk(free: f64, total: f64) -> Finding {
    let says = format!("{free:.0} of {total:.0} MiB are free");
    let way_out = "free space, enlarge the volume, or lower retention.archive_bytes";
    let finding = match free {
        free if free < LOW_MIB => Finding::bad("disk", says, way_out),
        free if free * 100.0 < total * FREE_PERCENT => Finding::doubtful("disk", says, way_out),
        _ => Finding::good("disk", says),
    };
    finding.measured("free_mib", free.round())
}

/// Never fails, also under `--strict`: a volume may be encrypted where the node cannot see it.
fn encryption(metrics: &str) -> Finding {
    // Nodes before 0.6.0 lack the metric.
    let label = samples(metrics, "wardmesh_disk_encryption")
        .find_map(|(labels, _)| labels.split('"').nth(1));
    let state = label.map_or(Encryption::Unknown, Encryption::from_label);
    let says = match state {
        Encryption::DmCrypt => "the data folder is on an encrypted volume (dm-crypt)",
        Encryption::NotFound => {
            "cannot tell: dm-crypt does not cover the data folder, but a hypervisor, SAN or drive may encrypt it"
        }
        _ => "cannot tell whether the data folder is on an encrypted volume",
    };
    let mut finding = Finding::good("encryption", says).measured("state", state.as_str());
    if state != Encryption::DmCrypt {
        finding.verdict = wardmesh_common::doctor::Verdict::Unknown;
        finding.fix = "see docs/administer/single-server.md#encrypt-the-data-folder".to_owned();
    }
    finding
}

fn digest(peers: u64, mismatches: u64) -> Finding {
    let finding = match mismatches {
        0 => Finding::good(
            "digest",
            format!("the state matches {peers} of {peers} compared members"),
        ),
        _ => Finding::bad(
            "digest",
            format!("the state differs from {mismatches} of {peers} compared members"),
            "replace the node that differs from the majority: see docs/alerts.md#wardmeshstatediverged",
        ),
    };
    finding.measured("peers", peers).measured("mismatches", mismatches)
}

fn certificate(until: i64, now: Timestamp) -> Finding {
    let left = until - i64::try_from(now.as_nanos() / 1_000_000_000).unwrap_or(i64::MAX);
    let way_out = "renew it: the node reads the files again";
    let days = left / DAY;
    let finding = match days {
        _ if left <= 0 => Finding::bad("certificate", "it has expired", way_out),
        days if days < RENEWED_BEFORE_DAYS => {
            Finding::doubtful("certificate", format!("expires in {days} days"), way_out)
        }
        days => Finding::good("certificate", format!("expires in {days} days")),
    };
    finding.measured("days", days)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_pending_upgrade_is_reported() {
        for (current, expected) in [(0, 0), (1, 1), (2, 1), (3, 0)] {
            let metrics =
                format!("wardmesh_apply_version_supported 3\nwardmesh_apply_version {current}\n");
            let mut lines = Vec::new();
            judge("agg-1", &metrics, &mut |finding| lines.push(finding.to_string()));
            let says = format!(
                "! apply version agg-1: the cluster is at {current} and this node supports 3"
            );
            assert_eq!(lines.len(), expected, "{lines:?}");
            assert!(lines.iter().all(|line| line.starts_with(&says)), "{lines:?}");
        }
    }

    #[test]
    fn only_found_encryption_gets_a_tick() {
        for (state, expected) in [
            (Encryption::DmCrypt.as_str(), "the data folder is on an encrypted volume"),
            (Encryption::NotFound.as_str(), "cannot tell: dm-crypt does not cover"),
            (Encryption::Unknown.as_str(), "cannot tell whether"),
            ("of-a-later-release", "cannot tell whether"),
        ] {
            let metrics = format!("wardmesh_disk_encryption{{state=\"{state}\"}} 1\n");
            let line = encryption(&metrics).to_string();
            let mark = if state == Encryption::DmCrypt.as_str() { '✓' } else { '?' };
            assert!(line.starts_with(&format!("{mark} encryption: {expected}")), "{line}");
        }
    }

    #[test]
    fn a_nodes_own_figures_are_read_and_judged() {
        let now = i64::try_from(clock::now().as_nanos() / 1_000_000_000).unwrap_or_default();
        let metrics = format!(
            "# TYPE wardmesh_disk_free_bytes gauge\nwardmesh_disk_free_bytes 1073741824\n\
             wardmesh_disk_total_bytes 107374182400\nwardmesh_http_trust_loopback 1\n\
             wardmesh_certificate_expiry_timestamp_seconds{{purpose=\"ingest\"}} {}\n\
             wardmesh_certificate_expiry_timestamp_seconds{{purpose=\"raft\"}} {}.0\n",
            now + 90 * DAY + 60,
            now - 5
        );
        let mut lines = Vec::new();
        judge("agg-1", &metrics, &mut |finding| lines.push(finding.to_string()));
        let expected = [
            "! disk agg-1: 1024 of 102400 MiB are free; free space",
            "? encryption agg-1: cannot tell whether",
            "! access agg-1: requests from its host",
            "✓ certificate agg-1 ingest: expires in 90 days",
            "✗ certificate agg-1 raft: it has expired; renew it",
        ];
        assert_eq!(lines.len(), expected.len(), "{lines:?}");
        for (line, begin) in lines.iter().zip(expected) {
            assert!(line.starts_with(begin), "{line}");
        }
    }
}
