//! The node's version.

use serde::Serialize;

use crate::ToSchema;

/// Build information.
#[derive(Debug, Serialize, ToSchema)]
pub struct Version {
    /// Program name: `wardmesh-aggregator`.
    pub name: &'static str,
    /// Software version.
    pub version: &'static str,
    /// Newest apply (state machine) version that this build supports.
    pub apply_version: u16,
    /// API version, as used in paths.
    pub api: &'static str,
}
