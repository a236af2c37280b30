//! Recognises compressed files and archives by their first bytes, and unpacks a zip archive of one file.

use std::io::{Cursor, Read};

use zip::ZipArchive;

use crate::{FILE_BYTES_MAX, FileError};

/// Entries of an archive of one file, with its folders and the metadata that macOS adds.
const ENTRIES_MAX: usize = 64;

/// The start of a file that shows its packing. A tar header takes 512 bytes.
pub const HEAD_BYTES: u64 = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Packing {
    Gzip,
    /// Includes Excel workbooks.
    Zip,
    Xz,
    Tar,
}

impl Packing {
    pub fn of(head: &[u8]) -> Option<Self> {
        match head {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            [b'P', b'K', 3, 4, ..] => Some(Self::Zip),
            [0xfd, b'7', b'z', b'X', b'Z', ..] => Some(Self::Xz),
            _ => (head.get(257..262) == Some(b"ustar")).then_some(Self::Tar),
        }
    }
}

/// Whether an import may unpack a file to more than its length. The members of a tar archive can be compressed.
pub fn may_expand(file: &[u8]) -> bool {
    Packing::of(file).is_some()
}

/// A zip archive that holds one file, and the position of that. `None` for anything else, such as a workbook.
pub(super) fn archive_of_one(bytes: &[u8]) -> Option<(ZipArchive<Cursor<&[u8]>>, usize)> {
    let is_small_archive = Packing::of(bytes) == Some(Packing::Zip)
        && memchr::memmem::find_iter(bytes, b"PK\x01\x02").nth(ENTRIES_MAX).is_none();
    let mut archive = is_small_archive.then(|| ZipArchive::new(Cursor::new(bytes)))?.ok()?;
    let is_file = |name: &[u8]| !name.ends_with(b"/") && !name.starts_with(b"__MACOSX/");
    let files = (0..archive.len())
        .filter(|at| archive.by_index_raw(*at).is_ok_and(|one| is_file(one.name_raw())));
    let [only] = Vec::from_iter(files)[..] else { return None };
    Some((archive, only))
}

/// The content of such an archive.
pub(super) fn sole_member(bytes: &[u8]) -> Result<Option<Vec<u8>>, FileError> {
    let Some((mut archive, only)) = archive_of_one(bytes) else { return Ok(None) };
    let mut content = Vec::new();
    let member = archive.by_index(only).map_err(std::io::Error::from);
    match member.and_then(|member| member.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut content))
    {
        Ok(length) if length > FILE_BYTES_MAX => Err(FileError::TooLarge),
        Ok(_) => Ok(Some(content)),
        Err(cause) => {
            Err(FileError::invalid(format!("the zip archive cannot be unpacked: {cause}")))
        }
    }
}
