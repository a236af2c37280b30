//! Index rows for listed units that no sensor has seen. Each scope numbers its own, so a number tells nothing of other sites.

use std::collections::BTreeSet;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::unseen;
use wardmesh_inventory::cmms::units::{ListedUnit, ModelClasses, Units};
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::{Named, ProfileKey};

use super::Inventory;
use crate::QueryApi;
use crate::access::principal::Principal;
use crate::inventory::device_search::{Row, Scope};

/// The units of a scope, each with the ID of its stand-in.
pub(crate) fn listed<'a>(
    units: &'a Units,
    principal: &'a Principal,
) -> impl Iterator<Item = (DeviceId, &'a ListedUnit)> {
    (0..).map(unseen::id).zip(units.all().iter().filter(|unit| principal.sees_unit(unit)))
}

/// One update of the stand-ins.
pub(super) struct StandIns<'a> {
    pub(super) api: &'a QueryApi,
    pub(super) inventory: &'a Inventory,
    pub(super) products: &'a Catalogue,
    pub(super) named: &'a Named,
    /// The units that the index has.
    pub(super) known: &'a Units,
    pub(super) units: &'a Units,
    pub(super) classes: &'a ModelClasses,
    /// The units whose service state, disputed firmware or inherited class may have changed.
    pub(super) restated: &'a BTreeSet<DeviceId>,
}

impl StandIns<'_> {
    /// Replaces a scope's rows whose units differ, or all of them if they are stale.
    pub(super) fn update(&self, scope: Scope, principal: &Principal, is_stale: bool) {
        if !is_stale && std::ptr::eq(self.known, self.units) && self.restated.is_empty() {
            return;
        }
        let mut known = listed(self.known, principal);
        let remove = |id| self.inventory.index.write().retain(id, |own| own != scope);
        for (id, unit) in listed(self.units, principal) {
            let is_same = known.next().is_some_and(|(_, old)| old == unit);
            if is_same && !is_stale && !self.restated.contains(&unit.id) {
                continue;
            }
            let stand_in = unit.device.is_none().then(|| {
                self.api.stand_in(self.products, self.classes, &principal.tenant, id, unit)
            });
            let Some(stand_in) = stand_in.flatten() else {
                remove(id);
                continue;
            };
            // Queries lock the index before the state, too.
            let mut index = self.inventory.index.write();
            let view = self.api.view_of(principal);
            let device = &stand_in.device;
            let unseen = stand_in.unseen.as_ref();
            index.put(Row {
                scope,
                is_shared: false,
                device,
                unseen,
                network: None,
                around: view.surroundings_of(device, unseen),
                absence: view.absence(self.units, stand_in.equipment()),
                profile: ProfileKey::of(device, unseen, Vec::new(), self.named, view.at())
                    .with_versions(stand_in.equipment().listed_versions(&self.units.firmware, &[])),
            });
        }
        known.for_each(|(id, _)| remove(id));
    }
}
