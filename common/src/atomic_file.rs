//! Replaces a file atomically and durably.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use atomic_write_file::AtomicWriteFile;
use atomic_write_file::unix::OpenOptionsExt as _;

/// The mode of a file that only its owner can read.
pub const PRIVATE: u32 = 0o600;

/// The mode of a file whose readers the umask decides.
pub const ORDINARY: u32 = 0o666;

/// Creates or replaces a file with the output of `write`, and syncs the file and its folder. Blocking.
///
/// The draft, `.NAME.XXXXXX` in the same folder, has `mode` from its creation.
///
/// # Errors
/// Any I/O error. The draft is then deleted, and the file is whole: old or, if only the folder's sync failed, new.
pub fn replace(
    path: &Path,
    mode: u32,
    write: impl FnOnce(&mut File) -> io::Result<()>,
) -> io::Result<()> {
    // The old file's mode may be too open for a secret, and the systemd units forbid `fchown`.
    let mut draft = AtomicWriteFile::options()
        .mode(mode)
        .preserve_mode(false)
        .preserve_owner(false)
        .open(path)?;
    write(draft.as_file_mut())?;
    draft.commit()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::fs::{self, Permissions};
    use std::io::Write;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_secret_does_not_inherit_an_open_mode() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("token");
        fs::write(&path, "old").unwrap();
        fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
        let write = |draft: &mut File| {
            assert_eq!(draft.metadata()?.permissions().mode() & 0o777, 0o600);
            draft.write_all(b"new")
        };
        replace(&path, PRIVATE, write).unwrap();
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read(&path).unwrap(), b"new");
    }

    #[test]
    fn a_full_disk_keeps_the_old_file_and_leaves_no_draft() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("settings");
        fs::write(&path, "old").unwrap();
        let write = |draft: &mut File| {
            draft.write_all(b"ne")?;
            Err(io::ErrorKind::StorageFull.into())
        };
        assert_eq!(replace(&path, ORDINARY, write).unwrap_err().kind(), io::ErrorKind::StorageFull);
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
