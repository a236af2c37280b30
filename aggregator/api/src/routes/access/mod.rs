//! People, credentials and the audit log.

pub(crate) mod account;
pub(crate) mod audit;
pub(crate) mod credentials;
pub(crate) mod people;
pub(crate) mod sessions;
pub(crate) mod settings;
