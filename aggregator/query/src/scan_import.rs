//! Imports a scanner's report: reads the file, joins its hosts to devices and commits the differences.

use std::io::Read;

use serde::Serialize;
use wardmesh_analysis::cmms::matching::Known;
use wardmesh_analysis::cmms::units::Units;
use wardmesh_analysis::scans::{self, Inventory, Plan, Report};
use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::intents::Intent;

use super::equipment_import::commit;
use super::requester::Requester;
use crate::ToSchema;
use crate::access::principal::Principal;
use crate::aside;
use crate::backend::Consistency;
use crate::long_reads::visible_devices;
use crate::{Error, ErrorKind, QueryApi};

/// Hosts without a device that the remarks name.
const UNMATCHED_MAX: usize = 100;

/// Result of the import of a scanner's report.
#[derive(Debug, Serialize, ToSchema)]
pub struct ImportedScan {
    /// Whether this was a dry run that changed nothing.
    dry_run: bool,
    /// `nessus` (also for Tenable's other products), `qualys` or `greenbone`.
    scanner: &'static str,
    /// Number of devices that the report's hosts were joined to.
    pub matched: usize,
    /// Number of hosts without a device. Their results are not stored.
    pub unmatched: usize,
    /// Number of results on the matched devices, one for each device and check.
    results: usize,
    /// Number of results that report no flaw.
    informational: usize,
    /// Number of results that could not be read.
    pub refused: usize,
    /// Number of devices that got their first results from this scanner.
    pub added: usize,
    /// Number of devices whose results changed.
    pub updated: usize,
    /// Number of devices whose results stayed as they were.
    pub unchanged: usize,
    /// Refused results, unmatched hosts and assumptions about the file.
    pub remarks: Vec<String>,
}

/// The options of an import.
#[derive(Default)]
pub struct Request {
    pub dry_run: bool,
    /// The site that was scanned. `None` tries all.
    pub site: Option<SiteId>,
    /// The time of results that have none.
    pub at: Option<Timestamp>,
    /// Delete the earlier results that the report lacks and could have found.
    pub replaces: bool,
}

/// Returns a log index that includes the changes, and the result.
pub async fn run(
    api: &QueryApi,
    asked: &Requester,
    request: Request,
    file: Box<dyn Read + Send>,
) -> Result<(u64, ImportedScan), Error> {
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    api.check_version(asked, asked.principal.write_documents(Vec::new()))?;
    let is_known = |site: &SiteId| api.view(asked).sites().any(|one| one.id == *site);
    if let Some(site) = request.site.as_ref().filter(|site| !is_known(site)) {
        return Err(Error::no_such("site", site));
    }
    let undated = request.at.unwrap_or_else(|| api.view(asked).at());
    let report = aside(move || scans::read(file, undated)).await?;
    let report = report.map_err(|faults| Error::field("", faults))?;
    api.relocate_records(&asked.principal.tenant, None).await?;
    let units = api.units(asked).await?;
    let reader = api.clone();
    let principal = asked.principal.clone();
    let (view, intents) =
        aside(move || request.prepare(&reader, &principal, &units, report)).await??;
    Ok((commit(api, asked, intents).await?, view))
}

impl Request {
    /// The response, and the commands that make it true.
    fn prepare(
        self,
        api: &QueryApi,
        principal: &Principal,
        units: &Units,
        report: Report,
    ) -> Result<(ImportedScan, Vec<Intent>), Error> {
        let state = || api.view_of(principal);
        let mut sites: Vec<_> = state().sites().map(|site| site.id.clone()).collect();
        sites.retain(|id| self.site.as_ref().is_none_or(|site| site == id));
        let now = state().at();
        let known = Known::new(visible_devices(api, principal), std::iter::empty(), |id| id);
        let holder = |site: &SiteId, ip, at| state().scanned_at(site, ip, at);
        let published = state().published();
        let macs = |id| state().device(id).map(|one| one.macs().collect()).unwrap_or_default();
        let inventory =
            Inventory { sites: &sites, known: &known, units, holder: &holder, macs: &macs };
        let plan = Plan::new(&report, &inventory, (&published, &principal.tenant), self.replaces);
        let plan = plan.map_err(|cause| Error::new(ErrorKind::Refused, cause))?;
        let unmatched = plan
            .unmatched
            .iter()
            .take(UNMATCHED_MAX)
            .map(|(host, why)| format!("left out {host}: {why}"));
        let more = plan.unmatched.len().saturating_sub(UNMATCHED_MAX);
        let more = (more > 0).then(|| format!("left out {more} more hosts"));
        let view = ImportedScan {
            dry_run: self.dry_run,
            scanner: report.scanner.as_str(),
            matched: plan.added + plan.updated + plan.unchanged,
            unmatched: plan.unmatched.len(),
            results: plan.results,
            informational: report.informational,
            refused: report.refused,
            added: plan.added,
            updated: plan.updated,
            unchanged: plan.unchanged,
            remarks: report.remarks.into_iter().chain(unmatched).chain(more).collect(),
        };
        let batches = plan.batches(report.scanner, now).into_iter().filter(|_| !self.dry_run);
        Ok((view, batches.map(|changes| principal.write_documents(changes)).collect()))
    }
}
