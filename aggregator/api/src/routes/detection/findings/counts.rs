//! `GET /findings/counts`.

use wardmesh_model::choices::{FindingStatuses, Rules, Severities, Verdicts};
use wardmesh_model::detection::findings::FindingCounts;

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/findings/counts" => count_findings: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// Count findings by severity and site
#[describe(tag = "findings",
    params(
        ("filter" = Option<Vec<String>>, Query, description = "Terms such as `severity:>=high -rule:host-scan`; `/lists` has the fields."),
        ("tz" = Option<String>, Query, description = "IANA time zone of the times in `filter`. Defaults to UTC."),
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("device" = Option<Vec<String>>, Query, description = "Filter by device ID."),
        ("rule" = inline(Option<Vec<Rules>>), Query, description = "Filter by detection rule."),
        ("severity" = inline(Option<Vec<Severities>>), Query, description = "Filter by severity."),
        ("status" = inline(Option<Vec<FindingStatuses>>), Query, description = "Filter by triage status."),
        ("assignee" = Option<Vec<String>>, Query, description = "Filter by assignee, or `none`."),
        ("verdict" = inline(Option<Vec<Verdicts>>), Query, description = "Filter by verdict."),
        ("q" = Option<String>, Query, description = "Search the title, the hosts' names and addresses, and the notes."),
        ("nested" = Option<bool>, Query, description = "Leave out a finding whose campaign or incident passes the filters too."),
        ("since" = Option<String>, Query, description = "Only findings raised or last seen at or after this time."),
        ReadParameters),
    responses((status = 200, body = FindingCounts)))]
async fn count_findings(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let among = api.filtered_findings(&asked, &asked.parameters()).await?;
    api.read_findings(asked, move |state, asked| {
        let parameters = asked.parameters();
        let query = super::query(&parameters, among, parameters.time("since", state.at())?)?;
        let mut counts = FindingCounts::default();
        let (mut acknowledged, mut resolved) = (Vec::new(), Vec::new());
        for finding in state.select_findings(&query) {
            if let Some(handling) = state.handling(&finding) {
                acknowledged.push(handling.acknowledged_at.since(finding.raised_at).as_secs());
                resolved
                    .extend(handling.resolved_at.map(|at| at.since(finding.raised_at).as_secs()));
            }
            counts.total += 1;
            *counts.by_severity.entry(finding.severity.as_str().to_owned()).or_default() += 1;
            for site in &finding.sites {
                *counts.by_site.entry(site.as_str().to_owned()).or_default() += 1;
            }
        }
        [counts.median_seconds_to_acknowledge, counts.median_seconds_to_resolve] =
            [acknowledged, resolved].map(|mut all| {
                all.sort_unstable();
                all.get(all.len() / 2).copied()
            });
        Ok(fresh.one(state.applied(), counts))
    })
    .await
}
