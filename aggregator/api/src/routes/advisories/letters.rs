//! `POST /letters`: a manufacturer's letter about a flaw, which then acts as an advisory.

use wardmesh_analysis::advisories::letter::{Letter, PREFIX};
use wardmesh_analysis::advisories::range::Range;
use wardmesh_analysis::advisories::{Csaf, Rating};
use wardmesh_common::advisory;
use wardmesh_domain::state::vulnerabilities::descriptions::Descriptions;

use super::import::{Imported, publish};
use crate::http::body::web_link;
use crate::http::choices::Ratings;
use crate::query::propose::label;
use crate::query::propose::text;
use crate::routes::exposures::read_model;
use crate::routes::prelude::*;

const REMEDY_BYTES_MAX: usize = 2_000;
const CVES_MAX: usize = 100;

operations! {
    POST "/api/v1/letters" => record: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// A manufacturer's statement that some versions of a model have a flaw.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewLetter {
    /// Manufacturer.
    vendor: String,
    /// Model name.
    model: String,
    /// The affected versions, such as `<2.5` or `1.0, 1.1`. Omit for all.
    versions: Option<String>,
    /// Severity. It counts as the lowest CVSS score of that rating.
    #[schema(value_type = Ratings, inline)]
    severity: String,
    /// What the manufacturer advises, at most 2,000 bytes.
    remedy: String,
    /// HTTP or HTTPS link to the letter.
    link: Option<String>,
    /// Title. By default it names the manufacturer and the model.
    title: Option<String>,
    /// The CVE IDs that the letter gives, at most 100.
    #[serde(default)]
    cves: Vec<String>,
    /// The ID of an earlier letter that this one corrects.
    replaces: Option<String>,
}

impl NewLetter {
    fn read(self) -> Result<Letter, Problem> {
        let model = read_model(Some(&self.vendor), &self.model, self.versions.as_deref());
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
        let rating = Rating::named(&self.severity.to_lowercase());
        let rating = rating.ok_or_else(|| {
            Problem::field("/severity", format!("must be one of {}", Ratings::words().join(", ")))
        })?;
        let remedy = text("/remedy", Some(Some(self.remedy.trim().to_owned())), REMEDY_BYTES_MAX)?;
        let remedy = remedy
            .filter(|text| !text.is_empty())
            .ok_or_else(|| Problem::field("/remedy", "must not be blank"))?;
        let mut cves: Vec<_> = self.cves.iter().map(|cve| cve.trim().to_uppercase()).collect();
        cves.sort();
        cves.dedup();
        if cves.len() > CVES_MAX || cves.iter().any(|cve| advisory::cve(cve).is_none()) {
            return Err(Problem::field(
                "/cves",
                format!("must be at most {CVES_MAX} IDs such as CVE-2024-12345"),
            ));
        }
        let link = web_link("/link", self.link.map(Some))?.filter(|link| !link.is_empty());
        Ok(Letter {
            model,
            title: label("/title", self.title.as_deref())?,
            rating,
            cves,
            remedy,
            link,
        })
    }
}

/// Record a manufacturer's letter
///
/// For a flaw that has no published advisory. The letter gets an ID that starts with `LETTER-`, and then acts as any advisory.
/// Returns 409 before apply version 3.
#[describe(tag = "advisories", operation_id = "record_letter",
    request_body = NewLetter, responses((status = 201, body = Imported)))]
async fn record(api: Api, asked: Asked, Body(mut new): Body<NewLetter>) -> Reply {
    let replaces = new.replaces.take().map(|id| id.trim().to_uppercase());
    let letter = new.read()?;
    api.freshen(&asked, Consistency::Leader).await?;
    let is_stored =
        |id: &String| id.starts_with(PREFIX) && api.view(&asked).advisory_details(id).is_some();
    if let Some(id) = replaces.as_ref().filter(|id| !is_stored(id)) {
        return Err(Problem::no_such("letter", format!("{id:.80}")));
    }
    let (id, now) = (replaces.unwrap_or_else(|| letter.id()), api.view(&asked).at());
    let described = Csaf {
        publication: letter.into_publication(id, now),
        descriptions: Descriptions::default(),
        omissions: Vec::new(),
    };
    let (index, imported) = publish(&api, &asked, described).await?;
    Ok(applied_at(index, (StatusCode::CREATED, Json(imported)).into_response()))
}
