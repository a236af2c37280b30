//! Numbers distinct texts, and stores them end to end so that a scan reads memory in order.

use std::hash::BuildHasher;

use hashbrown::HashTable;
use wardmesh_common::map::HashKey;

pub(super) struct Dictionary {
    text: String,
    /// The start of each value, and the end of the last. Value 0 is empty.
    bounds: Vec<usize>,
    /// Numbers with their hashes, so that growth hashes no text again.
    numbers: HashTable<(u32, u32)>,
    key: HashKey,
}

/// The table uses both ends of a 64-bit hash.
fn widened(hash: u32) -> u64 {
    u64::from(hash) << 32 | u64::from(hash)
}

impl Dictionary {
    pub(super) fn new(key: HashKey) -> Self {
        Self { text: String::new(), bounds: vec![0, 0], numbers: HashTable::new(), key }
    }

    pub(super) fn len(&self) -> usize {
        self.bounds.len() - 1
    }

    pub(super) fn get(&self, number: u32) -> &str {
        &self.text[self.bounds[number as usize]..self.bounds[number as usize + 1]]
    }

    pub(super) fn intern(&mut self, value: &str) -> u32 {
        if value.is_empty() {
            return 0;
        }
        let hash = self.key.hash_one(value) as u32;
        if let Some((number, _)) = self.numbers.find(widened(hash), |one| self.get(one.0) == value)
        {
            return *number;
        }
        let number = self.len() as u32;
        self.text.push_str(value);
        self.bounds.push(self.text.len());
        self.numbers.insert_unique(widened(hash), (number, hash), |one| widened(one.1));
        number
    }
}
