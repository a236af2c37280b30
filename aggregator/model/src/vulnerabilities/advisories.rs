//! Advisories and makers' letters.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Ratings;
use crate::members::Time;
use crate::sets::{ProductStatus, RiskLevel, Standing};
use crate::vulnerabilities::coverage::CoverageView;
use crate::vulnerabilities::exposures::SiteCounts;

/// A vulnerability advisory.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Advisory)]
pub struct AdvisoryRow {
    /// Advisory ID assigned by the publisher.
    #[schema(example = "ICSMA-22-174-01")]
    pub id: String,
    /// Advisory title.
    pub title: String,
    /// CVE IDs covered by the advisory.
    pub cves: Vec<String>,
    /// The advisory's CVEs that are known exploited, according to the imported KEV catalogue
    /// or their own records.
    pub known_exploited: Vec<String>,
    /// Number of products listed.
    pub products: usize,
    /// Time of the latest import that created or changed the advisory.
    #[schema(value_type = String, format = DateTime)]
    pub imported_at: Time,
    #[serde(flatten)]
    pub publication: AdvisoryPublication,
}

/// An advisory with its products.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AdvisoryDetail {
    #[serde(flatten)]
    pub row: AdvisoryRow,
    /// The impact in the publisher's words.
    pub summary: Option<String>,
    /// Whether the CVE was rejected, or all its records or the letter were withdrawn.
    pub withdrawn: bool,
    /// The vulnerabilities, known exploited ones first and then by severity.
    pub vulnerabilities: Vec<AdvisoryVulnerability>,
    /// Affected products as published.
    pub affected: Vec<AdvisedView>,
    /// Products that the advisory lists as fixed or not affected.
    pub unaffected: Vec<AdvisedView>,
    /// CVSS scores and vectors.
    pub scores: Vec<AdvisoryScore>,
    /// Remediations as published.
    pub remediations: Vec<AdvisoryRemediation>,
    /// Other advisories with the requested CVE or ID.
    pub see_also: Vec<String>,
    /// Highest EPSS probability of exploitation within 30 days among the CVEs, in parts per
    /// million.
    pub likelihood: Option<u32>,
    /// Number of matching devices by site and exposure status.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, u32>>)]
    pub sites: SiteCounts,
    /// Product versions installed on matching devices.
    pub installed: Vec<VersionView>,
    /// The devices that were checked for the requested advisory or CVE, and those that could not be.
    pub coverage: CoverageView,
}

/// Devices with one version of a product.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = InstalledVersion)]
pub struct VersionView {
    /// Product name reported by the devices.
    pub name: String,
    /// Product version, if observed.
    pub version: Option<String>,
    /// Exposure status.
    #[schema(value_type = String, example = "affected")]
    pub state: Standing,
    /// Number of devices.
    pub devices: u32,
}

/// Publication data. Null for advisories imported before the cluster's upgrade to apply version 2.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AdvisoryPublication {
    /// Highest CVSS base score.
    pub cvss: Option<f64>,
    /// Rating of that score: `none`, `low`, `medium`, `high` or `critical`.
    #[schema(value_type = Option<String>)]
    pub severity: Option<RiskLevel>,
    /// Publisher's name.
    pub publisher: Option<String>,
    /// Document version.
    pub revision: Option<String>,
    /// Release time of this revision.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub released_at: Option<Time>,
    /// For a CVE: the time at which its first record was published.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub published_at: Option<Time>,
    /// Address of the published advisory.
    pub url: Option<String>,
}

/// A CVSS score.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AdvisoryScore {
    /// CVE ID, if the vulnerability has one.
    pub cve: Option<String>,
    /// CVSS base score.
    pub cvss: f64,
    /// CVSS vector.
    pub vector: String,
}

/// A remediation as published.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AdvisoryRemediation {
    /// CSAF category, such as `vendor_fix` or `mitigation`.
    pub category: String,
    /// Instructions.
    pub details: String,
    /// Address of the fix or of further information.
    pub url: Option<String>,
}

/// A product listed in an advisory.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = AdvisedProduct)]
pub struct AdvisedView {
    /// Vendor as published.
    pub vendor: String,
    /// Product name as published.
    pub name: String,
    /// Affected versions as published; empty for all versions.
    pub versions: String,
    /// Whether the version range could be parsed for matching.
    pub understood: bool,
    /// Product status, such as `affected`, `under_investigation` or `fixed`.
    #[schema(value_type = String, example = "fixed")]
    pub status: ProductStatus,
    /// CVE IDs for which the product has this status.
    pub cves: Vec<String>,
    /// Product that contains or runs this one.
    pub part_of: Option<String>,
}

/// One vulnerability of an advisory.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AdvisoryVulnerability {
    /// CVE ID, if it has one.
    pub cve: Option<String>,
    /// The flaw in the publisher's words.
    pub description: Option<String>,
    /// Highest CVSS base score.
    pub cvss: Option<f64>,
    /// The attack vector of that score in words, such as `needs local access`.
    pub attack_vector: String,
    /// Whether the imported KEV catalogue or its own record reports attacks.
    pub known_exploited: bool,
    /// EPSS probability, in parts per million.
    pub likelihood: Option<u32>,
}

/// Result of an import.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct Imported {
    /// Document type: `advisory` (CSAF), `known_exploited` (KEV), `epss`, or `records` (NVD, CVE
    /// JSON 5 or OSV, and any archive).
    #[schema(value_type = String, example = "advisory")]
    pub kind: DocumentKind,
    /// Advisory ID, catalogue version, or the ID of the first stored record.
    pub id: String,
    /// Number of CVEs in the document, or of stored records.
    pub cves: usize,
    /// Number of products listed.
    pub products: usize,
    /// Number of products whose version range could not be parsed.
    pub not_understood: usize,
    /// Present if a newer version is stored and nothing was changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skipped: Option<String>,
    /// Present if the document was stored in part, or under another ID.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
    /// Number of CSAF advisories that an archive held and that are now stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advisories: Option<usize>,
    /// Number of records that were left out because they name no watched product.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub filtered: Option<u64>,
}

/// A manufacturer's statement that some versions of a model have a flaw.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLetter {
    /// Manufacturer.
    pub vendor: String,
    /// Model name.
    pub model: String,
    /// The affected versions, such as `<2.5` or `1.0, 1.1`. Omit for all.
    pub versions: Option<String>,
    /// Severity. It counts as the lowest CVSS score of that rating.
    #[schema(value_type = Ratings, inline)]
    pub severity: String,
    /// What the manufacturer advises, at most 2,000 bytes.
    pub remedy: String,
    /// HTTP or HTTPS link to the letter.
    pub link: Option<String>,
    /// Title. By default it names the manufacturer and the model.
    pub title: Option<String>,
    /// The CVE IDs that the letter gives, at most 100.
    pub cves: Option<Vec<String>>,
    /// The ID of an earlier letter that this one corrects. An omitted link, title or list of CVEs then stays as it was.
    pub replaces: Option<String>,
}

wardmesh_common::closed_set! {
    #[derive(Default)]
    pub enum DocumentKind {
        #[default]
        Advisory = "advisory",
        KnownExploited = "known_exploited",
        Epss = "epss",
        Records = "records",
    }
}
