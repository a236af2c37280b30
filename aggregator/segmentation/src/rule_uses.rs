//! When each rule of a policy last decided on a packet.
//!
//! ```text
//! one pass over the inventory ─► each policy's candidates ─► their traffic ─► their peers ─► last uses
//! ```
//!
//! Only the candidates and their peers are read in full, unless a role must be found among all hosts.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Deref;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::segmentation::{Definition, Draft, Peer, Resolution};

use crate::addresses::AddressSet;
use crate::networks::{Bound, is_network_policy};
use crate::resolve::resolve;
use crate::ruleset::Ruleset;
use crate::selection::Selection;
use crate::site::{Devices, Site};
use crate::traffic::{History, Traffic};

/// For each site, the devices that a policy may apply to. They include all of [`Selection::hosts`].
pub type Candidates = BTreeMap<SiteId, Devices>;

/// Collects the candidates of one policy.
struct Finder<'a> {
    definition: &'a Definition,
    /// The covered addresses at each site, if it is a network policy.
    networks: Option<BTreeMap<&'a SiteId, AddressSet>>,
    found: &'a mut Candidates,
}

impl Finder<'_> {
    fn visit(&mut self, device: &Device) {
        if self.networks.is_none() && !self.definition.selects(device) {
            return;
        }
        for site in device.sites.iter().map(|presence| &presence.site) {
            let is_covered = self.networks.as_ref().is_none_or(|all| {
                let covered = all.get(site);
                covered.is_some_and(|own| device.ips.iter().any(|one| own.contains(one.ip)))
            });
            if is_covered && let Some(found) = self.found.get_mut(site) {
                found.insert(device.id);
            }
        }
    }
}

/// The candidates of each policy at some sites.
pub fn candidates<S: Deref<Target = State>>(
    state: impl Fn() -> S,
    tenant: &TenantId,
    sites: &[SiteId],
    policies: &[&Draft],
) -> Vec<Candidates> {
    let listed = |policy: &Draft, site: &SiteId| {
        Devices::from_iter(policy.target.devices.get(site).into_iter().flatten().copied())
    };
    let mut all: Vec<Candidates> = (policies.iter())
        .map(|policy| sites.iter().map(|site| (site.clone(), listed(policy, site))).collect())
        .collect();
    let mut finders = Vec::new();
    for (policy, found) in policies.iter().zip(&mut all).filter(|(one, _)| one.target.is_policy()) {
        let definition = &policy.definition;
        let covered =
            sites.iter().map(|site| (site, Bound::of(definition, site.as_str()).addresses()));
        let networks = is_network_policy(definition).then(|| covered.collect());
        finders.push(Finder { definition, networks, found });
    }
    if !finders.is_empty() {
        for device in State::scan_devices(state, tenant) {
            finders.iter_mut().for_each(|finder| finder.visit(&device));
        }
    }
    all
}

/// The traffic of a policy's candidates at one site.
pub struct Usage<'a> {
    pub policy: &'a Draft,
    pub site: &'a SiteId,
    pub candidates: &'a Devices,
    pub traffic: Traffic,
    /// The addresses of the policy's simulation at the site.
    pub recorded: Option<&'a Resolution>,
}

impl Usage<'_> {
    /// For each entry, the time of the last packet that it decides on.
    /// `all_sites` is called only if the policy has roles and no simulation.
    pub fn last_uses<'s, S: Deref<Target = State>>(
        &self,
        state: impl Fn() -> S,
        tenant: &TenantId,
        all_sites: impl FnOnce() -> &'s [Site],
    ) -> Vec<Option<Timestamp>> {
        let entries = &self.policy.definition.entries;
        let has_roles = entries.iter().any(|entry| matches!(entry.peer, Peer::Role(_)));
        if has_roles && self.recorded.is_none() {
            let all = all_sites();
            let own = all.iter().find(|site| site.id == *self.site);
            return own.map(|site| self.decide(&self.history(site).among(all))).unwrap_or_default();
        }
        let involved = self.involved(&state(), tenant);
        self.decide(&self.history(&Site::read_part(state, tenant, self.site, &involved)))
    }

    /// The candidates, their peers, and the present holders of the peers' addresses.
    fn involved(&self, state: &State, tenant: &TenantId) -> Devices {
        let is_peer = |device: Option<_>| device.is_none_or(|id| !self.candidates.contains(&id));
        let peers = Vec::from_iter(self.traffic.ends().filter(|end| is_peer(end.device)));
        let addresses: BTreeSet<IpAddr> = peers.iter().map(|end| end.ip).collect();
        let holders = addresses
            .into_iter()
            .filter_map(|ip| state.holder_of(tenant, self.site, ip, state.at()));
        let devices = peers.iter().filter_map(|end| end.device);
        devices.chain(holders).chain(self.candidates.iter().copied()).collect()
    }

    fn history<'h>(&'h self, site: &'h Site) -> History<'h> {
        self.traffic.history(site, Selection::of(site, self.policy))
    }

    fn decide(&self, history: &History<'_>) -> Vec<Option<Timestamp>> {
        let definition = &self.policy.definition;
        let rules = match self.recorded {
            Some(recorded) => Ruleset::new(definition, recorded),
            None => Ruleset::new(definition, &resolve(definition, history).0),
        };
        let mut latest = BTreeMap::<_, Timestamp>::new();
        for one in &history.conversations {
            if let Some(entry) = rules.decider(one.direction, one.peer_ip(), one.protocol, one.port)
            {
                let last = latest.entry(entry.to_string()).or_default();
                *last = one.totals.last.max(*last);
            }
        }
        // A repeated entry decides nothing.
        definition.entries.iter().map(|entry| latest.remove(&entry.to_string())).collect()
    }
}
