//! Typed documents. A kind is declared here, outside `apply`, so a new one needs no apply version.
//!
//! ```text
//! value ─► put ─► Change ─► Batch ─► Intent::WriteDocuments ─► table ─► decode ─► Typed
//! ```

use std::fmt;

use wardmesh_common::id::SiteId;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::resources::documents::{Change, Content, Document};
use crate::state::storage::record::{Record, record};

mod address_use;
mod answers;
mod approvers;
mod backup;
mod deadlines;
mod deployments;
mod figures;
mod identity;
mod lists;
mod look_alike;
mod people;
mod products;
mod required_actions;
mod scans;
mod secrets;
mod service;
mod setup;
mod support;
#[cfg(test)]
mod tests;
mod threat_feeds;
mod tickets;

pub use address_use::{AddressUse, Addresses, Use};
pub use answers::NeedAnswers;
pub use approvers::Approvers;
pub use backup::{BackupSchedule, LatestBackup};
pub use deadlines::Deadlines;
pub use deployments::{CorrectedExport, EarlierApproval, RuleCheck, RuleCoverage, RuleMonitoring};
pub use figures::{FigureDays, FigureMembers};
pub use identity::{
    AccountHistory, ApproverMakers, CredentialOrigin, LastSignIn, MissingFactorClaims,
    ProviderAccount, RefusedLogout,
};
pub use lists::{
    EntryDetails, FirmwareDates, FirmwareLists, ListDates, ListDetails, ListMapping,
    UnfinishedImport, UnitLabels,
};
pub use look_alike::{FleetAnswer, LOOK_ALIKES_MAX, LookAlike, Ruling};
pub use people::{
    Account, Holder, Invitation, PROVIDER_PREFIX, Person, PersonEvent, PersonalCredential,
    SessionActivity, UsedCodes,
};
pub use products::{FeedProduct, ProductLink, ProductList};
pub use required_actions::{RequiredAction, RequiredActions};
pub use scans::{ScanCheck, ScanHost, ScanImport, ScanResult, WaitingHost, WaitingHosts};
pub use secrets::SecretHosts;
pub use service::ServiceStatement;
pub use setup::SkippedSteps;
pub use support::ModelSupport;
pub use threat_feeds::{FeedCursor, FeedIndicator, FeedIndicators};
pub use tickets::{RemoteTicket, Ticket, TicketContent};

/// A type of document.
pub trait Kind: Record {
    /// The stored name. Never reuse one.
    const NAME: &'static str;

    /// The version of the encoding. Raise it with every change of the fields.
    const VERSION: u16;

    /// Reads a body of an earlier version.
    fn migrate(_version: u16, _body: &mut &[u8]) -> Option<Self> {
        None
    }
}

/// A document with its decoded value.
#[derive(Debug)]
pub struct Typed<'a, K> {
    /// Its key, revision, sites and expiry.
    pub row: &'a Document,
    /// Its value.
    pub value: K,
}

/// A stored document that this build cannot decode.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// A newer build wrote it.
    #[error("{kind} '{key}' has version {version}, which needs a newer build: update this node")]
    Newer {
        /// The kind's name.
        kind: &'static str,
        /// The document's key.
        key: String,
        /// The stored version.
        version: u16,
    },
    /// The body does not match its version.
    #[error("{kind} '{key}' is not a valid document of its version: write it again")]
    Malformed {
        /// The kind's name.
        kind: &'static str,
        /// The document's key.
        key: String,
    },
}

/// Decodes a document of kind `K`.
///
/// # Errors
/// [`Unreadable`], which callers report: a list must not leave the document out.
pub fn decode<K: Kind>(row: &Document) -> Result<Typed<'_, K>, Unreadable> {
    let (version, mut body) = (row.content.version, row.content.body.as_slice());
    if version > K::VERSION {
        return Err(Unreadable::Newer { kind: K::NAME, key: row.key.clone(), version });
    }
    let value =
        if version == K::VERSION { K::read(&mut body) } else { K::migrate(version, &mut body) };
    let typed = value.filter(|_| body.is_empty()).map(|value| Typed { row, value });
    typed.ok_or_else(|| Unreadable::Malformed { kind: K::NAME, key: row.key.clone() })
}

/// One document of a tenant, whatever its sites.
///
/// # Errors
/// As for [`decode`].
pub fn find<'a, K: Kind>(
    state: &'a State,
    tenant: &TenantId,
    key: &str,
) -> Result<Option<Typed<'a, K>>, Unreadable> {
    state.document(tenant, K::NAME, key).map(decode).transpose()
}

/// A tenant's documents of one kind in key order, whatever their sites.
pub fn all<'a, K: Kind>(
    state: &'a State,
    tenant: &'a TenantId,
) -> impl Iterator<Item = Result<Typed<'a, K>, Unreadable>> {
    state.documents(tenant, K::NAME).map(decode)
}

impl Change {
    /// Stores a value for some sites, or for the whole tenant if there are none.
    pub fn put<K: Kind>(key: &str, sites: Vec<SiteId>, value: &K) -> Self {
        let mut body = Vec::new();
        value.write(&mut body);
        let content = Content { sites, expires_at: None, version: K::VERSION, body };
        Self { content: Some(content), ..Self::delete::<K>(key) }
    }

    /// Deletes a document.
    pub fn delete<K: Kind>(key: &str) -> Self {
        Self { kind: K::NAME.to_owned(), key: key.to_owned(), expected: None, content: None }
    }

    /// Makes the change depend on the document's revision.
    #[must_use]
    pub fn expecting(self, revision: u64) -> Self {
        Self { expected: Some(revision), ..self }
    }

    /// Makes the stored document expire.
    #[must_use]
    pub fn expiring(mut self, at: Timestamp) -> Self {
        self.content.iter_mut().for_each(|content| content.expires_at = Some(at));
        self
    }
}

/// A secret field of a document. It can be neither serialised nor printed, so no response or log includes it by accident.
///
/// ```compile_fail
/// fn respond(_: impl serde::Serialize) {}
/// respond(wardmesh_domain::documents::Secret::new("password".to_owned()));
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct Secret {
    text: String,
}

record!(Secret { text });

impl Secret {
    /// Wraps a secret.
    pub const fn new(text: String) -> Self {
        Self { text }
    }

    /// The secret, for the client that has to present it.
    pub fn expose(&self) -> &str {
        &self.text
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}
