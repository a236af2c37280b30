//! The history of one host at one site, up to the end of one day.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::Direction;
use wardmesh_inventory::flows::Host;
use wardmesh_inventory::services::call::Call;
use wardmesh_store::rollups::{Counts, DAY, Row, floor};

use super::acts::{self, Object, Service, Topic};
use super::disputes::{Disputes, Subject};
use super::sweeps;

/// A connection to a bare address lasts from this time on. A web page may stay open for longer.
pub(super) const LASTING_MIN: Duration = Duration::from_mins(30);
const LASTING_NAMED_MIN: Duration = Duration::from_hours(2);

/// A lasting connection is reported at least this often, and is slower than a voice call.
const REPORT_EVERY: Duration = Duration::from_mins(6);
const LASTING_BYTES_PER_SECOND_MAX: u64 = 8_000;

/// An amount begins with the first part that is at least one in this many of its largest.
const ONSET_ONE_IN: f64 = 5.0;

/// Everything about one act on one object.
#[derive(Debug)]
pub(super) struct Use {
    pub(super) first: Timestamp,
    /// The totals of the day and the one before it.
    pub(super) recent: Counts,
    /// The hours of those two days in which it began a connection.
    pub(super) hours: u64,
    /// The first packet and the two measures of each day. Empty for the use of a service.
    pub(super) days: BTreeMap<Timestamp, (Timestamp, [u64; 2])>,
    /// The first packet and the measures of each recent hour, or minute for a sensor's counts. Read only to date a finding.
    parts: Vec<(Timestamp, [u64; 2])>,
    pub(super) latest: Row,
    /// The time for which it is no precedent.
    disputed: Option<RangeInclusive<Timestamp>>,
}

impl Use {
    fn new(row: &Row) -> Self {
        Self {
            first: row.counts.first,
            recent: Counts::default(),
            hours: 0,
            days: BTreeMap::new(),
            parts: Vec::new(),
            latest: row.clone(),
            disputed: None,
        }
    }

    /// An act that many rows add up to. `total` has their counts.
    pub(super) fn of_total(total: &Row) -> Self {
        Self { recent: total.counts, ..Self::new(total) }
    }

    /// Whether it has had an open finding or the verdict of a true positive since it began.
    pub(super) fn is_disputed(&self) -> bool {
        self.disputed.as_ref().is_some_and(|period| period.contains(&self.first))
    }

    fn add_day(&mut self, first: Timestamp, measures: [u64; 2]) {
        let (earliest, sums) = self.days.entry(floor(first, DAY)).or_insert((first, [0; 2]));
        (*earliest, *sums) =
            (first.min(*earliest), [0, 1].map(|at| sums[at].saturating_add(measures[at])));
    }

    fn note_row(&mut self, row: &Row) {
        self.first = self.first.min(row.counts.first);
        if (row.counts.last, row.responder.ip) > (self.latest.counts.last, self.latest.responder.ip)
        {
            let name = row.peer_name.clone().or_else(|| self.latest.peer_name.take());
            self.latest = row.clone();
            self.latest.peer_name = name;
        }
    }

    fn absorb(&mut self, other: &Self) {
        self.note_row(&other.latest);
        (self.first, self.hours) = (self.first.min(other.first), self.hours | other.hours);
        self.recent.add(&other.recent);
        other.days.values().for_each(|(first, measures)| self.add_day(*first, *measures));
    }

    /// The sums of the measures from a day on.
    pub(super) fn amount(&self, since: Timestamp) -> [u64; 2] {
        [0, 1].map(|at| {
            self.days.range(since..).fold(0_u64, |sum, (_, (_, day))| sum.saturating_add(day[at]))
        })
    }

    /// The time at which the bulk of an amount began, which may be long after the day's first use.
    pub(super) fn onset(&self, since: Timestamp, floor: [u64; 2]) -> Option<Timestamp> {
        let size = |measures: &[u64; 2]| {
            let shares = measures.iter().zip(floor).map(|(own, floor)| *own as f64 / floor as f64);
            shares.fold(0.0, f64::max)
        };
        let parts = || self.parts.iter().filter(|(first, _)| *first >= since);
        let largest = parts().map(|(_, measures)| size(measures)).fold(0.0, f64::max);
        let bulk = parts().filter(|(_, measures)| size(measures) * ONSET_ONE_IN >= largest);
        let first_day = || self.days.range(since..).next().map(|(_, (first, _))| *first);
        bulk.map(|(first, _)| *first).min().or_else(first_day)
    }

    /// The measures of the busiest undisputed days before a day.
    pub(super) fn peak(&self, before: Timestamp) -> [u64; 2] {
        let days = self.days.range(..before);
        let days = days.filter(|(day, _)| !overlaps(self.disputed.as_ref(), **day, DAY));
        [0, 1].map(|at| days.clone().map(|(_, (_, day))| day[at]).max().unwrap_or(0))
    }

    /// The time for which a quiet connection, or a chain of them, has lasted.
    pub(super) fn lasting(&self, object: &Object<'_>) -> Option<Duration> {
        let (counts, is_bare) = (&self.recent, matches!(object, Object::Host(Host::Address(_))));
        let span = counts.last.since(counts.first);
        let is_lasting = span >= if is_bare { LASTING_MIN } else { LASTING_NAMED_MIN }
            && counts.flows >= span.as_secs() / REPORT_EVERY.as_secs()
            && counts.total_bytes() <= span.as_secs() * LASTING_BYTES_PER_SECOND_MAX;
        is_lasting.then_some(span)
    }
}

fn overlaps(period: Option<&RangeInclusive<Timestamp>>, from: Timestamp, length: Duration) -> bool {
    period.is_some_and(|period| from <= *period.end() && from.plus(length) > *period.start())
}

/// The answered connections with another device on one service.
#[derive(Debug)]
pub(super) struct Contact {
    pub(super) direction: Direction,
    pub(super) service: Service,
    protocol: Option<Arc<str>>,
    pub(super) first: Timestamp,
    pub(super) last: Timestamp,
}

impl Contact {
    pub(super) fn call(&self) -> Option<Call<'_>> {
        Call::new(self.service.0, self.service.1, self.protocol.as_deref())
    }
}

/// The data that a host sent in each hour. Each total is a row from the host to its largest receiver.
#[derive(Debug, Default)]
pub(super) struct Series(pub(super) BTreeMap<Timestamp, Row>);

/// Adds a row's bytes to a total, which keeps the ends of the larger.
pub(super) fn add_sent(total: &mut Row, row: &Row) {
    let mut counts = total.counts;
    counts.add(&row.counts);
    if row.counts.bytes > total.counts.bytes {
        *total = row.clone();
    }
    total.counts = counts;
}

impl Series {
    pub(super) fn add(&mut self, from: Timestamp, row: &Row) {
        self.0.entry(from).and_modify(|total| add_sent(total, row)).or_insert_with(|| row.clone());
    }

    /// Each hour or day from a time on, as an act whose only earlier amount is the busiest undisputed one before it.
    pub(super) fn periods(
        &self,
        step: Duration,
        since: Timestamp,
        disputed: Option<&RangeInclusive<Timestamp>>,
    ) -> Vec<(Timestamp, Use)> {
        let mut totals = Self::default();
        self.0.iter().for_each(|(hour, row)| totals.add(floor(*hour, step), row));
        let mut peak = 0;
        let mut periods = Vec::new();
        for (from, total) in totals.0 {
            if from >= since {
                periods.push((from, Use::sent(from, &total, peak)));
            }
            if !overlaps(disputed, from, step) {
                peak = peak.max(total.counts.bytes);
            }
        }
        periods
    }
}

impl Use {
    /// The data of a period that starts at `from`, after one with `peak` bytes.
    pub(super) fn sent(from: Timestamp, total: &Row, peak: u64) -> Self {
        let earlier = (Timestamp::EPOCH, (Timestamp::EPOCH, [peak, 0]));
        let own = (from, (total.counts.first, [total.counts.bytes, 0]));
        Self { days: [earlier, own].into(), ..Self::of_total(total) }
    }
}

/// One address that a host tried.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    pub(super) first: Timestamp,
    pub(super) last: Timestamp,
    pub(super) recent_flows: u64,
    pub(super) has_answered: bool,
    pub(super) is_device: bool,
    pub(super) is_external: bool,
}

#[derive(Debug)]
pub(super) struct History {
    pub(super) id: DeviceId,
    pub(super) site: SiteId,
    pub(super) day: Timestamp,
    /// Its latest packet, and the address that it had.
    pub(super) now: Option<(Timestamp, IpAddr)>,
    pub(super) uses: BTreeMap<Topic, BTreeMap<Object<'static>, Use>>,
    pub(super) targets: HashMap<(Transport, Option<u16>), HashMap<IpAddr, Target>>,
    /// Any row of those attempts.
    pub(super) attempt: Option<Row>,
    contacts: HashMap<DeviceId, Vec<Contact>>,
    /// The domain under which it last called each internet address.
    domains: HashMap<IpAddr, (Timestamp, Object<'static>)>,
}

impl History {
    pub(super) fn new(id: DeviceId, site: SiteId, day: Timestamp) -> Self {
        let (now, uses, targets, attempt, contacts, domains) = Default::default();
        Self { id, site, day, now, uses, targets, attempt, contacts, domains }
    }

    fn holds(&self, row: &Row) -> bool {
        row.site == self.site && self.is_in_window(row)
    }

    fn is_in_window(&self, row: &Row) -> bool {
        let day = floor(row.counts.first, DAY);
        day <= self.day && self.day.since(day) <= super::WINDOW
    }

    /// Notes the other end of any row in which this host takes part.
    pub(super) fn add_contact(&mut self, row: &Row) {
        let (direction, peer) = match row.initiator.device == Some(self.id) {
            true => (Direction::Outbound, row.responder),
            false => (Direction::Inbound, row.initiator),
        };
        // A call from another site has that site.
        let is_own = self.holds(row) || direction == Direction::Inbound && self.is_in_window(row);
        let is_contact = is_own && row.behaviour().is_none() && row.is_established();
        let Some(peer) = peer.device.filter(|_| is_contact && !peer.external) else { return };
        let Counts { first, last, .. } = row.counts;
        let service = Service::of(row);
        let contacts = self.contacts.entry(peer).or_default();
        match contacts.iter_mut().find(|one| one.direction == direction && one.service == service) {
            Some(known) => {
                known.first = known.first.min(first);
                known.last = known.last.max(last);
                known.protocol = known.protocol.take().or_else(|| row.protocol.clone());
            }
            None => {
                // Most peers use one service.
                contacts.reserve_exact(1);
                let protocol = row.protocol.clone();
                contacts.push(Contact { direction, service, protocol, first, last });
            }
        }
    }

    pub(super) fn contacts_with(&self, peer: DeviceId) -> &[Contact] {
        self.contacts.get(&peer).map_or(&[], Vec::as_slice)
    }

    /// Marks the acts that are no precedent.
    pub(super) fn set_aside(&mut self, disputes: &Disputes) {
        for (topic, uses) in &mut self.uses {
            for (object, used) in uses {
                used.disputed = disputes.period(self.id, || Subject::of(*topic, object)).cloned();
            }
        }
    }

    /// Adds a row whose [actor](acts::actor) is this host.
    pub(super) fn add(&mut self, row: &Row) {
        if !self.holds(row) {
            return;
        }
        let counts = &row.counts;
        let day = floor(counts.first, DAY);
        let (is_recent, own) = (self.day.since(day) <= DAY, acts::actor(row).ip);
        if !own.is_unspecified() || self.now.is_none() {
            self.now = self.now.max(Some((counts.last, own)));
        }
        if sweeps::is_attempt(row) && !row.initiator.external {
            let new = Target {
                first: counts.first,
                last: counts.last,
                recent_flows: 0,
                has_answered: false,
                is_device: false,
                is_external: row.responder.external,
            };
            self.attempt.get_or_insert_with(|| row.clone());
            let target = self
                .targets
                .entry((row.transport, row.port))
                .or_default()
                .entry(row.responder.ip)
                .or_insert(new);
            (target.first, target.last) =
                (target.first.min(counts.first), target.last.max(counts.last));
            target.recent_flows += if is_recent { counts.flows } else { 0 };
            target.has_answered |= sweeps::has_answer(row);
            target.is_device |= row.responder.device.is_some() && !row.responder.external;
        }
        for act in acts::of(row) {
            let measures = act.measures(row);
            let object = act.object.into_owned();
            if act.topic == Topic::Destination && row.responder.external && object.name().is_some()
            {
                let named = (counts.last, object.clone());
                let known = self.domains.entry(row.responder.ip).or_insert_with(|| named.clone());
                *known = named.max(known.clone());
            }
            let known = self
                .uses
                .entry(act.topic)
                .or_default()
                .entry(object)
                .or_insert_with(|| Use::new(row));
            // Probes count only while there is nothing else, so they are no precedent for a use.
            match (row.is_probe(), known.latest.is_probe()) {
                (true, false) => continue,
                (false, true) => *known = Use::new(row),
                _ => {}
            }
            known.note_row(row);
            if !matches!(act.topic, Topic::Uses(_) | Topic::Speaks { .. }) {
                known.add_day(counts.first, measures);
            }
            if is_recent {
                known.recent.add(counts);
                known.hours |=
                    u64::from(row.active_hours()) << if day == self.day { 24 } else { 0 };
            }
        }
    }

    /// Adds a row of an hour or a minute to the acts that [`Self::add`] has summed by day.
    pub(super) fn add_part(&mut self, row: &Row) {
        if !self.holds(row) {
            return;
        }
        for act in acts::of(row) {
            let measures = act.measures(row);
            let uses = self.uses.get_mut(&act.topic);
            if let Some(used) = uses.and_then(|all| all.get_mut(&act.object.into_owned())) {
                used.parts.push((row.counts.first, measures));
            }
        }
    }

    /// Takes another host's acts as precedents. Its recent amounts stay its own.
    pub(super) fn inherit(&mut self, other: Self) {
        let yesterday = self.day.minus(DAY);
        for (topic, uses) in other.uses {
            for (object, theirs) in uses.into_iter().filter(|(_, theirs)| theirs.disputed.is_none())
            {
                let own = self.uses.entry(topic).or_default().entry(object);
                let own = own.or_insert_with(|| Use::new(&theirs.latest));
                own.first = own.first.min(theirs.first);
                for (_, (first, measures)) in theirs.days.range(..yesterday) {
                    own.add_day(*first, *measures);
                }
            }
        }
    }

    /// Counts calls to an address under the name that the host has known it by. A sensor forgets names when it restarts.
    pub(super) fn name_addresses(&mut self) {
        let outbound = self.uses.iter_mut().filter(|(topic, _)| {
            matches!(topic, Topic::Destination | Topic::Periodic | Topic::Session(_))
        });
        for (_, uses) in outbound {
            for (ip, (_, domain)) in &self.domains {
                let Some(bare) = uses.remove(&Object::Host(Host::Address(*ip))) else { continue };
                match uses.entry(domain.clone()) {
                    Entry::Occupied(mut named) => named.get_mut().absorb(&bare),
                    Entry::Vacant(place) => _ = place.insert(bare),
                }
            }
        }
    }

    /// The acts of some topics on the last two days.
    pub(super) fn recent(
        &self,
        is_wanted: impl Fn(Topic) -> bool,
    ) -> impl Iterator<Item = (Topic, &Object<'static>, &Use)> {
        let topics = self.uses.iter().filter(move |(topic, _)| is_wanted(**topic));
        let all = topics
            .flat_map(|(topic, uses)| uses.iter().map(|(object, used)| (*topic, object, used)));
        all.filter(|(.., used)| used.recent.flows > 0)
    }

    pub(super) fn has_recent(&self, topic: Topic, object: &Object<'static>) -> bool {
        self.get(topic, object).is_some_and(|one| one.recent.flows > 0)
    }

    pub(super) fn get(&self, topic: Topic, object: &Object<'static>) -> Option<&Use> {
        self.uses.get(&topic)?.get(object)
    }
}
