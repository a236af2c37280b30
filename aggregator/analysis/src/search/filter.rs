//! Selects devices. Different conditions combine with AND, the values of one with OR.

use std::net::IpAddr;
use std::ops::RangeInclusive;

use ipnet::IpNet;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::unseen::is_stand_in;

use super::{Attribute, Entry, Index, Selection, UNKNOWN};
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
        self.accepts_presence(device.last_seen, device.is_external())
            && groups.iter().all(|group| group.iter().any(|facet| facet.describes(device)))
    }

    fn accepts_presence(&self, last_seen: Timestamp, is_external: bool) -> bool {
        self.seen_since.is_none_or(|since| last_seen >= since)
            && self.external.is_none_or(|wanted| is_external == wanted)
    }
}

impl Index {
    pub fn select(&self, filter: &Filter) -> Selection<'_> {
        let passes = |entry: &&Entry| {
            (if is_stand_in(entry.id) { filter.with_unseen } else { !filter.without_seen })
                && !(filter.without_retired && entry.is_retired)
                && filter.accepts_presence(entry.last_seen, entry.is_external)
                && filter.end_of_life.is_none_or(|wanted| entry.is_end_of_life == wanted)
                && filter.not_seen_since.is_none_or(|since| entry.last_seen < since)
                && filter.first_seen_since.is_none_or(|since| entry.first_seen >= since)
                && filter.vital.is_none_or(|wanted| entry.is_vital == wanted)
                && filter.listed.is_none_or(|wanted| entry.is_listed == wanted)
                && (filter.remedies.is_empty()
                    || entry
                        .steps
                        .iter()
                        .any(|step| filter.remedies.iter().any(|key| step.remedy.is_named(key))))
                && (filter.scores.is_empty()
                    || filter.scores.iter().any(|range| range.contains(&entry.score)))
        };
        let sizes = filter.conditions.iter().map(|(one, _)| self.columns[*one as usize].len());
        let mut verdicts: Vec<_> = sizes.map(|size| vec![None; size]).collect();
        let meets_conditions = |entry: &&Entry| {
            filter.conditions.iter().zip(&mut verdicts).all(|((attribute, tests), verdicts)| {
                *verdicts[self.code(entry, *attribute) as usize].get_or_insert_with(|| {
                    let mut values = self.cell(entry, *attribute).split('\n');
                    values.any(|value| tests.iter().any(|test| test.accepts(value)))
                })
            })
        };
        let mut entries = Vec::with_capacity(self.entries.len());
        entries.extend(self.entries.iter().filter(passes).filter(meets_conditions));
        if let Some(query) = &filter.search {
            entries = self.search(entries, query);
        }
        Selection { index: self, entries }
    }
}
