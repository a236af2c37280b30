//! A bounded cache for a pure function, shared between threads.

use std::collections::HashMap;

use parking_lot::RwLock;

/// Devices choose the keys, so the cache starts again when it has this many.
const ENTRIES_MAX: usize = 65_536;

#[derive(Debug)]
pub(super) struct Memo<T>(RwLock<HashMap<Box<[u8]>, T>>);

impl<T> Default for Memo<T> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<T: Clone> Memo<T> {
    pub(super) fn get(&self, key: &[u8], compute: impl FnOnce() -> T) -> T {
        if let Some(value) = self.0.read().get(key) {
            return value.clone();
        }
        let value = compute();
        let mut entries = self.0.write();
        if entries.len() >= ENTRIES_MAX {
            entries.clear();
        }
        entries.entry(key.into()).or_insert(value).clone()
    }
}
