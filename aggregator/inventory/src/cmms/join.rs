//! Matches stored entries to devices that appeared after the import.

use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap};
use std::ops::Deref;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::cmms::{Join, Joins, List, ListChange, Lists, Locator};
use wardmesh_domain::state::{State, Stored};

use super::import::chunks;
use super::likeness::is_other_product;
use super::list::Line;
use super::matching::Known;
use super::units::{Inputs, Units};
use crate::cmms::unseen::Unseen;

/// Joins in one command.
const JOINS_PER_COMMAND: usize = 1_024;

/// The lists that have unmatched entries.
pub fn waiting(state: &State) -> impl Iterator<Item = &List> {
    List::all(state).filter(|list| list.matched < list.entries)
}

/// The commands that link unmatched entries to their devices. `state` is called for each short read.
pub fn actions<S: Deref<Target = State>>(state: impl Fn() -> S) -> Vec<Action> {
    let waiting: Vec<_> = waiting(&state()).cloned().collect();
    let (lists, mut actions) = (state().lists(), Vec::new());
    for of_tenant in waiting.chunk_by(|one, other| one.tenant == other.tenant) {
        let [List { tenant, .. }, ..] = of_tenant else { continue };
        let known = index(&state, &lists, tenant);
        let mut joined = BTreeMap::new();
        for list in of_tenant {
            let joins = joins(&known, &lists, list);
            joined.extend(
                joins.iter().map(|join| (Unseen::id_of(&list.name, &join.key), join.device)),
            );
            actions.extend(chunks(joins, JOINS_PER_COMMAND).map(|entries| {
                let intent = Intent::JoinEntries(Joins {
                    list: list.name.clone(),
                    base: list.revision,
                    entries,
                });
                intent.into_action(tenant.clone())
            }));
        }
        let has_several = List::all(&state()).filter(|list| list.tenant == *tenant).count() > 1;
        if has_several && !joined.is_empty() {
            let inputs = Inputs::of(&state(), tenant);
            let labels = firmware_labels(&inputs, &joined);
            actions.extend(labels.into_iter().map(|label| label.into_action(tenant.clone())));
        }
    }
    actions
}

/// The commands that restore the newest firmware after some joins, which have each entry's device.
fn firmware_labels(inputs: &Inputs, joined: &BTreeMap<DeviceId, DeviceId>) -> Vec<Intent> {
    // The leader's follow-up reports an unreadable document, and corrects the labels later.
    let Ok(units) = Units::of(inputs) else { return Vec::new() };
    let rulings = joined.iter().filter_map(|(entry, device)| {
        Some((*device, units.firmware.ruling(units.current_id(*entry), &[])?))
    });
    let by_device: BTreeMap<_, _> = rulings.collect();
    by_device.into_iter().map(|(device, ruling)| ruling.label(device)).collect()
}

/// The commands that take entries from the devices at their addresses which have turned out to be other products.
pub fn releases(state: &State, tenant: &TenantId) -> Vec<Intent> {
    let (lists, mut intents) = (state.lists(), Vec::new());
    for list in List::all(state).filter(|list| list.tenant == *tenant) {
        let wrong = lists.entries(tenant, &list.name).filter(|entry| {
            state
                .device_at_address(entry)
                .is_some_and(|device| is_other_product(&device, &entry.asset.listed))
        });
        let set = wrong.take(JOINS_PER_COMMAND).map(|entry| {
            (entry.locator.clone(), Listed { device: None, ..entry.asset.listed.clone() })
        });
        let change = ListChange {
            list: list.name.clone(),
            site: list.site.clone(),
            import: list.import,
            base: list.revision,
            set: set.collect(),
            remove: Vec::new(),
        };
        intents.extend((!change.set.is_empty()).then_some(Intent::ChangeList(change)));
    }
    intents
}

fn index<S: Deref<Target = State>>(
    state: &impl Fn() -> S,
    lists: &Lists,
    tenant: &TenantId,
) -> Known {
    let devices = State::scan_devices(state, tenant).filter(|device| !device.is_external());
    Known::new(devices, lists.items(tenant), |id| state().whole_of(id))
}

fn joins(known: &Known, lists: &Lists, list: &List) -> Vec<Join> {
    let namesakes = LazyCell::new(|| {
        let mut counts = HashMap::<_, usize>::new();
        for entry in lists.entries(&list.tenant, &list.name) {
            *counts.entry(entry.asset.listed.name()).or_default() += 1;
        }
        counts
    });
    let entries =
        lists.entries(&list.tenant, &list.name).filter(|entry| entry.asset.listed.device.is_none());
    let entries = entries.filter(|entry| known.may_match(&entry.locator, &entry.asset.listed));
    let lines = entries.enumerate().map(|(line, entry)| Line {
        line,
        // By now the address may have been leased to another host.
        locator: Locator { ip: None, ..entry.locator.clone() },
        listed: entry.asset.listed.clone(),
        host_name: if entry.asset.listed.name().is_empty() {
            entry.locator.key.clone()
        } else {
            String::new()
        },
        shares_name: entry.asset.listed.name().is_empty()
            || namesakes.get(&entry.asset.listed.name()) > Some(&1),
        ..Line::default()
    });
    let mut lines: Vec<_> = lines.collect();
    known.assign(&list.name, &mut lines);
    let joins = lines.into_iter().filter_map(|Line { locator, listed, .. }| {
        Some(Join { key: locator.key, device: listed.device?, serial: listed.serial })
    });
    joins.filter(|join| !known.is_in(join.device, &list.name)).collect()
}
