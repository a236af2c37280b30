//! `GET /exposures/matrix`: each advisory with its matching devices at each site.

use std::borrow::Cow;

use wardmesh_domain::documents::Deadlines;
use wardmesh_model::vulnerabilities::exposures::{GroupView, MatrixRow, SiteCounts};
use wardmesh_vulnerabilities::exposures::{Counts, Lead, Selection, Standing, Survey, Tally};

use crate::http::choices::Groupings;
use crate::query::format::{cvss, severity};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/exposures/matrix" => get_exposure_matrix: SEE, Sites, Page, Seconds, List, Bearer;
}

/// The devices of a tally, by site and status.
pub(in crate::routes) fn counts(tally: &Tally) -> SiteCounts {
    let named = |counts: &Counts| {
        let all = Standing::ALL.iter().zip(counts).filter(|(_, count)| **count > 0);
        all.map(|(standing, count)| (standing.as_str().to_owned(), *count)).collect()
    };
    let sites = tally.sites.iter().map(|(site, counts)| (site.to_string(), named(counts)));
    sites
        .chain(tally.without_site.iter().map(|counts| ("(no site)".to_owned(), named(counts))))
        .collect()
}

fn row(survey: &Survey, lead: &Lead, deadlines: Deadlines) -> Option<MatrixRow> {
    let known = survey.catalogue().advisory(lead.advisory as usize)?;
    let tally = lead
        .folded
        .as_ref()
        .map_or_else(|| survey.tally(lead.advisory), |part| survey.tally_software(part));
    let highest = known.details.scores.iter().map(|score| score.base).max();
    Some(MatrixRow {
        advisory: known.notice.id.clone(),
        title: known.notice.title.clone(),
        known_exploited: known.exploited.clone(),
        score: lead.rank.score(),
        urgency: lead.urgency,
        act_within_days: lead.urgency.map(|urgency| urgency.days(deadlines)),
        sites: counts(&tally),
        cvss: highest.map(cvss),
        severity: highest.map(severity),
        devices: lead.devices,
        group: lead.folded.as_ref().map(|part| {
            let (cves, known_exploited) = part.counts();
            GroupView { software: part.label(), cves, known_exploited }
        }),
    })
}

/// Count exposures by advisory and site
///
/// Lists advisories that match at least one device, by descending priority, then severity, then
/// number of devices.
#[describe(tag = "advisories", operation_id = "matrix",
    params(("group" = inline(Option<Groupings>), Query, description = "One row for each software with five or more CVEs."),
        ("software" = Option<Vec<String>>, Query, description = "Only the advisories of a software, with or without its version."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<MatrixRow>)))]
async fn get_exposure_matrix(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let selection = super::selection(&api, &asked, &parameters).await?;
    let after = paging.after(|key| Some(str::from_utf8(key).ok()?.to_owned()))?;
    let survey = api.survey(&asked).await?;
    let meta = fresh.meta(&api.view(&asked));
    let deadlines = api.view(&asked).deadlines()?;
    let (principal, limit) = (asked.principal.clone(), paging.limit);
    let page = aside(move || {
        let all = match selection.software.is_empty() {
            true => Cow::Borrowed(survey.leads(selection.is_folded)),
            false => Cow::Owned(survey.leads_of(&selection)),
        };
        let id = |one: &Lead| match &one.folded {
            Some(part) => format!("{:.200}", part.label()),
            None => survey
                .catalogue()
                .advisory(one.advisory as usize)
                .map(|known| known.notice.id.clone())
                .unwrap_or_default(),
        };
        // What has moved in the ranking since may come twice.
        let from = after
            .and_then(|after| all.iter().position(|one| id(one) == after))
            .map_or(0, |place| place + 1);
        let page = all.get(from..).unwrap_or_default();
        let (page, rest) = page.split_at(page.len().min(limit));
        let last = page.last().filter(|_| !rest.is_empty()).map(|one| id(one).into_bytes());
        let rows: Vec<_> = page.iter().filter_map(|one| row(&survey, one, deadlines)).collect();
        (rows, last, super::coverage(&api, &principal, &survey, &Selection::default()))
    });
    let (rows, last, coverage) = page.await?;
    Ok(fresh.list(&asked, rows, paging.page(last, None, None), meta.covering(coverage)))
}
