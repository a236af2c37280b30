//! Has the built-in sensor read the captures that are uploaded through the API.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use wardmesh_sensor::capture::CaptureFile;

use super::Running;
use super::directory::Directory;
use super::sensor::Sensor;

const POLL: Duration = Duration::from_millis(300);

/// Creates the folder, and deletes what an interrupted upload left of patient data.
pub(super) fn prepare(directory: &Directory) -> anyhow::Result<PathBuf> {
    let folder = std::path::absolute(directory.path("uploads"))?;
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(&folder)
        .with_context(|| folder.display().to_string())?;
    delete_drafts(&folder)?;
    Ok(folder)
}

fn delete_drafts(folder: &Path) -> io::Result<()> {
    let is_hidden = |path: &Path| {
        path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
    };
    let is_draft = |path: &PathBuf| is_hidden(path) || has_extension(path, "partial");
    files(folder).filter(is_draft).filter(|path| path.is_file()).try_for_each(fs::remove_file)
}

fn files(folder: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|own| own == extension)
}

/// Waits for an upload.
pub(super) async fn next(running: &Running) -> PathBuf {
    let Some(folder) = &running.uploads else { return std::future::pending().await };
    loop {
        if let Some(path) = files(folder).find(|path| has_extension(path, "pcap")) {
            return path;
        }
        tokio::time::sleep(POLL).await;
    }
}

/// Stops the running sensor, has another deliver the capture, and replaces the capture by its result.
pub(super) async fn read(
    running: &Running,
    path: &Path,
    sensor: &mut Option<Sensor>,
) -> anyhow::Result<()> {
    let mut fault = CaptureFile::open(path)
        .err()
        .map(|cause| cause.to_string().replace(&format!("{}: ", path.display()), ""));
    if fault.is_none() {
        if let Some(live) = sensor.take() {
            live.stop().await;
        }
        let status = sensor.insert(Sensor::start(running, Some(path)).await?).exited().await?;
        fault = (!status.success())
            .then(|| format!("the sensor ended with {status}; see the log of wardmesh serve"));
        *sensor = None;
    }
    // The API must not see an empty result before the cause is written.
    let partial = path.with_extension("partial");
    fs::write(&partial, fault.unwrap_or_default())?;
    fs::remove_file(path)?;
    Ok(fs::rename(partial, path.with_extension("result"))?)
}

#[test]
fn an_interrupted_upload_is_deleted() -> io::Result<()> {
    use wardmesh_common::atomic_file::{self, PRIVATE};

    let (folder, crashed) = (tempfile::tempdir()?, tempfile::tempdir()?);
    // Copies the draft as a crash would leave it.
    atomic_file::replace(&folder.path().join("a.pcap"), PRIVATE, |_| {
        for draft in fs::read_dir(folder.path())? {
            fs::write(crashed.path().join(draft?.file_name()), "")?;
        }
        Ok(())
    })?;
    for name in ["b.pcap", "c.result", "d.partial"] {
        fs::write(crashed.path().join(name), "")?;
    }
    assert_eq!(files(crashed.path()).count(), 4);
    delete_drafts(crashed.path())?;
    let mut kept = Vec::from_iter(files(crashed.path()));
    kept.sort();
    assert_eq!(kept, ["b.pcap", "c.result"].map(|name| crashed.path().join(name)));
    Ok(())
}
