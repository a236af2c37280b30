//! Updates OSV's records from each ecosystem's archive, and afterwards from its list of changes.
//!
//! An ecosystem is fetched once the inventory has one of its packages. It is then fetched whole, so that the requests name no package.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Cursor;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::osv::{ECOSYSTEMS, ecosystem};
use wardmesh_vulnerabilities::advisories::records::{read, time};

use super::fetch::Status;
use super::sync::{Outages, Run};
use crate::commands::prelude::*;

/// With more changed records than this, the archive is fetched instead.
const CHANGES_MAX: usize = 500;

/// By ecosystem: the time of the latest stored change in nanoseconds, and the generation of the watch list.
type Position = BTreeMap<String, (u64, u32)>;

/// The rows of `modified_id.csv`, the oldest first.
fn changes(run: &Run<'_>, ecosystem: &str) -> anyhow::Result<Vec<(Timestamp, String)>> {
    let bytes = run.updater.fetcher.get(&run.below(&[ecosystem, "modified_id.csv"]))?.bytes;
    let text = String::from_utf8_lossy(&bytes);
    let rows = text.lines().filter(|line| !line.trim().is_empty()).map(|line| {
        let (at, id) = line.trim().split_once(',')?;
        Some((time(at)?, id.to_owned()))
    });
    let mut rows: Vec<_> =
        rows.collect::<Option<_>>().context("modified_id.csv does not list times and IDs")?;
    rows.sort();
    Ok(rows)
}

pub(super) fn update(run: &mut Run<'_>) -> Result<(), Failure> {
    let (chosen, mut position): (_, Position) = (run.updater.ecosystems, run.position());
    let needed = run.updater.destination.watch_list(|list| {
        BTreeSet::from_iter(list.products.iter().filter_map(|(key, _)| ecosystem(key)))
    })?;
    let all: Vec<_> = ECOSYSTEMS
        .iter()
        .map(|(name, _)| *name)
        .filter(|name| chosen.is_empty() || chosen.iter().any(|one| one == name))
        .collect();
    let is_needed = |name: &&str| {
        let in_inventory = needed.as_ref().is_none_or(|needed| needed.contains(name));
        in_inventory || run.updater.full || !chosen.is_empty() || position.contains_key(*name)
    };
    let all = Vec::from_iter(all.into_iter().filter(is_needed));
    if all.is_empty() {
        note("note: OSV is not fetched, because no device has a package that it covers");
        run.report.is_unneeded = true;
        return Ok(());
    }
    let (mut outages, mut absent, mut done) = (Outages::default(), Vec::new(), Vec::new());
    for ecosystem in &all {
        run.set_left(all.len() - absent.len() - done.len());
        let result = match changes(run, ecosystem) {
            Err(cause)
                if Status::of(&cause) == Some(404)
                    && chosen.is_empty()
                    && !position.contains_key(*ecosystem) =>
            {
                absent.push(*ecosystem);
                continue;
            }
            Err(cause) => Err(cause),
            Ok(rows) => {
                run.as_of = run.as_of.max(rows.last().map(|(at, _)| *at));
                update_ecosystem(run, ecosystem, &rows, &mut position)?
            }
        };
        run.set_position(&position);
        let is_over = outages.is_over(&result);
        match result {
            Ok(()) => done.push(*ecosystem),
            Err(cause) => run.report.fail(&run.below(&[ecosystem]), cause),
        }
        run.set_left(all.len() - absent.len() - done.len());
        run.checkpoint()?;
        if is_over {
            break;
        }
    }
    match absent.len() {
        0 => {}
        count if count == all.len() => {
            run.report.fail(run.url, "the server has no ecosystem of OSV")
        }
        _ => note(&format!(
            "note: the OSV server lacks {}, so their packages are not covered",
            absent.join(", ")
        )),
    }
    // A quiet ecosystem is as current as the server's latest change.
    for (ecosystem, as_of) in done.into_iter().filter_map(|name| Some((name, run.as_of?))) {
        let generation = position.get(ecosystem).map_or(0, |(_, generation)| *generation);
        run.updater.destination.date_part(Feed::Osv, ecosystem, generation, as_of)?;
    }
    Ok(())
}

/// The inner error is a fault of the source.
fn update_ecosystem(
    run: &mut Run<'_>,
    ecosystem: &str,
    rows: &[(Timestamp, String)],
    position: &mut Position,
) -> Result<anyhow::Result<()>, Failure> {
    let (destination, archive) = (&run.updater.destination, format!("osv/{ecosystem}/all.zip"));
    let wanted =
        destination.watch_list(|list| (list.generation(Some(ecosystem)), list.latest()))?;
    let (needed, latest) = wanted.unwrap_or_default();
    let after = |since: u64| &rows[rows.partition_point(|(at, _)| at.as_nanos() <= since)..];
    let known = position
        .get(ecosystem)
        .copied()
        .filter(|(_, own)| *own >= needed && destination.still_has(&archive));
    let (mut since, generation) = match known {
        Some((since, _)) if after(since).is_empty() => {
            run.report.unchanged += 1;
            return Ok(Ok(()));
        }
        Some(known @ (since, _)) if wanted.is_some() && after(since).len() <= CHANGES_MAX => known,
        _ => {
            let stored = match run.updater.fetcher.download(&run.below(&[ecosystem, "all.zip"])) {
                Ok(mut file) => run.store_records(&archive, &mut file)?.map_err(anyhow::Error::msg),
                Err(cause) => Err(cause),
            };
            match stored {
                Ok(sweep) => (sweep.as_of.unwrap_or_default().as_nanos(), latest),
                Err(cause) => return Ok(Err(cause)),
            }
        }
    };
    run.report.updated += 1;
    // The archive may be older than the list. A folder gets these changes with the next archive.
    let (mut fetched, mut result) = (Vec::new(), Ok(()));
    for same_time in after(since).chunk_by(|a, b| a.0 == b.0).filter(|_| wanted.is_some()) {
        result = same_time.iter().try_for_each(|(_, id)| {
            let bytes =
                run.updater.fetcher.get(&run.below(&[ecosystem, &format!("{id}.json")]))?.bytes;
            let json = String::from_utf8(bytes)?;
            read(&json, None).map_err(|cause| anyhow::anyhow!("{id:.80}: {cause}"))?;
            fetched.push(json);
            anyhow::Ok(())
        });
        match result {
            Ok(()) => since = same_time[0].0.as_nanos(),
            Err(_) => break,
        }
    }
    if !fetched.is_empty() {
        let mut list = Cursor::new(format!("[{}]", fetched.join(",")));
        if let Err(cause) =
            run.store_records(&format!("osv/{ecosystem}/changes.json"), &mut list)?
        {
            return Ok(Err(anyhow::Error::msg(cause)));
        }
    }
    position.insert(ecosystem.to_owned(), (since, generation));
    Ok(result)
}
