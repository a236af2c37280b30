//! Differences between the equipment lists and the network.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;

/// A discrepancy between observed devices and the CMMS inventory.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Reconciled)]
pub struct ReconciledView {
    /// `unlisted` (on the network but not in the CMMS), `unseen` (in the CMMS but never observed)
    /// or `differing` (values conflict).
    #[schema(value_type = String, example = "unlisted")]
    pub kind: Discrepancy,
    /// Device ID.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Hospital asset tag.
    pub asset_tag: Option<String>,
    /// Serial number.
    pub serial: Option<String>,
    /// Manufacturer.
    pub vendor: Option<String>,
    /// Model name.
    pub model: Option<String>,
    /// Fields whose CMMS and observed values differ.
    pub differences: Vec<DifferenceView>,
    /// The list that holds the entry.
    pub list: Option<String>,
    /// Site of the entry, or the latest site of an unlisted device.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Display name.
    pub name: Option<String>,
    /// Firmware version.
    pub firmware: Option<String>,
    /// Physical location.
    pub location: Option<String>,
}

/// A field whose CMMS and observed values differ.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Difference)]
pub struct DifferenceView {
    /// Field name: `vendor`, `model`, `serial` or `firmware`.
    pub field: String,
    /// CMMS value.
    pub listed: String,
    /// Observed value.
    pub seen: String,
}

wardmesh_common::closed_set! {
    pub enum Discrepancy { Unlisted = "unlisted", Unseen = "unseen", Differing = "differing" }
}
