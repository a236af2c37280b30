//! Loads the files that users name, within the size limit of imports.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use serde_json::Value;
use wardmesh_files::{FILE_BYTES_MAX, FileError, STREAM_BYTES_MAX};

use crate::failure::Failure;

/// The bytes of a file, or of standard input for `-`.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    let unreadable = |cause| Failure::unreadable(path.display(), &cause);
    let bytes = if path == Path::new("-") {
        bounded(io::stdin(), 0)
    } else {
        File::open(path).and_then(|file| bounded(&file, file.metadata()?.len()))
    };
    bytes.map_err(unreadable)?.ok_or_else(|| invalid(path, FileError::TooLarge))
}

/// A file that may be too long to hold, and its length. Standard input and pipes are copied to a temporary file.
pub(crate) fn open_long(path: &Path) -> Result<(File, u64), Failure> {
    let spool = |from: &mut dyn Read| {
        let mut file = tempfile::tempfile()?;
        io::copy(&mut from.take(STREAM_BYTES_MAX + 1), &mut file).map(|_| file)
    };
    let opened = match path == Path::new("-") {
        true => spool(&mut io::stdin()),
        false => File::open(path).and_then(|mut file| {
            if file.metadata()?.is_file() { Ok(file) } else { spool(&mut file) }
        }),
    };
    let measured = opened.and_then(|file| file.metadata().map(|found| (file, found.len())));
    match measured.map_err(|cause| Failure::unreadable(path.display(), &cause))? {
        (file, length @ ..=STREAM_BYTES_MAX) => Ok((file, length)),
        _ => Err(invalid(
            path,
            format!("the content exceeds the limit of {} GiB", STREAM_BYTES_MAX >> 30),
        )),
    }
}

/// Reads a stream whose `size` is known or 0. Returns `None` if it exceeds the limit.
pub(crate) fn bounded(stream: impl Read, size: u64) -> io::Result<Option<Vec<u8>>> {
    if size > FILE_BYTES_MAX as u64 {
        return Ok(None);
    }
    let mut bytes = Vec::with_capacity(size as usize);
    stream.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Ok((bytes.len() <= FILE_BYTES_MAX).then_some(bytes))
}

/// The decoded text of a file.
pub(crate) fn text(path: &Path) -> Result<String, Failure> {
    Ok(wardmesh_files::text(&read(path)?).map_err(|cause| invalid(path, cause))?.into_owned())
}

/// The content of a JSON file.
pub(crate) fn json(path: &Path) -> Result<Value, Failure> {
    wardmesh_files::json(&read(path)?).map_err(|cause| invalid(path, cause))
}

fn invalid(path: &Path, cause: impl Display) -> Failure {
    Failure::Usage(format!("{}: {cause}", path.display()))
}
