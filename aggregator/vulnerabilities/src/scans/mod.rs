//! Reads the exports of vulnerability scanners, and joins their results to devices.
//!
//! ```text
//! file ─► format ─► table or xml ─► entries ─► report ─► join ─► merge ─► plan ─► documents
//!                                                          └─► waiting, until the host's device appears
//! ```
//!
//! A file is read as a stream. A scanner's output about a host may name people, so none of it is kept.

use std::io::Read;

use wardmesh_common::time::Timestamp;
use wardmesh_files::{Content, Faults};
use wardmesh_inventory::scanner_exports::Format;

mod join;
mod listed;
mod merge;
mod plan;
mod report;
mod table;
#[cfg(test)]
mod tests;
mod waiting;
mod xml;

pub use join::{Inventory, Unmatched};
pub use plan::{Plan, late_joins, relocation, removal};
pub use report::Report;
pub use waiting::WAITING_DAYS;

/// Reads an export. `undated` is the time of the results that have none.
pub fn read(file: impl Read, undated: Timestamp) -> Result<Report, Faults> {
    wardmesh_files::with_content(file, |content| match (Format::of_content(&content), content) {
        (Some(Format::Xml(scanner)), Content::Text(stream)) => {
            xml::read(scanner, stream, undated).map_err(Faults::of_file)
        }
        (Some(Format::Unsupported(name)), _) => Err(Faults::of_file(format!(
            "this is {name}, which is not read: import a CSV or XML report of Nessus, Tenable, Qualys or Greenbone"
        ))),
        (_, content) => table::read(content, undated),
    })?
}
