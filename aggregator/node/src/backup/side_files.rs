//! The files beside a backup: its traffic history, and the audit log that is older than its snapshot.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_common::id::ClusterId;
use wardmesh_store::audit::{AuditBundle, AuditFiles};
use wardmesh_store::rollups::{Bundle, Rollups};

use super::{Contents, beside};

/// A file that belongs to a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SideFile {
    /// The traffic rollups.
    Rollups,
    /// The audit files.
    Audit,
}

impl SideFile {
    /// Every kind.
    pub const ALL: [Self; 2] = [Self::Rollups, Self::Audit];

    /// The ending of its name, and the last part of its URL.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Rollups => "rollups",
            Self::Audit => "audit",
        }
    }

    /// Its place beside a backup.
    #[must_use]
    pub fn path(self, backup: &Path) -> PathBuf {
        beside(backup, &format!(".{}", self.name()))
    }

    /// Verifies one, and returns its cluster's ID. Blocking.
    ///
    /// # Errors
    /// An I/O error; `InvalidData` if it is damaged.
    pub fn check(self, from: impl Read) -> io::Result<ClusterId> {
        match self {
            Self::Rollups => Bundle::check_stream(from),
            Self::Audit => AuditBundle::check(from),
        }
    }

    /// Whether a backup has one. Blocking.
    ///
    /// # Errors
    /// `InvalidData` if it is unreadable, damaged or of another cluster.
    pub fn is_beside(self, backup: &Path, contents: &Contents) -> io::Result<bool> {
        let path = self.path(backup);
        let (checked, subject, loss) = match self {
            Self::Rollups => (Bundle::check(&path), "the rollups are", "traffic history"),
            Self::Audit => (
                File::open(&path).and_then(AuditBundle::check),
                "the audit log is",
                "the older audit log",
            ),
        };
        let fault = match checked {
            Ok(cluster) if cluster.to_string() == contents.cluster => return Ok(true),
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => return Ok(false),
            Ok(cluster) => format!("{subject} of another cluster, {cluster}"),
            Err(cause) => cause.to_string(),
        };
        let what = format!("{fault}; move {} away to go on without {loss}", path.display());
        Err(io::Error::new(io::ErrorKind::InvalidData, what))
    }
}

/// Writes a backup's side files from a stopped node's data directory. `retained` is the number of its oldest audit entry.
pub(super) fn recover(
    data: &Path,
    backup: &Path,
    cluster: ClusterId,
    retained: u64,
) -> io::Result<()> {
    let folder = data.join(Rollups::FOLDER);
    if folder.exists() {
        let rollups = Rollups::open(&folder, None)?;
        let bundle = Bundle::of(&rollups, cluster)?;
        write(&SideFile::Rollups.path(backup), |buffer, offset| bundle.read_at(buffer, offset))?;
    }
    match AuditBundle::of(&AuditFiles::open(&data.join(AuditFiles::FOLDER))?, cluster, retained)? {
        Some(bundle) => {
            write(&SideFile::Audit.path(backup), |buffer, offset| bundle.read_at(buffer, offset))
        }
        None => Ok(()),
    }
}

fn write(path: &Path, read_at: impl Fn(&mut [u8], u64) -> io::Result<usize>) -> io::Result<()> {
    atomic_file::replace(path, PRIVATE, |file| {
        let (mut buffer, mut offset) = (vec![0; 1 << 20], 0);
        while let length @ 1.. = read_at(&mut buffer, offset)? {
            file.write_all(buffer.get(..length).unwrap_or_default())?;
            offset += length as u64;
        }
        Ok(())
    })
}
