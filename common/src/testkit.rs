//! Fixtures for the tests of other crates.

#![allow(clippy::unwrap_used)]

use std::path::Path;

use crate::tls::Principal;
use crate::tls::authority::Authority;

/// Writes `certificate.pem`, `key.pem` and `authority.pem` of a new authority.
pub fn write_identity(folder: &Path, principal: &Principal) {
    let issued = Authority::new("test").unwrap().issue(principal).unwrap();
    std::fs::write(folder.join("certificate.pem"), issued.certificate).unwrap();
    std::fs::write(folder.join("key.pem"), issued.key).unwrap();
    std::fs::write(folder.join("authority.pem"), issued.authority).unwrap();
}
