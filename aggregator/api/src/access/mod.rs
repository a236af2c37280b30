//! What guards the HTTP API and comes from files: its certificate, the first administrator's token, and the keys of an
//! identity provider. Who may do what is decided in `http`.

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
