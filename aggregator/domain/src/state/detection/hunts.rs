//! Hunts from apply version 2: long lists, site scope, lookups and watches. Nodes match events and report the hits.

use std::ops::Bound::{Excluded, Included};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::findings::EventRef;
use super::indicator_hits::{IndicatorHit, Match};
use super::v1::hunts::{self, HUNTS_MAX, Hunt};
use crate::state::actor::{CONNECTOR, Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::sensing::periods::DataGap;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};
use crate::state::{Feature, State};

mod revision;

pub(in crate::state) use revision::REVISE;
pub use revision::{ListRevision, indicator_of};

/// Indicators of one hunt.
pub const LIST_ENTRIES_MAX: usize = 100_000;

/// Bytes of one hunt's indicators, which travel in one command.
pub const LIST_BYTES_MAX: usize = 7 << 20;

/// Ends the indicator of a further hit on an address, which has only the devices that did more than get it in a DNS answer.
/// It follows the hit itself, and is reported from apply version 7 on.
pub const CONTACTS: &str = " contacts";

/// Hits listed for one hunt. Further ones still raise findings.
const HITS_MAX: u32 = if cfg!(test) { 16 } else { 16_384 };

/// Unsearched periods of one hunt. The last one grows to cover further ones.
const GAPS_MAX: usize = 16;

/// A tenant's budget of hunts, indicators and hits. Its oldest ended hunts make room.
const BUDGET: [u64; 3] = [HUNTS_MAX as u64 / 4, 1_000_000, 262_144];

/// A tenant's concurrent watches. Each new event is looked up in each.
const WATCHES_MAX: usize = 256;

/// A search that has not reported for this long has lost its node.
const SILENT_AFTER: Duration = Duration::from_secs(60);

/// The options of a hunt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// Empty for every site.
    pub sites: Vec<SiteId>,
    pub since: Option<Timestamp>,
    /// Hits raise no findings.
    pub is_lookup: bool,
    pub watch_until: Option<Timestamp>,
}

record!(Options { sites, since, is_lookup, watch_until });

/// A request to start a hunt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewSearch {
    pub options: Options,
    /// Canonical indicators, one a line. From apply version 5, [terms](super::indicator_terms) may follow each.
    pub list: String,
}

record!(NewSearch { options, list });

impl NewSearch {
    fn describe(&self) -> String {
        let mut words: Vec<_> =
            self.list.lines().take(8).map(|line| indicator_of(line).to_owned()).collect();
        words.extend(
            self.list.lines().count().checked_sub(9).map(|rest| format!("{} more", rest + 1)),
        );
        words.extend(self.options.sites.iter().map(|site| format!("site={site}")));
        words.extend(self.options.is_lookup.then(|| "lookup".to_owned()));
        words.extend(self.options.watch_until.map(|until| format!("watch until {until}")));
        words.join(", ")
    }
}

/// A period whose events were not available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    pub from: Option<Timestamp>,
    pub until: Timestamp,
}

record!(Gap { from, until });

/// The results of one stretch of events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchReport {
    pub hunt: u64,
    /// It is about events after the hunt's start.
    pub is_live: bool,
    /// Must equal the stored cursor, so that no stretch counts twice.
    pub after: EventRef,
    /// The new cursor; `None` at the end.
    pub through: Option<EventRef>,
    pub events: u64,
    pub hits: Vec<IndicatorHit>,
    pub gaps: Vec<Gap>,
    /// ClickHouse failed to return events that it should hold.
    pub has_failed_read: bool,
}

record!(SearchReport { hunt, is_live, after, through, events, hits, gaps, has_failed_read });

/// A hunt, without its indicators and hits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    pub tenant: TenantId,
    /// The log index of its start.
    pub id: u64,
    pub options: Options,
    pub reason: String,
    pub by: String,
    pub at: Timestamp,
    /// The cursor in the archive, and the time of its last report; `None` when finished.
    past: Option<(EventRef, Timestamp)>,
    /// The same in new traffic.
    pub live: Option<(EventRef, Timestamp)>,
    pub indicator_count: u32,
    pub events: u64,
    pub hit_count: u32,
    pub is_truncated: bool,
    pub gaps: Vec<Gap>,
    pub has_failed_read: bool,
}

record!(Search {
    tenant,
    id,
    options,
    reason,
    by,
    at,
    past,
    live,
    indicator_count,
    events,
    hit_count,
    is_truncated,
    gaps,
    has_failed_read
});

wardmesh_common::closed_set! {
    pub enum HuntState { Running = "running", Watching = "watching", Done = "done", Lost = "lost" }
}

impl Search {
    fn of_v1(hunt: &Hunt) -> Self {
        let progress = &hunt.progress;
        Self {
            tenant: hunt.tenant.clone(),
            id: progress.hunt,
            options: Options { since: hunt.quarry.since, ..Options::default() },
            reason: hunt.reason.clone(),
            by: hunt.by.clone(),
            at: hunt.at,
            past: (!progress.done).then_some((EventRef::default(), hunt.told_at)),
            live: None,
            indicator_count: hunt.quarry.indicators.len() as u32,
            events: progress.events,
            hit_count: progress.hits.len() as u32,
            is_truncated: progress.hits.len() >= hunts::HITS_MAX,
            gaps: Vec::new(),
            has_failed_read: false,
        }
    }

    pub fn state(&self, now: Timestamp) -> HuntState {
        match self.past {
            Some((_, reported)) if now.since(reported) > SILENT_AFTER => HuntState::Lost,
            Some(_) => HuntState::Running,
            None if self.options.watch_until > Some(now) => HuntState::Watching,
            None => HuntState::Done,
        }
    }

    /// Whether the search of the archive has just begun. Its first report shows how common an indicator is.
    pub fn awaits_history(&self, now: Timestamp) -> bool {
        self.state(now) == HuntState::Running
            && self.past.is_some_and(|(cursor, _)| cursor == EventRef::default())
    }

    /// The name of the connector that started it.
    pub fn feed(&self) -> Option<&str> {
        self.by.strip_prefix(CONNECTOR)
    }

    fn cost(&self) -> [u64; 3] {
        [1, self.indicator_count.into(), self.hit_count.into()]
    }
}

impl Scoped for Search {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        &self.options.sites
    }
}

impl Removable for Search {}

impl Entity for Search {
    type Key = (TenantId, u64);
    const KIND: u8 = 103;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.id)
    }
}

/// A hunt's indicators, in a row of their own so that progress does not hash them again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct SearchList {
    hunt: (TenantId, u64),
    list: String,
    /// The periods for which its sites lacked data when the search of the archive began. Since apply version 7.
    gaps: Option<Vec<DataGap>>,
}

record!(SearchList { hunt, list } trailing { gaps });

impl Removable for SearchList {}

impl Entity for SearchList {
    type Key = (TenantId, u64);
    const KIND: u8 = 104;

    fn key(&self) -> Self::Key {
        self.hunt.clone()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct SearchHit {
    hunt: (TenantId, u64),
    hit: IndicatorHit,
}

record!(SearchHit { hunt, hit });

impl Removable for SearchHit {}

impl Entity for SearchHit {
    type Key = ((TenantId, u64), Option<(String, SiteId)>);
    const KIND: u8 = 105;

    fn key(&self) -> Self::Key {
        (self.hunt.clone(), Some((self.hit.indicator.clone(), self.hit.site.clone())))
    }
}

pub(in crate::state) const START: Handler<NewSearch> = Handler {
    apply: State::start_search,
    audit: Some(|new| ("hunt", String::new(), new.describe())),
    scope: |new| Scope::Sites(new.options.sites.clone()),
};

pub(in crate::state) const REPORT: Handler<SearchReport> =
    Handler { apply: State::report_search, audit: None, scope: |_| Scope::Tenant };

pub(in crate::state) const STOP: Handler<u64> = Handler {
    apply: |state, call, id| {
        let search = state.tables.searches.get_mut(&(call.actor.tenant.clone(), *id));
        let Some(until) = search.and_then(|search| search.options.watch_until.as_mut()) else {
            return Receipt::Refused(format!("hunt {id} is not a watch"));
        };
        *until = call.entry.at.min(*until);
        Receipt::Accepted
    },
    audit: Some(|id| ("hunt", id.to_string(), "stop watching".to_owned())),
    scope: |_| Scope::Tenant,
};

impl State {
    fn start_search(&mut self, call: &mut Call<'_>, new: &NewSearch) -> Receipt {
        let (at, id) = (call.entry.at, call.entry.index);
        let search = Search {
            tenant: call.actor.tenant.clone(),
            id,
            options: new.options.clone(),
            reason: clipped_to(call.actor.reason, REASON_LENGTH_MAX).to_owned(),
            by: clipped(call.actor.by).to_owned(),
            at,
            past: Some((EventRef::default(), at)),
            live: new
                .options
                .watch_until
                .map(|_| (EventRef { index: id, ..EventRef::default() }, at)),
            indicator_count: new.list.lines().count() as u32,
            events: 0,
            hit_count: 0,
            is_truncated: false,
            gaps: Vec::new(),
            has_failed_read: false,
        };
        if !self.make_room_for_search(&search) {
            return Receipt::Refused(format!(
                "active hunts are limited to {WATCHES_MAX} watches, {} indicators and {} hits: end one with 'wardmesh hunts stop'",
                BUDGET[1], BUDGET[2]
            ));
        }
        self.store_list(&search, new.list.clone(), true);
        self.tables.searches.insert(search);
        Receipt::Accepted
    }

    /// Events that arrive later are not searched, so the gaps are those at the start of a search.
    fn store_list(&mut self, search: &Search, list: String, starts_search: bool) {
        let gaps = match starts_search && self.has(Feature::DataPeriods) {
            true => Some(self.gaps_within(search, search.options.since, search.at)),
            false => self.tables.search_lists.get(&search.key()).and_then(|row| row.gaps.clone()),
        };
        self.tables.search_lists.insert(SearchList { hunt: search.key(), list, gaps });
    }

    fn gaps_within(
        &self,
        search: &Search,
        since: Option<Timestamp>,
        until: Timestamp,
    ) -> Vec<DataGap> {
        let own = &search.options.sites;
        let sites = self.sites(&search.tenant).map(|site| &site.id);
        let sites = sites.filter(|site| own.is_empty() || own.contains(site));
        self.data_gaps(&search.tenant, sites, since, until)
    }

    /// The periods of a hunt, and of its watch so far, for which its sites lack data.
    pub fn data_gaps_of(&self, search: &Search) -> Vec<DataGap> {
        let stored = self.tables.search_lists.get(&search.key()).and_then(|row| row.gaps.clone());
        let mut gaps =
            stored.unwrap_or_else(|| self.gaps_within(search, search.options.since, search.at));
        if let Some(until) = search.options.watch_until {
            gaps.extend(self.gaps_within(search, Some(search.at), until));
        }
        gaps
    }

    fn make_room_for_search(&mut self, new: &Search) -> bool {
        let (active, ended): (Vec<_>, Vec<_>) = self
            .own_searches(&new.tenant)
            .chain([new])
            .partition(|one| one.live.is_some() || one.state(new.at) == HuntState::Running);
        let mut spent = [0; 3];
        let mut fits = |search: &&Search| {
            spent.iter_mut().zip(search.cost()).for_each(|(sum, cost)| *sum += cost);
            spent.iter().zip(BUDGET).all(|(sum, limit)| *sum <= limit)
        };
        if !active.iter().all(&mut fits)
            || active.iter().filter(|one| one.live.is_some()).count() > WATCHES_MAX
        {
            return false;
        }
        let evicted: Vec<_> = ended.into_iter().rev().skip_while(fits).collect();
        let hits: Vec<_> =
            evicted.iter().flat_map(|one| self.hit_rows(one)).map(Entity::key).collect();
        let keys: Vec<_> = evicted.into_iter().map(Entity::key).collect();
        self.tables.search_hits.remove(hits);
        self.tables.search_lists.remove(keys.clone());
        self.tables.searches.remove(keys);
        true
    }

    fn report_search(&mut self, call: &mut Call<'_>, report: &SearchReport) -> Receipt {
        let hunt = (call.actor.tenant.clone(), report.hunt);
        let has_terms = self.has(Feature::IndicatorTerms);
        let Some(search) = self.tables.searches.get_mut(&hunt) else { return Receipt::NotFound };
        let cursor = if report.is_live { &mut search.live } else { &mut search.past };
        if cursor.is_none_or(|(at, _)| at != report.after) {
            return Receipt::Done;
        }
        *cursor = report.through.map(|through| (through, call.entry.at));
        search.events = search.events.saturating_add(report.events);
        search.has_failed_read |= report.has_failed_read;
        for gap in &report.gaps {
            match search.gaps.get_mut(GAPS_MAX - 1) {
                Some(last) => {
                    *last = Gap { from: last.from.min(gap.from), until: last.until.max(gap.until) }
                }
                None => search.gaps.push(*gap),
            }
        }
        let mut totals = Vec::with_capacity(report.hits.len());
        for reported in &report.hits {
            if let Some(indicator) = reported.indicator.strip_suffix(CONTACTS) {
                let key = |indicator: &str| {
                    (hunt.clone(), Some((indicator.to_owned(), reported.site.clone())))
                };
                let rows = &mut self.tables.search_hits;
                if rows.get(&key(indicator)).is_some() {
                    let mut hit = reported.clone();
                    hit.continue_from(rows.get(&key(&reported.indicator)).map(|known| &known.hit));
                    rows.insert(SearchHit { hunt: hunt.clone(), hit });
                }
                continue;
            }
            let Match { hit, terms } = Match::of(reported, has_terms);
            let mut row = SearchHit { hunt: hunt.clone(), hit: hit.clone() };
            let known = self.tables.search_hits.get(&row.key());
            row.hit.continue_from(known.map(|known| &known.hit));
            totals.push(Match { hit: IndicatorHit { count: row.hit.count, ..hit }, terms });
            if known.is_some() || search.hit_count < HITS_MAX {
                search.hit_count += u32::from(known.is_none());
                self.tables.search_hits.insert(row);
            } else {
                search.is_truncated = true;
            }
        }
        if !search.options.is_lookup {
            let feed = search.feed().map(str::to_owned);
            self.raise_indicators(call.entry, call.actor.tenant, feed.as_deref(), totals);
        }
        Receipt::Accepted
    }

    fn own_searches(&self, tenant: &TenantId) -> impl Iterator<Item = &Search> + use<'_> {
        let key = |id| Included((tenant.clone(), id));
        self.tables.searches.range((key(0), key(u64::MAX)))
    }

    fn hit_rows(&self, search: &Search) -> impl Iterator<Item = &SearchHit> + use<'_> {
        let key = |id| ((search.tenant.clone(), id), None);
        self.tables.search_hits.range((Included(key(search.id)), Excluded(key(search.id + 1))))
    }

    /// A tenant's hunts of every apply version, newest first.
    pub fn searches(&self, tenant: &TenantId) -> Vec<Search> {
        let mut all: Vec<_> = self
            .hunts(tenant)
            .map(Search::of_v1)
            .chain(self.own_searches(tenant).cloned())
            .collect();
        all.sort_unstable_by_key(|search| std::cmp::Reverse(search.id));
        all
    }

    pub fn search(&self, tenant: &TenantId, id: u64) -> Option<Search> {
        let key = (tenant.clone(), id);
        self.tables
            .searches
            .get(&key)
            .cloned()
            .or_else(|| self.tables.hunts.get(&key).map(Search::of_v1))
    }

    /// A hunt's indicators, one a line.
    pub fn indicators_of(&self, search: &Search) -> std::borrow::Cow<'_, str> {
        if let Some(row) = self.tables.search_lists.get(&search.key()) {
            return row.list.as_str().into();
        }
        let released = self
            .tables
            .hunts
            .get(&search.key())
            .into_iter()
            .flat_map(|hunt| &hunt.quarry.indicators);
        released.map(|indicator| format!("{indicator}\n")).collect()
    }

    pub fn hits_of(&self, search: &Search) -> Vec<IndicatorHit> {
        let released =
            self.tables.hunts.get(&search.key()).into_iter().flat_map(|hunt| &hunt.progress.hits);
        released
            .map(IndicatorHit::of_v1)
            .chain(self.hit_rows(search).map(|row| row.hit.clone()))
            .filter(|hit| !hit.indicator.ends_with(CONTACTS))
            .collect()
    }

    /// The devices of a hit that had the address only in a DNS answer. Empty if that is not known.
    pub fn answered_only(&self, search: &Search, hit: &IndicatorHit) -> Vec<DeviceId> {
        let key = (search.key(), Some((format!("{}{CONTACTS}", hit.indicator), hit.site.clone())));
        let contacts = self.tables.search_hits.get(&key).filter(|row| !row.hit.has_more_devices);
        let Some(SearchHit { hit: contacts, .. }) = contacts else { return Vec::new() };
        hit.devices
            .iter()
            .copied()
            .filter(|id| contacts.devices.binary_search(id).is_err())
            .collect()
    }
}
