//! Brings stored rows up to date with the inventory, and selects those of the wanted devices.
//!
//! This happens at query time, because devices can be merged, networks configured or given a home,
//! and addresses bound after a flow was stored.

use std::collections::{BTreeMap, HashSet};
use std::net::IpAddr;
use std::ops::Deref;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;

use super::overlap::Overlap;
use super::record::{address_bits, folded};
use super::row::{Query, Row};

/// How long before an address was first seen a flow is still attributed to the address's device. An
/// address may first be seen in the reply to that flow.
const ANSWER_DELAY: Duration = Duration::from_mins(1);

/// The most devices or rows that are handled under one read lock of the state.
pub(super) const CHUNK: usize = 1_024;

#[derive(Debug)]
pub struct Selection {
    tenant: TenantId,
    devices: Option<HashSet<DeviceId>>,
    /// The selected devices' addresses, each with its device and the time from which flows are
    /// attributed to that device. Used if the state knows no holder of a flow end's address.
    addresses: BTreeMap<(IpAddr, SiteId), (DeviceId, Timestamp)>,
    subjects: Vec<u32>,
    overlap: Option<Overlap>,
    sites: Option<Vec<SiteId>>,
    is_by_initiator: bool,
}

impl Selection {
    pub fn of<S: Deref<Target = State>>(query: &Query, state: impl Fn() -> S) -> Self {
        let devices = query.devices.as_ref().map(|_| HashSet::new());
        let mut selection = Self {
            tenant: query.tenant.clone(),
            devices,
            addresses: BTreeMap::new(),
            subjects: Vec::new(),
            overlap: Overlap::of(&state(), &query.tenant),
            sites: query.sites.clone(),
            is_by_initiator: query.is_by_initiator,
        };
        for ids in query.devices.iter().flat_map(|ids| ids.chunks(CHUNK)) {
            let state = state();
            ids.iter().for_each(|id| selection.insert(&state, state.whole_of(*id)));
        }
        selection.subjects.sort_unstable();
        selection.subjects.dedup();
        selection
    }

    fn insert(&mut self, state: &State, id: DeviceId) {
        self.devices.get_or_insert_default().insert(id);
        self.subjects.push(folded(id.0.0));
        let Some(whole) = state.device(&self.tenant, id) else { return };
        let parts =
            state.parts_of(whole).iter().filter_map(|part| state.device(&self.tenant, *part));
        for row in parts.chain([whole]) {
            self.subjects.push(folded(row.id.0.0));
            for address in &row.ips {
                self.subjects.push(folded(address_bits(address.ip)));
                self.subjects
                    .extend(state.copies_at(&self.tenant, address.ip).map(|id| folded(id.0.0)));
                // Apply version 1 does not track which device holds an address.
                let since = if state.apply_version() > 1 {
                    address.first_seen.minus(ANSWER_DELAY)
                } else {
                    Timestamp::EPOCH
                };
                self.addresses.extend(
                    row.sites.iter().map(|at| ((address.ip, at.site.clone()), (id, since))),
                );
            }
        }
    }

    /// The sorted index keys of the selected devices and their addresses; `None` if the query does
    /// not filter by device.
    pub(super) fn subjects(&self) -> Option<&[u32]> {
        self.devices.as_ref().map(|_| self.subjects.as_slice())
    }

    pub(super) const fn overlap(&self) -> Option<&Overlap> {
        self.overlap.as_ref()
    }

    /// Resolves both ends of a row against the current inventory, gives it its site, and hides a name that a guest asked for. Returns
    /// `false` if an end belongs to a removed device, or if neither end is among the query's devices
    /// or at its sites.
    pub fn resolve(&self, state: &State, row: &mut Row) -> bool {
        let (tenant, site, at) = (&self.tenant, &row.site, row.counts.first);
        let place = (tenant.as_str(), site.as_str());
        if [row.initiator, row.responder]
            .iter()
            .any(|end| state.is_removed(place, end.ip, end.device, at))
        {
            return false;
        }
        if row.peer_name.is_some()
            && state.has_guests(tenant)
            && !matches!(row.behaviour(), Some("system" | "name"))
            && [row.initiator, row.responder].iter().any(|end| state.is_guest(tenant, site, end.ip))
        {
            row.peer_name = None;
        }
        let (mut is_wanted, mut homes) = (self.devices.is_none(), [None; 2]);
        for (end, own) in [&mut row.initiator, &mut row.responder].into_iter().zip(&mut homes) {
            end.external = !state.is_inside(tenant, site, end.ip);
            let home =
                if self.overlap.is_some() { state.home_of(tenant, site, end.ip) } else { site };
            let holder = || state.holder_of(tenant, site, end.ip, at);
            end.device = match end.device {
                // Apply version 1 lists external hosts as devices. Later versions do not.
                _ if end.external && state.apply_version() > 1 => None,
                // A far sensor knows a host only by its address, and may not have known its latest lease.
                Some(id) if home != site => holder().or_else(|| Some(state.whole_of(id))),
                Some(id) => Some(state.whole_of(id)),
                None => holder().or_else(|| {
                    let (id, since) = self.addresses.get(&(end.ip, home.clone()))?;
                    (*since <= row.counts.last).then_some(*id)
                }),
            };
            is_wanted |= self
                .devices
                .as_ref()
                .zip(end.device)
                .is_some_and(|(wanted, id)| wanted.contains(&id));
            *own = (!end.external && !end.ip.is_multicast() && !end.ip.is_unspecified())
                .then_some(home);
        }
        if self.overlap.is_none() || !is_wanted {
            return is_wanted;
        }
        let first = homes[0].or(homes[1]).unwrap_or(site);
        let candidates = [Some(first), homes[1].filter(|_| !self.is_by_initiator)];
        let is_asked =
            |home: &&SiteId| self.sites.as_ref().is_none_or(|sites| sites.contains(home));
        let Some(home) = candidates.into_iter().flatten().find(is_asked) else { return false };
        if let Some(home) = (home != site).then(|| home.clone()) {
            row.site = home;
        }
        true
    }
}
