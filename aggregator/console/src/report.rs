//! The posture report: one body for the console's page and for a self-contained file.

use maud::DOCTYPE;
use wardmesh_model::envelope;

use crate::api::Answer;
use crate::assets::STYLES;
use crate::prelude::*;
use crate::source::ALL;

mod evidence;
mod frameworks;
mod sections;
mod summary;

pub(crate) use evidence::Evidence;
pub(crate) use summary::headlines;

pub(crate) const TITLE: &str = "Medical device security posture";

/// What a report covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportScope<'a> {
    /// Every site that the caller may see.
    AllSites,
    /// One site, which must exist.
    Site(&'a str),
    /// Capture files, which have no sensor health, policies or history.
    Captures {
        /// Input files that could not be read in full.
        unread_files: u64,
    },
}

/// Why there is no report.
#[derive(Debug)]
pub enum ReportError<E> {
    Request(E),
    /// An answer has another shape, as from a node of another release.
    Unreadable(String),
}

/// Renders the posture report as an HTML document that loads nothing.
///
/// `read` gets an API path with its query. Given a count, it follows the list's pages until it has that many items,
/// and returns their `data` and `meta`.
///
/// # Errors
/// The first request that fails, or whose answer cannot be read.
pub fn posture_report<E>(
    scope: ReportScope<'_>,
    mut read: impl FnMut(&str, Option<usize>) -> Result<Value, E>,
) -> Result<String, ReportError<E>> {
    let mut read = |link: &Link, count: Option<usize>| {
        let mut answer = read(&link.to_string(), count).map_err(ReportError::Request)?;
        if let (Some(limit), Some(list)) = (count, answer.as_object_mut()) {
            list.insert("page".to_owned(), json!(envelope::Page { next: None, limit }));
        }
        Ok(Answer(answer))
    };
    let unreadable = |failure: Failure| ReportError::Unreadable(failure.detail);
    let sites = read(&Link::api("/sites"), Some(ALL))?.read().map_err(unreadable)?;
    let mut evidence = Evidence::new(scope, &sites);
    for source in evidence.sources() {
        let answer = read(&source.link, source.count)?;
        source.store(answer).map_err(unreadable)?;
    }
    Ok(document(&evidence))
}

pub(crate) async fn gather(page: &Page, scope: ReportScope<'_>) -> Result<Evidence, Failure> {
    // The page's own answer says whether the leader confirmed the data.
    let mut evidence = Evidence::new(scope, &page.sites);
    let reads = evidence.sources().into_iter().map(|source| source.fetch(page));
    futures::future::try_join_all(Vec::from_iter(reads)).await?;
    Ok(evidence)
}

pub(crate) fn subtitle(evidence: &Evidence) -> Html {
    html! { (evidence.scope_name()) " · " (ui::time(evidence.as_of())) }
}

pub(crate) fn body(evidence: &Evidence) -> Html {
    let parts = [
        ("Summary", summary::summary(evidence)),
        ("Trend", summary::trend(evidence)),
        ("Coverage", sections::coverage(evidence)),
        ("Sites compared", sections::sites(evidence)),
        ("Inventory", sections::inventory(evidence)),
        ("Top risks", sections::risks(evidence)),
        ("Findings", sections::findings(evidence)),
        ("Segmentation", sections::segmentation(evidence)),
        ("Evidence for HICP, the HPH CPGs and HIPAA", frameworks::mapping(evidence)),
    ];
    html! { article.report { @for (position, (title, content)) in parts.into_iter().enumerate() {
        section {
            h2 { (title) }
            @if position > 0 { button.toggle type="button" aria-label=(title) aria-expanded="false" data-toggle {} }
            (content)
        }
    } } }
}

pub(crate) fn document(evidence: &Evidence) -> String {
    file(TITLE, &evidence.scope_name(), evidence.as_of(), &body(evidence))
}

/// A dated HTML document that loads nothing.
pub(crate) fn file(
    title: &str,
    scope: &str,
    as_of: impl Into<Option<Time>>,
    body: &Html,
) -> String {
    let document = html! {
        (DOCTYPE)
        html lang="en" data-theme="light" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · " (scope) }
                style { (Html::from_already_escaped_const(STYLES)) }
            }
            body {
                main.report-file {
                    header { p { "Wardmesh · Confidential" } h1 { (title) } p { (scope) " · " (ui::time(as_of)) } }
                    (body)
                }
            }
        }
    };
    crate::direction::isolated(document.into_string())
}
