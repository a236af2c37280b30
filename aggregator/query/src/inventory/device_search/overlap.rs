//! Counts the listed units that may be seen devices which no row has joined. No unit is paired with a device.
//!
//! The count is the size of a maximum matching. One more device or row therefore never lowers a total, so no part exceeds its whole.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::iter::successors;

use wardmesh_inventory::cmms::likeness::model_key;
use wardmesh_inventory::summary::built_in;

use super::{Attribute, Search, Selection, Slot};

/// The number of listed units that a count of devices and listed units may have twice.
#[derive(Debug, Default)]
pub struct Overlap<'a> {
    pub total: u64,
    /// Among the devices and rows of one site. A row without a site counts at none.
    pub by_site: BTreeMap<&'a str, u64>,
}

/// Devices or listed units that agree in all that is compared.
struct Batch<'a> {
    is_listed: bool,
    /// A [`model_key`]; empty without a model.
    key: String,
    /// The model's words in lower case.
    words: BTreeSet<String>,
    class: &'a str,
    /// One to a line.
    sites: &'a str,
    count: u64,
}

impl Batch<'_> {
    /// Whether some listed units may be these devices, which have their model or else their class.
    fn may_be(&self, listed: &Self) -> bool {
        let is_open = |class: &str| class.is_empty() || built_in().class(class).generic;
        let is_within = |one, other| is_open(other) || built_in().is_a(one, other);
        (listed.sites.is_empty() || self.sites.lines().any(|site| site == listed.sites))
            && (self.class == listed.class
                || is_within(self.class, listed.class)
                || is_within(listed.class, self.class))
    }
}

fn words(model: &str) -> BTreeSet<String> {
    let all = model.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty());
    all.map(str::to_lowercase).collect()
}

/// Within one class, a device without a model may be any listed one, and `Alaris` or `Alaris PC Unit 8015` may be `Alaris 8015`.
fn may_be_model(seen: &BTreeSet<String>, listed: &BTreeSet<String>) -> bool {
    seen.is_subset(listed) || !listed.is_empty() && listed.is_subset(seen)
}

impl Search<'_> {
    fn batches(&self, slots: impl Iterator<Item = Slot>) -> Vec<Batch<'_>> {
        const BY: [Attribute; 4] =
            [Attribute::Vendor, Attribute::Model, Attribute::Class, Attribute::Site];
        let columns = BY.map(|attribute| self.codes(attribute));
        let mut groups = HashMap::<_, (Slot, u64)>::new();
        for slot in slots {
            let entry = self.entry(slot);
            if !entry.is_dormant && (entry.is_stand_in || !entry.is_listed) {
                let key = (entry.is_stand_in, columns.map(|code| code(slot)));
                groups.entry(key).or_insert((slot, 0)).1 += 1;
            }
        }
        let batch = |(slot, count)| {
            let [vendor, model, class, sites] = BY.map(|attribute| self.cell(slot, attribute));
            let [vendor, model] =
                [vendor, model].map(|cell| cell.lines().next().unwrap_or_default());
            let is_listed = self.entry(slot).is_stand_in;
            Batch {
                is_listed,
                key: model_key(vendor, model),
                words: words(model),
                class,
                sites,
                count,
            }
        };
        groups.into_values().map(batch).collect()
    }

    /// The total of an [`Overlap`] among some rows of a list.
    pub fn overlap_among(&self, slots: &[u32]) -> u64 {
        if !slots.iter().any(|slot| self.entry(*slot).is_stand_in) {
            return 0;
        }
        shared(&Vec::from_iter(&self.batches(slots.iter().copied())))
    }
}

impl<'a> Selection<'a> {
    /// The overlap within each group of [`Self::counts`] that has listed units.
    pub fn overlaps(&self, by: &[Attribute]) -> BTreeMap<Vec<&'a str>, u64> {
        let index = self.index;
        let key = |slot: Slot| {
            Vec::from_iter(
                by.iter().map(|one| one.shown(index.cell(slot, *one)).next().unwrap_or_default()),
            )
        };
        let listed = self.slots.iter().filter(|slot| index.entry(**slot).is_stand_in);
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        listed.for_each(|slot| groups.entry(key(*slot)).or_default().push(*slot));
        if groups.is_empty() {
            return BTreeMap::new();
        }
        for &slot in self.slots.iter().filter(|slot| !index.entry(**slot).is_stand_in) {
            groups.get_mut(&key(slot)).into_iter().for_each(|own| own.push(slot));
        }
        groups.into_iter().map(|(key, slots)| (key, index.overlap_among(&slots))).collect()
    }

    /// The overlap of these devices with some listed units.
    pub fn overlap(&self, listed: &Self) -> Overlap<'a> {
        if listed.slots.is_empty() {
            return Overlap::default();
        }
        let batches = self.index.batches(self.slots.iter().chain(&listed.slots).copied());
        let mut sites = BTreeMap::<_, Vec<_>>::new();
        for batch in &batches {
            batch.sites.lines().for_each(|site| sites.entry(site).or_default().push(batch));
        }
        Overlap {
            total: shared(&Vec::from_iter(&batches)),
            by_site: sites.into_iter().map(|(site, here)| (site, shared(&here))).collect(),
        }
    }
}

/// The most listed units that can each be a different device.
fn shared(batches: &[&Batch<'_>]) -> u64 {
    let mut by_model = HashMap::<_, Vec<_>>::new();
    let mut by_class = HashMap::<_, BTreeMap<_, Vec<_>>>::new();
    for (at, batch) in batches.iter().enumerate().filter(|(_, batch)| !batch.is_listed) {
        if !batch.key.is_empty() {
            by_model.entry(&batch.key).or_default().push(at);
        }
        if !batch.class.is_empty() {
            by_class.entry(batch.class).or_default().entry(&batch.words).or_default().push(at);
        }
    }
    let candidates = |listed: &&Batch<'_>| {
        if !listed.is_listed {
            return Vec::new();
        }
        let of_class = by_class.get(listed.class).into_iter().flatten();
        let alike = of_class.filter(|(words, _)| may_be_model(words, &listed.words));
        let all = by_model.get(&listed.key).into_iter().chain(alike.map(|(_, own)| own));
        all.flatten().copied().filter(|at| batches[*at].may_be(listed)).collect()
    };
    let mut matching = Matching {
        candidates: batches.iter().map(candidates).collect(),
        free: batches.iter().map(|batch| batch.count).collect(),
        taken: vec![BTreeMap::new(); batches.len()],
        is_exhausted: vec![false; batches.len()],
    };
    let mut total = 0;
    for listed in (0..batches.len()).filter(|at| batches[*at].is_listed) {
        while let count @ 1.. = matching.extend(listed) {
            total += count;
        }
    }
    total
}

/// A matching between batches that grows along augmenting paths. Each field is indexed by the batch.
struct Matching {
    /// For listed units: the devices that they may be.
    candidates: Vec<Vec<usize>>,
    /// The unmatched members.
    free: Vec<u64>,
    /// For devices: the number that each batch of listed units has matched.
    taken: Vec<BTreeMap<usize, u64>>,
    /// No path leads from it to a free device, and none will.
    is_exhausted: Vec<bool>,
}

impl Matching {
    /// Alternates between listed units and devices, from some listed units to a free device.
    fn path(&mut self, start: usize) -> Option<Vec<usize>> {
        let mut before = HashMap::from([(start, start)]);
        let mut queue = VecDeque::from([start]);
        while let Some(listed) = queue.pop_front() {
            for &seen in &self.candidates[listed] {
                if self.is_exhausted[seen] || before.contains_key(&seen) {
                    continue;
                }
                before.insert(seen, listed);
                if self.free[seen] > 0 {
                    let back = successors(Some(seen), |at| (*at != start).then(|| before[at]));
                    let mut path = Vec::from_iter(back);
                    path.reverse();
                    return Some(path);
                }
                for (&holder, _) in self.taken[seen].iter().filter(|(_, count)| **count > 0) {
                    before.entry(holder).or_insert_with(|| {
                        queue.push_back(holder);
                        seen
                    });
                }
            }
        }
        before.into_keys().for_each(|at| self.is_exhausted[at] = true);
        None
    }

    /// Matches more of some listed units, and returns their number.
    fn extend(&mut self, start: usize) -> u64 {
        if self.free[start] == 0 {
            return 0;
        }
        let Some(path) = self.path(start) else { return 0 };
        let end = path[path.len() - 1];
        let released = path[1..].as_chunks::<2>().0;
        let held = released.iter().map(|[seen, holder]| self.taken[*seen][holder]);
        let count = held.fold(self.free[start].min(self.free[end]), u64::min);
        for [seen, holder] in released {
            *self.taken[*seen].entry(*holder).or_default() -= count;
        }
        for [listed, seen] in path.as_chunks::<2>().0 {
            *self.taken[*seen].entry(*listed).or_default() += count;
        }
        self.free[start] -= count;
        self.free[end] -= count;
        count
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_domain::state::testkit::Dice;

    use super::*;

    /// Tries every device for every unit.
    fn most(listed: &[&Batch<'_>], seen: &[&Batch<'_>]) -> u64 {
        let Some((row, others)) = listed.split_first() else { return 0 };
        let fits = |one: &Batch<'_>| {
            !one.key.is_empty() && one.key == row.key
                || !one.class.is_empty()
                    && one.class == row.class
                    && may_be_model(&one.words, &row.words)
        };
        let each = (0..seen.len()).filter(|at| fits(seen[*at]) && seen[*at].may_be(row));
        let each = each.map(|at| 1 + most(others, &[&seen[..at], &seen[at + 1..]].concat()));
        each.fold(most(others, seen), u64::max)
    }

    #[test]
    fn the_overlap_is_that_of_the_best_assignment() {
        for seed in 0..400 {
            let mut dice = Dice::new(seed);
            let batches = [true, true, true, false, false, false, false].map(|is_listed| {
                let model = ["", "a", "a 1", "b"][dice.roll(4) as usize];
                Batch {
                    is_listed,
                    key: model_key("", model),
                    words: words(model),
                    class: ["", "ventilator", "infusion-pump", "infusion-pump"]
                        [dice.roll(4) as usize],
                    sites: [if is_listed { "" } else { "north\nsouth" }, "north", "south"]
                        [dice.roll(3) as usize],
                    count: 1 + dice.roll(2),
                }
            });
            let units = batches.iter().flat_map(|one| (0..one.count).map(move |_| one));
            let (listed, seen): (Vec<_>, Vec<_>) = units.partition(|one| one.is_listed);
            assert_eq!(shared(&Vec::from_iter(&batches)), most(&listed, &seen), "seed {seed}");
        }
    }
}
