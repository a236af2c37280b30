//! A snapshot as the routes carry it away: bytes at offsets, whatever is written meanwhile.

use std::io;
use std::sync::Arc;

use bytes::Bytes;

/// Bytes that are read at once.
const READ_LENGTH: u64 = 256 * 1024;

/// Reads into a buffer at an offset; 0 bytes at the end. Blocking.
pub type ReadAt = Arc<dyn Fn(&mut [u8], u64) -> io::Result<usize> + Send + Sync>;

/// A snapshot that stays readable when a later one replaces it.
#[derive(Clone)]
pub struct Backup {
    /// The last log index in it.
    pub index: u64,
    /// Bytes.
    pub length: u64,
    /// Its file.
    pub file: ReadAt,
}

impl Backup {
    /// What lies at an offset before its end. Blocking.
    ///
    /// # Errors
    /// The disk's, and where the file ends early.
    pub fn part(&self, offset: u64) -> io::Result<Bytes> {
        let length = self.length.saturating_sub(offset).min(READ_LENGTH);
        let mut part = vec![0; usize::try_from(length).unwrap_or_default()];
        let read = (self.file)(&mut part, offset)?;
        part.truncate(read);
        match part.is_empty() {
            true => Err(io::ErrorKind::UnexpectedEof.into()),
            false => Ok(part.into()),
        }
    }
}
