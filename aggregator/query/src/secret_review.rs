//! Finds the secrets that can be sent to any host, and the bindings that protect none.

use std::collections::BTreeSet;

use wardmesh_connectors::sinks::outlets::Outlet;

use crate::QueryApi;
use crate::access::principal::Principal;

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
    let unbound = delivery
        .unbound_secrets(&outlets)
        .into_iter()
        .map(|name| format!("the secret {name} can be sent to any host"));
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
        risks: unbound.chain(idle).collect(),
    }
}
