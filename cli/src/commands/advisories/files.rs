//! Finds advisory files and verifies their published checksums.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::ensure;
use sha2::{Digest, Sha256, Sha512};
use wardmesh_aggregator::analysis::files::text;

use crate::failure::Failure;
use crate::input;

/// The files themselves, and every document in the folders by the ends of their names, in the order of their paths.
///
/// # Errors
/// [`Failure::Usage`] for a path that cannot be read.
pub fn documents(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    for path in paths {
        let kind =
            fs::metadata(path).map_err(|cause| Failure::unreadable(path.display(), &cause))?;
        if kind.is_dir() {
            found.extend(walk(path)?.into_iter().filter(|file| is_document(file)));
        } else {
            found.push(path.clone());
        }
    }
    found.sort();
    found.dedup();
    Ok(found)
}

fn is_document(path: &Path) -> bool {
    let name = path.to_string_lossy().to_lowercase();
    [".json", ".csv"].iter().any(|end| name.trim_end_matches(".gz").ends_with(end))
}

/// Lists a folder recursively, in path order. Links to folders are not followed: they may form a cycle.
pub(crate) fn walk(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    let entries =
        fs::read_dir(folder).map_err(|cause| Failure::unreadable(folder.display(), &cause))?;
    for entry in entries {
        let entry = entry.map_err(|cause| Failure::unreadable(folder.display(), &cause))?;
        let (path, kind) = (entry.path(), entry.file_type());
        if kind.map_err(|cause| Failure::unreadable(path.display(), &cause))?.is_dir() {
            found.extend(walk(&path)?);
        } else {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

/// The bytes of a document, which has to have the hash that lies beside it, if one does (CSAF 2.0 section 7.1.18).
pub(super) fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let bytes = input::read(path)?;
    for checksum in ["sha512", "sha256"].map(|extension| path.with_added_extension(extension)) {
        if checksum.exists() {
            verify(&bytes, &input::read(&checksum)?)?;
        }
    }
    Ok(bytes)
}

/// Compares a document with the content of its `.sha512` or `.sha256` file.
pub(super) fn verify(bytes: &[u8], checksum: &[u8]) -> anyhow::Result<()> {
    let checksum = text(checksum)?;
    let published = checksum.split_whitespace().next().unwrap_or_default();
    let (kind, hash) = match published.len() {
        64 => ("sha256", format!("{:x}", Sha256::digest(bytes))),
        _ => ("sha512", format!("{:x}", Sha512::digest(bytes))),
    };
    ensure!(
        published.eq_ignore_ascii_case(&hash),
        "its hash differs from its .{kind} file: it was changed or is incomplete"
    );
    Ok(())
}
