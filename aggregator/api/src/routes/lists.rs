//! `/lists`: any kind of row, with one language for filters, columns, order and groups.

use futures::future::BoxFuture;
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_model::envelope::Meta;
use wardmesh_model::lists::{ListKind, ListPage};
use wardmesh_query::lists::answer::list_field;
use wardmesh_query::lists::language::Type;
use wardmesh_vulnerabilities::exposures::Selection;

use crate::http::openapi::IntoParams;
use crate::query::lists::{ListQuery, Want, common_fields, schema};
use crate::query::propose::label;
use crate::query::{Error, ErrorKind};
use crate::routes::detection::findings::view::finding_view_for;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/lists" => list_lists: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/devices" => query_devices: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/findings" => query_findings: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/connections" => query_connections: SEE, Sites, Scan, Seconds, List, Bearer;
    GET "/api/v1/lists/exposures" => query_exposures: SEE, Sites, Scan, Seconds, List, Bearer;
    GET "/api/v1/lists/work-units" => query_work_units: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/people" => query_people: AUDIT, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/detection-rules" => query_detection_rules: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/lists/policy-rules" => query_policy_rules: SEE, Sites, Scan, Seconds, List, Bearer;
}

/// The parts that a row's finding names in `linked`.
const LINKED_MAX: usize = 64;

/// List the kinds of rows with their fields
#[describe(tag = "lists", params(PageParameters, ReadParameters), responses((status = 200, body = List<ListKind>)))]
async fn list_lists(api: Api, request: ListRequest) -> Reply {
    let all = (0_u8..).zip(Listing::ALL.iter().copied().filter_map(schema));
    request.answer(
        &api.view(&request.asked),
        all,
        |(at, _)| [*at],
        |(_, one)| ListKind {
            name: one.name.to_owned(),
            filter: one.filter.to_owned(),
            sort: one.sort.to_owned(),
            columns: one.columns.to_owned(),
            common: common_fields(one).iter().map(ToString::to_string).collect(),
            fields: one
                .fields
                .iter()
                .flat_map(|field| one.path(field.name))
                .map(|path| list_field(&path))
                .collect(),
        },
    )
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `ListQuery::read` takes")]
struct ListParameters {
    /// Terms such as `class:infusion-pump -site:harbour seen:>3d`, or `*` for every row.
    filter: Option<Vec<String>>,
    /// Up to two fields, separated by a comma. A leading `-` descends.
    sort: Option<String>,
    /// Up to two fields to group by. A row with several values is in each of their groups.
    group: Option<String>,
    /// Fields, separated by commas. The one that names a row is always first.
    columns: Option<String>,
    /// Further fields for each row, which are no columns.
    with: Option<String>,
    /// Limit the list to one site.
    site: Option<String>,
    /// IANA time zone of the filter and of the cells. Defaults to UTC.
    tz: Option<String>,
    /// The query string of a saved view or of a console address. The other parameters override its own.
    query: Option<String>,
    /// Return the terms that complete this text, instead of rows.
    suggest: Option<String>,
}

/// Filter, sort and group devices
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_devices(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::Devices).await
}

/// Filter, sort and group findings
#[describe(tag = "lists",
    params(ListParameters, ("nested" = Option<bool>, Query, description = "Add each finding's record. Without `group`, also leave out the parts of a selected campaign or incident."),
        PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_findings(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::Findings).await
}

/// Filter, sort and group connections
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_connections(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::Connections).await
}

/// Filter, sort and group exposures
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_exposures(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::Exposures).await
}

/// Filter, sort and group the devices of work items
#[describe(tag = "lists",
    params(ListParameters, ("nested" = Option<bool>, Query, description = "List one row for each work item."),
        PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_work_units(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::WorkUnits).await
}

/// Filter, sort and group people
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_people(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::People).await
}

/// Filter, sort and group detection rules
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_detection_rules(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::DetectionRules).await
}

/// Filter, sort and group policy rules
#[describe(tag = "lists",
    params(ListParameters, PageParameters, ReadParameters), responses((status = 200, body = ListPage)))]
async fn query_policy_rules(api: Api, request: ListRequest) -> Reply {
    answer(api, request, Listing::PolicyRules).await
}

fn answer(api: Api, request: ListRequest, listing: Listing) -> BoxFuture<'static, Reply> {
    Box::pin(async move {
        let ListRequest { asked, paging, fresh } = request;
        let parameters = asked.parameters();
        let cursor = paging.cursor.as_ref();
        // A span such as `3d` means the same on every page.
        let now = cursor.and_then(|one| one.since).unwrap_or_else(|| api.view(&asked).at());
        let want = match parameters.one("suggest")? {
            Some(typed) => Want::Suggestions(label(
                "suggest",
                Some(typed.trim()).filter(|text| !text.is_empty()),
            )?),
            None => Want::Page {
                after: cursor.map(|one| one.key.clone()).unwrap_or_default(),
                limit: paging.limit,
            },
        };
        let query = ListQuery::read(&api.view(&asked), listing, &parameters, now, want)
            .map_err(within_query)?;
        let mut meta = fresh.meta(&api.view(&asked));
        if listing == Listing::Exposures {
            meta = with_coverage(&api, &asked, &query, meta).await?;
        }
        let named = Vec::from_iter(
            query.terms.iter().flat_map(|term| term.named(Type::Device)).flat_map(str::parse),
        );
        let listed = api.list(&asked, query).await?;
        meta.without_data = listed.without_data;
        let mut list =
            List { data: listed.rows, page: paging.page(listed.last, Some(now), None), meta };
        let wrap =
            |List { data, page, meta }| ListPage { data, summary: listed.summary, page, meta };
        if parameters.read("nested")? != Some(true) {
            return Ok(fresh.list_with(&asked, list, wrap));
        }
        api.read_findings(asked, move |state, asked| {
            for row in &mut list.data {
                let finding = row.id.parse().ok().and_then(|id| state.finding(id));
                row.finding = finding.and_then(|(one, _)| {
                    serde_json::to_value(finding_view_for(state, &one, &named, LINKED_MAX)).ok()
                });
            }
            Ok(fresh.list_with(asked, list, wrap))
        })
        .await
    })
}

/// The route has checked its own parameters, so an unknown one stands in the value of `query`.
fn within_query(error: Error) -> Error {
    match error.kind {
        ErrorKind::UnknownParameter => {
            Error::parameter("query", error.detail.trim_end_matches('.'))
        }
        _ => error,
    }
}

/// An empty list of exposures clears only the devices that were checked.
async fn with_coverage(
    api: &Api,
    asked: &Asked,
    query: &ListQuery,
    meta: Meta,
) -> Result<Meta, Problem> {
    let asking =
        query.terms.iter().filter(|term| term.asks_for("advisory") || term.asks_for("cve"));
    let advisories = asking.flat_map(|term| term.named(Type::Text)).map(str::to_owned).collect();
    let selection =
        Selection { advisories, sites: Vec::from_iter(query.site.clone()), ..Selection::default() };
    let survey = api.survey(asked).await?;
    let api = api.clone();
    let principal = asked.principal.clone();
    Ok(aside(move || {
        meta.covering(super::vulnerabilities::exposures::coverage(
            &api, &principal, &survey, &selection,
        ))
    })
    .await?)
}
