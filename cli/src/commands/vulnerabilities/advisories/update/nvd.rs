//! Updates NVD's records from its yearly feeds, and afterwards from its feed of the last eight days.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Seek};
use std::time::Duration;

use anyhow::ensure;
use flate2::bufread::MultiGzDecoder;
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::advisory::cve;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_inventory::local_time::year_of;
use wardmesh_vulnerabilities::advisories::records::time;
use wardmesh_vulnerabilities::feeds::freshness::{NVD_FIRST_YEAR, SYNCED, last_nvd_year};

use super::fetch::Status;
use super::sync::{Outages, Run};
use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::files::hex_digest;

const MODIFIED: &str = "modified";

/// The `modified` feed holds eight days. One is kept as a margin.
const INCREMENT_MAX: Duration = Duration::from_hours(7 * 24);

/// The unpacked size of one feed.
const FEED_BYTES_MAX: u64 = 8 << 30;

#[derive(Default, Deserialize, Serialize)]
struct Position {
    /// The SHA-256 of each stored feed, and the generation of the watch list that filtered it.
    files: BTreeMap<String, (String, u32)>,
    /// The date of the `modified` feed at the latest complete update.
    synced: Option<String>,
}

struct Meta {
    modified: Timestamp,
    sha256: String,
}

fn meta(run: &Run<'_>, name: &str) -> anyhow::Result<Meta> {
    let bytes = run.updater.fetcher.get(&run.below(&[&format!("nvdcve-2.0-{name}.meta")]))?.bytes;
    let text = String::from_utf8_lossy(&bytes);
    let value = |key: &str| {
        text.lines().find_map(|line| Some(line.trim().strip_prefix(key)?.strip_prefix(':')?.trim()))
    };
    let meta = value("lastModifiedDate").and_then(time).zip(value("sha256"));
    let (modified, sha256) = meta.context("its .meta file lacks lastModifiedDate or sha256")?;
    Ok(Meta { modified, sha256: format!("{:.64}", sha256.to_lowercase()) })
}

fn download(run: &Run<'_>, name: &str, meta: &Meta) -> anyhow::Result<File> {
    let mut file = run.updater.fetcher.download(&run.below(&[name]))?;
    let unpacked = io::Read::take(MultiGzDecoder::new(BufReader::new(&file)), FEED_BYTES_MAX);
    let hash = hex_digest::<Sha256>(unpacked)
        .map_err(|cause| anyhow::anyhow!("cannot unpack it: {cause}"))?;
    ensure!(
        hash == meta.sha256,
        "its hash differs from its .meta file: it was changed or is incomplete"
    );
    file.rewind()?;
    Ok(file)
}

pub(super) fn update(run: &mut Run<'_>) -> Result<(), Failure> {
    let (destination, mut position): (_, Position) = (&run.updater.destination, run.position());
    let Ok(latest) = meta(run, MODIFIED).map_err(|cause| run.report.fail(run.url, cause)) else {
        return Ok(());
    };
    let wanted = destination.watch_list(|list| {
        let years =
            list.overdue.iter().filter_map(|id| Some(cve(id)?.0.max(NVD_FIRST_YEAR).to_string()));
        (list.generation(None), list.latest(), years.collect::<Vec<_>>())
    })?;
    // A folder is imported as a whole, so its yearly feeds have to be current.
    let is_recent = wanted.is_some()
        && position
            .synced
            .as_deref()
            .and_then(time)
            .is_some_and(|at| latest.modified.since(at) <= INCREMENT_MAX);
    let (needed, generation, overdue) = wanted.unwrap_or_default();
    let file_of = |name: &str| format!("nvdcve-2.0-{name}.json.gz");
    position.files.retain(|name, (_, own)| {
        *own >= needed
            && !overdue.contains(name)
            && destination.still_has(&format!("nvd/{}", file_of(name)))
    });
    let years = (NVD_FIRST_YEAR..=year_of(latest.modified)).rev().map(|year| year.to_string());
    let (settled, mut due): (Vec<_>, Vec<_>) =
        years.partition(|year| is_recent && position.files.contains_key(year));
    // A yearly feed may lack changes that an earlier `modified` feed had, and that were filtered out then.
    if due.iter().any(|year| !position.files.contains_key(year)) {
        position.files.remove(MODIFIED);
    }
    due.push(MODIFIED.to_owned());
    run.report.unchanged = settled.len();
    let (mut outages, mut left) = (Outages::default(), due.len());
    for name in due {
        run.set_left(left);
        let (file, known) = (file_of(&name), position.files.get(&name).map(|(hash, _)| hash));
        let meta = if name == MODIFIED {
            Ok(Meta { sha256: latest.sha256.clone(), ..latest })
        } else {
            meta(run, &name)
        };
        let fetched = meta.and_then(|meta| match known == Some(&meta.sha256) {
            true => Ok(None),
            false => Ok(Some((download(run, &file, &meta)?, meta.sha256))),
        });
        let (is_over, url) = (outages.is_over(&fetched), run.below(&[&file]));
        let is_early = name.parse().is_ok_and(|year: u16| year > last_nvd_year(latest.modified));
        left -= 1;
        match fetched {
            Err(cause) if is_early && Status::of(&cause) == Some(404) => {}
            Ok(None) => run.report.unchanged += 1,
            Ok(Some((mut download, hash))) => {
                match run.store_records(&format!("nvd/{file}"), &mut download)? {
                    Ok(_) => {
                        run.report.updated += 1;
                        position.files.insert(name, (hash, generation));
                        run.set_position(&position);
                        run.set_left(left);
                        run.checkpoint()?;
                    }
                    Err(cause) => {
                        left += 1;
                        run.report.fail(&url, cause);
                    }
                }
            }
            Err(cause) => {
                left += 1;
                run.report.fail(&url, cause);
            }
        }
        if is_over {
            break;
        }
    }
    run.set_left(left);
    if run.report.errors.is_empty() {
        (position.synced, run.as_of) =
            (Some(latest.modified.to_rfc3339_millis()), Some(latest.modified));
        destination.date_part(Feed::Nvd, SYNCED, 0, latest.modified)?;
    }
    run.set_position(&position);
    Ok(())
}
