//! People, credentials and the audit log.

pub mod audit;
pub mod credentials;
pub(crate) mod login;
pub(crate) mod people;
