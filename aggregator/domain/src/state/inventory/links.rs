//! Merges and splits that the leader proposes. Since apply version 4.

use wardmesh_common::id::{DeviceId, TenantId};

use super::devices::Device;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{coded, record, variants};

/// Why the leader takes two rows for one device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ground {
    /// The address stayed in use after its lease had ended.
    Lease,
    /// A modality stores its objects from a new address.
    Modality,
    /// Both are ports of one team.
    Team,
    /// The host reports for this unit alone.
    SoleUnit,
}

impl Ground {
    const ALL: [Self; 4] = [Self::Lease, Self::Modality, Self::Team, Self::SoleUnit];
}

coded!(Ground);

/// The row that another was merged with, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    pub to: DeviceId,
    pub ground: Ground,
}

record!(Link { to, ground });

/// A change for one row. None overrides what a person has merged or split.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Regrouping {
    Merge((DeviceId, Link)),
    /// The ground of its link no longer holds. It may be merged again.
    Release(DeviceId),
    /// It is another device, and stays apart.
    Separate(DeviceId),
}

variants!(Regrouping { 0 => Merge, 1 => Release, 2 => Separate });

pub(in crate::state) const REGROUP: Handler<Vec<Regrouping>> = Handler {
    apply: |state, call, changes| {
        changes.iter().for_each(|change| state.regroup(call.actor.tenant, *change, call.effects));
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};

impl Device {
    pub fn link(&self) -> Option<Link> {
        self.annex()?.link
    }
}

impl State {
    fn regroup(&mut self, tenant: &TenantId, change: Regrouping, effects: &mut Effects) {
        let (id, link) = match change {
            Regrouping::Merge((id, link)) if self.may_link(tenant, link.to, id) => {
                self.join(tenant, link.to, id, effects);
                (id, Some(link))
            }
            Regrouping::Merge(_) => return,
            Regrouping::Release(id) => {
                self.release(tenant, id, effects);
                (id, None)
            }
            Regrouping::Separate(id) => {
                self.unjoin(tenant, id, effects);
                (id, None)
            }
        };
        if let Some(row) = self.tables.devices.get_mut(&(tenant.clone(), id)) {
            row.change_annex(|annex| annex.link = link);
        }
    }

    /// Whether the leader's merge of a row into another would be carried out.
    pub fn may_link(&self, tenant: &TenantId, to: DeviceId, row: DeviceId) -> bool {
        self.whole_of(row) == row && self.may_join(tenant, to, row)
    }

    /// The members of a merged device that evidence, and no person, put there.
    pub fn merged_by_evidence(&self, whole: &Device) -> &[DeviceId] {
        let row = self.tables.wholes.get(&(whole.tenant.clone(), whole.id));
        row.filter(|_| self.whole_of(whole.id) == whole.id).map_or(&[], |row| &row.found)
    }
}
