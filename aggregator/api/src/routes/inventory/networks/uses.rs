//! `/networks/uses`: the addresses that several devices share.

use wardmesh_domain::documents::AddressUse;
use wardmesh_inventory::uses::Use;
use wardmesh_model::choices::AddressUses;
use wardmesh_model::inventory::networks::{NewUse, UseView};

use super::change::Sites;
use crate::http::choices::not_among;
use crate::http::reuse::reused;
use crate::query::inventory::uses::{self, Entry};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/networks/uses" => list_address_uses: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/networks/uses" => set_address_use: PLAN, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/networks/uses" => delete_address_use: PLAN, Sites, Page, Seconds, Never, Bearer;
}

fn use_view(entry: &Entry) -> UseView {
    UseView {
        site: entry.site.clone(),
        address: entry.address.to_string(),
        kind: entry.kind,
        standing: entry.standing,
        evidence: entry.evidence.iter().map(|sign| sign.text().to_owned()).collect(),
        device: entry.device.as_ref().map(|device| device.id),
        device_name: entry.device.as_ref().map(|device| device.name.clone()),
    }
}

fn key(entry: &Entry) -> Vec<u8> {
    let device = entry.device.as_ref().map(|device| device.id).unwrap_or_default();
    format!("{} {} {device}", entry.site, entry.address).into_bytes()
}

/// List shared addresses and declared uses
///
/// An address that a declaration or the zone of its network covers has no entry of its own.
#[describe(tag = "networks",
    params(("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<UseView>)))]
async fn list_address_uses(api: Api, request: ListRequest) -> Reply {
    reused(api, request, answer).await
}

async fn answer(api: Api, request: ListRequest) -> Reply {
    let sites: Vec<SiteId> = request.asked.parameters().all_read("site")?;
    aside(move || {
        let view = api.pinned_for(&request.asked);
        let mut all = uses::list(&view, &sites)?;
        all.sort_by_cached_key(key);
        request.answer(&view, all.into_iter(), key, use_view)
    })
    .await?
}

/// Declare the use of an address
///
/// The declaration overrides all signs. Returns 409 below apply version 4.
#[describe(tag = "networks",
    request_body = NewUse,
    responses((status = 200, body = UseView)))]
async fn set_address_use(api: Api, asked: Asked, Body(new): Body<NewUse>) -> Reply {
    let address = new.address.parse().map_err(|cause: String| Problem::field("/address", cause))?;
    let kind = Use::ALL.iter().copied().find(|kind| kind.as_str() == new.kind);
    let kind =
        kind.ok_or_else(|| Problem::field("/use", not_among(&new.kind, &AddressUses::words())))?;
    let site = Sites::for_change(&api, &asked, new.site.as_deref()).await?.chosen();
    let site = site.map_err(|cause| Problem::field("/site", cause))?;
    let reason = reason(&new.reason, false)?;
    let index = uses::declare(&api, &asked, &site, address, Some(kind), reason).await?;
    let view = use_view(&AddressUse::new(site, address, kind).into());
    Ok(applied_at(index, Json(view).into_response()))
}

/// Withdraw the declared use of an address
#[describe(tag = "networks",
    params(("address" = String, Query, description = "IP address, prefix or MAC address, as declared."),
        ("site" = Option<String>, Query, description = "Site ID. Optional if there is only one site.")),
    responses((status = 204, description = "The signs in the traffic decide again.")))]
async fn delete_address_use(api: Api, asked: Asked) -> Reply {
    let address = asked.parameters().read("address")?;
    let address = address.ok_or_else(|| Problem::parameter("address", "'address' is required"))?;
    let site: Option<String> = asked.parameters().read("site")?;
    let site = Sites::for_change(&api, &asked, site.as_deref()).await?.chosen();
    let site = site.map_err(|cause| Problem::parameter("site", cause))?;
    let index = uses::declare(&api, &asked, &site, address, None, String::new()).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
