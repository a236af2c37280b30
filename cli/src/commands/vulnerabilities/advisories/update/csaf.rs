//! Updates CSAF advisories from one archive, or document by document from an index.

use std::collections::BTreeMap;

use url::Url;
use wardmesh_domain::state::vulnerabilities::advisories::ADVISORIES_MAX;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::archive::Item;
use wardmesh_vulnerabilities::feeds::is_unrelated;

use super::fetch::{Fetcher, Status, shown};
use super::index::{self, Listed};
use super::sync::{Outages, Run, check_kind, fingerprint};
use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::bulk::walk;
use crate::commands::vulnerabilities::advisories::files::verify;
use crate::commands::vulnerabilities::advisories::upload::Sent;

/// Documents between two saves of the cursor.
const CHECKPOINT: usize = 500;

/// Publishers correct documents without a new date. Each update therefore compares the checksums of this share, or of
/// [`COMPARED_MIN`] documents.
const COMPARED_SHARE: usize = 20;
const COMPARED_MIN: usize = 50;

/// Words separated by spaces: `REVISION:CONTENT` for each fetched document, and `@SOURCE:NEXT+DUE` for the comparisons.
///
/// The latest time would not do as a cursor: publishers add documents with past dates.
struct Cursor(BTreeMap<String, String>);

impl Cursor {
    fn read(text: &str) -> Self {
        let words = text.split_whitespace().map(|word| word.split_once(':').unwrap_or((word, "")));
        Self(words.map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
    }

    fn text(&self) -> String {
        self.0.iter().map(|(key, value)| format!("{key}:{value}")).collect::<Vec<_>>().join(" ")
    }
}

pub(super) fn update(run: &mut Run<'_>) -> Result<(), Failure> {
    let mut cursor = Cursor::read(&run.cursor);
    match [".tar.gz", ".tgz", ".zip"].iter().any(|end| run.url.path().ends_with(end)) {
        true => from_archive(run, &mut cursor)?,
        false => from_index(run, &mut cursor)?,
    }
    run.cursor = cursor.text();
    Ok(())
}

/// Raise it when the reader of advisories is corrected. Updates then import every document again.
const READER_REVISION: u8 = 1;

fn content(bytes: impl AsRef<[u8]>) -> String {
    format!("{:.8}", fingerprint(format!("{READER_REVISION} {}", fingerprint(bytes))))
}

fn from_archive(run: &mut Run<'_>, cursor: &mut Cursor) -> Result<(), Failure> {
    let (updater, url) = (run.updater, run.url);
    let Ok(mut file) = updater.fetcher.download(url).map_err(|cause| run.report.fail(url, cause))
    else {
        return Ok(());
    };
    if cursor.0.len() > ADVISORIES_MAX {
        cursor.0.clear();
    }
    let (mut met, mut failed) = (0, 0);
    let walked = walk(&mut file, &mut |item| {
        let Item::Document { name, bytes } = item else { return Ok(()) };
        if name.is_empty() || is_unrelated(&bytes) {
            return Ok(());
        }
        let mut member = url.clone();
        member.set_path(&format!("{}/{name}", url.path()));
        let (key, hash, saved) = (fingerprint(name), content(&bytes), file_name(&member));
        met += 1;
        if !updater.full
            && cursor.0.get(&key) == Some(&hash)
            && updater.destination.still_has(&saved)
        {
            run.report.unchanged += 1;
        } else if run.store(&saved, bytes).map(|sent| run.report.count(&member, &sent))? {
            cursor.0.insert(key, hash);
            if run.report.updated.is_multiple_of(CHECKPOINT) {
                run.cursor = cursor.text();
                run.checkpoint()?;
            }
        } else {
            failed += 1;
        }
        Ok(())
    })?;
    match walked {
        Err(cause) => run.report.fail(url, cause),
        Ok(()) if met == 0 => run.report.fail(url, "the archive holds no CSAF documents"),
        Ok(()) => run.set_left(failed),
    }
    Ok(())
}

fn from_index(run: &mut Run<'_>, cursor: &mut Cursor) -> Result<(), Failure> {
    let (updater, url) = (run.updater, run.url);
    let listed = index::documents(&updater.fetcher, url);
    let Ok(mut listed) = listed.map_err(|cause| run.report.fail(url, cause)) else { return Ok(()) };
    // A server that limits the rate should have sent the medical advisories by then.
    listed.sort_by_cached_key(|one| !one.url.path().to_lowercase().contains("icsma"));
    if cursor.0.len() + listed.len() > ADVISORIES_MAX {
        cursor.0 = listed.iter().filter_map(|one| cursor.0.remove_entry(&revision(one))).collect();
    }
    let is_current = |one: &Listed| {
        !updater.full
            && cursor.0.contains_key(&revision(one))
            && updater.destination.still_has(&file_name(&one.url))
    };
    let (current, due): (Vec<_>, Vec<_>) = listed.into_iter().partition(is_current);
    let (mut outages, mut left) = (Outages::default(), due.len());
    run.report.unchanged = current.len();
    run.set_left(left);
    for (done, document) in (1_usize..).zip(&due) {
        let fetched = fetch(&updater.fetcher, document);
        let is_over = outages.is_over(&fetched);
        left -= usize::from(store(run, cursor, document, fetched)?);
        run.set_left(left);
        if is_over {
            run.report.fail(url, format!("gave up with {left} documents left"));
            return Ok(());
        }
        if done.is_multiple_of(CHECKPOINT) {
            run.cursor = cursor.text();
            run.checkpoint()?;
        }
    }
    compare(run, cursor, current)
}

/// Returns whether the document needs no further attempt.
fn store(
    run: &mut Run<'_>,
    cursor: &mut Cursor,
    document: &Listed,
    fetched: anyhow::Result<(Vec<u8>, String)>,
) -> Result<bool, Failure> {
    let (sent, hash) = match fetched {
        Ok((bytes, hash)) => (run.store(&file_name(&document.url), bytes)?, hash),
        Err(cause) => (Sent::Refused(format!("{cause:#}")), String::new()),
    };
    let is_stored = run.report.count(&document.url, &sent);
    match is_stored {
        true => cursor.0.insert(revision(document), hash),
        false => cursor.0.remove(&revision(document)),
    };
    Ok(is_stored)
}

/// Compares the next share of the unchanged documents with their published checksums, or finishes the last share.
fn compare(
    run: &mut Run<'_>,
    cursor: &mut Cursor,
    mut current: Vec<Listed>,
) -> Result<(), Failure> {
    let (fetcher, key) = (&run.updater.fetcher, format!("@{}", fingerprint(shown(run.url))));
    let stored = cursor.0.get(&key).and_then(|value| value.split_once('+'));
    let (mut next, mut due): (usize, usize) =
        stored.and_then(|(next, due)| next.parse().ok().zip(due.parse().ok())).unwrap_or_default();
    if due == 0 {
        due = current.len().div_ceil(COMPARED_SHARE).max(COMPARED_MIN);
    }
    due = due.min(current.len());
    current.sort_by(|a, b| a.url.cmp(&b.url));
    let mut outages = Outages::default();
    while due > 0 {
        let document = &current[next % current.len()];
        let known = cursor.0.get(&revision(document)).cloned();
        let changed = checksum(fetcher, document).and_then(|published| match published {
            Some(published) if Some(checksum_content(&published)) == known => Ok(None),
            _ => fetch(fetcher, document)
                .map(|fetched| Some(fetched).filter(|(_, hash)| Some(hash) != known.as_ref())),
        });
        if outages.is_over(&changed) {
            changed.err().into_iter().for_each(|cause| run.report.fail(&document.url, cause));
            run.set_left(due);
            break;
        }
        if let Some(fetched) = changed.transpose() {
            run.report.unchanged -= 1;
            store(run, cursor, document, fetched)?;
        }
        (next, due) = ((next + 1) % current.len(), due - 1);
    }
    cursor.0.insert(key, format!("{next}+{due}"));
    Ok(())
}

fn checksum_content(published: &[u8]) -> String {
    content(
        String::from_utf8_lossy(published)
            .split_whitespace()
            .next()
            .unwrap_or_default()
            .to_lowercase(),
    )
}

/// A document, and the fingerprint of its published checksum or else of itself.
fn fetch(fetcher: &Fetcher, listed: &Listed) -> anyhow::Result<(Vec<u8>, String)> {
    let bytes = fetcher.get(&listed.url)?.bytes;
    let published = checksum(fetcher, listed).context("cannot fetch its checksum")?;
    if let Some(published) = &published {
        verify(&mut bytes.as_slice(), published)?;
    }
    check_kind(Feed::Csaf, &bytes)?;
    let hash = published.map_or_else(|| content(&bytes), |published| checksum_content(&published));
    Ok((bytes, hash))
}

/// The checksum that the index names, or else one that lies beside the document.
fn checksum(fetcher: &Fetcher, listed: &Listed) -> anyhow::Result<Option<Vec<u8>>> {
    if let Some(url) = &listed.hash {
        return Ok(Some(fetcher.get(url)?.bytes));
    }
    for extension in ["sha512", "sha256"] {
        let mut url = listed.url.clone();
        url.set_path(&format!("{}.{extension}", url.path()));
        match fetcher.get(&url) {
            Err(cause) if matches!(Status::of(&cause), Some(403 | 404)) => {}
            fetched => return Ok(Some(fetched?.bytes)),
        }
    }
    Ok(None)
}

fn revision(listed: &Listed) -> String {
    fingerprint(format!("{} {}", shown(&listed.url), listed.updated))
}

/// A relative path made of the host and the last two segments, which CSAF defines as year and file name.
fn file_name(url: &Url) -> String {
    let safe = |part: Option<&str>| {
        part.unwrap_or_default()
            .replace(|sign: char| !sign.is_ascii_alphanumeric() && !"+-".contains(sign), "_")
    };
    let mut segments = url.path().trim_end_matches(".json").rsplit('/');
    let (name, year) = (safe(segments.next()), safe(segments.next()));
    format!("csaf/{}/{year:.200}/{name:.200}.json", safe(url.host_str()))
}
