//! Downloads a snapshot and its rollups into files, which appear only when every checksum has held.

use std::fs::File;
use std::io::{self, PipeReader, PipeWriter};
use std::path::Path;

use tempfile::NamedTempFile;
use wardmesh_node::backup;

use super::encryption::{self, Recipient};
use crate::commands::prelude::*;

/// Where and how a backup is written.
pub(crate) struct Destination<'a> {
    pub(crate) file: &'a Path,
    /// None leaves it in clear.
    pub(crate) recipients: &'a [Recipient],
}

/// Writes to a file and to its checker.
struct Tee<'a>(&'a mut dyn Write, PipeWriter);

impl Write for Tee<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(bytes)?;
        self.1.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Destination<'_> {
    /// Saves the snapshot. Returns its last log index and the file's length.
    pub(crate) fn snapshot(&self, client: &Client, query: &Query) -> Result<(u64, u64), Failure> {
        let download = |to: &mut dyn Write| client.download("/api/v1/cluster/snapshot", query, to);
        self.save(self.file, download, |arriving| backup::check_stream(arriving))
    }

    /// Saves the rollups beside it, and returns the file's length.
    pub(crate) fn rollups(&self, client: &Client, query: &Query) -> Result<u64, Failure> {
        let download = |to: &mut dyn Write| client.download("/api/v1/cluster/rollups", query, to);
        Ok(self
            .save(&backup::rollups_path(self.file), download, |arriving| {
                backup::check_rollups_stream(arriving)
            })?
            .1)
    }

    fn save<T: Send>(
        &self,
        file: &Path,
        download: impl FnOnce(&mut dyn Write) -> Result<(), Failure>,
        check: fn(&PipeReader) -> io::Result<T>,
    ) -> Result<(T, u64), Failure> {
        let folder =
            file.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let draft = NamedTempFile::new_in(folder)
            .with_context(|| format!("{}: nothing can be written there", folder.display()))?;
        let (arriving, to_checker) = io::pipe()?;
        let checked = std::thread::scope(|scope| {
            let checker = scope.spawn(move || {
                let checked = check(&arriving);
                // A closed pipe would hide the damage behind an error of the download.
                io::copy(&mut &arriving, &mut io::sink()).and(checked)
            });
            let written = encryption::write(&mut draft.as_file(), self.recipients, |to| {
                download(&mut Tee(to, to_checker))
            });
            written.map(|()| {
                checker.join().unwrap_or_else(|_| Err(io::Error::other("the check failed")))
            })
        })?;
        let checked = checked.context("what arrived is not whole")?;
        let keep = || {
            draft.as_file().sync_all()?;
            let bytes = draft.persist(file)?.metadata()?.len();
            File::open(folder)?.sync_all().map(|()| bytes)
        };
        Ok((checked, keep().with_context(|| file.display().to_string())?))
    }
}

/// Tells the cluster how a scheduled backup went, and when the next is overdue.
pub(crate) fn report(
    client: &Client,
    is_encrypted: bool,
    max_age: &str,
    failure: Option<&Failure>,
) {
    let error = failure.map(|failure| format!("{:.240}", failure.to_string()));
    let body = json!({"max_age": max_age, "encrypted": is_encrypted, "error": error});
    if let Err(cause) = client.post("/api/v1/cluster/backups", &body) {
        note(&format!("warning: the cluster does not watch the backups' schedule: {cause}"));
    }
}

/// Checks a duration such as `26h`, and keeps its text.
pub(crate) fn parse_span(text: &str) -> Result<String, &'static str> {
    let span = wardmesh_common::time::span(text).filter(|span| span.as_secs() > 0);
    span.map(|_| text.to_owned()).ok_or("expected a duration such as 12h or 7d")
}
