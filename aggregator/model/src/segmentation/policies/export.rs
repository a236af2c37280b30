//! Probes that check an exported policy.

use serde::Serialize;

use crate::ToSchema;

/// A connection to test exported rules with.
#[derive(Debug, Serialize, ToSchema)]
pub struct PolicyProbe {
    /// Whether it is a generated stranger's and must be dropped. The others were recorded and must pass.
    pub stranger: bool,
    /// Client address.
    pub source: String,
    /// Server address.
    pub destination: String,
    /// `tcp` or `udp`.
    pub protocol: String,
    /// Server port.
    pub port: u16,
}

/// The test connections of one revision at one site.
#[derive(Debug, Serialize, ToSchema)]
pub struct PolicyProbes {
    /// Revision that they belong to.
    pub revision: u64,
    /// The connections.
    pub probes: Vec<PolicyProbe>,
}
