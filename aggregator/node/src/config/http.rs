//! The `[http]` section, from which the settings of sign-in and the identity provider are loaded.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use url::Url;
use wardmesh_api::tls::TlsFiles;
use wardmesh_common::config::{Defaults, check_address};
use wardmesh_common::time::span;
use wardmesh_connectors::outbound::Trust;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_query::access::oidc::{self, Client, Oidc, OidcConfig};
use wardmesh_query::access::{AccountKey, AdminToken, SignInSettings};

use super::Fault;

/// The longest session lifetime. An OIDC session keeps the roles that it had at sign-in, so it must
/// not last long.
const SESSION_LIFETIME_MAX: Duration = Duration::from_hours(30 * 24);

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct HttpConfig {
    /// Address of the API and the console. Default: `127.0.0.1:8443`.
    pub listen: SocketAddr,
    /// The API address that `/api/v1/cluster` shows. Default: the bound address.
    pub advertise: String,
    /// TLS files, reloaded on change. Set them before listening beyond loopback. Default: plain HTTP.
    pub tls: Option<TlsFiles>,
    /// File with the admin token.
    pub admin_token: Option<PathBuf>,
    /// The identity provider.
    pub oidc: Option<OidcSection>,
    /// Give local requests full access without a token. Default: `false`, apart from `cluster init` on a node without any token.
    pub trust_loopback: Option<bool>,
    /// The URL at which browsers reach the console, without a path. Default: the request's host.
    pub public_url: Option<String>,
    /// Lifetime of a console session, at most `30d`. Default: `12h`.
    pub session_lifetime: Option<String>,
    /// Ends idle sessions. Default: `15m` for local accounts, and none for others.
    pub idle_timeout: Option<String>,
    /// The key file that turns on local accounts. It is the same on every node.
    pub account_key: Option<PathBuf>,
    /// Admit only named people with a second factor to the console, approvals and changes to people. Default: `false`.
    #[serde(skip_serializing)]
    pub require_mfa: bool,
    /// Addresses or networks of proxies whose `X-Forwarded-For` names the client.
    #[serde(deserialize_with = "super::delivery::networks", skip_serializing)]
    pub trusted_proxies: Vec<IpNet>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OidcSection {
    /// The expected `iss`. Discovery needs HTTPS, except on loopback. Required.
    issuer: String,
    /// The expected `aud` of bearer tokens. Required.
    audience: String,
    /// A local copy of the provider's keys for closed networks, reloaded on change. Default: discovery.
    #[serde(default)]
    jwks: PathBuf,
    /// The claim with roles or groups; `realm_access.roles` names a nested claim. Default: `roles`.
    #[serde(default = "roles")]
    role_claim: String,
    /// The claim with site IDs, or `*`. A user without the claim sees no site. Default: everybody sees all sites.
    site_claim: Option<String>,
    /// The name in the audit log; `sub` if the token lacks the claim. Default: `sub`.
    #[serde(default = "subject")]
    name_claim: String,
    /// The claim values that grant each role. If set, no other value counts. Default: the role names.
    roles: Option<BTreeMap<String, List>>,
    /// CAs of the provider, besides the system's.
    ca_file: Option<PathBuf>,
    /// Turns on single sign-on in the console.
    client_id: Option<String>,
    /// Read at each sign-in. Default: a public client.
    client_secret_file: Option<PathBuf>,
    /// Requested besides `openid`. Default: `profile` and `email`.
    scopes: Option<List>,
    /// The `acr` values that show a second factor. They are also requested.
    mfa_acr: Option<List>,
    /// The `amr` values that show a second factor. Default: `mfa`.
    mfa_amr: Option<List>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(transparent)]
struct List(#[serde(deserialize_with = "wardmesh_common::config::list")] Vec<String>);

impl Default for HttpConfig {
    fn default() -> Self {
        Self {
            listen: ([127, 0, 0, 1], 8443).into(),
            advertise: String::new(),
            tls: None,
            admin_token: None,
            oidc: None,
            trust_loopback: None,
            public_url: None,
            session_lifetime: None,
            idle_timeout: None,
            account_key: None,
            require_mfa: false,
            trusted_proxies: Vec::new(),
        }
    }
}

fn roles() -> String {
    "roles".to_owned()
}

fn subject() -> String {
    "sub".to_owned()
}

fn fault(key: &str, text: impl Into<String>) -> Fault {
    (format!("http.{key}"), text.into())
}

impl HttpConfig {
    pub(super) fn check(&self) -> Result<(), Fault> {
        if !self.advertise.is_empty() {
            check_address(&self.advertise).map_err(|cause| fault("advertise", cause))?;
        }
        self.tls.as_ref().map(TlsFiles::load).transpose().map_err(|cause| fault("tls", cause))?;
        self.provider()?;
        self.token()?;
        self.sign_in().map(drop)
    }

    /// Reads the admin token, if there is one.
    pub(crate) fn token(&self) -> Result<Option<AdminToken>, Fault> {
        let token = self.admin_token.as_deref().map(AdminToken::load);
        token.transpose().map_err(|cause| fault("admin_token", cause))
    }

    /// Loads the identity provider, if there is one.
    pub(crate) fn provider(&self) -> Result<Option<Oidc>, Fault> {
        let load =
            |oidc: &OidcSection| Oidc::load(oidc.config()?).map_err(|cause| fault("oidc", cause));
        self.oidc.as_ref().map(load).transpose()
    }

    fn has_single_sign_on(&self) -> bool {
        self.oidc.as_ref().is_some_and(|oidc| oidc.client_id.is_some())
    }

    /// The defaults of the keys whose absence has a meaning of its own.
    pub(super) fn defaults(&self) -> Defaults {
        let settings = SignInSettings::default();
        let defaults = Defaults::default()
            .with("http.trust_loopback", false)
            .with("http.require_mfa", settings.require_mfa)
            .with(
                "http.session_lifetime",
                format!("{}h", settings.session_lifetime.as_secs() / 3_600),
            );
        defaults.with("http.oidc.mfa_amr", self.oidc.as_ref().map(|_| [oidc::MFA_AMR]))
    }

    pub(crate) fn sign_in(&self) -> Result<SignInSettings, Fault> {
        let has_single_sign_on = self.has_single_sign_on();
        if self.trust_loopback == Some(true) && has_single_sign_on {
            return Err(fault("trust_loopback", "must be false if http.oidc.client_id is set"));
        }
        let account_key = self.account_key.as_deref().map(AccountKey::load).transpose();
        let account_key = account_key.map_err(|cause| fault("account_key", cause))?;
        if self.require_mfa && self.trust_loopback == Some(true) {
            return Err(fault("trust_loopback", "must be false if http.require_mfa is set"));
        } else if self.require_mfa && account_key.is_none() && !has_single_sign_on {
            return Err(fault(
                "require_mfa",
                "needs http.account_key or http.oidc.client_id, or nobody could sign in",
            ));
        }
        let session_lifetime = session_span("session_lifetime", self.session_lifetime.as_deref())?
            .unwrap_or(SignInSettings::default().session_lifetime);
        let public_url = self.public_url.as_deref().map(origin).transpose()?;
        let is_https =
            public_url.as_ref().map_or(self.tls.is_some(), |url| url.starts_with("https:"));
        Ok(SignInSettings {
            trust_loopback: self.trust_loopback,
            public_url,
            session_lifetime,
            is_https,
            has_single_sign_on,
            account_key,
            require_mfa: self.require_mfa,
            idle_timeout: session_span("idle_timeout", self.idle_timeout.as_deref())?,
            trusted_proxies: self.trusted_proxies.clone(),
        })
    }
}

fn session_span(key: &str, text: Option<&str>) -> Result<Option<Duration>, Fault> {
    let read = |text: &str| {
        let read = span(text)
            .filter(|span| (Duration::from_secs(1)..=SESSION_LIFETIME_MAX).contains(span));
        read.ok_or_else(|| fault(key, format!("'{text}' is not a duration from 1s to 30d")))
    };
    text.map(read).transpose()
}

fn origin(text: &str) -> Result<String, Fault> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let origin = url.and_then(|url| {
        let origin = url.origin().ascii_serialization();
        (url.as_str() == format!("{origin}/")).then_some(origin)
    });
    origin.ok_or_else(|| {
        fault("public_url", "expected a URL without a path, such as https://wardmesh.example.org")
    })
}

impl OidcSection {
    fn config(&self) -> Result<OidcConfig, Fault> {
        let client = match self.client_id.clone() {
            Some(id) if !id.is_empty() => {
                oidc::endpoint(&self.issuer).map_err(|cause| fault("oidc.issuer", cause))?;
                let client = Client {
                    id,
                    secret_file: self.client_secret_file.clone(),
                    scopes: self.scopes.clone().map(|list| list.0),
                };
                client.secret().map_err(|cause| fault("oidc.client_secret_file", cause))?;
                Some(client)
            }
            None if self.client_secret_file.is_none() && self.scopes.is_none() => None,
            _ => return Err(fault("oidc.client_id", "a value is required for browser sign-in")),
        };
        let roles = self.roles.clone().map(|roles| roles.into_iter().map(mapping).collect());
        Ok(OidcConfig {
            issuer: self.issuer.clone(),
            audience: self.audience.clone(),
            jwks: self.jwks.clone(),
            role_claim: self.role_claim.clone(),
            site_claim: self.site_claim.clone(),
            name_claim: self.name_claim.clone(),
            roles: roles.transpose()?,
            trust: Trust::load(self.ca_file.as_deref())
                .map_err(|cause| fault("oidc.ca_file", cause))?,
            client,
            mfa_acr: self.mfa_acr.clone().map_or_default(|list| list.0),
            mfa_amr: self.mfa_amr.clone().map(|list| list.0),
        })
    }
}

fn mapping((name, List(values)): (String, List)) -> Result<(Role, Vec<String>), Fault> {
    // Accept `_` for `-` in a role's name, because shells allow no hyphen in an environment
    // variable's name.
    let role = Role::ALL.iter().find(|role| role.as_str() == name.replace('_', "-"));
    role.map(|role| (*role, values)).ok_or_else(|| {
        let known: Vec<_> = Role::ALL.iter().map(|role| role.as_str()).collect();
        fault(&format!("oidc.roles.{name}"), format!("unknown role; expected {}", known.join(", ")))
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn load(text: &str) -> Result<SignInSettings, Fault> {
        let text =
            text.replace("[oidc]", "[oidc]\nissuer = 'https://login.example'\naudience = 'w'");
        let http: HttpConfig = toml::from_str(&text).unwrap();
        http.check().and_then(|()| http.sign_in())
    }

    #[test]
    fn loopback_is_trusted_only_by_configuration_or_before_the_first_token() {
        for (text, is_blank, expected) in [
            ("", false, false),
            ("", true, true),
            ("trust_loopback = true", false, true),
            ("trust_loopback = false", true, false),
            ("[oidc]\nclient_id = 'c'", true, false),
        ] {
            assert_eq!(load(text).unwrap().trusts_loopback(|| is_blank), expected, "{text}");
        }
    }

    #[test]
    fn invalid_values_are_refused_with_their_key() {
        for (text, key) in [
            ("trust_loopback = true\n[oidc]\nclient_id = 'c'", "trust_loopback"),
            ("session_lifetime = '0s'", "session_lifetime"),
            ("session_lifetime = '31d'", "session_lifetime"),
            ("public_url = 'wardmesh.example'", "public_url"),
            ("public_url = 'https://example.org/wardmesh'", "public_url"),
            ("[oidc]\nroles = { root = ['x'] }", "oidc.roles.root"),
            ("[oidc]\nscopes = ['groups']", "oidc.client_id"),
            ("[oidc]\nclient_id = 'c'\nclient_secret_file = 'missing'", "oidc.client_secret_file"),
            ("[oidc]\nca_file = 'missing'", "oidc.ca_file"),
        ] {
            assert_eq!(load(text).unwrap_err().0, format!("http.{key}"));
        }
    }
}
