//! Imports of network lists and of ARP or lease tables.

use std::num::NonZeroUsize;

use wardmesh_domain::state::inventory::bindings::{AddressTable, ENTRIES_PER_COMMAND_MAX};
use wardmesh_inventory::networks::addresses::{Addresses, Entry, PER_MAC_DEFAULT};
use wardmesh_inventory::networks::list;
use wardmesh_model::inventory::networks::{AddressesImported, NetworksImported, SkippedEntry};

use super::change::{Sites, difference};
use crate::http::body::Table;
use crate::http::table::TableParameters;
use crate::query::inventory::networks::commit;
use crate::query::table::table_layout;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/networks/import" => import_networks: PLAN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/networks/addresses/import" => import_addresses: PLAN, Tenant, Page, Seconds, Never, Bearer;
}

/// Import site networks from CSV
///
/// Columns: `prefix`, and optionally `site`, `mask`, `name`, `vlan`, `zone` and `shared`. Networks
/// and columns that are not in the file keep their values. If any line is invalid, nothing is
/// imported and the error's `detail` has a line for each. Returns 409 at apply version 1.
#[describe(tag = "networks",
    request_body(content = String, content_type = "text/csv", description = "Networks as CSV or xlsx."),
    params(("site" = Option<String>, Query, description = "Site of the rows that name none."),
        ("dry_run" = Option<bool>, Query, description = "Validate and count only."),
        TableParameters),
    responses((status = 200, body = NetworksImported)))]
async fn import_networks(api: Api, asked: Asked, Table(text): Table) -> Reply {
    let parameters = asked.parameters();
    let choices = TableParameters::read(&parameters)?;
    let dry_run = parameters.read("dry_run")?.unwrap_or(false);
    let sites = Sites::for_change(&api, &asked, parameters.one("site")?).await?;
    let read = aside(move || list::read(&text, &choices, |name| sites.resolve(name))).await?;
    let (drafts, layout) = read.map_err(|faults| Problem::field("", faults))?;
    let (change, created) = difference(&api.view(&asked), &drafts);
    let (updated, unchanged) = (change.set.len() - created, drafts.len() - change.set.len());
    let index = commit(&api, &asked, String::new(), change, dry_run).await?;
    let view =
        NetworksImported { dry_run, created, updated, unchanged, layout: table_layout(layout) };
    Ok(applied_at(index, Json(view).into_response()))
}

/// Import an ARP or DHCP lease table
///
/// Gives routed hosts their MAC addresses. Takes the output of a router's command, a DHCP server's lease file, or a
/// table with the columns `ip`, `mac`, and optionally `site`, `state` and `expires`. A row that is no address is
/// skipped. For an invalid site or expiry nothing is imported, and the error's `detail` has a line for each.
/// Returns 409 at apply version 1.
#[describe(tag = "networks",
    request_body(content = String, content_type = "text/csv", description = "The table as CSV or xlsx."),
    params(("site" = Option<String>, Query, description = "Site of the rows that name none."),
        ("max_per_mac" = Option<u32>, Query, minimum = 1, description = "A MAC address with more \
            IPv4 addresses is skipped as proxy ARP. Defaults to 4."),
        ("dry_run" = Option<bool>, Query, description = "Validate and count only."),
        TableParameters),
    responses((status = 200, body = AddressesImported)))]
async fn import_addresses(api: Api, asked: Asked, Table(text): Table) -> Reply {
    let parameters = asked.parameters();
    let choices = TableParameters::read(&parameters)?;
    let dry_run = parameters.read("dry_run")?.unwrap_or(false);
    let per_mac = parameters.read("max_per_mac")?.map_or(PER_MAC_DEFAULT, NonZeroUsize::get);
    let sites = Sites::for_change(&api, &asked, parameters.one("site")?).await?;
    let (reader, principal) = (api.clone(), asked.principal.clone());
    let read = aside(move || {
        // The state is taken for each entry, so that a long table does not hold up ingest.
        let state = || reader.view_of(&principal);
        let now = state().at();
        Addresses::read(&text, &choices, |name| sites.resolve(name), now, per_mac).map(
            |mut table| {
                table.skip(|entry| {
                    state().is_proxied(entry).then(|| {
                        format!("{} is a router, so this is probably proxy ARP", entry.mac)
                    })
                });
                let unchanged =
                    table.entries.extract_if(.., |entry| state().is_imported(entry)).count();
                (table, unchanged)
            },
        )
    });
    let (Addresses { entries, skipped, layout }, unchanged) =
        read.await?.map_err(|faults| Problem::field("", faults))?;
    let index = bind(&api, &asked, if dry_run { &[] } else { &entries }).await?;
    let skipped = skipped.into_iter().map(|(line, reason)| SkippedEntry { line, reason }).collect();
    let view = AddressesImported {
        dry_run,
        bound: entries.len(),
        unchanged,
        layout: table_layout(layout),
        skipped,
    };
    Ok(applied_at(index, Json(view).into_response()))
}

/// Commits entries that are sorted by site. Returns a log index that includes them.
async fn bind(api: &Api, asked: &Asked, entries: &[Entry]) -> Result<u64, Problem> {
    let sites = entries.chunk_by(|one, other| one.site == other.site);
    let chunks: Vec<_> = sites.flat_map(|site| site.chunks(ENTRIES_PER_COMMAND_MAX)).collect();
    let (mut index, mut done) = (api.view(asked).applied(), 0);
    for chunk in chunks {
        let [Entry { site, .. }, ..] = chunk else { continue };
        let table = AddressTable::new(
            site.clone(),
            chunk.iter().map(|entry| (entry.ip, entry.mac)).collect(),
        );
        let outcome = api.decide(asked, String::new(), Intent::BindAddresses(table)).await;
        let outcome =
            outcome.and_then(|(receipt, index)| decided(receipt, "site", site).map(|()| index));
        index = outcome.map_err(|problem| match done {
            0 => problem,
            _ => problem
                .hint(format!("{done} addresses were bound. Repeat the import to bind the rest.")),
        })?;
        done += chunk.len();
    }
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(index)
}
