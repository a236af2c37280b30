//! The Exploit Prediction Scoring System (EPSS), as FIRST publishes it each day in CSV: how likely
//! a vulnerability is to be used in an attack within 30 days.

use std::collections::BTreeMap;

/// The scores of one EPSS file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scored {
    /// The `score_date` in the file's `#` comment line, or the start of that line if it has none.
    /// Empty if there is no such line.
    pub version: String,
    /// For each CVE year, the pairs of CVE number and probability in parts per million, sorted by
    /// number.
    pub years: BTreeMap<u16, Vec<(u32, u32)>>,
}

/// The year and the number of a CVE id; `None` unless it is `CVE-` and two numbers.
#[must_use]
pub fn cve(id: &str) -> Option<(u16, u32)> {
    let (year, number) = id.strip_prefix("CVE-")?.split_once('-')?;
    Some((year.parse().ok()?, number.parse().ok()?))
}
