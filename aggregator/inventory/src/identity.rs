//! Finds rows that are one device, and merged rows that are not. The leader commits the result.
//!
//! ```text
//! rows ─► a ground for each (`grounds`), unless their descriptions differ (`description`) ─► `Regroup` intents
//! ```
//!
//! A wrong merge is worse than a missed one, so each merge is undone when its ground no longer holds.

mod description;
mod grounds;
pub mod provisional;
mod shared;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::links::{Link, Regrouping};
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::{Feature, State, Stored};

use self::grounds::Modalities;

/// Changes in one command.
const CHANGES_MAX: usize = 1_024;

/// The merges and splits that are due. Reads every row.
pub fn actions(state: &State) -> Vec<Action> {
    let mut tenants: Vec<_> = Site::all(state).map(|site| &site.tenant).collect();
    tenants.dedup();
    let (mut actions, since) = (Vec::new(), upgraded_at(state));
    for tenant in tenants.into_iter().filter(|_| state.apply_version() >= 4) {
        let mut changes = changes(state, tenant);
        changes.retain(|change| is_due(state, tenant, *change, since));
        let intents = changes.chunks(CHANGES_MAX).map(|part| Intent::Regroup(part.to_vec()));
        let intents = intents.chain(crate::cmms::join::releases(state, tenant));
        actions.extend(intents.map(|intent| intent.into_action(tenant.clone())));
        if state.has(Feature::SharedAddresses) {
            let changes = shared::changes(state, tenant);
            let intents = changes.chunks(CHANGES_MAX).map(|part| Intent::Rearrange(part.to_vec()));
            actions.extend(intents.map(|intent| intent.into_action(tenant.clone())));
        }
    }
    actions
}

/// The time of the latest `cluster upgrade` that the audit log still has.
fn upgraded_at(state: &State) -> Timestamp {
    let tenant = TenantId::default_tenant();
    let latest = state.audit_entries(&tenant, None).find(|entry| entry.what == "upgrade");
    latest.map_or(Timestamp::EPOCH, |entry| entry.at)
}

/// An upgrade leaves stored rows as they are, until one of them is heard again.
fn is_due(state: &State, tenant: &TenantId, change: Regrouping, since: Timestamp) -> bool {
    let is_heard =
        |id| state.device(tenant, id).is_some_and(|row| row.last_seen.max(row.known_at) >= since);
    match change {
        Regrouping::Merge((id, link)) => is_heard(id) || is_heard(link.to),
        Regrouping::Separate(id) => is_heard(id),
        Regrouping::Release(_) => true,
    }
}

fn changes(state: &State, tenant: &TenantId) -> Vec<Regrouping> {
    let (mut changes, mut modalities) = (Vec::new(), Modalities::default());
    for row in
        state.devices(tenant, None).filter(|row| row.is_counted() && row.copied_from().is_none())
    {
        modalities.add(state, row);
        changes.extend(clones(state, row));
        match row.link().filter(|_| state.whole_of(row.id) != row.id) {
            Some(link) if !grounds::holds(state, row, link) => {
                changes.push(Regrouping::Release(row.id))
            }
            Some(_) => {}
            None => {
                changes.extend(grounds::find(state, row).and_then(|link| merge(state, row, link)))
            }
        }
    }
    changes
        .extend(modalities.links().into_iter().filter_map(|(row, link)| merge(state, row, link)));
    changes
}

fn merge(state: &State, row: &Device, link: Link) -> Option<Regrouping> {
    (state.may_link(&row.tenant, link.to, row.id) && grounds::holds(state, row, link))
        .then_some(Regrouping::Merge((row.id, link)))
}

/// Separates the members of a device that report its identifier from different addresses at the same time.
fn clones(state: &State, whole: &Device) -> Option<Regrouping> {
    let parts = state.parts_of(whole).iter().filter_map(|id| state.device(&whole.tenant, *id));
    let hosts: Vec<_> = parts.filter(|row| !row.ips.is_empty()).collect();
    let found = if hosts.is_empty() { &[] } else { state.merged_by_evidence(whole) };
    let clone =
        hosts.iter().rev().filter(|one| found.contains(&one.id)).find(|one| {
            hosts.iter().chain([&whole]).any(|other| description::are_clones(one, other))
        });
    clone.map(|row| Regrouping::Separate(row.id))
}
