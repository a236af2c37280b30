//! Device groups, which firewalls and NAC servers fetch with a token of their own. Since apply version 3.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, variants};
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::clipped;

pub const GROUPS_MAX: usize = 256;

/// Members of one group: as many entries as a FortiGate list holds.
pub const MEMBERS_MAX: usize = 131_072;

/// Members of all groups, at about 40 bytes each.
const ALL_MEMBERS_MAX: usize = 2_000_000;

/// A replaced token stays valid for this long, so that no fetch fails while it is changed on the firewalls.
const OVERLAP: Duration = Duration::from_hours(7 * 24);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupSettings {
    pub name: String,
    /// `None` for all sites.
    pub site: Option<SiteId>,
    /// The policy whose approved devices are the members.
    pub policy: Option<String>,
    /// Without a policy: the query string of a device filter.
    pub filter: String,
    /// SHA-256 of the token.
    pub hash: [u8; 32],
    pub until: Timestamp,
}

record!(GroupSettings { name, site, policy, filter, hash, until });

/// A device that matches a filter, or did so lately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    pub joins_at: Timestamp,
    /// It still matched at or after `joins_at`.
    pub has_joined: bool,
    pub leaves_at: Option<Timestamp>,
    pub is_medical: bool,
}

record!(Member { joins_at, has_joined, leaves_at, is_medical });

impl Member {
    pub fn is_listed(&self, now: Timestamp) -> bool {
        self.has_joined && self.leaves_at.is_none_or(|end| now < end)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceGroup {
    pub tenant: TenantId,
    pub settings: GroupSettings,
    /// The hash of the replaced token, and its end.
    pub(in crate::state) former: Option<([u8; 32], Timestamp)>,
    pub members: BTreeMap<DeviceId, Member>,
    pub by: String,
    pub at: Timestamp,
    /// The time and the client's address of the latest fetch.
    pub fetched: Option<(Timestamp, String)>,
}

record!(DeviceGroup { tenant, settings, former, members, by, at, fetched });

impl Entity for DeviceGroup {
    type Key = (TenantId, String);
    const KIND: u8 = 143;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.settings.name.clone())
    }
}

impl Removable for DeviceGroup {}

impl DeviceGroup {
    pub fn accepts(&self, hash: &[u8; 32], now: Timestamp) -> bool {
        let tokens = [(self.settings.hash, self.settings.until)].into_iter().chain(self.former);
        tokens.into_iter().any(|(own, until)| own == *hash && now < until)
    }
}

/// A person's change to a group. Its settings say where it applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupChange {
    Create(GroupSettings),
    /// Stores a later expiry, or another token.
    Renew(GroupSettings),
    Remove(GroupSettings),
}

variants!(GroupChange { 0 => Create, 1 => Renew, 2 => Remove });

impl GroupChange {
    const fn parts(&self) -> (&'static str, &GroupSettings) {
        match self {
            Self::Create(settings) => ("created", settings),
            Self::Renew(settings) => ("renewed", settings),
            Self::Remove(settings) => ("removed", settings),
        }
    }
}

/// The result of evaluating a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupUpdate {
    pub name: String,
    /// `None` removes a member.
    pub members: Vec<(DeviceId, Option<Member>)>,
    /// The address of the client that fetched the group with its token.
    pub fetched_by: Option<String>,
}

record!(GroupUpdate { name, members, fetched_by });

pub(in crate::state) const CHANGE_GROUP: Handler<GroupChange> = Handler {
    apply: State::change_group,
    audit: Some(|change| {
        let (verb, GroupSettings { name, policy, filter, until, .. }) = change.parts();
        let source = policy
            .as_ref()
            .map_or_else(|| format!("filter {filter}"), |policy| format!("policy {policy}"));
        (
            "policy",
            format!("device group {name}"),
            format!("{verb}: {source}, token valid until {}", until.to_rfc3339_millis()),
        )
    }),
    scope: |change| {
        change.parts().1.site.clone().map_or(Scope::Tenant, |site| Scope::Sites(vec![site]))
    },
};

pub(in crate::state) const UPDATE_GROUP: Handler<GroupUpdate> =
    Handler { apply: State::update_group, audit: None, scope: |_| Scope::Tenant };

impl State {
    pub(crate) fn device_group(&self, tenant: &TenantId, name: &str) -> Option<&DeviceGroup> {
        self.tables.device_groups.get(&(tenant.clone(), name.to_owned()))
    }

    fn change_group(&mut self, call: &mut Call<'_>, change: &GroupChange) -> Receipt {
        let (tenant, settings, now) =
            (call.actor.tenant.clone(), change.parts().1.clone(), self.core.at);
        let (key, name) = ((tenant.clone(), settings.name.clone()), &settings.name);
        let known =
            self.device_group(&tenant, name).map(|group| group.settings.site == settings.site);
        match (change, known) {
            (GroupChange::Create(_), Some(_)) => {
                return Receipt::Refused(format!("device group '{name}' already exists"));
            }
            (GroupChange::Create(_), None) if self.tables.device_groups.len() >= GROUPS_MAX => {
                return Receipt::Refused(format!(
                    "cannot create device group '{name}': the limit of {GROUPS_MAX} is reached"
                ));
            }
            (GroupChange::Create(_), None) => {
                let (by, members) = (clipped(call.actor.by).to_owned(), BTreeMap::new());
                self.tables.device_groups.insert(DeviceGroup {
                    tenant,
                    settings,
                    former: None,
                    members,
                    by,
                    at: now,
                    fetched: None,
                });
            }
            (_, None | Some(false)) => return Receipt::NotFound,
            (GroupChange::Remove(_), _) => _ = self.tables.device_groups.remove([key]),
            (GroupChange::Renew(_), _) => {
                let Some(group) = self.tables.device_groups.get_mut(&key) else {
                    return Receipt::NotFound;
                };
                if group.settings.hash != settings.hash {
                    group.former =
                        Some((group.settings.hash, group.settings.until.min(now.plus(OVERLAP))));
                }
                (group.settings.hash, group.settings.until) = (settings.hash, settings.until);
            }
        }
        Receipt::Accepted
    }

    fn update_group(&mut self, call: &mut Call<'_>, update: &GroupUpdate) -> Receipt {
        let (key, now) = ((call.actor.tenant.clone(), update.name.clone()), self.core.at);
        let Some(group) = self.tables.device_groups.get(&key) else { return Receipt::NotFound };
        let added = update
            .members
            .iter()
            .filter(|(id, new)| new.is_some() && !group.members.contains_key(id))
            .count();
        let all: usize =
            self.tables.device_groups.in_row_order().map(|one| one.members.len()).sum();
        if added > 0 && (group.members.len() + added > MEMBERS_MAX || all + added > ALL_MEMBERS_MAX)
        {
            return Receipt::Refused(format!(
                "a group holds at most {MEMBERS_MAX} devices, and all groups {ALL_MEMBERS_MAX}: narrow the filter"
            ));
        }
        let Some(group) = self.tables.device_groups.get_mut(&key) else { return Receipt::NotFound };
        for (id, member) in &update.members {
            match member {
                Some(member) => group.members.insert(*id, *member),
                None => group.members.remove(id),
            };
        }
        if let Some(address) = &update.fetched_by {
            group.fetched = Some((now, clipped(address).to_owned()));
        }
        Receipt::Accepted
    }
}
