//! Compares the wall time of `wardmesh analyze` and `wardmesh-sensor inspect` on a million packets.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use wardmesh_benches::captures;
use wardmesh_benches::report::{Report, Target};
use wardmesh_sensor::capture::CaptureFile;

const PACKETS: u64 = 1_000_000;
const ROUNDS: usize = 5;
const SAMPLE_MINUTES: u32 = 10;

pub(crate) fn run() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let (sample, capture) = (folder.path().join("sample"), folder.path().join("capture"));
    let mut report = Report::new("analyze");
    for devices in [200, 2_000] {
        captures::generate(&sample, "a", devices, SAMPLE_MINUTES)?;
        captures::repeat(&sample, PACKETS.div_ceil(packets(&sample)?), &capture)?;
        let inspect = seconds(&["sensor", "inspect"], &capture)?;
        let analyze = seconds(&["analyze", "-o", "json"], &capture)?;
        report.section(format!("generated: {devices} devices, {} packets", packets(&capture)?));
        report.figure("inspect", inspect * 1e3, "ms");
        report.figure("analyze", analyze * 1e3, "ms");
        report.target("analyze / inspect", analyze / inspect, "times", Target::AtMost(1.5));
    }
    Ok(report.print()?)
}

fn packets(capture: &Path) -> anyhow::Result<u64> {
    let mut file = CaptureFile::open(capture)?;
    while file.next_frame()?.is_some() {}
    Ok(file.frames())
}

/// The shortest wall time of several runs.
fn seconds(arguments: &[&str], capture: &Path) -> anyhow::Result<f64> {
    let mut command = Command::new(std::env::current_exe()?);
    command.arg0("wardmesh").args(arguments).arg(capture).stdout(Stdio::null());
    let mut best = f64::INFINITY;
    for _ in 0..ROUNDS {
        let begun = Instant::now();
        let output = command.output()?;
        anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        best = best.min(begun.elapsed().as_secs_f64());
    }
    Ok(best)
}
