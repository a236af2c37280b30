//! Moves a provider's account to another person, and back. The former person stays as a disabled record.

use wardmesh_domain::documents::{AccountHistory, PersonEvent, ProviderAccount};
use wardmesh_domain::state::resources::documents::Change;

use super::changes::{Changed, Managed};
use super::entry;
use crate::access::principal::Principal;
use crate::access::{origins, stored};
use crate::requester::Requester;
use crate::segmentation::policies::refusal;
use crate::{Error, QueryApi};

impl QueryApi {
    /// The changes that give all provider's accounts of one ID to another.
    fn move_accounts(&self, caller: &Principal, from: &str, to: &str) -> Vec<Change> {
        let view = self.view_of(caller);
        let own = view
            .access_records::<ProviderAccount>()
            .filter(|one| one.value.person == from && one.row.key != from);
        own.map(|one| {
            Change::put(&one.row.key, Vec::new(), &ProviderAccount::new(to, &one.value.address))
        })
        .collect()
    }

    /// An administrator's join, which counts as a reset of `to`.
    pub async fn join(
        &self,
        caller: &Principal,
        from: Managed,
        to: &Managed,
    ) -> Result<Changed, Error> {
        if from.is_local() || from.id == to.id {
            return Err(Error::field(
                "/account",
                "'account' must be another person, from single sign-on",
            ));
        }
        if from.person.is_disabled || to.person.is_disabled {
            return Err(refusal("A disabled person cannot be joined.".to_owned())
                .hint("Enable both people first."));
        }
        self.bind_stored_subjects().await?;
        if self.move_accounts(caller, &from.id, &to.id).is_empty() {
            return Err(refusal(format!(
                "The provider's account of '{}' is not known yet.",
                from.id
            ))
            .hint("Let that person sign in once."));
        }
        let makers = origins::by_caller(&self.backend.state(), caller).makers;
        let detail = format!("{} {}", PersonEvent::Joined.text(), from.id);
        self.absorb(caller, from, to, makers, detail).await
    }

    /// Joins a second name of one provider's account to the first.
    pub(crate) async fn join_alias(
        &self,
        system: &Principal,
        alias: &str,
        id: &str,
    ) -> Result<(), Error> {
        let from = self.managed(system, alias)?;
        let to = self.managed(system, id)?;
        let detail = format!("has the same provider's account as {alias}");
        self.absorb(system, from, &to, Vec::new(), detail).await.map(drop)
    }

    /// Gives the accounts, open work and service tokens of `from` to `to`.
    async fn absorb(
        &self,
        caller: &Principal,
        mut from: Managed,
        to: &Managed,
        makers: Vec<String>,
        detail: String,
    ) -> Result<Changed, Error> {
        let tenant = &caller.tenant;
        let mut changes = self.move_accounts(caller, &from.id, &to.id);
        let history = AccountHistory {
            joined_to: Some(to.id.clone()),
            joined_accounts: changes.iter().map(|change| change.key.clone()).collect(),
            ..AccountHistory::default()
        };
        changes.push(Change::put(&from.id, Vec::new(), &history));
        from.person.is_disabled = true;
        from.person.generation += 1;
        for Managed { id, person, revision } in [&from, to] {
            changes.push(self.put_person(tenant, id, person, *revision));
            // No further account can claim either ID by its name.
            changes.push(Change::put(id, Vec::new(), &ProviderAccount::new(id, &person.address)));
        }
        let earlier = origins::of_account(&self.backend.state(), tenant, &from.id);
        let makers = origins::union(makers, earlier.into_keys());
        changes.push(origins::add_to_account(&self.backend.state(), tenant, &to.id, makers));
        let index = self.write_access(caller, changes, entry(&to.id, detail)).await?;
        let mut changed =
            Changed { index, notes: self.revoke_admin_tokens(caller, &from.id).await? };
        if !to.person.is_disabled {
            let asked = Requester::new(caller.clone());
            let handed = self.hand_over(&asked, &from.id, Some(&to.id), Some(&to.id)).await?;
            changed.index = handed.index;
            changed.notes.extend(handed.notes);
        }
        Ok(changed)
    }

    /// Gives a joined person their accounts back, which ends those accounts' sessions. Work and tokens stay with `other`.
    pub(super) async fn undo_join(
        &self,
        caller: &Principal,
        id: &str,
        other: &str,
    ) -> Result<String, Error> {
        let tenant = &caller.tenant;
        let mut changes = self.move_accounts(caller, other, id);
        {
            let state = self.backend.state();
            if let Some(third) = crate::access::identity::joined_to(&state, tenant, other) {
                return Err(refusal(format!("'{other}' was joined to '{third}' in turn."))
                    .hint("Undo that join first."));
            }
            let history = stored::<AccountHistory>(&state, tenant, id).unwrap_or_default();
            changes.retain(|change| history.joined_accounts.contains(&change.key));
            // Each may have approved as the other.
            changes.push(origins::add_to_account(&state, tenant, id, vec![other.to_lowercase()]));
        }
        let note = format!("'{id}' no longer signs in as '{other}'.");
        self.write_access(caller, changes, entry(other, format!("undid the join of {id}")))
            .await
            .map(|_| note)
    }
}
