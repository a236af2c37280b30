//! Imports a scanner's report: reads the file, joins its hosts to devices and commits the differences.

use std::collections::BTreeSet;
use std::io::Read;
use std::time::Instant;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{Kind, WaitingHosts};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::Batch;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_inventory::cmms::matching::Known;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_inventory::scanner_exports::Scanner;
use wardmesh_model::envelope::Consistency;
use wardmesh_model::vulnerabilities::scan_import::ImportedScan;
use wardmesh_vulnerabilities::scans::{self, Inventory, Plan, Report, WAITING_DAYS};

use crate::access::principal::Principal;
use crate::consistency::WAIT_DEFAULT;
use crate::inventory::equipment_import::commit;
use crate::long_reads::visible_devices;
use crate::propose::decided;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi, aside};

/// Hosts without a device that the remarks name.
const UNMATCHED_MAX: usize = 100;

/// A search for the devices of waiting results reads every device, so it pauses this many times as long as it took.
const PAUSE_FACTOR: u32 = 30;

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
        let now = api.view_of(principal).at();
        let published = api.view_of(principal).published();
        let plan = with_inventory(api, principal, units, self.site.as_ref(), |inventory| {
            let stored = (&published, &principal.tenant);
            Plan::new(&report, inventory, stored, self.site.as_ref(), self.replaces, now)
        });
        let plan = plan.map_err(|cause| Error::new(ErrorKind::Refused, cause))?;
        let mut hosts = Vec::from_iter(&plan.unmatched);
        hosts.sort_by_key(|(_, why)| why.waits());
        let unmatched = hosts.iter().take(UNMATCHED_MAX).map(|(host, why)| match why.waits() {
            true => format!("{host} waits up to {WAITING_DAYS} days for its device: {why}"),
            false => format!("left out {host}: {why}"),
        });
        let rest = hosts.get(UNMATCHED_MAX..).unwrap_or_default();
        let more = (!rest.is_empty()).then(|| {
            let waiting = rest.iter().filter(|(_, why)| why.waits()).count();
            format!("{waiting} more hosts wait, and {} more were left out", rest.len() - waiting)
        });
        let view = ImportedScan {
            dry_run: self.dry_run,
            scanner: report.scanner,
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

/// Calls `read` with the devices of one site, or of all.
fn with_inventory<T>(
    api: &QueryApi,
    principal: &Principal,
    units: &Units,
    site: Option<&SiteId>,
    read: impl FnOnce(&Inventory<'_>) -> T,
) -> T {
    let state = || api.view_of(principal);
    let mut sites: Vec<_> = state().sites().map(|site| site.id.clone()).collect();
    sites.retain(|id| site.is_none_or(|site| site == id));
    let known = Known::new(visible_devices(api, principal), std::iter::empty(), |id| id);
    let holder = |site: &SiteId, ip, at| state().scanned_at(site, ip, at);
    let macs = |id| state().device(id).map(|one| one.macs().collect()).unwrap_or_default();
    read(&Inventory { sites: &sites, known: &known, units, holder: &holder, macs: &macs })
}

impl QueryApi {
    /// Gives waiting results to the devices that have appeared.
    pub(crate) async fn join_waiting_results(&self) -> Result<(), Error> {
        let started = Instant::now();
        if self.next_scan_join.lock().is_some_and(|next| started < next) {
            return Ok(());
        }
        let tenants = {
            let state = self.backend.state();
            let mut all: BTreeSet<_> =
                crate::inserted(Site::all(&state).map(|site| site.tenant.clone()));
            all.retain(|tenant| state.documents(tenant, WaitingHosts::NAME).next().is_some());
            all
        };
        for tenant in tenants {
            self.join_waiting_results_of(tenant).await?;
        }
        *self.next_scan_join.lock() = Some(Instant::now() + started.elapsed() * PAUSE_FACTOR);
        Ok(())
    }

    async fn join_waiting_results_of(&self, tenant: TenantId) -> Result<(), Error> {
        let principal = Principal::system(tenant.clone());
        let units = self.units(&Requester::new(principal.clone())).await?;
        let api = self.clone();
        let plans = aside(move || {
            let now = api.view_of(&principal).at();
            let published = api.view_of(&principal).published();
            with_inventory(&api, &principal, &units, None, |inventory| {
                let stored = (&published, &principal.tenant);
                Scanner::ALL.map(|scanner| scans::late_joins(inventory, stored, scanner, now))
            })
        });
        for plan in plans.await? {
            for changes in plan.map_err(|cause| Error::new(ErrorKind::Refused, cause))? {
                let batch = Intent::WriteDocuments(Batch::bookkeeping(changes));
                let (receipt, index) = self.record(batch.into_action(tenant.clone())).await?;
                decided(receipt, "scanner's results", &tenant)?;
                self.applied_here(index, WAIT_DEFAULT).await?;
            }
        }
        Ok(())
    }
}
