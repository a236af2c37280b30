//! `/flows`: traffic between devices and peers, totalled by hour or day.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use wardmesh_inventory::flows::{PAGE_TOTALS, Position, TOTALS_MAX, Total, Totals};
use wardmesh_model::inventory::flows::FlowView;
use wardmesh_store::EVENTS_PER_PAGE_MAX;
use wardmesh_store::rollups::{DAY, Grain, Query, floor};
use wardmesh_vulnerabilities::exposures::{Selection, Standing};

use self::view::Hosts;
use crate::http::choices::{Buckets, FlowOrders};
use crate::http::page::Paging;
use crate::http::traffic::without_data;
use crate::query::inventory::traffic::ArchivedFlows;
use crate::routes::detection::events::{key, read_key};
use crate::routes::inventory::flows::view::{flow_order, flow_view};
use crate::routes::prelude::*;

mod community_ids;
mod groups;
mod pairs;
pub(crate) mod view;

/// The time for which one page reads the archive.
const SCAN_MAX: Duration = Duration::from_secs(5);

/// In a span with traffic in more hours, the first and the last count in full.
const EXACT_HOURS_MAX: usize = 24;

/// Ends the key of a cursor into the rollups, which makes it longer than one into the archive.
const ROLLUP_CURSOR: u8 = b'r';

operations! {
    GET "/api/v1/flows" => list_flows: SEE, Sites, Scan, Seconds, List, Bearer;
    + groups, pairs
}

/// The devices that the filters select; `None` without such a filter.
pub(crate) async fn wanted(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
) -> Result<Option<Vec<DeviceId>>, Problem> {
    let named: Vec<DeviceId> = parameters.all_read("device")?;
    let mut devices: Vec<_> = named.into_iter().map(|id| api.view(asked).whole_of(id)).collect();
    if let Some(advisory) = parameters.one("advisory")? {
        let survey = api.survey(asked).await?;
        survey
            .catalogue()
            .find(advisory)
            .filter(|(_, one)| one.is_within(asked.principal.sites.as_deref()))
            .ok_or_else(|| {
                Problem::no_such("advisory", advisory.chars().take(80).collect::<String>())
            })?;
        let states = vec![Standing::Affected, Standing::Likely, Standing::Unknown];
        let selection =
            Selection { advisories: vec![advisory.to_owned()], states, ..Selection::default() };
        devices.extend(survey.select(&selection, None).map(|one| one.device));
    } else if devices.is_empty() {
        return Ok(None);
    }
    Ok(Some(devices))
}

/// Reads `site`, `since` and `until`. Relative times stay those of the first page.
pub(crate) fn span(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
    paging: &Paging,
) -> Result<Query, Problem> {
    let now = api.view(asked).at();
    let (since, until) = match &paging.cursor {
        Some(cursor) => (cursor.since, cursor.until),
        None => (parameters.time("since", now)?, parameters.time("until", now)?),
    };
    let sites = parameters.read("site")?.map(|site| vec![site]);
    Ok(Query { sites, since, until, ..Query::all(asked.principal.tenant.clone()) })
}

/// List traffic totals by hour or day
///
/// Groups flows by device, peer and service. A page holds up to 10,000 totals, whatever `limit` says.
/// If `meta.history_from` is present, the node has no complete rollups and read its event archive;
/// a group can then recur on later pages.
#[describe(tag = "events",
    params(
        ("device" = Option<Vec<String>>, Query, description = "Filter by device ID at either end \
            of the flow."),
        ("advisory" = Option<String>, Query, description = "Only devices that may be affected by \
            this advisory."),
        ("site" = Option<String>, Query, description = "Filter by site."),
        ("by" = inline(Option<Buckets>), Query,
            description = "Aggregation interval. Defaults to `day`."),
        ("sort" = inline(Option<FlowOrders>), Query,
            description = "Oldest first (`time`, the default) or largest first (`bytes`)."),
        ("since" = Option<String>, Query, description = "Start time: RFC 3339, or relative such \
            as `-7d`. Defaults to 24 hours before `until`. Long spans are widened to whole hours."),
        ("until" = Option<String>, Query, description = "Only events observed before this time."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<FlowView>)))]
async fn list_flows(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let is_hourly = parameters.all_of("by", &Buckets::words())?.first() == Some(&"hour");
    let by_size = parameters.all_of("sort", &FlowOrders::words())?.first() == Some(&"bytes");
    let mut query = span(&api, &asked, &parameters, &paging)?;
    query.grain = if is_hourly { Grain::Hour } else { Grain::Day };
    query.devices = wanted(&api, &asked, &parameters).await?;
    query.since = query.since.or(Some(query.until.unwrap_or(api.view(&asked).at()).minus(DAY)));
    let has_rollups = paging
        .cursor
        .as_ref()
        .map_or_else(|| api.has_complete_rollups(), |cursor| read_key(&cursor.key).is_none());
    let mut meta = fresh.meta(&api.view(&asked));
    (meta.since, meta.until) = (time_of(query.since), time_of(query.until));
    meta.without_data = without_data(&api.view(&asked), &query);
    let (totals, next) = if has_rollups {
        let (totals, last) = page(
            from_rollups(&api, &asked, query.clone(), by_size, paging.after(read_position)?)
                .await?,
        )?;
        (
            totals,
            last.map(|(order, hash)| {
                [&order.to_be_bytes()[..], &hash.to_be_bytes(), &[ROLLUP_CURSOR]].concat()
            }),
        )
    } else {
        let (began, mut totals) = (Instant::now(), Totals::new(query.grain.step(), by_size, None));
        let mut flows = ArchivedFlows::new(&api, &asked.principal, &query, paging.after(read_key)?);
        loop {
            let (next, history_from) = flows.read(|row| totals.add(row)).await?;
            meta.history_from = Some(history_from);
            if next.is_none()
                || began.elapsed() > SCAN_MAX
                || totals.len() + EVENTS_PER_PAGE_MAX > PAGE_TOTALS
            {
                break (page(totals)?.0, next.map(key));
            }
        }
    };
    let (page, principal) = (paging.page(next, query.since, query.until), asked.principal.clone());
    let ids = community_ids::find(&api, &principal, &totals).await;
    let views = aside(move || {
        let (wanted, mut hosts) =
            (query.devices.into_iter().flatten().collect(), Hosts::new(&api, &principal));
        let mut views: Vec<_> =
            totals.iter().zip(ids).map(|total| flow_view(total, &wanted, &mut hosts)).collect();
        if !by_size {
            views.sort_by(|one, other| flow_order(one).cmp(&flow_order(other)));
        }
        views
    });
    Ok(fresh.list(&asked, views.await?, page, meta))
}

fn page(totals: Totals) -> Result<(Vec<Total>, Option<Position>), Problem> {
    totals.page().ok_or_else(|| {
        Problem::parameter(
            "sort",
            format!("more than {TOTALS_MAX} totals match; narrow the query or sort by time"),
        )
    })
}

fn read_position(key: &[u8]) -> Option<Position> {
    let ([order, hash], [ROLLUP_CURSOR]) = key.as_chunks::<8>() else { return None };
    Some((u64::from_be_bytes(*order), u64::from_be_bytes(*hash)))
}

async fn from_rollups(
    api: &Api,
    asked: &Asked,
    mut query: Query,
    by_size: bool,
    after: Option<Position>,
) -> Result<Totals, Problem> {
    let (principal, mut totals) =
        (&asked.principal, Totals::new(query.grain.step(), by_size, after));
    let extent = Query { changed_after: u64::MAX, devices: Some(Vec::new()), ..query.clone() };
    let ((), extent) = api.fold_traffic(principal, extent, (), |(), _, _| {}).await?;
    let hours: BTreeSet<_> = extent.hours.into_values().flatten().collect();
    if hours.len() <= EXACT_HOURS_MAX {
        api.split_off_partial_hours(principal, &mut query)
            .await?
            .iter()
            .for_each(|row| totals.add(row));
    }
    if by_size || query.devices.is_some() || hours.len() <= EXACT_HOURS_MAX {
        return Ok(api
            .fold_traffic(principal, query, totals, |totals, row, _| totals.add(row))
            .await?
            .0);
    }
    // The whole fleet is read a day at a time, until the page is full.
    let start = after.map(|(time, _)| Timestamp::from_nanos(time));
    let days: BTreeSet<_> =
        hours.range(start.unwrap_or_default()..).map(|hour| floor(*hour, DAY)).collect();
    for day in days {
        let (since, until) = (
            query.since.max(start).max(Some(day)),
            query.until.into_iter().chain([day.plus(DAY)]).min(),
        );
        (totals, _) = api
            .fold_traffic(
                principal,
                Query { since, until, ..query.clone() },
                totals,
                |totals, row, _| totals.add(row),
            )
            .await?;
        if totals.is_full() {
            break;
        }
    }
    Ok(totals)
}
