//! Selects devices. Different conditions combine with AND, the values of one with OR.

use std::net::IpAddr;
use std::ops::RangeInclusive;

use ipnet::IpNet;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::devices::Device;

use super::{Attribute, Index, Selection, Slot, UNKNOWN};
use crate::device_index::Facet;

#[derive(Clone, Debug, Default)]
pub struct Filter {
    pub search: Option<String>,
    pub conditions: Vec<(Attribute, Vec<Test>)>,
    /// Empty for any score.
    pub scores: Vec<RangeInclusive<u8>>,
    pub end_of_life: Option<bool>,
    pub external: Option<bool>,
    pub seen_since: Option<Timestamp>,
    pub not_seen_since: Option<Timestamp>,
    pub first_seen_since: Option<Timestamp>,
    /// Keys of remedies, of which a device needs any. Empty for all devices.
    pub remedies: Vec<String>,
    /// Whether an equipment list has the device.
    pub listed: Option<bool>,
    /// Whether it supports life.
    pub vital: Option<bool>,
    /// Includes listed equipment that no sensor has seen.
    pub with_unseen: bool,
    /// Leave out the devices that a sensor has seen.
    pub without_seen: bool,
    /// Leave out equipment that is retired and not seen.
    pub without_retired: bool,
}

/// A test of one value. Texts ignore case.
#[derive(Clone, Debug)]
pub enum Test {
    Is(String),
    StartsWithWords(String),
    /// A host name, with or without its domain.
    IsHost(String),
    Within(IpNet),
}

impl Test {
    fn accepts(&self, value: &str) -> bool {
        let value = if value.is_empty() { UNKNOWN } else { value };
        let after = |wanted: &str| {
            let (start, rest) = value.split_at_checked(wanted.len())?;
            let is_same = start.eq_ignore_ascii_case(wanted)
                || !wanted.is_ascii() && start.to_lowercase() == wanted.to_lowercase();
            is_same.then_some(rest)
        };
        match self {
            Self::Is(wanted) => after(wanted) == Some(""),
            Self::StartsWithWords(wanted) => {
                after(wanted).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
            }
            Self::IsHost(wanted) => {
                after(wanted).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
            }
            Self::Within(subnet) => value.parse().is_ok_and(|ip: IpAddr| subnet.contains(&ip)),
        }
    }

    fn facet(&self, attribute: Attribute) -> Option<Facet> {
        match (attribute, self) {
            (Attribute::Site, Self::Is(site)) => site.parse().ok().map(Facet::Site),
            (_, Self::Is(value)) if value.eq_ignore_ascii_case(UNKNOWN) || !value.is_ascii() => {
                None
            }
            (Attribute::Class, Self::Is(class)) => Some(Facet::Class(class.clone())),
            (Attribute::Vendor, Self::Is(vendor)) => Some(Facet::Vendor(vendor.clone())),
            (Attribute::Mac, Self::Is(mac)) => mac.parse().ok().map(Facet::Mac),
            (_, Self::Within(host)) if host.prefix_len() == host.max_prefix_len() => {
                Some(Facet::Ip(host.addr()))
            }
            _ => None,
        }
    }
}

impl Filter {
    /// The conditions as groups of facets; `None` if the filter needs the index.
    pub fn facets(&self) -> Option<Vec<Vec<Facet>>> {
        if self.search.is_some()
            || !self.scores.is_empty()
            || self.end_of_life.is_some()
            || self.not_seen_since.is_some()
            || self.first_seen_since.is_some()
            || !self.remedies.is_empty()
            || self.listed.or(self.vital).is_some()
        {
            return None;
        }
        let conditions = self.conditions.iter();
        conditions.map(|(of, tests)| tests.iter().map(|test| test.facet(*of)).collect()).collect()
    }

    /// Whether a device passes a filter that has these [facets](Self::facets).
    pub fn accepts(&self, groups: &[Vec<Facet>], device: &Device) -> bool {
        self.seen_since.is_none_or(|since| device.last_seen >= since)
            && self.external.is_none_or(|wanted| device.is_external() == wanted)
            && groups.iter().all(|group| group.iter().any(|facet| facet.describes(device)))
    }
}

impl Index {
    /// Narrows the devices by one condition at a time, so that only the tested columns are read.
    pub fn select(&self, filter: &Filter) -> Selection<'_> {
        let mut slots = Vec::with_capacity(self.entries.len());
        slots.extend(self.slots_where(|entry| {
            (if entry.is_stand_in { filter.with_unseen } else { !filter.without_seen })
                && !(filter.without_retired && entry.is_retired)
                && filter.external.is_none_or(|wanted| entry.is_external == wanted)
        }));
        let (first, last) = (&self.first_seen, &self.last_seen);
        narrow(&mut slots, filter.vital, |slot, wanted| self.entry(slot).is_vital == wanted);
        narrow(&mut slots, filter.listed, |slot, wanted| self.entry(slot).is_listed == wanted);
        narrow(&mut slots, filter.end_of_life, |slot, wanted| {
            self.entry(slot).is_end_of_life == wanted
        });
        narrow(&mut slots, filter.seen_since, |slot, since| last[slot as usize] >= since);
        narrow(&mut slots, filter.not_seen_since, |slot, since| last[slot as usize] < since);
        narrow(&mut slots, filter.first_seen_since, |slot, since| first[slot as usize] >= since);
        if !filter.scores.is_empty() {
            let is_wanted =
                |score| filter.scores.iter().any(|range| range.contains(&(score as u8)));
            narrow_by_code(&mut slots, 256, |slot| self.entry(slot).score.into(), is_wanted);
        }
        if !filter.remedies.is_empty() {
            narrow_by_code(
                &mut slots,
                self.plans.len(),
                |slot| self.entry(slot).plan,
                |plan| {
                    let mut steps = self.plans[plan as usize].iter();
                    steps.any(|step| filter.remedies.iter().any(|key| step.remedy.is_named(key)))
                },
            );
        }
        for (attribute, tests) in &filter.conditions {
            let (column, cells) =
                (&self.columns[*attribute as usize], &self.cells[*attribute as usize]);
            narrow_by_code(
                &mut slots,
                column.len(),
                |slot| cells[slot as usize],
                |code| {
                    column
                        .get(code)
                        .split('\n')
                        .any(|value| tests.iter().any(|test| test.accepts(value)))
                },
            );
        }
        if let Some(query) = &filter.search {
            slots = self.search(slots, query);
        }
        Selection { index: self, slots }
    }
}

fn narrow<T: Copy>(slots: &mut Vec<Slot>, wanted: Option<T>, test: impl Fn(Slot, T) -> bool) {
    if let Some(wanted) = wanted {
        slots.retain(|slot| test(*slot, wanted));
    }
}

/// Runs `test` once for each of the `count` codes that occurs.
fn narrow_by_code(
    slots: &mut Vec<Slot>,
    count: usize,
    code_of: impl Fn(Slot) -> u32,
    test: impl Fn(u32) -> bool,
) {
    let mut verdicts = vec![None; count];
    slots.retain(|slot| {
        let code = code_of(*slot);
        *verdicts[code as usize].get_or_insert_with(|| test(code))
    });
}
