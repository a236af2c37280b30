//! Selects devices. Different conditions combine with AND, the values of one with OR.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::{Attribute, Search, Selection, Slot, Test};
use crate::lists::language::{Subject, Term};

/// A column with up to this many distinct values is tested value by value, before any row is read.
const FEW_VALUES: usize = 4_096;

#[derive(Clone, Debug, Default)]
pub struct Filter {
    pub search: Option<String>,
    /// A filter in the language of all lists.
    pub terms: Vec<Term>,
    pub conditions: Vec<(Attribute, Vec<Test>)>,
    /// Empty for any score.
    pub scores: Vec<RangeInclusive<u8>>,
    pub end_of_life: Option<bool>,
    /// The latest end of support of the operating system or the model.
    pub support_ends_by: Option<Timestamp>,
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
    /// Includes retired devices that have left the rankings. A group needs that, because it may feed a firewall.
    pub with_gone: bool,
}

impl Test {
    /// The only address that it accepts, as a cell has it.
    fn address(&self, attribute: Attribute) -> Option<String> {
        match (attribute, self) {
            (Attribute::Mac, Self::Is(mac)) => {
                mac.parse::<MacAddress>().ok().map(|mac| mac.to_string())
            }
            (Attribute::Ip, Self::Within(host)) if host.prefix_len() == host.max_prefix_len() => {
                Some(host.addr().to_string())
            }
            _ => None,
        }
    }
}

impl Filter {
    fn tests(&self, attribute: Attribute) -> bool {
        self.conditions.iter().any(|(tested, _)| *tested == attribute)
            || self.asks_for(Attribute::ALL[attribute as usize].1)
    }

    pub fn asks_for(&self, field: &str) -> bool {
        self.terms.iter().any(|term| term.asks_for(field))
    }

    /// Whether a row's verdict depends on the other rows.
    pub fn has_phrase(&self) -> bool {
        self.search.is_some()
            || self.terms.iter().any(|term| matches!(term.subject, Subject::Phrase(_)))
    }

    /// The addresses of which a device needs one, if a condition lists nothing else.
    pub(super) fn addresses(&self) -> Option<Vec<String>> {
        let mut conditions = self.conditions.iter();
        conditions.find_map(|(of, tests)| tests.iter().map(|test| test.address(*of)).collect())
    }
}

impl Search<'_> {
    /// The devices that pass a filter.
    pub fn select(&self, filter: &Filter) -> Selection<'_> {
        let Some(addresses) = filter.addresses() else {
            let all = || Vec::from_iter(0..self.index.entries.len() as Slot);
            return self.select_among(self.candidates(filter).unwrap_or_else(all), filter);
        };
        let slots: BTreeSet<_> =
            addresses.iter().flat_map(|one| self.index.with_address(one)).collect();
        self.select_among(Vec::from_iter(slots), filter)
    }

    /// The rows that pass one condition on a column of few values. Reading only that column is ten times as fast as reading rows.
    fn candidates(&self, filter: &Filter) -> Option<Vec<Slot>> {
        let size = |attribute: &Attribute| self.column(*attribute).len();
        let few = filter
            .conditions
            .iter()
            .filter(|(one, _)| one.assessed().is_none() && size(one) <= FEW_VALUES);
        let (attribute, tests) = few.max_by_key(|(one, _)| size(one))?;
        let column = self.column(*attribute);
        let verdicts =
            Vec::from_iter((0..column.len() as u32).map(|code| passes(column.get(code), tests)));
        let (cells, verdicts) = (&self.index.cells[*attribute as usize][..], &verdicts[..]);
        let mut slots = Vec::from_iter(0..cells.len() as Slot);
        keep(&mut slots, |slot| verdicts[cells[slot as usize] as usize]);
        Some(slots)
    }

    /// The rows among which a filter chooses.
    pub fn population(&self, filter: &Filter) -> Vec<u32> {
        self.visible(Vec::from_iter(0..self.index.entries.len() as Slot), filter)
    }

    fn visible(&self, mut slots: Vec<Slot>, filter: &Filter) -> Vec<Slot> {
        // The devices of a retired site are listed for those who ask for a site.
        let names_site = filter.tests(Attribute::Site);
        // So is listed equipment that is retired or planned, for those who ask for a state or search.
        let with_dormant = filter.search.is_some()
            || filter.asks_for("q")
            || filter.asks_for("id")
            || filter.tests(Attribute::State)
            || filter.tests(Attribute::Lifecycle);
        // A retired device is also found by its address, and by the date of its retirement.
        let with_gone = with_dormant
            || filter.with_gone
            || filter.asks_for("retired")
            || filter.tests(Attribute::Mac)
            || filter.tests(Attribute::Ip);
        let Filter { with_unseen, without_seen, external, .. } = *filter;
        let (entries, scope) = (&self.index.entries[..], self.scope);
        keep(&mut slots, move |slot| {
            let entry = &entries[slot as usize];
            (entry.scope == scope || self.has(slot))
                & (if entry.is_stand_in { with_unseen } else { !without_seen })
                & (with_dormant | !entry.is_dormant)
                & (with_gone | !entry.is_gone)
                & (names_site | !entry.is_at_retired_site)
                & (external != Some(!entry.is_external))
        });
        slots
    }

    pub(super) fn select_among(&self, slots: Vec<Slot>, filter: &Filter) -> Selection<'_> {
        self.passing(self.visible(slots, filter), filter)
    }

    /// Narrows some rows by one condition at a time, so that only the tested columns are read.
    fn passing(&self, mut slots: Vec<Slot>, filter: &Filter) -> Selection<'_> {
        if filter.without_retired {
            keep(&mut slots, |slot| !self.scored(slot).is_retired);
        }
        let (first, last) = (&self.index.first_seen, &self.index.last_seen);
        narrow(&mut slots, filter.vital, |slot, wanted| self.entry(slot).is_vital == wanted);
        narrow(&mut slots, filter.listed, |slot, wanted| self.entry(slot).is_listed == wanted);
        narrow(&mut slots, filter.end_of_life, |slot, wanted| {
            self.scored(slot).end_of_life.is_some() == wanted
        });
        narrow(&mut slots, filter.support_ends_by, |slot, by| {
            self.scored(slot).support_ends.is_some_and(|at| at <= by)
        });
        narrow(&mut slots, filter.seen_since, |slot, since| last[slot as usize] >= since);
        narrow(&mut slots, filter.not_seen_since, |slot, since| last[slot as usize] < since);
        narrow(&mut slots, filter.first_seen_since, |slot, since| first[slot as usize] >= since);
        if !filter.scores.is_empty() {
            let is_wanted =
                |slot| filter.scores.iter().any(|range| range.contains(&self.scored(slot).score));
            narrow_by_code(
                &mut slots,
                self.index.profiles.len(),
                |slot| self.profile(slot),
                is_wanted,
            );
        }
        if !filter.remedies.is_empty() {
            narrow_by_code(
                &mut slots,
                self.scores.plans.len(),
                |slot| self.scored(slot).plan,
                |slot| {
                    let mut steps = self.scores.plans[self.scored(slot).plan as usize].iter();
                    steps.any(|step| filter.remedies.iter().any(|key| step.remedy.is_named(key)))
                },
            );
        }
        for (attribute, tests) in &filter.conditions {
            let codes = self.row_codes(*attribute);
            narrow_by_code(
                &mut slots,
                codes.count,
                move |slot| codes.by_row[slot as usize],
                |slot| passes(self.cell(slot, *attribute), tests),
            );
        }
        self.source().narrow(&mut slots, &filter.terms);
        if let Some(phrase) = &filter.search {
            slots = self.source().with_phrase(slots, phrase);
        }
        Selection { index: self, slots }
    }
}

impl Selection<'_> {
    /// Those of its rows that pass a filter's conditions.
    #[must_use]
    pub fn narrowed(&self, filter: &Filter) -> Self {
        self.index.passing(self.slots.clone(), filter)
    }
}

fn passes(cell: &str, tests: &[Test]) -> bool {
    cell.split('\n').any(|value| tests.iter().any(|test| test.accepts(value)))
}

/// Like `Vec::retain`, but without a branch on the verdict, which the processor could not predict.
pub(crate) fn keep(slots: &mut Vec<Slot>, mut test: impl FnMut(Slot) -> bool) {
    let all = &mut slots[..];
    // Most tests pass every row, which needs no write.
    let Some(mut kept) = all.iter().position(|slot| !test(*slot)) else { return };
    let rest = kept + 1..all.len();
    for at in rest {
        let slot = all[at];
        all[kept] = slot;
        kept += usize::from(test(slot));
    }
    slots.truncate(kept);
}

fn narrow<T: Copy>(slots: &mut Vec<Slot>, wanted: Option<T>, test: impl Fn(Slot, T) -> bool) {
    if let Some(wanted) = wanted {
        keep(slots, |slot| test(slot, wanted));
    }
}

/// Tests one slot for each of the `count` codes that occurs, or each slot if those are fewer.
pub(crate) fn narrow_by_code(
    slots: &mut Vec<Slot>,
    count: usize,
    code_of: impl Fn(Slot) -> u32,
    test: impl Fn(Slot) -> bool,
) {
    if slots.len() < count {
        return keep(slots, test);
    }
    let verdicts = &mut vec![None; count][..];
    keep(slots, move |slot| {
        let code = code_of(slot);
        *verdicts[code as usize].get_or_insert_with(|| test(slot))
    });
}
