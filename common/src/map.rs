//! The maps of replicated state: in insertion order, or only ever asked for a key; keyed hashing.
//!
//! The standard map's order differs by process, so replicas would diverge; an unkeyed hash could be
//! flooded by whoever names devices. The key is an argument, in `State` it is replicated.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::{Arc, OnceLock};

use indexmap::IndexMap;
use siphasher::sip::SipHasher13;

/// The key of every hash in a state, drawn once and replicated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HashKey(pub [u8; 16]);

impl BuildHasher for HashKey {
    type Hasher = SipHasher13;

    fn build_hasher(&self) -> SipHasher13 {
        SipHasher13::new_with_key(&self.0)
    }
}

/// A small map in insertion order.
pub type Map<K, V> = IndexMap<K, V, HashKey>;

/// For keys that are keyed hashes already: hashing them once more would only cost time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Prehashed;

impl BuildHasher for Prehashed {
    type Hasher = Folded;

    fn build_hasher(&self) -> Folded {
        Folded::default()
    }
}

/// Folds what is written by exclusive or.
#[derive(Clone, Copy, Debug, Default)]
pub struct Folded(u64);

impl Hasher for Folded {
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.0 ^= u64::from_le_bytes(word);
        }
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.0 ^= value;
    }

    fn write_u128(&mut self, value: u128) {
        self.0 ^= value as u64 ^ (value >> 64) as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// Parts of a [`Lookup`]. A write may have to grow one or copy it, which is a thousand entries of a million.
const PARTS: usize = 1_024;

/// A large map that is only ever asked for a key: its order, which differs between processes, is never
/// seen, so that it may stand in replicated state. A clone shares the parts until they are written to.
#[derive(Debug)]
pub struct Lookup<K, V, S = HashKey> {
    key: S,
    parts: Box<[Arc<HashMap<K, V, S>>; PARTS]>,
    /// Copies a shared part. `clone` sets it, because the released `insert` has no `Clone` bounds.
    copy: OnceLock<CopyPart<K, V, S>>,
}

type CopyPart<K, V, S> = fn(&HashMap<K, V, S>) -> HashMap<K, V, S>;

impl<K: Clone, V: Clone, S: Clone> Clone for Lookup<K, V, S> {
    fn clone(&self) -> Self {
        self.copy.get_or_init(|| HashMap::clone);
        Self { key: self.key.clone(), parts: self.parts.clone(), copy: self.copy.clone() }
    }
}

impl<K: Hash + Eq, V, S: BuildHasher + Clone> Lookup<K, V, S> {
    /// An empty one.
    #[must_use]
    pub fn new(key: S) -> Self {
        let part = |_| Arc::new(HashMap::with_hasher(key.clone()));
        Self { parts: Box::new(std::array::from_fn(part)), key, copy: OnceLock::new() }
    }

    /// The value under a key.
    #[must_use]
    pub fn get(&self, key: &K) -> Option<&V> {
        self.parts[self.part(key)].get(key)
    }

    /// Puts a value in place of what was there.
    pub fn insert(&mut self, key: K, value: V) {
        if let Some(part) = self.part_mut(&key) {
            part.insert(key, value);
        }
    }

    /// Takes a key out.
    pub fn remove(&mut self, key: &K) {
        if let Some(part) = self.part_mut(key) {
            part.remove(key);
        }
    }

    /// A key's part, copied first if a clone shares it. Never `None`: only `clone` shares parts.
    fn part_mut(&mut self, key: &K) -> Option<&mut HashMap<K, V, S>> {
        let part = &mut self.parts[self.part(key)];
        if let Some(copy) = self.copy.get().filter(|_| Arc::strong_count(part) > 1) {
            *part = Arc::new(copy(part));
        }
        Arc::get_mut(part)
    }

    /// By bits that the tables do not use themselves: they take the lowest, and the seven highest.
    fn part(&self, key: &K) -> usize {
        (self.key.hash_one(key) >> 32) as usize % PARTS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lookup_finds_what_was_put_last_and_grows_in_parts() {
        const KEYS: u64 = 256_000;
        let hash = |key: u64| {
            let mut hasher = HashKey([7; 16]).build_hasher();
            hasher.write_u64(key);
            u128::from(hasher.finish()) << 64 | u128::from(key)
        };
        let mut lookup = Lookup::new(Prehashed);
        for round in 0..2 {
            (0..KEYS).for_each(|key| lookup.insert(hash(key), key + round));
        }
        assert!((0..KEYS).all(|key| lookup.get(&hash(key)) == Some(&(key + 1))));
        assert_eq!(lookup.get(&hash(KEYS)), None);
        lookup.remove(&hash(7));
        assert_eq!(lookup.get(&hash(7)), None);
        lookup.insert(hash(7), 8);
        let held = lookup.parts.iter().map(|part| part.len());
        assert_eq!(held.clone().sum::<usize>(), KEYS as usize);
        let share = KEYS as usize / PARTS;
        assert!(held.clone().all(|held| (share / 2..share * 2).contains(&held)));
    }

    #[test]
    fn a_clone_and_its_original_do_not_see_each_others_writes() {
        let mut original = Lookup::new(HashKey::default());
        (0..100).for_each(|key| original.insert(key, key));
        let mut clone = original.clone();
        original.insert(1, 10);
        clone.remove(&2);
        assert_eq!([1, 2].map(|key| original.get(&key).copied()), [Some(10), Some(2)]);
        assert_eq!([1, 2].map(|key| clone.get(&key).copied()), [Some(1), None]);
        let pairs = original.parts.iter().zip(clone.parts.iter());
        assert_eq!(pairs.filter(|(one, other)| !Arc::ptr_eq(one, other)).count(), 2);
    }
}
