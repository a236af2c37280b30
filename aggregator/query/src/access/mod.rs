//! Access control's inputs: the admin token, local accounts' secrets and an identity provider's keys.
//!
//! ```text
//! token or session ─► principal ─► the operation's permission and `view`
//! ```

mod account_key;
mod files;
pub mod oidc;
pub mod passwords;
pub mod principal;
pub mod second_factor;
mod settings;
pub(crate) mod throttle;
mod token;

#[doc(hidden)]
pub use account_key::AccountKey;
pub use files::Reread;
pub use settings::SignInSettings;
pub use token::{AdminToken, derive, draw, hash, random_secret};
