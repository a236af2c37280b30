//! People, credentials and the audit log.

pub mod account;
pub mod audit;
pub mod credentials;
pub mod people;
pub mod sessions;
pub mod settings;
