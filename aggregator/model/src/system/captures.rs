//! Uploads of capture files.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// Whether this node takes captures.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct CaptureSupport {
    /// True for `wardmesh serve` while it captures on no interface.
    pub accepted: bool,
    /// The site of the built-in sensor, at which a capture's devices appear.
    pub site: Option<String>,
}

/// The result of an upload.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct CaptureImport {
    /// `imported`, `running` if the sensor needs over 20 seconds, or `known` if the same file was imported before.
    #[schema(value_type = String, example = "imported")]
    pub status: CaptureStatus,
}

wardmesh_common::closed_set! {
    pub enum CaptureStatus { Imported = "imported", Running = "running", Known = "known" }
}
