//! Brings one feed up to date. A file counts as fetched only once it is stored, so failures are retried.

use std::io::{Read, Seek};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use anyhow::ensure;
use data_encoding::HEXLOWER;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use url::Url;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::advisory::Document;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::feeds;

use super::destination::Destination;
use super::fetch::{Fetched, Fetcher, Status, Validators, shown};
use super::{csaf, nvd, osv, recalls};
use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::upload::Sent;
use crate::progress;

#[derive(Default, Serialize)]
pub(super) struct Report {
    feed: &'static str,
    source: String,
    pub(super) updated: usize,
    pub(super) unchanged: usize,
    pub(super) errors: Vec<String>,
    /// The inventory needs nothing from this source, so it was not asked.
    #[serde(skip)]
    pub(super) is_unneeded: bool,
}

impl Report {
    pub(super) fn fail(&mut self, url: &Url, cause: impl std::fmt::Display) {
        self.errors.push(format!("{}: {cause:#}", shown(url)));
    }

    /// Returns whether the file needs no further attempt.
    pub(super) fn count(&mut self, url: &Url, sent: &Sent) -> bool {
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

pub(super) struct Updater<'a> {
    pub(super) fetcher: Fetcher,
    pub(super) destination: Destination<'a>,
    pub(super) full: bool,
    /// Empty for all that the server has.
    pub(super) ecosystems: &'a [String],
}

/// The update of a feed from one source.
pub(super) struct Run<'a> {
    pub(super) updater: &'a Updater<'a>,
    feed: Feed,
    pub(super) url: &'a Url,
    pub(super) cursor: String,
    pub(super) report: Report,
    /// Outstanding files or records.
    left: &'a AtomicU32,
    /// Whether this update has begun to change the feed's data.
    has_stored: &'a AtomicBool,
    /// The time up to which the source has the publisher's changes.
    pub(super) as_of: Option<Timestamp>,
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

impl Updater<'_> {
    /// Faults of a source go into its report. A failure of the destination ends the update.
    pub(super) fn update(
        &self,
        feed: Feed,
        urls: &[Url],
        mut cursor: String,
    ) -> Result<Vec<Report>, Failure> {
        let mut reports = Vec::new();
        let mut outstanding = 0_u32;
        let mut as_of = None;
        let has_stored = AtomicBool::new(false);
        for url in urls {
            let (report, left) = (
                Report { feed: feed.as_str(), source: shown(url), ..Report::default() },
                AtomicU32::new(0),
            );
            let mut run = Run {
                updater: self,
                feed,
                url,
                cursor,
                report,
                left: &left,
                has_stored: &has_stored,
                as_of: None,
            };
            let status = || format!("updating {feed}, left: {}", left.load(Ordering::Relaxed));
            progress::during(status, || match feed {
                Feed::Csaf => csaf::update(&mut run),
                Feed::Nvd => nvd::update(&mut run),
                Feed::Osv => osv::update(&mut run),
                Feed::Recalls => recalls::update(&mut run),
                _ => run.file(),
            })?;
            (cursor, as_of) = (run.cursor, run.as_of);
            reports.push(run.report);
            outstanding = outstanding.saturating_add(left.into_inner());
        }
        let has_failed = reports.iter().any(|report| !report.errors.is_empty());
        // Data that nothing has changed is as good as before, until it is stale.
        let is_confirmed = !has_failed && reports.iter().any(|report| !report.is_unneeded);
        // A missing feed stays missing, but its absence now counts as a fault.
        let is_missed = || Ok::<_, Failure>(has_failed && self.destination.lacks(feed)?);
        if has_stored.into_inner() || is_confirmed || is_missed()? {
            self.destination.record(feed, &cursor, has_failed.then_some(outstanding), as_of)?;
        }
        Ok(reports)
    }
}

impl Run<'_> {
    pub(super) fn set_left(&self, left: usize) {
        self.left.store(u32::try_from(left).unwrap_or(u32::MAX), Ordering::Relaxed);
    }

    /// Stores the cursor, so that an update that is cut off resumes here.
    pub(super) fn checkpoint(&self) -> Result<(), Failure> {
        if !self.has_stored.load(Ordering::Relaxed) {
            return Ok(());
        }
        let left = self.left.load(Ordering::Relaxed);
        self.updater.destination.record(self.feed, &self.cursor, Some(left), None)
    }

    /// Marks the feed as partial before its first change, so that it does not read as current if the update is cut off.
    fn begin_storing(&self) -> Result<(), Failure> {
        if self.has_stored.swap(true, Ordering::Relaxed) { Ok(()) } else { self.checkpoint() }
    }

    pub(super) fn store(&self, name: &str, bytes: Vec<u8>) -> Result<Sent, Failure> {
        self.begin_storing()?;
        self.updater.destination.store(self.feed, name, bytes)
    }

    /// The inner error says why the file is of no use.
    pub(super) fn store_records(
        &self,
        name: &str,
        file: &mut (impl Read + Seek),
    ) -> Result<Result<Sweep, String>, Failure> {
        self.begin_storing()?;
        self.updater.destination.store_records(name, file)
    }

    /// The position in this source. It is empty with `--full`, and for another source.
    pub(super) fn position<T: DeserializeOwned + Default>(&self) -> T {
        let stored = serde_json::from_str::<(String, T)>(&self.cursor).ok();
        let own = stored
            .filter(|(source, _)| !self.updater.full && *source == fingerprint(shown(self.url)));
        own.map(|(_, position)| position).unwrap_or_default()
    }

    pub(super) fn set_position(&mut self, position: &impl Serialize) {
        self.cursor = json!([fingerprint(shown(self.url)), position]).to_string();
    }

    /// A file below the source's URL, with the same query.
    pub(super) fn below(&self, segments: &[&str]) -> Url {
        let mut url = self.url.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.pop_if_empty().extend(segments);
        }
        url
    }

    fn file(&mut self) -> Result<(), Failure> {
        let (Updater { fetcher, destination, full, .. }, feed, url) =
            (self.updater, self.feed, self.url);
        let source = fingerprint(url.as_str());
        let is_usable = |known: &FileCursor| {
            !full && known.source == source && destination.still_has(&known.name)
        };
        let mut known =
            serde_json::from_str(&self.cursor).ok().filter(is_usable).unwrap_or_default();
        let fetched = fetcher.get_changed(url, &known.validators);
        match fetched.and_then(|fetched| check_kind(feed, &fetched.bytes).map(|()| fetched)) {
            Err(cause) if Status::of(&cause) == Some(304) => self.report.unchanged += 1,
            Err(cause) => self.report.fail(url, cause),
            Ok(Fetched { bytes, validators, .. }) if fingerprint(&bytes) == known.content => {
                known.validators = validators;
                self.report.unchanged += 1;
            }
            Ok(Fetched { bytes, validators, .. }) => {
                let extension = match bytes.trim_ascii_start() {
                    [b'{', ..] => "json",
                    [0x1f, 0x8b, ..] => "csv.gz",
                    _ => "csv",
                };
                let (content, name) = (fingerprint(&bytes), format!("{feed}.{extension}"));
                known = FileCursor { source, content, name, validators };
                let sent = self.store(&known.name, bytes)?;
                self.report.count(url, &sent);
            }
        }
        if self.report.errors.is_empty() {
            self.cursor = json!(known).to_string();
        }
        Ok(())
    }
}

/// Keeps a proxy's error page, or the file of another feed, from replacing good data.
pub(super) fn check_kind(feed: Feed, bytes: &[u8]) -> anyhow::Result<()> {
    let found = match feeds::read(bytes)? {
        Some(Document::KnownExploited(known)) => (!known.cves.is_empty()).then_some(Feed::Kev),
        Some(Document::Scored(_)) => Some(Feed::Epss),
        _ => (!feeds::is_unrelated(bytes)).then_some(Feed::Csaf),
    };
    ensure!(found == Some(feed), "the file holds no {} data", feed.as_str().to_uppercase());
    Ok(())
}

/// Counts consecutive network and server failures.
#[derive(Default)]
pub(super) struct Outages(usize);

impl Outages {
    /// Notes the result of a request. Returns whether to leave the server alone: at once if it limits the rate.
    pub(super) fn is_over<T>(&mut self, result: &anyhow::Result<T>) -> bool {
        let Err(cause) = result else {
            self.0 = 0;
            return false;
        };
        let is_outage = cause.is::<ureq::Error>()
            || cause.is::<std::io::Error>()
            || matches!(Status::of(cause), Some(403 | 500..));
        self.0 = if is_outage { self.0 + 1 } else { 0 };
        self.0 >= 3 || Status::of(cause) == Some(429)
    }
}

pub(super) fn fingerprint(bytes: impl AsRef<[u8]>) -> String {
    HEXLOWER.encode(&Sha256::digest(bytes)[..8])
}
