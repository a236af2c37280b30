//! An administrator's changes to people: invitations, edits and resets.

use wardmesh_common::wording::counted;
use wardmesh_domain::documents::{Account, Invitation, PROVIDER_PREFIX, Person, PersonEvent};
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::resources::documents::{ABSENT, CHANGES_MAX, Change};

use super::{describe, entry};
use crate::access::identity::{Labels, joined_to};
use crate::access::invitations::{LIFETIME, Link};
use crate::access::origins;
use crate::access::principal::{Principal, Proof, token_id};
use crate::segmentation::policies::refusal;
use crate::{Error, QueryApi};

/// A stored person within the caller's sites.
#[derive(Clone)]
pub struct Managed {
    pub id: String,
    pub person: Person,
    pub(super) revision: u64,
}

impl Managed {
    pub fn is_local(&self) -> bool {
        !self.id.starts_with(PROVIDER_PREFIX)
    }
}

/// A committed change.
pub struct Changed {
    pub index: u64,
    /// One sentence for each further effect.
    pub notes: Vec<String>,
}

impl QueryApi {
    /// Catches up, and fails if changes to people need a second factor that the caller lacks. The admin token is for recovery.
    pub async fn prepare_people(&self, caller: &Principal) -> Result<(), Error> {
        if caller.proof.credential != Proof::ADMIN_TOKEN {
            self.check_second_factor(caller, "A change to people")?;
        }
        self.catch_up().await.map(drop)
    }

    pub fn managed(&self, caller: &Principal, id: &str) -> Result<Managed, Error> {
        let id = if id.starts_with(PROVIDER_PREFIX) { id.to_owned() } else { id.to_lowercase() };
        let view = self.view_of(caller);
        let stored = view
            .document::<Person>(&id)?
            .ok_or_else(|| Error::no_such("person", format!("{id:.128}")))?;
        Ok(Managed { id, person: stored.value, revision: stored.row.revision })
    }

    /// Adds a person with a link. Tokens that had the person's name end.
    pub async fn invite(&self, caller: &Principal, person: &Person) -> Result<Link, Error> {
        let id = &person.address;
        if self.view_of(caller).person(id).is_some_and(|known| !known.is_disabled) {
            return Err(refusal(format!("'{id}' is already a person."))
                .hint("Reset that person to get a new link."));
        }
        if Labels::new(id, "").are_disabled(&self.backend.state(), &caller.tenant) {
            return Err(refusal(format!("'{id}' is the address of a disabled person."))
                .hint("Enable that person first."));
        }
        let namesakes: Vec<_> = {
            let state = self.backend.state();
            let valid = state
                .credentials()
                .filter(|one| one.tenant == caller.tenant && one.holds(state.at()));
            valid.filter(|one| one.grant.name.to_lowercase() == *id).cloned().collect()
        };
        if namesakes.iter().any(|token| !caller.sees_all_of(&token.grant.sites)) {
            return Err(refusal(format!(
                "A token for other sites is named '{id}', and would end."
            ))
            .hint("Ask an administrator of all sites."));
        }
        let changes = vec![self.put_person(&caller.tenant, id, person, ABSENT)];
        let mut link = self
            .issue_link(caller, id, LIFETIME, changes, format!("invited {}", describe(person)))
            .await?;
        for token in namesakes {
            link.index = self.revoke_token(caller, &token, "a person has its name").await?;
            link.notes.push(format!(
                "The token {} had this name, and is revoked.",
                token_id(&token.grant)
            ));
        }
        Ok(link)
    }

    pub async fn invite_first(&self, caller: &Principal) -> Result<Link, Error> {
        if self.view_of(caller).documents::<Person>().next().is_some() {
            return Err(refusal("This tenant already has people.".to_owned())
                .hint("Invite an administrator by address."));
        }
        self.issue_link(
            caller,
            Invitation::FIRST_ADMINISTRATOR,
            LIFETIME,
            Vec::new(),
            "invited".to_owned(),
        )
        .await
    }

    pub async fn reset(&self, caller: &Principal, mut known: Managed) -> Result<Link, Error> {
        if !known.is_local() || known.person.is_disabled {
            return Err(refusal(
                "Only an enabled person with a local account can be reset.".to_owned(),
            ));
        }
        known.person.generation += 1;
        let Managed { id, person, revision } = &known;
        let mut changes = vec![self.put_person(&caller.tenant, id, person, *revision)];
        changes.extend(
            self.view_of(caller)
                .access_record::<Account>(id)
                .map(|_| Change::delete::<Account>(id)),
        );
        let mut link = self
            .issue_link(caller, id, LIFETIME, changes, PersonEvent::Reset.text().to_owned())
            .await?;
        link.notes.extend(self.withdraw_links_by(caller, id).await?);
        let joined = self.view_of(caller).joined_accounts(id);
        link.notes.extend(
            joined.iter().map(|account| format!("'{account}' can still sign in as this person.")),
        );
        if wardmesh_connectors::sinks::account_mail::sink(&self.backend.state(), &caller.tenant)
            .is_none()
        {
            link.notes.push("No mail is set up, so tell this person of the reset.".to_owned());
        }
        Ok(link)
    }

    /// Stores an edit. Disabling also covers the caller's other people with the same address, apart from the caller.
    pub async fn update_person(
        &self,
        caller: &Principal,
        known: Managed,
        person: Person,
    ) -> Result<Changed, Error> {
        let governs = |one: &Person| {
            !one.is_disabled && one.sites.is_none() && one.roles.contains(&Role::Admin)
        };
        if caller.name == known.id && governs(&known.person) && !governs(&person) {
            let view = self.view_of(caller);
            if view.colleagues().all(|one| one.row.key == known.id || !governs(&one.value)) {
                return Err(refusal("You are the only administrator of all sites.".to_owned())
                    .hint("Make another person an administrator first."));
            }
        }
        let mut notes = Vec::new();
        let joined = joined_to(&self.backend.state(), &caller.tenant, &known.id);
        if let Some(other) = joined {
            if person.is_disabled || caller.sites.is_some() {
                return Err(refusal(format!("'{}' signs in as '{other}'.", known.id))
                    .hint("Change that person instead. An administrator of all sites can enable this one, which undoes the join."));
            }
            notes.push(self.undo_join(caller, &known.id, &other).await?);
        }
        let mut namesakes = Vec::new();
        if person.is_disabled && !known.person.is_disabled {
            self.bind_stored_subjects().await?;
            let labels = Labels::new(&known.id, &person.address);
            let view = self.view_of(caller);
            let others = view.documents::<Person>().flatten().filter(|one| {
                ![&known.id, &caller.name].contains(&&one.row.key)
                    && !one.value.is_disabled
                    && labels.overlap(&Labels::new(&one.row.key, &one.value.address))
            });
            namesakes.extend(others.map(|one| one.row.key.clone()));
        }
        for id in namesakes {
            let other = self.managed(caller, &id)?;
            let mut disabled = other.person.clone();
            disabled.is_disabled = true;
            notes.push(format!("'{id}' has the same name or address, and is disabled too."));
            notes.extend(self.store_person(caller, other, disabled).await?.notes);
        }
        let mut changed = self.store_person(caller, known, person).await?;
        changed.notes.extend(notes);
        Ok(changed)
    }

    async fn store_person(
        &self,
        caller: &Principal,
        known: Managed,
        mut person: Person,
    ) -> Result<Changed, Error> {
        let Managed { id, person: before, revision } = known;
        // Enabling revives no admin token or link, also if 0.4.0 disabled the person.
        let mut notes = Vec::new();
        if person.is_disabled || before.is_disabled {
            notes = self.revoke_admin_tokens(caller, &id).await?;
            notes.extend(self.withdraw_links_by(caller, &id).await?);
        }
        let keeps_access = person.roles == before.roles
            && person.sites == before.sites
            && person.is_disabled == before.is_disabled;
        person.generation += u64::from(!keeps_access);
        let mut changes = vec![self.put_person(&caller.tenant, &id, &person, revision)];
        changes.extend(self.withdraw_link(caller, &id).filter(|_| !keeps_access));
        let entry = entry(&id, format!("changed to {}", describe(&person)));
        Ok(Changed { index: self.write_access(caller, changes, entry).await?, notes })
    }

    pub(super) async fn revoke_admin_tokens(
        &self,
        caller: &Principal,
        id: &str,
    ) -> Result<Vec<String>, Error> {
        let tokens: Vec<_> = {
            let state = self.backend.state();
            let certain = state.times().earlier();
            let valid = state.credentials().filter(|one| {
                one.grant.role == Role::Admin && one.holds(certain) && one.grant.name != id
            });
            let own = valid.filter(|token| {
                let origin = origins::of_token(&state, token);
                origin.tenant == caller.tenant && origin.holder == id
            });
            own.cloned().collect()
        };
        // They act for a person within the caller's sites, whatever sites they name.
        let author = Principal { sites: None, ..caller.clone() };
        for token in &tokens {
            self.revoke_token(&author, token, "its maker is disabled").await?;
        }
        Ok(tokens
            .iter()
            .map(|token| format!("The admin token '{}' is revoked.", token.grant.name))
            .collect())
    }

    /// Ends the links that a person made for others.
    async fn withdraw_links_by(
        &self,
        caller: &Principal,
        id: &str,
    ) -> Result<Option<String>, Error> {
        let changes: Vec<_> = {
            let view = self.view_of(caller);
            let made = view
                .access_records::<Invitation>()
                .filter(|one| one.value.issuer == id && one.row.key != id);
            made.map(|one| Change::delete::<Invitation>(&one.row.key)).collect()
        };
        for some in changes.chunks(CHANGES_MAX) {
            self.write_access(caller, some.to_vec(), None).await?;
        }
        let count = counted(changes.len() as u64, "unused link");
        Ok((!changes.is_empty()).then(|| format!("This ends {count} that the person made.")))
    }
}
