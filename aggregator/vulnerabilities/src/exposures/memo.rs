//! A bounded cache for a pure function, shared between threads.

use std::borrow::Borrow;
use std::collections::HashMap;
use std::hash::Hash;

use parking_lot::RwLock;

/// Devices choose the keys, so the cache starts again when it has this many.
const ENTRIES_MAX: usize = 65_536;

#[derive(Debug)]
pub(super) struct Memo<T, K = Vec<u8>>(RwLock<HashMap<K, T>>);

impl<T, K> Default for Memo<T, K> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<T: Clone, K: Clone + Hash + Eq> Memo<T, K> {
    pub(super) fn entries(&self) -> HashMap<K, T> {
        self.0.read().clone()
    }

    /// A cache with those of its entries that are still right.
    pub(super) fn keeping(&self, is_valid: impl Fn(&K) -> bool) -> Self {
        let all = self.0.read();
        let valid = all.iter().filter(|(key, _)| is_valid(key));
        Self(RwLock::new(valid.map(|(key, value)| (key.clone(), value.clone())).collect()))
    }

    pub(super) fn get<Q>(&self, key: &Q, compute: impl FnOnce() -> T) -> T
    where
        K: Borrow<Q>,
        Q: Hash + Eq + ToOwned<Owned = K> + ?Sized,
    {
        if let Some(value) = self.0.read().get(key) {
            return value.clone();
        }
        let value = compute();
        let mut entries = self.0.write();
        if entries.len() >= ENTRIES_MAX {
            entries.clear();
        }
        entries.entry(key.to_owned()).or_insert(value).clone()
    }
}
