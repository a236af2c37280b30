//! Matches pages of events against the indicators of a hunt and collects the reports to commit.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::indicator::Indicator;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::Spell;
use wardmesh_domain::state::detection::hunts::{CONTACTS, Gap, Search, SearchReport};
use wardmesh_domain::state::detection::indicator_hits::{IndicatorHit, spanning};
use wardmesh_domain::state::detection::indicator_terms::Terms;
use wardmesh_domain::state::{Feature, SensorTotals, State};
use wardmesh_store::{EventPage, EventRef, StoredEvent};

use super::indicators::{Ioc, Matcher, is_only_answered, observables};

/// Hits and devices at which a report is due, so that applying one stays quick.
const REPORT_SIZE: usize = 2_000;

/// Where an event belongs, and the device that it is about.
pub struct Subject {
    /// The home of its sender, or of its receiver if the sender is outside.
    pub site: SiteId,
    pub device: Option<DeviceId>,
    /// The cluster can store which devices had contact with an address.
    keeps_contacts: bool,
}

impl Subject {
    pub fn of(
        state: &State,
        tenant: &TenantId,
        StoredEvent { site, event, device, .. }: &StoredEvent,
    ) -> Self {
        let peer = event.peer.and_then(|peer| peer.ip);
        let inside = [event.device.ip, peer]
            .into_iter()
            .flatten()
            .find(|ip| state.is_inside(tenant, site, *ip));
        let home = inside.map_or(site, |ip| state.home_of(tenant, site, ip));
        // An external sender is not a device: its traffic concerns the receiver.
        let receiver = || state.holder_of(tenant, site, peer?, event.observed_at);
        let far = inside
            .filter(|_| home != site)
            .and_then(|ip| state.holder_of(tenant, site, ip, event.observed_at));
        let keeps_contacts = state.has(Feature::DataPeriods);
        Self { site: home.clone(), device: far.or(*device).or_else(receiver), keeps_contacts }
    }
}

/// One pass of a hunt, over the archive or over new traffic.
#[derive(Debug)]
pub struct Scan {
    pub search: Search,
    matcher: Matcher,
    /// The log index before which the archive is searched.
    before: u64,
    /// The periods in which an earlier pass has counted the events.
    counted: BTreeMap<(Ioc, SiteId), Spell>,
    /// The results since the last report, apart from the hits.
    report: SearchReport,
    hits: BTreeMap<(Ioc, SiteId), IndicatorHit>,
    /// For each hit on an address, its devices that did more than get it in a DNS answer.
    contacts: BTreeMap<(Ioc, SiteId), BTreeSet<DeviceId>>,
    /// The matches of each sensor, so that those of several count once.
    matches: BTreeMap<(Ioc, SiteId), SensorTotals>,
    /// The gravest terms that each of those indicators has met.
    terms: BTreeMap<Ioc, Terms>,
    size: usize,
    /// The last place that was looked at.
    position: EventRef,
    /// The time up to which events were available; `None` before the first page of the archive.
    covered: Option<Timestamp>,
    /// The earliest event that was looked at.
    pub earliest: Option<Timestamp>,
}

impl Scan {
    /// A pass over the events from before the hunt started.
    pub fn of_archive(search: Search, list: &str) -> Self {
        Self {
            report: SearchReport { hunt: search.id, ..SearchReport::default() },
            before: search.id,
            counted: BTreeMap::new(),
            search,
            matcher: Matcher::new(list),
            hits: BTreeMap::new(),
            contacts: BTreeMap::new(),
            matches: BTreeMap::new(),
            terms: BTreeMap::new(),
            size: 0,
            position: EventRef::default(),
            covered: None,
            earliest: None,
        }
    }

    /// A pass over new traffic, from the committed cursor; `None` if the hunt does not watch.
    pub fn of_watch(search: Search, list: &str) -> Option<Self> {
        let (position, reported) = search.live?;
        let mut scan = Self { position, covered: Some(reported), ..Self::of_archive(search, list) };
        (scan.report.is_live, scan.report.after) = (true, position);
        Some(scan)
    }

    /// Makes this a further pass of a hunt that has some hits, up to a log index.
    pub fn repeat_until(&mut self, index: u64, hits: Vec<IndicatorHit>) {
        self.before = index;
        self.counted = hits
            .into_iter()
            .filter_map(|hit| Some(((Ioc::canonical(&hit.indicator)?, hit.site), hit.period)))
            .collect();
    }

    pub const fn end(&self) -> EventRef {
        end_of(self.before)
    }

    /// Goes on with a revised list.
    pub fn revise(&mut self, list: &str) {
        self.matcher = Matcher::new(list);
    }

    pub const fn position(&self) -> EventRef {
        self.position
    }

    /// Matches one page for several scans. `through` is where the page ends.
    pub fn read(
        scans: &mut [Self],
        page: &EventPage,
        (through, now): (EventRef, Timestamp),
        subject: impl Fn(&StoredEvent) -> Subject,
    ) {
        for scan in &mut *scans {
            if scan.covered.is_some() && page.history_from > scan.position.index + 1 {
                scan.add_gap(
                    scan.covered,
                    page.events.first().map_or(now, |first| first.received_at),
                );
            }
        }
        for stored in &page.events {
            let observed = observables(&stored.event);
            scans
                .iter_mut()
                .filter(|scan| scan.wants(stored))
                .for_each(|scan| scan.look(stored, &observed, now, &subject));
        }
        for scan in scans {
            scan.position = scan.position.max(through);
            scan.covered = scan.covered.max(page.events.last().map(|last| last.received_at));
        }
    }

    fn wants(&self, stored: &StoredEvent) -> bool {
        let options = &self.search.options;
        let is_in_period = match self.report.is_live {
            true => Some(stored.received_at) <= options.watch_until,
            false => stored.reference.index < self.before,
        };
        is_in_period
            && stored.reference > self.position
            && (options.sites.is_empty() || options.sites.contains(&stored.site))
    }

    fn look(
        &mut self,
        stored: &StoredEvent,
        observed: &BTreeSet<Indicator>,
        now: Timestamp,
        subject: impl Fn(&StoredEvent) -> Subject,
    ) {
        let at = stored.event.observed_at;
        self.report.events += 1;
        self.earliest = Some(self.earliest.map_or(at, |earliest| earliest.min(at)));
        for ioc in self.matcher.matches(observed) {
            let Some(mut terms) = self.matcher.terms(&ioc, &stored.event, now) else { continue };
            terms.is_caller =
                self.search.feed().is_some() && self.matcher.has_only_called(&ioc, &stored.event);
            if self.terms.get(&ioc).is_none_or(|known| terms.severity() > known.severity()) {
                self.terms.insert(ioc.clone(), terms);
            }
            let period = Spell { from: at, to: at, evidence: stored.reference };
            let Subject { site, device, keeps_contacts } = subject(stored);
            // A hunt at some sites keeps what their sensors saw of other sites' hosts to itself.
            let own = &self.search.options.sites;
            let is_own = own.is_empty() || own.contains(&site);
            let key = (ioc, if is_own { site } else { stored.site.clone() });
            let [count] =
                self.matches.entry(key.clone()).or_default().count(stored.sensor, at, [1]);
            let is_counted =
                self.counted.get(&key).is_some_and(|known| (known.from..=known.to).contains(&at));
            if let Some(is_answer) =
                is_only_answered(&key.0, &stored.event).filter(|_| keeps_contacts)
            {
                let contacts = self.contacts.entry(key.clone()).or_default();
                contacts.extend(device.filter(|_| is_own && !is_answer));
            }
            let hit = self.hits.entry(key).or_insert_with_key(|(ioc, site)| {
                self.size += 1;
                IndicatorHit {
                    indicator: ioc.to_string(),
                    site: site.clone(),
                    count: 0,
                    period,
                    devices: Vec::new(),
                    has_more_devices: false,
                }
            });
            hit.count += if is_counted { 0 } else { count };
            hit.period = spanning(hit.period, period);
            if let Some(device) = device.filter(|_| is_own)
                && let Err(place) = hit.devices.binary_search(&device)
            {
                hit.devices.insert(place, device);
                self.size += 1;
            }
        }
    }

    /// Counts events that were found not to match before they reached this scan.
    pub fn rule_out(&mut self, events: u64, earliest: Option<Timestamp>) {
        self.report.events += events;
        self.earliest = self.earliest.into_iter().chain(earliest).min();
    }

    /// Records a period that could not be searched, unless it is empty.
    pub fn add_gap(&mut self, from: Option<Timestamp>, until: Timestamp) {
        self.report.gaps.extend((from < Some(until)).then_some(Gap { from, until }));
    }

    /// Records that ClickHouse failed to return events that it should hold.
    pub const fn note_failed_read(&mut self) {
        self.report.has_failed_read = true;
    }

    pub fn has_results(&self) -> bool {
        self.size > 0 || !self.report.gaps.is_empty()
    }

    pub const fn is_full(&self) -> bool {
        self.size >= REPORT_SIZE
    }

    /// The results since the last report.
    pub fn take_report(&mut self, is_done: bool) -> SearchReport {
        let SearchReport { hunt, is_live, .. } = self.report;
        let next = SearchReport { hunt, is_live, after: self.position, ..SearchReport::default() };
        self.size = 0;
        let all_terms = std::mem::take(&mut self.terms);
        let mut all_contacts = std::mem::take(&mut self.contacts);
        let hits = std::mem::take(&mut self.hits).into_iter().flat_map(|(key, mut hit)| {
            let contacts = all_contacts.remove(&key).map(|devices| IndicatorHit {
                indicator: format!("{}{CONTACTS}", hit.indicator),
                devices: Vec::from_iter(devices),
                ..hit.clone()
            });
            let terms = all_terms.get(&key.0).filter(|terms| **terms != Terms::default());
            hit.indicator.extend(terms.map(|terms| format!(" {terms}")));
            [hit].into_iter().chain(contacts)
        });
        SearchReport {
            through: (!is_done).then_some(self.position),
            hits: hits.collect(),
            ..std::mem::replace(&mut self.report, next)
        }
    }
}

/// The last place in a log entry.
pub const fn end_of(index: u64) -> EventRef {
    EventRef { index, ordinal: u32::MAX, position: u32::MAX }
}
