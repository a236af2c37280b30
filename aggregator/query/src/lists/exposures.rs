//! The list of exposures: one row for each device and advisory.

use std::sync::Arc;

use wardmesh_analysis::exposures::{SharedExposure, Survey, Urgency};
use wardmesh_analysis::lists::{Cell, Path, Row, Schema, Source, Term};
use wardmesh_analysis::search::Search;
use wardmesh_common::id::{DeviceId, SiteId};

use super::{Job, ListQuery, Listed};
use crate::Error;
use crate::format::{cvss, severity};

/// A large fleet has hundreds of millions of exposures, so a filter must leave fewer than this.
const ROWS_MAX: usize = 500_000;

pub(super) static SCHEMA: Schema = Schema {
    name: "exposures",
    fields: FIELDS,
    filter: "state:open",
    sort: "-priority,advisory",
    columns: "advisory,urgency,device,software,fixed_in,state,site",
};

wardmesh_analysis::fields! { for<'a> |row: &'a Exposure<'a>|
    "id" "Exposure ID" Text => format!("{}~{}", row.device, row.shared.advisory.notice.id);
    "advisory" "Advisory" Text => Cell::from(&row.shared.advisory.notice.id).also(row.shared.cves());
    "title" "Title" Text => &row.shared.advisory.notice.title;
    "cve" "CVE" Text => Cell::from_iter(row.shared.cves());
    "state" "State" Choice(&["open", "affected", "likely", "unknown", "mitigated", "accepted", "fixed", "not_affected"]) =>
        Cell::from(row.shared.standing.as_str()).also(row.shared.urgency.map(|_| "open"));
    "urgency" "Act" Level(&["routine", "soon", "now"]) => row.shared.urgency.map(Urgency::as_str);
    "priority" "Priority" Number => row.shared.priority;
    "severity" "Severity" Level(&["none", "low", "medium", "high", "critical"]) => row.shared.hit.cvss.map(severity);
    "cvss" "CVSS" Number => row.shared.hit.cvss.filter(|_| !row.shared.is_letter()).map(cvss);
    "exploited" "Known exploited" Flag => row.shared.hit.is_exploited;
    "epss" "EPSS, %" Number => row.shared.advisory.likelihood.map(|millionths| f64::from(millionths / 100) / 100.0);
    "software" "Software" Product => Cell::from(row.shared.part.label()).also([row.shared.part.software.title()]);
    "fixed_in" "Fixed in" Text => row.shared.fixed_version();
    "imported" "Advisory imported" Time => row.shared.advisory.since.0;
    "site" "Site" Site => Cell::from_iter(row.sites.iter().map(SiteId::as_str));
    "device" "Device" Device => row.device;
}

#[derive(Clone, Copy)]
struct Exposure<'a> {
    shared: SharedExposure<'a>,
    device: DeviceId,
    sites: &'a [SiteId],
}

impl Row for Exposure<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn text(&self) -> String {
        let notice = &self.shared.advisory.notice;
        [&*notice.id, &notice.title, &self.shared.cves().join(" "), &self.shared.part.label()]
            .join("\n")
    }

    fn devices(&self) -> Vec<DeviceId> {
        vec![self.device]
    }
}

fn passing<'a>(
    all: &Vec<Exposure<'a>>,
    terms: &[Term],
    devices: Option<&Search<'_>>,
) -> Vec<Exposure<'a>> {
    let mut rows = Vec::from_iter(0..all.len() as u32);
    Source { table: all, devices }.narrow(&mut rows, terms);
    rows.into_iter().map(|row| all[row as usize]).collect()
}

fn list(query: &ListQuery, survey: &Survey, index: Option<&Search<'_>>) -> Result<Listed, Error> {
    let one_sided = query.all_terms().into_iter().filter(|term| !matches!(term.name(), "q" | "id"));
    let (of_devices, of_flaws): (Vec<_>, Vec<_>) = one_sided
        .partition(|term| term.name() == "site" || term.path().is_some_and(Path::needs_devices));
    let mut rows = Vec::new();
    for cohort in survey.cohorts() {
        let Some((device, sites)) = cohort.devices().next() else { continue };
        let flaws = passing(
            &cohort
                .exposures()
                .into_iter()
                .map(|shared| Exposure { shared, device, sites })
                .collect(),
            &of_flaws,
            index,
        );
        let Some(&Exposure { shared, .. }) = flaws.first() else { continue };
        let devices = passing(
            &cohort.devices().map(|(device, sites)| Exposure { shared, device, sites }).collect(),
            &of_devices,
            index,
        );
        if rows.len() + flaws.len() * devices.len() > ROWS_MAX {
            let cause = format!(
                "more than {ROWS_MAX} exposures match; add a term such as urgency:now or device.category:medical"
            );
            return Err(Error::parameter("filter", cause));
        }
        rows.extend(
            flaws.iter().flat_map(|flaw| {
                devices.iter().map(|one| Exposure { shared: flaw.shared, ..*one })
            }),
        );
    }
    query.answer_from(&rows, index)
}

pub(super) fn job(survey: Arc<Survey>) -> Job {
    Box::new(move |query, index| list(query, &survey, index))
}
