//! `analyze --baseline`: earlier captures that show what is normal.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::State;
use wardmesh_node::offline::Offline;

use super::ingest::{self, Totals};
use super::inputs::Input;
use crate::commands::prelude::*;

/// The rules compare five weeks, of which one should be baseline.
const GAP_MAX: Duration = Duration::from_hours(28 * 24);

const SPAN_MIN: Duration = Duration::from_hours(6 * 24);

/// Reads the earlier captures, and ends the learning period of their sites.
pub(super) fn learn(
    earlier: &[Input],
    inputs: &[Input],
    cluster: &mut Offline,
) -> Result<Totals, Failure> {
    if earlier.is_empty() {
        return Ok(Totals::default());
    }
    if let Some(Input { site, .. }) =
        inputs.iter().find(|input| earlier.iter().all(|one| one.site != input.site))
    {
        return Err(Failure::Usage(format!(
            "site '{site}' has no baseline: pass one as --baseline {site}=FILE"
        )));
    }
    let totals = ingest::run(earlier, cluster)?;
    if totals.packets == 0 {
        return Err(anyhow::anyhow!("the baseline has no readable packet").into());
    }
    let state = cluster.state();
    let tenant = TenantId::default_tenant();
    let times = state.devices(&tenant, None).map(|device| (device.first_seen, device.last_seen));
    let span = times.reduce(|(first, last), (from, to)| (first.min(from), last.max(to)));
    if span.is_some_and(|(first, last)| last.since(first) < SPAN_MIN) {
        note("warning: the baseline is shorter than a week, so weekly jobs will look new");
    }
    drop(state);
    cluster.end_learning();
    Ok(totals)
}

/// Refuses captures that cannot be compared with their baseline, by their own time.
pub(super) fn check_order(state: &State) -> Result<(), Failure> {
    for site in state.sites(&TenantId::default_tenant()) {
        let Some((end, last)) = state.baseline_end(&site.tenant, &site.id).zip(site.last_event)
        else {
            continue;
        };
        let fault = match last.since(end) {
            Duration::ZERO => "must be earlier than its other captures",
            gap if gap > GAP_MAX => "ends more than 28 days before its other captures do",
            _ => continue,
        };
        return Err(anyhow::anyhow!(
            "the baseline of site '{}' {fault}: it ends at {:.19}Z",
            site.id,
            end.to_string()
        )
        .into());
    }
    Ok(())
}

/// Says which behaviours could not have been found.
pub(super) fn note_coverage(client: &Client) -> Result<(), Failure> {
    let rows = client.whole("/api/v1/detection/coverage")?.items;
    if rows.iter().any(|row| row["state"] == "learning") {
        note(
            "note: without --baseline, attacks that differ from normal behaviour are not detected.",
        );
        return Ok(());
    }
    let mut unseen = BTreeMap::<_, BTreeSet<_>>::new();
    // A technique without a rule is never visible in traffic, whatever the capture.
    for row in rows.iter().filter(|row| row["state"] != "watched" && !at(row, "/rule").is_empty()) {
        unseen.entry((at(row, "/site"), at(row, "/reason"))).or_default().insert(at(row, "/rule"));
    }
    for ((site, reason), rules) in unseen {
        note(&format!(
            "note: not visible at {site}: {} ({reason})",
            Vec::from_iter(rules).join(", ")
        ));
    }
    Ok(())
}
