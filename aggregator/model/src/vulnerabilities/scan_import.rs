//! The result of importing a scanner's report.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::sets::Scanner;

/// Result of the import of a scanner's report.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ImportedScan {
    /// Whether this was a dry run that changed nothing.
    pub dry_run: bool,
    /// `nessus` (also for Tenable's other products), `qualys` or `greenbone`.
    #[schema(value_type = String, example = "nessus")]
    pub scanner: Scanner,
    /// Number of devices that the report's hosts were joined to.
    pub matched: usize,
    /// Number of hosts without a device. Their results wait for it, unless a remark says that they were left out.
    pub unmatched: usize,
    /// Number of results on the matched devices, one for each device and check.
    pub results: usize,
    /// Number of results that report no flaw.
    pub informational: usize,
    /// Number of results that could not be read.
    pub refused: usize,
    /// Number of devices that got their first results from this scanner.
    pub added: usize,
    /// Number of devices whose results changed.
    pub updated: usize,
    /// Number of devices whose results stayed as they were.
    pub unchanged: usize,
    /// Refused results, unmatched hosts and assumptions about the file.
    pub remarks: Vec<String>,
}
