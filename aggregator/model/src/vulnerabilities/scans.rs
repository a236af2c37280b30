//! The stored results of each scanner.

use serde::Serialize;

use crate::ToSchema;
use crate::members::Time;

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
    #[schema(value_type = Option<String>, format = DateTime)]
    pub oldest: Option<Time>,
    /// Time of the latest result.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub latest: Option<Time>,
    /// Time of the latest import that changed them.
    #[schema(value_type = String, format = DateTime)]
    pub imported_at: Time,
}
