//! Traffic totals by time bucket, device, peer and service.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_store::rollups::{Counts, End, Row, floor};

pub mod dependents;
pub mod matrix;
pub mod services;

/// Totals on one page.
pub const PAGE_TOTALS: usize = 10_000;

/// Totals that one query holds in memory.
pub const TOTALS_MAX: usize = 500_000;

/// A device under any of its addresses, or an address without a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Host {
    Device(DeviceId),
    Address(IpAddr),
}

impl From<&End> for Host {
    fn from(end: &End) -> Self {
        end.device.map_or(Self::Address(end.ip), Self::Device)
    }
}

impl std::fmt::Display for Host {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Device(id) => id.fmt(f),
            Self::Address(ip) => ip.fmt(f),
        }
    }
}

/// The key of a total.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Group {
    pub from: Timestamp,
    pub site: SiteId,
    initiator: Host,
    pub responder: End,
    pub peer_name: Option<Arc<str>>,
    pub transport: Transport,
    pub port: Option<u16>,
    pub protocol: Option<Arc<str>>,
}

#[derive(Clone, Debug)]
pub struct Total {
    pub group: Group,
    /// With the lowest of the addresses that it used.
    pub initiator: End,
    pub is_answered: bool,
    pub counts: Counts,
}

impl Total {
    /// An external host opened it, so it is listed under the responder.
    pub const fn is_from_outside(&self) -> bool {
        self.initiator.external && self.initiator.device.is_none() && !self.group.responder.external
    }

    /// Whether the other end opened it, as the wanted devices see it.
    pub fn is_inbound(&self, wanted: &BTreeSet<DeviceId>) -> bool {
        let has = |end: &End| end.device.is_some_and(|id| wanted.contains(&id));
        self.is_from_outside() || (has(&self.group.responder) && !has(&self.initiator))
    }
}

/// A total's place among the pages: its time or its inverted size, then the hash of its group.
pub type Position = (u64, u64);

/// Adds up rows for one page.
#[derive(Debug)]
pub struct Totals {
    step: Duration,
    by_size: bool,
    after: Option<Position>,
    totals: BTreeMap<Position, Total>,
}

impl Totals {
    pub const fn new(step: Duration, by_size: bool, after: Option<Position>) -> Self {
        Self { step, by_size, after, totals: BTreeMap::new() }
    }

    #[allow(clippy::len_without_is_empty, reason = "only the size is asked for")]
    pub fn len(&self) -> usize {
        self.totals.len()
    }

    /// Whether later buckets cannot change the page.
    pub fn is_full(&self) -> bool {
        self.len() > self.capacity()
    }

    const fn capacity(&self) -> usize {
        if self.by_size { TOTALS_MAX } else { PAGE_TOTALS }
    }

    pub fn add(&mut self, row: &Row) {
        let Row {
            site, initiator, responder, peer_name, transport, port, protocol, counts, ..
        } = row.clone();
        let from = floor(counts.first, self.step);
        let group = Group {
            from,
            site,
            initiator: Host::from(&initiator),
            responder,
            peer_name,
            transport,
            port,
            protocol,
        };
        let position = (from.as_nanos(), HashKey::default().hash_one(&group));
        if !self.by_size && Some(position) <= self.after {
            return;
        }
        let total = self.totals.entry(position).or_insert(Total {
            group,
            initiator,
            is_answered: false,
            counts: Counts::default(),
        });
        total.initiator = total.initiator.min(initiator);
        total.is_answered |= row.is_answered();
        total.counts.add(&counts);
        if self.len() > self.capacity() + 1 {
            self.totals.pop_last();
        }
    }

    /// The page, and its last position if more follow. `None` if there are too many totals to sort by size.
    pub fn page(self) -> Option<(Vec<Total>, Option<Position>)> {
        if self.by_size && self.is_full() {
            return None;
        }
        let mut all: Vec<_> = self.totals.into_iter().collect();
        if self.by_size {
            all.iter_mut().for_each(|(position, total)| position.0 = !total.counts.total_bytes());
            all.retain(|(position, _)| Some(*position) > self.after);
            all.sort_unstable_by_key(|(position, _)| *position);
        }
        let last = (all.len() > PAGE_TOTALS).then(|| all[PAGE_TOTALS - 1].0);
        Some((all.into_iter().take(PAGE_TOTALS).map(|(_, total)| total).collect(), last))
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_domain::state::testkit::{flow, host, site};
    use wardmesh_store::rollups::HOUR;

    use super::*;

    #[test]
    fn pages_hold_every_total_once_and_whole() {
        let row = |port: u16| {
            Row::of_event(
                site("east"),
                None,
                &flow(host(1), host(2), port, port.into(), u64::from(port % 7)),
            )
            .unwrap()
        };
        let rows: Vec<_> = (0..10_500).map(row).collect();
        for by_size in [false, true] {
            let (mut ports, mut after) = (BTreeSet::new(), None);
            for _ in 0..2 {
                let mut totals = Totals::new(HOUR, by_size, after);
                rows.iter().rev().chain(&rows).for_each(|row| totals.add(row));
                let page;
                (page, after) = totals.page().unwrap();
                assert!(
                    page.iter()
                        .all(|total| total.counts.flows == 2 && ports.insert(total.group.port))
                );
            }
            assert_eq!((ports.len(), after), (rows.len(), None));
        }
    }
}
