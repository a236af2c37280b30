//! Uploads of capture files.

use serde::Serialize;

use crate::ToSchema;

/// Whether this node takes captures.
#[derive(Serialize, ToSchema)]
pub struct CaptureSupport {
    /// True for `wardmesh serve` while it captures on no interface.
    pub accepted: bool,
    /// The site of the built-in sensor, at which a capture's devices appear.
    pub site: Option<String>,
}

/// The result of an upload.
#[derive(Serialize, ToSchema)]
pub struct CaptureImport {
    /// `imported`, `running` if the sensor needs over 20 seconds, or `known` if the same file was imported before.
    pub status: &'static str,
}
