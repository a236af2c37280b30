//! Device utilisation by the hour. A usage segment spans four weeks, so that a device's key is
//! rarely repeated.
//!
//! ```text
//! key   tenant · site · device [16] · source [2]
//! body  run…, from the first hour of the period
//! run   hours × 8 + form · the counts that the form needs, as LEB128
//! form  0 unobserved · 1 idle throughout · 2 in use throughout · 3 in use · 4 in use, examinations · 5 observed, in use, examinations
//! ```

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, MintedId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::Rollups;
use super::record::{folded, take_record};
use super::segment::{Segment, is_damage};
use crate::fields::{Fields, put_name, put_varint};

/// How long usage segments are kept, unless traffic is kept longer: thirteen months.
pub const USAGE_AGE_MAX: Duration = Duration::from_hours(397 * 24);

pub(super) const PERIOD_HOURS: u32 = 28 * 24;

/// One device's utilisation in one hour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HourOfUse {
    /// Minutes for which it is known whether the device was in use.
    pub observed: u8,
    pub in_use: u8,
    pub examinations: u16,
}

impl HourOfUse {
    pub(super) fn add(&mut self, [observed, in_use, examinations]: [u16; 3]) {
        let sum = |own: u8, more: u16| more.saturating_add(own.into()).min(60) as u8;
        self.in_use = sum(self.in_use, in_use);
        self.observed = sum(self.observed, observed).max(self.in_use);
        self.examinations = self.examinations.saturating_add(examinations);
    }

    /// Combines two measurements of the same hour by taking the higher of each count.
    fn widen(&mut self, other: Self) {
        self.observed = self.observed.max(other.observed);
        self.in_use = self.in_use.max(other.in_use);
        self.examinations = self.examinations.max(other.examinations);
    }

    pub(super) fn counts(self) -> [u16; 3] {
        [self.observed.into(), self.in_use.into(), self.examinations]
    }
}

/// A memtable's hours of use, keyed by device, site number, source (a short hash of the sensor's
/// ID) and hour since 1970.
pub(super) type Hours = BTreeMap<(DeviceId, u32, u16, u32), HourOfUse>;

pub(super) const fn hour_of(at: Timestamp) -> u32 {
    (at.as_millis() / 3_600_000) as u32
}

pub(super) fn put_key(
    out: &mut Vec<u8>,
    (tenant, site): &(TenantId, SiteId),
    device: DeviceId,
    source: u16,
) {
    put_name(out, tenant.as_str());
    put_name(out, site.as_str());
    out.extend_from_slice(&device.0.0.to_be_bytes());
    out.extend_from_slice(&source.to_be_bytes());
}

/// Decodes the tenant, site and device from a key.
pub(super) fn read_key(bytes: &[u8]) -> Option<(&str, &str, DeviceId)> {
    let mut fields = Fields(bytes);
    Some((fields.name()?, fields.name()?, DeviceId(MintedId(u128::from_be_bytes(fields.array()?)))))
}

pub(super) fn put_body(out: &mut Vec<u8>, hours: &[HourOfUse]) {
    let end =
        hours.iter().rposition(|hour| *hour != HourOfUse::default()).map_or(0, |last| last + 1);
    for run in hours[..end].chunk_by(PartialEq::eq) {
        let counts = run[0].counts();
        let (form, stored) = match counts {
            [0, 0, 0] => (0, 0..0),
            [60, 0, 0] => (1, 0..0),
            [60, 60, 0] => (2, 0..0),
            [60, _, 0] => (3, 1..2),
            [60, ..] => (4, 1..3),
            _ => (5, 0..3),
        };
        put_varint(out, run.len() as u64 * 8 + form);
        counts[stored].iter().for_each(|count| put_varint(out, (*count).into()));
    }
}

/// Visits the observed hours of a body, each with its position in the period and its counts:
/// minutes observed, minutes in use and examinations. Returns `None` if the body is malformed.
pub(super) fn read_body(bytes: &[u8], mut visit: impl FnMut(u32, [u16; 3])) -> Option<()> {
    let (mut fields, mut at) = (Fields(bytes), 0_u32);
    while !fields.0.is_empty() {
        let head = fields.varint()?;
        let end =
            at.checked_add(u32::try_from(head / 8).ok()?).filter(|end| *end <= PERIOD_HOURS)?;
        let mut next = || u16::try_from(fields.varint()?).ok();
        let counts = match head % 8 {
            0 => None,
            1 => Some([60, 0, 0]),
            2 => Some([60, 60, 0]),
            3 => Some([60, next()?, 0]),
            4 => Some([60, next()?, next()?]),
            5 => Some([next()?, next()?, next()?]),
            _ => return None,
        };
        counts.into_iter().for_each(|counts| (at..end).for_each(|hour| visit(hour, counts)));
        at = end;
    }
    Some(())
}

#[derive(Clone, Debug)]
pub struct UsageQuery {
    pub tenant: TenantId,
    pub sites: Option<Vec<SiteId>>,
    /// Hours since 1970.
    pub hours: std::ops::Range<u32>,
}

/// Accumulates the hours within a query's range, for each stored key.
struct Found<'a> {
    query: &'a UsageQuery,
    by_key: BTreeMap<Vec<u8>, Vec<HourOfUse>>,
}

impl Found<'_> {
    fn admits(&self, tenant: &str, site: &str) -> bool {
        let UsageQuery { tenant: own, sites, .. } = self.query;
        tenant == own.as_str()
            && sites.as_ref().is_none_or(|all| all.iter().any(|one| one.as_str() == site))
    }

    fn adder(&mut self, key: &[u8]) -> impl FnMut(u32, [u16; 3]) {
        let (start, length) = (self.query.hours.start, self.query.hours.len());
        let hours =
            self.by_key.entry(key.to_vec()).or_insert_with(|| vec![HourOfUse::default(); length]);
        move |hour, counts| {
            if let Some(hour) = hour.checked_sub(start).and_then(|at| hours.get_mut(at as usize)) {
                hour.add(counts);
            }
        }
    }

    fn read(
        &mut self,
        segment: &Segment,
        rows: &BTreeMap<DeviceId, usize>,
        subjects: &[u32],
    ) -> io::Result<()> {
        let (reader, first) = (segment.reader()?, hour_of(segment.footer.day));
        for number in reader.blocks_of(subjects)? {
            let block = reader.block(number)?;
            let mut fields = Fields(&block);
            while !fields.0.is_empty() {
                let (key, body) = take_record(&mut fields).ok_or_else(|| reader.damaged())?;
                let (tenant, site, device) = read_key(key).ok_or_else(|| reader.damaged())?;
                if rows.contains_key(&device) && self.admits(tenant, site) {
                    let mut add = self.adder(key);
                    read_body(body, |hour, counts| add(first + hour, counts))
                        .ok_or_else(|| reader.damaged())?;
                }
            }
        }
        Ok(())
    }
}

impl Rollups {
    /// Returns the hourly utilisation of each element of `devices`. An element lists one device's
    /// ID, or the IDs of all members of a merged device. Blocks.
    ///
    /// Several sensors, sites or members may report the same use, so the highest of their counts is
    /// taken.
    ///
    /// # Errors
    /// A file cannot be read. A damaged one is set aside, so that later queries skip it.
    pub fn usage(
        &self,
        query: &UsageQuery,
        devices: &[&[DeviceId]],
    ) -> io::Result<Vec<Vec<HourOfUse>>> {
        let rows: BTreeMap<_, _> = devices
            .iter()
            .enumerate()
            .flat_map(|(at, ids)| ids.iter().map(move |id| (*id, at)))
            .collect();
        let mut subjects: Vec<_> = rows.keys().map(|id| folded(id.0.0)).collect();
        subjects.sort_unstable();
        let (mut found, mut key) = (Found { query, by_key: BTreeMap::new() }, Vec::new());
        let contents = self.contents.lock();
        for (table, id) in
            contents.memtables().flat_map(|table| rows.keys().map(move |id| (table, *id)))
        {
            for (&(_, site, source, hour), counts) in
                table.usage.range((id, 0, 0, 0)..=(id, u32::MAX, 0, 0))
            {
                let site = table.names.site(site);
                if found.admits(site.0.as_str(), site.1.as_str()) {
                    key.clear();
                    put_key(&mut key, site, id, source);
                    found.adder(&key)(hour, counts.counts());
                }
            }
        }
        let stored = Arc::clone(&contents.stored);
        drop(contents);
        for segment in stored.segments.iter().filter(|segment| segment.footer.is_usage) {
            let first = hour_of(segment.footer.day);
            if first < query.hours.end
                && query.hours.start < first + PERIOD_HOURS
                && let Err(cause) = found.read(segment, &rows, &subjects)
            {
                if is_damage(&cause) {
                    self.discard(&mut *self.disk()?, segment, &cause)?;
                }
                return Err(cause);
            }
        }
        let mut all = vec![vec![HourOfUse::default(); query.hours.len()]; devices.len()];
        for (key, hours) in found.by_key {
            let own = read_key(&key).and_then(|(.., device)| all.get_mut(*rows.get(&device)?));
            own.into_iter().flatten().zip(hours).for_each(|(own, other)| own.widen(other));
        }
        Ok(all)
    }
}
