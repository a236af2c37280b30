//! Periodic work on the files: retention, flushing, merging and erasing.

use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;

use super::disk::Disk;
use super::memtable::Memtable;
use super::merged::{MERGED_MAX, Merged, Wanted};
use super::record::Key;
use super::row::HOUR;
use super::segment::{Segment, is_damage};
use super::usage::USAGE_AGE_MAX;
use super::{Rollups, writer};

/// A flush is due at this many cells, about 50 MB, or after [`FLUSH_PERIOD`].
pub(super) const FLUSH_CELLS: usize = 256 * 1024;
const FLUSH_PERIOD: Duration = Duration::from_mins(10);

/// The number of segments above which the smallest are merged, in a period that still receives
/// data.
const SEGMENTS_PER_DAY: usize = 6;

#[derive(Clone, Copy, Debug)]
pub struct Retention {
    /// The maximum age of a traffic segment. It counts from the arrival of the latest flow, not
    /// from the flows' own times, so that an old capture that is replayed does not expire at once.
    pub age: Duration,
    pub bytes: u64,
}

impl Rollups {
    /// Applies retention, flushes if due, and runs at most one merge. `now` is the cluster's time.
    /// Returns whether more work may be due.
    pub fn maintain(&self, now: Timestamp, retention: Retention) -> io::Result<bool> {
        if self.disk.is_none() {
            return Ok(false);
        }
        self.retain(now, retention)?;
        self.disk()?.release()?;
        let is_old = self.disk()?.flushed_at.elapsed() >= FLUSH_PERIOD;
        let cells: usize = self.contents.lock().memtables().map(Memtable::len).sum();
        if is_old || cells >= FLUSH_CELLS {
            self.flush()?;
        }
        self.merge(now)
    }

    fn retain(&self, now: Timestamp, retention: Retention) -> io::Result<()> {
        let mut disk = self.disk()?;
        let mut kept = self.stored().segments.clone();
        let before = kept.len();
        kept.retain(|segment| {
            now.since(segment.footer.received)
                <= if segment.footer.is_usage {
                    USAGE_AGE_MAX.max(retention.age)
                } else {
                    retention.age
                }
        });
        kept.sort_by_key(|segment| {
            std::cmp::Reverse((segment.footer.received, segment.footer.day))
        });
        let mut bytes = 0;
        kept.retain(|segment| {
            bytes += if segment.footer.is_usage { 0 } else { segment.bytes };
            segment.footer.is_usage || bytes <= retention.bytes
        });
        if bytes > retention.bytes {
            tracing::warn!(
                bytes,
                "the rollups exceed rollups.max_bytes: the oldest are removed early"
            );
        }
        if kept.len() == before {
            Ok(())
        } else {
            self.change(&mut disk, |stored| stored.segments = kept)
        }
    }

    fn merge(&self, now: Timestamp) -> io::Result<bool> {
        let mut disk = self.disk()?;
        let mut all = self.stored().segments.clone();
        all.sort_by_key(|segment| (segment.footer.period(), segment.bytes));
        let mut days = all.chunk_by(|one, other| one.footer.period() == other.footer.period());
        let Some(parts) = days.find_map(|day| due(day, now)) else { return Ok(false) };
        self.rewrite(&mut disk, &parts, &|_| false).map(|()| true)
    }

    /// Replaces `parts`, which are of one period, with one merged segment. Omits the keys that
    /// `is_removed` accepts. If a part is damaged, only discards that part.
    fn rewrite(
        &self,
        disk: &mut Disk,
        parts: &[Arc<Segment>],
        is_removed: &dyn Fn(&[u8]) -> bool,
    ) -> io::Result<()> {
        disk.reserve(parts.iter().map(|part| part.bytes).sum())?;
        for part in parts {
            match part.reader().and_then(|reader| reader.verify()) {
                Err(cause) if is_damage(&cause) => return self.discard(disk, part, &cause),
                verified => verified?,
            }
        }
        let merged = writer::merge(&disk.folder, parts, is_removed)?;
        self.change(disk, |stored| {
            stored.segments.retain(|segment| parts.iter().all(|part| part.id != segment.id));
            stored.segments.push(merged);
        })
    }

    /// Checks at most one segment for traffic of removed devices, and erases that traffic, which
    /// queries already hide. Returns whether more work may be due.
    ///
    /// Each traffic segment whose day began by the time of the latest removal is checked once after
    /// startup, and once after each removal.
    pub fn erase_removed<S: Deref<Target = State>>(
        &self,
        state: impl Fn() -> S,
    ) -> io::Result<bool> {
        let Some(until) = state().removed_until().filter(|_| self.disk.is_some()) else {
            return Ok(false);
        };
        let mut disk = self.disk()?;
        let stored = self.stored();
        disk.erased
            .retain(|id, at| *at == until && stored.segments.iter().any(|one| one.id == *id));
        let is_due = |one: &&Arc<Segment>| {
            !one.footer.is_usage && one.footer.day <= until && !disk.erased.contains_key(&one.id)
        };
        let Some(segment) = stored.segments.iter().find(is_due) else { return Ok(false) };
        let is_removed = |key: &[u8]| {
            Key::read(key).is_some_and(|Key { tenant, site, ends, .. }| {
                let state = state();
                let day = segment.footer.day;
                ends.iter().any(|end| state.is_removed((tenant, site), end.ip, end.device, day))
            })
        };
        if !self.erase(&mut disk, segment, &is_removed)? {
            disk.erased.insert(segment.id, until);
        }
        Ok(true)
    }

    /// Rewrites a segment without its removed keys, or sets it aside if it is damaged. Returns
    /// `false` if the segment has no removed key and is left unchanged.
    pub(super) fn erase(
        &self,
        disk: &mut Disk,
        segment: &Arc<Segment>,
        is_removed: &dyn Fn(&[u8]) -> bool,
    ) -> io::Result<bool> {
        let changed = match has_key(segment, is_removed) {
            Ok(false) => return Ok(false),
            Ok(true) => self.rewrite(disk, std::slice::from_ref(segment), is_removed),
            Err(cause) if is_damage(&cause) => self.discard(disk, segment, &cause),
            Err(cause) => Err(cause),
        };
        changed.map(|()| true)
    }
}

fn has_key(segment: &Segment, is_wanted: &dyn Fn(&[u8]) -> bool) -> io::Result<bool> {
    let mut records = Merged::open([segment].into_iter(), Wanted::All)?;
    while let Some(record) = records.advance()? {
        if is_wanted(record.key) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Chooses the segments to merge from `day`, which holds those of one period, smallest first.
/// Returns `None` if no merge is due.
///
/// If the period received data within the last hour, the choice goes beyond the two smallest
/// segments only while each is no larger than the smaller ones together. The newest segment is then
/// left out too, or readers that follow changes with a cursor would read the whole merged segment
/// again.
fn due(day: &[Arc<Segment>], now: Timestamp) -> Option<Vec<Arc<Segment>>> {
    let mut parts = day.to_vec();
    let is_over = day.iter().all(|segment| now.since(segment.footer.received) >= HOUR);
    if !is_over {
        let newest = (0..day.len()).max_by_key(|at| day[*at].footer.index);
        parts.remove(newest.filter(|_| day.len() > SEGMENTS_PER_DAY)?);
    }
    let is_small = |at: &usize| {
        is_over || parts[*at].bytes <= parts[..*at].iter().map(|part| part.bytes).sum()
    };
    let count = 2 + (2..parts.len().min(MERGED_MAX)).take_while(is_small).count();
    parts.get(..count).map(<[_]>::to_vec)
}
