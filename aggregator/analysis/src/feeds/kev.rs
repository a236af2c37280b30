//! CISA's Known Exploited Vulnerabilities catalogue.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;
use wardmesh_common::advisory::KnownExploited;

use super::freshness::iso_date;
use super::{CVE, cve};
use crate::files::{Faults, FileError, Sheet, days, json};

/// Columns that tell the catalogue from other lists of CVEs.
pub(super) const OWN_COLUMNS: &[&str] =
    &["dateadded", "vendorproject", "knownransomwarecampaignuse"];

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Probe {
    catalog_version: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Catalogue {
    catalog_version: String,
    vulnerabilities: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    #[serde(rename = "cveID")]
    cve: String,
}

pub(super) fn from_json(bytes: &[u8]) -> Result<Option<KnownExploited>, FileError> {
    if json::<Probe>(bytes)?.catalog_version.is_none() {
        return Ok(None);
    }
    let Catalogue { catalog_version: version, vulnerabilities } = json(bytes)?;
    let cves = vulnerabilities.iter().map(|entry| entry.cve.trim().to_ascii_uppercase()).collect();
    Ok(Some(KnownExploited { version, cves }))
}

/// The table has no version, so its latest `dateAdded` stands in.
pub(super) fn from_table(mut sheet: Sheet) -> Result<KnownExploited, Faults> {
    let columns = [CVE, &["dateadded"]].map(|names| sheet.column(names));
    let (mut cves, mut latest) = (BTreeSet::new(), None);
    sheet.each(|row| {
        let [id, added] = columns.map(|column| row.cell(column).unwrap_or_default());
        let (year, number) = cve(id)?;
        cves.insert(format!("CVE-{year}-{number:04}"));
        // The earlier reading of 1/2/2026 cannot make an old catalogue replace a newer one.
        latest = latest.max(days(&added.to_lowercase()).into_iter().min());
        Ok(())
    })?;
    Ok(KnownExploited { version: latest.map(iso_date).unwrap_or_default().replace('-', "."), cves })
}
