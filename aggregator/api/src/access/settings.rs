//! A node's settings for sign-in.

use std::time::Duration;

use super::oidc::OidcOptions;

/// The `http` keys about authentication that the released `HttpConfig` does not hold.
#[derive(Clone, Debug)]
pub struct SignInSettings {
    #[doc(hidden)]
    pub trust_loopback: Option<bool>,
    /// The origin at which browsers reach the cluster, without a trailing slash.
    #[doc(hidden)]
    pub public_url: Option<String>,
    #[doc(hidden)]
    pub session_lifetime: Duration,
    /// Whether browsers are known to use HTTPS.
    #[doc(hidden)]
    pub is_https: bool,
    #[doc(hidden)]
    pub oidc: OidcOptions,
}

impl Default for SignInSettings {
    fn default() -> Self {
        Self {
            trust_loopback: None,
            public_url: None,
            // One hospital shift.
            session_lifetime: Duration::from_hours(12),
            is_https: false,
            oidc: OidcOptions::default(),
        }
    }
}

impl SignInSettings {
    /// Whether a direct request from loopback without credentials is an administrator's.
    #[doc(hidden)]
    pub fn trusts_loopback(&self, has_admin_token: bool) -> bool {
        self.oidc.client.is_none() && self.trust_loopback.unwrap_or(!has_admin_token)
    }
}
