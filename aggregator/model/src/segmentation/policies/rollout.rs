//! Approval, confirmation and withdrawal of a policy.

use std::collections::BTreeMap;

use serde::Deserialize;
use wardmesh_domain::state::resources::segmentation::Prefix;

use crate::ToSchema;
use crate::segmentation::consent::Risk;

/// The simulation to approve.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ApprovePolicy {
    /// Site ID; by default every site where the revision was simulated on traffic.
    pub site: Option<String>,
    /// The revision that the approver has read. The answer is 409 if a later one has replaced it.
    pub revision: Option<u64>,
    /// `not-needed`, `covered` or `open` for each open need of the simulation, and `hosts` for a network or a name. None changes a rule.
    pub answers: BTreeMap<String, String>,
    /// The risks that the approver accepts. A short history, or a need without an answer, is refused unless it is named here.
    pub accept: Vec<Risk>,
    /// Reason for the audit log.
    pub reason: String,
}

/// The rules that were loaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmPolicy {
    /// Site ID.
    pub site: String,
    /// Revision; by default that of the last complete approval.
    pub revision: Option<u64>,
    /// All prefixes in which the rules are loaded, if the export was limited. By default those of the previous confirmation, or the whole site if the stamp says so.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    pub networks: Vec<Prefix>,
    /// The format that was loaded, which the stamp in `loaded` overrides. Without either, that of the previous confirmation.
    pub format: Option<String>,
    /// The equipment's own listing of its rules, such as the output of `nft list ruleset`. It must have the export's stamp, and is not stored.
    pub loaded: Option<String>,
    /// Record that the rules are gone, unless `loaded` has them. That raises `policy-drift`.
    #[serde(default)]
    pub record_missing: bool,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// The site whose rules were unloaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WithdrawPolicy {
    /// Site ID.
    pub site: String,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
