//! `/letters`: a manufacturer's letter about a flaw, which then acts as an advisory.

use wardmesh_domain::advisory;
use wardmesh_domain::state::vulnerabilities::descriptions::Descriptions;
use wardmesh_domain::state::vulnerabilities::publications::Publication;
use wardmesh_model::choices::Ratings;
use wardmesh_model::vulnerabilities::advisories::{Imported, NewLetter};
use wardmesh_vulnerabilities::advisories::letter::{self, Letter, PREFIX};
use wardmesh_vulnerabilities::advisories::range::Range;
use wardmesh_vulnerabilities::advisories::{Csaf, Rating};

use super::import::publish;
use crate::http::body::web_link;
use crate::query::propose::{label, text};
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::read_model;

const REMEDY_BYTES_MAX: usize = 2_000;
const CVES_MAX: usize = 100;

operations! {
    POST "/api/v1/letters" => record_letter: LABEL, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/letters/{id}" => withdraw_letter: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// Takes the omitted members from the letter that it corrects.
fn complete_new_letter(request: &mut NewLetter, Publication { notice, details }: Publication) {
    let mut products = notice.products.iter().chain(details.unaffected.iter().map(|(one, _)| one));
    let title = request.title.take().unwrap_or(notice.title);
    // A default title follows a corrected vendor or model.
    let is_default = products.any(|one| title == letter::title(&one.vendor, &one.name));
    request.title = (!is_default).then_some(title);
    request.link = request.link.take().or(details.url);
    request.cves.get_or_insert(notice.cves);
}

fn read_new_letter(request: NewLetter) -> Result<Letter, Problem> {
    let model = read_model(Some(&request.vendor), &request.model, request.versions.as_deref());
    let model = model.map_err(|(name, cause)| {
        Problem::field(
            &format!("/{}", name.replace("firmware", "versions")),
            cause.replace("'firmware'", "'versions'"),
        )
    })?;
    if !model.firmware.is_empty() && !Range::read(&model.firmware).is_complete {
        let cause =
            format!("'{}' is not a version, a list or a range such as '<2.5'", model.firmware);
        return Err(Problem::field("/versions", cause));
    }
    let rating = Rating::named(&request.severity.to_lowercase());
    let rating = rating.ok_or_else(|| {
        Problem::field("/severity", format!("must be one of {}", Ratings::words().join(", ")))
    })?;
    let remedy = text("/remedy", Some(Some(request.remedy.trim().to_owned())), REMEDY_BYTES_MAX)?;
    let remedy = remedy
        .filter(|text| !text.is_empty())
        .ok_or_else(|| Problem::field("/remedy", "must not be blank"))?;
    let mut cves: Vec<_> =
        request.cves.iter().flatten().map(|cve| cve.trim().to_uppercase()).collect();
    cves.retain(|cve| !cve.is_empty());
    cves.sort();
    cves.dedup();
    if cves.len() > CVES_MAX || cves.iter().any(|cve| advisory::cve(cve).is_none()) {
        return Err(Problem::field(
            "/cves",
            format!("must be at most {CVES_MAX} IDs such as CVE-2024-12345"),
        ));
    }
    let link = web_link("/link", request.link.map(Some))?.filter(|link| !link.is_empty());
    Ok(Letter {
        model,
        title: label("/title", request.title.as_deref())?,
        rating,
        cves,
        remedy,
        link,
    })
}

/// Record a manufacturer's letter
///
/// For a flaw that has no published advisory. The letter gets an ID that starts with `LETTER-`, and then acts as any advisory.
/// Recording the same letter again changes nothing. A remark says if it matches no device.
/// Returns 409 before apply version 3.
#[describe(tag = "advisories",
    request_body = NewLetter, responses((status = 201, body = Imported)))]
async fn record_letter(api: Api, asked: Asked, Body(mut new): Body<NewLetter>) -> Reply {
    let replaces = new.replaces.take().map(|id| id.trim().to_uppercase());
    api.freshen(&asked, Consistency::Leader).await?;
    if let Some(id) = &replaces {
        complete_new_letter(&mut new, find(&api, &asked, id)?);
    }
    let letter = read_new_letter(new)?;
    let is_own =
        |id: &String| find(&api, &asked, id).ok().is_none_or(|old| letter.is_repeat_of(&old));
    let id = replaces.or_else(|| letter.ids().find(is_own)).unwrap_or_default();
    let model = letter.model.name.clone();
    let publication = letter.into_publication(id, api.view(&asked).at());
    let (index, mut imported) = store(&api, &asked, publication).await?;
    imported.remarks.extend(api.unmatched_letter(&asked, &imported.id, model).await?);
    Ok(applied_at(index, (StatusCode::CREATED, Json(imported)).into_response()))
}

/// Withdraw a manufacturer's letter
///
/// Its exposures end. The letter stays among the advisories, and correcting it restores it.
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "The letter's ID.")),
    responses((status = 204, description = "The letter was withdrawn.")))]
async fn withdraw_letter(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let stored = find(&api, &asked, &id.trim().to_uppercase())?;
    let withdrawn = letter::withdrawn(stored, api.view(&asked).at());
    let (index, _) = store(&api, &asked, withdrawn).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

fn find(api: &Api, asked: &Asked, id: &str) -> Result<Publication, Problem> {
    let found = api.view(asked).publication(id).filter(|_| id.starts_with(PREFIX));
    found.ok_or_else(|| Problem::no_such("letter", format!("{id:.80}")))
}

async fn store(
    api: &Api,
    asked: &Asked,
    publication: Publication,
) -> Result<(u64, Imported), Problem> {
    let described =
        Csaf { publication, descriptions: Descriptions::default(), omissions: Vec::new() };
    publish(api, asked, described).await
}
