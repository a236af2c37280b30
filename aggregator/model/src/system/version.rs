//! The node's version.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// Build information.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Version {
    /// Program name: `wardmesh-aggregator`.
    pub name: String,
    /// Software version.
    pub version: String,
    /// Newest apply (state machine) version that this build supports.
    pub apply_version: u16,
    /// API version, as used in paths.
    pub api: String,
}
