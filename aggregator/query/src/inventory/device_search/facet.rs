//! Counts devices under several attributes at once, for the filters beside a list.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;

use super::group::Tally;
use super::{Attribute, Filter, Search, Selection};

/// The devices that pass a filter.
#[derive(Default)]
pub struct Breakdown<'a> {
    pub total: usize,
    pub new: usize,
    pub end_of_life: usize,
    /// The values of each attribute, the most frequent first.
    pub facets: Vec<Vec<(&'a str, Tally)>>,
}

impl Search<'_> {
    /// An attribute is counted without the filter on itself, so that its other values stay on offer.
    pub fn breakdown(
        &self,
        filter: &Filter,
        by: &[Attribute],
        new_since: Timestamp,
    ) -> Breakdown<'_> {
        let mut breakdown = self.select(filter).breakdown(by, new_since);
        for (attribute, values) in by.iter().zip(&mut breakdown.facets) {
            if let Some(wider) = without(filter, *attribute) {
                *values = self.select(&wider).breakdown(&[*attribute], new_since).facets.concat();
            }
        }
        breakdown
    }
}

/// `None` if the filter does not test the attribute.
fn without(filter: &Filter, attribute: Attribute) -> Option<Filter> {
    let mut wider = filter.clone();
    match attribute {
        Attribute::Risk => wider.scores.clear(),
        Attribute::Subnet => wider.conditions.retain(|(tested, _)| *tested != Attribute::Ip),
        _ => wider.conditions.retain(|(tested, _)| *tested != attribute),
    }
    let size = |filter: &Filter| filter.scores.len() + filter.conditions.len();
    (size(&wider) < size(filter)).then_some(wider)
}

impl<'a> Selection<'a> {
    fn breakdown(&self, by: &[Attribute], new_since: Timestamp) -> Breakdown<'a> {
        let (index, slots) = (self.index, || self.slots.iter().copied());
        let scores: Vec<_> = slots().map(|slot| index.scored(slot).score).collect();
        let all =
            Tally { count: self.total(), max_score: scores.iter().copied().max().unwrap_or(0) };
        let facet = |attribute: &Attribute| {
            let mut by_cell = vec![Tally::default(); index.column(*attribute).len()];
            if let [only] = &mut by_cell[..] {
                *only = all;
            } else {
                let code = index.codes(*attribute);
                slots()
                    .zip(&scores)
                    .for_each(|(slot, score)| by_cell[code(slot) as usize].include(1, *score));
            }
            self.values(*attribute, &by_cell)
        };
        Breakdown {
            total: self.slots.len(),
            new: slots().filter(|slot| index.index.first_seen[*slot as usize] >= new_since).count(),
            end_of_life: slots().filter(|slot| index.scored(*slot).end_of_life.is_some()).count(),
            facets: by.iter().map(facet).collect(),
        }
    }

    fn values(&self, attribute: Attribute, by_cell: &[Tally]) -> Vec<(&'a str, Tally)> {
        let used = (0..).zip(by_cell).filter(|(_, tally)| tally.count > 0);
        let cells = used.map(|(cell, tally)| (self.index.column(attribute).get(cell), tally));
        let shown = cells.clone().flat_map(|(cell, _)| attribute.shown(cell));
        let mut values: BTreeMap<_, _> = shown.map(|value| (value, Tally::default())).collect();
        for (cell, tally) in cells {
            let mut own: Vec<_> = attribute.shown(cell).collect();
            // These filters match first words, so `Windows` also selects Windows 7.
            if matches!(attribute, Attribute::Os | Attribute::Software) {
                own.extend(attribute.shown(cell).flat_map(|value| {
                    let ends = value
                        .match_indices(|c: char| !c.is_alphanumeric())
                        .filter(|(end, _)| *end > 0);
                    ends.map(|(end, _)| &value[..end])
                }));
                own.sort_unstable();
                own.dedup();
            }
            for value in own {
                values.entry(value).and_modify(|sum| sum.include(tally.count, tally.max_score));
            }
        }
        let mut values: Vec<_> = values.into_iter().collect();
        values.sort_by_key(|(_, tally)| Reverse(tally.count));
        values
    }
}
