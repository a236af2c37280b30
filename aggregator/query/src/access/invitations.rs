//! Links that set a person's password, authenticator and recovery codes once.
//!
//! Opening a link changes nothing, because mail scanners open links too. Each visit gets a new seed, which the form carries encrypted.

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::Invitation;
use wardmesh_domain::documents::Person;
use wardmesh_domain::documents::PersonEvent;
use wardmesh_domain::documents::Secret;
use wardmesh_domain::documents::UsedCodes;
use wardmesh_domain::documents::{self, Kind};
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::resources::documents::ABSENT;
use wardmesh_domain::state::resources::documents::Change;

use crate::access::second_factor::Spent;
use data_encoding::BASE32_NOPAD;
use std::net::IpAddr;
use std::time::Duration;

use super::accounts::{owner, random, signed_in};
use super::people::{describe, entry, read_address, read_name};
use crate::access::principal::Principal;
use crate::access::rights::{Rights, Shown};
use crate::access::second_factor::{self, RECOVERY_CODES, SEED_BYTES};
use crate::access::{hash, origins, random_secret};
use crate::{Error, ErrorKind, QueryApi};

pub const PAGE: &str = "/console/sign-in/invitation";

/// An invitation lasts over a weekend.
pub const LIFETIME: Duration = Duration::from_hours(72);

/// A new link.
pub struct Link {
    pub path: String,
    pub until: Timestamp,
    /// The log index of its creation.
    pub index: u64,
    /// One sentence for each further effect.
    pub notes: Vec<String>,
}

/// An invitation that can be accepted.
pub struct Open {
    tenant: TenantId,
    key: String,
    revision: u64,
    invitation: Invitation,
    /// With its revision; `None` for the first administrator.
    pub person: Option<(Person, u64)>,
}

/// A TOTP seed that is not stored yet.
pub struct Seed {
    pub base32: String,
    pub sealed: String,
}

/// The fields of the form.
pub struct Enrolment<'a> {
    /// Only the first administrator enters a name and an address.
    pub name: &'a str,
    pub address: &'a str,
    pub password: &'a str,
    pub code: &'a str,
    pub sealed_seed: &'a str,
    pub from: Option<IpAddr>,
}

impl Open {
    fn seed_owner(&self) -> String {
        format!("invitation {:?}", self.invitation.hash)
    }
}

fn invalid_link() -> Error {
    Error::new(
        ErrorKind::Unauthorized,
        "This link was used, has expired or was replaced, or its issuer has lost access.",
    )
    .hint("Ask an administrator for a new one.")
}

fn unsealable() -> Error {
    Error::new(ErrorKind::Internal, "The seed could not be encrypted.")
}

impl QueryApi {
    /// Commits a link for the person with the ID `key`, with further changes and an audit entry. It replaces an earlier link.
    pub async fn issue_link(
        &self,
        maker: &Principal,
        key: &str,
        lifetime: Duration,
        mut changes: Vec<Change>,
        detail: String,
    ) -> Result<Link, Error> {
        self.account_key()?;
        let token = format!("wmi_{}", random_secret()?);
        let until = self.now().plus(lifetime);
        let invitation = Invitation { hash: hash(&token), issuer: maker.name.clone() };
        let origin = origins::by_caller(&self.backend.state(), maker);
        changes.push(Change::put(key, Vec::new(), &invitation).expiring(until));
        changes
            .push(Change::put(&origins::link_id(&invitation), Vec::new(), &origin).expiring(until));
        let index = self.write_access(maker, changes, entry(key, detail)).await?;
        Ok(Link { path: format!("{PAGE}?token={token}"), until, index, notes: Vec::new() })
    }

    /// The change that ends a person's link, if there is one.
    pub(crate) fn withdraw_link(&self, caller: &Principal, id: &str) -> Option<Change> {
        self.view_of(caller)
            .access_record::<Invitation>(id)
            .map(|_| Change::delete::<Invitation>(id))
    }

    pub async fn open_invitation(&self, token: &str) -> Result<Open, Error> {
        self.catch_up_anonymously().await?;
        let (state, wanted) = (self.backend.state(), hash(token.trim()));
        let all =
            state.audited_tenants().flat_map(|tenant| documents::all::<Invitation>(&state, tenant));
        let stored = all.flatten().find(|one| one.value.hash == wanted).ok_or_else(invalid_link)?;
        let (tenant, key) = (stored.row.tenant.clone(), stored.row.key.clone());
        let person = documents::find::<Person>(&state, &tenant, &key).ok().flatten();
        let is_open = person.is_some() || state.documents(&tenant, Person::NAME).next().is_none();
        let link = Shown::Link { tenant: &tenant, person: &key, invitation: &stored.value };
        if !is_open || Rights::of(&state, link, state.at()).is_none() {
            return Err(invalid_link());
        }
        let person = person.map(|one| (one.value, one.row.revision));
        Ok(Open { tenant, key, revision: stored.row.revision, invitation: stored.value, person })
    }

    /// The seed of a form that was sent back, or else a new one.
    pub fn seed_for(&self, open: &Open, sealed: &str) -> Result<Seed, Error> {
        let key = self.account_key()?;
        let seed = match key.open(&open.seed_owner(), sealed) {
            Some(seed) => seed,
            None => random::<SEED_BYTES>()?.to_vec(),
        };
        let sealed = key.seal(&open.seed_owner(), &seed).ok_or_else(unsealable)?;
        Ok(Seed { base32: BASE32_NOPAD.encode(&seed), sealed })
    }

    /// Stores the account and uses the link up. Returns the user and the recovery codes.
    pub async fn accept(
        &self,
        open: &Open,
        form: Enrolment<'_>,
    ) -> Result<(Principal, Vec<String>), Error> {
        let (key, _place) = (self.account_key()?, self.waiting_place(form.from)?);
        let (mut person, revision) = match &open.person {
            Some(known) => known.clone(),
            None => {
                let mut first = Person::default();
                (first.name, first.address) = (read_name(form.name)?, read_address(form.address)?);
                first.roles = vec![Role::Admin];
                (first, ABSENT)
            }
        };
        let seed = key.open(&open.seed_owner(), form.sealed_seed).unwrap_or_default();
        let times = self.backend.state().times();
        let step = second_factor::step_of(&seed, form.code, self.now()).ok_or_else(|| {
            Error::field("/code", "The code is wrong")
                .hint("Enter the six digits that your app shows now, and check its clock.")
        })?;
        let password = self.hash_password("/password", form.password.to_owned(), &person).await?;

        let id = person.address.clone();
        let seed =
            key.seal(&owner(&open.tenant, &id), &seed).map(Secret::new).ok_or_else(unsealable)?;
        let codes =
            (0..RECOVERY_CODES).map(|_| random().map(|bytes| second_factor::recovery_code(&bytes)));
        let codes = codes.collect::<Result<Vec<_>, _>>()?;
        // People who renew their own account stay on record with its first issuer.
        let system = Principal::system(open.tenant.clone());
        let earlier =
            self.view_of(&system).access_record::<Account>(&id).map(|stored| stored.value.issuer);
        let event = if earlier.is_some() { PersonEvent::Renewed } else { PersonEvent::Enrolled };
        let issuer = earlier.unwrap_or_else(|| open.invitation.issuer.clone());
        let mut account = Account::new(key.fingerprint(), password, seed, issuer);
        account.step = step;
        let mut used = UsedCodes::through(0);
        used.add(step);
        self.note_code(Spent::Current, times);
        account.recovery_codes =
            codes.iter().map(|code| second_factor::recovery_hash(key, code)).collect();
        person.generation += 1;

        let mut changes = vec![
            Change::delete::<Invitation>(&open.key).expecting(open.revision),
            Change::put(&id, Vec::new(), &account),
            Change::put(&id, Vec::new(), &used),
            self.put_person(&open.tenant, &id, &person, revision),
        ];
        if event == PersonEvent::Enrolled {
            let state = self.backend.state();
            let makers = origins::of_link(&state, &open.tenant, &open.invitation).makers;
            changes.push(origins::add_to_account(&state, &open.tenant, &id, makers));
        }
        let user = signed_in(open.tenant.clone(), &id, &person, &account, form.from);
        let entry = entry(&id, format!("{}: {}", event.text(), describe(&person)));
        self.write_access(&user, changes, entry).await?;
        Ok((user, codes))
    }
}
