//! Filters the records of one file, and keeps the account that its import reports.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::advisory;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;

use super::archive::Item;
use super::products::Collected;
use super::{CveRecord, Origin, osv, read, unreadable};
use crate::exposures::OTHER_FILE;
use crate::feeds::freshness::NVD_FIRST_YEAR;

/// Invalid records that are named.
const REASONS_MAX: usize = 20;

#[derive(Debug, Default)]
pub struct Sweep {
    pub kept: u64,
    pub filtered: u64,
    pub invalid: u64,
    /// Why the first invalid records cannot be read.
    pub reasons: Vec<String>,
    /// The year and number of each CVE in the records that were left out.
    pub filtered_out: Vec<(u16, u32)>,
    /// The products of those records.
    pub left_out_products: Collected,
    /// The feed's time, or else that of the latest record.
    pub as_of: Option<Timestamp>,
    /// The number of records on all pages, if this file has fewer.
    pub total: Option<u64>,
    has_osv: bool,
    has_list: bool,
    ecosystems: BTreeMap<&'static str, u64>,
}

impl Sweep {
    /// Reads a record, and returns it if it is wanted. A file's only record always is.
    /// Of a list's invalid record, it returns a stand-in.
    pub fn take(
        &mut self,
        item: &Item<'_>,
        mut is_wanted: impl FnMut(&CveRecord) -> bool,
    ) -> Option<CveRecord> {
        let (json, layout, is_alone) = match *item {
            Item::Record { json, layout, is_alone } => (json, layout, is_alone),
            Item::Envelope { timestamp, records, total } => {
                self.total = total.filter(|total| *total > records);
                (self.as_of, self.has_list) = (timestamp.or(self.as_of), true);
                return None;
            }
            Item::Document { .. } => return None,
        };
        self.has_list |= !is_alone;
        let record = match read(json, layout).and_then(|record| record.check().map(|_| record)) {
            Ok(record) => record,
            Err(cause) => {
                self.refuse(&cause);
                return unreadable::stand_in(json, &cause)
                    .filter(|record| !is_alone && is_wanted(record));
            }
        };
        self.as_of = self.as_of.max(record.modified);
        if record.origin == Origin::Osv {
            self.has_osv = true;
            let mut own: Vec<_> =
                record.products().filter_map(|one| osv::ecosystem(&one.key)).collect();
            own.dedup();
            own.into_iter().for_each(|name| *self.ecosystems.entry(name).or_default() += 1);
        }
        if is_alone || is_wanted(&record) {
            self.kept += 1;
            return Some(record);
        }
        self.filtered += 1;
        self.left_out_products.add_record(&record);
        self.filtered_out.extend(record.cves.iter().filter_map(|cve| advisory::cve(cve)));
        None
    }

    fn refuse(&mut self, cause: &str) {
        self.invalid += 1;
        let number = self.kept + self.filtered + self.invalid;
        self.reasons.extend(
            (self.reasons.len() < REASONS_MAX).then(|| format!("record {number}: {cause}")),
        );
    }

    /// The feed and the part of it that a file with this path is; `None` for a single record.
    ///
    /// Only its name shows that a file has a whole year or ecosystem: a page of search results looks the same.
    pub fn part(&self, path: &str) -> Option<(Feed, String)> {
        let mut segments = path.rsplit('/');
        let (name, folder) = (segments.next()?, segments.next());
        let whole = match self.has_osv {
            true => {
                let named = osv::ECOSYSTEMS.iter().map(|(name, _)| *name).find(|known| {
                    self.ecosystems.contains_key(known)
                        && (folder == Some(known) || name.starts_with(known))
                });
                let commonest =
                    self.ecosystems.iter().max_by_key(|(_, count)| **count).map(|(name, _)| *name);
                named
                    .or(commonest.filter(|_| name.starts_with("all")))
                    .filter(|_| name.ends_with(".zip"))
                    .map(str::to_owned)
            }
            false => {
                let year = ["nvdcve-2.0-", "CVE-"]
                    .iter()
                    .find_map(|start| name.strip_prefix(start)?.split_once(".json"));
                let year = year
                    .and_then(|(year, _)| year.parse::<u16>().ok())
                    .filter(|year| *year >= NVD_FIRST_YEAR);
                year.filter(|_| self.total.is_none()).map(|year| year.to_string())
            }
        };
        let feed = if self.has_osv { Feed::Osv } else { Feed::Nvd };
        (self.has_list || whole.is_some())
            .then(|| (feed, whole.unwrap_or_else(|| OTHER_FILE.to_owned())))
    }

    /// What a user should know about the file.
    pub fn remarks(&self) -> Vec<String> {
        let read = self.kept + self.filtered + self.invalid;
        let page = self.total.map(|total| format!("the page has {read} of {total} records"));
        let more = (self.invalid > self.reasons.len() as u64)
            .then(|| format!("{} records are invalid in all", self.invalid));
        page.into_iter()
            .chain(self.reasons.iter().map(|reason| format!("skipped {reason}")))
            .chain(more)
            .collect()
    }
}
