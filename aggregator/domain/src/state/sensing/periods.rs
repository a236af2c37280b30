//! Each site's periods with data, by event time, so that an answer can name those without. Since apply version 7.
//!
//! An outage, a blind mirror and the time before a site's first event all leave a hole between the periods.
//! Events that arrive late fill it again.

use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::storage::record::{record, words};
use crate::state::storage::table::Entity;
use crate::state::{Feature, State};

/// A site may be quiet for this long without a hole. A sensor counts as blind after the same time.
pub(in crate::state) const QUIET_MAX: Duration = Duration::from_mins(15);

const MINUTE: Duration = Duration::from_mins(1);

/// Periods of each kind that a site keeps. The oldest data is forgotten, and the oldest losses are joined.
const KEPT_MAX: usize = 512;

/// Gaps of one site in an answer. The closest ones are joined.
const GAPS_MAX: usize = 8;

/// Sorted, and at least [`QUIET_MAX`] apart.
type Periods = Vec<(Timestamp, Timestamp)>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct SitePeriods {
    site: (TenantId, SiteId),
    with_data: Periods,
    /// Those in which a sensor's spool may have lost events.
    with_losses: Periods,
}

record!(SitePeriods { site, with_data, with_losses });

impl Entity for SitePeriods {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 227;

    fn key(&self) -> Self::Key {
        self.site.clone()
    }
}

/// Why a site has no data for a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The period precedes its first event.
    NotBegun,
    /// No sensor reported, or none saw traffic between other hosts.
    NotSeen,
    /// Some data is there, but a spool was full or several short gaps lie within it.
    Incomplete,
}

wardmesh_common::words_in_json!(Cause);

words!(Cause { NotBegun => "not-begun", NotSeen => "not-seen", Incomplete => "incomplete" });

/// A period for which a site lacks data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataGap {
    /// The site.
    pub site: SiteId,
    /// `None` for all earlier time.
    pub from: Option<Timestamp>,
    /// Its end.
    pub until: Timestamp,
    /// Its cause.
    pub cause: Cause,
}

record!(DataGap { site, from, until, cause });

/// The start of the minute of a time.
pub(in crate::state) const fn minute_of(at: Timestamp) -> Timestamp {
    Timestamp::from_nanos(at.as_nanos() - at.as_nanos() % MINUTE.as_nanos() as u64)
}

fn include(periods: &mut Periods, (mut from, mut until): (Timestamp, Timestamp)) {
    let first = periods.partition_point(|(_, end)| from.since(*end) >= QUIET_MAX);
    let last = periods.partition_point(|(start, _)| start.since(until) < QUIET_MAX);
    for (start, end) in periods.drain(first..last) {
        (from, until) = (from.min(start), until.max(end));
    }
    periods.insert(first, (from, until));
}

impl SitePeriods {
    fn add(&mut self, minutes: &[Timestamp], losses: &[(Timestamp, Timestamp)]) {
        for minute in minutes {
            include(&mut self.with_data, (*minute, minute.plus(MINUTE)));
        }
        self.with_data.drain(..self.with_data.len().saturating_sub(KEPT_MAX));
        for (from, until) in losses {
            include(&mut self.with_losses, (minute_of(*from), minute_of(*until).plus(MINUTE)));
        }
        while self.with_losses.len() > KEPT_MAX {
            self.with_losses[0].0 = self.with_losses.remove(0).0;
        }
    }

    fn gaps(&self, since: Option<Timestamp>, until: Timestamp, now: Timestamp) -> Vec<DataGap> {
        let (data, until) = (&self.with_data, until.min(now));
        let before = (None, data.first().map_or(until, |first| first.0), Cause::NotBegun);
        let holes = data.array_windows().map(|[one, next]| (Some(one.1), next.0, Cause::NotSeen));
        let stopped = data.last().filter(|last| now.since(last.1) >= QUIET_MAX);
        let after = stopped.map(|last| (Some(last.1), until, Cause::NotSeen));
        let losses = self.with_losses.iter().map(|one| (Some(one.0), one.1, Cause::Incomplete));
        let all = [before].into_iter().chain(holes).chain(after).chain(losses);
        let mut gaps = Vec::from_iter(all.filter_map(|(from, end, cause)| {
            let (from, until) = (from.max(since), end.min(until));
            (from < Some(until)).then(|| DataGap { site: self.site.1.clone(), from, until, cause })
        }));
        gaps.sort_by_key(|gap| gap.from);
        while gaps.len() > GAPS_MAX {
            let apart = |at: &usize| gaps[*at].from.map(|from| from.since(gaps[at - 1].until));
            let closest = (1..gaps.len()).min_by_key(apart).unwrap_or(1);
            let later = gaps.remove(closest);
            let earlier = &mut gaps[closest - 1];
            (earlier.until, earlier.cause) = (earlier.until.max(later.until), Cause::Incomplete);
        }
        gaps
    }
}

impl State {
    /// A site without a row has only the time from its first event to its last, as before apply version 7.
    fn assumed_periods(&self, site: (TenantId, SiteId)) -> SitePeriods {
        let sensors = self.sensors(&site.0).filter(|sensor| sensor.site == site.1);
        let mut with_data = Periods::new();
        for (first, last) in sensors.filter_map(|one| one.first_event.zip(one.last_event)) {
            include(&mut with_data, (minute_of(first), minute_of(last).plus(MINUTE)));
        }
        SitePeriods { site, with_data, with_losses: Periods::new() }
    }

    /// Adds a batch's minutes with data, and the periods in which it reports lost events. Call it before the sensor counts the batch.
    pub(in crate::state) fn note_periods(
        &mut self,
        site: (TenantId, SiteId),
        minutes: &[Timestamp],
        losses: &[(Timestamp, Timestamp)],
    ) {
        if !self.has(Feature::DataPeriods) {
            return;
        }
        let stored = self.tables.site_periods.get(&site);
        let is_known = |minute: &Timestamp| {
            let latest = stored.and_then(|row| row.with_data.last());
            latest.is_some_and(|(from, until)| (*from..*until).contains(minute))
        };
        if stored.is_none() || !losses.is_empty() || !minutes.iter().all(is_known) {
            let mut row = stored.cloned().unwrap_or_else(|| self.assumed_periods(site));
            row.add(minutes, losses);
            self.tables.site_periods.insert(row);
        }
    }

    /// The periods between two times for which some sites lack data, by site and time. A retired site lacks none after its last event.
    pub fn data_gaps<'a>(
        &self,
        tenant: &TenantId,
        sites: impl Iterator<Item = &'a SiteId>,
        since: Option<Timestamp>,
        until: Timestamp,
    ) -> Vec<DataGap> {
        let of_site = |site: &SiteId| {
            let key = (tenant.clone(), site.clone());
            let stored = self.tables.site_periods.get(&key).cloned();
            let row = stored.unwrap_or_else(|| self.assumed_periods(key));
            let end = match self.site_end(tenant, site) {
                Some(_) => row.with_data.last().map(|last| last.1.min(until))?,
                None => until,
            };
            Some(row.gaps(since, end, self.core.at))
        };
        sites.filter_map(of_site).flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::state::testkit::{Dice, tenant};

    fn minute(number: u64) -> Timestamp {
        Timestamp::from_parts(1_800_000_000 + 60 * number, 0)
    }

    #[test]
    fn every_long_silence_and_every_loss_is_within_a_gap_in_any_order_of_arrival() {
        for seed in 0..200 {
            let mut dice = Dice::new(seed);
            let site = (tenant(), "a".parse().unwrap());
            let mut row = SitePeriods { site, with_data: Vec::new(), with_losses: Vec::new() };
            let heard = Vec::from_iter((0..dice.roll(60)).map(|_| minute(dice.roll(600))));
            let lost = minute(dice.roll(600));
            heard.iter().for_each(|one| row.add(&[*one], &[]));
            row.add(&[], &[(lost.minus(QUIET_MAX), lost)]);
            let gaps = row.gaps(Some(minute(0)), minute(600), minute(700));
            let gap_at = |at| gaps.iter().filter(move |gap| gap.from <= Some(at) && at < gap.until);
            assert!(gaps.len() <= GAPS_MAX && gap_at(lost).next().is_some(), "seed {seed}");
            for at in (0..600).map(minute) {
                let is_silent =
                    heard.iter().all(|one| one.since(at).max(at.since(*one)) >= QUIET_MAX);
                assert!(!is_silent || gap_at(at).next().is_some(), "seed {seed}: {at}");
                let is_denied = gap_at(at).any(|gap| gap.cause != Cause::Incomplete);
                assert!(!(heard.contains(&at) && is_denied), "seed {seed}: {at}");
            }
        }
    }
}
