//! `GET /devices` and `GET /devices/counts`.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_model::inventory::device_row::DeviceRow;
use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_query::inventory::device_row::{device_row_of, write_device_row};
use wardmesh_query::inventory::device_search::{Attribute, Order, Position};
use wardmesh_query::inventory::units::service::service_state_of;
use wardmesh_vulnerabilities::risk::Risk;

use crate::http::choices::{DeviceAttributes, Expansions};
use crate::http::page::Rows;
use crate::query::inventory::device_row::ROW_LENGTH_MAX;
use crate::query::inventory::device_row::risk::risk_view;
use crate::query::inventory::device_row::sharing::address_sharing;
use crate::query::inventory::scoped_search::{Found, PageQuery};
use crate::routes::inventory::devices::filter::FilterParameters;
use crate::routes::inventory::devices::view::device_detail;
use crate::routes::prelude::*;

/// Attributes of one count. Those with several values multiply.
const GROUPS_MAX: usize = 4;

operations! {
    GET "/api/v1/devices" => list_devices: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/devices/counts" => count_devices: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List and search devices
///
/// Values of a repeated filter combine with OR, different filters with AND.
#[describe(tag = "devices",
    params(FilterParameters,
        ("sort" = Option<String>, Query, description = "A filter's name, `first_seen` or `last_seen`, \
            with an optional `:asc`, `:desc` or leading `-`. Only `risk` descends by default. \
            Without it, devices are in discovery order."),
        ("expand" = inline(Option<Expansions>), Query,
            description = "Return each device as `GET /devices/{id}` does."),
        ("at" = Option<String>, Query,
            description = "Return the inventory as of this time, as far as history is retained. \
                Risk uses today's advisories and findings."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<DeviceRow>)))]
async fn list_devices(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let (after, limit) = (paging.after(Position::from_bytes)?, paging.limit);
    let is_detailed = !parameters.all_of("expand", &Expansions::words())?.is_empty();
    let order: Order = parameters.read("sort")?.unwrap_or_default();
    let now = api.view(&asked).at();
    let filter = paging.device_filter(&parameters, &api.view(&asked))?;
    let at = parameters.time("at", now)?;
    let (since, mut rows) = (filter.seen_since, Rows::with_room(limit * 2 * ROW_LENGTH_MAX));
    let write =
        move |rows: &mut Rows, view: &View<'_>, units: &Units, device: &Device, risk: &Risk<'_>| {
            match is_detailed {
                true => rows.push(&device_detail(view, units, device, risk)),
                false => {
                    let equipment = risk.assessed.equipment;
                    let around = view.surroundings_of(device, equipment.unseen());
                    let service = service_state_of(view.absence(units, equipment));
                    let mut row = device_row_of(
                        device,
                        equipment.unseen(),
                        service,
                        view.network_of(device),
                        &around,
                        risk_view(risk),
                    );
                    row.sharing = address_sharing(view, device);
                    rows.push_by(|text| write_device_row(&row, text));
                }
            }
        };
    let read = move |found: &Found<'_>, page: &PageQuery| {
        let (ids, last) = page.run(&found.index);
        found.show(&ids, |view, device, risk| write(&mut rows, view, &found.units, device, risk));
        (rows, last.map(Position::to_bytes))
    };
    let (page, meta) = (PageQuery { filter, order, after, limit }, fresh.meta(&api.view(&asked)));
    let (rows, last) = match at {
        Some(at) => api.search_past(&asked, (at, page), read).await?,
        None => api.search(&asked, move |found| read(found, &page)).await?,
    };
    fresh.list_of(&asked, rows, &paging.page(last, since, None), &meta)
}

/// Count devices by their attributes
///
/// Largest group first. A device with several sites, addresses or VLANs counts under each.
#[describe(tag = "devices",
    params(("by" = inline(Option<Vec<DeviceAttributes>>), Query,
            description = "Up to four attributes to group by. Without any, one row has the total."),
        FilterParameters, PageParameters, ReadParameters),
    responses((status = 200, body = List<DeviceCount>)))]
async fn count_devices(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let names = parameters.all_of("by", &DeviceAttributes::words())?;
    let (by, names): (Vec<_>, Vec<_>) =
        Attribute::parameters().filter(|one| names.contains(&one.1)).unzip();
    if by.len() > GROUPS_MAX {
        return Err(Problem::parameter("by", format!("takes at most {GROUPS_MAX} attributes")));
    }
    let mut filter = paging.device_filter(&parameters, &api.view(&asked))?;
    filter.external =
        filter.external.or(crate::query::inventory::device_filter::external(&filter.terms));
    let counted = api.search(&asked, move |found| {
        let selection = found.index.select(&filter);
        let overlaps = selection.overlaps(&by);
        let groups = (0_u64..).zip(selection.counts(&by));
        let taken = paging.take(
            groups,
            |(rank, _)| rank.to_be_bytes(),
            |(_, (values, tally))| {
                let listed_twice = overlaps.get(values).copied().filter(|count| *count > 0);
                let values =
                    values.iter().map(|value| (!value.is_empty()).then(|| (*value).to_owned()));
                let values = names.iter().map(|name| (*name).to_owned()).zip(values).collect();
                DeviceCount { values, count: tally.count, listed_twice, max_risk: tally.max_score }
            },
        );
        taken.map(|taken| (taken.items, paging.page(taken.last, filter.seen_since, None)))
    });
    let (rows, page) = counted.await??;
    Ok(fresh.list(&asked, rows, page, fresh.meta(&api.view(&asked))))
}
