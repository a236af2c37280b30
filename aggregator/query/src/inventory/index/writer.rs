//! Brings an inventory up to date: finds the devices that may have changed, and writes their rows.
//!
//! An update that is no larger than a page reads the locked state, since a pin would cost more than the update.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use parking_lot::{Mutex, RwLockWriteGuard};
use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::has_parts;
use wardmesh_domain::documents::{Kind, ScanImport};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::networks::{Network, SiteNetwork};
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::cmms::units::{ModelClasses, SeenModels, Units};
use wardmesh_inventory::profiling::Compiled;
use wardmesh_vulnerabilities::exposures::{Catalogue, Equipment};
use wardmesh_vulnerabilities::risk::{
    DeviceFindings, FindingCursor, Named, OpenFinding, ProfileKey,
};

use super::stand_ins::StandIns;
use super::{Inventory, SCOPES_MAX};
use crate::QueryApi;
use crate::access::principal::Principal;
use crate::backend::{Reading, renewed};
use crate::inventory::device_search::{Index, Row, Scope};
use crate::view::View;

/// Devices that are written under one lock, in about a millisecond.
const STEP: usize = 32;

/// An update with more devices or findings than these reads a pin.
const LOCKED_DEVICES_MAX: usize = 1_024;
const LOCKED_FINDINGS_MAX: usize = 64;

/// The callers with one scope.
struct Audience {
    scope: Scope,
    principal: Principal,
    findings: DeviceFindings,
}

/// The inputs that an inventory was last updated from.
pub(super) struct Writer {
    /// The packs and the apply version. A change of either affects every row.
    pub(super) foundation: (u64, u16),
    journal: Option<u64>,
    tenant: TenantId,
    /// The whole tenant comes first.
    audiences: Vec<Audience>,
    last_scope: u32,
    /// A catalogue without documents, for the classes of listed models.
    products: Catalogue,
    named: Named,
    units: Arc<Units>,
    seen: Mutex<SeenModels>,
    classes: Arc<ModelClasses>,
    /// The latest start or end of an absence.
    service_date: Option<Timestamp>,
    findings: FindingCursor,
    devices: u64,
    prints: Prints,
    merges: u64,
    swept: (Option<DeviceId>, Instant),
}

/// The inputs whose change needs a scan of a table.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Prints {
    configuration: u64,
    /// With the scans, which follow merged devices.
    dispositions: u64,
    suppressions: u64,
}

impl Prints {
    fn of(state: &State, tenant: &TenantId) -> Self {
        let scans = state.documents_print(tenant, ScanImport::NAME);
        Self {
            configuration: configuration(state, tenant),
            dispositions: state.hash_key().hash_one((
                state.treatments().print(),
                scans,
                (scans.0 > 0).then(|| state.merge_print()),
            )),
            suppressions: state.suppression_print(),
        }
    }
}

/// Changes with the networks and label rules, which may affect any device.
pub(super) fn configuration(state: &State, tenant: &TenantId) -> u64 {
    let mut hasher = state.hash_key().build_hasher();
    state.surroundings_hash().hash(&mut hasher);
    for row in SiteNetwork::all(state).filter(|row| row.configured && row.tenant == *tenant) {
        let Network { site, prefix, vlan, zone, shared, .. } = &row.network;
        (site, prefix, vlan, zone, shared).hash(&mut hasher);
    }
    hasher.finish()
}

/// A device's row as a view shows it.
pub(crate) fn row_of<'a>(
    view: &'a View<'_>,
    scope: Scope,
    device: &'a Device,
    findings: Vec<Arc<OpenFinding>>,
    named: &Named,
    units: &'a Units,
) -> Row<'a> {
    let versions = Equipment::Seen(device).listed_versions(&units.firmware, &view.parts_of(device));
    Row {
        scope,
        is_shared: false,
        device,
        unseen: None,
        network: view.network_of(device),
        around: view.surroundings(device),
        absence: view.absence(units, Equipment::Seen(device)),
        profile: ProfileKey::of(device, None, findings, named, view.at()).with_versions(versions),
    }
}

impl Writer {
    pub(super) fn new(tenant: &TenantId, foundation: (u64, u16), packs: &Compiled) -> Self {
        let principal = Principal::system(tenant.clone());
        Self {
            foundation,
            journal: None,
            tenant: tenant.clone(),
            audiences: vec![Audience {
                scope: Scope::TENANT,
                principal,
                findings: DeviceFindings::default(),
            }],
            last_scope: Scope::TENANT.0,
            products: Catalogue::prepared(
                &State::new().published(),
                tenant,
                packs.knowledge.clone(),
            ),
            named: Named::default(),
            units: Arc::default(),
            seen: Mutex::default(),
            classes: Arc::default(),
            service_date: None,
            findings: FindingCursor::default(),
            devices: 0,
            prints: Prints::default(),
            merges: 0,
            swept: (None, Instant::now()),
        }
    }

    /// The tenant's devices that changed since the last call; `None` if the journal lacks some.
    pub(super) fn read_journal(&mut self, api: &QueryApi) -> Option<Vec<DeviceId>> {
        let changes = api.backend.device_journal()?.changes(&mut self.journal)?;
        Some(
            changes
                .into_iter()
                .filter(|(tenant, _)| *tenant == self.tenant)
                .map(|(_, id)| id)
                .collect(),
        )
    }

    /// `changed` has the devices that need new rows, or is `None` for all. `scopes` must be present afterwards.
    pub(super) fn update(
        &mut self,
        api: &QueryApi,
        inventory: &Inventory,
        units: &Arc<Units>,
        changed: Option<Vec<DeviceId>>,
        mut scopes: Vec<Vec<SiteId>>,
    ) {
        scopes.retain(|sites| {
            self.audiences.iter().all(|one| one.principal.sites.as_ref() != Some(sites))
        });
        let has_new_firmware = units.firmware_print != self.units.firmware_print;
        let is_small = scopes.is_empty() && !has_new_firmware;
        let (state, findings) = self.read_state(api, changed.as_deref().filter(|_| is_small));
        let old = std::mem::replace(&mut self.prints, Prints::of(&state, &self.tenant));
        let all = || state.devices(&self.tenant, None).map(|device| device.id).collect::<Vec<_>>();
        // Networks, label rules and unjoined rows may affect any device, and a sighting changes at least its times.
        let since = std::mem::replace(&mut self.devices, state.device_cursor());
        let affects_all = old.configuration != self.prints.configuration
            || has_new_firmware && !units.firmware.has_same_models(&self.units.firmware);
        let (mut changed, mut doubtful) = match changed {
            None => (all(), Vec::new()),
            Some(changed) if affects_all => (changed, all()),
            Some(changed) => {
                let written =
                    state.devices_written_since(since).filter(|row| row.tenant == self.tenant);
                (changed, written.map(|row| state.whole_of(row.id)).collect())
            }
        };
        self.follow_findings(
            &state,
            findings,
            old.suppressions != self.prints.suppressions,
            &mut changed,
        );
        let affects_stand_ins = old.dispositions != self.prints.dispositions
            && self.follow_dispositions(&state, inventory, &mut changed);
        let added: Vec<_> = scopes
            .into_iter()
            .filter_map(|sites| self.add_scope(&state, inventory, sites, &mut changed))
            .collect();
        changed.extend(self.sweep(&state, api.backend.sweep_per_second()));
        let known = std::mem::replace(&mut self.units, Arc::clone(units));
        let mut restated = self.follow_service_states(&known, state.at());
        if has_new_firmware {
            restated.extend(units.firmware.changed_since(&known.firmware));
        }
        doubtful.extend(restated.iter().map(|id| state.whole_of(*id)));
        drop(state);
        changed.sort_unstable();
        changed.dedup();
        doubtful.retain(|id| changed.binary_search(id).is_err());
        self.write_all(api, inventory, &changed, &doubtful);
        restated.extend(self.follow_classes(&known));
        let stand_ins = StandIns {
            api,
            inventory,
            products: &self.products,
            named: &self.named,
            known: &known,
            units,
            classes: &self.classes,
            restated: &restated,
        };
        let are_stale = affects_stand_ins || old.configuration != self.prints.configuration;
        for Audience { scope, principal, .. } in &self.audiences {
            stand_ins.update(
                *scope,
                principal,
                are_stale || added.iter().any(|(_, new)| new == scope),
            );
        }
        *inventory.units.lock() = Arc::clone(units);
        *inventory.classes.lock() = Arc::clone(&self.classes);
        inventory.revision.store(inventory.index.read().revision(), Ordering::Release);
        inventory
            .scopes
            .lock()
            .extend(added.into_iter().map(|(sites, scope)| (sites, scope, Instant::now())));
    }

    /// The locked state if the update is small, or else a pin, with the findings that have changed up to it.
    fn read_state<'a>(
        &mut self,
        api: &'a QueryApi,
        changed: Option<&[DeviceId]>,
    ) -> (Reading<'a>, Vec<FindingId>) {
        let mut findings = Vec::new();
        if changed.is_some_and(|changed| changed.len() <= LOCKED_DEVICES_MAX) {
            let state = api.backend.state();
            findings = self.findings.advance(&state);
            // A campaign has as many parts as there are findings, and a merge may concern one.
            let is_campaign = |id: &FindingId| {
                state.finding(&self.tenant, *id).is_some_and(|one| has_parts(&one.rule))
            };
            if findings.len() <= LOCKED_FINDINGS_MAX
                && !findings.iter().any(is_campaign)
                && self.merges == state.merge_print()
                && self.prints == Prints::of(&state, &self.tenant)
                && state.devices_written_since(self.devices).nth(LOCKED_DEVICES_MAX).is_none()
            {
                return (state, findings);
            }
        }
        let pin = api.backend.pinned();
        findings.extend(self.findings.advance(&pin));
        (Box::new(pin), findings)
    }

    /// Queries and `apply` run between the steps. A row may therefore be newer than the update, but never older.
    fn write_all(
        &self,
        api: &QueryApi,
        inventory: &Inventory,
        changed: &[DeviceId],
        doubtful: &[DeviceId],
    ) {
        let (pins, is_small) = (
            renewed(|| api.backend.pinned()),
            changed.len() + doubtful.len() <= LOCKED_DEVICES_MAX,
        );
        for (ids, is_changed) in [(changed, true), (doubtful, false)] {
            for step in ids.chunks(STEP) {
                let pin = (!is_small).then(&pins);
                // Queries lock the index before the state, too.
                let mut index = inventory.index.write();
                let state: Reading<'_> =
                    pin.map_or_else(|| api.backend.state(), |pin| Box::new(pin));
                let views: Vec<_> = self
                    .audiences
                    .iter()
                    .map(|one| api.view_in(&**state, &one.principal))
                    .collect();
                step.iter().for_each(|id| self.write(&mut index, &views, *id, is_changed));
                RwLockWriteGuard::unlock_fair(index);
            }
        }
    }

    /// The equipment whose service state a statement or a date may have changed.
    fn follow_service_states(&mut self, known: &Arc<Units>, now: Timestamp) -> BTreeSet<DeviceId> {
        let date = self.units.service.latest_date(now);
        if std::mem::replace(&mut self.service_date, date) == date
            && Arc::ptr_eq(known, &self.units)
        {
            return BTreeSet::new();
        }
        crate::inserted(known.service.subjects().chain(self.units.service.subjects()))
    }

    /// The listed units whose inherited class has changed.
    fn follow_classes(&mut self, known: &Arc<Units>) -> Vec<DeviceId> {
        let seen = self.seen.get_mut();
        if !seen.take_change() && Arc::ptr_eq(known, &self.units) {
            return Vec::new();
        }
        let old =
            std::mem::replace(&mut self.classes, Arc::new(self.units.classes.with_seen(seen)));
        if old == self.classes {
            return Vec::new();
        }
        let changed = self
            .units
            .all()
            .iter()
            .filter(|unit| old.inherited(unit) != self.classes.inherited(unit));
        changed.map(|unit| unit.id).collect()
    }

    /// Writes a device's rows. Unless it is known to have changed, a row that looks the same only gets new times.
    fn write(&self, index: &mut Index, views: &[View<'_>], id: DeviceId, is_changed: bool) {
        let mut all = self.audiences.iter().zip(views);
        let Some((tenant, view)) = all.next() else { return };
        let whole = view.device(id).filter(|whole| whole.id == id);
        self.seen.lock().set(id, whole.as_deref());
        let Some(device) = whole else {
            return index.retain(id, |_| false);
        };
        let mut row =
            row_of(view, Scope::TENANT, &device, tenant.findings_of(id), &self.named, &self.units);
        let concerned =
            all.filter(|(one, _)| device.sites.iter().any(|at| one.principal.sees(&at.site)));
        let is_shared = is_of_one_site(&row)
            && concerned.clone().all(|(one, _)| one.has_findings_of(tenant, id));
        row.is_shared = is_shared;
        let mut put = |row: Row<'_>| {
            if is_changed || !index.refresh(&row) {
                index.put(row);
            }
        };
        put(row);
        let mut own = vec![Scope::TENANT];
        for (one, view) in concerned.filter(|_| !is_shared) {
            if let Some(part) = view.device(id) {
                put(row_of(view, one.scope, &part, one.findings_of(id), &self.named, &self.units));
                own.push(one.scope);
            }
        }
        index.retain(id, |scope| own.contains(&scope));
    }

    /// Updates the open findings of every scope, and adds the devices whose findings differ now.
    fn follow_findings(
        &mut self,
        state: &State,
        mut ids: Vec<FindingId>,
        is_all: bool,
        changed: &mut Vec<DeviceId>,
    ) {
        if is_all {
            ids.extend(state.findings(&self.tenant, None).map(|finding| finding.id));
        }
        if std::mem::replace(&mut self.merges, state.merge_print()) != self.merges {
            let findings = self.audiences.iter().map(|one| &one.findings);
            ids.extend(
                findings
                    .flat_map(|all| changed.iter().flat_map(|id| all.of(*id)))
                    .map(|(id, _)| id),
            );
        }
        ids.sort_unstable();
        ids.dedup();
        for id in ids {
            let finding = state.finding(&self.tenant, id);
            for Audience { principal, findings, .. } in &mut self.audiences {
                findings.update(state, principal.sites.as_deref(), (id, finding), changed);
            }
        }
    }

    /// Adds the devices that dispositions or scans have begun or ceased to name. Returns whether that may include listed equipment.
    fn follow_dispositions(
        &mut self,
        state: &State,
        inventory: &Inventory,
        changed: &mut Vec<DeviceId>,
    ) -> bool {
        let old = std::mem::replace(&mut self.named, Named::of(state, &self.tenant));
        let mut units = &old.units ^ &self.named.units;
        units.extend(old.scanned.differences(&self.named.scanned));
        let has_other_fixes =
            |id: &&DeviceId| old.own_fixes.get(id) != self.named.own_fixes.get(id);
        units.extend(self.named.units.iter().filter(has_other_fixes));
        changed.extend(&units);
        if old.model_fixes != self.named.model_fixes {
            changed.extend(state.devices(&self.tenant, None).map(|device| device.id));
            return true;
        }
        let sites = Vec::from_iter(&old.sites ^ &self.named.sites);
        if !sites.is_empty() {
            changed.extend(inventory.index.read().devices_at(&sites).map(|(id, _)| id));
        }
        !sites.is_empty() || units.iter().any(|id| state.device(&self.tenant, *id).is_none())
    }

    /// Starts on a site scope unless it is known, and adds the devices that need a row of its own.
    fn add_scope(
        &mut self,
        state: &State,
        inventory: &Inventory,
        sites: Vec<SiteId>,
        changed: &mut Vec<DeviceId>,
    ) -> Option<(Vec<SiteId>, Scope)> {
        if self.audiences.iter().any(|one| one.principal.sites.as_ref() == Some(&sites)) {
            return None;
        }
        if self.audiences.len() > SCOPES_MAX {
            self.evict_scope(inventory);
        }
        self.last_scope += 1;
        let principal =
            Principal { sites: Some(sites.clone()), ..Principal::system(self.tenant.clone()) };
        let mut new = Audience {
            scope: Scope(self.last_scope),
            principal,
            findings: DeviceFindings::default(),
        };
        for finding in state.findings(&self.tenant, None) {
            new.findings.update(state, Some(&sites), (finding.id, Some(finding)), &mut Vec::new());
        }
        let (index, tenant) = (inventory.index.read(), self.audiences.first()?);
        let differing = index
            .devices_at(&sites)
            .filter(|(id, is_shared)| !is_shared || !new.has_findings_of(tenant, *id));
        changed.extend(differing.map(|(id, _)| id));
        self.audiences.push(new);
        Some((sites, Scope(self.last_scope)))
    }

    fn evict_scope(&mut self, inventory: &Inventory) {
        let mut index = inventory.index.write();
        let mut scopes = inventory.scopes.lock();
        let Some(&(_, oldest, _)) = scopes.iter().min_by_key(|(.., used_at)| *used_at) else {
            return;
        };
        scopes.retain(|(_, scope, _)| *scope != oldest);
        drop(scopes);
        self.audiences.retain(|one| one.scope != oldest);
        index.remove_scope(oldest);
    }

    fn sweep(&mut self, state: &State, per_second: f32) -> Vec<DeviceId> {
        let (after, at) = self.swept;
        let count = (at.elapsed().as_secs_f32().min(1.0) * per_second) as usize;
        if count == 0 {
            return Vec::new();
        }
        let ids: Vec<_> =
            state.devices(&self.tenant, after).take(count).map(|one| one.id).collect();
        self.swept = (ids.last().copied().filter(|_| ids.len() == count), Instant::now());
        ids
    }
}

impl Audience {
    fn findings_of(&self, id: DeviceId) -> Vec<Arc<OpenFinding>> {
        self.findings.of(id).map(|(_, open)| Arc::clone(open)).collect()
    }

    fn has_findings_of(&self, other: &Self, id: DeviceId) -> bool {
        self.findings.of(id).eq(other.findings.of(id))
    }
}

/// Whether a device, all its evidence and its network belong to one site.
fn is_of_one_site(Row { device, network, .. }: &Row<'_>) -> bool {
    let [here] = device.sites.as_slice() else { return false };
    device.is_within(std::slice::from_ref(&here.site))
        && network.is_none_or(|one| one.site == here.site)
}
