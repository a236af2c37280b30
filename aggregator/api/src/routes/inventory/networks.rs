//! `/networks`: the prefixes of each site.

use std::net::IpAddr;

use wardmesh_domain::state::inventory::homes::SharedNetwork;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange, SiteNetwork};
use wardmesh_inventory::networks::list::{Draft, prefix};
use wardmesh_model::inventory::networks::{NetworkSource, NetworkView, NewNetwork};

use crate::query::inventory::networks::commit;
use crate::routes::prelude::*;

pub(super) mod change;
mod import;
mod switches;
mod uses;

use change::{Sites, difference};

operations! {
    GET "/api/v1/networks" => list_networks: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/networks" => set_network: PLAN, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/networks/{site}/{address}/{length}" => delete_network: PLAN, Sites, Page, Seconds, Never, Bearer;
    + import, switches, uses
}

fn network_view(
    state: &View<'_>,
    row: &SiteNetwork,
    others: Option<&SharedNetwork>,
) -> NetworkView {
    let Network { site, prefix, name, vlan, zone, shared, .. } = row.network.clone();
    NetworkView {
        site: site.clone(),
        prefix: prefix.to_string(),
        name: Some(name).filter(|name| !name.is_empty()),
        vlan,
        zone: Some(zone).filter(|zone| !zone.is_empty()),
        shared,
        source: if row.configured { NetworkSource::Configured } else { NetworkSource::Learned },
        seen_at: others.iter().flat_map(|one| &one.far).map(SiteId::to_string).collect(),
        home_reason: others.map(|one| one.basis),
        blind_spot: state.is_blind_spot(row),
        last_seen: time_of(row.last_seen),
    }
}

/// A cursor key that sorts like the table.
fn key(Network { site, prefix, .. }: &Network) -> Vec<u8> {
    let (family, bits) = match prefix.addr() {
        IpAddr::V4(ip) => (4, ip.to_bits().into()),
        IpAddr::V6(ip) => (6, ip.to_bits()),
    };
    [site.as_str().as_bytes(), &[family], &u128::to_be_bytes(bits), &[prefix.prefix_len()]].concat()
}

/// List site networks
///
/// Sorted by site, then by prefix.
#[describe(tag = "networks",
    params(("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("blind_spot" = Option<bool>, Query, description = "Filter by blind spot status."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<NetworkView>)))]
async fn list_networks(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let sites: Vec<SiteId> = parameters.all_read("site")?;
    let blind: Option<bool> = parameters.read("blind_spot")?;
    let state = api.view(&request.asked);
    let rows = state.networks().into_iter().filter(|(row, _)| {
        (sites.is_empty() || sites.contains(&row.network.site))
            && (blind.is_none() || blind == state.is_blind_spot(row))
    });
    request.answer(
        &state,
        rows,
        |(row, _)| key(&row.network),
        |(row, others)| network_view(&state, row, others.as_ref()),
    )
}

/// Create or update a site network
///
/// A shared or public network requires access to all sites. Returns 409 at apply version 1.
#[describe(tag = "networks",
    request_body = NewNetwork,
    responses((status = 200, body = NetworkView)))]
async fn set_network(api: Api, asked: Asked, Body(new): Body<NewNetwork>) -> Reply {
    let draft = Draft {
        site: Sites::for_change(&api, &asked, None).await?.named(&new.site)?,
        prefix: prefix(&new.prefix).map_err(|cause| Problem::field("/prefix", cause))?,
        name: new.name.map(Option::unwrap_or_default),
        vlan: new.vlan,
        zone: new.zone.map(Option::unwrap_or_default),
        shared: new.shared.map(Option::unwrap_or_default),
    };
    if let Some(fault) = draft.over(None).fault() {
        return Err(Problem::field("", fault));
    }
    let (change, _) = difference(&api.view(&asked), std::slice::from_ref(&draft));
    let index = commit(&api, &asked, reason(&new.reason, false)?, change, false).await?;
    let state = api.view(&asked);
    let mut all = state.networks().into_iter();
    let (row, others) = all
        .find(|(row, _)| (&row.network.site, row.network.prefix) == (&draft.site, draft.prefix))
        .ok_or_else(|| Problem::no_such("network", draft.prefix))?;
    Ok(applied_at(index, Json(network_view(&state, &row, others.as_ref())).into_response()))
}

/// Delete a site network
///
/// A shared or public network requires access to all sites. No device is deleted.
#[describe(tag = "networks",
    params(("site" = String, Path, description = "Site ID."),
        ("address" = String, Path, description = "Network address, such as `10.20.0.0`."),
        ("length" = u8, Path, description = "Prefix length, such as 24.")),
    responses((status = 204, description = "The network is deleted.")))]
async fn delete_network(
    api: Api,
    Path((site, address, length)): Path<(String, String, String)>,
    asked: Asked,
) -> Reply {
    let prefix = prefix(&format!("{address}/{length}"))
        .map_err(|cause| Problem::parameter("address", cause))?;
    let site = Sites::for_change(&api, &asked, None).await?.named(&site)?;
    if api.view(&asked).network(&site, prefix).is_none() {
        return Err(Problem::no_such("network", prefix));
    }
    let mut change = NetworkChange::default();
    change.remove.push((site, prefix));
    let index = commit(&api, &asked, String::new(), change, false).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
