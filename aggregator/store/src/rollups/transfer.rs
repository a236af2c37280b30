//! Copies rollups between nodes.
//!
//! A segment sums the flows of many log entries, so single entries cannot be copied. A node
//! therefore replaces its own segments with a peer's whole set, and then rebuilds newer entries
//! from its own archive and log.

use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::path::PathBuf;
use std::sync::Arc;

use super::disk::Stored;
use super::segment::{self, Segment};
use super::{Manifest, Rollups};

impl Rollups {
    /// The id under which peers ask for the manifest.
    pub const MANIFEST: u64 = 0;

    /// Reads part of the manifest or of a segment, for a peer. Reading the manifest from its start
    /// flushes the memtables first.
    pub fn read_file(&self, id: u64, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        if id == Self::MANIFEST {
            if offset == 0 {
                self.flush()?;
            }
            return Ok(self
                .stored()
                .manifest()
                .encode()
                .into_iter()
                .skip(offset as usize)
                .take(length)
                .collect());
        }
        let segment = self.segment(id).ok_or(io::ErrorKind::NotFound)?;
        let (mut file, mut bytes) = (File::open(&segment.path)?, Vec::new());
        file.seek(io::SeekFrom::Start(offset))?;
        file.take(length as u64).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn segment(&self, id: u64) -> Option<Arc<Segment>> {
        self.stored().segments.iter().find(|segment| segment.id == id).cloned()
    }

    /// Whether a segment was lost to damage, or traffic is missing from before `history_from`,
    /// where the archive starts.
    pub fn needs_peer(&self, history_from: u64) -> bool {
        let contents = self.contents.lock();
        contents.stored.is_damaged || contents.gap(1).is_some_and(|gap| gap.start < history_from)
    }

    /// Whether a peer's rollups are worth adopting. They must fill a gap below `history_from`, or
    /// be intact while this node's are damaged. They must also hold every entry below
    /// `history_from` that this node's rollups hold.
    pub fn gains_from(&self, peer: &Manifest, history_from: u64) -> bool {
        let contents = self.contents.lock();
        let own = contents.entries();
        let is_better = peer.entries.exceeds(&own, history_from)
            || (contents.stored.is_damaged && !peer.is_damaged);
        is_better && !own.exceeds(&peer.entries, history_from)
    }

    /// Records that no reachable peer could supply the entries that are missing below
    /// `history_from`, so that they no longer count as being rebuilt.
    pub fn settle(&self, history_from: u64) -> io::Result<()> {
        let contents = self.contents.lock();
        let is_new =
            contents.gap(contents.stored.settled).is_some_and(|gap| gap.start < history_from);
        drop(contents);
        if is_new {
            self.change(&mut *self.disk()?, |stored| stored.settled = history_from)
        } else {
            Ok(())
        }
    }

    /// The path to download a peer's segment to; `None` if this node already has the segment. Fails
    /// if the disk has no space for `bytes`.
    pub fn fetched_path(&self, id: u64, bytes: u64) -> io::Result<Option<PathBuf>> {
        let disk = self.disk()?;
        disk.reserve(bytes)?;
        Ok(self
            .segment(id)
            .is_none()
            .then(|| segment::path(&disk.folder, id).with_extension("fetched")))
    }

    /// Verifies a peer's downloaded segments, replaces this node's segments with the peer's set and
    /// empties the memtables. Returns `false` and keeps the rollups if [`Self::gains_from`] no
    /// longer holds.
    pub fn adopt(&self, peer: Manifest, history_from: impl Fn() -> u64) -> io::Result<bool> {
        let folder = self.disk()?.folder.clone();
        let fetched = |id| segment::path(&folder, id).with_extension("fetched");
        for (id, _) in peer.files.iter().filter(|(id, _)| self.segment(*id).is_none()) {
            if let Err(cause) =
                Segment::open(fetched(*id), *id).and_then(|segment| segment.reader()?.verify())
            {
                fs::remove_file(fetched(*id))?;
                return Err(cause);
            }
        }
        let mut disk = self.disk()?;
        if !self.gains_from(&peer, history_from()) {
            return Ok(false);
        }
        let Manifest { entries, settled, is_damaged, files } = peer;
        let take = |(id, _)| match self.segment(id) {
            Some(own) => Ok(own),
            None => {
                fs::rename(fetched(id), segment::path(&folder, id))?;
                Segment::open(segment::path(&folder, id), id).map(Arc::new)
            }
        };
        let segments = files.into_iter().map(take).collect::<io::Result<_>>()?;
        let stored = disk.commit(Stored { entries, settled, is_damaged, segments })?;
        let mut contents = self.contents.lock();
        (contents.stored, contents.frozen, contents.live) = (stored, None, Default::default());
        drop(contents);
        disk.sweep(&["fetched"]).map(|()| true)
    }
}
