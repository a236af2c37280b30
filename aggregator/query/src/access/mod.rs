//! Access control's inputs: the admin token, local accounts' secrets and an identity provider's keys.
//!
//! ```text
//! token or session ─► rights ─► principal ─► the operation's permission and `view`
//! ```

mod account_key;
pub mod accounts;
pub mod denials;
mod files;
pub(crate) mod identity;
pub mod invitations;
pub mod known;
pub mod oidc;
pub mod origins;
pub mod passwords;
pub mod people;
pub mod principal;
pub mod rights;
pub mod second_factor;
mod settings;
pub(crate) mod single_sign_on;
pub(crate) mod throttle;
mod token;

pub use account_key::AccountKey;
pub use files::Reread;
pub use settings::SignInSettings;
pub use token::{AdminToken, derive, draw, hash, random_secret};
use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{Kind, find};
use wardmesh_domain::state::State;

/// A record of access control, whatever its sites.
pub(crate) fn stored<K: Kind>(state: &State, tenant: &TenantId, key: &str) -> Option<K> {
    Some(find(state, tenant, key).ok()??.value)
}
