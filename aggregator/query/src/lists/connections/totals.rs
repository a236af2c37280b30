//! Sums connections in one vector. A connection is large, so the index holds only positions.

use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;

use hashbrown::HashTable;
use wardmesh_common::id::SiteId;
use wardmesh_common::net::Transport;
use wardmesh_inventory::flows::TOTALS_MAX;
use wardmesh_store::rollups::{End, Row};

use super::Connection;

/// At this length, the vector grows to its limit at once. Doubling would touch three times the memory.
const DOUBLED_MAX: usize = 1 << 15;

/// The key of a connection.
#[derive(PartialEq, Eq)]
pub(super) struct Key<'a> {
    ends: [&'a End; 2],
    port: Option<u16>,
    transport: Transport,
    part: u32,
    site: &'a SiteId,
}

impl<'a> Key<'a> {
    pub(super) const fn of(row: &'a Row, part: u32) -> Self {
        Self {
            ends: [&row.initiator, &row.responder],
            port: row.port,
            transport: row.transport,
            part,
            site: &row.site,
        }
    }
}

#[derive(Default)]
pub(super) struct Totals {
    all: Vec<Connection>,
    /// The hash and the position of each.
    index: HashTable<(u64, usize)>,
    hasher: RandomState,
}

impl Totals {
    pub(super) const fn len(&self) -> usize {
        self.all.len()
    }

    pub(super) fn contains(&self, key: &Key<'_>) -> bool {
        self.position(self.hash(key), key).is_some()
    }

    pub(super) fn add(&mut self, new: Connection) {
        let key = Key::of(&new.sum, new.part);
        let hash = self.hash(&key);
        if let Some(at) = self.position(hash, &key) {
            return self.all[at].add(new);
        }
        if self.len() == DOUBLED_MAX {
            self.all.reserve_exact(TOTALS_MAX + 1 - DOUBLED_MAX);
        }
        self.index.insert_unique(hash, (hash, self.all.len()), |(hash, _)| *hash);
        self.all.push(new);
    }

    /// Frees the spare capacity, which the query cache does not count.
    pub(super) fn into_connections(mut self) -> Vec<Connection> {
        self.all.shrink_to_fit();
        self.all
    }

    fn position(&self, hash: u64, key: &Key<'_>) -> Option<usize> {
        let is_same = |(own, at): &(u64, usize)| {
            *own == hash && Key::of(&self.all[*at].sum, self.all[*at].part) == *key
        };
        self.index.find(hash, is_same).map(|(_, at)| *at)
    }

    /// Hashes a few numbers that stand for the key, which is faster than hashing its fields.
    fn hash(&self, key: &Key<'_>) -> u64 {
        let ends = key.ends.map(|end| {
            let address = match end.ip {
                IpAddr::V4(ip) => u128::from(ip.to_bits()),
                IpAddr::V6(ip) => ip.to_bits(),
            };
            address ^ end.device.map_or(0, |id| id.0.0)
        });
        let service = u64::from(key.part) << 16 | u64::from(key.port.unwrap_or(0));
        self.hasher.hash_one((ends, service))
    }
}
