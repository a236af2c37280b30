//! `/scans`: the results of vulnerability scanners.

use wardmesh_domain::documents::{ScanHost, ScanImport, WaitingHosts};
use wardmesh_inventory::scanner_exports::Scanner;
use wardmesh_model::vulnerabilities::scan_import::ImportedScan;
use wardmesh_model::vulnerabilities::scans::ScannerResults;
use wardmesh_vulnerabilities::scans;

use crate::http::stream::LongFile;
use crate::query::inventory::equipment_import::commit;
use crate::query::vulnerabilities::scan_import::{Request, run};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/scans" => list_scans: SEE, Tenant, Page, Seconds, List, Bearer;
    POST "/api/v1/scans/import" => import_scan: LABEL, Tenant, Page, Minutes, Never, Bearer;
    DELETE "/api/v1/scans/{name}" => delete_scans: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// List the scanners that have results
#[describe(tag = "advisories",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<ScannerResults>)))]
async fn list_scans(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    api.read_pinned(asked, move |state, asked| {
        let mut all = Vec::new();
        for import in state.documents::<ScanImport>() {
            let (import, mut times) = (import?, Vec::new());
            let mut devices = 0;
            for host in state.documents::<ScanHost>() {
                let host = host?;
                if host.row.key.split('/').next() == Some(&import.row.key) {
                    devices += 1;
                    times.extend(host.value.results.values().map(|one| one.at));
                }
            }
            let mut waiting = 0;
            for shard in state.documents::<WaitingHosts>() {
                let shard = shard?;
                if shard.row.key.split('/').next() == Some(&import.row.key) {
                    waiting += shard.value.hosts.len();
                }
            }
            all.extend((devices + waiting > 0).then(|| ScannerResults {
                scanner: import.row.key.clone(),
                devices,
                results: times.len(),
                waiting,
                oldest: time_of(times.iter().copied().min()),
                latest: time_of(times.iter().copied().max()),
                imported_at: time(import.value.at),
            }));
        }
        let taken =
            paging.take(all.into_iter(), |one| one.scanner.clone().into_bytes(), Clone::clone)?;
        Ok(fresh.list(asked, taken.items, paging.page(taken.last, None, None), fresh.meta(state)))
    })
    .await
}

/// Import a scanner's report
///
/// Accepts the CSV and XML reports of Nessus, Tenable, Qualys and Greenbone. A result joins the device
/// that held its address at the scan's time, or waits until that device appears. Returns 409 before apply version 4.
#[describe(tag = "advisories",
    request_body(content = String, content_type = "text/csv", description = "The report, at most 2 GiB. A workbook or zip archive has at most 50 MiB."),
    params(("dry_run" = Option<bool>, Query, description = "Report the result without changing anything."),
        ("site" = Option<String>, Query, description = "The site that was scanned. By default, all are tried."),
        ("at" = Option<String>, Query, description = "The time of results that have none: RFC 3339, or relative such as `-2d`. The default is now."),
        ("replace" = Option<bool>, Query, description = "For the report's devices, delete this scanner's earlier results that the report lacks and could have found.")),
    responses((status = 200, body = ImportedScan)))]
async fn import_scan(api: Api, asked: Asked, file: LongFile) -> Reply {
    let (parameters, now) = (asked.parameters(), api.view(&asked).at());
    let request = Request {
        dry_run: parameters.read("dry_run")?.unwrap_or(false),
        site: parameters.read("site")?,
        at: parameters.time("at", now)?,
        replaces: parameters.read("replace")?.unwrap_or(false),
    };
    let (index, view) = file.read_by(|file| run(&api, &asked, request, file)).await?;
    Ok(applied_at(index, Json(view).into_response()))
}

/// Delete all results of a scanner
#[describe(tag = "advisories",
    params(("name" = String, Path, description = "`nessus`, `qualys` or `greenbone`.")),
    responses((status = 204, description = "The results were deleted.")))]
async fn delete_scans(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    let (published, now) = {
        let view = api.view(&asked);
        (view.published(), view.at())
    };
    let (scanner, tenant) = (Scanner::named(&name.to_lowercase()), asked.principal.tenant.clone());
    let batches =
        aside(move || scanner.map(|scanner| scans::removal(&published, &tenant, scanner, now)))
            .await?;
    let batches = batches.filter(|batches| !batches.is_empty());
    let batches =
        batches.ok_or_else(|| Problem::no_such("scanner with results", format!("{name:.80}")))?;
    let intents = batches.into_iter().map(|changes| asked.principal.write_documents(changes));
    Ok(applied_at(
        commit(&api, &asked, intents.collect()).await?,
        StatusCode::NO_CONTENT.into_response(),
    ))
}
