//! Counts a selection by attributes, or by remedy.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::risk_history::RiskTally;
use wardmesh_vulnerabilities::exposures::{Catalogue, Coverage, Urgency};
use wardmesh_vulnerabilities::risk::{Remedy, tally};

use super::{Attribute, Selection};

/// Devices that an action names.
const EXAMPLES_MAX: usize = 5;

#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    pub count: u64,
    pub max_score: u8,
}

impl Tally {
    pub(super) fn include(&mut self, count: u64, score: u8) {
        self.count += count;
        // A store that is rarely taken does not make each device wait for the one before.
        if score > self.max_score {
            self.max_score = score;
        }
    }
}

/// The devices that need one remedy.
#[derive(Debug, Default)]
pub struct Action<'a> {
    /// Selects exactly these devices of the selection, in the filter `remedy`.
    pub key: String,
    pub tally: Tally,
    /// The sum of the devices' reductions, in tenths of a point.
    pub reduction: u64,
    /// Those of the devices that only an equipment list has.
    pub listed: u64,
    pub advisories: BTreeSet<usize>,
    /// The flaws that an update leaves open on any of the devices.
    pub stays_open: BTreeSet<u32>,
    /// A source's words for the step.
    pub detail: Option<&'a str>,
    /// The highest among the flaws that it addresses.
    pub urgency: Option<Urgency>,
    /// The scores and names of the devices at most risk.
    pub examples: Vec<(Reverse<u8>, &'a str)>,
    classes: BTreeSet<&'a str>,
}

impl Action<'_> {
    pub fn advisory_ids(&self, catalogue: &Catalogue) -> Vec<String> {
        let all = self.advisories.iter().filter_map(|at| catalogue.advisory(*at));
        all.map(|advised| advised.notice.id.clone()).collect()
    }

    fn only_class(&self) -> Option<&str> {
        self.classes.first().copied().filter(|class| self.classes.len() == 1 && !class.is_empty())
    }

    /// `infusion pump`, or `device` if their classes differ.
    pub fn noun(&self) -> String {
        self.only_class()
            .map_or_else(|| "device".to_owned(), wardmesh_inventory::host_kinds::noun_of_class)
    }

    /// `212 infusion-pump devices`, or `212 devices` if their classes differ.
    pub fn group(&self) -> String {
        let count = self.tally.count;
        let noun = if count == 1 { "device" } else { "devices" };
        match self.only_class() {
            Some(class) => format!("{count} {} {noun}", class.trim_end_matches("-device")),
            None => format!("{count} {noun}"),
        }
    }
}

impl<'a> Selection<'a> {
    pub fn total(&self) -> u64 {
        self.slots.len() as u64
    }

    /// The devices at each site. One at several sites counts at each.
    pub fn totals_by_site(&self) -> BTreeMap<&'a str, u64> {
        let (column, code) =
            (self.index.column(Attribute::Site), self.index.codes(Attribute::Site));
        let (mut by_cell, mut totals) = (vec![0; column.len()], BTreeMap::new());
        self.slots.iter().for_each(|slot| by_cell[code(*slot) as usize] += 1);
        for (cell, count) in (0..).zip(by_cell).filter(|(_, count)| *count > 0) {
            column.get(cell).lines().for_each(|site| *totals.entry(site).or_default() += count);
        }
        totals
    }

    /// The devices for each combination of values, most first. A device counts under each of its sites or VLANs.
    pub fn counts(self, by: &[Attribute]) -> Vec<(Vec<&'a str>, Tally)> {
        let index = self.index;
        let mut groups: BTreeMap<Vec<&str>, Tally> = BTreeMap::new();
        if by.is_empty() {
            groups.insert(Vec::new(), Tally::default());
        }
        for (codes, tally) in
            self.grouped(by, |tally: &mut Tally, slot| tally.include(1, index.scored(slot).score))
        {
            let keys = by.iter().zip(codes).fold(vec![Vec::new()], |keys, (attribute, code)| {
                let values = attribute.shown(index.column(*attribute).get(code));
                let extended =
                    |value| keys.iter().map(move |key| [key.as_slice(), &[value]].concat());
                values.flat_map(extended).collect()
            });
            for key in keys {
                groups.entry(key).or_default().include(tally.count, tally.max_score);
            }
        }
        let mut groups: Vec<_> = groups.into_iter().collect();
        groups.sort_by_key(|(_, tally)| Reverse(tally.count));
        groups
    }

    /// The scores of all devices, or the sum of those at each of some sites.
    pub fn risk(&self, sites: Option<&[SiteId]>) -> RiskTally {
        let column = self.index.column(Attribute::Site);
        let mut by_cell = vec![RiskTally::default(); column.len()];
        for &slot in &self.slots {
            let cell = self.index.code(slot, Attribute::Site);
            tally::add(&mut by_cell[cell as usize], self.index.scored(slot).score);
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
        self.slots.iter().for_each(|slot| coverage.add(self.index.scored(*slot).checked, 1));
        coverage
    }

    /// The remedies, by the risk that they remove in total.
    pub fn actions(&self) -> Vec<(&'a Remedy, Action<'a>)> {
        let (index, mut groups) = (self.index, BTreeMap::<_, (Tally, u64, Vec<_>)>::new());
        for &slot in &self.slots {
            let entry = index.scored(slot);
            if index.scores.plans[entry.plan as usize].is_empty() {
                continue;
            }
            let (tally, listed, examples) =
                groups.entry((entry.plan, index.code(slot, Attribute::Class))).or_default();
            tally.include(1, entry.score);
            *listed += u64::from(index.index.entries[slot as usize].is_stand_in);
            let example = (Reverse(entry.score), index.cell(slot, Attribute::Name));
            if examples.get(EXAMPLES_MAX - 1).is_none_or(|last| example < *last) {
                examples.push(example);
                keep_first(examples);
            }
        }
        let mut actions: BTreeMap<&Remedy, Action<'_>> = BTreeMap::new();
        for ((plan, class), (tally, listed, examples)) in groups {
            for step in index.scores.plans[plan as usize].iter() {
                let action = actions.entry(&step.remedy).or_default();
                action.tally.include(tally.count, tally.max_score);
                action.reduction += u64::from(step.reduction) * tally.count;
                action.listed += listed;
                action.advisories.extend(&step.advisories);
                action.stays_open.extend(step.stays_open.iter());
                action.detail = action.detail.into_iter().chain(step.detail.as_deref()).min();
                action.urgency = action.urgency.into_iter().chain(step.urgency).min();
                action.classes.insert(index.column(Attribute::Class).get(class));
                action.examples.extend(&examples);
                keep_first(&mut action.examples);
            }
        }
        let mut named = BTreeMap::<_, u32>::new();
        for name in actions.keys().flat_map(|remedy| remedy.names()) {
            *named.entry(name).or_default() += 1;
        }
        for (remedy, action) in &mut actions {
            let key = remedy.versioned_key();
            action.key = if named.get(&key) > Some(&1) { remedy.exact_key() } else { key };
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
