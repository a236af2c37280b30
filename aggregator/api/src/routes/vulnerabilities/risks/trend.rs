//! `/risks/trend`: recorded days, followed by the present.

use std::collections::BTreeMap;

use wardmesh_domain::state::resources::risk_history::{DAYS_MAX, RiskHistory, RiskTally, day};
use wardmesh_model::vulnerabilities::risks::RiskDay;
use wardmesh_query::inventory::device_search::Filter;
use wardmesh_vulnerabilities::risk::{LEVELS, tally};

use crate::routes::prelude::*;

const DAYS_DEFAULT: u64 = 30;

operations! {
    GET "/api/v1/risks/trend" => list_risk_trend: SEE, Sites, Page, Seconds, List, Bearer;
}

fn risk_day((at, tally): &(Timestamp, RiskTally), today: u64) -> RiskDay {
    let names = LEVELS.iter().map(|(name, _)| name.to_string());
    RiskDay {
        date: format!("{:.10}", time(*at)),
        measured_at: (day(*at) < today).then(|| time(*at)),
        devices: tally::devices(tally),
        mean_score: tally::mean(tally),
        max_score: tally.max_score,
        levels: names.zip(tally.levels.iter().copied()).collect(),
    }
}

/// List the daily risk trend
///
/// Oldest first. Days without a measurement are omitted. For a choice of sites, a device counts at each of them.
#[describe(tag = "risks",
    params(("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("days" = Option<u64>, Query, description = "Length of the period that ends today, from 1 to 400 (default 30)."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<RiskDay>)))]
async fn list_risk_trend(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let period = parameters.read("days")?.unwrap_or(DAYS_DEFAULT);
    if !(1..=DAYS_MAX).contains(&period) {
        return Err(Problem::parameter("days", format!("must be from 1 to {DAYS_MAX}")));
    }
    let named = Some(parameters.all_read::<SiteId>("site")?).filter(|sites| !sites.is_empty());
    let sites = named.or_else(|| request.asked.principal.sites.clone());

    let (filter, chosen) = (Filter { external: Some(false), ..Filter::default() }, sites.clone());
    let present = api
        .search(&request.asked, move |found| found.index.select(&filter).risk(chosen.as_deref()));
    let present = present.await?;

    let view = api.view(&request.asked);
    let (today, mut days) = (day(view.at()), recorded(&view, sites.as_deref()));
    days.insert(today, (view.at(), present));
    let shown = days
        .range(today.saturating_sub(period - 1)..)
        .filter(|(_, one)| tally::devices(&one.1) > 0);
    request.answer(&view, shown, |(day, _)| day.to_be_bytes(), |(_, one)| risk_day(one, today))
}

/// The sum of some sites' histories, or the history of the tenant, by day.
fn recorded(view: &View<'_>, sites: Option<&[SiteId]>) -> BTreeMap<u64, (Timestamp, RiskTally)> {
    let chosen = view.rows::<RiskHistory>().filter(|row| match &row.site {
        Some(site) => sites.is_some_and(|sites| sites.contains(site)),
        None => sites.is_none(),
    });
    let mut days = BTreeMap::new();
    for (at, tally) in chosen.flat_map(|row| &row.days) {
        let (_, total) = days.entry(day(*at)).or_insert_with(|| (*at, RiskTally::default()));
        tally::merge(total, tally);
    }
    days
}
