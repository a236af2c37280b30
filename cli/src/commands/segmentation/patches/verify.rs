//! `wardmesh policies verify`: has Suricata judge a stranger's and the known peers' connections.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{anyhow, ensure};
use serde::{Deserialize, Serialize};

use super::capture::{Connection, pcap};
use super::suricata;
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::path;

#[derive(clap::Args, Debug)]
pub(in crate::commands) struct Verify {
    /// Select the patch by its advisory's ID
    advisory: String,
    /// Select the site by ID
    #[arg(long)]
    site: String,
    /// Also test the traffic in this pcap or pcapng file
    #[arg(long, value_name = "FILE")]
    capture: Option<PathBuf>,
    /// Run this Suricata program
    #[arg(long, value_name = "PROGRAM", default_value = "suricata")]
    suricata: PathBuf,
}

#[derive(Deserialize)]
struct Probes {
    revision: u64,
    probes: Vec<Probe>,
}

#[derive(Deserialize)]
struct Probe {
    stranger: bool,
    #[serde(flatten)]
    connection: Connection,
}

#[derive(Serialize)]
struct Check {
    check: &'static str,
    tested: usize,
    failed: Vec<String>,
}

impl Check {
    fn new(
        check: &'static str,
        tested: &BTreeSet<Connection>,
        good: &BTreeSet<Connection>,
    ) -> Self {
        Self {
            check,
            tested: tested.len(),
            failed: tested.difference(good).map(ToString::to_string).collect(),
        }
    }
}

impl Verify {
    pub(in crate::commands) fn run(
        &self,
        access: &Access,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        let (client, site) = (access.client(), ("site", self.site.clone()));
        let answer = client.get(&path(&self.advisory, "/probes"), std::slice::from_ref(&site))?;
        let Probes { revision, probes } =
            serde_json::from_value(answer).context("the server sent no test connections")?;
        let (query, mut rules) = (
            [site, ("format", "suricata".to_owned()), ("revision", revision.to_string())],
            Vec::new(),
        );
        client.download(&path(&self.advisory, "/export"), &query, &mut rules)?;
        // The blocking export differs only in the action, and is not available before approval.
        let checks =
            self.checks(&String::from_utf8_lossy(&rules).replace("\nalert ", "\ndrop "), &probes)?;
        let verified = checks.iter().all(|check| check.failed.is_empty());
        if matches!(access.output, Format::Json | Format::Ndjson) {
            output::json(
                &json!({"advisory": self.advisory, "site": self.site, "revision": revision, "verified": verified, "checks": checks}),
                access.output,
                out,
            )?;
        } else {
            for Check { check, tested, failed } in &checks {
                writeln!(out, "{check}: {} of {tested}", tested - failed.len())?;
                failed.iter().try_for_each(|connection| writeln!(out, "  failed: {connection}"))?;
            }
        }
        if verified {
            Ok(())
        } else {
            Err(anyhow!("revision {revision} failed verification").into())
        }
    }

    fn checks(&self, rules: &str, probes: &[Probe]) -> anyhow::Result<Vec<Check>> {
        let [strangers, known] = [true, false].map(|stranger| {
            probes
                .iter()
                .filter(|probe| probe.stranger == stranger)
                .map(|probe| probe.connection.clone())
                .collect::<BTreeSet<_>>()
        });
        if known.is_empty() {
            note("warning: no traffic of known peers was recorded, so none could be tested");
        }
        let mut generated =
            tempfile::NamedTempFile::new().context("cannot create a temporary file")?;
        generated.write_all(&pcap(strangers.iter().chain(&known)))?;
        let verdicts = suricata::run(&self.suricata, rules, generated.path())?;
        let mut checks = vec![
            Check::new("stranger's connections dropped", &strangers, &verdicts.dropped),
            Check::new("known peers' connections passed", &known, &verdicts.passed),
        ];
        if let Some(capture) = &self.capture {
            checks.push(self.check_capture(rules, capture, [&strangers, &known])?);
        }
        Ok(checks)
    }

    /// Dropping a connection that worked is a failure. Other drops of unknown hosts are only listed.
    fn check_capture(
        &self,
        rules: &str,
        capture: &Path,
        [strangers, known]: [&BTreeSet<Connection>; 2],
    ) -> anyhow::Result<Check> {
        ensure!(capture.is_file(), "{}: no such capture file", capture.display());
        let verdicts = suricata::run(&self.suricata, rules, capture)?;
        let devices: BTreeSet<_> = strangers.iter().map(|one| one.destination).collect();
        let working =
            suricata::run(&self.suricata, &rules.replace("\ndrop ", "\nalert "), capture)?.answered;
        let (mut tested, unknown): (BTreeSet<_>, BTreeSet<_>) = verdicts
            .dropped
            .into_iter()
            .partition(|one| known.contains(one) || working.contains(one));
        tested.extend(
            verdicts
                .passed
                .iter()
                .filter(|one| devices.contains(&one.source) || devices.contains(&one.destination))
                .cloned(),
        );
        ensure!(
            !tested.is_empty() || !unknown.is_empty(),
            "{} has no traffic of the patched devices",
            capture.display()
        );
        unknown.iter().for_each(|one| {
            note(&format!("note: dropped in the capture, not a known peer and not answered: {one}"))
        });
        Ok(Check::new("known connections in the capture passed", &tested, &verdicts.passed))
    }
}
