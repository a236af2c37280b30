//! Brings one feed up to date. A file counts as fetched only once it is stored, so failures are retried.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest, Sha256};
use url::Url;
use wardmesh_aggregator::analysis::feeds;
use wardmesh_aggregator::state::advisories::ADVISORIES_MAX;
use wardmesh_aggregator::state::feeds::Feed;
use wardmesh_common::advisory::Document;

use super::destination::Destination;
use super::fetch::{Fetched, Fetcher, Status, Validators, shown};
use super::index::{self, Listed};
use crate::access::note;
use crate::commands::advisories::files::verify;
use crate::commands::advisories::upload::Sent;
use crate::failure::Failure;
use crate::progress;

/// Documents between two saves of the cursor.
const CHECKPOINT: usize = 500;

/// Consecutive network or server failures after which a feed is given up.
const OUTAGES_MAX: usize = 3;

#[derive(Default, Serialize)]
pub(super) struct Report {
    feed: &'static str,
    source: String,
    pub(super) updated: usize,
    pub(super) unchanged: usize,
    pub(super) errors: Vec<String>,
}

impl Report {
    fn fail(&mut self, url: &Url, cause: impl std::fmt::Display) {
        self.errors.push(format!("{}: {cause:#}", shown(url)));
    }

    /// Returns whether the file needs no further attempt.
    fn count(&mut self, url: &Url, sent: &Sent) -> bool {
        match sent {
            Sent::Imported { .. } => self.updated += 1,
            Sent::Skipped(reason) => {
                note(&format!("{}: {reason}", shown(url)));
                self.unchanged += 1;
            }
            Sent::Refused(reason) => self.fail(url, reason),
        }
        !matches!(sent, Sent::Refused(_))
    }
}

/// The cursor of a feed that is one file.
#[derive(Default, Deserialize, Serialize)]
struct FileCursor {
    /// Fingerprints of the URL and of the bytes.
    source: String,
    content: String,
    name: String,
    validators: Validators,
}

pub(super) struct Updater {
    pub(super) fetcher: Fetcher,
    pub(super) destination: Destination,
    pub(super) full: bool,
}

impl Updater {
    /// Faults of the source go into the report. A failure of the destination ends the update.
    pub(super) fn update(&self, feed: Feed, url: &Url) -> Result<Report, Failure> {
        let mut report = Report { feed: feed.as_str(), source: shown(url), ..Report::default() };
        let (cursor, left) = (self.destination.cursor(feed)?, AtomicUsize::new(1));
        let status = || format!("updating {feed}, files left: {}", left.load(Ordering::Relaxed));
        progress::during(status, || match feed {
            Feed::Csaf => self.documents(url, &cursor, &left, &mut report),
            _ => self.file(feed, url, &cursor, &mut report),
        })?;
        Ok(report)
    }

    fn file(
        &self,
        feed: Feed,
        url: &Url,
        cursor: &str,
        report: &mut Report,
    ) -> Result<(), Failure> {
        let source = fingerprint(url.as_str());
        let is_usable = |known: &FileCursor| {
            !self.full && known.source == source && self.destination.still_has(&known.name)
        };
        let mut known = serde_json::from_str(cursor).ok().filter(is_usable).unwrap_or_default();
        let fetched = self.fetcher.get_changed(url, &known.validators);
        match fetched.and_then(|fetched| check_kind(feed, &fetched.bytes).map(|()| fetched)) {
            Err(cause) if Status::of(&cause) == Some(304) => report.unchanged += 1,
            Err(cause) => report.fail(url, cause),
            Ok(Fetched { bytes, validators, .. }) if fingerprint(&bytes) == known.content => {
                known.validators = validators;
                report.unchanged += 1;
            }
            Ok(Fetched { bytes, validators, .. }) => {
                let extension = match bytes.trim_ascii_start() {
                    [b'{', ..] => "json",
                    [0x1f, 0x8b, ..] => "csv.gz",
                    _ => "csv",
                };
                known = FileCursor {
                    source,
                    content: fingerprint(&bytes),
                    name: format!("{feed}.{extension}"),
                    validators,
                };
                report.count(url, &self.destination.store(&known.name, bytes)?);
            }
        }
        if report.errors.is_empty() {
            self.destination.record(feed, &json!(known).to_string(), true)?;
        }
        Ok(())
    }

    /// The cursor lists the fetched revisions. The latest time would not do: publishers add documents with past dates.
    fn documents(
        &self,
        url: &Url,
        cursor: &str,
        left: &AtomicUsize,
        report: &mut Report,
    ) -> Result<(), Failure> {
        let listed = index::documents(&self.fetcher, url);
        let Ok(mut listed) = listed.map_err(|cause| report.fail(url, cause)) else { return Ok(()) };
        let mut fetched: BTreeSet<_> = cursor.split_whitespace().map(str::to_owned).collect();
        if fetched.len() + listed.len() > ADVISORIES_MAX {
            fetched = listed.iter().map(revision).filter(|one| fetched.contains(one)).collect();
        }
        let is_current = |one: &mut Listed| {
            !self.full
                && fetched.contains(&revision(one))
                && self.destination.still_has(&file_name(&one.url))
        };
        report.unchanged = listed.extract_if(.., is_current).count();
        let record = |fetched: &BTreeSet<String>, complete| {
            let cursor = fetched.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
            self.destination.record(Feed::Csaf, &cursor, complete)
        };
        let mut outages = 0;
        for (done, document) in (1..).zip(&listed) {
            let bytes = self.document(document);
            outages = if bytes.as_ref().is_err_and(is_outage) { outages + 1 } else { 0 };
            let sent = match bytes {
                Ok(bytes) => self.destination.store(&file_name(&document.url), bytes)?,
                Err(cause) => Sent::Refused(format!("{cause:#}")),
            };
            fetched.extend(report.count(&document.url, &sent).then(|| revision(document)));
            left.store(listed.len() - done, Ordering::Relaxed);
            if outages == OUTAGES_MAX {
                report.fail(url, format!("gave up with {} documents left", listed.len() - done));
                break;
            }
            if done % CHECKPOINT == 0 {
                record(&fetched, false)?;
            }
        }
        record(&fetched, report.errors.is_empty())
    }

    fn document(&self, listed: &Listed) -> anyhow::Result<Vec<u8>> {
        let bytes = self.fetcher.get(&listed.url)?.bytes;
        if let Some(published) = self.checksum(listed).context("cannot fetch its checksum")? {
            verify(&bytes, &published)?;
        }
        check_kind(Feed::Csaf, &bytes).map(|()| bytes)
    }

    /// The checksum that the index names, or else one that lies beside the document.
    fn checksum(&self, listed: &Listed) -> anyhow::Result<Option<Vec<u8>>> {
        if let Some(url) = &listed.hash {
            return Ok(Some(self.fetcher.get(url)?.bytes));
        }
        for extension in ["sha512", "sha256"] {
            let mut url = listed.url.clone();
            url.set_path(&format!("{}.{extension}", url.path()));
            match self.fetcher.get(&url) {
                Err(cause) if matches!(Status::of(&cause), Some(403 | 404)) => {}
                fetched => return Ok(Some(fetched?.bytes)),
            }
        }
        Ok(None)
    }
}

/// Keeps a proxy's error page, or the file of another feed, from replacing good data.
fn check_kind(feed: Feed, bytes: &[u8]) -> anyhow::Result<()> {
    let found = match feeds::read(bytes)? {
        Some(Document::KnownExploited(known)) => (!known.cves.is_empty()).then_some(Feed::Kev),
        Some(Document::Scored(_)) => Some(Feed::Epss),
        _ => (!feeds::is_unrelated(bytes)).then_some(Feed::Csaf),
    };
    ensure!(found == Some(feed), "the file holds no {} data", feed.as_str().to_uppercase());
    Ok(())
}

fn is_outage(cause: &anyhow::Error) -> bool {
    cause.is::<ureq::Error>()
        || cause.is::<std::io::Error>()
        || matches!(Status::of(cause), Some(429 | 500..))
}

fn fingerprint(bytes: impl AsRef<[u8]>) -> String {
    format!("{:.16x}", Sha256::digest(bytes))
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
