//! The numbered, immutable revisions of a policy. A version 1 policy reads as its revision 1.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::definition::Definition;
use crate::state::State;
use crate::state::actor::Actor;
use crate::state::inventory::devices::Device;
use crate::state::resources::v1::policies::{NAME_LENGTH_MAX, POLICIES_MAX, PolicySet};
use crate::state::storage::record::{Record, record};
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::clipped;

/// Revisions kept of one policy, beside older ones that a site has approved or deployed.
const REVISIONS_KEPT: u64 = 32;

/// The stored size of one revision: about 50,000 devices or bound addresses.
const REVISION_BYTES_MAX: usize = 1024 * 1024;

/// The subject of a virtual patch or a block. An ordinary policy has none and selects its devices.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    pub advisory: Option<String>,
    pub finding: Option<FindingId>,
    pub expires: Option<Timestamp>,
    pub devices: BTreeMap<SiteId, Vec<DeviceId>>,
    /// Attacks that the rules do not stop.
    pub not_covered: Vec<String>,
}

record!(Target { advisory, finding, expires, devices, not_covered });

wardmesh_common::closed_set! {
    pub enum PolicyKind { Policy = "policy", Patch = "patch", Block = "block" }
}

impl Target {
    pub const fn is_policy(&self) -> bool {
        self.advisory.is_none() && self.finding.is_none()
    }

    pub const fn kind(&self) -> PolicyKind {
        match (&self.advisory, self.finding) {
            (Some(_), _) => PolicyKind::Patch,
            (None, Some(_)) => PolicyKind::Block,
            (None, None) => PolicyKind::Policy,
        }
    }

    pub fn is_expired(&self, now: Timestamp) -> bool {
        self.expires.is_some_and(|end| end <= now)
    }
}

/// The content of a revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft {
    pub definition: Definition,
    pub target: Target,
    /// Such as `learned` or `rollback to 3`.
    pub origin: String,
    pub warnings: Vec<String>,
}

record!(Draft { definition, target, origin, warnings });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    pub tenant: TenantId,
    pub name: String,
    pub number: u64,
    pub content: Draft,
    pub by: String,
    pub at: Timestamp,
}

record!(Revision { tenant, name, number, content, by, at });

impl Entity for Revision {
    type Key = (TenantId, String, u64);
    const KIND: u8 = 140;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.name.clone(), self.number)
    }
}

impl Removable for Revision {}

impl From<&PolicySet> for Revision {
    fn from(PolicySet { tenant, policy, by, at }: &PolicySet) -> Self {
        let content = Draft {
            definition: policy.into(),
            origin: "MUD import at apply version 1".to_owned(),
            ..Draft::default()
        };
        Self {
            tenant: tenant.clone(),
            name: policy.name.clone(),
            number: 1,
            content,
            by: by.clone(),
            at: *at,
        }
    }
}

impl State {
    /// A policy that is still stored in the format of apply version 1.
    pub fn v1_policy(&self, tenant: &TenantId, name: &str) -> Option<&PolicySet> {
        self.tables
            .policies
            .get(&(tenant.clone(), name.to_owned()))
            .filter(|set| !set.policy.allowed.is_empty())
    }

    /// The kept revisions of a policy, oldest first.
    pub fn policy_revisions(&self, tenant: &TenantId, name: &str) -> Vec<Arc<Revision>> {
        if let Some(set) = self.v1_policy(tenant, name) {
            return vec![Arc::new(set.into())];
        }
        let key = |number| Included((tenant.clone(), name.to_owned(), number));
        self.tables.policy_revisions.shared((key(0), key(u64::MAX))).collect()
    }

    /// The latest revision of each of a tenant's policies, by name.
    pub fn latest_policies(&self, tenant: &TenantId) -> Vec<Arc<Revision>> {
        let mut all: Vec<_> =
            self.policies(tenant).map(|set| Arc::new(Revision::from(set))).collect();
        all.extend(self.latest_revisions(tenant));
        all.sort_by(|one, other| one.name.cmp(&other.name));
        all
    }

    fn latest_revisions(&self, tenant: &TenantId) -> impl Iterator<Item = Arc<Revision>> {
        let rows = self
            .tables
            .policy_revisions
            .shared((Included((tenant.clone(), String::new(), 0)), Unbounded));
        let mut rows = rows.take_while(move |row| row.tenant == *tenant).peekable();
        std::iter::from_fn(move || {
            let mut latest = rows.next()?;
            while let Some(next) = rows.next_if(|next| next.name == latest.name) {
                latest = next;
            }
            Some(latest)
        })
    }

    /// Whether the leader's monitor checks a device. It then applies the device's version 1 policies too.
    pub(in crate::state) fn is_monitored(&self, device: &Device) -> bool {
        self.latest_revisions(&device.tenant).any(|row| {
            !row.content.definition.draft && row.content.definition.selects_exactly(device)
        })
    }

    /// Policies of all tenants.
    pub(in crate::state) fn policy_count(&self) -> usize {
        let names: BTreeSet<_> =
            self.tables.policy_revisions.keys().map(|(tenant, name, _)| (tenant, name)).collect();
        names.len() + self.tables.policies.len()
    }

    /// Stores the next revision and returns its number. Unchanged content keeps its number, and so its approvals.
    pub(super) fn save_revision(
        &mut self,
        actor: &Actor<'_>,
        name: &str,
        content: &Draft,
    ) -> Result<u64, String> {
        check(name, content)?;
        let known = self.policy_revisions(actor.tenant, name);
        match known.last().map(|latest| (latest, &latest.content)) {
            None if self.policy_count() >= POLICIES_MAX => {
                return Err(format!(
                    "cannot create policy '{name}': the limit of {POLICIES_MAX} is reached"
                ));
            }
            Some((_, old)) if old.target.kind() != content.target.kind() => {
                return Err(format!("the name '{name}' belongs to a {}", old.target.kind()));
            }
            Some((latest, old))
                if old.definition == content.definition && old.target == content.target =>
            {
                if old.origin == content.origin
                    && let Some(row) = self.tables.policy_revisions.get_mut(&latest.key())
                {
                    row.content.warnings.clone_from(&content.warnings);
                }
                return Ok(latest.number);
            }
            Some((latest, _)) if self.v1_policy(actor.tenant, name).is_some() => {
                self.tables.policies.remove([(actor.tenant.clone(), name.to_owned())]);
                self.tables.policy_revisions.insert(Revision::clone(latest));
            }
            _ => {}
        }
        let number = known.last().map_or(1, |latest| latest.number + 1);
        let rollouts = self.rollouts(actor.tenant, name);
        let unused = known.iter().filter(|old| {
            old.number + REVISIONS_KEPT <= number
                && !rollouts.iter().any(|site| site.uses(old.number))
        });
        self.tables.policy_revisions.remove(unused.map(|old| old.key()));
        self.tables.policy_revisions.insert(Revision {
            tenant: actor.tenant.clone(),
            name: name.to_owned(),
            number,
            content: content.clone(),
            by: clipped(actor.by).to_owned(),
            at: self.core.at,
        });
        Ok(number)
    }

    pub(super) fn remove_policy(&mut self, tenant: &TenantId, name: &str) -> Result<(), String> {
        let (revisions, rollouts) =
            (self.policy_revisions(tenant, name), self.rollouts(tenant, name));
        if revisions.is_empty() {
            return Err(format!("policy '{name}' not found"));
        }
        if let Some(rollout) = rollouts.iter().find(|rollout| rollout.deployment.is_some()) {
            return Err(format!(
                "'{name}' is deployed at {}: unload its rules, then run 'wardmesh policies withdraw'",
                rollout.site
            ));
        }
        self.tables.policies.remove([(tenant.clone(), name.to_owned())]);
        self.tables.policy_revisions.remove(revisions.iter().map(|row| row.key()));
        self.tables.rollouts.remove(rollouts.iter().map(|row| row.key()));
        self.recheck_devices();
        Ok(())
    }
}

fn check(name: &str, content: &Draft) -> Result<(), String> {
    if !(1..=NAME_LENGTH_MAX).contains(&name.len()) {
        return Err(format!("a policy name must have 1 to {NAME_LENGTH_MAX} bytes"));
    }
    let mut bytes = Vec::new();
    content.write(&mut bytes);
    if bytes.len() > REVISION_BYTES_MAX {
        return Err(format!(
            "policy '{name}' takes {} bytes and the limit is {REVISION_BYTES_MAX}",
            bytes.len()
        ));
    }
    content.definition.check()
}
