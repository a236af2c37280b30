//! How people sign in, and what should change about it.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// Access control at the node serving the request.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = AccessSettings)]
pub struct AccessView {
    /// Whether the node has the key for local accounts.
    pub local_accounts: bool,
    /// Number of enabled people.
    pub people: usize,
    /// Number of local accounts that were enrolled with another key, and so cannot sign in here.
    pub unreadable_accounts: usize,
    /// The stricter settings that are off.
    pub recommendations: Vec<Recommendation>,
    /// `http.require_mfa`.
    pub require_mfa: bool,
    /// `http.idle_timeout`.
    pub idle_timeout_seconds: Option<u64>,
    /// `delivery.allowed_networks`.
    pub allowed_networks: Vec<String>,
    /// `delivery.secret_hosts`; empty unless the caller manages the cluster.
    pub secret_hosts: Vec<String>,
    /// The `NAME=HOST` pairs that the sinks and connectors use.
    pub secret_hosts_in_use: Vec<String>,
}

/// A stricter setting that is off.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Recommendation {
    /// The configuration key or flag.
    pub setting: String,
    /// What is possible without it.
    pub risk: String,
}
