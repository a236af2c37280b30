//! Binds each secret to the hosts with which it is used first, and finds the configured bindings that protect none.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::clock;
use wardmesh_common::id::TenantId;
use wardmesh_connectors::sinks::outlets::Outlet;
use wardmesh_domain::documents::{SecretHosts, find};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{Batch, Change};

use crate::access::principal::Principal;
use crate::{Error, ErrorKind, QueryApi, aside};

impl QueryApi {
    fn binding(&self, tenant: &TenantId, secret: &str) -> Option<SecretHosts> {
        Some(find::<SecretHosts>(&self.backend.state(), tenant, secret).ok()??.value)
    }

    /// Fails if a new sink or connector would send a stored secret to another host than its own.
    pub async fn check_binding(&self, outlet: Outlet) -> Result<(), Error> {
        self.bind_secrets().await?;
        let Some(bound) =
            outlet.secret.as_ref().and_then(|name| self.binding(&outlet.tenant, name))
        else {
            return Ok(());
        };
        let delivery = self.backend.delivery();
        let checked = aside(move || outlet.check_binding(&delivery, &bound, clock::now())).await?;
        checked.map_err(|cause| Error::new(ErrorKind::InvalidBody, cause))
    }

    /// Binds the secrets to the hosts of the stored sinks and connectors. Call it before and after each change of those.
    pub async fn bind_secrets(&self) -> Result<(), Error> {
        let (delivery, outlets) = (self.backend.delivery(), Outlet::all(&self.backend.state()));
        let in_use = aside(move || {
            let mut in_use = BTreeMap::<_, BTreeSet<_>>::new();
            for (outlet, name) in outlets.iter().filter_map(|one| Some((one, one.secret.clone()?)))
            {
                in_use
                    .entry((outlet.tenant.clone(), name))
                    .or_default()
                    .extend(outlet.hosts(&delivery));
            }
            in_use
        });
        for ((tenant, name), hosts) in in_use.await? {
            let bound = self.binding(&tenant, &name).map_or_default(|bound| bound.hosts);
            let is_new = hosts.iter().any(|host| !bound.contains(host));
            let binding = SecretHosts { hosts: Vec::from_iter(hosts), bound_at: clock::now() };
            let changes = vec![Change::put(&name, Vec::new(), &binding)];
            let intent = Intent::WriteDocuments(Batch::bookkeeping(changes));
            if is_new
                && self
                    .view_of(&Principal::system(tenant.clone()))
                    .needs_upgrade(intent.clone())
                    .is_none()
            {
                self.record_decision(&tenant, intent).await?;
            }
        }
        Ok(())
    }
}

/// The tenant's sinks and connectors, against `delivery.secret_hosts`.
pub struct SecretReview {
    pub has_outlets: bool,
    /// `NAME=HOST` pairs.
    pub in_use: Vec<String>,
    pub risks: Vec<String>,
}

/// Blocks.
pub fn review_secrets(api: &QueryApi, caller: &Principal) -> SecretReview {
    let delivery = api.backend.delivery();
    let mut outlets = Outlet::all(&api.backend.state());
    let tenants: Vec<_> =
        outlets.iter().map(|one| &one.tenant).chain([&caller.tenant]).cloned().collect();
    outlets.retain(|one| one.tenant == caller.tenant);
    let idle =
        delivery.bindings_without_file(&tenants).into_iter().filter(|_| caller.runs_the_cluster());
    let idle = idle.map(|name| {
        format!("the binding of {name} protects nothing, because no secret has that name")
    });
    let in_use: BTreeSet<_> =
        crate::inserted(outlets.iter().flat_map(|one| one.bindings(&delivery)));
    SecretReview {
        has_outlets: !outlets.is_empty(),
        in_use: in_use.into_iter().collect(),
        risks: idle.collect(),
    }
}
