//! Creates folders and small files durably, so that they survive a power cut.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use wardmesh_common::atomic_file::{self, ORDINARY};

/// For `map_err`: adds the path to an I/O error.
pub(crate) fn at(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |cause| io::Error::new(cause.kind(), format!("{}: {cause}", path.display()))
}

/// Creates a folder and its missing ancestors, syncing the parent of each. Blocking.
///
/// # Errors
/// Any I/O error.
pub(crate) fn make(folder: &Path) -> io::Result<()> {
    if folder.is_dir() {
        return Ok(());
    }
    let above = folder.parent().filter(|above| !above.as_os_str().is_empty());
    if let Some(above) = above {
        make(above)?;
    }
    match fs::create_dir(folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
            return Err(at(folder)(error));
        }
        _ => {}
    }
    sync(above.unwrap_or(Path::new(".")))
}

fn sync(folder: &Path) -> io::Result<()> {
    File::open(folder).and_then(|folder| folder.sync_all()).map_err(at(folder))
}

/// Atomically and durably creates or replaces the file `name`, so that it holds only `line`.
/// Creates the folder if needed. Blocking.
pub(crate) fn write_line(folder: &Path, name: &str, line: &str) -> io::Result<()> {
    make(folder)?;
    let path = folder.join(name);
    atomic_file::replace(&path, ORDINARY, |file| writeln!(file, "{line}")).map_err(at(&path))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use super::*;

    #[test]
    fn folders_are_made_down_to_the_last_and_again_without_harm() {
        let above = tempfile::tempdir().unwrap();
        let folder = above.path().join("data/raft/log");
        make(&folder).unwrap();
        make(&folder).unwrap();
        assert!(folder.is_dir());
        fs::write(above.path().join("file"), "").unwrap();
        let refused = make(&above.path().join("file/log")).unwrap_err().to_string();
        assert!(refused.contains("file"), "{refused}");
        let refused = write_line(&above.path().join("file"), "mark", "1").unwrap_err().to_string();
        assert!(refused.contains("file"), "{refused}");
    }
}
