//! One kind of entity: its rows, their order for paging, and the sum of their hashes.
//!
//! A row that changes waits until its turn comes in [`Table::settle`], however many commands change it before; until then
//! the digest has it as it was.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::map::HashKey;

use super::digest;
use super::order::Order;
use super::pages::{Pages, Slot};
use super::record::Record;

/// Neighbouring rows whose latest change is noted together.
const BLOCK: usize = 64;

/// What a table holds.
pub(in crate::state) trait Entity: Record + Clone {
    /// What names one among the others.
    type Key: Clone + Ord;

    /// The kind's number in the digest and in snapshots; never used again for another kind.
    const KIND: u8;

    /// This one's key; never changes while it is there.
    fn key(&self) -> Self::Key;
}

/// An entity that can be removed, from apply version 2 on. Removal moves another row, so its slots must not be stored.
pub(in crate::state) trait Removable: Entity {}

/// The entity is shared until it is written to: copying a page copies references.
#[derive(Clone, Debug)]
struct Row<E> {
    entity: Arc<E>,
    hash: u64,
    change: Change,
}

/// The latest command that changed a row, by the table's count, and whether the row waits to be hashed: in one word, which
/// spares each of a million devices 12 bytes.
#[derive(Clone, Copy, Debug)]
struct Change(u64);

impl Change {
    const fn new(command: u64, is_stale: bool) -> Self {
        Self(command << 1 | is_stale as u64)
    }

    const fn command(self) -> u64 {
        self.0 >> 1
    }

    const fn is_stale(self) -> bool {
        self.0 & 1 == 1
    }
}

/// Rows of one kind. Cheap to clone: pages and order are shared until they are written to.
#[derive(Clone, Debug)]
pub(in crate::state) struct Table<E: Entity> {
    key: HashKey,
    rows: Pages<Row<E>>,
    order: Order<E::Key>,
    /// Counts the commands; no part of what is agreed.
    command: u64,
    /// The latest command that changed a row of each [`BLOCK`].
    blocks: Vec<u64>,
    /// What this command changed.
    changed: Vec<Slot>,
    /// What changed since it was hashed, the longest first.
    stale: VecDeque<Slot>,
    /// Of the rows as they were hashed last.
    sum: u64,
}

impl<E: Entity> Table<E> {
    pub(in crate::state) fn new(key: HashKey) -> Self {
        let (rows, order) = (Pages::default(), Order::default());
        let (changed, stale) = (Vec::new(), VecDeque::new());
        Self { key, rows, order, command: 1, blocks: Vec::new(), changed, stale, sum: 0 }
    }

    pub(in crate::state) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(in crate::state) fn get(&self, key: &E::Key) -> Option<&E> {
        self.at(self.order.get(key)?)
    }

    /// Looks an entity up without building its key. `compare` orders a stored key against the wanted one.
    pub(in crate::state) fn find(&self, compare: impl Fn(&E::Key) -> Ordering) -> Option<&E> {
        self.at(self.order.find(compare)?)
    }

    /// The entity at a slot, where it stays until it is [replaced](Self::replace).
    pub(in crate::state) fn at(&self, slot: Slot) -> Option<&E> {
        self.rows.at(slot).map(|row| row.entity.as_ref())
    }

    /// Loads the reference count that [`Self::at_mut`] checks into the processor's cache. The result means nothing.
    #[inline]
    pub(in crate::state) fn touch(&self, slot: Slot) -> u64 {
        self.rows.at(slot).map_or(0, |row| Arc::strong_count(&row.entity) as u64)
    }

    /// The keyed hash of a settled entity.
    pub(in crate::state) fn hash_of(&self, key: &E::Key) -> Option<u64> {
        self.rows.at(self.order.get(key)?).map(|row| row.hash)
    }

    /// The entity, to change: it will be hashed again.
    pub(in crate::state) fn get_mut(&mut self, key: &E::Key) -> Option<&mut E> {
        let slot = self.order.get(key)?;
        self.at_mut(slot)
    }

    /// The entity at a slot, to change: it will be hashed again.
    pub(in crate::state) fn at_mut(&mut self, slot: Slot) -> Option<&mut E> {
        let row = self.rows.at_mut(slot)?;
        if row.change.command() != self.command {
            self.blocks[slot.number() / BLOCK] = self.command;
            self.changed.push(slot);
        }
        if !row.change.is_stale() {
            self.stale.push_back(slot);
        }
        row.change = Change::new(self.command, true);
        Some(Arc::make_mut(&mut row.entity))
    }

    /// Changes the selected rows. Their keys must stay the same.
    pub(in crate::state) fn update(
        &mut self,
        is_selected: &dyn Fn(&E) -> bool,
        change: &mut dyn FnMut(&mut E),
    ) {
        for slot in (0..self.len()).filter_map(Slot::at) {
            if self.at(slot).is_some_and(is_selected)
                && let Some(row) = self.at_mut(slot)
            {
                change(row);
            }
        }
    }

    /// Adds an entity whose key is not there yet; one that is there is replaced. Returns its slot.
    pub(in crate::state) fn insert(&mut self, entity: E) -> Slot {
        let key = entity.key();
        if let Some(slot) = self.order.get(&key) {
            if let Some(row) = self.at_mut(slot) {
                *row = entity;
            }
            return slot;
        }
        let (entity, change) = (Arc::new(entity), Change::new(self.command, true));
        let slot = self.rows.push(Row { entity, hash: 0, change });
        self.order.insert(key, slot);
        self.blocks.truncate(slot.number() / BLOCK);
        self.blocks.push(self.command);
        self.changed.push(slot);
        self.stale.push_back(slot);
        slot
    }

    /// Puts an entity whose key is not there yet in the place of another one, which is returned.
    pub(in crate::state) fn replace(&mut self, slot: Slot, entity: E) -> Option<E> {
        let new = entity.key();
        let old = std::mem::replace(self.at_mut(slot)?, entity);
        self.order.remove(&old.key());
        self.order.insert(new, slot);
        Some(old)
    }

    /// Adds an entity whose key is not there yet to at most `most`: once there are as many, it takes the place of the
    /// first that is over. `false` where none is, and nothing changes.
    pub(in crate::state) fn admit(
        &mut self,
        entity: E,
        most: usize,
        is_over: impl Fn(&E) -> bool,
    ) -> bool {
        if self.len() < most {
            self.insert(entity);
            return true;
        }
        let over = self.in_slots().find(|(_, known)| is_over(known)).map(|(slot, _)| slot);
        over.and_then(|slot| self.replace(slot, entity)).is_some()
    }

    /// The same where each tenant has a quarter of the places: who has `own` of as many takes the place of one of its own, and
    /// cannot keep the others out.
    pub(in crate::state) fn admit_own(
        &mut self,
        entity: E,
        (own, most): (usize, usize),
        (is_own, is_over): (impl Fn(&E) -> bool, impl Fn(&E) -> bool),
    ) -> bool {
        if own < most / 4 {
            return self.admit(entity, most, is_over);
        }
        self.admit(entity, 0, |known| is_own(known) && is_over(known))
    }

    /// The entity under a key, to change; made where there is none.
    pub(in crate::state) fn entry(
        &mut self,
        key: &E::Key,
        make: impl FnOnce(&E::Key) -> E,
    ) -> Option<&mut E> {
        let slot = match self.order.get(key) {
            Some(slot) => slot,
            None => self.insert(make(key)),
        };
        self.at_mut(slot)
    }

    /// All keys in order.
    pub(in crate::state) fn keys(&self) -> impl DoubleEndedIterator<Item = &E::Key> {
        self.order.iter().map(|(key, _)| key)
    }

    /// Entities in the order of their keys, within bounds.
    pub(in crate::state) fn range(
        &self,
        bounds: (Bound<E::Key>, Bound<E::Key>),
    ) -> impl DoubleEndedIterator<Item = &E> {
        self.order.range(bounds).filter_map(|(_, slot)| self.at(*slot))
    }

    /// The same, each shared: it stays as it is now, whatever becomes of the table.
    pub(in crate::state) fn shared(
        &self,
        bounds: (Bound<E::Key>, Bound<E::Key>),
    ) -> impl Iterator<Item = Arc<E>> {
        let rows = self.order.range(bounds).filter_map(|(_, slot)| self.rows.at(*slot));
        rows.map(|row| Arc::clone(&row.entity))
    }

    /// What this command changed, in the order of the changes.
    pub(in crate::state) fn changed(&self) -> impl Iterator<Item = &E> {
        self.changed.iter().filter_map(|slot| self.at(*slot))
    }

    /// The number of the next command, for [`changed_since`](Self::changed_since).
    pub(in crate::state) const fn command(&self) -> u64 {
        self.command
    }

    /// The rows that a command or a later one changed. It skips the blocks without any, so it misses rows that a removal moved.
    pub(in crate::state) fn changed_since(&self, command: u64) -> impl Iterator<Item = &E> {
        let blocks = self.blocks.iter().enumerate().filter(move |(_, latest)| **latest >= command);
        let slots = blocks.flat_map(|(block, _)| block * BLOCK..(block + 1) * BLOCK);
        let rows = slots.filter_map(|number| self.rows.at(Slot::at(number)?));
        let rows = rows.filter(move |row| row.change.command() >= command);
        rows.map(|row| row.entity.as_ref())
    }

    /// All rows in their own order, each with its hash as it was last settled.
    pub(in crate::state) fn hashed(&self) -> impl Iterator<Item = (u64, &E)> {
        self.rows.values().map(|row| (row.hash, row.entity.as_ref()))
    }

    /// The number of rows within bounds, without visiting them.
    pub(in crate::state) fn count(&self, bounds: (Bound<E::Key>, Bound<E::Key>)) -> usize {
        self.order.range(bounds).count()
    }

    /// A command is over.
    pub(in crate::state) fn close_command(&mut self) {
        self.changed.clear();
        self.command = self.command.saturating_add(1);
    }

    /// The rows that wait to be hashed, each with the hash that the digest has of it until then.
    pub(super) fn waiting(&self) -> impl ExactSizeIterator<Item = (Slot, u64)> {
        let hash = |slot: &Slot| self.rows.at(*slot).map_or(0, |row| row.hash);
        self.stale.iter().map(move |slot| (*slot, hash(slot)))
    }

    /// Has a row wait that a snapshot says did; `false` where there is no such row, or it waits already.
    pub(in crate::state) fn wait(&mut self, slot: Slot, hash: u64) -> bool {
        let Some(row) = self.rows.at_mut(slot).filter(|row| !row.change.is_stale()) else {
            return false;
        };
        self.sum = self.sum.wrapping_sub(row.hash).wrapping_add(hash);
        (row.hash, row.change) = (hash, Change::new(row.change.command(), true));
        self.stale.push_back(slot);
        true
    }

    /// Hashes so many of those that changed, the longest ago first.
    pub(in crate::state) fn settle(&mut self, most: usize, scratch: &mut Vec<u8>) {
        for _ in 0..most {
            let Some(slot) = self.stale.pop_front() else { return };
            let Some(row) = self.rows.at_mut(slot) else { continue };
            let hash = hash(self.key, row.entity.as_ref(), scratch);
            self.sum = self.sum.wrapping_sub(row.hash).wrapping_add(hash);
            (row.hash, row.change) = (hash, Change::new(row.change.command(), false));
        }
    }

    /// The wrapping sum of all rows' hashes as they were hashed last: of what waits, what it was.
    pub(in crate::state) const fn settled_sum(&self) -> u64 {
        self.sum
    }

    /// The same of all rows as they are.
    pub(in crate::state) fn sum(&self) -> u64 {
        let mut scratch = Vec::new();
        let rows = self.stale.iter().filter_map(|slot| self.rows.at(*slot));
        rows.fold(self.sum, |sum, row| {
            let hash = hash(self.key, row.entity.as_ref(), &mut scratch);
            sum.wrapping_sub(row.hash).wrapping_add(hash)
        })
    }

    /// The same sum, computed from nothing but the rows.
    #[cfg(test)]
    pub(in crate::state) fn sum_from_scratch(&self) -> u64 {
        self.rows.iter().fold(0, |sum, (_, row)| {
            sum.wrapping_add(hash(self.key, row.entity.as_ref(), &mut Vec::new()))
        })
    }

    /// All entities with their slots.
    pub(in crate::state) fn in_slots(&self) -> impl Iterator<Item = (Slot, &E)> {
        self.rows.iter().map(|(slot, row)| (slot, row.entity.as_ref()))
    }

    /// All entities in the rows' own order, which [`insert`](Self::insert) in that order restores.
    pub(in crate::state) fn in_row_order(&self) -> impl Iterator<Item = &E> {
        self.rows.iter().map(|(_, row)| row.entity.as_ref())
    }
}

impl<E: Removable> Table<E> {
    /// Removes the rows with these keys, in one pass over the rows that wait to be hashed. Returns how many there were.
    pub(in crate::state) fn remove(&mut self, keys: impl IntoIterator<Item = E::Key>) -> usize {
        let slots: BTreeSet<_> = keys.into_iter().filter_map(|key| self.order.get(&key)).collect();
        if slots.is_empty() {
            return 0;
        }
        // The original slot of each moved row, by its current one.
        let mut origins = BTreeMap::new();
        for &slot in slots.iter().rev() {
            let Some((row, vacated)) = self.rows.swap_remove(slot) else { continue };
            self.order.remove(&row.entity.key());
            self.sum = self.sum.wrapping_sub(row.hash);
            if let Some(moved) = self.at(slot).map(Entity::key) {
                self.order.remove(&moved);
                self.order.insert(moved, slot);
                let origin = origins.remove(&vacated).unwrap_or(vacated);
                origins.insert(slot, origin);
            }
        }
        follow_removal(&slots, origins, &mut self.changed, &mut self.stale);
        slots.len()
    }
}

/// Drops the removed slots from both lists, and gives moved rows their new ones. Not generic, so that all tables share it.
fn follow_removal(
    removed: &BTreeSet<Slot>,
    origins: BTreeMap<Slot, Slot>,
    changed: &mut Vec<Slot>,
    stale: &mut VecDeque<Slot>,
) {
    let moves: BTreeMap<_, _> = origins.into_iter().map(|(to, from)| (from, to)).collect();
    let follow = |slot: &mut Slot| {
        let is_kept = !removed.contains(slot);
        *slot = moves.get(slot).copied().unwrap_or(*slot);
        is_kept
    };
    changed.retain_mut(follow);
    stale.retain_mut(follow);
}

/// The keyed hash of an entity and its kind.
fn hash<E: Entity>(key: HashKey, entity: &E, scratch: &mut Vec<u8>) -> u64 {
    scratch.clear();
    scratch.push(E::KIND);
    entity.write(scratch);
    digest::keyed(key, scratch)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::super::section::{read_table, write_table};
    use super::*;
    use crate::state::testkit::Dice;

    impl Entity for (u64, u64) {
        type Key = u64;
        const KIND: u8 = u8::MAX;

        fn key(&self) -> u64 {
            self.0
        }
    }

    impl Removable for (u64, u64) {}

    #[test]
    fn removal_keeps_order_and_digest_on_a_replica_that_restarts() {
        let (key, mut dice, row) = (HashKey([7; 16]), Dice::new(1), &mut Vec::new());
        let (mut tables, mut model) = ([Table::new(key), Table::new(key)], BTreeMap::new());
        for step in 0..1_000 {
            let added: Vec<_> = (0..dice.roll(8)).map(|_| (dice.roll(70), step)).collect();
            let removed: Vec<_> = (0..dice.roll(9)).map(|_| dice.roll(70)).collect();
            model.extend(added.iter().copied());
            let count = removed.iter().filter_map(|key| model.remove(key)).count();
            for table in &mut tables {
                for entity in &added {
                    table.insert(*entity);
                }
                assert_eq!(table.remove(removed.iter().copied()), count);
                let changed = model.values().filter(|value| **value == step).count();
                assert_eq!(
                    table.changed().map(|one| one.1).collect::<Vec<_>>(),
                    vec![step; changed]
                );
                table.close_command();
                table.settle(2, row);
                assert!(
                    table.range((Bound::Unbounded, Bound::Unbounded)).copied().eq(model.clone())
                );
                assert_eq!(table.sum(), table.sum_from_scratch());
            }
            let mut bytes = Vec::new();
            write_table(&mut bytes, &tables[1], row).unwrap();
            tables[1] = read_table(&mut bytes.as_slice(), key, "pairs", row).unwrap();
            assert_eq!(tables[0].settled_sum(), tables[1].settled_sum());
        }
    }
}
