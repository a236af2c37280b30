//! Exposures, and decisions about them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Dispositions;
use crate::members::Time;
use crate::sets::{Disposition, Gap, RiskLevel, SoftwareKind, Standing, Urgency};
use crate::vulnerabilities::advisories::AdvisedView;

/// A device, or listed equipment that no sensor has seen.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = MatchedEquipment)]
pub struct EquipmentView {
    /// Device ID. If `seen` is false, an ID that starts with `asset_` and names the CMMS entry.
    pub device: String,
    /// Whether a sensor has seen the equipment on the network.
    pub seen: bool,
    /// Display name.
    pub name: String,
    /// Sites where the device was seen, or the site of the CMMS entry.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Latest IP address.
    pub ip: Option<String>,
    /// MAC address.
    pub mac: Option<String>,
    /// Asset tag.
    pub asset_tag: Option<String>,
    /// Serial number.
    pub serial: Option<String>,
    /// Location within the site.
    pub location: Option<String>,
    /// CMMS list of equipment that has not been seen.
    pub list: Option<String>,
}

/// An advisory with counts of matching devices.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct MatrixRow {
    /// Advisory ID.
    pub advisory: String,
    /// Advisory title.
    pub title: String,
    /// The advisory's CVEs that are known exploited, according to the imported KEV catalogue
    /// or their own records.
    pub known_exploited: Vec<String>,
    /// Highest priority among the advisory's exposures, from 0 to 1,000.
    pub score: u16,
    /// When to act on the most urgent of them: `now`, `soon` or `routine`. Null unless one is open.
    #[schema(value_type = Option<String>)]
    pub urgency: Option<Urgency>,
    /// The days within which to act, by that urgency.
    pub act_within_days: Option<u16>,
    /// Device counts by site and exposure status: `{"north": {"affected": 3}}`. Listed equipment
    /// without a site is under `(no site)`.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, u32>>)]
    pub sites: SiteCounts,
    /// Highest CVSS base score.
    pub cvss: Option<f64>,
    /// Rating of that score.
    #[schema(value_type = Option<String>)]
    pub severity: Option<RiskLevel>,
    /// Number of devices in the status `affected`, `likely` or `unknown`.
    pub devices: u32,
    /// With `group=software`: the software that the row stands for. The advisory is then its most
    /// urgent CVE, and each device counts under the status of its most urgent exposure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupView>,
}

/// A disposition for a model.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ModelDispositionRequest {
    /// Advisory ID.
    pub advisory: String,
    /// Model name, in any spelling that the product catalogue knows.
    pub model: String,
    /// Manufacturer. Omit for any.
    pub vendor: Option<String>,
    /// Firmware version or range. Omit for all.
    pub firmware: Option<String>,
    /// Site. Omit for all; a site-scoped caller must give one.
    pub site: Option<String>,
    /// Disposition; `null` clears the current one.
    #[schema(value_type = Option<Dispositions>, inline)]
    pub state: Option<String>,
    /// Expiry date or time (RFC 3339). Omit for no expiry.
    pub until: Option<String>,
    /// Cover all flaws that the software with this advisory has now.
    #[serde(default)]
    pub whole_software: bool,
    /// Reason for the audit log, at most 1,000 bytes.
    pub reason: String,
}

/// The equipment that a disposition covers.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DispositionScope {
    /// Advisory ID, or `software:NAME` for all flaws of a software.
    pub advisory: String,
    /// Manufacturer; empty for any.
    pub vendor: String,
    /// Model name.
    pub model: String,
    /// Firmware version or range; empty for all.
    pub firmware: String,
    /// Site; null for all.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Number of units that the advisory matches now.
    pub devices: usize,
}

/// The effect of a disposition for a model.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SetDisposition {
    #[serde(flatten)]
    pub scope: DispositionScope,
    /// Number of those units that keep another disposition of their own.
    pub overruled: usize,
}

/// A disposition for a model that is in force.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelDisposition {
    #[serde(flatten)]
    pub scope: DispositionScope,
    /// The decision.
    pub treatment: TreatmentView,
}

/// A firmware, operating system, server, toolkit or component.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Software)]
pub struct SoftwareView {
    /// `firmware`, `os`, `server`, `toolkit` or `component`.
    #[schema(value_type = String, example = "firmware")]
    pub kind: SoftwareKind,
    /// Product name.
    pub name: String,
    /// Maker, if known.
    pub vendor: Option<String>,
    /// Version, if known.
    pub version: Option<String>,
    /// The attribute that names it, such as `http.server`, or `people.inventory`, `people.said` or `sbom`.
    pub source: String,
    /// For an operating system from a list with dates: the day on which that last heard from the device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<String>,
    /// Each version with its source, if the device and a label or the CMMS disagree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflict: Vec<ClaimView>,
    /// Why it was not checked for vulnerabilities, as a key of `meta.coverage.reasons`; null if it was.
    #[schema(value_type = Option<String>)]
    pub not_checked: Option<Gap>,
    /// The same in words, or `checked`.
    pub coverage: String,
}

/// A version according to one source.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = VersionClaim)]
pub struct ClaimView {
    /// Version.
    pub version: String,
    /// Source, such as `hl7.firmware` or `people.inventory`.
    pub source: String,
}

/// The disposition of an exposure.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TreatmentRequest {
    /// Disposition; `null` clears the current one.
    #[schema(value_type = Option<Dispositions>, inline)]
    pub state: Option<String>,
    /// Expiry date or time (RFC 3339). Omit for no expiry.
    #[serde(default)]
    #[schema(example = "2027-06-30T00:00:00Z")]
    pub until: Option<String>,
    /// Cover all flaws that the exposure's software has now on this device.
    #[serde(default)]
    pub whole_software: bool,
    /// Reason for the audit log, at most 1,000 bytes.
    #[schema(example = "The pump's network has a filter in front of it")]
    pub reason: String,
}

/// A match between a device and an advisory.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Exposure)]
pub struct ExposureView {
    /// Exposure ID: the device ID and advisory ID, joined by `~`.
    #[schema(example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX~ICSMA-22-174-01")]
    pub id: String,
    #[serde(flatten)]
    pub equipment: EquipmentView,
    /// Advisory ID.
    pub advisory: String,
    /// Advisory title.
    pub title: String,
    /// The advisory's CVE IDs that concern the device's products.
    pub cves: Vec<String>,
    /// The key of each flaw: its CVE ID, or else the advisory's ID. A device's rows with the same key are sources about one flaw.
    pub flaws: Vec<String>,
    /// Those CVEs that are known exploited, according to the imported KEV catalogue
    /// or their own records.
    pub known_exploited: Vec<String>,
    /// Highest CVSS base score among those CVEs.
    pub cvss: Option<f64>,
    /// Highest EPSS probability among those CVEs, in parts per million.
    pub likelihood: Option<u32>,
    /// The advisory's main remediation for the product.
    pub remedy: Option<String>,
    /// First version that is not affected, if the advisory states one.
    pub fixed_version: Option<String>,
    /// Exposure status: `affected`, `likely`, `unknown`, `mitigated`, `accepted`, `fixed` or
    /// `not_affected`.
    #[schema(value_type = String, example = "affected")]
    pub state: Standing,
    /// Reason for the exposure status.
    pub reason: String,
    /// Exposure priority and its factors.
    pub priority: PriorityView,
    /// When to act: `now`, `soon` or `routine`. Null unless the exposure is open.
    #[schema(value_type = Option<String>)]
    pub urgency: Option<Urgency>,
    /// The days within which to act, by its urgency.
    pub act_within_days: Option<u16>,
    /// The device's product that determined the status.
    pub installed: InstalledView,
    /// The advisory's product that determined the status.
    pub affected: AdvisedView,
    /// Active disposition, if any.
    pub treatment: Option<TreatmentView>,
    /// With `group=software`: the exposures of the same software that this one stands for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupView>,
}

/// The CVEs of one software.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = ExposureGroup)]
pub struct GroupView {
    /// Name and version, for the `software` filter.
    pub software: String,
    /// Number of CVEs.
    pub cves: usize,
    /// Number of known exploited CVEs.
    pub known_exploited: usize,
}

/// The priority of an exposure: the product of three factors.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Priority)]
pub struct PriorityView {
    /// Exposure priority, from 0 to 1,000.
    pub score: u16,
    /// Confidence that the device is vulnerable.
    pub exposure: TermView,
    /// Likelihood of an attack: the signs of exploitation, and the way to the flaw.
    pub exploitation: TermView,
    /// Criticality of the device.
    pub criticality: TermView,
}

/// One factor of an exposure priority.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = PriorityTerm)]
pub struct TermView {
    /// Weight, from 0 to 1,000.
    pub weight: u16,
    /// Explanation of the weight.
    pub because: String,
}

/// A product reported by a device.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = InstalledProduct)]
pub struct InstalledView {
    /// Product name, as reported or derived from the software name.
    pub name: String,
    /// Version that determined the status, or else the first observed version.
    pub version: Option<String>,
    /// Source attribute, such as `dicom.implementation_version_name`.
    pub source: String,
    /// Each version with its source, if the device and a label or the CMMS disagree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflict: Vec<ClaimView>,
}

/// The disposition of an exposure.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Treatment)]
pub struct TreatmentView {
    /// Equipment that the disposition covers: `device`, `model` or `virtual_patch`.
    #[schema(value_type = String, example = "device")]
    pub scope: TreatmentScope,
    /// Present if it covers all flaws of this software.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub software: Option<String>,
    /// Disposition: `mitigated`, `accepted` or `fixed`.
    #[schema(value_type = Option<String>)]
    pub state: Option<Disposition>,
    /// Reason for the disposition.
    pub reason: String,
    /// User who made the change.
    pub by: String,
    /// Time the disposition was set.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Expiry time; null for no expiry.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
}

/// Devices at one site, by how they stand to an advisory; those without any are left out.
pub type SiteCounts = BTreeMap<String, BTreeMap<String, u32>>;

wardmesh_common::closed_set! {
    pub enum TreatmentScope { Device = "device", Model = "model", VirtualPatch = "virtual_patch" }
}
