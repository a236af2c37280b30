//! Looks at all that a sensor needs and says what is missing, with the way out.
//!
//! It changes nothing: an interface is only listened to, an aggregator only asked, and a sensor that runs
//! meanwhile goes on. Measuring and judging are apart: what a measurement means is a pure function.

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

/// Everything as data.
#[derive(Serialize)]
struct Report {
    /// Nothing is bad.
    healthy: bool,
    findings: Vec<Finding>,
}

/// Examines the sensor of a configuration, listening to its interfaces for so long; whether nothing is bad.
///
/// # Errors
/// Where there is no configuration that could be read, or nobody to write to.
pub fn examine(
    layers: &Layers,
    listening: Duration,
    format: Format,
    out: &mut dyn Write,
) -> anyhow::Result<bool> {
    let config: Config = layers.load()?;
    report(format, out, |say| look(&config, layers, listening, say))
}

/// Writes what `look` finds, as text at once; whether nothing is bad.
///
/// # Errors
/// Where it cannot look, or there is nobody to write to.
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
    // An invalid route is a fault of the configuration, which was reported above.
    aggregator::look(config, &crate::config::route(layers).unwrap_or_default(), say)?;
    interface::look(&config.capture, listening, say);
    Ok(())
}
