//! `/advisories`: vulnerability advisories from vendors and agencies.

use wardmesh_domain::state::vulnerabilities::advisories::Notice;
use wardmesh_model::vulnerabilities::advisories::{AdvisoryDetail, AdvisoryRow, VersionView};
use wardmesh_vulnerabilities::exposures::{Advised, InstalledCount, Selection};

use super::exposures::{counts, coverage};
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::advisories::details::{
    advised_at, advised_view, advisory_publication,
};

pub(crate) mod details;
mod import;
mod letters;
mod records;

operations! {
    GET "/api/v1/advisories" => list_advisories: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/advisories/{id}" => get_advisory: SEE, Sites, Page, Seconds, Never, Bearer;
    + import, letters, records
}

fn version_view(
    (InstalledCount { name, version, standing }, devices): (InstalledCount, u32),
) -> VersionView {
    VersionView { name, version, state: standing, devices }
}

fn advisory_row(advised: &Advised) -> AdvisoryRow {
    let Notice { id, title, cves, .. } = &advised.notice;
    AdvisoryRow {
        id: id.clone(),
        title: title.clone(),
        known_exploited: advised.exploited.clone(),
        cves: cves.clone(),
        products: advised.count_products(),
        imported_at: time(advised.since.0),
        publication: advisory_publication(advised),
    }
}

/// List advisories
///
/// Sorted by ID.
#[describe(tag = "advisories",
    params(("q" = Option<String>, Query, description = "Search IDs, CVEs, titles and products."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<AdvisoryRow>)))]
async fn list_advisories(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let query = parameters.one("q")?.unwrap_or_default();
    let catalogue = api.catalogue(&asked).await?;
    let taken = paging.take(
        catalogue.search(query).filter(|one| one.is_within(asked.principal.sites.as_deref())),
        |one| one.notice.id.clone().into_bytes(),
        |one| advisory_row(one),
    )?;
    let page = paging.page(taken.last, None, None);
    Ok(fresh.list(&asked, taken.items, page, fresh.meta(&api.view(&asked))))
}

/// Get an advisory
///
/// Includes affected products and counts of matching devices by site and version.
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "Advisory ID or CVE."), ReadParameters),
    responses((status = 200, body = AdvisoryDetail)))]
async fn get_advisory(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let catalogue = &survey.catalogue;
    let selected = catalogue.select_within(&id, asked.principal.sites.as_deref());
    // Of several advisories with a CVE, one that matches devices is shown.
    let exact = selected.iter().find(|(_, one)| one.notice.id == id);
    let found = exact
        .or_else(|| selected.iter().min_by_key(|(at, _)| survey.tally(*at).versions.is_empty()))
        .copied();
    let selection = Selection { advisories: vec![id.clone()], ..Selection::default() };
    let coverage = coverage(&api, &asked.principal, &survey, &selection);
    let (at, advised) = found.ok_or_else(|| {
        let problem = Problem::no_such("advisory", format!("{id:.80}"));
        match coverage.notes.first().filter(|_| api.view(&asked).was_filtered_out(&id)) {
            Some(note) => problem.hint(format!("{note}.")),
            None => problem,
        }
    })?;
    let tally = survey.tally(at);
    let view = AdvisoryDetail {
        row: advisory_row(advised),
        summary: advised.summary().map(str::to_owned),
        withdrawn: advised.is_withdrawn(),
        vulnerabilities: details::vulnerabilities(advised),
        coverage,
        affected: (0..advised.count_products()).filter_map(|at| advised_at(advised, at)).collect(),
        unaffected: advised
            .details
            .unaffected
            .iter()
            .map(|(one, more)| advised_view(advised, (one, more)))
            .collect(),
        scores: details::scores(advised),
        remediations: details::remediations(advised),
        see_also: selected
            .into_iter()
            .filter(|(other, _)| *other != at)
            .map(|(_, one)| one.notice.id.clone())
            .collect(),
        likelihood: advised.likelihood,
        sites: counts(&tally),
        installed: tally.versions.into_iter().map(version_view).collect(),
    };
    Ok(fresh.one(api.view(&asked).applied(), view))
}
