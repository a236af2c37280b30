//! Moves a listed unit's scan results, service state and labels to its present ID, so that they outlast the entry that they were stored under.

use std::collections::BTreeSet;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::documents::{
    Kind, ScanHost, ServiceStatement, Typed, UnitLabels, Unreadable, decode, find,
};
use wardmesh_domain::state::State;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{ABSENT, Batch, Change, Document};
use wardmesh_inventory::cmms::service;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_vulnerabilities::scans;

use crate::access::principal::Principal;
use crate::inventory::equipment_import::unreadable;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi, aside};

/// Changes of one batch, whose bodies then stay well below the size of a log entry.
const BATCH_CHANGES: usize = 64;

/// The kinds of document that follow a unit. Their keys end with its ID.
const KINDS: [&str; 3] = [ScanHost::NAME, ServiceStatement::NAME, UnitLabels::NAME];

/// The present site and ID of a unit.
struct Home {
    site: Option<SiteId>,
    id: DeviceId,
}

/// `None` unless `id` is an entry's, now or in the `earlier` units.
fn home(
    state: &State,
    tenant: &TenantId,
    units: &Units,
    earlier: Option<&Units>,
    id: DeviceId,
) -> Option<Home> {
    let unit = units.get(id).or_else(|| earlier?.get(id)?.ids().find_map(|id| units.get(id)))?;
    let Some(device) = unit.device else {
        return Some(Home { site: unit.site.clone(), id: unit.id });
    };
    let latest = state.device(tenant, device)?.sites.iter().max_by_key(|here| here.last_seen)?;
    Some(Home { site: Some(latest.site.clone()), id: device })
}

/// `merge` combines the document with one that is at its new key already.
fn moved<K: Kind>(
    state: &State,
    row: &Document,
    home: Home,
    merge: impl FnOnce(K, Typed<'_, K>) -> K,
) -> Result<Vec<Change>, Unreadable> {
    let key = service::key(home.site.as_ref(), home.id);
    if key == row.key {
        return Ok(Vec::new());
    }
    let own = decode::<K>(row)?.value;
    let present = find::<K>(state, &row.tenant, &key)?;
    let revision = present.as_ref().map_or(ABSENT, |one| one.row.revision);
    let merged = match present {
        Some(present) => merge(own, present),
        None => own,
    };
    Ok(vec![
        Change::put(&key, Vec::from_iter(home.site), &merged).expecting(revision),
        Change::delete::<K>(&row.key).expecting(row.revision),
    ])
}

/// The next moves. A batch changes a document once, so a second move to one ID waits for the next.
fn next_batch(
    state: &State,
    tenant: &TenantId,
    units: &Units,
    earlier: Option<&Units>,
) -> Result<Vec<Change>, Unreadable> {
    let mut batch = Vec::new();
    let mut targets = BTreeSet::new();
    for row in KINDS.into_iter().flat_map(|kind| state.documents(tenant, kind)) {
        let found =
            service::subject(&row.key).and_then(|id| home(state, tenant, units, earlier, id));
        let Some(home) = found.filter(|home| !targets.contains(&home.id)) else { continue };
        let target = home.id;
        let mut changes = match row.kind.as_str() {
            ScanHost::NAME => scans::relocation(state, row, home.site, home.id)?,
            ServiceStatement::NAME => {
                moved::<ServiceStatement>(state, row, home, |own, present| {
                    if present.value.at > own.at { present.value } else { own }
                })?
            }
            _ => moved::<UnitLabels>(state, row, home, |own, present| {
                let is_later = present.row.revision > row.revision;
                let [mut merged, later] =
                    if is_later { [own, present.value] } else { [present.value, own] };
                merged.merge(later);
                merged
            })?,
        };
        targets.extend((!changes.is_empty()).then_some(target));
        changes.retain(|change| !batch.contains(change));
        batch.append(&mut changes);
        if batch.len() >= BATCH_CHANGES {
            break;
        }
    }
    Ok(batch)
}

impl QueryApi {
    /// `earlier` has the units before a change of the lists, and so knows the removed entries.
    pub(crate) async fn relocate_records(
        &self,
        tenant: &TenantId,
        earlier: Option<Arc<Units>>,
    ) -> Result<(), Error> {
        if KINDS.iter().all(|kind| self.backend.state().documents(tenant, kind).next().is_none()) {
            return Ok(());
        }
        let units = self.units(&Requester::new(Principal::system(tenant.clone()))).await?;
        let mut previous = Vec::new();
        loop {
            let plan = {
                let api = self.clone();
                let tenant = tenant.clone();
                let units = Arc::clone(&units);
                let earlier = earlier.clone();
                aside(move || {
                    next_batch(&api.backend.pinned(), &tenant, &units, earlier.as_deref())
                })
            };
            let changes = plan.await?.map_err(unreadable)?;
            if changes.is_empty() {
                return self.transfer_labels(tenant).await;
            } else if changes == previous {
                let detail = "The cluster refused to move the scan results, service state or labels of a listed unit.";
                return Err(Error::new(ErrorKind::Refused, detail));
            }
            previous.clone_from(&changes);
            self.record_decision(tenant, Intent::WriteDocuments(Batch::bookkeeping(changes)))
                .await?;
        }
    }
}
