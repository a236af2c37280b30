//! `GET /risks/site-changes`: how each site's rates have changed.

use wardmesh_domain::state::resources::site_rates::{SiteCounts, SiteRates};
use wardmesh_model::vulnerabilities::risks::SiteChange;

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/risks/site-changes" => list_site_changes: SEE, Sites, Page, Seconds, List, Bearer;
}

fn site_change(row: &SiteRates) -> Option<SiteChange> {
    let [(since, old), .., (until, new)] = &row.days[..] else { return None };
    let points = |rate: fn(&SiteCounts) -> (u64, u64)| {
        let [old, new] = [old, new]
            .map(rate)
            .map(|(part, total)| (total > 0).then(|| 100.0 * part as f64 / total as f64));
        Some((new? - old?).round() as i64)
    };
    Some(SiteChange {
        site: row.site.clone(),
        since: time(*since),
        until: time(*until),
        without_model: points(|one| (one.without_model, one.medical)),
        unlisted: points(|one| (one.unlisted, one.medical)),
        exposed: points(|one| (one.exposed, one.medical)),
        unchecked: points(|one| (one.unchecked, one.medical)),
        segmented: points(|one| (one.segmented, one.devices)),
        overdue_work: new.overdue_work as i64 - old.overdue_work as i64,
    })
}

/// List the change of each site's rates
///
/// Omits a site until it was measured on two days.
#[describe(tag = "risks",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<SiteChange>)))]
async fn list_site_changes(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let changes = view.rows::<SiteRates>().filter_map(site_change);
    request.answer(&view, changes, |one| one.site.as_str().as_bytes().to_vec(), |one| one.clone())
}
