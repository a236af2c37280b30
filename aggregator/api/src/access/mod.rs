//! Access control's inputs: the TLS certificate, the admin token, local accounts' secrets and an identity provider's keys.
//!
//! ```text
//! token or session ─► http::auth ─► principal ─► http::permits and query::view
//! ```

mod account_key;
mod files;
pub mod oidc;
pub(crate) mod passwords;
pub(crate) mod principal;
pub(crate) mod second_factor;
mod settings;
pub(crate) mod throttle;
pub mod tls;
mod token;

#[doc(hidden)]
pub use account_key::AccountKey;
pub use files::Reread;
pub use settings::SignInSettings;
pub(crate) use token::derive;
pub use token::{AdminToken, draw};
