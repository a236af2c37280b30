//! `/findings`: findings, newest first.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hasher};

use axum::http::HeaderMap;
use wardmesh_common::id::FindingId;
use wardmesh_common::map::HashKey;
use wardmesh_model::choices::{FindingStatuses, Rules, Severities, Verdicts};
use wardmesh_model::detection::findings::FindingView;

use crate::http::choices::FindingOrders;
use crate::http::conditional::Tag;
use crate::http::page::take;
use crate::query::lists::FindingQuery;
use crate::query::view::Pinned;
use crate::routes::detection::findings::packets::finding_packets;
use crate::routes::detection::findings::view::{finding_view, finding_view_for, with_packets};
use crate::routes::prelude::*;

mod change;
mod counts;
mod devices;
mod packets;
mod triage;
pub(crate) mod view;

operations! {
    GET "/api/v1/findings" => list_findings: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/findings/{id}" => get_finding: SEE, Sites, Page, Seconds, Never, Bearer;
    + change, counts, devices, triage
}

/// Reads the released parameters. `among` has the findings that passed `filter`.
fn query(
    parameters: &Parameters<'_>,
    among: Option<BTreeSet<FindingId>>,
    since: Option<Timestamp>,
) -> Result<FindingQuery, Problem> {
    parameters.all_of("sort", &FindingOrders::words())?;
    let assignees = parameters.all("assignee");
    let assignees =
        Vec::from_iter(assignees.map(|name| if name == "none" { "" } else { name.trim() }));
    let mut query = FindingQuery::default();
    query.one_of("site", &parameters.all_read::<SiteId>("site")?);
    query.one_of("rule", &parameters.all_of("rule", &Rules::words())?);
    query.one_of("severity", &parameters.all_of("severity", &Severities::words())?);
    query.one_of("status", &parameters.all_of("status", &FindingStatuses::words())?);
    query.one_of("assignee", &assignees);
    query.one_of("verdict", &parameters.all_of("verdict", &Verdicts::words())?);
    if let Some(since) = since {
        query.active_since(since);
    }
    query.one_of("device", &parameters.all_read::<DeviceId>("device")?);
    if let Some(text) = parameters.one("q")?.map(str::trim).filter(|text| !text.is_empty()) {
        query.containing(text);
    }
    query.among = among;
    query.by_severity = parameters.one("sort")? == Some("severity");
    query.nested = parameters.read("nested")?.unwrap_or(false);
    Ok(query)
}

/// List findings
///
/// A site-scoped caller gets its own part of a finding that spans further sites.
#[describe(tag = "findings",
    params(
        ("filter" = Option<Vec<String>>, Query, description = "Terms such as `severity:>=high -rule:host-scan`; `/lists` has the fields."),
        ("tz" = Option<String>, Query, description = "IANA time zone of the times in `filter`. Defaults to UTC."),
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("device" = Option<Vec<String>>, Query, description = "Filter by the ID of a device that is affected or was reached."),
        ("rule" = inline(Option<Vec<Rules>>), Query,
            description = "Filter by detection rule."),
        ("severity" = inline(Option<Vec<Severities>>), Query,
            description = "Filter by severity."),
        ("status" = inline(Option<Vec<FindingStatuses>>), Query,
            description = "Filter by triage status."),
        ("assignee" = Option<Vec<String>>, Query, description = "Filter by assignee, or `none`."),
        ("verdict" = inline(Option<Vec<Verdicts>>), Query, description = "Filter by verdict."),
        ("q" = Option<String>, Query, description = "Search the title, the hosts' names and addresses, and the notes."),
        ("nested" = Option<bool>, Query, description = "Leave out a finding whose campaign or incident passes the filters too."),
        ("since" = Option<String>, Query, description = "Only findings raised or last seen at or \
            after this time: RFC 3339, or relative such as `-24h`."),
        ("sort" = inline(Option<FindingOrders>), Query,
            description = "Newest first, or most severe first."),
        ("max_linked" = Option<usize>, Query, description = "Name at most this many findings in `linked`, which is long for a large campaign. Defaults to all."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<FindingView>)))]
async fn list_findings(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let among = api.filtered_findings(&asked, &asked.parameters()).await?;
    api.read_findings(asked, move |state, asked| {
        let parameters = asked.parameters();
        let since = parameters.time("since", state.at())?;
        let since = paging.cursor.as_ref().map_or(since, |cursor| cursor.since);
        let query = query(&parameters, among, since)?;
        let devices = parameters.all_read("device")?;
        let length = size_of::<FindingId>() + usize::from(query.by_severity);
        let before = paging.after(|key| (key.len() == length).then(|| key.to_vec()))?;
        let linked_max = parameters.read("max_linked")?.unwrap_or(usize::MAX);
        let rows = state.select_findings(&query);
        let taken = take(
            rows.skip_while(|finding| {
                before.as_ref().is_some_and(|key| query.key(finding) >= *key)
            }),
            (paging.limit, usize::MAX),
            |finding| query.key(finding),
            |_| true,
            |finding| finding_view_for(state, finding, &devices, linked_max),
        );
        let page = paging.page(taken.last, since, None);
        Ok(fresh.list(asked, taken.items, page, fresh.meta(state)))
    })
    .await
}

/// Get a finding
///
/// The `ETag` header identifies the version, for use in `If-Match`.
#[describe(tag = "findings",
    params(("id" = String, Path, description = "Finding ID."), ReadParameters,
        ("If-None-Match" = Option<String>, Header, description = "ETag of a cached copy.")),
    responses((status = 200, body = FindingView, headers(("ETag" = String,
            description = "Resource version: `\"<revision>-<hash>\"`."))),
        (status = 304, description = "The cached copy is current.")))]
async fn get_finding(api: Api, Path(id): Path<String>, headers: HeaderMap, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let id = read_id(&id)?;
    let finding = api.finding(&asked.principal, id).await?;
    let packets =
        finding_packets(&api, &asked, &finding.ok_or_else(|| Problem::no_such("finding", id))?)
            .await;
    api.read_findings(asked, move |state, _| {
        let (view, tag) = find(state, id)?;
        Ok(tag.on(fresh.one(state.applied(), with_packets(view, packets)), &headers))
    })
    .await
}

fn read_id(id: &str) -> Result<FindingId, Problem> {
    id.parse().map_err(|cause| Problem::parameter("id", cause))
}

fn find(state: &Pinned<'_>, id: FindingId) -> Result<(FindingView, Tag), Problem> {
    let (finding, hash) = state.finding(id).ok_or_else(|| Problem::no_such("finding", id))?;
    let view = finding_view(state, &finding, usize::MAX);
    // Names and reached devices change without the finding's row.
    let mut hasher = HashKey([0; 16]).build_hasher();
    hasher.write(&serde_json::to_vec(&view).unwrap_or_default());
    Ok((view, Tag { revision: finding.revision, hash: hash ^ hasher.finish() }))
}
