//! Knowledge packs.

use serde::Serialize;
use wardmesh_common::id::DeviceId;

use crate::ToSchema;
use crate::members::Time;

/// The content of a fingerprint pack.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct PackSummary {
    /// Pack name.
    pub name: String,
    /// `toml` or `recog`; null if the pack cannot be compiled.
    pub format: Option<String>,
    /// Number of usable rules, products and fingerprints.
    pub rules: usize,
    /// Number of examples that passed.
    pub examples: usize,
    /// Parts of the pack that have no effect, and why.
    pub warnings: Vec<String>,
}

/// An imported fingerprint pack.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Pack)]
pub struct PackView {
    #[serde(flatten)]
    pub summary: PackSummary,
    /// Size in bytes.
    pub bytes: usize,
    /// User who imported the pack.
    pub by: String,
    /// Time of the import.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// The result of importing or removing a pack.
#[derive(Debug, Serialize, ToSchema)]
pub struct PackResult {
    /// The imported pack; null for a removal.
    pub pack: Option<PackSummary>,
    /// The effect on devices; null unless this is a dry run.
    pub preview: Option<PackPreview>,
}

/// How a change of packs would reclassify devices.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct PackPreview {
    /// Number of devices examined.
    pub examined: usize,
    /// Whether every device was examined. A dry run stops after 5 seconds.
    pub complete: bool,
    /// Number of examined devices that would change.
    pub changed: usize,
    /// Number of devices in `changes`, at most 1,000.
    pub listed: usize,
    /// The attributes that would change.
    pub changes: Vec<Reclassification>,
}

/// A change to one attribute of a device.
#[derive(Debug, Serialize, ToSchema)]
pub struct Reclassification {
    /// Device ID.
    #[schema(value_type = String, example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub device: DeviceId,
    /// Attribute, such as `class` or `os`.
    pub field: String,
    /// Current value.
    pub before: Option<String>,
    /// Value after the change.
    pub after: Option<String>,
}
