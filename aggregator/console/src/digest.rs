//! A list or the report as a file, with the figures that its mail states.

use futures::TryStreamExt;

use crate::api::Visitor;
use crate::pages::lists::{Kind, export};
use crate::prelude::*;
use crate::report::{self, ReportScope};

/// More than any mail attaches.
const BYTES_MAX: usize = 2 << 20;

/// A scheduled delivery.
pub struct Digest {
    /// Named counts, which the next delivery is compared with.
    pub figures: Vec<(String, u64)>,
    /// What the figures leave out.
    pub coverage: String,
    /// The name of the attachment.
    pub file_name: String,
    /// Its content.
    pub content: String,
}

/// Renders the report or a list with a query, as its page would offer it for download.
///
/// # Errors
/// The API's refusal.
pub async fn digest(visitor: Visitor, list: &str, query: &str) -> Result<Digest, String> {
    let url = Link::parse_under(&format!("/console?{query}"), &Link::console(""))
        .ok_or("The query is not valid.")?;
    let rendered = async {
        let page = Page::at(visitor, &url).await?;
        let day = format!("{:.10}", page.sites.meta.as_of);
        if list == "report" {
            let evidence = report::gather(
                &page,
                if page.site().is_empty() {
                    ReportScope::AllSites
                } else {
                    ReportScope::Site(page.site())
                },
            )
            .await?;
            let (figures, coverage) = report::headlines(&evidence);
            return Ok(Digest {
                figures,
                coverage,
                file_name: format!("posture-{day}.html"),
                content: report::document(&evidence),
            });
        }
        let kind = Kind::named(list)?;
        let export::Csv { total, mut batches } = export::csv(&page, kind, &url).await?;
        let mut content = Vec::new();
        while let Some(batch) = batches.try_next().await?.filter(|_| content.len() < BYTES_MAX) {
            content.extend(batch);
        }
        let partial = &page.sites.meta.partial_sites;
        let coverage = if partial.is_empty() {
            String::new()
        } else {
            format!("Data is missing from {}.", page.site_titles(partial))
        };
        let content = String::from_utf8(content).map_err(Failure::internal)?;
        Ok(Digest {
            figures: vec![(kind.title.to_owned(), total)],
            coverage,
            file_name: format!("{list}-{day}.csv"),
            content,
        })
    };
    rendered.await.map_err(|failure: Failure| failure.detail)
}
