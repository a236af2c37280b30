//! `POST /devices/import`: replaces an equipment list, or previews doing so.

use wardmesh_inventory::cmms::import::list_name;
use wardmesh_inventory::cmms::mapping::Meanings;
use wardmesh_model::inventory::equipment_import::ImportView;

use crate::http::body::Table;
use crate::http::table::TableParameters;
use crate::query::inventory::equipment_import::{Removals, Request, run};
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/devices/import" => import_devices: LABEL, Tenant, Page, Minutes, Never, Bearer;
}

/// Import a CMMS inventory
///
/// Accepts CSV or xlsx with a header row. Fields: `asset_tag`, `serial`, `mac`, `ip`, `hostname`, `site`, `name`,
/// `class`, `manufacturer`, `model`, `firmware`, `os`, `os_version`, `as_of`, `owner`, `location`, `care_area`,
/// `criticality`, `life_support`. Rows are matched by observed serial number, then MAC address, then
/// assigned serial number, asset tag, host name and IP address. Matched devices take the row's values. Replaces
/// the list that `site` and `list` select, or else the default list. Returns 409 before apply version 4.
/// Also returns 409, and changes nothing, if over a tenth of the list or a whole field would be removed.
/// The list remembers `column`, `status` and `class` for its later imports.
#[describe(tag = "devices",
    request_body(content = String, content_type = "text/csv", description = "CMMS inventory as \
        CSV or xlsx, at most 50 MiB."),
    params(("dry_run" = Option<bool>, Query, description = "Report the result without changing \
            anything."),
        ("allow_removals" = Option<bool>, Query, description = "Remove any number of entries, and whole fields."),
        ("site" = Option<String>, Query, description = "Replace the list of this site."),
        ("list" = Option<String>, Query, description = "Replace the list with this name."),
        ("max_rows" = Option<u32>, Query, description = "Return at most this many `rows` and \
            `removed_entries`, preferring rows with errors or remarks."),
        ("status" = Option<Vec<String>>, Query, description = "`TEXT=MEANING` gives a status the meaning \
            `in-service`, `out-of-service`, `retired` or `planned`. `TEXT=` forgets it."),
        ("class" = Option<Vec<String>>, Query, description = "`DESCRIPTION=CLASS` gives the rows with this \
            description a device class, or `none`. `DESCRIPTION=` forgets it."),
        TableParameters),
    responses((status = 200, body = ImportView)))]
async fn import_devices(api: Api, asked: Asked, Table(bytes): Table) -> Reply {
    let parameters = asked.parameters();
    let site = parameters.read("site")?;
    let request = Request {
        dry_run: parameters.read("dry_run")?.unwrap_or(false),
        list: list_name(site.as_ref(), parameters.one("list")?)
            .map_err(|why| Problem::parameter("list", why))?,
        site,
        max_rows: parameters.read("max_rows")?.unwrap_or(usize::MAX),
        choices: TableParameters::read(&parameters)?,
        meanings: Some(Meanings {
            statuses: parameters.all("status").map(str::to_owned).collect(),
            classes: parameters.all("class").map(str::to_owned).collect(),
        }),
    };
    let removals = match parameters.read("allow_removals")? {
        Some(true) => Removals::All,
        _ => Removals::FewOrStop,
    };
    let (index, imported) = run(&api, &asked, request, bytes, removals).await?;
    Ok(aside(move || applied_at(index, Json(imported.view).into_response())).await?)
}
