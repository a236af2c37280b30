//! Behaviours that are marked as expected for a source and a target.

use wardmesh_common::id::FindingId;
use wardmesh_domain::state::detection::expectations::{Expectation, is_expectable};
use wardmesh_model::detection::settings::{ExpectationReason, ExpectedBehaviour};

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/detection/expected" => list_expected_behaviours: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/detection/expected/{id}/withdraw" => withdraw_expected_behaviour: JUDGE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/findings/{id}/expect" => expect_behaviour: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// Mark a finding's behaviour as expected
///
/// Resolves the finding. No rule asks about this source and these targets again. A high act is covered only if a high finding of its rule was marked.
#[describe(tag = "findings",
    params(("id" = String, Path, description = "Finding ID.")),
    request_body = ExpectationReason,
    responses((status = 204, description = "The behaviour is expected.")))]
async fn expect_behaviour(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<ExpectationReason>,
) -> Reply {
    let id: FindingId = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let finding =
        api.finding(&asked.principal, id).await?.ok_or_else(|| Problem::no_such("finding", id))?;
    reason(&body.reason, true)?;
    let ([site], true) = (finding.own_sites(), is_expectable(&finding.rule)) else {
        let refusal = Problem::new(
            &kinds::REFUSED,
            format!("A finding of the rule {} has no single source and target.", finding.rule),
        );
        return Err(refusal
            .hint("Mark each finding of an incident or campaign, and suppress other findings."));
    };
    commit(
        &api,
        &asked,
        &body.reason,
        Intent::ExpectBehaviour((site.clone(), id)),
        ("finding", id.to_string()),
    )
    .await
}

fn key(row: &&Expectation) -> Vec<u8> {
    [&row.number.to_be_bytes(), row.target.as_bytes()].concat()
}

/// List expected behaviours
#[describe(tag = "findings",
    params(("site" = Option<String>, Query, description = "Filter by site."), FullPageParameters, ReadParameters),
    responses((status = 200, body = List<ExpectedBehaviour>)))]
async fn list_expected_behaviours(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let site = parameters.read("site")?;
    let state = api.view(&request.asked);
    let mut rows: Vec<_> = state
        .rows::<Expectation>()
        .filter(|row| site.as_ref().is_none_or(|site| row.site == *site))
        .collect();
    rows.sort_by_cached_key(key);
    let name = |end: &str| {
        end.parse()
            .ok()
            .and_then(|id| state.summary(id))
            .map_or_else(|| end.to_owned(), |device| device.name)
    };
    request.answer(&state, rows.into_iter(), key, |row| ExpectedBehaviour {
        id: row.number,
        site: row.site.clone(),
        rule: row.rule.clone(),
        source: row.source.clone(),
        source_name: name(&row.source),
        target: row.target.clone(),
        target_name: name(&row.target),
        by: row.by.clone(),
        reason: row.reason.clone(),
        at: time(row.at),
    })
}

/// Withdraw an expected behaviour
#[describe(tag = "findings",
    params(("id" = u64, Path, description = "ID of the decision.")),
    request_body = ExpectationReason,
    responses((status = 204, description = "The behaviour is reported again.")))]
async fn withdraw_expected_behaviour(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<ExpectationReason>,
) -> Reply {
    let number: u64 = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let site = api
        .view(&asked)
        .rows::<Expectation>()
        .find(|row| row.number == number)
        .map(|row| row.site.clone());
    let site = site.ok_or_else(|| Problem::no_such("expected behaviour", number))?;
    commit(
        &api,
        &asked,
        &body.reason,
        Intent::WithdrawExpectation((site, number)),
        ("expected behaviour", id),
    )
    .await
}
