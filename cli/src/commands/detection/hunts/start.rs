//! `wardmesh hunts start`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use wardmesh_common::text::visible;
use wardmesh_detection::indicators::IndicatorList;

use crate::commands::prelude::*;
use crate::input;
use crate::output::text;

const POLL: Duration = Duration::from_millis(200);

/// Skipped or widened entries that are printed. JSON output has up to 1,000.
const NOTED_MAX: usize = 10;

#[derive(clap::Args, Debug)]
pub(super) struct Start {
    /// Search for these IPs, CIDRs, domains, URLs, JA4s or certificate SHA-256 hashes
    #[arg(required_unless_present_any = ["stix", "file"])]
    indicators: Vec<String>,
    /// Read indicators from this STIX, MISP, CSV or text file (repeatable)
    #[arg(long)]
    file: Vec<PathBuf>,
    /// Read indicators from this STIX 2 bundle
    #[arg(long, value_name = "FILE")]
    stix: Option<PathBuf>,
    /// Search events since this time (2026-01-05T08:00:00Z or -30d; default: all)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Search only this site (repeatable; default: all that the token may see)
    #[arg(long)]
    site: Vec<String>,
    /// Report hits without raising findings
    #[arg(long)]
    lookup: bool,
    /// Keep matching new traffic until the watch expires
    #[arg(long)]
    watch: bool,
    /// End the watch after this duration or at this time (default: 30d)
    #[arg(long, value_name = "TIME", requires = "watch")]
    expires: Option<String>,
    /// Wait for the archive search and print its hits (default for a lookup's table)
    #[arg(long)]
    wait: bool,
    /// Record this reason in the audit log
    #[arg(long, default_value = "")]
    reason: String,
}

impl Start {
    /// Starts the hunt and returns it, with the entries that were skipped or widened.
    pub(super) fn run(&self, access: &Access) -> Result<Value, Failure> {
        let mut list = self.list()?;
        list.fit();
        let client = access.client();
        let stix = self.stix.as_deref().map(input::json).transpose()?;
        let body = json!({"indicators": list.lines(), "stix": stix, "since": self.since, "reason": self.reason,
            "sites": self.site, "lookup": self.lookup, "watch": self.watch, "expires": self.expires});
        let mut hunt = client.post("/api/v1/hunts", &body)?;
        let sources = [&json!(list.remarks), &hunt["remarks"]];
        let remarks = ["skipped", "widened"].map(|kind| (kind, report(kind, sources)));
        while (self.wait || (self.lookup && access.output == Format::Table))
            && hunt["state"] == "running"
        {
            std::thread::sleep(POLL);
            hunt = client.get(&format!("/api/v1/hunts/{}", at(&hunt, "/id")), &[])?;
        }
        for (kind, (count, entries)) in remarks {
            hunt["remarks"][format!("{kind}_count")] = json!(count);
            hunt["remarks"][kind] = json!(entries);
        }
        Ok(hunt)
    }

    fn list(&self) -> Result<IndicatorList, Failure> {
        let mut list = IndicatorList::default();
        for indicator in &self.indicators {
            if Path::new(indicator).is_file() {
                return Err(Failure::Usage(format!(
                    "'{indicator}' is a file; read it with --file {indicator}"
                )));
            }
            list.add(indicator)
                .map_err(|cause| Failure::Usage(format!("{cause}; to read a list, use --file")))?;
        }
        for path in &self.file {
            list.add_file(&input::read(path)?)
                .map_err(|cause| Failure::unreadable(path.display(), &visible(&cause)))?;
        }
        Ok(list)
    }
}

/// Prints the local and the server's remarks of one kind, and returns their count and entries.
fn report(kind: &str, sources: [&Value; 2]) -> (u64, Vec<String>) {
    let count: u64 = sources.iter().filter_map(|one| one[format!("{kind}_count")].as_u64()).sum();
    let entries: Vec<_> =
        sources.iter().filter_map(|one| one[kind].as_array()).flatten().map(text).collect();
    entries.iter().take(NOTED_MAX).for_each(|entry| note(&format!("{kind}: {}", visible(entry))));
    if count > NOTED_MAX as u64 {
        note(&format!("{kind}: {count} entries in all; -o json lists up to 1,000"));
    }
    (count, entries)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        start: super::Start,
    }

    #[test]
    fn a_file_name_is_not_hunted_as_a_domain() {
        for name in ["Cargo.toml", "missing.txt"] {
            let failure = Line::parse_from(["start", name]).start.list().unwrap_err();
            assert!(failure.to_string().contains("--file"), "{failure}");
        }
    }
}
