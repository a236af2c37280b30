//! Indicators of compromise (IOCs) from STIX, MISP and text lists.
//!
//! ```text
//! file ─► stix, misp or text ─► IndicatorList ─► matcher
//! ```

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use serde::Serialize;
use serde_json::Value;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::hunts::{LIST_BYTES_MAX, LIST_ENTRIES_MAX};
use wardmesh_domain::state::detection::indicator_terms::Terms;

use self::listing::Listing;

mod entry;
pub mod feed;
mod listing;
mod matcher;
mod misp;
mod pattern;
mod stix;
#[cfg(test)]
mod tests;
mod text;

pub use entry::Ioc;
pub use matcher::observables;
pub(crate) use matcher::{Matcher, is_only_answered};

/// Remarks of each kind that are kept, and the characters of an entry that one quotes.
const REMARKS_MAX: usize = 1_000;
const QUOTED_MAX: usize = 120;

/// The entries of a list that are not searched for as written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Remarks {
    /// Number of entries that were left out.
    pub skipped_count: usize,
    /// The first 1,000 of them, each with the reason.
    pub skipped: Vec<String>,
    /// Number of entries that match more than they say, such as a URL, which matches its host.
    pub widened_count: usize,
    /// The first 1,000 of them.
    pub widened: Vec<String>,
}

/// A set of indicators, collected from any number of sources.
#[derive(Debug, Default)]
pub struct IndicatorList {
    entries: BTreeMap<Ioc, Listing>,
    /// A feed knows nothing about the hospital's own addresses, and nobody reviews it.
    is_feed: bool,
    /// Entries read, with repeats.
    read: usize,
    /// The entries that were skipped or widened.
    pub remarks: Remarks,
}

impl IndicatorList {
    /// Adds one indicator, plain or defanged.
    ///
    /// # Errors
    /// The text is not an indicator, or the list is too long.
    pub fn add(&mut self, text: &str) -> Result<(), String> {
        if text.contains(' ') && self.add_line(text) {
            return self.check_length();
        }
        if !self.try_add(text) {
            return Err(format!(
                "'{text:.QUOTED_MAX$}' is not an IP address, CIDR range, domain, URL, JA4 fingerprint or SHA-256 certificate hash"
            ));
        }
        self.check_length()
    }

    /// Adds the indicators of a file, whose format is detected.
    ///
    /// # Errors
    /// The file is unreadable or has no usable indicator, or the list is too long.
    pub fn add_file(&mut self, bytes: &[u8]) -> Result<(), String> {
        let content = wardmesh_files::text(bytes).map_err(|cause| cause.to_string())?;
        let start = content.trim_start();
        if start.starts_with('<') {
            return Err("XML and HTML are not supported; export STIX 2 or MISP as JSON".to_owned());
        }
        if start.starts_with('{')
            || start.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with(['{', '"']))
        {
            return self.add_json(
                &wardmesh_files::json(content.as_bytes()).map_err(|cause| cause.to_string())?,
            );
        }
        self.add_source(|list| text::read(&content, list))
    }

    /// Adds a STIX bundle or envelope, a MISP export, or an array of strings.
    pub fn add_json(&mut self, document: &Value) -> Result<(), String> {
        self.add_source(|list| list.walk(document))
    }

    fn walk(&mut self, value: &Value) {
        match value {
            _ if self.is_too_long() => {}
            Value::String(text) => self.add_or_skip(text, Terms::default()),
            Value::Array(items) => stix::latest_versions(items).for_each(|item| self.walk(item)),
            _ if value["type"] == "indicator" || value["pattern"].is_string() => {
                stix::read(value, self)
            }
            _ if stix::is_observable(value) => self.skip(
                value["value"].as_str().unwrap_or_default(),
                "a STIX observable, not an indicator",
            ),
            _ if value["type"].is_string() && value["value"].is_string() => misp::read(value, self),
            _ if misp::flag(&value["deleted"]) == Some(true) => {
                self.skip(value["name"].as_str().unwrap_or("object"), "deleted")
            }
            _ => {
                let containers = ["objects", "response", "Event", "Object", "Attribute"];
                containers
                    .iter()
                    .filter_map(|name| value.get(name))
                    .for_each(|inner| self.walk(inner));
            }
        }
    }

    fn add_source(&mut self, read: impl FnOnce(&mut Self)) -> Result<(), String> {
        let (before, skipped) = (self.read, self.remarks.skipped_count);
        read(self);
        match self.remarks.skipped.get(skipped) {
            _ if self.read > before => self.check_length(),
            Some(first) => Err(format!(
                "no usable indicator; {} skipped, the first: {first}",
                self.remarks.skipped_count - skipped
            )),
            None => {
                Err("no indicator found; expected STIX 2, MISP JSON or one indicator a line"
                    .to_owned())
            }
        }
    }

    fn try_add(&mut self, text: &str) -> bool {
        entry::parse(text).map(|parsed| self.insert(text, parsed, Terms::default())).is_some()
    }

    /// `terms` are those of the source. The entry adds its own.
    fn insert(&mut self, text: &str, parsed: entry::Parsed, terms: Terms) {
        let Some(first) = parsed.iocs.first() else { return };
        if self.is_feed && !parsed.iocs.iter().all(Ioc::is_global) {
            return self.skip(text, "a private or reserved address");
        }
        let given = terms.unseen.len();
        let terms = parsed.narrow(terms);
        if terms.unseen.len() > given {
            self.widen(text, &format!("matches all traffic with {first}"));
        }
        self.read += 1;
        for ioc in parsed.iocs {
            self.include(ioc, terms.clone().into());
        }
    }

    fn include(&mut self, ioc: Ioc, listing: Listing) {
        match self.entries.entry(ioc) {
            Entry::Occupied(known) => known.into_mut().include(listing),
            Entry::Vacant(place) => _ = place.insert(listing),
        }
    }

    /// Adds a line of [`Self::lines`], if it is one.
    fn add_line(&mut self, line: &str) -> bool {
        Listing::of_line(line).map(|(ioc, listing)| self.include(ioc, listing)).is_some()
    }

    fn add_or_skip(&mut self, text: &str, terms: Terms) {
        match entry::parse(text) {
            Some(parsed) => self.insert(text, parsed, terms),
            None => self.skip(text, "not a network indicator"),
        }
    }

    fn skip(&mut self, entry: &str, why: &str) {
        self.remarks.skipped_count += 1;
        remark(&mut self.remarks.skipped, entry, why);
    }

    fn widen(&mut self, entry: &str, how: &str) {
        self.remarks.widened_count += 1;
        remark(&mut self.remarks.widened, entry, how);
    }

    fn is_too_long(&self) -> bool {
        self.entries.len() > LIST_ENTRIES_MAX
    }

    fn check_length(&self) -> Result<(), String> {
        if self.is_too_long() {
            return Err(format!(
                "a hunt takes at most {LIST_ENTRIES_MAX} indicators; split the list"
            ));
        }
        Ok(())
    }

    /// The distinct indicators in their canonical form, sorted.
    #[must_use]
    pub fn values(&self) -> Vec<String> {
        self.entries.keys().map(ToString::to_string).collect()
    }

    /// The same, each with its terms. [`Self::add`] reads such a line.
    pub fn lines(&self) -> Vec<String> {
        self.entries.iter().map(|(ioc, listing)| format!("{ioc}{listing}")).collect()
    }

    /// Drops the names of the threats, with a remark, if the list is too long with them.
    pub fn fit(&mut self) {
        if self.lines().iter().map(|line| line.len() + 1).sum::<usize>() > LIST_BYTES_MAX {
            self.forget_threats();
            self.skip("the names of the threats", "the list would exceed 7 MiB");
        }
    }

    fn forget_threats(&mut self) {
        for listing in self.entries.values_mut() {
            *listing = listing.map(|terms| Terms { threat: String::new(), ..terms.clone() });
        }
    }

    /// Keeps only the valid periods, with a remark, for a cluster that cannot store other terms.
    pub(crate) fn forget_terms(&mut self) {
        let is_lost = |terms: &Terms| {
            terms.unseen.is_empty()
                && (terms.port.is_some() || terms.is_exact || terms.severity() < Severity::High)
        };
        let widened = self.entries.iter_mut().filter_map(|(ioc, listing)| {
            let before = std::mem::replace(listing, listing.map(Terms::period_only));
            before.terms().any(is_lost).then(|| ioc.to_string())
        });
        let how = "matches every port and subdomain, and is high: upgrade the cluster";
        for indicator in Vec::from_iter(widened) {
            self.widen(&indicator, how);
        }
    }
}

fn remark(remarks: &mut Vec<String>, entry: &str, why: &str) {
    if remarks.len() < REMARKS_MAX {
        remarks.push(format!("{entry:.QUOTED_MAX$} ({why})"));
    }
}
