//! `POST /registry/import`: updates the built-in IEEE OUI registry.

use wardmesh_domain::state::inventory::oui::BLOCKS_PER_COMMAND_MAX;
use wardmesh_inventory::oui_registry;
use wardmesh_model::inventory::registry::Registered;

use crate::http::body::Table;
use crate::http::table::TableParameters;
use crate::query::table::table_layout;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/registry/import" => import_registry: RUN, Tenant, Page, Seconds, Never, Bearer;
}

/// Import an IEEE OUI registry
///
/// Accepts the IEEE's MA-L, MA-M or MA-S CSV file. Device vendors update within minutes.
/// Assignments missing from the file are kept.
#[describe(tag = "devices",
    request_body(content = String, content_type = "text/csv", description = "OUI registry as \
        CSV, at most 50 MiB."),
    params(TableParameters),
    responses((status = 200, body = Registered)))]
async fn import_registry(api: Api, asked: Asked, Table(text): Table) -> Reply {
    let choices = TableParameters::read(&asked.parameters())?;
    let read = aside(move || oui_registry::read(&text, &choices)).await?;
    let (read, layout) = read.map_err(|what| Problem::field("", what))?;
    let blocks = read.len();
    let newer = api.view(&asked).newer_blocks(read);
    let mut last = 0;
    for some in newer.chunks(BLOCKS_PER_COMMAND_MAX) {
        let intent = Intent::Register(some.to_vec());
        let (receipt, index) = api.decide(&asked, String::new(), intent).await?;
        decided(receipt, "registry", "")?;
        last = index;
    }
    let registered = Registered { blocks, changed: newer.len(), layout: table_layout(layout) };
    Ok(applied_at(last, Json(registered).into_response()))
}
