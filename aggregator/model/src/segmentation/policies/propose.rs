//! Requests to learn a policy or propose a virtual patch.

use serde::Deserialize;
use wardmesh_domain::state::resources::segmentation::{Ports, Prefix};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::PolicyLevels;

/// The devices and the traffic to learn from. It needs `networks`, or at least one of `class`, `vendor` and `model`.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LearnPolicy {
    /// Device class, with its subclasses.
    pub class: Option<String>,
    /// Vendor.
    pub vendor: Option<String>,
    /// Model.
    pub model: Option<String>,
    /// Prefixes to cover at `site`, with every host in them. The level is then `contain` or `boundary`.
    #[schema(value_type = Vec<String>)]
    pub networks: Vec<Prefix>,
    /// Addresses or prefixes within them to leave uncovered.
    #[schema(value_type = Vec<String>)]
    pub except: Vec<Prefix>,
    /// The traffic to allow beside the learned services. Start with `contain`, and go on to `boundary`.
    #[schema(value_type = Option<PolicyLevels>, inline)]
    pub level: Option<String>,
    /// Site ID; by default all sites.
    pub site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    pub since: Option<String>,
    /// End of the traffic.
    pub until: Option<String>,
    /// Reason for the audit log.
    pub reason: String,
}

/// A virtual patch to propose.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPatch {
    /// Advisory ID, or a CVE that only one advisory names.
    pub advisory: String,
    /// Site ID; by default all sites.
    pub site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    pub since: Option<String>,
    /// End of the traffic.
    pub until: Option<String>,
    /// Restrict only these TCP and UDP ports or ranges.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    pub ports: Vec<Ports>,
    /// Restrict every port, even if the advisory names a service.
    #[serde(default)]
    pub all_ports: bool,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
