//! Captures to read: generated ones, and the shared ones beside the checkout where they exist.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;
use wardmesh_sensor::capture::{CaptureFile, LinkType};
use wardmesh_simulator::Scenario;

/// Ethernet, by its LINKTYPE number.
const ETHERNET: u32 = 1;

/// When the frames of a series follow one another.
#[derive(Clone, Copy, Debug)]
pub enum Pace {
    /// As they were captured, with a pause before each capture: its conversations are new ones.
    Captured,
    /// 500,000 a second, which a sensor is to read on a busy link: much is said again that was just said.
    Link,
}

/// Nanoseconds between captures, longer than any flow waits. No silence within one is longer: some span years.
const PAUSE: u64 = 600_000_000_000;

/// Nanoseconds between frames on a busy link.
const GAP: u64 = 2_000;

/// When a series of captures begins: any time that 32 bits of seconds hold will do.
const START: u64 = 1_600_000_000_000_000_000;

/// Writes a generated site's traffic.
///
/// # Errors
/// Where the file cannot be written.
pub fn generate(path: &Path, site: &str, devices: u32, minutes: u32) -> anyhow::Result<()> {
    let scenario = Scenario { devices, minutes, ..Scenario::of_site(site, 1) };
    scenario.write(path).map(drop)
}

/// `shared/data/pcaps` beside the checkout, or beside a folder that checkouts are kept in.
fn shared_folder() -> Option<PathBuf> {
    let checkouts = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().skip(2).take(2);
    checkouts.map(|folder| folder.join("shared/data/pcaps")).find(|folder| folder.is_dir())
}

/// A shared capture by its path below the folder; `None` where there is none.
#[must_use]
pub fn shared(name: &str) -> Option<PathBuf> {
    shared_folder().map(|folder| folder.join(name)).filter(|path| path.is_file())
}

/// All shared captures that can be read, in the order of their paths.
#[must_use]
pub fn all_shared() -> Vec<PathBuf> {
    let mut found = Vec::new();
    shared_folder().iter().for_each(|folder| collect(folder, &mut found));
    found.retain(|path| CaptureFile::open(path).is_ok());
    found.sort();
    found
}

fn collect(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            collect(&path, found);
        } else {
            found.push(path);
        }
    }
}

/// Writes an Ethernet capture `times` over, each time later than the one before.
///
/// # Errors
/// Where it cannot be read or written.
pub fn repeat(capture: &Path, times: u64, to: &Path) -> anyhow::Result<()> {
    let mut series = Series::begin(to, Pace::Captured)?;
    (0..times).try_for_each(|_| series.append(capture).map(drop))?;
    Ok(series.out.flush()?)
}

/// Writes the Ethernet frames of captures, one capture after the other and all of them over and over, until
/// there are so many bytes.
///
/// # Errors
/// Where they have no such frames, or cannot be read or written.
pub fn mix(captures: &[PathBuf], bytes_min: u64, pace: Pace, to: &Path) -> anyhow::Result<()> {
    let (mut series, mut written) = (Series::begin(to, pace)?, 0);
    while written < bytes_min {
        let before = written;
        for capture in captures {
            written += series.append(capture)?;
        }
        anyhow::ensure!(written > before, "there is no Ethernet frame in the captures");
    }
    Ok(series.out.flush()?)
}

/// Writes Ethernet frames to a capture file, at the rate of [`Pace::Link`].
pub(crate) fn save(frames: impl Iterator<Item = Vec<u8>>, to: &Path) -> anyhow::Result<()> {
    let mut series = Series::begin(to, Pace::Link)?;
    for frame in frames {
        series.now += GAP;
        series.write(&frame, frame.len() as u32)?;
    }
    Ok(series.out.flush()?)
}

/// Captures in one file, each later than the one before.
struct Series {
    out: BufWriter<File>,
    pace: Pace,
    /// When the last frame was, nanoseconds.
    now: u64,
}

impl Series {
    fn begin(to: &Path, pace: Pace) -> anyhow::Result<Self> {
        let mut out = BufWriter::new(File::create(to).with_context(|| to.display().to_string())?);
        // Nanosecond pcap, version 2.4 (draft-ietf-opsawg-pcap).
        out.write_all(&0xa1b2_3c4d_u32.to_le_bytes())?;
        out.write_all(&[2, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0])?;
        out.write_all(&262_144_u32.to_le_bytes())?;
        out.write_all(&ETHERNET.to_le_bytes())?;
        Ok(Self { out, pace, now: START })
    }

    fn write(&mut self, bytes: &[u8], wire_length: u32) -> std::io::Result<()> {
        let (seconds, nanos) = (self.now / 1_000_000_000, self.now % 1_000_000_000);
        for word in [seconds as u32, nanos as u32, bytes.len() as u32, wire_length] {
            self.out.write_all(&word.to_le_bytes())?;
        }
        self.out.write_all(bytes)
    }

    /// Adds the Ethernet frames of a capture; gives their bytes. A damaged tail is left out.
    fn append(&mut self, capture: &Path) -> anyhow::Result<u64> {
        let mut file = CaptureFile::open(capture)?;
        let (mut before, mut written) = (None, 0);
        while let Ok(Some(frame)) = file.next_frame() {
            if frame.link != LinkType::Ethernet {
                continue;
            }
            let captured = frame.at.as_nanos();
            self.now += match (self.pace, before.replace(captured)) {
                (Pace::Link, _) => GAP,
                (Pace::Captured, None) => PAUSE,
                (Pace::Captured, Some(before)) => captured.saturating_sub(before).min(PAUSE),
            };
            self.write(frame.bytes, frame.wire_length)?;
            written += frame.bytes.len() as u64;
        }
        Ok(written)
    }
}
