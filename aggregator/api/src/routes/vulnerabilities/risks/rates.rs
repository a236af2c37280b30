//! `GET /risks/site-changes`: how each site's rates have changed.

use wardmesh_domain::state::resources::site_rates::{SiteCounts, SiteRates};

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/risks/site-changes" => list: SEE, Sites, Page, Seconds, List, Bearer;
}

/// The change of one site's rates, in percentage points. A change is null if either day had no such device.
#[derive(Clone, Debug, Serialize, ToSchema)]
struct SiteChange {
    /// Site ID.
    site: String,
    /// Time of the earliest measurement of the last 30 days.
    since: String,
    /// Time of the latest hourly measurement.
    until: String,
    /// Medical devices without a known model.
    without_model: Option<i64>,
    /// Medical devices that no equipment list has.
    unlisted: Option<i64>,
    /// Medical devices with an open exposure.
    exposed: Option<i64>,
    /// Other medical devices that could not be checked fully.
    unchecked: Option<i64>,
    /// Devices under a deployed policy.
    segmented: Option<i64>,
    /// Change in the number of overdue work items.
    overdue_work: i64,
}

impl SiteChange {
    fn of(row: &SiteRates) -> Option<Self> {
        let [(since, old), .., (until, new)] = &row.days[..] else { return None };
        let points = |rate: fn(&SiteCounts) -> (u64, u64)| {
            let [old, new] = [old, new]
                .map(rate)
                .map(|(part, total)| (total > 0).then(|| 100.0 * part as f64 / total as f64));
            Some((new? - old?).round() as i64)
        };
        Some(Self {
            site: row.site.to_string(),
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
}

/// List the change of each site's rates
///
/// Omits a site until it was measured on two days.
#[describe(tag = "risks", operation_id = "list_site_changes",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<SiteChange>)))]
async fn list(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let changes = view.rows::<SiteRates>().filter_map(SiteChange::of);
    request.answer(&view, changes, |one| one.site.clone().into_bytes(), |one| one.clone())
}
