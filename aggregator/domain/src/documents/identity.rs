//! The records that tie accounts, tokens and links to people. Lists of makers hold lower-case names from the audit log.

use std::collections::BTreeMap;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// An account at an identity provider. The key is a hash of its issuer and subject.
///
/// A copy under the ID reserves that, so that two accounts cannot take it at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProviderAccount {
    /// The ID under which it acts.
    pub person: String,
    /// Its e-mail address when it was bound, or empty.
    pub address: String,
}

record!(ProviderAccount { person, address });

impl Kind for ProviderAccount {
    const NAME: &str = "provider-account";
    const VERSION: u16 = 1;
}

impl ProviderAccount {
    /// Binds an account to an ID.
    pub fn new(person: &str, address: &str) -> Self {
        Self { person: person.to_owned(), address: address.to_owned() }
    }
}

/// The origin of a service token, group token or link, under its ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CredentialOrigin {
    /// The ID of the responsible person; empty if it goes back to the admin token.
    pub holder: String,
    /// That person's tenant. A cluster administrator makes tokens for other tenants too.
    pub tenant: TenantId,
    /// The ID of the token or session that made it.
    pub credential: String,
    /// Its maker, and everyone who could act as the maker then.
    pub makers: Vec<String>,
}

record!(CredentialOrigin { holder, tenant, credential, makers });

impl Kind for CredentialOrigin {
    const NAME: &str = "credential-origin";
    const VERSION: u16 = 1;
}

impl CredentialOrigin {
    /// An origin without a holder or makers.
    pub fn new(tenant: &TenantId) -> Self {
        Self {
            holder: String::new(),
            tenant: tenant.clone(),
            credential: String::new(),
            makers: Vec::new(),
        }
    }
}

/// The changes of control over a person's account, under the person's key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountHistory {
    /// The makers of the latest links and joins, each with the time at which it took effect.
    pub makers: BTreeMap<String, Timestamp>,
    /// The ID of the person who has this one's provider account now.
    pub joined_to: Option<String>,
    /// The keys of the accounts that went there.
    pub joined_accounts: Vec<String>,
}

record!(AccountHistory { makers, joined_to, joined_accounts });

impl Kind for AccountHistory {
    const NAME: &str = "account-history";
    const VERSION: u16 = 1;
}

/// A person's latest sign-in, under the person's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastSignIn {
    /// Its time.
    pub at: Timestamp,
    /// Whether it proved two factors.
    pub has_second_factor: bool,
}

record!(LastSignIn { at, has_second_factor });

impl Kind for LastSignIn {
    const NAME: &str = "last-sign-in";
    const VERSION: u16 = 1;
}

impl LastSignIn {
    /// A sign-in at a time.
    pub const fn new(at: Timestamp, has_second_factor: bool) -> Self {
        Self { at, has_second_factor }
    }
}

/// The makers of the approvers' credentials, under the key of [`super::Approvers`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApproverMakers {
    /// By revision, and then by approver.
    pub revisions: BTreeMap<u64, BTreeMap<String, Vec<String>>>,
}

record!(ApproverMakers { revisions });

impl Kind for ApproverMakers {
    const NAME: &str = "approver-makers";
    const VERSION: u16 = 1;
}

/// The latest logout token, if it was refused.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RefusedLogout {
    /// The reason, with the sender's address.
    pub cause: String,
}

record!(RefusedLogout { cause });

impl Kind for RefusedLogout {
    const NAME: &str = "refused-logout";
    const VERSION: u16 = 1;
}

/// The latest single sign-on, if it was refused because the provider did not say how the user had signed in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MissingFactorClaims {
    /// The claims that were looked for.
    pub names: Vec<String>,
}

record!(MissingFactorClaims { names });

impl Kind for MissingFactorClaims {
    const NAME: &str = "missing-factor-claims";
    const VERSION: u16 = 1;
}
