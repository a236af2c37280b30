//! Access control's inputs: the TLS certificate, the bootstrap admin token and an identity provider's keys.
//!
//! ```text
//! token or session ─► http::auth ─► principal ─► http::permits and query::view
//! ```

mod files;
pub mod oidc;
pub(crate) mod principal;
mod settings;
pub mod tls;
mod token;

pub use files::Reread;
pub use settings::SignInSettings;
pub(crate) use token::derive;
pub use token::{AdminToken, draw};
