//! A revision as it is loaded at one site.

use std::net::IpAddr;
use std::sync::Arc;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{self, CorrectedExport, NeedAnswers, RuleCheck, RuleCoverage};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{Definition, Deployment, Revision, Rollout};
use wardmesh_inventory::host_kinds::is_care_device;

use crate::ipv6::{self, Cover};
use crate::monitor::DOCUMENTS_VERSION;
use crate::networks;
use crate::resolve::protected;
use crate::ruleset::Ruleset;
use crate::rulesets::Format;
use crate::selection::Selection;
use crate::site::{Devices, Site};

pub struct Deployed {
    pub(super) policy: Arc<Revision>,
    pub(super) deployment: Deployment,
    /// The format that the confirmation named.
    pub(super) format: Option<Format>,
    pub(super) check: Option<RuleCheck>,
    /// As it is stored.
    coverage: Option<RuleCoverage>,
    /// The rules were exported by release 0.6.0 or an earlier one.
    pub(super) is_uncorrected: bool,
}

/// The stored document of a kind about a rollout. One that cannot be read counts as absent, and is written again.
fn stored<K: documents::Kind>(state: &State, name: &str, rollout: &Rollout) -> Option<K> {
    let key = NeedAnswers::key(name, &rollout.site);
    Some(documents::find(state, &rollout.tenant, &key).ok()??.value)
}

/// The check of a rollout's present deployment.
pub fn check_of(state: &State, name: &str, rollout: &Rollout) -> Option<RuleCheck> {
    let confirmed_at = rollout.deployment.as_ref()?.at;
    stored::<RuleCheck>(state, name, rollout).filter(|one| one.confirmed_at == confirmed_at)
}

/// The coverage of a rollout's present deployment.
pub fn coverage_of(state: &State, name: &str, rollout: &Rollout) -> Option<RuleCoverage> {
    let confirmed_at = rollout.deployment.as_ref()?.at;
    stored::<RuleCoverage>(state, name, rollout).filter(|one| one.confirmed_at == confirmed_at)
}

impl Deployed {
    pub fn of(state: &State, name: &str, rollout: &Rollout) -> Option<Self> {
        let mut deployment = rollout.deployment.clone()?;
        let check = check_of(state, name, rollout);
        // `apply` limits only the devices' addresses.
        networks::restrict(
            &mut deployment.resolution,
            check.as_ref().map_or(&[], |one| &one.networks),
        );
        let mut revisions = state.policy_revisions(&rollout.tenant, name).into_iter();
        Some(Self {
            policy: revisions.find(|one| one.number == deployment.revision)?,
            format: state.enforcement(rollout).and_then(|one| one.format.as_ref()?.parse().ok()),
            coverage: coverage_of(state, name, rollout),
            is_uncorrected: state.apply_version() >= DOCUMENTS_VERSION
                && stored::<CorrectedExport>(state, name, rollout).is_none(),
            check,
            deployment,
        })
    }

    pub(super) fn definition(&self) -> &Definition {
        &self.policy.content.definition
    }

    pub(super) fn rules(&self) -> Ruleset {
        Ruleset::new(self.definition(), &self.deployment.resolution)
    }

    /// The devices that were approved with their addresses.
    pub(super) fn devices(&self, site: &Site) -> Devices {
        self.deployment.resolution.devices.values().map(|id| site.whole_of(*id)).collect()
    }

    /// The hosts that the rules apply to, meant or not.
    pub fn selection(&self, site: &Site) -> Selection {
        let resolution = &self.deployment.resolution;
        if let Some(covered) = networks::frozen(resolution) {
            return Selection::of_networks(site, covered);
        }
        let addresses: Vec<IpAddr> = resolution.devices.keys().copied().collect();
        Selection::with_heirs(site, self.devices(site), &addresses)
    }

    /// The devices whose every IPv6 address the rules cover. Without a named format, `assumed` decides.
    pub(super) fn with_ipv6(&self, site: &Site, assumed: Cover) -> Devices {
        let cover = self.format.map_or(assumed, |format| format.ipv6);
        let uncovered = ipv6::uncovered(&self.deployment.resolution, site, cover);
        let devices = self.deployment.resolution.devices.values();
        devices.filter(|id| !uncovered.contains(id)).map(|id| site.whole_of(*id)).collect()
    }

    /// Whether the rules are only a list of addresses for the site's own, which Wardmesh does not know.
    pub fn is_only_a_list(&self) -> bool {
        self.format.is_some_and(|format| !format.has_rules())
    }

    pub fn is_expired(&self, now: Timestamp) -> bool {
        self.policy.content.target.is_expired(now)
    }

    /// Whether the rules are known to be gone.
    pub fn is_missing(&self) -> bool {
        self.check.as_ref().is_some_and(|check| check.is_missing)
    }

    /// The approved devices whose every present address is in the rules as their own.
    fn covered_devices(&self, site: &Site) -> Devices {
        let approved = &self.deployment.resolution.devices;
        let with_ipv6 = self.with_ipv6(site, Cover::KnownAddresses);
        let mut devices = self.devices(site);
        devices.retain(|id| {
            let is_own =
                |ip: &IpAddr| approved.get(ip).is_some_and(|own| site.whole_of(*own) == *id);
            let addresses = site.addresses(*id);
            !addresses.is_empty()
                && addresses.iter().all(|ip| is_own(ip) || ip.is_ipv6() && with_ipv6.contains(id))
        });
        devices
    }

    /// The change that makes the stored coverage current, if it is not. `is_void` tells that the rules have no effect.
    pub fn new_coverage(&self, site: &Site, is_void: bool) -> Option<Change> {
        let resolution = &self.deployment.resolution;
        let is_by_network = networks::frozen(resolution).is_some();
        let (covered, meant) = match is_by_network {
            true => {
                let is_unit = |one: &Device| is_care_device(one) || one.is_presumed_equipment();
                (protected(resolution, site), site.select(is_unit))
            }
            false => {
                (self.covered_devices(site), Selection::of(site, &self.policy.content).subjects)
            }
        };
        // No policy covers an exempt host.
        let is_coverable =
            |id: &&_| site.addresses(**id).iter().any(|ip| !site.exempt.contains(*ip));
        let coverage = RuleCoverage {
            confirmed_at: self.deployment.at,
            covered: covered.len() as u64,
            outside: meant.difference(&covered).filter(is_coverable).count() as u64,
            protected: is_by_network.then(|| covered.into_iter().filter(|_| !is_void).collect()),
        };
        let key = NeedAnswers::key(&self.policy.name, &site.id);
        (self.coverage.as_ref() != Some(&coverage))
            .then(|| Change::put(&key, vec![site.id.clone()], &coverage))
    }
}
