//! The `[http]` section as it appears in the file. Loading splits it into [`HttpConfig`], a
//! released struct that cannot gain fields, and [`SignInSettings`].

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use serde::Deserialize;
use url::Url;
use wardmesh_api::tls::TlsFiles;
use wardmesh_common::config::Defaults;
use wardmesh_common::time::span;
use wardmesh_connectors::outbound::Trust;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_query::access::AccountKey;
use wardmesh_query::access::SignInSettings;
use wardmesh_query::access::oidc::{self, Client, OidcConfig, OidcOptions};

use super::{Fault, HttpConfig};

/// The longest session lifetime. An OIDC session keeps the roles that it had at sign-in, so it must
/// not last long.
const SESSION_LIFETIME_MAX: Duration = Duration::from_hours(30 * 24);

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct HttpSection {
    /// Address of the API and the console. Default: `127.0.0.1:8443`.
    listen: Option<SocketAddr>,
    /// The API address that `/api/v1/cluster` shows. Default: the bound address.
    advertise: String,
    /// TLS files, reloaded on change. Set them before listening beyond loopback. Default: plain HTTP.
    tls: Option<TlsFiles>,
    /// File with the admin token.
    admin_token: Option<PathBuf>,
    /// The identity provider.
    oidc: Option<OidcSection>,
    /// Give local requests full access without a token. Default: on, unless there is an admin token or single sign-on.
    trust_loopback: Option<bool>,
    /// The URL at which browsers reach the console, without a path. Default: the request's host.
    public_url: Option<String>,
    /// Lifetime of a console session, at most `30d`. Default: `12h`.
    session_lifetime: Option<String>,
    /// Ends idle sessions. Default: `15m` for local accounts, and none for others.
    idle_timeout: Option<String>,
    /// The key file that turns on local accounts. It is the same on every node.
    account_key: Option<PathBuf>,
    /// Admit only named people with a second factor to the console, approvals and changes to people. Default: `false`.
    require_mfa: bool,
    /// Addresses or networks of proxies whose `X-Forwarded-For` names the client.
    #[serde(deserialize_with = "super::delivery::networks")]
    trusted_proxies: Vec<IpNet>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OidcSection {
    /// The expected `iss`. Discovery needs HTTPS, except on loopback. Required.
    issuer: String,
    /// The expected `aud` of bearer tokens. Required.
    audience: String,
    /// A local copy of the provider's keys for closed networks, reloaded on change. Default: discovery.
    #[serde(default)]
    jwks: PathBuf,
    /// The claim with roles or groups; `realm_access.roles` names a nested claim. Default: `roles`.
    #[serde(default = "oidc::roles")]
    role_claim: String,
    /// The claim with site IDs, or `*`. A user without the claim sees no site. Default: everybody sees all sites.
    site_claim: Option<String>,
    /// The name in the audit log; `sub` if the token lacks the claim. Default: `sub`.
    #[serde(default = "oidc::subject")]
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

#[derive(Deserialize)]
#[serde(transparent)]
struct List(#[serde(deserialize_with = "wardmesh_common::config::list")] Vec<String>);

impl From<HttpSection> for HttpConfig {
    fn from(HttpSection { listen, advertise, tls, admin_token, oidc, .. }: HttpSection) -> Self {
        let oidc = oidc.map(
            |OidcSection { issuer, audience, jwks, role_claim, site_claim, name_claim, .. }| {
                OidcConfig { issuer, audience, jwks, role_claim, site_claim, name_claim }
            },
        );
        Self { listen: listen.unwrap_or(Self::default().listen), advertise, tls, admin_token, oidc }
    }
}

fn fault(key: &str, text: impl Into<String>) -> Fault {
    (format!("http.{key}"), text.into())
}

impl HttpSection {
    /// The defaults of the keys that [`HttpConfig`] lacks.
    pub(super) fn defaults(&self) -> Defaults {
        let settings = SignInSettings::default();
        let is_closed = self.admin_token.is_some()
            || self.require_mfa
            || self.oidc.as_ref().is_some_and(|oidc| oidc.client_id.is_some());
        let defaults = Defaults::default()
            .with("http.trust_loopback", !is_closed)
            .with("http.require_mfa", settings.require_mfa)
            .with(
                "http.session_lifetime",
                format!("{}h", settings.session_lifetime.as_secs() / 3_600),
            );
        defaults.with("http.oidc.mfa_amr", self.oidc.as_ref().map(|_| [oidc::MFA_AMR]))
    }

    pub(super) fn sign_in(self) -> Result<SignInSettings, Fault> {
        let oidc = self.oidc.map(OidcSection::options).transpose()?.unwrap_or_default();
        if self.trust_loopback == Some(true) && oidc.client.is_some() {
            return Err(fault("trust_loopback", "must be false if http.oidc.client_id is set"));
        }
        let account_key = self.account_key.as_deref().map(AccountKey::load).transpose();
        let account_key = account_key.map_err(|cause| fault("account_key", cause))?;
        if self.require_mfa && self.trust_loopback == Some(true) {
            return Err(fault("trust_loopback", "must be false if http.require_mfa is set"));
        } else if self.require_mfa && account_key.is_none() && oidc.client.is_none() {
            return Err(fault(
                "require_mfa",
                "needs http.account_key or http.oidc.client_id, or nobody could sign in",
            ));
        }
        let session_lifetime = session_span("session_lifetime", self.session_lifetime)?
            .unwrap_or(SignInSettings::default().session_lifetime);
        let public_url = self.public_url.as_deref().map(origin).transpose()?;
        let is_https =
            public_url.as_ref().map_or(self.tls.is_some(), |url| url.starts_with("https:"));
        Ok(SignInSettings {
            trust_loopback: self.trust_loopback,
            public_url,
            session_lifetime,
            is_https,
            oidc,
            account_key,
            require_mfa: self.require_mfa,
            idle_timeout: session_span("idle_timeout", self.idle_timeout)?,
            trusted_proxies: self.trusted_proxies,
        })
    }
}

fn session_span(key: &str, text: Option<String>) -> Result<Option<Duration>, Fault> {
    let read = |text: String| {
        let read = span(&text)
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
    fn options(self) -> Result<OidcOptions, Fault> {
        let client = match self.client_id {
            Some(id) if !id.is_empty() => {
                oidc::endpoint(&self.issuer).map_err(|cause| fault("oidc.issuer", cause))?;
                let client = Client {
                    id,
                    secret_file: self.client_secret_file,
                    scopes: self.scopes.map(|list| list.0),
                };
                client.secret().map_err(|cause| fault("oidc.client_secret_file", cause))?;
                Some(client)
            }
            None if self.client_secret_file.is_none() && self.scopes.is_none() => None,
            _ => return Err(fault("oidc.client_id", "a value is required for browser sign-in")),
        };
        Ok(OidcOptions {
            roles: self.roles.map(|roles| roles.into_iter().map(mapping).collect()).transpose()?,
            trust: Trust::load(self.ca_file.as_deref())
                .map_err(|cause| fault("oidc.ca_file", cause))?,
            client,
            mfa_acr: self.mfa_acr.map(|list| list.0).unwrap_or_default(),
            mfa_amr: self.mfa_amr.map(|list| list.0),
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
        toml::from_str::<HttpSection>(&text).unwrap().sign_in()
    }

    #[test]
    fn loopback_is_trusted_as_released_unless_sign_in_is_configured() {
        for (text, has_admin_token, expected) in [
            ("", false, true),
            ("[oidc]", false, true),
            ("", true, false),
            ("trust_loopback = true", true, true),
            ("trust_loopback = false", false, false),
            ("[oidc]\nclient_id = 'c'", false, false),
        ] {
            assert_eq!(load(text).unwrap().trusts_loopback(has_admin_token), expected, "{text}");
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
