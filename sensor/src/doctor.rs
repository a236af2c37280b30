//! The sensor's `doctor` command: checks the sensor's prerequisites, and reports problems with
//! suggested fixes.
//!
//! [`examine`] checks the configuration, the machine (`host.rs`), the connection to each node
//! (`aggregator.rs`) and the capture interfaces (`interface.rs`, `mirror.rs`). Each result is a
//! [`Finding`] with a [`Verdict`].
//!
//! The checks leave nothing changed and do not disturb a running sensor. Most separate taking a
//! measurement from evaluating it, so that the evaluation is a pure function.

use std::io::{self, Write};
use std::time::Duration;

use serde::Serialize;
use wardmesh_common::config::Layers;

use crate::config::Config;

mod aggregator;
mod host;
mod interface;
mod mirror;
#[cfg(test)]
mod tests;

pub use wardmesh_common::doctor::{Finding, Say, Verdict, unread_frames};

/// How findings are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Print each result as its check finishes
    Text,
    /// Print one JSON object after all checks finish
    Json,
}

/// The JSON output.
#[derive(Serialize)]
struct Report {
    /// True if no finding has the verdict `Bad`.
    healthy: bool,
    findings: Vec<Finding>,
}

/// Runs all checks, capturing on each interface for `listening`. Returns true if no finding is bad.
///
/// # Errors
/// If the configuration cannot be read, the async runtime cannot be started, or the output cannot
/// be written.
pub fn examine(
    layers: &Layers,
    listening: Duration,
    format: Format,
    out: &mut dyn Write,
) -> anyhow::Result<bool> {
    let config: Config = layers.load()?;
    report(format, out, |say| look(&config, layers, listening, say))
}

/// Runs `look` and writes its findings: as text while they arrive, or as JSON at the end. Returns
/// true if no finding is bad.
///
/// # Errors
/// If `look` fails or the output cannot be written.
pub fn report(
    format: Format,
    out: &mut dyn Write,
    look: impl FnOnce(Say<'_>) -> io::Result<()>,
) -> anyhow::Result<bool> {
    let mut findings = Vec::new();
    let mut written = Ok(());
    look(&mut |finding| {
        if format == Format::Text && written.is_ok() {
            written = writeln!(out, "{finding}").and_then(|()| out.flush());
        }
        findings.push(finding);
    })?;
    written?;
    let healthy = findings.iter().all(|finding| finding.verdict != Verdict::Bad);
    if format == Format::Json {
        serde_json::to_writer_pretty(&mut *out, &Report { healthy, findings })?;
        writeln!(out)?;
    }
    Ok(healthy)
}

fn look(config: &Config, layers: &Layers, listening: Duration, say: Say<'_>) -> io::Result<()> {
    say(match Config::load(layers).err() {
        None => Finding::good("configuration", "it is valid"),
        Some(fault) => Finding::new("configuration", Verdict::Bad, fault.to_string()),
    });
    host::look(config, say);
    // An invalid transport or proxy has already failed the configuration check above, so the nodes
    // are tested with the defaults.
    aggregator::look(
        config,
        &crate::config::route(&config.uplink, layers).unwrap_or_default(),
        say,
    )?;
    interface::look(&config.capture, listening, say);
    Ok(())
}
