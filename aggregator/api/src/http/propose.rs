//! Changes to the state: proposed to the cluster, answered once they are agreed on and applied.

use std::fmt::Display;

use super::consistency::{WAIT_DEFAULT, applied_at};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::audit::with_credential;
use wardmesh_domain::state::command::{Action, Signed};
use wardmesh_domain::state::intents::{Decision, Intent, Note, REASON_LENGTH_MAX};
use wardmesh_domain::state::receipt::Receipt;

use super::consistency::RETRY;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::backend::ProposeError;
use crate::query::requester::Requester;

impl Api {
    /// Has a change that somebody asks for agreed on; its log index.
    pub(crate) async fn propose(&self, asked: &Requester, action: Action) -> Result<u64, Problem> {
        match self.agree(&asked.principal, action).await? {
            (Receipt::Accepted | Receipt::Done, index) => Ok(index),
            (receipt, _) => Err(refused(receipt)),
        }
    }

    /// Has a command agreed on, with who had it done; what it came to, and its log index. What it is about and may not be
    /// seen is answered as what does not exist.
    pub(crate) async fn agree(
        &self,
        principal: &Principal,
        action: Action,
    ) -> Result<(Receipt, u64), Problem> {
        if let Some(receipt) = self.view_of(principal).out_of_reach(&action) {
            return Ok((receipt, 0));
        }
        let (tenant, by) = (principal.tenant.clone(), principal.name.clone());
        let from = match self.has_people() {
            true => with_credential(
                &principal.address(),
                &principal.proof.credential,
                &principal.proof.issuer,
            ),
            false => principal.address(),
        };
        let signed = Signed { tenant, by, from, action };
        let agreed = self.backend.propose(Action::Signed(Box::new(signed))).await;
        agreed.map_err(|error| self.failed(&error))
    }

    /// Commits an action that the cluster takes itself. It has no author, so no scope applies.
    pub(crate) async fn record(&self, action: Action) -> Result<(Receipt, u64), Problem> {
        self.backend.propose(action).await.map_err(|error| self.failed(&error))
    }

    /// Commits a decision of the cluster itself, and waits until this node has applied it.
    pub(crate) async fn record_decision(
        &self,
        tenant: &TenantId,
        intent: Intent,
    ) -> Result<(), Problem> {
        let (_, index) = self.record(intent.into_action(tenant.clone())).await?;
        self.applied_here(index, WAIT_DEFAULT).await
    }

    /// Has it remembered what somebody is about to do that is not agreed on in the state; without that it is not done.
    pub(crate) async fn note(
        &self,
        asked: &Requester,
        what: &str,
        about: String,
    ) -> Result<(), Problem> {
        let detail = String::new();
        let note = Note { what: what.to_owned(), about, detail };
        self.decide(asked, String::new(), Intent::Note(note)).await.map(drop)
    }

    /// Fails if an intent would need a cluster upgrade.
    pub(crate) fn check_version(&self, asked: &Requester, intent: Intent) -> Result<(), Problem> {
        self.view(asked).needs_upgrade(intent).map(refused).map_or(Ok(()), Err)
    }

    pub(crate) fn failed(&self, error: &ProposeError) -> Problem {
        let detail = format!("{error}.");
        match error {
            ProposeError::NoLeader if self.backend.state().cluster().is_none() => {
                Problem::not_initialised()
            }
            ProposeError::NoLeader => Problem::new(&kinds::NO_LEADER, detail)
                .hint("Nothing was changed. Retry when a majority of the nodes is running.")
                .retry_after(RETRY),
            ProposeError::Overloaded { retry_after } => {
                Problem::new(&kinds::OVERLOADED, detail).retry_after(*retry_after)
            }
            ProposeError::DiskFull { retry_after, .. } => Problem::new(&kinds::DISK_FULL, detail)
                .hint(
                    "Nothing was changed. Free space on that volume or enlarge it; the cluster \
                    resumes automatically.",
                )
                .retry_after(*retry_after),
            ProposeError::TooLong(_) => Problem::new(&kinds::BODY_TOO_LARGE, detail),
            ProposeError::TimedOut => Problem::new(&kinds::TIMED_OUT, detail).retry_after(RETRY),
        }
    }
}

impl Api {
    /// Has a decision of whoever asks agreed on; what it came to, and its log index.
    pub(crate) async fn decide(
        &self,
        asked: &Requester,
        reason: String,
        intent: Intent,
    ) -> Result<(Receipt, u64), Problem> {
        let Principal { tenant, name: by, .. } = asked.principal.clone();
        self.agree(&asked.principal, Action::Decide(Decision { tenant, by, reason, intent })).await
    }
}

/// Why somebody decides something, where they have to say so.
pub(crate) fn reason(text: &str, is_required: bool) -> Result<String, Problem> {
    let text = text.trim();
    if is_required && text.is_empty() {
        return Err(Problem::field("/reason", "'reason' is required and must not be blank"));
    }
    let read = super::body::text("/reason", Some(Some(text.to_owned())), REASON_LENGTH_MAX)?;
    Ok(read.unwrap_or_default())
}

/// Commits an intent, and answers 204 once this node has applied it. `thing` and `id` name what may turn out not to exist.
pub(crate) async fn commit(
    api: &Api,
    asked: &Requester,
    why: &str,
    intent: Intent,
    (thing, id): (&str, String),
) -> Result<Response, Problem> {
    let (receipt, index) = api.decide(asked, reason(why, false)?, intent).await?;
    decided(receipt, thing, id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

/// A label of one line; empty if none is given.
pub(crate) fn label(member: &str, text: Option<&str>) -> Result<String, Problem> {
    const LENGTH_MAX: usize = 128;
    let text = text.unwrap_or_default().trim();
    if text.len() > LENGTH_MAX || text.contains(char::is_control) {
        return Err(Problem::field(
            member,
            format!("must be one line of at most {LENGTH_MAX} bytes"),
        ));
    }
    Ok(text.to_owned())
}

/// Whether a decision about something was carried out.
pub(crate) fn decided(receipt: Receipt, thing: &str, id: impl Display) -> Result<(), Problem> {
    match receipt {
        Receipt::Accepted | Receipt::Updated { .. } => Ok(()),
        Receipt::Stale { revision } => {
            let detail =
                format!("The {thing} '{id}' has revision {revision}; nothing was changed.");
            Err(Problem::new(&kinds::STALE, detail).revision(revision))
        }
        Receipt::NotFound => Err(Problem::no_such(thing, id)),
        other => Err(refused(other)),
    }
}

/// The answer to a receipt that tells of no change.
pub(crate) fn refused(receipt: Receipt) -> Problem {
    match receipt {
        Receipt::Refused(why) => Problem::new(&kinds::REFUSED, why),
        Receipt::NotFound => Problem::new(&kinds::NOT_FOUND, "Resource not found."),
        _ => Problem::new(&kinds::INTERNAL, "The command returned an unexpected result."),
    }
}
