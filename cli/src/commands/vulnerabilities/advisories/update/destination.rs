//! Stores fetched files, and the cursors that make the next update incremental.

use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::path::{Path, PathBuf};

use sha2::Sha512;
use wardmesh_common::atomic_file::{self, ORDINARY};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::exposures::WatchList;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::bulk::{Importer, walk};
use crate::commands::vulnerabilities::advisories::files;
use crate::commands::vulnerabilities::advisories::saved::SavedState;
use crate::commands::vulnerabilities::advisories::upload::{Sent, send, send_recalls};
use crate::failure::Exit;
use crate::feeds::{self, PATH};

pub(super) enum Destination<'a> {
    Cluster(&'a Client, Box<Importer<'a>>),
    Folder(PathBuf),
}

impl Destination<'_> {
    /// Empty before the first update; `None` if the cluster cannot store the feed.
    pub(super) fn cursor(&self, feed: Feed) -> Result<Option<String>, Failure> {
        let status = match self {
            Self::Cluster(client, _) => client.get(PATH, &[("cursors", "true".to_owned())])?,
            Self::Folder(folder) => {
                return Ok(Some(fs::read_to_string(cursor_file(folder, feed)).unwrap_or_default()));
            }
        };
        let cursor = feeds::row(&status, feed)["cursor"].as_str().unwrap_or_default();
        Ok(feeds::is_available(&status, feed).then(|| cursor.to_owned()))
    }

    /// Whether the cluster has no data of a feed.
    pub(super) fn lacks(&self, feed: Feed) -> Result<bool, Failure> {
        let Self::Cluster(client, _) = self else { return Ok(false) };
        Ok(feeds::row(&client.get(PATH, &[])?, feed)["state"] == "missing")
    }

    /// Records a feed's cursor and state. `left` is as in [`SavedState`].
    pub(super) fn record(
        &self,
        feed: Feed,
        cursor: &str,
        left: Option<u32>,
        as_of: Option<Timestamp>,
    ) -> Result<(), Failure> {
        let recorded = match self {
            Self::Cluster(client, _) => feeds::record(client, feed, Some(cursor), left),
            Self::Folder(folder) => {
                let state = SavedState { left, as_of: as_of.map(Timestamp::to_rfc3339_millis) };
                write(&cursor_file(folder, feed), &mut cursor.as_bytes())?;
                return write(
                    &SavedState::path(folder, feed),
                    &mut json!(state).to_string().as_bytes(),
                );
            }
        };
        match recorded {
            Err(failure) if failure.exit() == Exit::Conflict => {
                if left.is_none() {
                    note(&format!(
                        "{feed}: the next update will fetch everything again: {failure}"
                    ));
                }
                Ok(())
            }
            other => other,
        }
    }

    /// Whether a file that was stored earlier is still intact.
    pub(super) fn still_has(&self, name: &str) -> bool {
        match self {
            Self::Cluster(..) => true,
            Self::Folder(folder) => {
                folder.join(name).is_file() && files::verify_stream(&folder.join(name)).is_ok()
            }
        }
    }

    /// Reads the cluster's watch list. A folder keeps every record, and has none.
    pub(super) fn watch_list<T>(
        &self,
        read: impl FnOnce(&WatchList) -> T,
    ) -> Result<Option<T>, Failure> {
        match self {
            Self::Cluster(_, importer) => Ok(Some(read(&importer.filter()?.borrow().list))),
            Self::Folder(_) => Ok(None),
        }
    }

    /// Records the time up to which a part of NVD or OSV is known to be current.
    pub(super) fn date_part(
        &self,
        feed: Feed,
        part: &str,
        generation: u32,
        as_of: Timestamp,
    ) -> Result<(), Failure> {
        match self {
            Self::Cluster(_, importer) => {
                importer.date_part(feed, part, (generation, Some(as_of)), &[])
            }
            Self::Folder(_) => Ok(()),
        }
    }

    pub(super) fn store(&self, feed: Feed, name: &str, bytes: Vec<u8>) -> Result<Sent, Failure> {
        match self {
            Self::Cluster(client, _) if feed == Feed::Recalls => send_recalls(client, bytes, true),
            Self::Cluster(client, _) => send(client, name, bytes, false),
            Self::Folder(folder) => save(folder, name, &mut io::Cursor::new(bytes))
                .map(|()| Sent::Imported { products: 0 }),
        }
    }

    /// Stores a file of CVE records. The inner error says why the file is of no use.
    pub(super) fn store_records(
        &self,
        name: &str,
        file: &mut (impl Read + Seek),
    ) -> Result<Result<Sweep, String>, Failure> {
        let swept = match self {
            Self::Cluster(_, importer) => importer.file((name, false), file, &mut |_, _| Ok(()))?,
            Self::Folder(_) => {
                let mut sweep = Sweep::default();
                let walked = walk(file, &mut |item| {
                    sweep.take(&item, |_| true);
                    Ok(())
                });
                walked?.map(|()| sweep)
            }
        };
        // A proxy's error page must not replace good data.
        let swept = swept.and_then(|sweep| {
            match (sweep.part(name).is_some() || sweep.kept > 0)
                && (sweep.invalid == 0 || sweep.kept + sweep.filtered > 0)
            {
                true => Ok(sweep),
                false => Err("the file holds no CVE records".to_owned()),
            }
        });
        match self {
            Self::Cluster(_, importer) => importer.flush()?,
            Self::Folder(folder) if swept.is_ok() => save(folder, name, file)?,
            Self::Folder(_) => {}
        }
        swept.iter().flat_map(Sweep::remarks).for_each(|remark| note(&format!("{name}: {remark}")));
        Ok(swept)
    }
}

fn cursor_file(folder: &Path, feed: Feed) -> PathBuf {
    folder.join(format!(".{feed}.cursor"))
}

/// Writes a file and its checksum.
fn save(folder: &Path, name: &str, from: &mut (impl Read + Seek)) -> Result<(), Failure> {
    let path = folder.join(name);
    from.rewind().context("cannot read the download")?;
    write(&path, from)?;
    let hash = File::open(&path)
        .and_then(files::hex_digest::<Sha512>)
        .with_context(|| format!("cannot read {}", path.display()))?;
    let checksum = format!("{hash}  {}\n", name.rsplit('/').next().unwrap_or(name));
    write(&folder.join(format!("{name}.sha512")), &mut checksum.as_bytes())
}

/// Replaces a file atomically.
fn write(path: &Path, from: &mut impl Read) -> Result<(), Failure> {
    let folder = path.parent().unwrap_or(path);
    let written = fs::create_dir_all(folder)
        .and_then(|()| atomic_file::replace(path, ORDINARY, |file| io::copy(from, file).map(drop)));
    Ok(written.with_context(|| format!("cannot write {}", path.display()))?)
}
