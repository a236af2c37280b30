//! CISA's Known Exploited Vulnerabilities catalogue.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;
use wardmesh_domain::advisory::KnownExploited;
use wardmesh_domain::documents::{RequiredAction, RequiredActions};
use wardmesh_files::{Faults, FileError, Sheet, days, json};
use wardmesh_inventory::local_time::iso_date;

use super::{CVE, cve};
use crate::advisories::records::is_link;
use crate::recalls::abridged;

/// The length that is kept of one entry's advice. CISA's longest action has about 700 characters.
const ACTION_CHARS_MAX: usize = 1_000;
const LINKS_MAX: usize = 2;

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
    #[serde(default, rename = "requiredAction")]
    action: serde_json::Value,
    #[serde(default)]
    notes: serde_json::Value,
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

/// The required actions of a catalogue that [`super::read`] has accepted, by the year of their CVEs.
pub fn required_actions(bytes: &[u8]) -> BTreeMap<u16, RequiredActions> {
    let mut years = BTreeMap::<_, RequiredActions>::new();
    let mut add = |id: &str, text: &str, notes: &str| {
        let Some((year, number)) = cve(id.trim()).ok().filter(|_| !text.trim().is_empty()) else {
            return;
        };
        let mut action =
            RequiredAction { text: abridged(text, ACTION_CHARS_MAX), ..RequiredAction::default() };
        let words = notes.split([' ', ';', ',', '\n']).map(|word| word.trim_end_matches('.'));
        let links = words.filter(|word| is_link(word) && !word.contains("//nvd.nist.gov/"));
        action.links = links.take(LINKS_MAX).map(str::to_owned).collect();
        years.entry(year).or_default().actions.insert(format!("CVE-{year}-{number:04}"), action);
    };
    if let Ok(catalogue) = json::<Catalogue>(bytes) {
        for Entry { cve, action, notes } in &catalogue.vulnerabilities {
            add(cve, action.as_str().unwrap_or_default(), notes.as_str().unwrap_or_default());
        }
    } else if let Ok(mut sheet) = Sheet::read(bytes, &[CVE]) {
        let columns = [CVE, &["requiredaction"], &["notes"]].map(|names| sheet.column(names));
        for row in sheet.rows() {
            let [id, action, notes] = columns.map(|column| row.cell(column).unwrap_or_default());
            add(id, action, notes);
        }
    }
    years
}
