//! Sends advisory, CVE, KEV, EPSS and recall files to a cluster.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::feeds::freshness::SYNCED;
use wardmesh_vulnerabilities::feeds::is_unrelated;
use wardmesh_vulnerabilities::{exposures, recalls};

use super::bulk::Importer;
use super::saved::SavedState;
use super::{files, refusal};
use crate::commands::prelude::*;
use crate::{feeds, progress};

/// Folders with more files of single records are unpacked archives, and are filtered as such.
const SINGLE_RECORDS_MAX: usize = 1_000;

#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    /// Replace KEV or EPSS data even with an older version.
    pub(crate) force: bool,
    /// Store every CVE record.
    pub(crate) all: bool,
}

/// The result of an import.
#[derive(Default, serde::Serialize)]
pub(crate) struct Uploaded {
    imported: usize,
    products: u64,
    beside: usize,
    /// CVE records that were stored, and that were left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    records: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    filtered: Option<u64>,
    /// The `file` and `reason` of each invalid document.
    pub(crate) refused: Vec<Value>,
    /// The same for each document that is older than the stored one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<Value>,
}

impl Uploaded {
    fn count(&mut self, path: &Path, sent: Sent) {
        match sent {
            Sent::Imported { products } => {
                self.imported += 1;
                self.products += products;
            }
            Sent::Skipped(reason) => self.skipped.push(refusal(path, reason)),
            Sent::Refused(reason) => self.refused.push(refusal(path, reason)),
        }
    }

    fn count_records(&mut self, path: &Path, sweep: &Sweep) {
        if sweep.kept + sweep.filtered > 0 {
            self.imported += 1;
            *self.records.get_or_insert(0) += sweep.kept;
            *self.filtered.get_or_insert(0) += sweep.filtered;
        }
        match sweep.invalid {
            0 => sweep
                .remarks()
                .iter()
                .for_each(|remark| note(&format!("{}: {remark}", path.display()))),
            _ => self.refused.push(refusal(path, sweep.remarks().join("; "))),
        }
    }
}

/// Sends the documents, and then the CVE records, whose filter needs KEV.
/// Invalid documents are collected; a cluster failure ends the import.
pub(crate) fn upload(
    paths: &[PathBuf],
    client: &Client,
    options: Options,
) -> Result<Uploaded, Failure> {
    let (documents, done) = (files::documents(paths)?, AtomicUsize::new(0));
    let status =
        || format!("imported {} of {} files", done.load(Ordering::Relaxed), documents.len());
    let saved: Vec<_> = paths.iter().flat_map(|folder| SavedState::all(folder)).collect();
    let importer = Importer::new(client, options.all);
    let uploaded = progress::during(status, || {
        let (mut uploaded, mut bulk) = (Uploaded::default(), Vec::new());
        for path in &documents {
            if files::is_bulk(path) {
                bulk.push(path);
                continue;
            }
            match files::read(path) {
                Err(cause) => uploaded.refused.push(refusal(path, format!("{cause:#}"))),
                Ok(bytes) if is_recalls(&bytes) => {
                    uploaded.count(path, send_recalls(client, bytes, !saved.is_empty())?)
                }
                Ok(bytes) if is_beside(paths, path, &bytes) => uploaded.beside += 1,
                Ok(bytes) => uploaded
                    .count(path, send(client, &path.to_string_lossy(), bytes, options.force)?),
            }
            done.fetch_add(1, Ordering::Relaxed);
        }
        let is_unpacked =
            bulk.iter().filter(|path| !paths.contains(path)).count() > SINGLE_RECORDS_MAX;
        let mut members = Vec::new();
        for path in bulk {
            let is_member = is_unpacked
                && !paths.contains(path)
                && path.extension().is_some_and(|end| end == "json");
            if let Some(mut sweep) =
                upload_bulk(&importer, client, (path, is_member), &mut uploaded)?
                    .filter(|_| is_member)
            {
                members.extend(
                    sweep.part("").map(|(feed, _)| (feed, std::mem::take(&mut sweep.filtered_out))),
                );
            }
            done.fetch_add(1, Ordering::Relaxed);
        }
        for feed in [Feed::Nvd, Feed::Osv]
            .into_iter()
            .filter(|feed| members.iter().any(|(own, _)| own == feed))
        {
            let filtered_out: Vec<_> = members
                .iter()
                .filter(|(own, _)| *own == feed)
                .flat_map(|(_, cves)| cves)
                .copied()
                .collect();
            importer.record_part(feed, exposures::OTHER_FILE, None, &filtered_out)?;
        }
        importer.flush().map(|()| uploaded)
    })?;
    if let Some(count @ 1..) = uploaded.filtered {
        note(&format!(
            "note: {count} CVE records name no product of the inventory or the catalogue and were left out; --all stores them"
        ));
    }
    carry_states(client, &importer, &saved, uploaded.refused.is_empty())?;
    Ok(uploaded)
}

fn upload_bulk(
    importer: &Importer<'_>,
    client: &Client,
    (path, is_member): (&Path, bool),
    uploaded: &mut Uploaded,
) -> Result<Option<Sweep>, Failure> {
    let (mut documents, shown) = (Vec::new(), path.to_string_lossy());
    let mut document = |name: &str, bytes| {
        documents.push((path.join(name), send(client, &format!("{shown}/{name}"), bytes, false)?));
        Ok(())
    };
    let swept = match files::verify_stream(path).and_then(|()| Ok(File::open(path)?)) {
        Ok(mut file) => importer.file((&shown, is_member), &mut file, &mut document)?,
        Err(cause) => Err(format!("{cause:#}")),
    };
    let has_documents = !documents.is_empty();
    documents.into_iter().for_each(|(path, sent)| uploaded.count(&path, sent));
    match &swept {
        Ok(sweep)
            if !has_documents
                && sweep.part(&shown).is_none()
                && sweep.kept + sweep.invalid == 0 =>
        {
            uploaded
                .refused
                .push(refusal(path, "it holds no advisory and no CVE record".to_owned()));
        }
        Ok(sweep) => uploaded.count_records(path, sweep),
        Err(cause) => uploaded.refused.push(refusal(path, cause.clone())),
    }
    Ok(swept.ok())
}

/// Tells the cluster whether the update that wrote a folder was complete. KEV and EPSS have their own dates.
fn carry_states(
    client: &Client,
    importer: &Importer<'_>,
    saved: &[(Feed, SavedState)],
    is_whole: bool,
) -> Result<(), Failure> {
    let saved = saved.iter().filter(|(feed, _)| !matches!(feed, Feed::Kev | Feed::Epss));
    for (feed, state) in saved {
        let left = state.left.or((!is_whole).then_some(0));
        if left.is_some() {
            note(&format!("note: the saved {feed} feed is incomplete"));
        }
        // Only a cluster that stores the later feeds takes a state without a cursor.
        if feeds::is_available(&client.get(feeds::PATH, &[])?, Feed::Nvd) {
            feeds::record(client, *feed, None, left)?;
            if let Some(as_of) = state.as_of().filter(|_| left.is_none()) {
                importer.date_part(*feed, SYNCED, (0, Some(as_of)), &[])?;
            }
        }
    }
    Ok(())
}

/// Whether a file was only found in a folder, and is no advisory or feed.
pub(super) fn is_beside(named: &[PathBuf], path: &PathBuf, bytes: &[u8]) -> bool {
    !named.contains(path) && is_unrelated(bytes)
}

pub(super) fn is_recalls(bytes: &[u8]) -> bool {
    is_unrelated(bytes) && recalls::read(bytes).is_ok_and(|page| page.total.is_some())
}

pub(super) enum Sent {
    Imported { products: u64 },
    Skipped(String),
    Refused(String),
}

/// Sends a document. The inner error is the cluster's reason for refusing it.
fn post(client: &Client, path: &str, bytes: Vec<u8>) -> Result<Result<Value, String>, Failure> {
    let kind =
        if bytes.trim_ascii_start().starts_with(b"{") { "application/json" } else { "text/csv" };
    match client.post_bytes(path, kind, bytes) {
        Err(Failure::Problem(problem))
            if problem.status < 500 && !matches!(problem.status, 401 | 403 | 429) =>
        {
            Ok(Err(problem.to_string()))
        }
        answer => answer.map(Ok),
    }
}

/// Imports one page of recalls. An update records the state of the feed itself.
pub(super) fn send_recalls(
    client: &Client,
    bytes: Vec<u8>,
    is_update: bool,
) -> Result<Sent, Failure> {
    let path = format!("/api/v1/recalls/import{}", if is_update { "?update=true" } else { "" });
    Ok(post(client, &path, bytes)?.map_or_else(Sent::Refused, |answer| {
        if let Some(count @ 1..) = answer["skipped"].as_u64() {
            note(&format!(
                "note: {count} recalls name no device, firm or product and were skipped"
            ));
        }
        Sent::Imported { products: 0 }
    }))
}

/// Imports one document. Fails only if the next one would fail too.
pub(super) fn send(
    client: &Client,
    name: &str,
    bytes: Vec<u8>,
    force: bool,
) -> Result<Sent, Failure> {
    let path = format!("/api/v1/advisories/import{}", if force { "?force=true" } else { "" });
    let answer = match post(client, &path, bytes)? {
        Ok(answer) => answer,
        Err(reason) => return Ok(Sent::Refused(reason)),
    };
    for remark in answer["remarks"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        note(&format!("{name}: {remark}"));
    }
    Ok(match answer["skipped"].as_str() {
        Some(reason) => Sent::Skipped(reason.to_owned()),
        None => Sent::Imported { products: answer["products"].as_u64().unwrap_or(0) },
    })
}
