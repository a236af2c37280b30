//! Monitors a volume's free space, so that callers can check before they write. A write to a full
//! disk may leave partial data.
//!
//! [`Space`] only measures and reports. Each caller decides what to refuse at each [`Level`].

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// How long a measurement is cached. `statvfs` costs a few microseconds, and a fast disk writes 40
/// MB in this time.
const CACHE_TTL: Duration = Duration::from_millis(20);

/// The free space, in bytes, below which the level is [`Level::Spent`]. This remainder is for
/// unavoidable writes, such as Raft votes and marker files, which take at most a page each.
pub(crate) const SPENT_BYTES: u64 = 1024 * 1024;

/// With fewer free inodes than this, the volume counts as unable to create files.
const FILES_MIN: u64 = 16;

/// The interval at which startup rechecks the free space while it waits.
pub const WAIT_POLL: Duration = Duration::from_secs(1);

/// The interval at which startup repeats its message while it waits for space.
const REPORT_INTERVAL: Duration = Duration::from_secs(30);

/// A volume's free space, classified from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// Less than `SPENT_BYTES` is free, so almost nothing can be written.
    Spent,
    /// Less than [`Limits::reserve`] is free, or almost no inodes are. Write only to complete
    /// accepted work.
    Critical,
    /// Free space is low, so no new work should start.
    Low,
    /// There is enough free space.
    Ample,
}

impl Level {
    /// `spent`, `critical`, `low` or `ample`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Spent => "spent",
            Self::Critical => "critical",
            Self::Low => "low",
            Self::Ample => "ample",
        }
    }
}

/// The free-space thresholds of the levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The free bytes below which the level is [`Level::Low`].
    pub low: u64,
    /// The free bytes below which the level is [`Level::Critical`].
    pub reserve: u64,
}

/// A measurement of a volume's free space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Room {
    /// Bytes that an unprivileged process may still write.
    pub free: u64,
    /// The volume's size in bytes.
    pub total: u64,
    /// Whether enough inodes are free to create files.
    pub files: bool,
}

impl Room {
    /// Unlimited space, assumed for a volume that cannot be measured.
    pub const UNKNOWN: Self = Self { free: u64::MAX, total: u64::MAX, files: true };

    /// Measures the volume that holds `folder`, with `statvfs(3)`.
    ///
    /// # Errors
    /// If the system call fails.
    pub fn of(folder: &Path) -> io::Result<Self> {
        let stat = rustix::fs::statvfs(folder)?;
        // File systems without a fixed inode table report a total of zero.
        let files = stat.f_files == 0 || stat.f_favail >= FILES_MIN;
        let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
        Ok(Self { free: bytes(stat.f_bavail), total: bytes(stat.f_blocks), files })
    }

    /// Classifies this measurement against `limits`.
    #[must_use]
    pub const fn level(self, limits: &Limits) -> Level {
        match self.free {
            free if free < SPENT_BYTES => Level::Spent,
            free if free < limits.reserve || !self.files => Level::Critical,
            free if free < limits.low => Level::Low,
            _ => Level::Ample,
        }
    }
}

/// The error kinds of a write that runs out of space: a full volume (`ENOSPC`) or an exhausted
/// quota (`EDQUOT`).
pub(crate) const FULL: [io::ErrorKind; 2] =
    [io::ErrorKind::StorageFull, io::ErrorKind::QuotaExceeded];

/// Whether a write failed for lack of space.
#[must_use]
pub fn is_full(cause: &io::Error) -> bool {
    FULL.contains(&cause.kind())
}

/// Measures the volume of a folder, or returns `None` if it cannot. Tests use a probe to simulate
/// a full disk:
///
/// ```
/// use std::path::Path;
/// use wardmesh_common::space::{Level, Limits, Probe, Room, Space};
///
/// let probe: Probe = Box::new(|_: &Path| Some(Room { free: 0, total: 1 << 30, files: true }));
/// let limits = Limits { low: 64 << 20, reserve: 16 << 20 };
/// let space = Space::told_by(std::env::temp_dir(), limits, probe);
/// assert_eq!(space.level(), Level::Spent);
/// ```
pub type Probe = Box<dyn Fn(&Path) -> Option<Room> + Send + Sync>;

/// Monitors the free space of one volume.
pub struct Space {
    folder: PathBuf,
    limits: Limits,
    probe: Probe,
    latest: Mutex<Option<(Instant, Room)>>,
}

/// Omits the probe, which is a closure.
impl fmt::Debug for Space {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Space({}, {:?})", self.folder.display(), self.limits)
    }
}

impl Space {
    /// Monitors the volume that holds `folder`. The folder need not exist yet.
    #[must_use]
    pub fn new(folder: PathBuf, limits: Limits) -> Self {
        Self::told_by(folder, limits, Box::new(|folder| Room::of(folder).ok()))
    }

    /// Like [`Space::new`], but measures with `probe` instead of the system call.
    #[must_use]
    pub fn told_by(folder: PathBuf, limits: Limits, probe: Probe) -> Self {
        Self { folder, limits, probe, latest: Mutex::default() }
    }

    /// The folder whose volume is monitored.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The thresholds of the levels.
    #[must_use]
    pub const fn limits(&self) -> &Limits {
        &self.limits
    }

    /// The free space, cached for up to 20 ms. A volume that cannot be measured is assumed to have
    /// space; its fault will surface at the next write.
    #[must_use]
    pub fn room(&self) -> Room {
        let Ok(mut latest) = self.latest.lock() else { return Room::UNKNOWN };
        if let Some((at, room)) = *latest
            && at.elapsed() < CACHE_TTL
        {
            return room;
        }
        let existing = self.folder.ancestors().find(|folder| folder.exists());
        let room = existing.and_then(|folder| (self.probe)(folder)).unwrap_or(Room::UNKNOWN);
        *latest = Some((Instant::now(), room));
        room
    }

    /// The level of the measurement that [`Space::room`] returns.
    #[must_use]
    pub fn level(&self) -> Level {
        self.room().level(&self.limits)
    }

    /// Whether `bytes` can be written without using the reserve, and files can still be created.
    #[must_use]
    pub fn fits(&self, bytes: u64) -> bool {
        let Room { free, files, .. } = self.room();
        files && free >= self.limits.reserve.saturating_add(bytes)
    }

    /// Waits until the level is above [`Level::Critical`]. While waiting, passes the message of
    /// [`Space::obstacle`] to `say` at once, and then every 30 seconds.
    pub async fn wait_for_room(&self, say: impl Fn(&str)) {
        let mut said: Option<Instant> = None;
        while let Some(obstacle) = self.obstacle() {
            if said.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL) {
                say(&obstacle);
                said = Some(Instant::now());
            }
            tokio::time::sleep(WAIT_POLL).await;
        }
    }

    /// The shortage that prevents startup, worded for a log or a health probe. `None` if the level
    /// is above [`Level::Critical`].
    #[must_use]
    pub fn obstacle(&self) -> Option<String> {
        let Room { free, files, .. } = self.room();
        let (folder, reserve) = (self.folder.display(), self.limits.reserve);
        match self.level() {
            Level::Low | Level::Ample => None,
            Level::Spent | Level::Critical if !files => {
                Some(format!("{folder} cannot take more files: remove some; this waits for it"))
            }
            Level::Spent | Level::Critical => Some(format!(
                "{folder} has {free} bytes left, {reserve} are needed: free space or enlarge the \
                 volume; this waits for it"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const LIMITS: Limits = Limits { low: 64 << 20, reserve: 16 << 20 };

    #[test]
    fn levels_begin_at_their_limits() {
        let cases = [
            (0, Level::Spent),
            (SPENT_BYTES - 1, Level::Spent),
            (SPENT_BYTES, Level::Critical),
            (LIMITS.reserve - 1, Level::Critical),
            (LIMITS.reserve, Level::Low),
            (LIMITS.low - 1, Level::Low),
            (LIMITS.low, Level::Ample),
        ];
        for (free, level) in cases {
            assert_eq!(Room { free, total: 1 << 30, files: true }.level(&LIMITS), level, "{free}");
        }
        let no_files = Room { free: 1 << 30, total: 1 << 30, files: false };
        assert_eq!(no_files.level(&LIMITS), Level::Critical);
        assert_eq!(Room::UNKNOWN.level(&LIMITS), Level::Ample);
    }

    #[test]
    fn a_used_up_quota_is_a_full_volume() {
        use rustix::io::Errno;
        let cases =
            [(Errno::NOSPC, true), (Errno::DQUOT, true), (Errno::IO, false), (Errno::ROFS, false)];
        for (errno, full) in cases {
            assert_eq!(is_full(&errno.into()), full, "{errno}");
        }
    }

    #[test]
    fn a_folder_that_is_not_there_yet_is_on_the_volume_above_it() {
        let folder = tempfile::tempdir().unwrap();
        let room = |folder: &Path| Room::of(folder).unwrap().total;
        let space = Space::new(folder.path().join("data/raft"), LIMITS);
        assert_eq!(space.room().total, room(folder.path()));
        let vast =
            Space::new(folder.path().to_owned(), Limits { low: u64::MAX, reserve: u64::MAX });
        assert!(vast.level() <= Level::Critical && !vast.fits(1));
        let obstacle = vast.obstacle().unwrap();
        assert!(obstacle.contains(folder.path().to_str().unwrap()), "{obstacle}");
        assert!(Space::new(folder.path().to_owned(), Limits { low: 0, reserve: 0 }).fits(1));
    }
}
