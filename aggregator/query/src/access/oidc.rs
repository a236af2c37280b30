//! Tokens of an identity provider (OpenID Connect): JWTs (RFC 7519) whose signatures are checked with keys from a file or from discovery.
//!
//! Only asymmetric signatures count, and only with the algorithm that the key is for, so
//! that no public key can serve as a secret (RFC 8725 section 3.1).

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::errors::{Error, ErrorKind};
use jsonwebtoken::jwk::{Jwk, JwkSet, KeyAlgorithm, PublicKeyUse};
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use serde_json::{Map, Value};
use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::outbound::Trust;
use wardmesh_domain::state::resources::credentials::Role;

use super::Reread;

mod code_flow;
mod discovery;
mod logout;
mod second_factor;
#[cfg(any(test, feature = "testkit"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use code_flow::Client;
pub use code_flow::{Flow, Profile, Redeemed};
use discovery::Discovery;
pub use discovery::endpoint;
pub use logout::Logout;
pub use second_factor::{SecondFactor, Stated};

type Claims = Map<String, Value>;

#[derive(Clone, Copy)]
enum Token<'a> {
    /// An ID token for this client.
    Id(&'a str),
    /// A bearer token for this audience.
    Access(&'a str),
    /// An access token that came straight from the token endpoint, for any audience.
    Issued,
}

/// Bytes of a token. Entra ID puts up to 200 group IDs in one.
const TOKEN_LENGTH_MAX: usize = 32 * 1024;

/// The `amr` value of a sign-in with several factors (RFC 8176).
pub const MFA_AMR: &str = "mfa";

/// The start of every Okta user's ID.
const OKTA_USER_PREFIX: &str = "00u";

/// By how much the provider's clock may differ from the agreed time.
const LEEWAY: Duration = Duration::from_secs(60);

/// Bytes of a name that changes are remembered by.
const NAME_LENGTH_MAX: usize = 120;

const ALGORITHMS: &[Algorithm] = &[
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
    Algorithm::PS256,
    Algorithm::PS384,
    Algorithm::PS512,
    Algorithm::RS256,
    Algorithm::RS384,
    Algorithm::RS512,
];

/// Whose tokens count, and what is read from them.
#[derive(Clone, Debug, Default)]
pub struct OidcConfig {
    /// The provider, as its tokens name it (`iss`).
    pub issuer: String,
    /// This API, as the provider names it (`aud`).
    pub audience: String,
    /// A file with the provider's keys (JWKS, RFC 7517), as its `jwks_uri` has them. Read again when it changes.
    /// If the path is empty, the keys come by discovery.
    pub jwks: PathBuf,
    /// The claim with the roles; `realm_access.roles` is a claim within another.
    pub role_claim: String,
    /// The claim with the sites, `*` for all. Without it everybody sees all sites.
    pub site_claim: Option<String>,
    /// The claim with the name that changes are remembered by.
    pub name_claim: String,
    /// The claim values that grant each role. Without a mapping, the role's name does.
    pub roles: Option<Vec<(Role, Vec<String>)>>,
    pub trust: Trust,
    /// Set for browser sign-in.
    pub client: Option<Client>,
    /// The `acr` values that prove a second factor.
    pub mfa_acr: Vec<String>,
    /// The `amr` values that do; `None` for `mfa` (RFC 8176).
    pub mfa_amr: Option<Vec<String>>,
}

/// An identity provider.
pub struct Oidc {
    config: OidcConfig,
    key_file: Option<Reread<JwkSet>>,
    discovery: Arc<Discovery>,
}

/// Whom a token is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bearer {
    /// `oidc:` and the name.
    pub name: String,
    /// The roles that we know among those that it has.
    pub roles: Vec<Role>,
    /// The sites; `None` for all.
    pub sites: Option<Vec<SiteId>>,
    /// Until when.
    pub until: Timestamp,
}

impl Oidc {
    /// Reads the provider's keys if they are in a file.
    ///
    /// # Errors
    /// If the file is invalid, or the issuer is not a URL for discovery.
    pub fn load(config: OidcConfig) -> Result<Self, String> {
        let key_file = if config.jwks.as_os_str().is_empty() {
            endpoint(&config.issuer)
                .map_err(|cause| format!("without jwks, the issuer {cause}"))?;
            None
        } else {
            Some(Reread::load(vec![config.jwks.clone()], |files| {
                let text = files.first().map_or(&[][..], Vec::as_slice);
                let keys: JwkSet = serde_json::from_slice(text)
                    .map_err(|cause| format!("it is no set of keys (JWKS): {cause}"))?;
                if keys.keys.is_empty() { Err("it has no key".to_owned()) } else { Ok(keys) }
            })?)
        };
        let discovery = Discovery::new(&config.issuer, &config.trust);
        Ok(Self { config, key_file, discovery })
    }

    /// The user of a token that is valid at `now`.
    ///
    /// # Errors
    /// The reason for rejecting the token, which the caller may be told.
    pub async fn check(&self, token: &[u8], now: Timestamp) -> Result<Bearer, String> {
        self.check_account(token, now).await.map(|(user, _)| user)
    }

    /// Like [`Self::check`], with the claims that identify the account.
    pub async fn check_account(
        &self,
        token: &[u8],
        now: Timestamp,
    ) -> Result<(Bearer, Profile), String> {
        let claims = self.verify(token, Token::Access(&self.config.audience)).await?;
        let mut profile = self.profile(&claims);
        if let Some(subject) = okta_subject(&claims) {
            subject.clone_into(&mut profile.subject);
        }
        Ok((self.read(&claims, now)?, profile))
    }

    pub fn issuer(&self) -> &str {
        &self.config.issuer
    }

    /// Checks the signature, issuer and audience.
    async fn verify(&self, token: &[u8], kind: Token<'_>) -> Result<Claims, String> {
        let audience =
            if let Token::Id(audience) | Token::Access(audience) = kind { audience } else { "" };
        if token.len() > TOKEN_LENGTH_MAX {
            return Err(format!(
                "the token has {} bytes; the limit is {TOKEN_LENGTH_MAX}",
                token.len()
            ));
        }
        let text = |cause: Error| match cause.kind() {
            ErrorKind::InvalidAudience => format!("the token's audience is not '{audience}'"),
            ErrorKind::InvalidIssuer => {
                format!("the token's issuer is not '{}'", self.config.issuer)
            }
            ErrorKind::InvalidSignature => "the token's signature is invalid".to_owned(),
            ErrorKind::MissingRequiredClaim(name) => format!("the token has no '{name}' claim"),
            _ => "the token is malformed".to_owned(),
        };
        let header = decode_header(token).map_err(text)?;
        let (keys, published) = match &self.key_file {
            Some(file) => (file.latest().await, None),
            None => {
                let published = self.discovery.get(header.kid.as_deref()).await?;
                (Arc::clone(&published.keys), published.metadata.access_token_issuer.clone())
            }
        };
        // AD FS publishes a second issuer for access tokens. Entra ID's version 1 tokens name the same tenant differently.
        let tenant = self
            .config
            .issuer
            .strip_prefix("https://login.microsoftonline.com/")
            .and_then(|rest| rest.strip_suffix("/v2.0"));
        let others = published
            .into_iter()
            .chain(tenant.map(|tenant| format!("https://sts.windows.net/{tenant}/")));
        let issuers: Vec<_> = others
            .filter(|_| !matches!(kind, Token::Id(_)))
            .chain([self.config.issuer.clone()])
            .collect();
        let key = match (&header.kid, keys.keys.as_slice()) {
            (Some(id), _) => keys.find(id).ok_or("the token's signing key is unknown")?,
            (None, [only]) => only,
            (None, _) => return Err("the token does not name its signing key".to_owned()),
        };
        if !ALGORITHMS.contains(&header.alg) || !is_for(key, header.alg) {
            return Err("the token's algorithm is not allowed for its key".to_owned());
        }
        let mut wanted = Validation::new(header.alg);
        wanted.set_audience(&[audience]);
        wanted.set_issuer(&issuers);
        wanted.validate_aud = !matches!(kind, Token::Issued);
        wanted.set_required_spec_claims(if wanted.validate_aud {
            &["exp", "aud", "iss"]
        } else {
            &["exp", "iss"]
        });
        // `read` checks it against the cluster's time.
        wanted.validate_exp = false;
        let key = DecodingKey::from_jwk(key).map_err(text)?;
        Ok(decode::<Claims>(token, &key, &wanted).map_err(text)?.claims)
    }

    fn grants(&self, role: Role, claimed: &[&str]) -> bool {
        let Some(mapping) = &self.config.roles else { return claimed.contains(&role.as_str()) };
        let mut values =
            mapping.iter().filter(|(mapped, _)| *mapped == role).flat_map(|(_, values)| values);
        values.any(|value| claimed.contains(&value.as_str()))
    }

    fn read(&self, claims: &Claims, now: Timestamp) -> Result<Bearer, String> {
        let time = |name: &str| {
            let seconds = claims.get(name).and_then(Value::as_f64).filter(|at| *at >= 0.0)?;
            Some(Timestamp::from_nanos(0).plus(Duration::from_secs(seconds as u64)))
        };
        let until = time("exp").ok_or("the token has no expiry time")?;
        if until.plus(LEEWAY) <= now {
            return Err(format!("the token expired at {until}"));
        }
        if claims.contains_key("nbf") && time("nbf").is_none_or(|from| from > now.plus(LEEWAY)) {
            return Err("the token is not valid yet".to_owned());
        }
        // A program's token has no e-mail address or user name.
        let mut names =
            words(claims, &self.config.name_claim).into_iter().chain(words(claims, "sub"));
        let name = names.find(|name| !name.is_empty()).ok_or("the token has no 'sub' claim")?;
        let name = name.get(..name.floor_char_boundary(NAME_LENGTH_MAX)).unwrap_or_default();
        let roles = words(claims, &self.config.role_claim);
        let roles = Role::ALL.iter().filter(|role| self.grants(**role, &roles));
        let sites = self.config.site_claim.as_deref().map(|claim| words(claims, claim));
        let sites = sites.filter(|sites| !sites.contains(&"*"));
        Ok(Bearer {
            name: format!("oidc:{name}"),
            roles: roles.copied().collect(),
            // Who has none sees none.
            sites: sites.map(|all| all.iter().filter_map(|site| site.parse().ok()).collect()),
            until,
        })
    }
}

/// The subject of the ID tokens of an Okta user, whose access tokens have the login name as `sub`.
/// Other providers use `uid` for a directory's login name, which is no subject.
fn okta_subject(claims: &Claims) -> Option<&str> {
    let user = claims.get("uid")?.as_str()?;
    let has_okta_claims = claims.contains_key("cid") && claims.contains_key("ver");
    (has_okta_claims || user.starts_with(OKTA_USER_PREFIX)).then_some(user)
}

/// Whether a key may check signatures of an algorithm.
fn is_for(key: &Jwk, algorithm: Algorithm) -> bool {
    let common = &key.common;
    common.key_algorithm.is_none_or(|known| known == KeyAlgorithm::from(algorithm))
        && common.public_key_use != Some(PublicKeyUse::Encryption)
}

/// The texts of a claim, which is one or a list; a name with dots may lead into others.
fn words<'a>(claims: &'a Map<String, Value>, name: &str) -> Vec<&'a str> {
    let inner = || {
        let (first, rest) = name.split_once('.')?;
        rest.split('.').try_fold(claims.get(first)?, |value, part| value.get(part))
    };
    match claims.get(name).or_else(inner) {
        Some(Value::String(one)) => vec![one],
        Some(Value::Array(all)) => all.iter().filter_map(Value::as_str).collect(),
        _ => Vec::new(),
    }
}
