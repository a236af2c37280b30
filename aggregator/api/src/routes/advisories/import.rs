//! `POST /advisories/import`.

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use utoipa::ToSchema;
use wardmesh_analysis::advisories::{self, CsafError};
use wardmesh_common::advisory::Advisory;
use wardmesh_domain::state::advisories::Notice;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::publications::Publication;
use wardmesh_domain::state::receipt::Receipt;

use crate::Api;
use crate::http::body::Upload;
use crate::http::consistency::{WAIT_DEFAULT, applied_at};
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, ProblemBody, kinds};
use crate::http::propose::decided;
use crate::query::exposures::aside;
use crate::routes::feeds;

/// Result of an advisory, KEV or EPSS import.
#[derive(Debug, Serialize, ToSchema)]
struct Imported {
    /// Document type: `advisory` (CSAF), `known_exploited` (KEV) or `epss`.
    kind: &'static str,
    /// Advisory ID or catalogue version.
    id: String,
    /// Number of CVEs in the document.
    cves: usize,
    /// Number of products listed.
    products: usize,
    /// Number of products whose version range could not be parsed.
    not_understood: usize,
    /// Present if a newer version is stored and nothing was changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    skipped: Option<String>,
    /// Present if the document was stored in part, or under another ID.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
}

impl Imported {
    fn of(notice: &Notice) -> Self {
        Self {
            kind: "advisory",
            id: notice.id.clone(),
            cves: notice.cves.len(),
            products: notice.products.len(),
            not_understood: notice.products.iter().filter(|product| !product.understood).count(),
            skipped: None,
            remarks: Vec::new(),
        }
    }
}

/// Import a CSAF advisory, KEV catalogue or EPSS scores
///
/// Accepts CSAF 2.0 and 2.1, CISA's Known Exploited Vulnerabilities catalogue, or FIRST's EPSS
/// scores. Replaces the publisher's document with the same ID, unless that is newer.
#[utoipa::path(post, path = "/advisories/import", tag = "advisories",
    operation_id = "import_advisories",
    params(("force" = Option<bool>, Query, description = "Replace KEV or EPSS data even with an \
        older version.")),
    request_body(description = "The document, at most 50 MiB.",
        content((Object = "application/json"), (String = "text/csv"))),
    responses((status = 200, body = Imported),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
pub(super) async fn import(
    State(api): State<Api>,
    asked: Asked,
    Upload(bytes): Upload,
) -> Result<Response, Problem> {
    if let Some(response) = feeds::import(&api, &asked, &bytes).await? {
        return Ok(response);
    }
    let (is_upgraded, document) = (api.view(&asked).apply_version() > 1, bytes.clone());
    let (notice, cause) = match aside(move || advisories::read(&document)).await? {
        Ok(publication) if is_upgraded => return publish(&api, &asked, publication).await,
        Ok(publication) => (
            publication.into_version_1(),
            "run 'wardmesh cluster upgrade' and import it again".to_owned(),
        ),
        Err(cause) => {
            // The first reader skips more members, and its documents are still accepted.
            let notice = aside(move || Notice::of(Advisory::read(&bytes).ok()?).ok()).await?;
            let notice =
                notice.filter(|notice| api.view(&asked).advisory_details(&notice.id).is_none());
            let kind = if matches!(cause, CsafError::TooLarge(_)) {
                &kinds::BODY_TOO_LARGE
            } else {
                &kinds::INVALID_BODY
            };
            (notice.ok_or_else(|| Problem::new(kind, format!("{cause}.")))?, cause.to_string())
        }
    };
    let remarks = vec![format!("stored without its revision, scores and remediations: {cause}")];
    let imported = Imported { remarks, ..Imported::of(&notice) };
    let index = api
        .propose(&asked, Action::Publish { tenant: asked.principal.tenant.clone(), notice })
        .await?;
    Ok(applied_at(index, Json(imported).into_response()))
}

async fn publish(api: &Api, asked: &Asked, publication: Publication) -> Result<Response, Problem> {
    let (mut imported, details) = (Imported::of(&publication.notice), publication.details.clone());
    let (receipt, index) =
        api.decide(asked, String::new(), Intent::PublishAdvisory(Box::new(publication))).await?;
    if receipt != Receipt::Done {
        decided(receipt, "advisory", &imported.id)?;
    }
    api.applied_here(index, WAIT_DEFAULT).await?;
    let (id, newer) = api.view(asked).place_publication(&details);
    imported.skipped = newer.map(|stored| {
        format!(
            "revision {:.40} of {id} is older than the stored revision {stored:.40}, which stays",
            details.revision
        )
    });
    imported.remarks.extend(
        (id != imported.id)
            .then(|| format!("another publisher uses the ID {}: stored as {id}", imported.id)),
    );
    Ok(applied_at(index, Json(Imported { id, ..imported }).into_response()))
}
