//! A node's settings for sign-in.

use std::time::Duration;

use ipnet::IpNet;
use wardmesh_domain::state::resources::sessions::Session;
use wardmesh_model::sets::SignInMethod;

use super::AccountKey;

/// The `http` keys about sessions and local accounts.
#[derive(Clone, Debug)]
pub struct SignInSettings {
    pub trust_loopback: Option<bool>,
    /// The origin at which browsers reach the cluster, without a trailing slash.
    pub public_url: Option<String>,
    pub session_lifetime: Duration,
    /// Whether browsers are known to use HTTPS.
    pub is_https: bool,
    /// Whether the console signs in through the identity provider.
    pub has_single_sign_on: bool,
    /// Set for local accounts.
    pub account_key: Option<AccountKey>,
    /// Leaves the console and approvals to named people with a second factor.
    pub require_mfa: bool,
    /// The idle limit of all sessions. Without it, only those of local accounts have one.
    pub idle_timeout: Option<Duration>,
    /// The proxies whose `X-Forwarded-For` names the client.
    pub trusted_proxies: Vec<IpNet>,
}

impl Default for SignInSettings {
    fn default() -> Self {
        Self {
            trust_loopback: None,
            public_url: None,
            // One hospital shift.
            session_lifetime: Duration::from_hours(12),
            is_https: false,
            has_single_sign_on: false,
            account_key: None,
            require_mfa: false,
            idle_timeout: None,
            trusted_proxies: Vec::new(),
        }
    }
}

impl SignInSettings {
    /// Whether a direct request from loopback without credentials is an administrator's.
    ///
    /// Unless the configuration says so, that holds only while no token can exist, so that `cluster init` can make the first.
    pub fn trusts_loopback(&self, is_blank: impl FnOnce() -> bool) -> bool {
        !self.has_single_sign_on
            && !self.require_mfa
            && self.trust_loopback.unwrap_or_else(is_blank)
    }

    /// The idle limit of a session. Fifteen minutes is within that of NIST SP 800-63B at every level.
    pub fn idle_limit(&self, session: &Session) -> Option<Duration> {
        self.idle_timeout
            .or((session.method() == SignInMethod::Password).then_some(Duration::from_mins(15)))
    }
}
