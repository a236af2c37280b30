//! Changes to the state: proposed to the cluster, answered once they are agreed on and applied.

use std::fmt::Display;

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::audit::with_credential;
use wardmesh_domain::state::command::{Action, Signed};
use wardmesh_domain::state::intents::{Decision, Intent, Note, REASON_LENGTH_MAX};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::documents::{Batch, Change};

use crate::access::principal::Principal;
use crate::backend::ProposeError;
use crate::consistency::{RETRY, WAIT_DEFAULT};
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

impl QueryApi {
    /// Has a change that somebody asks for agreed on; its log index.
    pub async fn propose(&self, asked: &Requester, action: Action) -> Result<u64, Error> {
        match self.agree(&asked.principal, action).await? {
            (Receipt::Accepted | Receipt::Done, index) => Ok(index),
            (receipt, _) => Err(refused(receipt)),
        }
    }

    /// Has a command agreed on, with who had it done; what it came to, and its log index. What it is about and may not be
    /// seen is answered as what does not exist.
    pub async fn agree(
        &self,
        principal: &Principal,
        action: Action,
    ) -> Result<(Receipt, u64), Error> {
        if let Some(receipt) = self.view_of(principal).out_of_reach(&action) {
            return Ok((receipt, 0));
        }
        self.view_of(principal).check_version(&action)?;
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
    pub async fn record(&self, action: Action) -> Result<(Receipt, u64), Error> {
        self.backend.propose(action).await.map_err(|error| self.failed(&error))
    }

    /// Commits a decision of the cluster itself, and waits until this node has applied it.
    pub(crate) async fn record_decision(
        &self,
        tenant: &TenantId,
        intent: Intent,
    ) -> Result<(), Error> {
        let (_, index) = self.record(intent.into_action(tenant.clone())).await?;
        self.applied_here(index, WAIT_DEFAULT).await
    }

    /// Changes a document of the cluster's own bookkeeping, without an audit entry. Returns its revision.
    pub(crate) async fn record_document(
        &self,
        tenant: &TenantId,
        change: Change,
    ) -> Result<u64, Error> {
        let key = change.key.clone();
        let batch = Batch::bookkeeping(vec![change]);
        let (receipt, index) =
            self.record(Intent::WriteDocuments(batch).into_action(tenant.clone())).await?;
        decided(receipt, "document", key)?;
        self.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
    }

    /// Changes documents for a caller, and waits until this node has applied that. Errors call their subject a `thing`.
    /// Returns the log index.
    pub(crate) async fn write_documents(
        &self,
        asked: &Requester,
        thing: &str,
        changes: Vec<Change>,
        entry: Note,
        reason: String,
    ) -> Result<u64, Error> {
        let about = entry.about.clone();
        let batch = Batch { scope: asked.principal.sites.clone(), changes, entry: Some(entry) };
        let (receipt, index) = self.decide(asked, reason, Intent::WriteDocuments(batch)).await?;
        decided(receipt, thing, about)?;
        self.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
    }

    /// Has it remembered what somebody is about to do that is not agreed on in the state; without that it is not done.
    pub async fn note(&self, asked: &Requester, what: &str, about: String) -> Result<(), Error> {
        let detail = String::new();
        let note = Note { what: what.to_owned(), about, detail };
        self.decide(asked, String::new(), Intent::Note(note)).await.map(drop)
    }

    /// Fails if an intent would need a cluster upgrade.
    pub fn check_version(&self, asked: &Requester, intent: Intent) -> Result<(), Error> {
        self.view(asked).needs_upgrade(intent).map_or(Ok(()), Err)
    }

    pub fn failed(&self, error: &ProposeError) -> Error {
        let detail = format!("{error}.");
        match error {
            ProposeError::NoLeader if self.backend.state().cluster().is_none() => {
                Error::not_initialised()
            }
            ProposeError::NoLeader => Error::new(ErrorKind::NoLeader, detail)
                .hint("Nothing was changed. Retry when a majority of the nodes is running.")
                .retry_after(RETRY),
            ProposeError::Overloaded { retry_after } => {
                Error::new(ErrorKind::Overloaded, detail).retry_after(*retry_after)
            }
            ProposeError::DiskFull { retry_after, .. } => Error::new(ErrorKind::DiskFull, detail)
                .hint(
                    "Nothing was changed. Free space on that volume or enlarge it; the cluster \
                    resumes automatically.",
                )
                .retry_after(*retry_after),
            ProposeError::TooLong(_) => Error::new(ErrorKind::BodyTooLarge, detail),
            ProposeError::TimedOut => Error::new(ErrorKind::TimedOut, detail).retry_after(RETRY),
        }
    }
}

impl QueryApi {
    /// Has a decision of whoever asks agreed on; what it came to, and its log index.
    pub async fn decide(
        &self,
        asked: &Requester,
        reason: String,
        intent: Intent,
    ) -> Result<(Receipt, u64), Error> {
        let Principal { tenant, name: by, .. } = asked.principal.clone();
        self.agree(&asked.principal, Action::Decide(Decision { tenant, by, reason, intent })).await
    }
}

/// Why somebody decides something, where they have to say so.
pub fn reason(text: &str, is_required: bool) -> Result<String, Error> {
    let text = text.trim();
    if is_required && text.is_empty() {
        return Err(Error::field("/reason", "'reason' is required and must not be blank"));
    }
    let read = self::text("/reason", Some(Some(text.to_owned())), REASON_LENGTH_MAX)?;
    Ok(read.unwrap_or_default())
}

/// A label of one line; empty if none is given.
pub fn label(member: &str, text: Option<&str>) -> Result<String, Error> {
    const LENGTH_MAX: usize = 128;
    let text = text.unwrap_or_default().trim();
    if text.len() > LENGTH_MAX || text.contains(char::is_control) {
        return Err(Error::field(
            member,
            format!("must be one line of at most {LENGTH_MAX} bytes"),
        ));
    }
    Ok(text.to_owned())
}

/// Whether a decision about something was carried out.
pub fn decided(receipt: Receipt, thing: &str, id: impl Display) -> Result<(), Error> {
    match receipt {
        Receipt::Accepted | Receipt::Updated { .. } => Ok(()),
        Receipt::Stale { revision } => {
            let detail =
                format!("The {thing} '{id}' has revision {revision}; nothing was changed.");
            Err(Error::new(ErrorKind::Stale, detail).revision(revision))
        }
        Receipt::NotFound => Err(Error::no_such(thing, id)),
        other => Err(refused(other)),
    }
}

/// The answer to a receipt that tells of no change.
pub fn refused(receipt: Receipt) -> Error {
    match receipt {
        Receipt::Refused(why) => Error::new(ErrorKind::Refused, why),
        Receipt::NotFound => Error::new(ErrorKind::NotFound, "Resource not found."),
        _ => Error::new(ErrorKind::Internal, "The command returned an unexpected result."),
    }
}

/// A text to set, `null` as an empty one.
pub fn text(
    pointer: &str,
    text: Option<Option<String>>,
    length_max: usize,
) -> Result<Option<String>, Error> {
    let text = text.map(Option::unwrap_or_default);
    match text.as_ref().map(String::len).filter(|length| *length > length_max) {
        None => Ok(text),
        Some(length) => {
            let detail = format!("'{pointer}' is {length} bytes long; the limit is {length_max}.");
            let problem = Error::new(ErrorKind::InvalidBody, detail);
            Err(problem.over(pointer, length_max as u64, length as u64))
        }
    }
}
