//! The kinds of first-seen destinations and TLS clients, and their limit. Every apply version uses them.

use wardmesh_common::rule::RuleName;

use crate::state::storage::record::coded;

/// First times that are remembered, of all tenants; beyond it nothing is told, rather than the same twice.
pub(crate) const FIRSTS_MAX: usize = 131_072;

/// What was met.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Met {
    /// A public address.
    Peer,
    /// A TLS client by its fingerprint (JA4).
    Client,
    /// A public address, at one site.
    SitePeer,
}

coded!(Met);

impl Met {
    /// In the order of their encoding.
    pub const ALL: &'static [Self] = &[Self::Peer, Self::Client, Self::SitePeer];

    pub const fn rule(self) -> RuleName {
        match self {
            Self::Peer => RuleName::NewOutsidePeer,
            Self::Client => RuleName::NewTlsClient,
            Self::SitePeer => RuleName::NewSitePeer,
        }
    }
}
