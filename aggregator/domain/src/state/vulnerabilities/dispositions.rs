//! Dispositions for a model, a CMMS entry or the devices of a virtual patch. `device_dispositions` has those for one device.

use wardmesh_common::id::{DeviceId, MintedId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::device_dispositions::{Remedy, Treat, Treatment};
use super::sboms::Model;
use crate::state::State;
use crate::state::actor::{Actor, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, variants};
use crate::state::storage::table::{Entity, Removable};

/// Rows of all tenants. Lapsed ones make room.
pub(in crate::state) const DISPOSITIONS_MAX: usize = 16_384;

/// The equipment that a disposition covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    Model(Model),
    /// A CMMS entry without a device, by its derived ID.
    Entry(DeviceId),
    /// The name of a virtual patch, and its devices in ascending order.
    Patch((String, Vec<DeviceId>)),
}

variants!(Target { 0 => Model, 1 => Entry, 2 => Patch });

/// Sets or clears the disposition of a model or a CMMS entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dispose {
    pub advisory: String,
    pub target: Target,
    /// `None` covers every site.
    pub site: Option<SiteId>,
    /// `None` clears the disposition.
    pub remedy: Option<Remedy>,
    pub until: Option<Timestamp>,
}

record!(Dispose { advisory, target, site, remedy, until });

impl Dispose {
    fn id(&self) -> String {
        let target = match &self.target {
            Target::Model(model) => format!("model {}", model.id()),
            Target::Entry(id) => format!("CMMS entry {id}"),
            Target::Patch((name, _)) => patch_id(name),
        };
        self.site.iter().fold(target, |target, site| format!("{target} at {site}"))
    }

    fn treat(&self) -> Treat {
        Treat {
            device: DeviceId(MintedId(0)),
            advisory: self.advisory.clone(),
            remedy: self.remedy,
            until: self.until,
        }
    }
}

fn patch_id(name: &str) -> String {
    format!("virtual patch {name}")
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disposition {
    /// Describes the target and site, and is unique for an advisory.
    pub id: String,
    pub target: Target,
    pub site: Option<SiteId>,
    /// Its device ID is unused.
    pub treatment: Treatment,
}

record!(Disposition { id, target, site, treatment });

impl Entity for Disposition {
    type Key = (TenantId, String, String);
    const KIND: u8 = 83;

    fn key(&self) -> Self::Key {
        (self.treatment.tenant.clone(), self.treatment.treat.advisory.clone(), self.id.clone())
    }
}

impl Removable for Disposition {}

pub(in crate::state) const DISPOSE: Handler<Box<Dispose>> = Handler {
    apply: |state, call, change| state.dispose(&call.actor, change),
    audit: Some(|change| ("exposure", change.id(), change.treat().told())),
    scope: |change| Scope::Sites(change.site.iter().cloned().collect()),
};

impl State {
    fn dispose(&mut self, actor: &Actor<'_>, change: &Dispose) -> Receipt {
        let treatment = Treatment::new(actor, change.treat(), self.core.at);
        let row = Disposition {
            id: change.id(),
            target: change.target.clone(),
            site: change.site.clone(),
            treatment,
        };
        if change.remedy.is_none() {
            let removed = self.tables.dispositions.remove([row.key()]);
            return if removed == 0 { Receipt::NotFound } else { Receipt::Accepted };
        }
        let rows = &self.tables.dispositions;
        if rows.len() >= DISPOSITIONS_MAX && rows.get(&row.key()).is_none() {
            let lapsed: Vec<_> = rows
                .in_row_order()
                .filter(|one| self.has_lapsed(&one.treatment))
                .map(Entity::key)
                .collect();
            if self.tables.dispositions.remove(lapsed) == 0 {
                return Receipt::Refused(format!(
                    "cannot store the disposition: the limit of {DISPOSITIONS_MAX} is reached"
                ));
            }
        }
        self.tables.dispositions.insert(row);
        Receipt::Accepted
    }

    /// Marks the exposures that a confirmed virtual patch covers as mitigated.
    pub(in crate::state) fn mitigate(
        &mut self,
        actor: &Actor<'_>,
        patch: &str,
        advisory: &str,
        mut devices: Vec<DeviceId>,
    ) -> Receipt {
        devices.sort_unstable();
        let (advisory, target) = (advisory.to_owned(), Target::Patch((patch.to_owned(), devices)));
        self.dispose(
            actor,
            &Dispose { advisory, target, site: None, remedy: Some(Remedy::Mitigated), until: None },
        )
    }

    /// Reopens the exposures that a virtual patch mitigated.
    pub(in crate::state) fn unmitigate(&mut self, tenant: &TenantId, patch: &str, advisory: &str) {
        self.tables.dispositions.remove([(tenant.clone(), advisory.to_owned(), patch_id(patch))]);
    }
}
