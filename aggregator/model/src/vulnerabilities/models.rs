//! Device models, their firmware and their links to products.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::inventory::flows::FlowDirection;
use crate::members::Time;
use crate::sets::{Outcome, Relation, Standing};

/// The list that is right about a model's firmware.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FirmwareListRequest {
    /// Manufacturer, as listed.
    #[serde(default)]
    pub vendor: String,
    /// Model name, as listed. Empty for equipment without a listed model.
    pub model: String,
    /// Name of the list.
    pub list: String,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}

/// One decision about a model and a product.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct LinkView {
    /// Manufacturer; empty if the units have none.
    pub vendor: String,
    /// Model name.
    pub model: String,
    /// `is`, `is_not`, or `imported` until somebody confirms it.
    #[schema(value_type = String, example = "undecided")]
    pub relation: Relation,
    /// `vendor:name`, as a source has it.
    pub product: String,
}

/// Decisions about one model. Products that are not named keep their relation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkRequest {
    /// Manufacturer. Omit it only if the units have none.
    pub vendor: Option<String>,
    /// Model name.
    pub model: String,
    /// The products that are this model or its firmware. They win over the other two lists.
    #[serde(default)]
    pub is: Vec<String>,
    /// The candidates that are not. This removes no automatic match.
    #[serde(default)]
    pub is_not: Vec<String>,
    /// The products whose decision is withdrawn.
    #[serde(default)]
    pub undecided: Vec<String>,
}

/// The result of importing links.
#[derive(Debug, Serialize, ToSchema)]
pub struct ImportedLinks {
    /// Number of links and rejections that were read. Without `confirm`, rejections are left out.
    pub rows: usize,
    /// Number of models whose links changed. A product that people here have decided keeps its relation.
    pub models_changed: usize,
}

/// The end of a model's support.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SupportRequest {
    /// Manufacturer. Omit for any.
    pub vendor: Option<String>,
    /// Model name, in any spelling that the product catalogue knows.
    pub model: String,
    /// The last day of support; `null` removes it.
    #[schema(example = "2028-06-30")]
    pub date: Option<String>,
    /// The source of the date, such as a letter.
    pub source: Option<String>,
}

/// The connections of a model's units.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelTraffic {
    /// Start of the period.
    #[schema(value_type = String, format = DateTime)]
    pub since: Time,
    /// Number of units.
    pub units: usize,
    /// Those whose traffic was read: up to 20 of each site and firmware.
    pub sampled: usize,
    /// Those of them with any traffic, by firmware. A version that is missing here could not be compared.
    pub observed: BTreeMap<String, usize>,
    /// Up to 200 kinds of connection: first those that a newer firmware introduced, then the most common.
    pub connections: Vec<ModelConnection>,
    /// Number of kinds of connection.
    pub connection_count: usize,
}

/// One kind of connection.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelConnection {
    /// `outbound` if the unit opens it, or else `inbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: FlowDirection,
    /// Such as `hl7 tcp/2575`.
    pub service: String,
    /// The name or address of an external host, or the class of an internal one.
    pub peer: String,
    /// Whether the peer is external.
    pub external: bool,
    /// Sites where it was seen.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Units that have it, by firmware.
    pub versions: BTreeMap<String, usize>,
    /// The oldest firmware that has it, if an older one was observed without it.
    pub introduced_by: Option<String>,
    /// For such a connection, what each site's policies would do.
    pub policies: Vec<PolicyOutcome>,
}

/// The effect of one site's rules on a connection.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PolicyOutcome {
    /// Policy name.
    pub policy: String,
    /// Site.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Whether these rules are deployed, rather than only simulated or approved.
    pub deployed: bool,
    /// `blocked`, `allowed`, or `check` if the service is allowed only to other hosts.
    #[schema(value_type = String, example = "blocked")]
    pub outcome: Outcome,
}

/// A model's units, advisories, recalls and SBOMs.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct ModelReview {
    /// Manufacturer, as given or as the units have it.
    pub vendor: Option<String>,
    /// Model name.
    pub model: String,
    /// Device class.
    pub class: Option<String>,
    /// Units that sensors have seen, by site and firmware.
    pub units: Vec<ModelUnits>,
    /// Number of those units. One that was seen at several sites counts once.
    pub seen: u64,
    /// Listed units that no sensor has seen.
    pub unseen: u64,
    /// Those of them that may be among the seen ones.
    pub listed_twice: u64,
    /// The ID of one unit that a sensor has seen.
    pub example: Option<String>,
    /// The firmware versions that were assessed; an empty one stands for an unknown version.
    pub versions: BTreeSet<String>,
    /// Up to 200 matching advisories, the most urgent first.
    pub advisories: Vec<ModelAdvisory>,
    /// Number of matching advisories.
    pub advisory_count: usize,
    /// Numbers of the matching recalls.
    pub recalls: BTreeSet<String>,
    /// IDs of the SBOMs that describe it.
    pub sboms: BTreeSet<String>,
    /// The end of support of each operating system that its units run, if that has passed.
    pub end_of_support: BTreeMap<String, String>,
    /// The last day of the model's own support, if it was entered.
    pub support_ends: Option<String>,
    /// The source of that date.
    pub support_source: Option<String>,
    /// Why the answer may be incomplete.
    pub limits: BTreeSet<String>,
}

/// The units of a model with one firmware at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelUnits {
    /// Site.
    pub site: String,
    /// Firmware; null if it is unknown.
    pub firmware: Option<String>,
    /// Number of units.
    pub count: u64,
}

/// An advisory that names a model.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelAdvisory {
    /// Advisory ID.
    pub id: String,
    /// Title.
    pub title: String,
    /// Highest CVSS base score.
    pub cvss: Option<f64>,
    /// Whether one of its CVEs is known to be exploited.
    pub known_exploited: bool,
    /// Version that fixes it.
    pub fixed_version: Option<String>,
    /// The worst status of each firmware, before any disposition.
    #[schema(value_type = BTreeMap<String, String>)]
    pub versions: BTreeMap<String, Standing>,
}
