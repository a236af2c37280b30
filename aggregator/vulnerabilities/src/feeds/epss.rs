//! Daily scores of FIRST's Exploit Prediction Scoring System.

use std::collections::BTreeMap;

use wardmesh_domain::advisory::Scored;
use wardmesh_files::{Faults, Headings, Sheet};

use super::{CVE, cve};

pub(super) const SCORE: Headings<'_> = &["epss", "epssscore", "epssprobability"];

pub(super) fn from_table(mut sheet: Sheet) -> Result<Scored, Faults> {
    let columns = [CVE, SCORE].map(|names| sheet.column(names));
    let mut scores = BTreeMap::new();
    sheet.each(|row| {
        let [id, cell] = columns.map(|column| row.cell(column).unwrap_or_default());
        let key = cve(id)?;
        let score = per_million(cell)
            .ok_or_else(|| format!("'{cell:.40}' is not a probability from 0 to 1"))?;
        match *scores.entry(key).or_insert((score, row.line)) {
            (first, line) if first != score => {
                Err(format!("{id:.40} has another score on line {line}"))
            }
            _ => Ok(()),
        }
    })?;
    let date = sheet.title().find_map(|line| line.split_once("score_date:")?.1.get(..10));
    let mut scored = Scored { version: date.unwrap_or_default().to_owned(), ..Scored::default() };
    for ((year, number), (score, _)) in scores {
        scored.years.entry(year).or_default().push((number, score));
    }
    Ok(scored)
}

/// Reads `0.943`, `0,943`, `9.43e-1` and `94.3 %`.
fn per_million(cell: &str) -> Option<u32> {
    let (digits, scale) = cell.strip_suffix('%').map_or((cell, 1e6), |digits| (digits, 1e4));
    let parts = digits.trim().replace(',', ".").parse::<f64>().ok()? * scale;
    // Rounds down, allowing for the error of the multiplication.
    (0.0..=1e6).contains(&parts).then_some((parts + 1e-6) as u32)
}
