//! N20: a follower is away for so long that the log it needs is purged: it comes back by a snapshot,
//! while sensors send.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context;
use serde_json::json;

use super::{Blow, Fault};

pub(super) const FAULT: Fault =
    Fault { id: "N20", what: "snapshot installed under load", needs: &[], strike };

/// A follower that is more than ten snapshot intervals behind gets a snapshot.
const INTERVALS: u64 = 12;

/// The limit for one interval. It detects a stalled log: the write rate varies severalfold with the machine's load.
const INTERVAL_TIMEOUT: Duration = Duration::from_secs(30);

/// Threads that commit small commands.
const WRITERS: u64 = 16;

fn strike(blow: &mut Blow<'_>) -> anyhow::Result<bool> {
    let rig = blow.rig;
    let Some(follower) = rig.claim_follower(blow.turn) else { return Ok(false) };
    let applied = |node: usize| rig.nodes[node].look().map(|view| view.applied);
    let begin = applied(follower.place).context("the follower does not answer")?;
    rig.kill(follower.place)?;
    let (others, is_done) = (rig.others(follower.place), AtomicBool::new(false));
    let written = std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let (is_done, others) = (&is_done, &others);
            scope.spawn(move || write(rig, others, writer, is_done));
        }
        let written = (1..=INTERVALS).try_for_each(|interval| {
            let index = begin + interval * crate::SNAPSHOT_ENTRIES;
            let is_reached = || {
                std::thread::sleep(Duration::from_millis(200));
                others.iter().filter_map(|node| applied(*node)).any(|at| at > index)
            };
            rig.until("the log grows", INTERVAL_TIMEOUT, is_reached).map(drop)
        });
        is_done.store(true, Ordering::Release);
        written
    });
    rig.restart(follower.place)?;
    written?;
    Ok(true)
}

/// Renames a site repeatedly.
fn write(rig: &wardmesh_tests::rig::Rig, nodes: &[usize], writer: u64, is_done: &AtomicBool) {
    for number in (0..100_000_usize).take_while(|_| !is_done.load(Ordering::Acquire)) {
        let node = nodes[number / 50 % nodes.len()];
        let body = json!({ "site": format!("renamed-{writer}"), "title": format!("{number}") });
        // Only the length of the log matters, so a failed write is not repeated.
        let _ = rig.door(node).patient(Duration::from_secs(2)).post("/api/v1/sites", &body);
    }
}
