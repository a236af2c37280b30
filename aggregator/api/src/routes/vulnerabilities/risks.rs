//! `/risks`: devices and remedies, ranked by risk.

use wardmesh_model::vulnerabilities::risks::{RankedAction, RankedDevice};
use wardmesh_query::inventory::device_search::{Filter, Order, Position};
use wardmesh_vulnerabilities::exposures::Urgency;
use wardmesh_vulnerabilities::risk::{Kind, Remedy};

use crate::http::choices::ActionOrders;
use crate::http::coverage::coverage_view;
use crate::http::page::{Paging, Rows};
use crate::routes::inventory::devices::filter::FilterParameters;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::risks::view::{ranked_action, ranked_device, with_work};

mod rates;
mod trend;
mod view;
mod weights;

operations! {
    GET "/api/v1/risks" => list_risks: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/risks/actions" => list_risk_actions: SEE, Sites, Page, Seconds, List, Bearer;
    + rates, trend, weights
}

fn read(api: &Api, asked: &Asked, paging: &Paging) -> Result<Filter, Problem> {
    let parameters = asked.parameters();
    let mut filter = paging.device_filter(&parameters, &api.view(asked))?;
    filter.external =
        filter.external.or(crate::query::inventory::device_filter::external(&filter.terms));
    filter.with_unseen |= parameters.one("seen")?.is_none();
    filter.without_retired = true;
    Ok(filter)
}

/// Rank devices by risk
///
/// Highest score first. Includes CMMS equipment that was not seen on the network, unless it is retired.
#[describe(tag = "risks",
    params(FilterParameters, PageParameters, ReadParameters),
    responses((status = 200, body = List<RankedDevice>)))]
async fn list_risks(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let filter = read(&api, &asked, &paging)?;
    let after = paging.after(Position::from_bytes)?;
    let ranked = api.search(&asked, move |found| {
        let selection = found.index.select(&filter);
        let coverage = selection.coverage();
        let (ids, last) = selection.page(Order::RISK, after, paging.limit);
        let mut rows = Rows::default();
        found.show(&ids, |view, device, risk| {
            let absence = view.absence(&found.units, risk.assessed.equipment);
            rows.push(&ranked_device(device, absence, risk));
        });
        (rows, paging.page(last.map(Position::to_bytes), filter.seen_since, None), coverage)
    });
    let (rows, page, coverage) = ranked.await?;
    let view = api.view(&asked);
    fresh.list_of(
        &asked,
        rows,
        &page,
        &fresh.meta(&view).covering(coverage_view(&coverage, view.feed_warnings())),
    )
}

/// Rank remedies by the risk that they remove
#[describe(tag = "risks",
    params(("sort" = inline(Option<ActionOrders>), Query, description = "With `urgency`, the actions against flaws that are due `now` or `soon` come first."),
        ("findings" = Option<bool>, Query, description = "With `false`, leave out the actions that investigate findings."),
        FilterParameters, PageParameters, ReadParameters),
    responses((status = 200, body = List<RankedAction>)))]
async fn list_risk_actions(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let filter = read(&api, &asked, &paging)?;
    let is_by_urgency =
        asked.parameters().all_of("sort", &ActionOrders::words())?.contains(&"urgency");
    let has_findings = asked.parameters().read("findings")?.unwrap_or(true);
    let deadlines = api.view(&asked).deadlines()?;
    let ranked = api.search(&asked, move |found| {
        let selection = found.index.select(&filter);
        let mut actions = selection.actions();
        actions.retain(|(remedy, _)| has_findings || remedy.kind != Kind::Investigate);
        if is_by_urgency {
            actions.sort_by_key(|(_, action)| action.urgency.unwrap_or(Urgency::Routine));
        }
        let actions = (0_u64..).zip(actions);
        let taken = paging.take(
            actions,
            |(rank, _)| rank.to_be_bytes(),
            |(_, (remedy, action))| {
                (
                    ranked_action(remedy, action, &found.assessor.catalogue, deadlines),
                    Remedy::clone(remedy),
                )
            },
        );
        taken.map(|taken| {
            (taken.items, paging.page(taken.last, filter.seen_since, None), selection.coverage())
        })
    });
    let (rows, page, coverage) = ranked.await??;
    let view = api.view(&asked);
    let sites = Vec::from_iter(asked.parameters().all("site").filter_map(|id| id.parse().ok()));
    let rows =
        rows.into_iter().map(|(row, remedy)| with_work(row, &remedy, &view, &sites)).collect();
    Ok(fresh.list(
        &asked,
        rows,
        page,
        fresh.meta(&view).covering(coverage_view(&coverage, view.feed_warnings())),
    ))
}
