//! The indicators of a threat feed: the latest version of each STIX ID, within the limits of one hunt.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde_json::Value;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{FeedIndicator, FeedIndicators};
use wardmesh_domain::state::detection::hunts::{LIST_BYTES_MAX, LIST_ENTRIES_MAX};
use wardmesh_inventory::keys::key_of;

use super::listing::{self, Listing};
use super::stix::{self, Version};
use super::{IndicatorList, Remarks};

/// The values of one STIX indicator, so that each part fits a document.
const INDICATOR_BYTES_MAX: usize = 64 << 10;

#[derive(Debug, Default)]
pub struct Feed {
    by_id: BTreeMap<u128, FeedIndicator>,
    /// The values that were read since the limits were last applied.
    untrimmed: usize,
    /// The cluster stores only the periods of indicators, as before apply version 6.
    pub lacks_terms: bool,
    pub remarks: Remarks,
    /// The indicators that exceeded the limits: valid ones, and expired or revoked ones.
    pub dropped_valid: u64,
    pub dropped_ended: u64,
}

impl Feed {
    pub fn of(parts: impl IntoIterator<Item = FeedIndicators>) -> Self {
        Self { by_id: parts.into_iter().flat_map(|part| part.by_id).collect(), ..Self::default() }
    }

    /// Takes one page of STIX objects. Reading a page again changes nothing.
    pub fn read(&mut self, objects: &[Value], now: Timestamp) {
        objects.iter().filter(|one| one["type"] == "indicator").for_each(|one| self.add(one));
        if self.untrimmed > LIST_ENTRIES_MAX {
            self.trim(now);
        }
    }

    fn add(&mut self, object: &Value) {
        let pattern = object["pattern"].as_str().unwrap_or_default();
        let id = key_of(object["id"].as_str().unwrap_or(pattern));
        let version = Version::of(object);
        let known = self
            .by_id
            .get(&id)
            .map(|one| Version { is_revoked: one.is_revoked, modified: one.modified });
        if known.is_some_and(|known| known > version) {
            return;
        }
        let remarks = std::mem::take(&mut self.remarks);
        let mut list = IndicatorList { remarks, is_feed: true, ..IndicatorList::default() };
        stix::read(object, &mut list);
        if self.lacks_terms {
            list.forget_terms();
        }
        let mut indicator = FeedIndicator {
            modified: version.modified,
            is_revoked: version.is_revoked,
            lines: list.lines(),
        };
        if indicator.lines.iter().map(|line| line.len() + 1).sum::<usize>() > INDICATOR_BYTES_MAX {
            list.skip(
                pattern,
                &format!("its values exceed the limit of {INDICATOR_BYTES_MAX} bytes"),
            );
            indicator.lines.clear();
        }
        self.remarks = list.remarks;
        // File hashes, of which many feeds mostly consist, take no room.
        if known.is_some() || version.is_revoked || !indicator.lines.is_empty() {
            self.untrimmed += indicator.lines.len().max(1);
            self.by_id.insert(id, indicator);
        }
    }

    /// Keeps the indicators that fit one hunt: the valid ones first, and then the latest.
    pub fn trim(&mut self, now: Timestamp) {
        let is_valid = |one: &FeedIndicator| {
            let first = one.lines.first().and_then(|line| Listing::of_line(line));
            first.is_some_and(|(_, own)| {
                own.is_unlimited() || own.terms().any(|terms| listing::is_valid(terms, now, now))
            })
        };
        let mut all = Vec::from_iter(std::mem::take(&mut self.by_id));
        all.sort_by_cached_key(|(_, one)| Reverse((is_valid(one), one.modified)));
        let mut values = 0;
        let mut size = 0;
        for (id, one) in all {
            values += one.lines.len().max(1);
            size += bytes(&one);
            if values <= LIST_ENTRIES_MAX && size <= LIST_BYTES_MAX {
                self.by_id.insert(id, one);
            } else if is_valid(&one) {
                self.dropped_valid += 1;
            } else {
                self.dropped_ended += 1;
            }
        }
        self.untrimmed = 0;
    }

    /// The hunt's list. A value stays while any indicator has it.
    pub fn lines(&mut self) -> Vec<String> {
        let remarks = std::mem::take(&mut self.remarks);
        let mut list = IndicatorList { remarks, ..IndicatorList::default() };
        for line in self.by_id.values().flat_map(|one| &one.lines) {
            list.add_line(line);
        }
        list.fit();
        self.remarks = std::mem::take(&mut list.remarks);
        list.lines()
    }

    /// The documents that store it, by number.
    pub fn parts(&self) -> BTreeMap<u8, FeedIndicators> {
        let mut parts = BTreeMap::<_, FeedIndicators>::new();
        for (id, indicator) in &self.by_id {
            parts.entry(*id as u8).or_default().by_id.insert(*id, indicator.clone());
        }
        parts
    }
}

/// The least room that an indicator takes in a hunt's list, which may leave out the name of its threat.
fn bytes(indicator: &FeedIndicator) -> usize {
    let mut list = IndicatorList::default();
    indicator.lines.iter().for_each(|line| _ = list.add_line(line));
    list.forget_threats();
    list.lines().iter().map(|line| line.len() + 1).sum()
}
