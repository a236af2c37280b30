//! `/sites`: the facilities in the order of their names.

use wardmesh_domain::state::command::{Action, DefineSite};
use wardmesh_domain::state::sensing::sites::Site;

use crate::http::page::take;
use crate::routes::prelude::*;

mod lifetime;

operations! {
    GET "/api/v1/sites" => list: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/sites" => define: RUN, Tenant, Page, Seconds, Never, Bearer;
    + lifetime
}

/// A monitored facility.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Site)]
struct SiteView {
    /// Site ID, as used in URLs.
    id: String,
    /// Display name.
    title: String,
    /// Site health: `ok`, `degraded` (a sensor is offline or sees no traffic), `silent` (all
    /// sensors are offline), `blind` (no sensor sees traffic), `unwatched` (no sensors), `retired` or
    /// `unknown` (this node has had no leader contact for five minutes).
    health: &'static str,
    /// Creation time.
    defined_at: String,
    /// Number of enrolled sensors, including revoked ones.
    sensors: u32,
    /// Number of devices seen at the site. A merged device counts once; external hosts do not count.
    devices: u64,
    /// Number of events at this site, deduplicated across sensors.
    events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    merged: u64,
    /// Time of the latest event, by the sensor's clock.
    last_event: Option<String>,
    /// Time the latest batch was applied.
    last_received: Option<String>,
    /// Time at which the site is retired automatically.
    ends_at: Option<String>,
    /// Time at which the site was retired.
    retired_at: Option<String>,
    /// The learning period in effect.
    learning_period_seconds: u64,
    /// End of the learning period, which starts with the site's first batch.
    learning_until: Option<String>,
    /// Template of the links into the site's packet store.
    packet_link: Option<String>,
}

impl SiteView {
    fn of(view: &View<'_>, site: &Site, health: &'static str, devices: u64) -> Self {
        let (end, period) = (view.site_end(site), view.learning_period(site));
        Self {
            id: site.id.to_string(),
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
}

/// List sites
///
/// Sorted by ID.
#[describe(tag = "sites", operation_id = "list_sites",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<SiteView>)))]
async fn list(api: Api, request: ListRequest) -> Reply {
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
                SiteView::of(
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

/// A site to create or rename.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewSite {
    /// Site ID: up to 63 lower-case letters, digits and inner hyphens.
    #[schema(example = "st-jude")]
    site: String,
    /// Display name.
    #[schema(example = "St. Jude Hospital")]
    title: String,
    /// End date: the last day (UTC), an RFC 3339 time or a duration from now such as `30d`.
    ends_at: Option<String>,
}

/// A created or renamed site.
#[derive(Debug, Serialize, ToSchema)]
struct SiteDefined {
    /// Site ID, as used in URLs.
    id: String,
    /// Display name.
    title: String,
    /// The end date, if the request set one.
    #[serde(skip_serializing_if = "Option::is_none")]
    ends_at: Option<String>,
}

/// Create a site or change its display name
#[describe(tag = "sites", operation_id = "define",
    request_body = NewSite,
    responses((status = 201, body = SiteDefined)))]
async fn define(api: Api, asked: Asked, Body(new): Body<NewSite>) -> Reply {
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
