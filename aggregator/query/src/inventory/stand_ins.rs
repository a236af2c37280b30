//! Index rows for listed equipment that no sensor has seen. Each scope numbers its own, so a number tells nothing of other sites.

use wardmesh_analysis::exposures::{Catalogue, Unseen};
use wardmesh_analysis::risk::ProfileKey;
use wardmesh_analysis::search::{Row, Scope};
use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::cmms::{Item, Lists};
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::surroundings::Surroundings;
use wardmesh_domain::state::unseen;

use super::Inventory;
use crate::QueryApi;
use crate::access::principal::Principal;

/// The entries of a scope, each with the ID of its stand-in.
pub(crate) fn listed<'a>(
    lists: &'a Lists,
    principal: &'a Principal,
) -> impl Iterator<Item = (DeviceId, Item<'a>)> {
    let is_visible =
        |item: &Item<'_>| item.site.map_or(principal.sites.is_none(), |site| principal.sees(site));
    (0..).map(unseen::id).zip(lists.items(&principal.tenant).filter(is_visible))
}

/// A device with an entry's values.
pub(crate) fn stand_in(
    api: &QueryApi,
    products: &Catalogue,
    tenant: &TenantId,
    id: DeviceId,
    item: &Item<'_>,
) -> Option<Device> {
    let device = unseen::of(tenant, id, item, products.class_of(item.listed))?;
    Some(api.library.refresh(std::borrow::Cow::Owned(device)).into_owned())
}

/// Replaces the rows whose entries differ between two versions of the lists, or all of them if they are stale.
pub(super) fn update(
    inventory: &Inventory,
    (scope, principal): (Scope, &Principal),
    (known, lists): (Option<&Lists>, &Lists),
    is_stale: bool,
    describe: impl Fn(DeviceId, &Item<'_>) -> Option<(Device, Unseen, ProfileKey)>,
) {
    if !is_stale && known.is_some_and(|known| known.print() == lists.print()) {
        return;
    }
    let mut known = known.into_iter().flat_map(|known| listed(known, principal));
    let remove = |id| inventory.index.write().retain(id, |own| own != scope);
    for (id, item) in listed(lists, principal) {
        let is_same = |(_, old): (_, Item<'_>)| {
            (old.list, &old.key, old.site, old.listed)
                == (item.list, &item.key, item.site, item.listed)
        };
        if known.next().is_some_and(is_same) && !is_stale {
            continue;
        }
        match item.listed.device.is_none().then(|| describe(id, &item)).flatten() {
            Some((device, unseen, profile)) => inventory.index.write().put(Row {
                scope,
                is_shared: false,
                device: &device,
                unseen: Some(&unseen),
                network: None,
                around: Surroundings::default(),
                profile,
            }),
            None => remove(id),
        }
    }
    known.for_each(|(id, _)| remove(id));
}
