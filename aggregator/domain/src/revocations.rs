//! The access that has ended since a backup, so that a restore does not give it back.
//!
//! Each grant, such as a token or a person's role, is known by a keyed hash. The list therefore names nobody, and can lie in
//! clear beside encrypted backups. A restore only takes access away with it.

use std::collections::BTreeMap;
use std::time::Duration;

use sha2::{Digest, Sha256};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::documents::{Account, Invitation, Person, Typed, all};
use crate::state::command::{Action, Command, Signed};
use crate::state::intents::{Decision, Intent};
use crate::state::resources::credentials::Role;
use crate::state::resources::documents::{Batch, Change};
use crate::state::resources::segmentation::{DeviceGroup, GroupChange, GroupSettings};
use crate::state::sensing::enrolment::Token;
use crate::state::sensing::sensors::Sensor;
use crate::state::storage::record::{Record, record};
use crate::state::{State, Stored};

#[cfg(test)]
mod tests;

/// The magic and the version. The SHA-256 of the rest follows.
const START: &[u8] = b"WMRV\x01";

/// The author in the audit log.
const AUTHOR: &str = "restore";

/// The grants that a cluster has had, and whether each still holds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Revocations {
    cluster: [u8; 16],
    index: u64,
    at: Timestamp,
    holds: BTreeMap<u64, bool>,
}

record!(Revocations { cluster, index, at, holds });

/// A right of one person.
enum Right<'a> {
    SignIn,
    /// The sessions and personal tokens of one generation.
    Credentials(u64),
    Role(Role),
    /// `None` for all sites.
    Site(Option<&'a SiteId>),
}

struct Prints<'a>(&'a State);

impl Prints<'_> {
    fn of(&self, kind: &str, identity: &[u8]) -> u64 {
        self.0.lineage_hash(&[kind.as_bytes(), b"\0", identity].concat())
    }

    fn of_right(&self, person: &Typed<'_, Person>, right: Right<'_>) -> u64 {
        let right = match right {
            Right::SignIn => "sign-in".to_owned(),
            Right::Credentials(generation) => format!("generation {generation}"),
            Right::Role(role) => format!("role {role}"),
            Right::Site(site) => format!("site {}", site.map_or("", SiteId::as_str)),
        };
        self.of(&right, format!("{}/{}", person.row.tenant, person.row.key).as_bytes())
    }

    fn all(&self) -> Vec<(u64, bool)> {
        let state = self.0;
        let mut grants = Vec::new();
        grants.extend(
            state
                .credentials()
                .map(|one| (self.of("token", &one.grant.hash), one.revoked_at.is_none())),
        );
        grants.extend(
            Sensor::all(state).map(|one| (self.of("sensor", &one.id.0), one.revoked_at.is_none())),
        );
        grants.extend(
            Token::all(state).map(|one| (self.of("enrolment", &one.invite.key), !one.withdrawn)),
        );
        grants.extend(
            DeviceGroup::all(state).map(|one| (self.of("group", &one.settings.hash), true)),
        );
        for tenant in state.audited_tenants() {
            for one in all::<Person>(state, tenant).flatten() {
                let Person { roles, sites, generation, is_disabled, .. } = &one.value;
                grants.push((self.of_right(&one, Right::SignIn), !is_disabled));
                let rights = roles.iter().map(|role| Right::Role(*role));
                let rights =
                    rights.chain(sites.iter().flatten().map(|site| Right::Site(Some(site))));
                let rights = rights.chain(sites.is_none().then_some(Right::Site(None)));
                let rights = rights.chain([Right::Credentials(*generation)]);
                grants.extend(rights.map(|right| (self.of_right(&one, right), true)));
            }
            let accounts = all::<Account>(state, tenant).flatten();
            grants
                .extend(accounts.map(|one| {
                    (self.of("password", one.value.password.expose().as_bytes()), true)
                }));
            let links = all::<Invitation>(state, tenant).flatten();
            grants.extend(links.map(|one| (self.of("link", &one.value.hash), true)));
        }
        grants
    }
}

impl Revocations {
    /// The name of their file, which is the same for a cluster and all its backups.
    pub fn file_name(state: &State) -> String {
        format!("revocations-{:016x}", state.lineage_hash(b"revocations"))
    }

    /// Takes in a later state. A grant that the same cluster no longer has, has ended. Returns whether anything changed.
    pub fn follow(&mut self, state: &State) -> bool {
        let cluster = state.cluster().unwrap_or_default().0;
        let is_same = cluster == self.cluster;
        if is_same && state.applied() < self.index {
            return false;
        }
        let ended = self.holds.iter().filter(|(_, holds)| is_same || !**holds);
        let mut holds = BTreeMap::new();
        holds.extend(ended.map(|(print, _)| (*print, false)).chain(Prints(state).all()));
        let has_changed = !is_same || holds != self.holds;
        if has_changed {
            *self = Self { cluster, index: state.applied(), at: state.at(), holds };
        }
        has_changed
    }

    /// Joins several lists. The latest decides about a grant.
    pub fn joined(mut all: Vec<Self>) -> Self {
        all.sort_by_key(|one| (one.at, one.index));
        let join = |mut earlier: Self, later: Self| {
            earlier.holds.extend(later.holds);
            Self { holds: earlier.holds, ..later }
        };
        all.into_iter().reduce(join).unwrap_or_default()
    }

    /// The content of their file.
    pub fn encode(&self) -> Vec<u8> {
        let mut body = Vec::new();
        self.write(&mut body);
        [START, &Sha256::digest(&body)[..], &body].concat()
    }

    /// `None` if the file is damaged.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (sum, mut body) = bytes.strip_prefix(START)?.split_first_chunk::<32>()?;
        (Sha256::digest(body)[..] == sum[..]).then(|| Self::read(&mut body))?
    }

    /// Ends in a backup's state what has ended since, and returns one line for each change.
    pub fn carry_over(&self, state: &mut State) -> Vec<String> {
        let changes = self.changes(state).into_iter();
        let apply = |(line, action)| {
            state.apply(state.applied() + 1, &Command::new(state.times().log, action));
            line
        };
        changes.map(apply).collect()
    }

    fn has_ended(&self, print: u64) -> bool {
        self.holds.get(&print) == Some(&false)
    }

    fn changes(&self, state: &State) -> Vec<(String, Action)> {
        let (prints, mut changes) = (Prints(state), Vec::new());
        let has_ended = |kind: &str, identity: &[u8]| self.has_ended(prints.of(kind, identity));
        let mut decide = |tenant: &TenantId, line: String, intent: Intent| {
            let (by, reason) = (AUTHOR.to_owned(), "It had ended after the backup.".to_owned());
            changes.push((
                line,
                Action::Decide(Decision { tenant: tenant.clone(), by, reason, intent }),
            ));
        };
        for one in state
            .credentials()
            .filter(|one| one.holds(state.at()) && has_ended("token", &one.grant.hash))
        {
            decide(
                &one.tenant,
                format!("the token '{}' stays revoked", one.grant.name),
                Intent::Rescind(one.grant.id()),
            );
        }
        for one in Token::all(state)
            .filter(|one| !one.withdrawn && has_ended("enrolment", &one.invite.key))
        {
            decide(
                &one.tenant,
                format!("the enrolment token {} stays revoked", one.number),
                Intent::Withdraw(one.number),
            );
        }
        for one in DeviceGroup::all(state).filter(|one| has_ended("group", &one.settings.hash)) {
            let ended = GroupSettings {
                until: state.at().plus(Duration::from_millis(1)),
                ..one.settings.clone()
            };
            let line = format!("the device group '{}' needs a new token", ended.name);
            decide(&one.tenant, line, Intent::ChangeGroup(GroupChange::Renew(ended)));
        }
        for tenant in state.audited_tenants() {
            let mut write = |line: String, change: Change| {
                decide(tenant, line, Intent::WriteDocuments(Batch::new(None, vec![change])));
            };
            for one in all::<Person>(state, tenant).flatten() {
                if let Some(person) = self.narrowed(&prints, &one) {
                    let what = if person.is_disabled {
                        "stays disabled"
                    } else {
                        "loses the access that had ended"
                    };
                    let change = Change::put(&one.row.key, one.row.content.sites.clone(), &person);
                    write(format!("'{}' {what}", one.row.key), change);
                }
            }
            for Typed { row, value } in all::<Account>(state, tenant).flatten() {
                if has_ended("password", value.password.expose().as_bytes()) {
                    let line = format!(
                        "'{}' had another password, and needs 'wardmesh people reset'",
                        row.key
                    );
                    write(line, Change::delete::<Account>(&row.key));
                }
            }
            for Typed { row, value } in all::<Invitation>(state, tenant).flatten() {
                if has_ended("link", &value.hash) {
                    write(
                        format!("the link for '{}' stays invalid", row.key),
                        Change::delete::<Invitation>(&row.key),
                    );
                }
            }
        }
        for one in Sensor::all(state)
            .filter(|one| one.revoked_at.is_none() && has_ended("sensor", &one.id.0))
        {
            let (tenant, by, action) =
                (one.tenant.clone(), AUTHOR.to_owned(), Action::Revoke(one.id));
            let signed = Signed { tenant, by, from: String::new(), action };
            changes.push((
                format!("the sensor '{}' stays revoked", one.name),
                Action::Signed(Box::new(signed)),
            ));
        }
        changes
    }

    /// A person without the rights that have ended; `None` if none has.
    fn narrowed(&self, prints: &Prints<'_>, stored: &Typed<'_, Person>) -> Option<Person> {
        let now = |right| self.holds.get(&prints.of_right(stored, right)).copied();
        let mut person = stored.value.clone();
        person.is_disabled |= now(Right::SignIn) == Some(false);
        if now(Right::Role(Role::Admin)) != Some(true)
            && person.roles.iter().any(|role| now(Right::Role(*role)) == Some(false))
        {
            // An administrator has had every other role's rights.
            let may_have = |role: &Role| {
                stored.value.roles.iter().any(|own| [*role, Role::Admin].contains(own))
            };
            let roles = Role::ALL.iter().copied().filter(may_have);
            person.roles = roles.filter(|role| now(Right::Role(*role)) == Some(true)).collect();
            person.roles.extend(person.roles.is_empty().then_some(Role::Viewer));
        }
        if now(Right::Site(None)) != Some(true) {
            let is_limited = now(Right::Site(None)) == Some(false);
            match &stored.value.sites {
                Some(sites) => {
                    let kept =
                        sites.iter().filter(|site| now(Right::Site(Some(site))) != Some(false));
                    person.sites = Some(kept.cloned().collect());
                }
                None if is_limited => {
                    let sites = prints.0.sites(&stored.row.tenant).map(|site| &site.id);
                    let kept = sites.filter(|site| now(Right::Site(Some(site))) == Some(true));
                    person.sites = Some(kept.cloned().collect());
                }
                None => {}
            }
        }
        let has_ended =
            person != stored.value || now(Right::Credentials(person.generation)) == Some(false);
        person.generation += 1;
        has_ended.then_some(person)
    }
}
