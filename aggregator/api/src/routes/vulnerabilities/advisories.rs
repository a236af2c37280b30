//! `/advisories`: vulnerability advisories from vendors and agencies.

use wardmesh_domain::state::vulnerabilities::advisories::Notice;
use wardmesh_vulnerabilities::exposures::{Advised, InstalledCount, Selection};

use super::exposures::{SiteCounts, counts, coverage};
use crate::http::coverage::CoverageView;
use crate::routes::prelude::*;

mod details;
mod import;
mod letters;
mod records;

pub(super) use details::AdvisedView;
use details::{AdvisoryPublication, AdvisoryRemediation, AdvisoryScore, AdvisoryVulnerability};

operations! {
    GET "/api/v1/advisories" => list: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/advisories/{id}" => one: SEE, Sites, Page, Seconds, Never, Bearer;
    + import, letters, records
}

/// A vulnerability advisory.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Advisory)]
struct AdvisoryRow {
    /// Advisory ID assigned by the publisher.
    #[schema(example = "ICSMA-22-174-01")]
    id: String,
    /// Advisory title.
    title: String,
    /// CVE IDs covered by the advisory.
    cves: Vec<String>,
    /// The advisory's CVEs that are known exploited, according to the imported KEV catalogue
    /// or their own records.
    known_exploited: Vec<String>,
    /// Number of products listed.
    products: usize,
    /// Time of the latest import that created or changed the advisory.
    imported_at: String,
    #[serde(flatten)]
    publication: AdvisoryPublication,
}

/// An advisory with its products.
#[derive(Debug, Serialize, ToSchema)]
struct AdvisoryDetail {
    #[serde(flatten)]
    row: AdvisoryRow,
    /// The impact in the publisher's words.
    summary: Option<String>,
    /// Whether the CVE was rejected, or all its records or the letter were withdrawn.
    withdrawn: bool,
    /// The vulnerabilities, known exploited ones first and then by severity.
    vulnerabilities: Vec<AdvisoryVulnerability>,
    /// Affected products as published.
    affected: Vec<AdvisedView>,
    /// Products that the advisory lists as fixed or not affected.
    unaffected: Vec<AdvisedView>,
    /// CVSS scores and vectors.
    scores: Vec<AdvisoryScore>,
    /// Remediations as published.
    remediations: Vec<AdvisoryRemediation>,
    /// Other advisories with the requested CVE or ID.
    see_also: Vec<String>,
    /// Highest EPSS probability of exploitation within 30 days among the CVEs, in parts per
    /// million.
    likelihood: Option<u32>,
    /// Number of matching devices by site and exposure status.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, u32>>)]
    sites: SiteCounts,
    /// Product versions installed on matching devices.
    installed: Vec<VersionView>,
    /// The devices that were checked for the requested advisory or CVE, and those that could not be.
    coverage: CoverageView,
}

/// Devices with one version of a product.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = InstalledVersion)]
struct VersionView {
    /// Product name reported by the devices.
    name: String,
    /// Product version, if observed.
    version: Option<String>,
    /// Exposure status.
    state: &'static str,
    /// Number of devices.
    devices: u32,
}

impl VersionView {
    fn of((InstalledCount { name, version, standing }, devices): (InstalledCount, u32)) -> Self {
        Self { name, version, state: standing.as_str(), devices }
    }
}

impl AdvisoryRow {
    fn of(advised: &Advised) -> Self {
        let Notice { id, title, cves, .. } = &advised.notice;
        Self {
            id: id.clone(),
            title: title.clone(),
            known_exploited: advised.exploited.clone(),
            cves: cves.clone(),
            products: advised.count_products(),
            imported_at: time(advised.since.0),
            publication: AdvisoryPublication::of(advised),
        }
    }
}

/// List advisories
///
/// Sorted by ID.
#[describe(tag = "advisories", operation_id = "list_advisories",
    params(("q" = Option<String>, Query, description = "Search IDs, CVEs, titles and products."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<AdvisoryRow>)))]
async fn list(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let query = parameters.one("q")?.unwrap_or_default();
    let catalogue = api.catalogue(&asked).await?;
    let taken = paging.take(
        catalogue.search(query).filter(|one| one.is_within(asked.principal.sites.as_deref())),
        |one| one.notice.id.clone().into_bytes(),
        |one| AdvisoryRow::of(one),
    )?;
    let page = paging.page(taken.last, None, None);
    Ok(fresh.list(&asked, taken.items, page, fresh.meta(&api.view(&asked))))
}

/// Get an advisory
///
/// Includes affected products and counts of matching devices by site and version.
#[describe(tag = "advisories", operation_id = "get_advisory",
    params(("id" = String, Path, description = "Advisory ID or CVE."), ReadParameters),
    responses((status = 200, body = AdvisoryDetail)))]
async fn one(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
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
        row: AdvisoryRow::of(advised),
        summary: advised.summary().map(str::to_owned),
        withdrawn: advised.is_withdrawn(),
        vulnerabilities: details::vulnerabilities(advised),
        coverage,
        affected: (0..advised.count_products())
            .filter_map(|at| AdvisedView::at(advised, at))
            .collect(),
        unaffected: advised
            .details
            .unaffected
            .iter()
            .map(|(one, more)| AdvisedView::of(advised, (one, more)))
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
        installed: tally.versions.into_iter().map(VersionView::of).collect(),
    };
    Ok(fresh.one(api.view(&asked).applied(), view))
}
