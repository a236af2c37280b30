//! Whether one host can reach another.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// Whether a new connection passes the rules of a site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachAnswer {
    /// The client's address.
    pub from: String,
    /// The server's address.
    pub to: String,
    /// Whether it passes every policy, patch and block that is in force. Other filters are not known.
    pub passes: bool,
    /// The same as a sentence, with the deciding rule.
    pub answer: String,
    /// The verdict of each revision that covers either end.
    pub verdicts: Vec<ReachVerdict>,
}

/// The verdict of one revision.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachVerdict {
    /// Policy name.
    pub policy: String,
    /// Revision number.
    pub revision: u64,
    /// `in-force`; `bypassed` if the connection stays within a subnet and meets no router; `missing` if the
    /// rules are gone; `unknown` for a list of addresses in your own rule; or `monitoring` or `simulated` for a revision
    /// that is not deployed.
    #[schema(value_type = String, example = "in-force")]
    pub state: Enforcement,
    /// Whether it allows the connection.
    pub passes: bool,
    /// The deciding entry.
    pub entry: String,
    /// Its position in the policy, from 1; null for an exemption or the default.
    pub rule: Option<usize>,
}

wardmesh_common::closed_set! {
    pub enum Enforcement {
        InForce = "in-force",
        Bypassed = "bypassed",
        Missing = "missing",
        Unknown = "unknown",
        Monitoring = "monitoring",
        Simulated = "simulated",
    }
}
