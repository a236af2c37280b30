//! Downloads a snapshot and its side files into files, which appear only when every checksum has held.

use std::fs::File;
use std::io::{self, BufRead, BufReader, PipeReader, PipeWriter};
use std::path::Path;

use tempfile::NamedTempFile;
use wardmesh_node::backup::{self, SideFile};

use super::encryption::{self, Recipient};
use crate::commands::prelude::*;
use crate::failure::Problem;

/// Where and how a backup is written.
pub(crate) struct Destination<'a> {
    pub(crate) file: &'a Path,
    /// None leaves it in clear.
    pub(crate) recipients: &'a [Recipient],
}

/// Whether an error says that the node has no such file: its release has no route for it, or its rollups are off.
fn means_none(side: SideFile, problem: &Problem) -> bool {
    problem.status == 404 || matches!(side, SideFile::Rollups) && problem.code == "refused"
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
        let saved =
            self.save(self.file, download, |arriving| backup::check_stream(arriving).map(Some))?;
        Ok(saved.context("no snapshot arrived")?)
    }

    /// Saves a side file, and returns its length. If the node has none, removes that of an earlier backup.
    pub(crate) fn side_file(
        &self,
        side: SideFile,
        client: &Client,
        query: &Query,
    ) -> Result<Option<u64>, Failure> {
        let (file, route) = (side.path(self.file), format!("/api/v1/cluster/{}", side.name()));
        let download = |to: &mut dyn Write| match client.download(&route, query, to) {
            Err(Failure::Problem(problem)) if means_none(side, &problem) => Ok(()),
            downloaded => downloaded,
        };
        let saved = self.save(&file, download, |arriving| {
            let mut arriving = BufReader::new(arriving);
            let has_content = !arriving.fill_buf()?.is_empty();
            has_content.then(|| side.check(arriving)).transpose()
        })?;
        if saved.is_none() && file.exists() {
            std::fs::remove_file(&file).with_context(|| file.display().to_string())?;
        }
        Ok(saved.map(|(_, bytes)| bytes))
    }

    /// Writes nothing if `check` returns `None`.
    fn save<T: Send>(
        &self,
        file: &Path,
        download: impl FnOnce(&mut dyn Write) -> Result<(), Failure>,
        check: impl FnOnce(&PipeReader) -> io::Result<Option<T>> + Send,
    ) -> Result<Option<(T, u64)>, Failure> {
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
        let Some(checked) = checked.context("what arrived is not whole")? else { return Ok(None) };
        let keep = || {
            draft.as_file().sync_all()?;
            let bytes = draft.persist(file)?.metadata()?.len();
            File::open(folder)?.sync_all().map(|()| bytes)
        };
        Ok(Some((checked, keep().with_context(|| file.display().to_string())?)))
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
