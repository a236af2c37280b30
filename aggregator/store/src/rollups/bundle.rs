//! All rollups as one file, for backups: `"WMRB" · cluster id [16] · manifest length u32 · manifest · segment…`.

use std::fs::{self, File};
use std::hash::Hasher;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use siphasher::sip::SipHasher13;
use wardmesh_common::id::ClusterId;

use super::disk::Stored;
use super::segment::{self, damaged};
use super::{Manifest, Rollups};

pub(super) const MAGIC: [u8; 4] = *b"WMRB";

/// A view of the rollups at one moment. Merges and retention do not delete its segment files while
/// it exists.
pub struct Bundle {
    head: Vec<u8>,
    stored: Arc<Stored>,
}

impl Bundle {
    pub fn of(rollups: &Rollups, cluster: ClusterId) -> io::Result<Self> {
        rollups.flush()?;
        let stored = rollups.stored();
        let manifest = stored.manifest().encode();
        Ok(Self {
            head: [&MAGIC[..], &cluster.0, &(manifest.len() as u32).to_le_bytes(), &manifest]
                .concat(),
            stored,
        })
    }

    pub fn length(&self) -> u64 {
        self.head.len() as u64
            + self.stored.segments.iter().map(|segment| segment.bytes).sum::<u64>()
    }

    pub fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let Some(mut offset) = offset.checked_sub(self.head.len() as u64) else {
            return (&self.head[offset as usize..]).read(buffer);
        };
        for segment in &self.stored.segments {
            if offset < segment.bytes {
                return File::open(&segment.path)?.read_at(buffer, offset);
            }
            offset -= segment.bytes;
        }
        Ok(0)
    }

    /// Verifies a bundle's manifest and segments, and returns its cluster's ID.
    pub fn check(file: &Path) -> io::Result<ClusterId> {
        Ok(read(file, None)?.0)
    }

    /// Like [`Self::check`], for a stream such as a download.
    pub fn check_stream(from: impl io::Read) -> io::Result<ClusterId> {
        Ok(read_from(BufReader::new(from), Path::new("the download"), None)?.0)
    }

    /// Unpacks a bundle into `folder`. The new manifest lists all log entries through `index` as
    /// held, so that they are not rebuilt.
    pub fn unpack(file: &Path, folder: &Path, index: u64) -> io::Result<()> {
        fs::create_dir_all(folder)?;
        let (_, Manifest { files, .. }) = read(file, Some(folder))?;
        Manifest { entries: std::iter::once(0..index + 1).collect(), files, ..Manifest::default() }
            .write(folder)
    }
}

fn read(file: &Path, folder: Option<&Path>) -> io::Result<(ClusterId, Manifest)> {
    read_from(BufReader::new(File::open(file)?), file, folder)
}

/// Verifies the bundle in `input`, and copies its segments into `folder`, if given. `file` only
/// names the bundle in errors.
pub(super) fn read_from(
    mut input: impl BufRead,
    file: &Path,
    folder: Option<&Path>,
) -> io::Result<(ClusterId, Manifest)> {
    let (mut magic, mut cluster, mut length, mut manifest) = ([0; 4], [0; 16], [0; 4], Vec::new());
    let head = [&mut magic[..], &mut cluster[..], &mut length[..]]
        .into_iter()
        .try_for_each(|field| input.read_exact(field));
    if head.is_err() || magic != MAGIC {
        return Err(damaged(file));
    }
    input
        .by_ref()
        .take(u64::from(u32::from_le_bytes(length)).min(Manifest::BYTES_MAX as u64))
        .read_to_end(&mut manifest)?;
    let manifest = Manifest::decode(&manifest)?;
    for (id, bytes) in &manifest.files {
        let mut out = folder.map(|folder| File::create(segment::path(folder, *id))).transpose()?;
        let (mut part, mut hasher) = (input.by_ref().take(*bytes), SipHasher13::new());
        while let chunk @ [_, ..] = part.fill_buf()? {
            let length = chunk.len();
            hasher.write(chunk);
            out.iter_mut().try_for_each(|out| out.write_all(chunk))?;
            part.consume(length);
        }
        if hasher.finish().max(1) != *id {
            return Err(damaged(file));
        }
        out.iter().try_for_each(File::sync_all)?;
    }
    Ok((ClusterId(cluster), manifest))
}
