//! The format in which a deployment's rules were loaded, and the attacks that they leave open. Since apply version 3.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::rollout::Rollout;
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enforcement {
    pub name: String,
    pub site: SiteId,
    /// Identifies the deployment.
    pub confirmed_at: Timestamp,
    pub format: Option<String>,
    /// The reasons that a patch's exposures stay open.
    pub not_mitigated: Vec<String>,
}

record!(Enforcement { name, site, confirmed_at, format, not_mitigated });

#[derive(Clone, Debug)]
pub(in crate::state) struct StoredEnforcement {
    tenant: TenantId,
    enforcement: Enforcement,
}

record!(StoredEnforcement { tenant, enforcement });

impl Entity for StoredEnforcement {
    type Key = (TenantId, String, SiteId);
    const KIND: u8 = 144;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.enforcement.name.clone(), self.enforcement.site.clone())
    }
}

impl Removable for StoredEnforcement {}

pub(in crate::state) const DESCRIBE: Handler<Enforcement> = Handler {
    apply: State::describe_deployment,
    audit: Some(|one| {
        let format = one.format.as_deref().unwrap_or("an unnamed format");
        (
            "policy",
            one.name.clone(),
            format!(
                "deployed at {} as {format}, with {} ways left open",
                one.site,
                one.not_mitigated.len()
            ),
        )
    }),
    scope: |one| Scope::Sites(vec![one.site.clone()]),
};

impl State {
    /// The description of a rollout's present deployment.
    pub fn enforcement(&self, rollout: &Rollout) -> Option<&Enforcement> {
        let stored = &self.tables.enforcements.get(&rollout.key())?.enforcement;
        (stored.confirmed_at == rollout.deployment.as_ref()?.at).then_some(stored)
    }

    fn describe_deployment(&mut self, call: &mut Call<'_>, enforcement: &Enforcement) -> Receipt {
        let row = StoredEnforcement {
            tenant: call.actor.tenant.clone(),
            enforcement: enforcement.clone(),
        };
        let deployment =
            self.tables.rollouts.get(&row.key()).and_then(|rollout| rollout.deployment.as_ref());
        if deployment.is_none_or(|one| one.at != enforcement.confirmed_at) {
            return Receipt::NotFound;
        }
        self.tables.enforcements.insert(row);
        Receipt::Accepted
    }
}
