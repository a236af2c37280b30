//! The kinds of first-seen destinations and TLS clients, and their limit. Every apply version uses them.

use crate::state::storage::record::words;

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

words!(Met {
    Peer => "new-outside-peer",
    Client => "new-tls-client",
    SitePeer => "new-site-peer",
});
