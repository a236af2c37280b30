//! Requests and answers: scans.

use serde::Serialize;

use crate::ToSchema;

/// The stored results of one scanner.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ScannerResults {
    /// `nessus`, `qualys` or `greenbone`.
    pub scanner: String,
    /// Number of devices with results.
    pub devices: usize,
    /// Number of results, one for each device and check.
    pub results: usize,
    /// Number of hosts whose results wait for their devices.
    pub waiting: usize,
    /// Time of the oldest result.
    pub oldest: Option<String>,
    /// Time of the latest result.
    pub latest: Option<String>,
    /// Time of the latest import that changed them.
    pub imported_at: String,
}
