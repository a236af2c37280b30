//! The KEV catalogue and EPSS scores: reading their files, and judging the age of feeds.
//!
//! ```text
//! file ─► kev or epss ─► command
//! stored version ─► freshness
//! ```

mod epss;
pub mod freshness;
mod kev;

pub use kev::required_actions;

use wardmesh_domain::advisory::Document;
use wardmesh_files::{Faults, FileError, Headings, Sheet, text};

const CVE: Headings<'_> = &["cve", "cveid"];

/// Reads KEV in JSON or as a table, or a table of EPSS scores. Returns `None` for any other JSON object.
///
/// A table without a date has an empty version.
///
/// # Errors
/// The file is none of these, or has an invalid line.
pub fn read(bytes: &[u8]) -> Result<Option<Document>, FileError> {
    if text(bytes).is_ok_and(|text| text.trim_start().starts_with('{')) {
        return Ok(kev::from_json(bytes)?.map(Document::KnownExploited));
    }
    table(bytes).map(Some).map_err(|Faults { lines: faults, .. }| {
        let more = faults.len().saturating_sub(1);
        FileError::invalid(match faults.into_iter().next().unwrap_or_default() {
            (0, fault) => fault,
            (line, fault) if more == 0 => format!("line {line}: {fault}"),
            (line, fault) => format!("line {line}: {fault}; {more} more lines are invalid"),
        })
    })
}

/// Whether a file is no advisory or feed, like the indexes and schemas in a publisher's folder.
#[must_use]
pub fn is_unrelated(bytes: &[u8]) -> bool {
    text(bytes).is_ok_and(|text| match text.trim_start().starts_with(['{', '[']) {
        true => Document::is_beside(text.as_bytes()),
        false => !mentions_feed_columns(&text),
    })
}

fn mentions_feed_columns(text: &str) -> bool {
    let start = wardmesh_files::plain(&format!("{text:.4096}"));
    start.contains("cve")
        && epss::SCORE.iter().chain(kev::OWN_COLUMNS).any(|name| start.contains(name))
}

fn table(bytes: &[u8]) -> Result<Document, Faults> {
    let unknown = || {
        Faults::of_file(
            "expected a CSAF document, a KEV catalogue (columns cveID and dateAdded) or EPSS scores (columns cve and epss)",
        )
    };
    if is_unrelated(bytes) {
        return Err(unknown());
    }
    let sheet = Sheet::read(bytes, &[CVE])?;
    if sheet.rows().next().is_none() {
        return Err(Faults::of_file("the table has no rows"));
    }
    match (sheet.has(kev::OWN_COLUMNS), sheet.has(epss::SCORE)) {
        (true, false) => kev::from_table(sheet).map(Document::KnownExploited),
        (false, true) => epss::from_table(sheet).map(Document::Scored),
        (true, true) => Err(Faults::of_file(
            "the table has both KEV and EPSS columns: import the published files",
        )),
        (false, false) => Err(unknown()),
    }
}

/// The year and number of a CVE ID.
fn cve(cell: &str) -> Result<(u16, u32), String> {
    let id = wardmesh_domain::advisory::cve(&cell.to_ascii_uppercase());
    id.ok_or_else(|| format!("'{cell:.40}' is not a CVE ID"))
}
