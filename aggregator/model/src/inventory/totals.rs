//! The totals of the inventory.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::ToSchema;

/// Totals over the caller's sites.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct Totals {
    /// Number of devices. A merged device counts once; external hosts do not count.
    pub devices: u64,
    /// Number of devices of each class, or `unknown`.
    pub by_class: BTreeMap<String, u64>,
    /// Number of findings with the status `open`.
    pub findings_open: u64,
    /// Number of open findings of each severity.
    pub by_severity: BTreeMap<String, u64>,
}
