//! The hosts to which a secret of sinks and connectors is bound.

use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// The hosts with which a secret was used first, under the secret's name. It outlasts the sinks that use it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretHosts {
    /// In lower case.
    pub hosts: Vec<String>,
    /// The wall clock's time, to compare with that of the secret's file.
    pub bound_at: Timestamp,
}

record!(SecretHosts { hosts, bound_at });

impl Kind for SecretHosts {
    const NAME: &str = "secret-hosts";
    const VERSION: u16 = 1;
}
