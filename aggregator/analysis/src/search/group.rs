//! Counts a selection by attributes, or by remedy.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::risk_history::RiskTally;

use super::{Attribute, Entry, Selection};
use crate::exposures::Coverage;
use crate::risk::Remedy;
use crate::risk::tally;

/// Devices that an action names.
const EXAMPLES_MAX: usize = 5;

#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    pub count: u64,
    pub max_score: u8,
}

impl Tally {
    fn add(&mut self, entries: &[&Entry]) {
        entries.iter().for_each(|entry| self.include(1, entry.score));
    }

    pub(super) fn include(&mut self, count: u64, score: u8) {
        self.count += count;
        self.max_score = self.max_score.max(score);
    }
}

/// The devices that need one remedy.
#[derive(Debug, Default)]
pub struct Action<'a> {
    pub tally: Tally,
    /// The sum of the devices' reductions, in tenths of a point.
    pub reduction: u64,
    pub advisories: BTreeSet<usize>,
    /// The scores and names of the devices at most risk.
    pub examples: Vec<(Reverse<u8>, &'a str)>,
    classes: BTreeSet<&'a str>,
}

impl Action<'_> {
    /// `212 infusion-pump devices`, or `212 devices` if their classes differ.
    pub fn group(&self) -> String {
        let count = self.tally.count;
        let noun = if count == 1 { "device" } else { "devices" };
        match self.classes.first().filter(|class| self.classes.len() == 1 && !class.is_empty()) {
            Some(class) => format!("{count} {} {noun}", class.trim_end_matches("-device")),
            None => format!("{count} {noun}"),
        }
    }
}

impl<'a> Selection<'a> {
    /// The devices for each combination of values, most first. A device counts under each of its sites or VLANs.
    pub fn counts(mut self, by: &[Attribute]) -> Vec<(Vec<&'a str>, Tally)> {
        let index = self.index;
        let cells = |entry: &'a Entry| by.iter().map(move |one| index.code(entry, *one));
        self.entries.sort_unstable_by(|a, b| cells(a).cmp(cells(b)));
        let mut groups: BTreeMap<Vec<&str>, Tally> = BTreeMap::new();
        if by.is_empty() {
            groups.insert(Vec::new(), Tally::default());
        }
        for alike in self.entries.chunk_by(|a, b| cells(a).eq(cells(b))) {
            let keys = by.iter().fold(vec![Vec::new()], |keys, attribute| {
                let values = attribute.shown(self.index.cell(alike[0], *attribute));
                let extended =
                    |value| keys.iter().map(move |key| [key.as_slice(), &[value]].concat());
                values.flat_map(extended).collect()
            });
            keys.into_iter().for_each(|key| groups.entry(key).or_default().add(alike));
        }
        let mut groups: Vec<_> = groups.into_iter().collect();
        groups.sort_by_key(|(_, tally)| Reverse(tally.count));
        groups
    }

    /// The scores of all devices, or the sum of those at each of some sites.
    pub fn risk(&self, sites: Option<&[SiteId]>) -> RiskTally {
        let column = &self.index.columns[Attribute::Site as usize];
        let mut by_cell = vec![RiskTally::default(); column.len()];
        for entry in &self.entries {
            tally::add(&mut by_cell[self.index.code(entry, Attribute::Site) as usize], entry.score);
        }
        let mut total = RiskTally::default();
        for (cell, tally) in (0..).zip(&by_cell) {
            let times = sites.map_or(1, |sites| {
                let names = Attribute::Site.shown(column.get(cell));
                names.filter(|name| sites.iter().any(|site| site.as_str() == *name)).count()
            });
            (0..times).for_each(|_| tally::merge(&mut total, tally));
        }
        total
    }

    /// How far the devices were checked for vulnerabilities.
    pub fn coverage(&self) -> Coverage {
        let mut coverage = Coverage::default();
        self.entries.iter().for_each(|entry| coverage.add(entry.checked, 1));
        coverage
    }

    /// The remedies, by the risk that they remove in total.
    pub fn actions(&self) -> Vec<(&'a Remedy, Action<'a>)> {
        let mut groups: BTreeMap<_, (&'a Entry, Tally, Vec<_>)> = BTreeMap::new();
        for &entry in self.entries.iter().filter(|entry| !entry.steps.is_empty()) {
            let key = (Arc::as_ptr(&entry.steps).addr(), self.index.code(entry, Attribute::Class));
            let (_, tally, examples) =
                groups.entry(key).or_insert_with(|| (entry, Tally::default(), Vec::new()));
            tally.include(1, entry.score);
            let example = (Reverse(entry.score), self.index.cell(entry, Attribute::Name));
            if examples.get(EXAMPLES_MAX - 1).is_none_or(|last| example < *last) {
                examples.push(example);
                keep_first(examples);
            }
        }
        let mut actions: BTreeMap<&Remedy, Action<'_>> = BTreeMap::new();
        for (first, tally, examples) in groups.into_values() {
            for step in first.steps.iter() {
                let action = actions.entry(&step.remedy).or_default();
                action.tally.include(tally.count, tally.max_score);
                action.reduction += u64::from(step.reduction) * tally.count;
                action.advisories.extend(&step.advisories);
                action.classes.insert(self.index.cell(first, Attribute::Class));
                action.examples.extend(&examples);
                keep_first(&mut action.examples);
            }
        }
        let mut actions: Vec<_> = actions.into_iter().collect();
        actions.sort_by_key(|(_, action)| Reverse(action.reduction));
        actions
    }
}

fn keep_first(examples: &mut Vec<impl Ord>) {
    if examples.len() > EXAMPLES_MAX {
        examples.select_nth_unstable(EXAMPLES_MAX);
        examples.truncate(EXAMPLES_MAX);
    }
    examples.sort_unstable();
}
