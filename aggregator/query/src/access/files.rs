//! Values that are made of files: made anew when the files change, so that a renewed certificate needs no restart.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest, Sha256};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// How often the files are looked at, while somebody asks for what they make.
const LOOK_EVERY: Duration = Duration::from_secs(if cfg!(test) { 0 } else { 5 });

/// What the files of a kind of value have to be.
type Make<T> = fn(&[Vec<u8>]) -> Result<T, String>;

/// A value made of files.
pub struct Reread<T> {
    files: Vec<PathBuf>,
    make: Make<T>,
    kept: Mutex<Kept<T>>,
}

struct Kept<T> {
    value: Arc<T>,
    /// Of the files as they were read last, good or not.
    print: [u8; 32],
    looked_at: Instant,
}

impl<T: Send + Sync + 'static> Reread<T> {
    /// Reads the files for the first time.
    ///
    /// # Errors
    /// What is wrong with them, and with which.
    pub fn load(files: Vec<PathBuf>, make: Make<T>) -> Result<Self, String> {
        let contents = read(&files)?;
        let value = Arc::new(make(&contents).map_err(|cause| named(&files, &cause))?);
        let kept = Kept { value, print: print(&contents), looked_at: Instant::now() };
        Ok(Self { files, make, kept: Mutex::new(kept) })
    }

    /// The value of the files as they are now; where they make none, the one before.
    pub async fn latest(&self) -> Arc<T> {
        let mut kept = self.kept.lock().await;
        if kept.looked_at.elapsed() >= LOOK_EVERY {
            kept.looked_at = Instant::now();
            let (files, make, known) = (self.files.clone(), self.make, kept.print);
            let again = move || make_anew(&files, make, known);
            match tokio::task::spawn_blocking(again).await {
                Ok(Some((print, value))) => kept.take(print, value, &self.files),
                Ok(None) => {}
                Err(cause) => tracing::error!(%cause, "files could not be looked at"),
            }
        }
        Arc::clone(&kept.value)
    }
}

impl<T> Kept<T> {
    fn take(&mut self, print: [u8; 32], value: Result<T, String>, files: &[PathBuf]) {
        self.print = print;
        match value {
            Ok(value) => {
                tracing::info!(?files, "files have changed and were read again");
                self.value = Arc::new(value);
            }
            Err(cause) => {
                tracing::error!(cause, "files have changed; what they were before is used on")
            }
        }
    }
}

/// What the files make, where they are other ones than those of a print.
fn make_anew<T>(
    files: &[PathBuf],
    make: Make<T>,
    known: [u8; 32],
) -> Option<([u8; 32], Result<T, String>)> {
    let contents = read(files);
    let now = match &contents {
        Ok(contents) => print(contents),
        Err(cause) => Sha256::digest(cause).into(),
    };
    let made = || contents.and_then(|all| make(&all).map_err(|cause| named(files, &cause)));
    (now != known).then(|| (now, made()))
}

fn read(files: &[PathBuf]) -> Result<Vec<Vec<u8>>, String> {
    let read = |file: &PathBuf| {
        std::fs::read(file).map_err(|cause| format!("{}: cannot be read: {cause}", file.display()))
    };
    files.iter().map(read).collect()
}

fn named(files: &[PathBuf], cause: &str) -> String {
    let names: Vec<_> = files.iter().map(|file| file.display().to_string()).collect();
    format!("{}: {cause}", names.join(", "))
}

fn print(contents: &[Vec<u8>]) -> [u8; 32] {
    let each = contents.iter().flat_map(|bytes| <[u8; 32]>::from(Sha256::digest(bytes)));
    Sha256::digest(each.collect::<Vec<_>>()).into()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn number(contents: &[Vec<u8>]) -> Result<u64, String> {
        let text = contents.first().map(|bytes| String::from_utf8_lossy(bytes).trim().to_owned());
        text.unwrap_or_default().parse().map_err(|cause| format!("{cause}"))
    }

    #[tokio::test]
    async fn what_changes_is_read_again_and_what_is_broken_is_not_taken() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("number");
        assert!(Reread::load(vec![file.clone()], number).is_err(), "it is not there");
        std::fs::write(&file, "1").unwrap();
        let reread = Reread::load(vec![file.clone()], number).unwrap();
        assert_eq!(*reread.latest().await, 1);
        std::fs::write(&file, "2").unwrap();
        assert_eq!(*reread.latest().await, 2);
        std::fs::write(&file, "two").unwrap();
        assert_eq!(*reread.latest().await, 2);
        std::fs::remove_file(&file).unwrap();
        assert_eq!(*reread.latest().await, 2);
        std::fs::write(&file, "3").unwrap();
        assert_eq!(*reread.latest().await, 3);
    }
}
