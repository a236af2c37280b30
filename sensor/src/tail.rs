//! Follows log files across rotation, like `tail -F`: they may be renamed, copied and truncated, or
//! recreated.
//!
//! A [`Tail`] watches the files of one [`Place`] and returns their new lines as [`Piece`]s. A log
//! is identified by its header and first line. Reading therefore continues after a rename, in the
//! copy of a truncated file, and after a restart. A log that was rotated before it was first seen
//! is read too, if it was written after following began.
//!
//! Each log's read position (its mark) is stored atomically with its events by `Spool::commit`.
//! Each line is thus delivered once, as long as its log stays in the folder uncompressed. An
//! overlong line is cut short, and a line that crashes the reader twice is skipped. A last line
//! without a newline is left until it is complete. This module does not parse lines: the confined
//! reader does.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::io;
use std::ops::Bound::{Excluded, Unbounded};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use crate::logs::Portion;
use crate::spool::{Mark, MarkKept};

mod begin;
mod file;
mod place;
#[cfg(test)]
mod tests;

use begin::{BEGIN, Begin};
use file::{Lines, Log, LogId};
use place::Interest;
pub use place::{NoPlace, Place};

/// How often the folder is scanned. Equal to the time that bulk events may wait for their batch to
/// fill.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// How long an idle log stays open, because a rotated file may still be written to. It is closed
/// sooner if `OPEN_MAX` logs are open.
const OPEN_FOR: Duration = Duration::from_secs(60);

/// Maximum logs with a stored mark: about a year of hourly rotation for one log, or a month for
/// twelve.
const MARKS_MAX: usize = 8_192;

/// Maximum log files scanned in one folder.
const FILES_MAX: usize = 16_384;

/// Maximum open logs. At the limit, logs that are read to their end are closed to make room.
const OPEN_MAX: usize = 64;

/// The name of the mark that lists the most recently read log of each base name, to detect logs
/// that vanish while the sensor is stopped.
const PRESENT: &[u8] = b"present";

/// A log's read position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Read {
    offset: u64,
    /// The value of a read counter that all of the source's logs share, at this log's last read.
    /// The log with the lowest value has been idle longest, also across restarts.
    turn: u64,
}

/// The read position in a mark; `None` for another kind of mark.
fn position((log, value): &MarkKept) -> Option<(LogId, Read)> {
    let (offset, turn) = value.split_at_checked(8)?;
    let number = |bytes: &[u8]| Some(u64::from_le_bytes(bytes.try_into().ok()?));
    let read = Read { offset: number(offset)?, turn: number(turn)? };
    Some((LogId::try_from(log.as_slice()).ok()?, read))
}

/// Detects changes to a file: inode, length, and modification time in seconds and nanoseconds.
type Stamp = (u64, u64, i64, i64);

fn stamp(metadata: &Metadata) -> Stamp {
    (metadata.ino(), metadata.len(), metadata.mtime(), metadata.mtime_nsec())
}

/// Follows the logs of one [`Place`] and tracks their read positions.
pub struct Tail {
    place: Place,
    /// The name prefix of this source's marks.
    name: Vec<u8>,
    /// Read positions that are stored in the spool.
    kept: BTreeMap<LogId, Read>,
    /// The offsets up to which other sources, present or former, have read logs.
    inherited: BTreeMap<LogId, u64>,
    /// Newer read positions that are not stored yet.
    ahead: BTreeMap<LogId, Read>,
    turn: u64,
    /// The cut-off times for unmarked logs, and whether they are stored in the spool.
    begin: (Begin, bool),
    open: BTreeMap<LogId, (Log, String, Instant)>,
    /// The most recently read log. Logs are read in turn, starting after this one.
    last: LogId,
    stamps: BTreeMap<String, Stamp>,
    /// The last known header of each file, by name, because truncation may remove it.
    heads: BTreeMap<String, Vec<u8>>,
    /// Files whose error was already logged, so that it is not repeated. The empty name stands for
    /// the folder.
    refused: BTreeSet<String>,
    looked: Option<Instant>,
    /// A log, and the offset up to which its lines are read one at a time, because one of them
    /// crashed the reader.
    suspect: Option<(LogId, u64)>,
    /// The ID of the log in each file, and the stored value of the `PRESENT` mark.
    present: (BTreeMap<String, LogId>, Vec<u8>),
}

/// Lines read from one log, whose read position has not advanced yet.
#[derive(Debug)]
pub struct Piece {
    log: LogId,
    end: u64,
    /// The lines to send to the reader.
    pub portion: Portion,
}

impl Tail {
    /// Resumes following `place` from the stored `marks`. `name` is the prefix for new marks'
    /// names.
    #[must_use]
    pub fn new(place: Place, name: Vec<u8>, marks: &[MarkKept]) -> Self {
        let kept: BTreeMap<_, _> = marks.iter().filter_map(position).collect();
        let begin = marks.iter().find(|(name, _)| name == BEGIN);
        let begin = begin.and_then(|(_, value)| Begin::read(value));
        let begin = begin.map_or_else(|| (Begin::now(), false), |begin| (begin, true));
        let turn = kept.values().map(|read| read.turn).max().unwrap_or(0);
        let (ahead, open, stamps, heads, refused) = Default::default();
        let (last, looked, suspect) = Default::default();
        Self {
            place,
            name,
            kept,
            inherited: BTreeMap::new(),
            ahead,
            turn,
            begin,
            open,
            last,
            stamps,
            heads,
            refused,
            looked,
            suspect,
            present: (
                BTreeMap::new(),
                marks
                    .iter()
                    .find(|(name, _)| name == PRESENT)
                    .map(|(_, ids)| ids.clone())
                    .unwrap_or_default(),
            ),
        }
    }

    /// Skips the lines that other sources' `marks` cover, so that a new path or pattern reads none again.
    pub(crate) fn inherit(&mut self, marks: &[MarkKept]) {
        for (log, read) in marks.iter().filter_map(position) {
            let known = self.inherited.entry(log).or_default();
            *known = read.offset.max(*known);
        }
    }

    /// Counts the logs in the `PRESENT` mark that have left the folder since the last run. Any
    /// lines that were added to them meanwhile are lost.
    pub(crate) fn count_vanished(&mut self) -> usize {
        self.place.settle();
        let entries =
            std::fs::read_dir(&self.place.folder).into_iter().flatten().flatten().take(FILES_MAX);
        let found = entries.filter_map(|entry| {
            let name = entry.file_name().to_string_lossy().into_owned();
            self.place.interest(&name).filter(|_| entry.path().is_file())?;
            Some((name, Log::open(&entry.path()).ok()??.id))
        });
        self.present.0 = found.collect();
        let ids: BTreeSet<_> = self.present.0.values().collect();
        self.present.1.as_chunks().0.iter().filter(|id| !ids.contains(id)).count()
    }

    /// The value for the `PRESENT` mark: the ID of the most recently read log of each base name
    /// (the name up to its first dot), for at most `OPEN_MAX` names. Older logs are assumed
    /// finished.
    fn latest_present(&self) -> Vec<u8> {
        let mut latest = BTreeMap::new();
        for (name, id) in &self.present.0 {
            let Some(read) = self.ahead.get(id).or_else(|| self.kept.get(id)) else { continue };
            let kind = latest.entry(name.split('.').next()).or_insert((read.turn, id));
            *kind = (read.turn, id).max(*kind);
        }
        latest.into_values().take(OPEN_MAX).flat_map(|(_, id)| *id).collect()
    }

    /// Returns the next unread lines, taking the logs in turn, or `None` if none are ready now.
    /// Call [`pass`](Self::pass) to advance past them.
    pub fn next(&mut self, now: Instant) -> Option<Piece> {
        if self.looked.is_none_or(|looked| now.duration_since(looked) >= LOOK_EVERY) {
            self.looked = Some(now);
            if let Err(cause) = self.look(now)
                && self.refused.insert(String::new())
            {
                let folder = self.place.folder.display();
                tracing::warn!(%folder, %cause, "the logs cannot be looked for");
            }
        }
        let after = self.open.range((Excluded(self.last), Unbounded));
        let logs: Vec<LogId> =
            after.chain(self.open.range(..=self.last)).map(|(id, _)| *id).collect();
        logs.into_iter().find_map(|log| self.read(log, now))
    }

    fn offset(&self, log: &LogId) -> Option<u64> {
        let own = self.ahead.get(log).or_else(|| self.kept.get(log)).map(|read| read.offset);
        own.max(self.inherited.get(log).copied())
    }

    fn read(&mut self, id: LogId, now: Instant) -> Option<Piece> {
        let (known, is_crowded) = (self.offset(&id), self.open.len() >= OPEN_MAX);
        let (log, name, news) = self.open.get_mut(&id)?;
        let offset = known.unwrap_or(log.begin);
        let alone = self.suspect.is_some_and(|(suspect, end)| suspect == id && offset < end);
        match log.read(offset, alone) {
            Ok(Lines::Some(lines, length)) => {
                *news = now;
                self.last = id;
                let portion = Portion { file: name.clone(), head: log.head.clone(), lines };
                Some(Piece { log: id, end: offset + length, portion })
            }
            Ok(Lines::Rest(length)) => {
                self.step(id, offset + length);
                None
            }
            Ok(Lines::None) => {
                if is_crowded || now.duration_since(*news) >= OPEN_FOR {
                    self.open.remove(&id);
                }
                None
            }
            Ok(Lines::Other) | Err(_) => {
                self.open.remove(&id);
                // Examine all files again: the rest of this log may be in a copy that was already
                // scanned.
                self.stamps.clear();
                None
            }
        }
    }

    /// Scans the folder for new and changed files.
    fn look(&mut self, now: Instant) -> io::Result<()> {
        self.place.settle();
        let (mut names, mut stamps) = (BTreeSet::new(), BTreeMap::new());
        for entry in std::fs::read_dir(&self.place.folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let Some(interest) = self.place.interest(&name) else { continue };
            names.insert(name.clone());
            if names.len() > FILES_MAX {
                if self.refused.insert(name) {
                    tracing::warn!(most = FILES_MAX, "more logs in one folder than are looked at");
                }
                break;
            }
            // Unlike `entry.metadata()`, this follows symbolic links.
            let Ok(metadata) = std::fs::metadata(entry.path()) else { continue };
            let stamp = stamp(&metadata);
            let is_new = metadata.is_file() && self.stamps.get(&name) != Some(&stamp);
            if !is_new || self.examine(&name, &entry.path(), interest, now) {
                stamps.insert(name, stamp);
            }
        }
        self.refused.retain(|name| names.contains(name));
        self.heads.retain(|name, _| names.contains(name));
        self.present.0.retain(|name, _| names.contains(name));
        self.stamps = stamps;
        Ok(())
    }

    /// Opens a changed file if it has unread lines and passes the cut-off times. Returns false if
    /// the file is unreadable or too many logs are open, so that the next scan tries again.
    fn examine(&mut self, name: &str, path: &Path, interest: Interest, now: Instant) -> bool {
        if self.open.len() >= OPEN_MAX {
            return false;
        }
        let mut log = match Log::open(path) {
            Ok(Some(log)) => log,
            Ok(None) => return true,
            Err(cause) => {
                if self.refused.insert(name.to_owned()) {
                    let path = path.display();
                    tracing::error!(%path, %cause, "a log cannot be read: may the sensor's user?");
                }
                return false;
            }
        };
        self.present.0.insert(name.to_owned(), log.id);
        let offset = self.offset(&log.id);
        let is_old = offset.is_none() && self.begin.0.is_after(log.written(), interest);
        if is_old || !log.reaches_beyond(offset.unwrap_or(0)) {
            return true;
        }
        match self.heads.get(name) {
            Some(head) if log.head.is_empty() => log.head.clone_from(head),
            _ if log.head.is_empty() => {}
            _ => drop(self.heads.insert(name.to_owned(), log.head.clone())),
        }
        match self.open.get_mut(&log.id) {
            Some((_, known, _)) => name.clone_into(known),
            None => drop(self.open.insert(log.id, (log, name.to_owned(), now))),
        }
        true
    }

    fn step(&mut self, log: LogId, offset: u64) {
        self.turn += 1;
        self.ahead.insert(log, Read { offset, turn: self.turn });
    }

    /// Advances the read position past `piece`, in memory only.
    pub fn pass(&mut self, piece: &Piece) {
        self.step(piece.log, piece.end);
    }

    /// The marks that have changed since they were last stored, and deletions of the longest idle
    /// ones if there are too many. Store them atomically with the events of the lines read.
    #[must_use]
    pub fn marks(&self) -> Vec<Mark> {
        let name = |log: &[u8]| [self.name.as_slice(), log].concat();
        let value = |read: &Read| [read.offset.to_le_bytes(), read.turn.to_le_bytes()].concat();
        let news = self.ahead.iter().map(|(log, read)| (name(log), Some(value(read))));
        let fresh = self.ahead.keys().filter(|log| !self.kept.contains_key(*log)).count();
        let surplus = (self.kept.len() + fresh).saturating_sub(MARKS_MAX);
        let mut old: Vec<_> =
            self.kept.iter().filter(|(log, _)| !self.ahead.contains_key(*log)).collect();
        old.sort_unstable_by_key(|(_, read)| read.turn);
        let gone = old.into_iter().take(surplus).map(|(log, _)| (name(log), None));
        let begin = match (surplus, self.begin) {
            (0, (_, true)) => None,
            (0, (begin, false)) => Some(begin),
            (_, (begin, _)) => Some(begin.forget()),
        };
        let begin = begin.map(|begin| (name(BEGIN), Some(begin.write())));
        let present = Some(self.latest_present()).filter(|ids| *ids != self.present.1);
        news.chain(gone).chain(begin).chain(present.map(|ids| (name(PRESENT), Some(ids)))).collect()
    }

    /// Records that these marks are now stored in the spool.
    pub fn keep(&mut self, marks: &[Mark]) {
        for (name, value) in marks {
            let name = name.get(self.name.len()..).unwrap_or_default();
            if let (BEGIN, Some(begin)) = (name, value.as_deref().and_then(Begin::read)) {
                self.begin = (begin, true);
            }
            if let (PRESENT, Some(ids)) = (name, value) {
                self.present.1.clone_from(ids);
            }
            let Ok(log) = LogId::try_from(name) else { continue };
            match (value, self.ahead.remove(&log)) {
                (Some(_), read) => self.kept.extend(read.map(|read| (log, read))),
                (None, _) => drop(self.kept.remove(&log)),
            }
        }
    }

    /// Rewinds to the stored positions after a reader crash, and returns false. The log of `last`,
    /// the piece that was being processed, is then read one line at a time up to that piece's end.
    ///
    /// If `last` is such a single retried line, skips it instead of rewinding, and returns true.
    /// The caller must then store the marks at once.
    pub(crate) fn go_back(&mut self, last: Option<&Piece>) -> bool {
        if let Some(last) = last
            && last.portion.lines.iter().filter(|byte| **byte == b'\n').count() <= 1
            && self.suspect.is_some_and(|(log, end)| log == last.log && last.end <= end)
        {
            self.pass(last);
            return true;
        }
        self.ahead.clear();
        let Some(last) = last else { return false };
        self.suspect = Some((last.log, last.end));
        false
    }
}
