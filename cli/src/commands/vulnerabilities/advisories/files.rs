//! Finds advisory files and verifies their published checksums.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use anyhow::ensure;
use data_encoding::HEXLOWER;
use digest_io::IoWrapper;
use sha2::digest::Update;
use sha2::{Digest, Sha256, Sha512};
use wardmesh_files::text;
use wardmesh_vulnerabilities::advisories::records::archive;

use super::bulk;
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
    [".json", ".csv", ".zip", ".tar", ".tgz"]
        .iter()
        .any(|end| name.trim_end_matches(".gz").trim_end_matches(".xz").ends_with(end))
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

/// Whether a file is an archive or has CVE records, so that it is streamed.
pub(super) fn is_bulk(path: &Path) -> bool {
    let is_zip = path.extension().is_some_and(|end| end.eq_ignore_ascii_case("zip"));
    path.is_file()
        && (is_zip
            || File::open(path).is_ok_and(|mut file| archive::is_bulk(&mut file, bulk::spool)))
}

/// The content of the checksum files beside a document (CSAF 2.0 section 7.1.18).
fn checksums(path: &Path) -> Result<Vec<Vec<u8>>, Failure> {
    let paths = ["sha512", "sha256"].map(|extension| path.with_added_extension(extension));
    paths.iter().filter(|one| one.exists()).map(|one| input::read(one)).collect()
}

/// The bytes of a document, which must match the checksums beside it.
pub(super) fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let bytes = input::read(path)?;
    checksums(path)?.iter().try_for_each(|checksum| verify(&mut bytes.as_slice(), checksum))?;
    Ok(bytes)
}

/// Compares a file of any size with the checksums beside it.
pub(super) fn verify_stream(path: &Path) -> anyhow::Result<()> {
    checksums(path)?.iter().try_for_each(|checksum| verify(&mut File::open(path)?, checksum))
}

/// The hash of all that `from` holds, in lower-case hexadecimal.
pub(super) fn hex_digest<D: Digest + Update>(mut from: impl Read) -> io::Result<String> {
    let mut hash = IoWrapper(D::new());
    io::copy(&mut from, &mut hash)?;
    Ok(HEXLOWER.encode(&hash.0.finalize()))
}

/// Compares a document with the content of its `.sha512` or `.sha256` file.
pub(super) fn verify(document: &mut impl Read, checksum: &[u8]) -> anyhow::Result<()> {
    let checksum = text(checksum)?;
    let published = checksum.split_whitespace().next().unwrap_or_default();
    let (kind, hash) = match published.len() {
        64 => ("sha256", hex_digest::<Sha256>(document)?),
        _ => ("sha512", hex_digest::<Sha512>(document)?),
    };
    ensure!(
        published.eq_ignore_ascii_case(&hash),
        "its hash differs from its .{kind} file: it was changed or is incomplete"
    );
    Ok(())
}
