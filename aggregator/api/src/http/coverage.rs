//! The part of `meta` that says which devices an answer about vulnerabilities covers.

use wardmesh_model::vulnerabilities::coverage::CoverageView;
use wardmesh_vulnerabilities::exposures::{Coverage, Gap};

pub(crate) fn coverage_view(coverage: &Coverage, warnings: Vec<String>) -> CoverageView {
    CoverageView {
        summary: coverage.in_words(),
        devices: coverage.devices(),
        checked: coverage.checked,
        partly_checked: coverage.partly_checked,
        not_checked: coverage.not_checked,
        reasons: Gap::ALL
            .map(|gap| gap.as_str().to_owned())
            .into_iter()
            .zip(coverage.gaps)
            .collect(),
        notes: Vec::new(),
        warnings,
    }
}
