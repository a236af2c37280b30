//! Reads the results from the API and prints them.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::io;

use serde::Serialize;
use wardmesh_common::text::{visible, visible_json};
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::Severity;

use crate::commands::inventory::devices::columns::{LIST, ip, name, primary_ip};
use crate::commands::prelude::*;
use crate::commands::vulnerabilities::{exposures, risks};

/// Devices in the printed ranking.
const RISKS_MAX: usize = 10;

/// Devices that a terminal shows, so that the findings stay in sight.
const TERMINAL_DEVICES_MAX: usize = 40;

/// Devices listed under one finding.
const FINDING_DEVICES_MAX: usize = 10;

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(super) enum Format {
    /// Devices, findings, exposures and risks, fitted to the terminal
    Table,
    /// One object with the API's devices, findings, exposures and risks
    Json,
    /// Devices, for spreadsheets
    Csv,
}

#[derive(Serialize)]
pub(super) struct Report {
    devices: Vec<Value>,
    findings: Vec<Value>,
    exposures: Vec<Value>,
    risks: Vec<Value>,
    #[serde(skip)]
    pub(super) has_advisories: bool,
}

type DevicesById<'a> = HashMap<&'a Value, &'a Value>;

impl Report {
    /// Fetches all pages. Devices are sorted by site and address, findings by severity.
    pub(super) fn fetch(client: &Client, format: Format) -> Result<Self, Failure> {
        let list = |name: &str, limit| {
            let mut pages = client.pages(&format!("/api/v1/{name}"), Vec::new(), limit);
            pages.collect_items().map(|page| page.items)
        };
        let mut devices = list("devices", usize::MAX)?;
        devices.sort_by_cached_key(|device| {
            let (macs, model) = (at(device, "/macs"), at(device, "/model"));
            // Unidentified hosts behind routers, mostly internet servers, go last.
            let is_bare = macs.is_empty() && model.is_empty() && device["class"].is_null();
            (is_bare, at(device, "/sites"), primary_ip(device), macs, model)
        });
        let mut findings = list("findings", usize::MAX)?;
        findings.sort_by_cached_key(|finding| {
            let rank = Severity::ALL.iter().position(|level| finding["severity"] == level.as_str());
            (Reverse(rank), at(finding, "/rule"), at(finding, "/title"))
        });
        let has_advisories = !list("advisories", 1)?.is_empty();
        let mut risks = list("risks", usize::MAX)?;
        risks.retain(|device| device["risk"]["score"] != 0);
        let query = match format {
            Format::Table => vec![("group", "software".to_owned())],
            Format::Json | Format::Csv => Vec::new(),
        };
        let exposures = client.pages("/api/v1/exposures", query, usize::MAX).collect_items()?;
        Ok(Self { risks, devices, findings, exposures: exposures.items, has_advisories })
    }

    pub(super) fn write(&self, format: Format, out: &mut dyn Write) -> io::Result<()> {
        match format {
            Format::Json => writeln!(out, "{}", visible_json(&serde_json::to_string_pretty(self)?)),
            Format::Csv => output::csv(LIST, &self.devices, true, out),
            Format::Table => {
                let by_id = self.devices.iter().map(|device| (&device["id"], device)).collect();
                self.write_summary(out)?;
                self.write_findings(&by_id, out)?;
                self.write_exposures(&by_id, out)?;
                self.write_risks(out)?;
                writeln!(out)?;
                let most = output::terminal_width().map_or(usize::MAX, |_| TERMINAL_DEVICES_MAX);
                self.write_devices(most, out)
            }
        }
    }

    fn write_summary(&self, out: &mut dyn Write) -> io::Result<()> {
        let medical = self.devices.iter().filter(|device| device["category"] == "medical").count();
        let severe = self
            .findings
            .iter()
            .filter(|one| one["severity"] == "high" || one["severity"] == "critical")
            .count();
        let devices = counted(self.devices.len() as u64, "device");
        let findings = counted(self.findings.len() as u64, "finding");
        writeln!(out, "{devices} ({medical} medical), {findings} ({severe} high or critical)")
    }

    fn write_devices(&self, most: usize, out: &mut dyn Write) -> io::Result<()> {
        match self.devices.len() {
            count if count > most => {
                writeln!(out, "Devices: the first {most} of {count} (all in -o csv)")?
            }
            count => writeln!(out, "Devices: {count}")?,
        }
        if self.devices.is_empty() {
            return Ok(());
        }
        let headings = ["MAC", "IP", "CLASS", "VENDOR", "MODEL", "NAME", "SITES"];
        let has_sites =
            self.devices.iter().any(|device| at(device, "/sites") != super::DEFAULT_SITE);
        let columns = headings.len() - usize::from(!has_sites);
        let mut table = Table::new(&headings[..columns]);
        for device in self.devices.iter().take(most) {
            let cells = [
                at(device, "/macs/0"),
                ip(device),
                at(device, "/class"),
                at(device, "/vendor"),
                at(device, "/model"),
                name(device),
                at(device, "/sites"),
            ];
            table.row(&cells[..columns]);
        }
        table.print(out)
    }

    fn write_risks(&self, out: &mut dyn Write) -> io::Result<()> {
        match self.risks.len() {
            count @ ..=RISKS_MAX => writeln!(out, "\nRisks: {count}")?,
            count => writeln!(out, "\nRisks: the highest {RISKS_MAX} of {count} (all in -o json)")?,
        }
        self.risks.iter().take(RISKS_MAX).try_for_each(|device| risks::write_device(device, out))
    }

    fn write_findings(&self, by_id: &DevicesById<'_>, out: &mut dyn Write) -> io::Result<()> {
        writeln!(out, "\nFindings: {}", self.findings.len())?;
        for finding in &self.findings {
            let [severity, rule, title] =
                ["/severity", "/rule", "/title"].map(|field| visible(&at(finding, field)));
            writeln!(out, "[{severity}] {rule}: {title}")?;
            let ids = finding["devices"].as_array().map_or(&[][..], Vec::as_slice);
            for id in ids.iter().take(FINDING_DEVICES_MAX) {
                writeln!(out, "    {}", visible(&describe(id, by_id)))?;
            }
            if ids.len() > FINDING_DEVICES_MAX {
                writeln!(out, "    and {} more (see -o json)", ids.len() - FINDING_DEVICES_MAX)?;
            }
        }
        Ok(())
    }

    fn write_exposures(&self, by_id: &DevicesById<'_>, out: &mut dyn Write) -> io::Result<()> {
        if !self.has_advisories {
            return Ok(());
        }
        writeln!(out, "\nExposures: {}", self.exposures.len())?;
        if self.exposures.is_empty() {
            return Ok(());
        }
        let mut table =
            Table::new(&["ADVISORY", "DEVICE", "PRIORITY", "STATE", "PRODUCT", "VERSION"]);
        for exposure in &self.exposures {
            table.row([
                exposures::advisory(exposure),
                describe(&exposure["device"], by_id),
                exposures::priority(exposure),
                at(exposure, "/state"),
                at(exposure, "/installed/name"),
                at(exposure, "/installed/version"),
            ]);
        }
        table.print(out)
    }
}

/// Identifies a device by the cells of its row, because IDs last for one run only.
fn describe(id: &Value, by_id: &DevicesById<'_>) -> String {
    let cells = by_id
        .get(id)
        .into_iter()
        .flat_map(|device| [ip(device), at(device, "/macs/0"), name(device), at(device, "/model")]);
    let cells: Vec<_> = cells.filter(|cell| !cell.is_empty()).collect();
    if cells.is_empty() { output::text(id) } else { cells.join(" ") }
}
