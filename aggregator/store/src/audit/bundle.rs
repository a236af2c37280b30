//! The audit files as one file, for backups: `"WMAB" · cluster ID [16] · count u32 · file…`.

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use wardmesh_common::id::ClusterId;

use super::AuditFiles;
use super::segment::{Segment, damaged, read_array};

const MAGIC: [u8; 4] = *b"WMAB";

/// The files that a node had at one moment.
pub struct AuditBundle {
    head: Vec<u8>,
    /// Each file, after the offset at which it starts.
    files: Vec<(u64, PathBuf)>,
    length: u64,
}

impl AuditBundle {
    /// The files that begin before a state's oldest entry; `None` if there is none.
    pub fn of(audit: &AuditFiles, cluster: ClusterId, retained: u64) -> io::Result<Option<Self>> {
        let firsts = audit.files_below(retained);
        let head = [&MAGIC[..], &cluster.0, &(firsts.len() as u32).to_le_bytes()].concat();
        let (mut files, mut length) = (Vec::new(), head.len() as u64);
        for path in firsts.into_iter().map(|first| audit.path(first)) {
            let bytes = fs::metadata(&path)?.len();
            files.push((length, path));
            length += bytes;
        }
        Ok((!files.is_empty()).then_some(Self { head, files, length }))
    }

    pub const fn length(&self) -> u64 {
        self.length
    }

    pub fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let begun = self.files.partition_point(|(start, _)| *start <= offset);
        match begun.checked_sub(1).and_then(|last| self.files.get(last)) {
            Some((start, path)) => File::open(path)?.read_at(buffer, offset - start),
            None => self.head.get(offset as usize..).unwrap_or_default().read(buffer),
        }
    }

    /// Verifies a bundle, and returns its cluster's ID.
    pub fn check(from: impl Read) -> io::Result<ClusterId> {
        read(from, |_| Ok(()))
    }

    /// Stores the files of a bundle that begin before `retained`, in a folder.
    pub fn unpack(file: &Path, folder: &Path, retained: u64) -> io::Result<()> {
        let audit = AuditFiles::open(folder)?;
        let store =
            |one: Segment| if one.head.first < retained { audit.store(&one) } else { Ok(()) };
        read(File::open(file)?, store).map(drop)
    }
}

fn read(from: impl Read, mut take: impl FnMut(Segment) -> io::Result<()>) -> io::Result<ClusterId> {
    let from = &mut BufReader::new(from);
    if read_array(from)? != MAGIC {
        return Err(damaged());
    }
    let (cluster, count) = (ClusterId(read_array(from)?), u32::from_le_bytes(read_array(from)?));
    (0..count).try_for_each(|_| take(Segment::read(from)?))?;
    if from.read(&mut [0])? > 0 { Err(damaged()) } else { Ok(cluster) }
}
