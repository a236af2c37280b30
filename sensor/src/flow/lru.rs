//! A bounded table's storage: keyed lookup, stable slots, and the least recently used entry.
//!
//! Hashes under a key that is passed in, so that crafted addresses cannot pile up in
//! one bucket. Nothing iterates in hash order: the order of use is the only order there is. Beside an
//! entry it holds some 20 bytes.

use std::hash::{BuildHasher, Hash};

use hashbrown::HashTable;
use wardmesh_common::map::HashKey;

use crate::hash::TableHasher;

/// A place in an [`LruMap`], stable while its entry lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slot(u32);

/// No place: beyond the ends of the order of use, or the end of what is free.
const NONE: Slot = Slot(u32::MAX);

impl Default for Slot {
    fn default() -> Self {
        NONE
    }
}

/// An entry and its neighbours in order of use; without an entry, `older` is the next free place.
struct Node<K, V> {
    entry: Option<(K, V)>,
    /// Enough of the key's hash for the index to grow without hashing anew.
    hash: u32,
    newer: Slot,
    older: Slot,
}

/// A map that knows its least recently used entry. The caller keeps it bounded.
pub(crate) struct LruMap<K, V, S = TableHasher> {
    key: S,
    index: HashTable<Slot>,
    nodes: Vec<Node<K, V>>,
    free: Slot,
    newest: Slot,
    oldest: Slot,
}

/// The index goes by the lowest bits and by the seven highest.
fn spread(hash: u32) -> u64 {
    u64::from(hash) << 32 | u64::from(hash)
}

impl<K: Copy + Eq + Hash, V> LruMap<K, V> {
    pub(crate) fn new(key: HashKey) -> Self {
        Self::with_hasher(TableHasher::new(key))
    }
}

impl<K: Copy + Eq + Hash, V, S: BuildHasher> LruMap<K, V, S> {
    pub(crate) fn with_hasher(key: S) -> Self {
        Self {
            key,
            index: HashTable::new(),
            nodes: Vec::new(),
            free: NONE,
            newest: NONE,
            oldest: NONE,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.index.len()
    }

    /// Allocates the slots of `total` entries. Unused ones take no resident memory.
    pub(crate) fn reserve(&mut self, total: usize) {
        self.nodes.reserve_exact(total.saturating_sub(self.nodes.len()));
    }

    /// The least recently used entry.
    pub(crate) fn oldest(&self) -> Option<Slot> {
        (self.oldest != NONE).then_some(self.oldest)
    }

    /// Every value with its slot, the least recently used first.
    pub(crate) fn values(&self) -> impl Iterator<Item = (Slot, &V)> {
        let mut next = self.oldest;
        std::iter::from_fn(move || {
            let node = self.nodes.get(next.0 as usize)?;
            Some((std::mem::replace(&mut next, node.newer), &node.entry.as_ref()?.1))
        })
    }

    /// Where `key` is, without using it.
    #[inline(always)]
    pub(crate) fn find(&self, key: &K) -> Option<Slot> {
        let is_it = |slot: &Slot| {
            let node = self.nodes.get(slot.0 as usize);
            node.and_then(|node| node.entry.as_ref()).is_some_and(|(known, _)| known == key)
        };
        self.index.find(spread(self.hash(key)), is_it).copied()
    }

    /// The entry in `slot`, which becomes the most recently used.
    #[inline]
    pub(crate) fn touch(&mut self, slot: Slot) -> Option<(&K, &mut V)> {
        if self.newest != slot {
            self.unlink(slot);
            self.link_newest(slot);
        }
        self.at(slot)
    }

    /// The entry in `slot`, without using it.
    pub(crate) fn at(&mut self, slot: Slot) -> Option<(&K, &mut V)> {
        self.node(slot)?.entry.as_mut().map(|(key, value)| (&*key, value))
    }

    /// Adds an entry that is not there yet, as the most recently used.
    #[inline]
    pub(crate) fn insert(&mut self, key: K, value: V) -> Slot {
        let hash = self.hash(&key);
        let node = Node { entry: Some((key, value)), hash, newer: NONE, older: NONE };
        let slot = self.free;
        let slot = match self.node(slot) {
            Some(place) => {
                let next = std::mem::replace(place, node).older;
                self.free = next;
                slot
            }
            None => {
                self.nodes.push(node);
                Slot(u32::try_from(self.nodes.len() - 1).unwrap_or(u32::MAX))
            }
        };
        let nodes = &self.nodes;
        let hash_of = |slot: &Slot| spread(nodes.get(slot.0 as usize).map_or(0, |node| node.hash));
        self.index.insert_unique(spread(hash), slot, hash_of);
        self.link_newest(slot);
        slot
    }

    /// The value of `key`, which becomes the most recently used.
    pub(crate) fn get(&mut self, key: &K) -> Option<&mut V> {
        self.touch(self.find(key)?).map(|(_, value)| value)
    }

    /// Sets the value of `key` and returns the previous one. With `max` entries, the oldest makes room.
    pub(crate) fn put(&mut self, key: K, value: V, max: usize) -> Option<V> {
        if let Some(held) = self.get(&key) {
            return Some(std::mem::replace(held, value));
        }
        if self.len() >= max {
            self.discard(self.oldest);
        }
        self.insert(key, value);
        None
    }

    pub(crate) fn remove(&mut self, slot: Slot) -> Option<(K, V)> {
        let entry = self.node(slot)?.entry.take()?;
        self.free(slot);
        Some(entry)
    }

    /// Removes an entry where it is: a large one takes time to move.
    pub(crate) fn discard(&mut self, slot: Slot) {
        if let Some(node) = self.node(slot).filter(|node| node.entry.is_some()) {
            node.entry = None;
            self.free(slot);
        }
    }

    /// Gives a place without an entry back.
    fn free(&mut self, slot: Slot) {
        let Some(hash) = self.node(slot).map(|node| node.hash) else { return };
        self.unlink(slot);
        if let Ok(place) = self.index.find_entry(spread(hash), |found| *found == slot) {
            place.remove();
        }
        let next = std::mem::replace(&mut self.free, slot);
        if let Some(node) = self.node(slot) {
            node.older = next;
        }
    }

    fn hash(&self, key: &K) -> u32 {
        self.key.hash_one(key) as u32
    }

    fn node(&mut self, slot: Slot) -> Option<&mut Node<K, V>> {
        self.nodes.get_mut(slot.0 as usize)
    }

    fn unlink(&mut self, slot: Slot) {
        let Some(node) = self.node(slot) else { return };
        let newer = std::mem::replace(&mut node.newer, NONE);
        let older = std::mem::replace(&mut node.older, NONE);
        match self.node(newer) {
            Some(neighbour) => neighbour.older = older,
            None => self.newest = older,
        }
        match self.node(older) {
            Some(neighbour) => neighbour.newer = newer,
            None => self.oldest = newer,
        }
    }

    fn link_newest(&mut self, slot: Slot) {
        let older = std::mem::replace(&mut self.newest, slot);
        if let Some(node) = self.node(slot) {
            node.older = older;
        }
        match self.node(older) {
            Some(neighbour) => neighbour.newer = slot,
            None => self.oldest = slot,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_order_of_use() {
        let mut map = LruMap::new(HashKey([7; 16]));
        let slots: Vec<_> = (0..4).map(|key| map.insert(key, key * 10)).collect();
        map.touch(slots[0]);
        map.touch(slots[2]);
        map.remove(slots[3]);
        let reused = map.insert(9, 90);
        assert_eq!(reused, slots[3]);
        let mut order = Vec::new();
        while let Some(slot) = map.oldest() {
            order.extend(map.remove(slot));
        }
        assert_eq!(order, [(1, 10), (0, 0), (2, 20), (9, 90)]);
        assert_eq!((map.len(), map.find(&9)), (0, None));
    }

    #[test]
    fn finds_each_of_many_whatever_came_and_went() {
        let mut map = LruMap::new(HashKey([7; 16]));
        for key in 0..20_000_u32 {
            map.insert(key, key);
            if key >= 1_000 {
                let oldest = map.oldest().and_then(|slot| map.remove(slot));
                assert_eq!(oldest, Some((key - 1_000, key - 1_000)));
            }
        }
        assert!((0..20_000).all(|key| map.find(&key).is_some() == (key >= 19_000)));
        assert_eq!((map.len(), map.nodes.len()), (1_000, 1_001));
    }
}
