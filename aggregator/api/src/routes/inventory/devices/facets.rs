//! `GET /devices/facets`: several independent counts in one pass over the search index.

use wardmesh_model::inventory::devices::facets::{DeviceFacet, DeviceFacetValue, DeviceFacets};
use wardmesh_query::inventory::device_search::{Attribute, Breakdown};
use wardmesh_store::rollups::DAY;

use crate::http::choices::DeviceAttributes;
use crate::routes::inventory::devices::filter::FilterParameters;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/facets" => get_device_facets: SEE, Sites, Page, Seconds, List, Bearer;
}

fn device_facets(breakdown: Breakdown<'_>, names: &[&str], limit: usize) -> DeviceFacets {
    let Breakdown { total, new, end_of_life, facets } = breakdown;
    let facets = names.iter().zip(facets).map(|(name, all)| {
        let values = all.iter().take(limit).map(|(value, tally)| DeviceFacetValue {
            value: (!value.is_empty()).then(|| (*value).to_owned()),
            count: tally.count,
            max_risk: tally.max_score,
        });
        let facet = DeviceFacet { values: values.collect(), more: all.len().saturating_sub(limit) };
        ((*name).to_owned(), facet)
    });
    DeviceFacets { total, new, end_of_life, facets: facets.collect() }
}

/// Count devices under each of several attributes
///
/// An attribute's counts ignore the filter on that attribute.
#[describe(tag = "devices",
    params(("facet" = inline(Option<Vec<DeviceAttributes>>), Query, description = "Attributes to count by."),
        ("limit" = Option<u32>, Query, description = "Values for each attribute, from 1 to 1,000 (default 100)."),
        FilterParameters, ReadParameters),
    responses((status = 200, body = DeviceFacets)))]
async fn get_device_facets(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let wanted = parameters.all_of("facet", &DeviceAttributes::words())?;
    let (by, names): (Vec<_>, Vec<_>) =
        Attribute::parameters().filter(|one| wanted.contains(&one.1)).unzip();
    let now = api.view(&asked).at();
    let mut filter = paging.device_filter(&parameters, &api.view(&asked))?;
    filter.external =
        filter.external.or(crate::query::inventory::device_filter::external(&filter.terms));
    let counting = api.search(&asked, move |found| {
        device_facets(found.index.breakdown(&filter, &by, now.minus(DAY)), &names, paging.limit)
    });
    let body = counting.await?;
    Ok(fresh.one(api.view(&asked).applied(), body))
}
