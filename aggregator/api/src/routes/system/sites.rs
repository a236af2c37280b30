//! `/sites`: the facilities in the order of their names.

use wardmesh_domain::state::command::{Action, DefineSite};
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_model::system::sites::{NewSite, SiteDefined, SiteHealth, SiteView};

use crate::http::page::take;
use crate::routes::prelude::*;

mod lifetime;

operations! {
    GET "/api/v1/sites" => list_sites: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/sites" => define_site: RUN, Tenant, Page, Seconds, Never, Bearer;
    + lifetime
}

fn site_view(view: &View<'_>, site: &Site, health: SiteHealth, devices: u64) -> SiteView {
    let (end, period) = (view.site_end(site), view.learning_period(site));
    SiteView {
        id: site.id.clone(),
        title: site.title.clone(),
        health,
        defined_at: time(site.defined_at),
        sensors: site.sensors,
        devices,
        events: site.events,
        merged: site.merged,
        last_event: time_of(site.last_event),
        last_received: time_of(site.last_received),
        ends_at: time_of(end.and_then(|end| end.ends_at)),
        retired_at: time_of(end.and_then(|end| end.retired_at)),
        learning_period_seconds: period.as_secs(),
        packet_link: view.packet_link(&site.id).map(str::to_owned),
        learning_until: time_of(site.first_received.map(|first| first.plus(period))),
    }
}

/// List sites
///
/// Sorted by ID.
#[describe(tag = "sites",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<SiteView>)))]
async fn list_sites(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let after = paging.after(|key| str::from_utf8(key).ok()?.parse::<SiteId>().ok())?;
    let node = api.clone();
    api.read_pinned(asked, move |state, asked| {
        let rows = state.sites().filter(|site| after.as_ref().is_none_or(|after| site.id > *after));
        let watch = node.watch(state, fresh.now(state));
        let devices = state.devices_by_site();
        let taken = take(
            rows,
            (paging.limit, usize::MAX),
            |site| site.id.as_str().as_bytes().to_vec(),
            |_| true,
            |site| {
                site_view(
                    state,
                    site,
                    watch.health(&site.id),
                    devices.get(&site.id).copied().unwrap_or_default(),
                )
            },
        );
        let page = paging.page(taken.last, None, None);
        Ok(fresh.list(asked, taken.items, page, fresh.meta(state)))
    })
    .await
}

/// Create a site or change its display name
#[describe(tag = "sites", operation_id = "define",
    request_body = NewSite,
    responses((status = 201, body = SiteDefined)))]
async fn define_site(api: Api, asked: Asked, Body(new): Body<NewSite>) -> Reply {
    let site = new.site.parse::<SiteId>().map_err(|cause| Problem::field("/site", cause))?;
    let id = site.to_string();
    let tenant = asked.principal.tenant.clone();
    let now = api.view(&asked).at();
    let ends_at = new.ends_at.map(|text| lifetime::end_date(&text, now)).transpose()?;
    let end = ends_at.map(|at| Intent::SetSiteEnd((site.clone(), Some(at))));
    end.iter().try_for_each(|end| api.check_version(&asked, end.clone()))?;
    let define = DefineSite { tenant, site, title: new.title.clone() };
    let mut index = api.propose(&asked, Action::DefineSite(define)).await?;
    if let Some(end) = end {
        let (receipt, later) = api.decide(&asked, String::new(), end).await?;
        decided(receipt, "site", &id)?;
        index = later;
    }
    let body = axum::Json(SiteDefined { id, title: new.title, ends_at: time_of(ends_at) });
    Ok(applied_at(index, (StatusCode::CREATED, body).into_response()))
}
