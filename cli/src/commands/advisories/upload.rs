//! Sends advisory, KEV and EPSS files to a cluster.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;
use wardmesh_aggregator::analysis::feeds::is_unrelated;

use super::{files, refusal};
use crate::access::note;
use crate::api::Client;
use crate::failure::Failure;
use crate::progress;

/// The result of an import.
#[derive(Default, serde::Serialize)]
pub(crate) struct Uploaded {
    imported: usize,
    products: u64,
    beside: usize,
    /// The `file` and `reason` of each invalid document.
    pub(crate) refused: Vec<Value>,
    /// The same for each document that is older than the stored one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<Value>,
}

/// Sends the documents one by one. Invalid documents are collected; a cluster failure ends the import.
pub(crate) fn upload(paths: &[PathBuf], client: &Client, force: bool) -> Result<Uploaded, Failure> {
    let (documents, done) = (files::documents(paths)?, AtomicUsize::new(0));
    let status =
        || format!("imported {} of {} files", done.load(Ordering::Relaxed), documents.len());
    progress::during(status, || {
        let mut uploaded = Uploaded::default();
        for path in &documents {
            match files::read(path) {
                Err(cause) => uploaded.refused.push(refusal(path, format!("{cause:#}"))),
                Ok(bytes) if is_beside(paths, path, &bytes) => uploaded.beside += 1,
                Ok(bytes) => match send(client, &path.to_string_lossy(), bytes, force)? {
                    Sent::Imported { products } => {
                        uploaded.imported += 1;
                        uploaded.products += products;
                    }
                    Sent::Skipped(reason) => uploaded.skipped.push(refusal(path, reason)),
                    Sent::Refused(reason) => uploaded.refused.push(refusal(path, reason)),
                },
            }
            done.fetch_add(1, Ordering::Relaxed);
        }
        Ok(uploaded)
    })
}

/// Whether a file was only found in a folder, and is no advisory or feed.
pub(super) fn is_beside(named: &[PathBuf], path: &PathBuf, bytes: &[u8]) -> bool {
    !named.contains(path) && is_unrelated(bytes)
}

pub(super) enum Sent {
    Imported { products: u64 },
    Skipped(String),
    Refused(String),
}

/// Imports one document. Fails only if the next one would fail too.
pub(super) fn send(
    client: &Client,
    name: &str,
    bytes: Vec<u8>,
    force: bool,
) -> Result<Sent, Failure> {
    let path = format!("/api/v1/advisories/import{}", if force { "?force=true" } else { "" });
    let kind =
        if bytes.trim_ascii_start().starts_with(b"{") { "application/json" } else { "text/csv" };
    let answer = match client.post_bytes(&path, kind, bytes) {
        Err(Failure::Problem(problem))
            if problem.status < 500 && !matches!(problem.status, 401 | 403 | 429) =>
        {
            return Ok(Sent::Refused(problem.to_string()));
        }
        answer => answer?,
    };
    for remark in answer["remarks"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        note(&format!("{name}: {remark}"));
    }
    Ok(match answer["skipped"].as_str() {
        Some(reason) => Sent::Skipped(reason.to_owned()),
        None => Sent::Imported { products: answer["products"].as_u64().unwrap_or(0) },
    })
}
