//! A person's own account: password, second factor and sign-ins.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::access::credentials::CredentialView;
use crate::access::people::PersonView;

/// The caller as a person.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Account)]
pub struct AccountView {
    #[serde(flatten)]
    pub person: PersonView,
    /// The valid personal tokens.
    pub tokens: Vec<CredentialView>,
}

/// A new password, with both current factors.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordChange {
    /// The current password.
    pub password: String,
    /// A code from the authenticator app, or a recovery code.
    pub code: String,
    /// 12 to 256 characters that are hard to guess.
    pub new_password: String,
}

/// Both current factors.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Factors {
    /// The password.
    pub password: String,
    /// A code from the authenticator app, or a recovery code.
    pub code: String,
}

/// The credentials of a local account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignIn {
    /// E-mail address.
    pub address: String,
    /// Password.
    pub password: String,
    /// A code from the authenticator app, or a recovery code.
    pub code: String,
    /// Tenant; by default `default`.
    pub tenant: Option<String>,
    /// Token lifetime: 30 days by default, and 90 at most.
    pub ttl: Option<String>,
    /// The `client_mark` of an earlier sign-in.
    pub client_mark: Option<String>,
}

/// Settings of a personal token.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewPersonalToken {
    /// Lifetime: 30 days by default and 90 at most; after single sign-on, 24 hours.
    pub ttl: Option<String>,
    /// One of the caller's roles, for a caller who has several.
    pub role: Option<String>,
}
