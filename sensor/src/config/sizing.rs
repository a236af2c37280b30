//! Chooses the capture ring size and the number of readers from the link speed, CPU cores and
//! memory, and the spool's size from its disk, unless they are configured.

use std::path::Path;

use wardmesh_common::memory_limit;
use wardmesh_common::space::Room;

use super::{CaptureConfig, SpoolConfig};

/// How long the rings should be able to buffer a saturated link, if memory allows. A busy virtual
/// machine can pause a process for about half as long.
const BUFFERED_MILLISECONDS: u64 = 200;
/// The rate of typical hospital traffic that one reader can sustain.
const MEGABITS_PER_READER: u64 = 5_000;
/// The speed assumed for an interface that reports none, such as a link that is down or some
/// virtual interfaces.
const ASSUMED_MEGABITS: u64 = 10_000;
const RING_BYTES_MIN: usize = 16 << 20;
const RING_BYTES_MAX: u64 = 1 << 30;

struct Machine {
    /// The speed of the fastest monitored link.
    megabits: u64,
    cores: u64,
    /// The memory budget for all rings together, in bytes. A configured ring size and the minimum
    /// ring size override it.
    ring_budget: u64,
}

impl Machine {
    fn read(interfaces: &[String]) -> Self {
        let read = |path: &Path| std::fs::read_to_string(path).ok();
        let speed = |name: &String| {
            read(&Path::new("/sys/class/net").join(name).join("speed"))?
                .trim()
                .parse()
                .ok()
                .filter(|speed| *speed > 0)
        };
        let kibibytes = read(Path::new("/proc/meminfo")).and_then(|text| {
            text.strip_prefix("MemTotal:")?.split_whitespace().next()?.parse::<u64>().ok()
        });
        // Take the smaller of a sixteenth of the machine's memory, which other programs share, and
        // a quarter of the cgroup limit, which is the sensor's own.
        let budgets = [
            kibibytes.map(|total| total * 1024 / 16),
            memory_limit::lowest(read).map(|limit| limit / 4),
        ];
        Self {
            megabits: interfaces
                .iter()
                .map(|name| speed(name).unwrap_or(ASSUMED_MEGABITS))
                .max()
                .unwrap_or(0),
            cores: std::thread::available_parallelism().map_or(1, |cores| cores.get() as u64),
            ring_budget: budgets.into_iter().flatten().min().unwrap_or(0),
        }
    }
}

/// Returns the number of readers per interface and each reader's ring size in bytes. Unless their
/// number is configured, readers take at most half of the cores, leaving the rest for the kernel to
/// copy frames. Each interface still gets at least one reader.
fn size(machine: &Machine, interfaces: u64, given: &CaptureConfig) -> (u16, usize) {
    let wanted =
        machine.megabits.div_ceil(MEGABITS_PER_READER).min(machine.cores / 2 / interfaces).max(1);
    let readers = given.readers.unwrap_or_else(|| wanted.try_into().unwrap_or(u16::MAX));
    let of_link =
        (machine.megabits * 125 * BUFFERED_MILLISECONDS).min(machine.ring_budget / interfaces);
    let ring = (of_link / u64::from(readers.max(1))).min(RING_BYTES_MAX) as usize;
    (readers, given.ring_bytes.unwrap_or_else(|| ring.max(RING_BYTES_MIN)))
}

impl CaptureConfig {
    /// The readers of each interface and the bytes of each ring, as configured or chosen for this machine.
    pub(crate) fn sized(&self) -> (u16, usize) {
        size(&Machine::read(&self.interfaces), self.interfaces.len().max(1) as u64, self)
    }
}

/// The least and the most that a spool takes by default.
const SPOOL_BYTES: (u64, u64) = (64 << 20, 64 << 30);

impl SpoolConfig {
    /// The bytes of the spool's files.
    pub(crate) fn taken(&self) -> u64 {
        let files = std::fs::read_dir(&self.folder).into_iter().flatten().flatten();
        files.filter_map(|file| file.metadata().ok()).map(|metadata| metadata.len()).sum()
    }

    /// The bytes that its folder may take, as configured or chosen for its disk.
    pub(crate) fn budget(&self) -> u64 {
        self.budget_bytes.unwrap_or_else(|| {
            let room = self.folder.ancestors().find_map(|folder| Room::of(folder).ok());
            let available = room.map_or(0, |room| room.free).saturating_add(self.taken());
            (available / 2).clamp(SPOOL_BYTES.0, SPOOL_BYTES.1)
        })
    }
}

#[test]
fn the_link_decides_within_the_cores_and_the_memory_and_a_setting_wins() {
    const MIB: usize = 1 << 20;
    let none = CaptureConfig::default();
    let one_reader = CaptureConfig { readers: Some(1), ..none.clone() };
    let small_ring = CaptureConfig { ring_bytes: Some(MIB), ..none.clone() };
    for ((megabits, cores, ring_budget), interfaces, given, expected) in [
        ((100, 8, 1 << 30), 1, &none, (1, 16 * MIB)),
        ((1_000, 8, 1 << 30), 1, &none, (1, 25_000_000)),
        ((10_000, 2, 1 << 30), 1, &none, (1, 250_000_000)),
        ((10_000, 8, 1 << 30), 1, &none, (2, 125_000_000)),
        ((10_000, 4, 256 << 20), 2, &none, (1, 128 * MIB)),
        ((10_000, 1, 1 << 20), 1, &none, (1, 16 * MIB)),
        ((100_000, 64, 8 << 30), 1, &one_reader, (1, 1024 * MIB)),
        ((10_000, 8, 1 << 30), 1, &small_ring, (2, MIB)),
    ] {
        assert_eq!(
            size(&Machine { megabits, cores, ring_budget }, interfaces, given),
            expected,
            "{megabits} Mbit/s, {cores} cores"
        );
    }
}
