//! Changes the indicators of a watch, so that one hunt can follow a threat feed. Since apply version 5.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;

use super::{BUDGET, EventRef, LIST_BYTES_MAX};
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::{Feature, State};

/// A change of a watch's list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListRevision {
    /// The hunt's ID.
    pub hunt: u64,
    /// Indicators that stop matching. Their hits stay.
    pub removed: Vec<String>,
    /// New and changed lines. Any line starts a new search of the archive.
    pub lines: Vec<String>,
    /// Later with each revision, which tells the leader to compile the list again.
    pub watch_until: Timestamp,
}

record!(ListRevision { hunt, removed, lines, watch_until });

/// A line of a hunt's list, without its terms.
pub fn indicator_of(line: &str) -> &str {
    line.split_once(' ').map_or(line, |(indicator, _)| indicator)
}

pub(in crate::state) const REVISE: Handler<ListRevision> =
    Handler { apply: State::revise_search, audit: None, scope: |_| Scope::Tenant };

impl State {
    fn revise_search(&mut self, call: &mut Call<'_>, revision: &ListRevision) -> Receipt {
        let tenant = call.actor.tenant;
        let watch = self
            .search(tenant, revision.hunt)
            .filter(|one| one.options.watch_until > Some(call.entry.at));
        let Some(mut search) = watch else { return Receipt::NotFound };
        let before = self.indicators_of(&search);
        let all = before.lines().chain(revision.lines.iter().map(String::as_str));
        let mut lines: BTreeMap<_, _> = all.map(|line| (indicator_of(line), line)).collect();
        for indicator in &revision.removed {
            lines.remove(indicator.as_str());
        }
        search.indicator_count = lines.len() as u32;
        let list = Vec::from_iter(lines.into_values()).join("\n");
        let others =
            self.own_searches(tenant).filter(|one| one.live.is_some() && one.id != search.id);
        let watched: u64 = others.chain([&search]).map(|one| u64::from(one.indicator_count)).sum();
        if watched > BUDGET[1] || list.len() > LIST_BYTES_MAX {
            return Receipt::Refused(format!(
                "watches are limited to {} indicators in all, and {LIST_BYTES_MAX} bytes each",
                BUDGET[1]
            ));
        }

        search.options.watch_until = Some(revision.watch_until);
        if !revision.lines.is_empty() {
            search.past = Some((EventRef::default(), call.entry.at));
            search.has_failed_read = false;
            // The new search reports the start of the history again.
            search.gaps.retain(|gap| gap.from.is_some());
            search.gaps.sort_by_key(|gap| (gap.from, gap.until));
            search.gaps.dedup();
        }
        if let Some(feed) = search.feed().filter(|_| self.has(Feature::IndicatorTerms)) {
            revision.removed.iter().for_each(|one| self.withdraw_indicator(tenant, feed, one));
        }
        self.store_list(&search, list, !revision.lines.is_empty());
        self.tables.searches.insert(search);
        Receipt::Accepted
    }
}
