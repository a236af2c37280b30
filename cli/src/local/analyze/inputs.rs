//! Expands `[SITE=]FILE` arguments into the captures to read.

use std::ffi::{OsStr, OsString};
use std::io::{self, IsTerminal};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use wardmesh_common::id::SiteId;

use super::DEFAULT_SITE;
use crate::commands::vulnerabilities::advisories::files::walk;
use crate::failure::Failure;

/// One capture to read.
pub(super) struct Input {
    pub(super) site: SiteId,
    pub(super) path: PathBuf,
    pub(super) origin: Origin,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    Stdin,
    Argument,
    /// Found in a folder, where other kinds of files are expected too.
    Folder,
}

impl Input {
    /// The size in bytes; `None` for a pipe.
    pub(super) fn size(&self) -> Option<u64> {
        let metadata = self.path.metadata().ok()?;
        (self.origin != Origin::Stdin && metadata.is_file()).then_some(metadata.len())
    }

    /// Whether the file may be skipped without an error if it is not a capture.
    pub(super) fn is_optional(&self) -> bool {
        let name = self.path.to_string_lossy().to_lowercase();
        let name = name.trim_end_matches(".gz");
        self.origin == Origin::Folder
            && ![".pcap", ".pcapng", ".cap"].iter().any(|suffix| name.ends_with(suffix))
    }
}

/// Checks every argument before any capture is read.
pub(super) fn resolve(arguments: &[OsString]) -> Result<Vec<Input>, Failure> {
    let mut inputs: Vec<Input> = Vec::new();
    for argument in arguments {
        let usage = |why: &str| Failure::Usage(format!("{}: {why}", argument.display()));
        let (site, path) = split(argument);
        let site: SiteId = site.parse().map_err(|cause| usage(&format!("{cause}")))?;
        let input = |path, origin| Input { site: site.clone(), path, origin };
        if path == Path::new("-") {
            if inputs.iter().any(|input| input.origin == Origin::Stdin) {
                return Err(usage("standard input can be read only once"));
            }
            if io::stdin().is_terminal() {
                return Err(usage("standard input is a terminal; pipe a capture into it"));
            }
            inputs.push(input("stdin".into(), Origin::Stdin));
            continue;
        }
        let metadata = path.metadata();
        if metadata.map_err(|cause| Failure::unreadable(argument.display(), &cause))?.is_dir() {
            // A FIFO would block. A dangling link is kept, so that it is reported.
            let files = walk(path)?.into_iter().filter(|file| file.is_file() || !file.exists());
            inputs.extend(files.map(|file| input(file, Origin::Folder)));
        } else {
            inputs.push(input(path.to_owned(), Origin::Argument));
        }
    }
    // A file may be named twice, or both by itself and by its folder.
    let mut known = std::collections::BTreeSet::new();
    inputs.retain(|input| match input.size().and_then(|_| input.path.canonicalize().ok()) {
        Some(file) => known.insert((input.site.clone(), file)),
        None => true,
    });
    Ok(inputs)
}

/// Splits at the first `=`, unless the whole argument is a path.
fn split(argument: &OsStr) -> (&str, &Path) {
    let whole = Path::new(argument);
    let mut parts = argument.as_bytes().splitn(2, |byte| *byte == b'=');
    match (parts.next().map(str::from_utf8), parts.next()) {
        (Some(Ok(site)), Some(path)) if !site.contains('/') && !whole.exists() => {
            (site, Path::new(OsStr::from_bytes(path)))
        }
        _ => (DEFAULT_SITE, whole),
    }
}
