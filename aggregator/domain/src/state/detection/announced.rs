//! The exposures that the change feed has announced. Matching runs outside `apply`, so the leader commits differences.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};

use super::changes::Changed;
use super::findings::Severity;
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, variants};
use crate::state::storage::table::{Entity, Removable};

/// Rows for each group, so that a group of a million devices stays within the size limit of a row.
const SHARDS: u64 = 4;

/// Units of one product at one site that an advisory newly matches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewExposure {
    pub advisory: String,
    pub product: String,
    pub site: Option<SiteId>,
    pub severity: Severity,
    /// `affected` or `likely`.
    pub standing: String,
    pub cves: Vec<String>,
    pub is_exploited: bool,
    pub remedy: Option<String>,
    /// Each unit with the hash that identifies it.
    pub units: Vec<(u64, Unit)>,
}

record!(NewExposure {
    advisory,
    product,
    site,
    severity,
    standing,
    cves,
    is_exploited,
    remedy,
    units
});

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Unit {
    Seen(DeviceId),
    /// Equipment that only a CMMS inventory knows, by its key there.
    Listed(String),
}

variants!(Unit { 1 => Seen, 2 => Listed });

/// The differences between the current and the announced exposures. Applying them twice changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExposureDelta {
    /// By the hash of their group.
    pub began: Vec<(u64, NewExposure)>,
    /// Hashes of a group and of its units that are no longer exposed.
    pub ended: Vec<(u64, Vec<u64>)>,
}

record!(ExposureDelta { began, ended });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announced {
    pub tenant: TenantId,
    pub group: u64,
    shard: u64,
    /// Sorted.
    pub units: Vec<u64>,
}

record!(Announced { tenant, group, shard, units });

impl Entity for Announced {
    type Key = (TenantId, u64, u64);
    const KIND: u8 = 121;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.group, self.shard)
    }
}

impl Removable for Announced {}

pub(in crate::state) const ANNOUNCE: Handler<ExposureDelta> =
    Handler { apply: State::announce_exposures, audit: None, scope: |_| Scope::Tenant };

impl State {
    fn announce_exposures(&mut self, call: &mut Call<'_>, delta: &ExposureDelta) -> Receipt {
        let tenant = call.actor.tenant;
        for (group, units) in &delta.ended {
            let units: BTreeSet<_> = units.iter().collect();
            for key in (0..SHARDS).map(|shard| (tenant.clone(), *group, shard)) {
                let Some(row) = self.tables.announced.get_mut(&key) else { continue };
                row.units.retain(|unit| !units.contains(unit));
                if row.units.is_empty() {
                    self.tables.announced.remove([key]);
                }
            }
        }
        // A row can hold 250,000 units, so a command's new ones are merged into it at once.
        let mut fresh = BTreeMap::<_, BTreeSet<u64>>::new();
        for (group, exposure) in &delta.began {
            let mut exposure = exposure.clone();
            exposure.units.retain(|&(unit, _)| {
                let shard = unit % SHARDS;
                self.announced_units(tenant, *group, shard)
                    .is_some_and(|known| known.binary_search(&unit).is_err())
                    && fresh.entry((*group, shard)).or_default().insert(unit)
            });
            if !exposure.units.is_empty() {
                self.record_change(tenant, Changed::Exposure(Box::new(exposure)));
            }
        }
        for ((group, shard), units) in fresh {
            let Some(known) = self.announced_units(tenant, group, shard) else { continue };
            known.extend(units);
            // The stable sort merges two sorted runs in linear time.
            known.sort();
        }
        Receipt::Accepted
    }

    /// The units of a group's shard. A missing row is created.
    fn announced_units(
        &mut self,
        tenant: &TenantId,
        group: u64,
        shard: u64,
    ) -> Option<&mut Vec<u64>> {
        let empty = |_: &_| Announced { tenant: tenant.clone(), group, shard, units: Vec::new() };
        let row = self.tables.announced.entry(&(tenant.clone(), group, shard), empty)?;
        Some(&mut row.units)
    }
}
