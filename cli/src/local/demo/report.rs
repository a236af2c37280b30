//! Reads the demo's results through the HTTP API.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::rule::RuleName;

use super::protection::Protection;
use crate::api::Client;
use crate::commands::prelude::*;
use crate::commands::work::overview::DeviceCount;
use crate::local::Mesh;
use crate::output::text;

/// Devices that are read at most.
const DEVICES_MAX: usize = 100_000;

/// Findings that are shown.
const ROWS: usize = 4;

/// Severities in the order in which findings are shown.
const GRAVEST: [&str; 5] = ["critical", "high", "medium", "low", "informational"];

/// The answers.
pub(super) struct Report {
    nodes: usize,
    sensors: Vec<Value>,
    sites: Vec<Value>,
    devices: Vec<Value>,
    findings: Vec<Value>,
    exposures: Vec<Value>,
    protection: Protection,
    /// What to do first, by rule.
    first: BTreeMap<String, String>,
    digests: Vec<String>,
    emitted: u64,
    pub(super) elapsed: Duration,
}

impl Report {
    /// `author` proposes the policy and the patch.
    pub(super) fn read(mesh: &Mesh, author: &Client, emitted: u64) -> anyhow::Result<Self> {
        let (_, digests) = mesh.digests()?;
        let client = mesh.nodes()[0].client();
        let list = |path: &str| -> anyhow::Result<Vec<Value>> {
            Ok(client.pages(path, Vec::new(), DEVICES_MAX).collect_items()?.items)
        };
        let findings = list("/api/v1/findings")?;
        let mut first = BTreeMap::new();
        let rules: BTreeSet<_> = findings.iter().map(|finding| text(&finding["rule"])).collect();
        for rule in rules {
            let guide = client.get(&format!("/api/v1/guides/{rule}"), &[])?;
            first.insert(rule, at(&guide, "/first/0"));
        }
        Ok(Self {
            nodes: mesh.nodes().len(),
            sensors: client.whole("/api/v1/sensors")?.items,
            sites: client.whole("/api/v1/sites")?.items,
            devices: list("/api/v1/devices")?,
            findings,
            first,
            exposures: list("/api/v1/exposures")?,
            protection: Protection::propose(author)?,
            digests,
            emitted,
            elapsed: Duration::ZERO,
        })
    }

    /// Reads the findings again, with the names that the devices have by now.
    pub(super) fn read_findings(&mut self, client: &Client) -> anyhow::Result<()> {
        self.findings = client
            .pages("/api/v1/findings", vec![("nested", "true".to_owned())], DEVICES_MAX)
            .collect_items()?
            .items;
        Ok(())
    }

    /// The object of `--once`.
    pub(super) fn summary(&self) -> Value {
        let findings = self.findings.iter();
        let findings = findings.map(|finding| {
            let first = self.first.get(&text(&finding["rule"]));
            json!({"rule": finding["rule"], "sites": finding["sites"], "first": first})
        });
        let findings: Vec<_> = findings.collect();
        let exposures = self.exposures.iter().map(|exposure| {
            json!({"advisory": exposure["advisory"], "state": exposure["state"], "sites": exposure["sites"]})
        });
        let exposures: Vec<_> = exposures.collect();
        let applied: u64 = self.sensors.iter().filter_map(|sensor| sensor["events"].as_u64()).sum();
        json!({
            "nodes": self.nodes,
            "sites": self.sites.len(),
            "sensors": self.sensors.len(),
            "events_emitted": self.emitted,
            "events_applied": applied,
            "devices": self.devices.len(),
            "digests": self.digests,
            "findings": findings,
            "exposures": exposures,
            "policies": self.protection.summary(),
        })
    }

    /// The screen of the demo that stays.
    pub(super) fn print(&self, mesh: &Mesh, out: &mut dyn Write) -> anyhow::Result<()> {
        let figures = mesh.nodes()[0].client().whole("/api/v1/figures")?.items;
        let [devices, medical] = ["devices", "medical_devices"]
            .map(|key| DeviceCount::of(&figures, key).unwrap_or_default());
        let listed = match devices.only_listed {
            0 => String::new(),
            count => format!(" and {count} only listed"),
        };
        writeln!(
            out,
            "\n{} devices at {} sites, {} of them medical{listed}. The gravest findings:\n",
            devices.all,
            self.sites.len(),
            medical.all
        )?;
        self.found().print(out)?;
        let agreed = self.digests.windows(2).all(|pair| pair[0] == pair[1]);
        let agreed = if agreed { "the same" } else { "DIFFERENT" };
        writeln!(out, "\n{} nodes hold {agreed} state.\n", self.nodes)?;
        super::sign_in::print_address(mesh, out)?;
        let base = format!("http://{}", mesh.nodes()[0].http_address);
        writeln!(out, "HTTP API    {base}/api/v1   (documentation: {base}/docs)\n\nTry:")?;
        writeln!(out, "  wardmesh status --server {base}")?;
        writeln!(out, "  wardmesh list findings --server {base}")?;
        let is_campaign = |finding: &&Value| finding["rule"] == RuleName::Campaign;
        if let Some(campaign) = self.findings.iter().find(is_campaign) {
            let id = text(&campaign["id"]);
            writeln!(out, "  wardmesh findings explain {id} --server {base}")?;
        }
        writeln!(out, "  wardmesh work get 1 --server {base}")?;
        for command in self.protection.commands() {
            writeln!(out, "  wardmesh {command} --server {base}")?;
        }
        writeln!(out, "  curl '{base}/api/v1/devices?class=ct-scanner'")?;
        writeln!(out, "\nStop with Ctrl-C.")?;
        Ok(())
    }

    /// The gravest first.
    fn found(&self) -> Table {
        let mut table = Table::new(&["SEVERITY", "FINDING"]);
        let pending = self.findings.iter().filter(|finding| finding["status"] != "resolved");
        let mut findings: Vec<_> = pending.collect();
        let grave = |finding: &&Value| GRAVEST.iter().position(|one| finding["severity"] == *one);
        findings.sort_by_key(grave);
        for finding in findings.into_iter().take(ROWS) {
            table.row([text(&finding["severity"]), wardmesh_console::finding_title(finding)]);
        }
        table
    }
}
