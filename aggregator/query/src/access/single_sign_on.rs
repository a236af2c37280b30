//! Admits the accounts of an identity provider as people, and ends their sign-ins at its request.

use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{
    Holder, LastSignIn, PROVIDER_PREFIX, Person, PersonalCredential, ProviderAccount, RefusedLogout,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_model::system::faults::Fault;

use crate::access::identity::{Labels, account_key, first_id};
use crate::access::known::Notice;
use crate::access::oidc::{Logout, Profile};
use crate::access::people::{describe, entry, read_address, read_name};
use crate::access::principal::{Principal, token_id};
use crate::access::rights::{self, Rights, Shown};
use crate::access::stored;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

mod second_factor;

const LATEST: &str = "latest";

/// The time for which a refused logout token or sign-in is reported.
const REPORTED_FOR: Duration = Duration::from_hours(7 * 24);

fn disabled() -> Error {
    Error::new(ErrorKind::Unauthorized, "An administrator has disabled this account in Wardmesh.")
        .hint("A disabled person's name and address are refused too.")
}

/// A sign-in from before accounts were bound.
struct Unbound {
    key: String,
    id: String,
    person: Person,
}

impl QueryApi {
    async fn bind(
        &self,
        author: &Principal,
        key: &str,
        account: ProviderAccount,
        how: &str,
    ) -> Result<(), Error> {
        let id = &account.person;
        let changes =
            [key, id].map(|key| Change::put(key, Vec::new(), &account).expecting(ABSENT)).into();
        let entry = entry(id, format!("bound to the provider's account {key:.16} {how}"));
        self.write_access(author, changes, entry).await.map(drop)
    }

    /// Binds the people of 0.4.0 whose sessions or tokens still hold their subject. Of two with one subject, a disabled one wins.
    pub(crate) async fn bind_stored_subjects(&self) -> Result<(), Error> {
        let system = Principal::system(TenantId::default_tenant());
        let tenant = &system.tenant;
        let found: Vec<_> = {
            let state = self.backend.state();
            let sessions = state.sessions().map(|one| (one.id(), &one.name));
            let tokens = state.credentials().map(|one| (token_id(&one.grant), &one.grant.name));
            let unbound = |(credential, id): (String, &String)| {
                let sign_in = stored::<PersonalCredential>(&state, tenant, &credential)?;
                let key = account_key(&sign_in.issuer, &sign_in.subject);
                let person = stored::<Person>(&state, tenant, id)?;
                (!sign_in.subject.is_empty()).then(|| Unbound { key, id: id.clone(), person })
            };
            sessions.chain(tokens).filter_map(unbound).collect()
        };
        let (disabled, enabled): (Vec<_>, Vec<_>) =
            found.into_iter().partition(|one| one.person.is_disabled);
        for Unbound { key, id, person } in disabled.into_iter().chain(enabled) {
            let owner = |key: &str| stored::<ProviderAccount>(&self.backend.state(), tenant, key);
            if owner(&id).is_some() {
                continue;
            }
            let is_namesake =
                Labels::new(&id, &person.address).are_disabled(&self.backend.state(), tenant);
            if let Some(first) = owner(&key) {
                self.join_alias(&system, &id, &first.person).await?;
            } else if person.is_disabled || !is_namesake {
                let account = ProviderAccount::new(&id, &person.address);
                self.bind(&system, &key, account, "by a stored subject").await?;
            }
        }
        Ok(())
    }

    /// Whether an ID came from a token without a name, and the account now shows that of an unbound person.
    fn is_stand_in(&self, id: &str, user: &Principal, profile: &Profile) -> bool {
        let state = self.backend.state();
        id.strip_prefix(PROVIDER_PREFIX) == Some(&profile.subject)
            && stored::<Person>(&state, &user.tenant, id).is_some_and(|own| !own.is_disabled)
            && stored::<Person>(&state, &user.tenant, &user.name).is_some()
            && stored::<ProviderAccount>(&state, &user.tenant, &user.name).is_none()
    }

    /// Whether the list of people lacks an account that uses only access tokens, or has other rights for it.
    fn is_unlisted(&self, user: &Principal) -> bool {
        let view = self.view_of(user);
        let Some(person) = view.person(&user.name) else { return !user.roles.is_empty() };
        let has_signed_in =
            person.generation > 0 || view.access_record::<LastSignIn>(&user.name).is_some();
        !has_signed_in && (person.roles != user.roles || person.sites != user.sites)
    }

    /// The ID of a provider's account, which is bound at its first use. Refuses the disabled.
    async fn identify(&self, user: &Principal, profile: &Profile) -> Result<String, Error> {
        let tenant = &user.tenant;
        let key = account_key(&user.proof.issuer, &profile.subject);
        let address = read_address(&profile.address).unwrap_or_default();
        let bound =
            || stored::<ProviderAccount>(&self.backend.state(), tenant, &key).map(|one| one.person);
        // Some access tokens have no subject.
        let has_account = !profile.subject.is_empty() && self.has_people();
        let can_bind = has_account && bound().is_none() && self.backend.status().leader.is_some();
        if can_bind {
            self.catch_up_anonymously().await?;
            tolerate(self.bind_stored_subjects().await)?;
        }
        if let Some(alias) = bound().filter(|id| self.is_stand_in(id, user, profile)) {
            self.join_alias(&Principal::system(tenant.clone()), &alias, &user.name).await?;
        }
        let known = bound();
        let id = match &known {
            Some(id) => id.clone(),
            None if has_account => first_id(&self.backend.state(), tenant, &user.name, &key),
            None => user.name.clone(),
        };
        let person = stored::<Person>(&self.backend.state(), tenant, &id);
        let is_disabled = rights::of_person(&self.backend.state(), tenant, &id).is_none();
        // An enabled person keeps the address under which an administrator has seen them.
        let is_familiar = known.is_some()
            && person
                .as_ref()
                .is_some_and(|person| address.is_empty() || person.address == address);
        let is_namesake = !is_familiar
            && Labels::new(&user.name, &address).are_disabled(&self.backend.state(), tenant);
        let is_wanted = is_disabled || !is_namesake && (person.is_some() || !user.roles.is_empty());
        if can_bind && known.is_none() && is_wanted {
            let how = if person.is_some() { "by the exact name" } else { "at its first use" };
            let author = Principal { name: id.clone(), ..user.clone() };
            let result = self.bind(&author, &key, ProviderAccount::new(&id, &address), how).await;
            if result.as_ref().is_err_and(|error| error.kind == ErrorKind::Stale) {
                self.catch_up_anonymously().await?;
                if bound().as_ref() != Some(&id) {
                    return result.map(|()| id);
                }
            }
            tolerate(result)?;
        }
        if is_disabled || is_namesake { Err(disabled()) } else { Ok(id) }
    }

    /// The user of a provider's access token. A joined account has at most its local person's rights.
    pub async fn admit_bearer(
        &self,
        mut user: Principal,
        profile: &Profile,
    ) -> Result<Principal, Error> {
        user.name = self.identify(&user, profile).await?;
        if user.name.starts_with(PROVIDER_PREFIX) {
            let is_due = self.has_people()
                && self.is_unlisted(&user)
                && self.backend.status().leader.is_some();
            if is_due && self.known.is_due(Notice::Listed(user.name.clone())) {
                tolerate(self.store_from_provider(&user, profile, false).await.map(drop))?;
            }
            return Ok(user);
        }
        let own = Rights { roles: std::mem::take(&mut user.roles), sites: user.sites.clone() };
        let limit = rights::of_person(&self.backend.state(), &user.tenant, &user.name);
        Ok(match limit.and_then(|limit| own.within(&limit)) {
            Some(rights) => rights.given_to(user),
            None => user,
        })
    }

    /// Stores the provider's statements about a person. At a sign-in, other rights end the earlier sessions and tokens.
    async fn store_from_provider(
        &self,
        user: &Principal,
        profile: &Profile,
        is_sign_in: bool,
    ) -> Result<Person, Error> {
        let stored = self
            .view_of(user)
            .access_record::<Person>(&user.name)
            .map(|one| (one.value, one.row.revision));
        let (known, revision) = stored.unwrap_or((Person::default(), ABSENT));
        let mut person = known.clone();
        if let Some(name) = user.name.strip_prefix(PROVIDER_PREFIX) {
            let has_other_rights = person.roles != user.roles || person.sites != user.sites;
            person.generation += u64::from(is_sign_in && has_other_rights);
            person.roles.clone_from(&user.roles);
            person.sites.clone_from(&user.sites);
            person.address = read_address(&profile.address).unwrap_or(person.address);
            person.name = read_name(&profile.name).unwrap_or(person.name);
            if person.name.is_empty() {
                name.clone_into(&mut person.name);
            }
        } else if user.roles.is_empty() {
            person.generation += 1;
        }
        if person != known {
            let change = self.put_person(&user.tenant, &user.name, &person, revision);
            let entry = entry(&user.name, format!("from single sign-on: {}", describe(&person)));
            self.write_access(user, vec![change], entry).await?;
        }
        Ok(person)
    }

    /// Adds or updates the person of a single sign-on, and returns the user as that person.
    pub async fn admit_from_provider(
        &self,
        mut user: Principal,
        profile: Profile,
    ) -> Result<Principal, Error> {
        self.catch_up_anonymously().await?;
        user.name = self.identify(&user, &profile).await?;
        if user.roles.is_empty() && self.view_of(&user).person(&user.name).is_none() {
            return Ok(user);
        }
        let person = self.store_from_provider(&user, &profile, true).await?;
        if !user.roles.is_empty() {
            user.roles = person.roles;
            user.sites = person.sites;
        }
        let sign_in = PersonalCredential {
            generation: person.generation,
            has_second_factor: profile.has_second_factor,
            issuer: user.proof.issuer.clone(),
            subject: profile.subject,
            provider_session: profile.session,
        };
        user.proof.person = Some(sign_in);
        Ok(user)
    }

    /// Ends the sessions and personal tokens that an identity provider has signed out.
    pub async fn end_from_provider(
        &self,
        provider: Principal,
        logout: &Logout,
    ) -> Result<(), Error> {
        self.catch_up_anonymously().await?;
        let intents: Vec<_> = {
            let view = self.view_of(&provider);
            let is_named =
                |holder| matches!(holder, Holder::Person(sign_in) if logout.names(&sign_in));
            let sessions = view
                .sessions()
                .filter(|one| view.is_open(one) && is_named(view.session_holder(one)));
            let tokens = view.credentials().filter(|one| {
                is_named(view.token_holder(one)) && view.rights(Shown::Token(one)).is_some()
            });
            sessions
                .map(|one| Intent::SignOut(one.login.id()))
                .chain(tokens.map(|one| Intent::Rescind(one.grant.id())))
                .collect()
        };
        let provider = Requester::new(provider);
        for intent in intents {
            self.decide(&provider, "back-channel logout".to_owned(), intent).await?;
        }
        if self.logout_fault().is_some() {
            let changes = vec![Change::delete::<RefusedLogout>(LATEST)];
            tolerate(self.write_access(&provider.principal, changes, None).await.map(drop))?;
        }
        Ok(())
    }

    /// Reports a refused logout token, at a bounded rate: anybody can send one.
    pub async fn refuse_logout(&self, sender: &Principal, cause: &str) {
        self.refuse("unauthorized", sender, format!("back-channel logout: {cause:.100}"));
        if !self.known.is_due(Notice::RefusedLogout) {
            return;
        }
        tracing::warn!(from = sender.address(), cause, "a logout token was refused");
        let refused = RefusedLogout {
            cause: format!("a logout token from {} was refused: {cause:.200}", sender.address()),
        };
        let change =
            Change::put(LATEST, Vec::new(), &refused).expiring(self.now().plus(REPORTED_FOR));
        if let Err(error) =
            self.write_access(&Principal::system(sender.tenant.clone()), vec![change], None).await
        {
            tracing::warn!(
                cause = error.message(),
                "'doctor' will not show the refused logout token"
            );
        }
    }

    pub(crate) fn logout_fault(&self) -> Option<Fault> {
        let refused =
            stored::<RefusedLogout>(&self.backend.state(), &TenantId::default_tenant(), LATEST)?;
        let remedy = "correct the identity provider's back-channel logout; until then, run 'wardmesh people disable' when a user leaves";
        Some(Fault::warning("logout", refused.cause, remedy))
    }
}

/// Accepts a write that another request has made, or that a full disk postpones.
fn tolerate(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(error) if matches!(error.kind, ErrorKind::Stale | ErrorKind::DiskFull) => Ok(()),
        other => other,
    }
}
