//! The progress of one policy at one site: simulated, approved, deployed.
//!
//! A simulation records the addresses that it used, and approval and deployment copy them. Blocking rules therefore
//! contain only addresses that were simulated.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::terms::{Peer, Prefix};
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Feature, State};

/// Approvers recorded for one simulation.
const APPROVERS_MAX: usize = 16;

/// The addresses that a policy means at a site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Resolution {
    /// The current, undisputed addresses of the policy's devices.
    pub devices: BTreeMap<IpAddr, DeviceId>,
    /// A role or name that is absent is unbound.
    pub peers: BTreeMap<Peer, Vec<Prefix>>,
    /// The holders of the peers' addresses, where known.
    pub owners: BTreeMap<IpAddr, DeviceId>,
}

record!(Resolution { devices, peers, owners });

/// A host sends every IGMP message to a group (RFC 2236 and RFC 3376).
pub const MULTICAST_GROUPS: Prefix =
    Prefix(IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(224, 0, 0, 0)), 4));

/// Marks an approval that one person gave alone. Like the record of IGMP, it changes no rule.
const APPROVED_ALONE: Peer =
    Peer::Network(Prefix(IpNet::new_assert(IpAddr::V4(Ipv4Addr::BROADCAST), 32)));

impl Resolution {
    /// Records that the rules allow IGMP. A network needs no entry among the peers, so this one changes no rule.
    pub fn record_igmp(&mut self) {
        self.peers.insert(Peer::Network(MULTICAST_GROUPS), Vec::new());
    }

    /// The peers without that record.
    pub fn named_peers(&self) -> impl Iterator<Item = (&Peer, &Vec<Prefix>)> {
        self.peers.iter().filter(|(peer, _)| !matches!(peer, Peer::Network(_)))
    }

    pub fn records_igmp(&self) -> bool {
        self.peers.contains_key(&Peer::Network(MULTICAST_GROUPS))
    }
}

impl State {
    /// Whether every approval allows IGMP, recorded or not: release 0.4.0 has exported them all so.
    pub const fn implies_igmp(&self) -> bool {
        self.is_v4_or_later() && !self.has(Feature::RecordedIgmp)
    }

    /// Records in each simulation what version 4 implied.
    pub(in crate::state) fn record_igmp(&mut self) {
        let keys: Vec<_> = self.tables.rollouts.keys().cloned().collect();
        for key in keys {
            let Some(rollout) = self.tables.rollouts.get_mut(&key) else { continue };
            rollout.simulation.resolution.record_igmp();
            if let Some(approval) = &mut rollout.approval {
                approval.simulation.resolution.record_igmp();
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Simulation {
    pub revision: u64,
    pub resolution: Resolution,
    pub flows: u64,
    pub blocked: u64,
    pub life_support: bool,
    pub warnings: Vec<String>,
}

record!(Simulation { revision, resolution, flows, blocked, life_support, warnings });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Approval {
    pub simulation: Simulation,
    /// Each approver, and whether they may sign for clinical engineering.
    pub approvers: BTreeMap<String, bool>,
    pub at: Timestamp,
}

record!(Approval { simulation, approvers, at });

impl Approval {
    pub(crate) fn suffices_for_life_support(&self) -> bool {
        self.approvers.len() >= 2 && self.approvers.values().any(|is_clinical| *is_clinical)
    }

    /// Whether a clinical engineer has waived the second approver, and nobody has signed since.
    pub fn is_by_one_person(&self) -> bool {
        self.simulation.resolution.peers.contains_key(&APPROVED_ALONE)
            && !self.suffices_for_life_support()
    }

    pub(super) fn waive_second_approver(&mut self) {
        self.simulation.resolution.peers.insert(APPROVED_ALONE, Vec::new());
    }

    pub fn is_complete(&self) -> bool {
        !self.simulation.life_support || self.suffices_for_life_support() || self.is_by_one_person()
    }

    /// The approver that an incomplete approval waits for, in words.
    pub fn missing_approver(&self) -> Option<&'static str> {
        let has_clinical = self.approvers.values().any(|is_clinical| *is_clinical);
        let missing = if has_clinical { "a second person" } else { "a clinical engineer" };
        (!self.is_complete()).then_some(missing)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deployment {
    pub revision: u64,
    pub resolution: Resolution,
    /// The devices that the rules still protect.
    pub protected: Vec<DeviceId>,
    pub drifted: bool,
    /// Addresses whose change was already reported.
    pub moved: Vec<IpAddr>,
    pub by: String,
    pub at: Timestamp,
}

record!(Deployment { revision, resolution, protected, drifted, moved, by, at });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rollout {
    pub tenant: TenantId,
    pub(crate) name: String,
    pub site: SiteId,
    /// The latest one.
    pub simulation: Simulation,
    pub approval: Option<Approval>,
    pub deployment: Option<Deployment>,
}

record!(Rollout { tenant, name, site, simulation, approval, deployment });

impl Entity for Rollout {
    type Key = (TenantId, String, SiteId);
    const KIND: u8 = 141;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.name.clone(), self.site.clone())
    }
}

impl Removable for Rollout {}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Approve {
    pub revision: u64,
    pub is_clinical: bool,
}

record!(Approve { revision, is_clinical });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Confirm {
    pub revision: u64,
    /// The rules cover only devices in these networks; empty for the whole site.
    pub networks: Vec<Prefix>,
    /// Devices whose every current address is in the rules.
    pub protected: Vec<DeviceId>,
}

record!(Confirm { revision, networks, protected });

/// The leader's report that deployed rules no longer protect some devices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drift {
    pub name: String,
    pub site: SiteId,
    /// Identifies the deployment, so that a late report does not affect its successor.
    pub confirmed_at: Timestamp,
    pub unprotected: Vec<DeviceId>,
    pub moved: Vec<IpAddr>,
}

record!(Drift { name, site, confirmed_at, unprotected, moved });

impl Resolution {
    /// Keeps the device addresses in some networks, or all if none is given.
    pub fn restrict(&mut self, networks: &[Prefix]) {
        self.devices
            .retain(|ip, _| networks.is_empty() || networks.iter().any(|net| net.0.contains(ip)));
    }
}

impl Rollout {
    pub(super) fn uses(&self, revision: u64) -> bool {
        self.approval_of(revision).is_some()
            || self.deployment.as_ref().is_some_and(|one| one.revision == revision)
    }

    pub fn approval_of(&self, revision: u64) -> Option<&Approval> {
        self.approval.as_ref().filter(|approval| approval.simulation.revision == revision)
    }

    /// The approval that a further signature would join: that of the latest simulation's revision and addresses.
    pub fn approval_of_simulation(&self) -> Option<&Approval> {
        let simulated = &self.simulation.resolution;
        self.approval_of(self.simulation.revision).filter(|known| {
            let Resolution { devices, peers, owners } = &known.simulation.resolution;
            let peers = peers.iter().filter(|(peer, _)| **peer != APPROVED_ALONE);
            (devices, owners) == (&simulated.devices, &simulated.owners)
                && peers.eq(&simulated.peers)
        })
    }

    pub(super) fn approve(
        &mut self,
        approve: &Approve,
        by: &str,
        at: Timestamp,
    ) -> Result<(), String> {
        let (site, simulation, revision) = (&self.site, &self.simulation, approve.revision);
        if simulation.revision != revision {
            return Err(format!(
                "revision {revision} was not simulated at {site}: run 'wardmesh policies simulate'"
            ));
        }
        if simulation.flows == 0 {
            return Err(format!(
                "the simulation at {site} saw no traffic, so it cannot be approved"
            ));
        }
        let same = self.approval_of_simulation();
        let was_alone = same.is_some_and(Approval::is_by_one_person);
        let mut approvers = same.map(|known| known.approvers.clone()).unwrap_or_default();
        *approvers.entry(by.to_lowercase()).or_default() |= approve.is_clinical;
        if approvers.len() > APPROVERS_MAX {
            return Err(format!(
                "revision {revision} already has {APPROVERS_MAX} approvers at {site}"
            ));
        }
        let mut approval = Approval { simulation: simulation.clone(), approvers, at };
        if was_alone {
            approval.waive_second_approver();
        }
        self.approval = Some(approval);
        Ok(())
    }

    pub(super) fn confirm(
        &mut self,
        confirm: &Confirm,
        by: &str,
        at: Timestamp,
    ) -> Result<(), String> {
        let Confirm { revision, networks, protected } = confirm.clone();
        let approval = self.approval_of(revision).filter(|approval| approval.is_complete());
        let approval = approval
            .ok_or_else(|| format!("revision {revision} is not approved at {}", self.site))?;
        let mut resolution = approval.simulation.resolution.clone();
        resolution.restrict(&networks);
        let by = by.to_owned();
        self.deployment = Some(Deployment {
            revision,
            resolution,
            protected,
            drifted: false,
            moved: Vec::new(),
            by,
            at,
        });
        Ok(())
    }

    pub(super) fn note_drift(&mut self, drift: &Drift) {
        let Some(deployment) = self.deployment.as_mut().filter(|one| one.at == drift.confirmed_at)
        else {
            return;
        };
        let unprotected: BTreeSet<_> = drift.unprotected.iter().collect();
        deployment.drifted = true;
        deployment.protected.retain(|device| !unprotected.contains(device));
        deployment.moved.extend(&drift.moved);
        deployment.moved.sort_unstable();
        deployment.moved.dedup();
    }
}

impl State {
    /// A policy's rollouts, by site.
    pub fn rollouts(&self, tenant: &TenantId, name: &str) -> Vec<Arc<Rollout>> {
        let keys = self.sites(tenant).map(|site| {
            std::ops::Bound::Included((tenant.clone(), name.to_owned(), site.id.clone()))
        });
        keys.flat_map(|key| self.tables.rollouts.shared((key.clone(), key))).collect()
    }
}
