//! `POST /advisories/import`.

use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::size_of_record;
use wardmesh_domain::state::vulnerabilities::advisories::Notice;
use wardmesh_domain::state::vulnerabilities::publications::PUBLICATION_BYTES_MAX;
use wardmesh_model::vulnerabilities::advisories::{DocumentKind, Imported};
use wardmesh_vulnerabilities::advisories::records::archive::{is_bulk, spool_in_memory};
use wardmesh_vulnerabilities::advisories::{self, Csaf, CsafError};

use crate::http::body::Upload;
use crate::http::choices::RecordFilters;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::feeds;

operations! {
    POST "/api/v1/advisories/import" => import_advisories: RUN, Tenant, Page, Seconds, Never, Bearer;
}

fn imported_of(notice: &Notice) -> Imported {
    Imported {
        kind: DocumentKind::Advisory,
        id: notice.id.clone(),
        cves: notice.cves.len(),
        products: notice.products.len(),
        not_understood: notice.products.iter().filter(|product| !product.understood).count(),
        ..Imported::default()
    }
}

/// Import a CSAF advisory, CVE records, the KEV catalogue or EPSS scores
///
/// Accepts CSAF 2.0 and 2.1, NVD 2.0 feeds and API pages, CVE JSON 5 and OSV records, each alone
/// or in an archive, CISA's Known Exploited Vulnerabilities catalogue, or FIRST's EPSS scores.
/// Replaces the publisher's document with the same ID, unless that is newer. Returns 409 before apply version 4.
#[describe(tag = "advisories",
    params(("force" = Option<bool>, Query, description = "Replace KEV or EPSS data even with an \
        older version."),
        ("filter" = inline(Option<RecordFilters>), Query, description = "Which of several CVE records \
            are stored: those on the watch list after adding the inventory's products (`current`, the \
            default), those on the list as it is (`stored`), or all (`none`). A single record is always stored.")),
    request_body(description = "The document, at most 50 MiB.",
        content((Object = "application/json"), (String = "text/csv"))),
    responses((status = 200, body = Imported)))]
async fn import_advisories(api: Api, asked: Asked, Upload(bytes): Upload) -> Reply {
    // An import commits several intents. Its documents need the newest apply version of them.
    api.check_version(&asked, asked.principal.write_documents(Vec::new()))?;
    let parameters = asked.parameters();
    let force = parameters.read("force")?.unwrap_or(false);
    let filter =
        parameters.all_of("filter", &RecordFilters::words())?.first().copied().unwrap_or("current");
    let file = bytes.clone();
    if aside(move || is_bulk(&mut &*file, spool_in_memory)).await? {
        return super::records::import(&api, &asked, bytes, filter).await;
    }
    if let Some(response) = feeds::import(&api, &asked, &bytes, force).await? {
        return Ok(response);
    }
    let csaf = aside(move || advisories::read(&bytes)).await?.map_err(|cause| {
        let kind = match cause {
            CsafError::TooLarge(_) => &kinds::BODY_TOO_LARGE,
            CsafError::Unreadable(_) | CsafError::Version(_) => &kinds::INVALID_BODY,
        };
        Problem::new(kind, format!("{cause}."))
    })?;
    let (index, imported) = publish(&api, &asked, csaf).await?;
    Ok(applied_at(index, Json(imported).into_response()))
}

pub(super) async fn publish(
    api: &Api,
    asked: &Asked,
    Csaf { publication, descriptions, omissions }: Csaf,
) -> Result<(u64, Imported), Problem> {
    let (mut imported, details) = (imported_of(&publication.notice), publication.details.clone());
    imported.remarks.extend(omissions.iter().map(|part| format!("stored without {part}")));
    let fits =
        size_of_record(&publication) + size_of_record(&descriptions) <= PUBLICATION_BYTES_MAX;
    imported.remarks.extend(
        (!fits).then(|| "stored without its descriptions, which exceed the size limit".to_owned()),
    );
    let intent = match fits {
        true => Intent::PublishDescribed(Box::new((publication, descriptions))),
        false => Intent::PublishAdvisory(Box::new(publication)),
    };
    let (receipt, index) = api.decide(asked, String::new(), intent).await?;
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
    Ok((index, Imported { id, ..imported }))
}
