//! Software bills of materials.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::sets::{Gap, ProductStatus};

/// An SBOM and the equipment that it describes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Sbom)]
pub struct SbomRow {
    /// SBOM ID, derived from vendor, model and firmware.
    pub id: String,
    /// Manufacturer.
    pub vendor: String,
    /// Model name.
    pub model: String,
    /// Firmware version or range; null for every version.
    pub firmware: Option<String>,
    /// Format of the imported document.
    pub format: String,
    /// Number of components.
    pub component_count: usize,
    /// Number of VEX statements.
    pub statement_count: usize,
    /// Number of devices and CMMS entries that have, or may have, this model and firmware.
    pub devices: usize,
}

/// The stored SBOM after an import.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SbomImported {
    #[serde(flatten)]
    pub row: SbomRow,
    /// Parts of the SBOM that cannot be matched.
    pub warnings: Vec<String>,
}

/// An SBOM with its content.
#[derive(Debug, Serialize, ToSchema)]
pub struct SbomDetail {
    #[serde(flatten)]
    pub row: SbomRow,
    /// Components, with nested ones flattened.
    pub components: Vec<SbomComponent>,
    /// VEX statements, oldest first.
    pub statements: Vec<VexStatement>,
}

/// A component of an SBOM.
#[derive(Debug, Serialize, ToSchema)]
pub struct SbomComponent {
    /// Component name.
    pub name: String,
    /// Version; empty if not stated.
    pub version: String,
    /// Supplier; empty if not stated.
    pub supplier: String,
    /// ID in the document, package URLs and CPE names.
    pub references: Vec<String>,
    /// Why it cannot be checked for vulnerabilities, as in `meta.coverage`; null if it can.
    #[schema(value_type = Option<String>)]
    pub not_checked: Option<Gap>,
}

/// A manufacturer's statement on one vulnerability.
#[derive(Debug, Serialize, ToSchema)]
pub struct VexStatement {
    /// CVE or other vulnerability ID.
    pub vulnerability: String,
    /// `affected`, `under_investigation`, `unknown`, `fixed` or `not_affected`.
    #[schema(value_type = String, example = "fixed")]
    pub status: ProductStatus,
    /// Component reference; empty for the whole product.
    pub target: String,
    /// Versions of the target; empty for all.
    pub versions: String,
    /// Reason for the status.
    pub justification: String,
}
