//! Passes a person's open work and service tokens to a colleague.

use std::borrow::Cow;

use wardmesh_common::id::FindingId;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::detection::findings::{TRIAGE_MAX, Triage};
use wardmesh_domain::state::detection::work::Edit;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::Change;

use super::changes::Changed;
use super::entry;
use crate::access::principal::Principal;
use crate::consistency::WAIT_DEFAULT;
use crate::propose::decided;
use crate::requester::Requester;
use crate::view::people::HeldToken;
use crate::{Error, QueryApi, aside};

/// A person's open work that lies wholly within the caller's sites.
pub struct OpenWork {
    pub items: Vec<u64>,
    pub findings: Vec<FindingId>,
}

impl QueryApi {
    pub async fn open_work(&self, caller: &Principal, id: &str) -> Result<OpenWork, Error> {
        let api = self.clone();
        let caller = caller.clone();
        let id = id.to_owned();
        aside(move || {
            let view = api.pinned(&caller);
            let items = view.work_items().filter(|item| {
                matches!(item, Cow::Borrowed(_))
                    && item.closed_at.is_none()
                    && item.owner.eq_ignore_ascii_case(&id)
            });
            let findings = view.findings().filter(|one| {
                one.status.is_pending()
                    && one.assignee.eq_ignore_ascii_case(&id)
                    && view.owns_finding(one.id)
            });
            OpenWork {
                items: items.map(|item| item.number).collect(),
                findings: findings.map(|one| one.id).collect(),
            }
        })
        .await
    }

    /// Checks both successors, and then hands over.
    pub async fn hand_over(
        &self,
        asked: &Requester,
        from: &str,
        work_to: Option<&str>,
        tokens_to: Option<&str>,
    ) -> Result<Changed, Error> {
        if work_to.is_none() && tokens_to.is_none() {
            return Err(Error::field("", "at least one of 'work_to' and 'tokens_to' is required"));
        }
        let successor = |wanted: &str, takes_teams: bool| {
            let view = self.view_of(&asked.principal);
            let mut names = view.colleagues().flat_map(|one| {
                let teams = one.value.teams.into_iter().filter(|_| takes_teams);
                teams.chain([one.row.key.clone()])
            });
            names.find(|name| name.eq_ignore_ascii_case(wanted) && name != from).ok_or_else(|| {
                match takes_teams {
                    true => Error::field(
                        "/work_to",
                        format!("'{wanted:.128}' must be another enabled person, or a team"),
                    ),
                    false => Error::field(
                        "/tokens_to",
                        format!("'{wanted:.128}' must be another enabled person"),
                    ),
                }
            })
        };
        let work_to = work_to.map(|name| successor(name, true)).transpose()?;
        let tokens_to = tokens_to.map(|name| successor(name, false)).transpose()?;
        let mut notes = Vec::new();
        if let Some(to) = work_to {
            notes.push(self.reassign_work(asked, from, &to).await?);
        }
        if let Some(to) = tokens_to {
            notes.push(self.reassign_tokens(&asked.principal, from, &to).await?);
        }
        Ok(Changed { index: self.backend.state().applied(), notes })
    }

    /// Reassigns by ordinary edits, which tell the new owner. After a failure, a second call does the rest.
    async fn reassign_work(
        &self,
        asked: &Requester,
        from: &str,
        to: &str,
    ) -> Result<String, Error> {
        let OpenWork { items, findings } = self.open_work(&asked.principal, from).await?;
        for number in &items {
            self.change_work(
                asked,
                *number,
                Edit { owner: Some(to.to_owned()), ..Edit::default() },
            )
            .await?;
        }
        for some in findings.chunks(TRIAGE_MAX) {
            let triage = Triage {
                findings: some.to_vec(),
                assignee: Some(to.to_owned()),
                ..Triage::default()
            };
            let (receipt, index) =
                self.decide(asked, String::new(), Intent::Triage(triage)).await?;
            decided(receipt, "finding of", from)?;
            self.applied_here(index, WAIT_DEFAULT).await?;
        }
        Ok(format!(
            "{} and {} went to {to}.",
            counted(items.len() as u64, "work item"),
            counted(findings.len() as u64, "finding")
        ))
    }

    /// Makes `to` responsible for the service and group tokens. An admin token would act for `to`, so it stays.
    async fn reassign_tokens(
        &self,
        caller: &Principal,
        from: &str,
        to: &str,
    ) -> Result<String, Error> {
        let mut tokens = self.view_of(caller).tokens_by_holder().remove(from).unwrap_or_default();
        tokens.retain(HeldToken::outlasts_holder);
        for token in &tokens {
            let mut origin = token.origin.clone();
            to.clone_into(&mut origin.holder);
            let change = Change::put(&token.id, Vec::new(), &origin).expiring(token.until);
            let author = Principal { tenant: token.tenant.clone(), ..caller.clone() };
            let entry =
                entry(from, format!("handed the token {} ({}) over to {to}", token.id, token.name));
            self.write_access(&author, vec![change], entry).await?;
        }
        Ok(format!("{} went to {to}.", counted(tokens.len() as u64, "service token")))
    }
}
