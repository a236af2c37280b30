//! Stores fetched files, and the cursors that make the next update incremental.

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::Context;
use serde_json::json;
use sha2::{Digest, Sha512};
use wardmesh_aggregator::state::feeds::Feed;

use crate::access::note;
use crate::api::Client;
use crate::commands::advisories::files;
use crate::commands::advisories::upload::{Sent, send};
use crate::failure::{Exit, Failure};
use crate::feeds::PATH;

pub(super) enum Destination {
    Cluster(Client),
    Folder(PathBuf),
}

impl Destination {
    /// Empty before the first update.
    pub(super) fn cursor(&self, feed: Feed) -> Result<String, Failure> {
        let status = match self {
            Self::Cluster(client) => client.get(PATH, &[("cursors", "true".to_owned())])?,
            Self::Folder(folder) => {
                return Ok(fs::read_to_string(cursor_file(folder, feed)).unwrap_or_default());
            }
        };
        let own = status["feeds"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|one| one["feed"] == feed.as_str());
        Ok(own.and_then(|one| one["cursor"].as_str()).unwrap_or_default().to_owned())
    }

    pub(super) fn record(&self, feed: Feed, cursor: &str, complete: bool) -> Result<(), Failure> {
        let recorded = match self {
            Self::Cluster(client) => client
                .put(&format!("{PATH}/{feed}"), &json!({"cursor": cursor, "complete": complete})),
            Self::Folder(folder) => return write(&cursor_file(folder, feed), cursor.as_bytes()),
        };
        match recorded {
            Err(failure) if failure.exit() == Exit::Conflict => {
                note(&format!("{feed}: the next update will fetch everything again: {failure}"));
                Ok(())
            }
            other => other.map(drop),
        }
    }

    /// Whether a file that was stored earlier is still intact.
    pub(super) fn still_has(&self, name: &str) -> bool {
        match self {
            Self::Cluster(_) => true,
            Self::Folder(folder) => files::read(&folder.join(name)).is_ok(),
        }
    }

    pub(super) fn store(&self, name: &str, bytes: Vec<u8>) -> Result<Sent, Failure> {
        let folder = match self {
            Self::Cluster(client) => return send(client, name, bytes, false),
            Self::Folder(folder) => folder,
        };
        let checksum =
            format!("{:x}  {}\n", Sha512::digest(&bytes), name.rsplit('/').next().unwrap_or(name));
        write(&folder.join(name), &bytes)?;
        write(&folder.join(format!("{name}.sha512")), checksum.as_bytes())?;
        Ok(Sent::Imported { products: 0 })
    }
}

fn cursor_file(folder: &Path, feed: Feed) -> PathBuf {
    folder.join(format!(".{feed}.cursor"))
}

/// Replaces a file atomically.
fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let folder = path.parent().unwrap_or(path);
    let written = fs::create_dir_all(folder).and_then(|()| {
        let mut file = tempfile::Builder::new()
            .permissions(fs::Permissions::from_mode(0o666))
            .tempfile_in(folder)?;
        file.write_all(bytes)?;
        file.persist(path).map(drop).map_err(|cause| cause.error)
    });
    Ok(written.with_context(|| format!("cannot write {}", path.display()))?)
}
