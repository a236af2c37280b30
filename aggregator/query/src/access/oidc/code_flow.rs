//! The authorisation code flow (OpenID Connect Core 1.0, section 3.1) with PKCE (RFC 7636).

use std::path::PathBuf;

use data_encoding::{BASE64, BASE64URL_NOPAD};
use serde::Deserialize;
use serde_json::Value;
use sha2::{Digest, Sha256};
use url::{Url, form_urlencoded};
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::outbound::Trust;

use super::discovery::{Metadata, TIMEOUT, endpoint, read_json};
use super::{Bearer, Claims, Oidc, SecondFactor, Token, words};
use crate::access::derive;

/// The console's registration at the provider.
#[derive(Clone, Debug)]
pub struct Client {
    pub id: String,
    /// `None` for a public client.
    pub secret_file: Option<PathBuf>,
    /// `None` for `profile` and `email`, if the provider has them.
    pub scopes: Option<Vec<String>>,
}

/// One attempt to sign in. The browser holds it, so any node can complete it.
#[derive(Clone)]
pub struct Flow {
    /// The random value from which `state`, `nonce` and the PKCE verifier derive.
    pub secret: String,
    pub redirect_uri: String,
}

impl Flow {
    pub fn state(&self) -> String {
        derive("state", self.secret.as_bytes())
    }

    fn nonce(&self) -> String {
        derive("nonce", self.secret.as_bytes())
    }

    fn verifier(&self) -> String {
        derive("verifier", self.secret.as_bytes())
    }
}

/// A completed sign-in at the provider.
pub struct Redeemed {
    pub user: Bearer,
    pub profile: Profile,
    /// The reason why the user has no role.
    pub gap: Option<String>,
}

/// The claims about a person and a sign-in. An absent one is empty.
pub struct Profile {
    pub name: String,
    pub address: String,
    pub subject: String,
    pub session: String,
    pub has_second_factor: bool,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: Option<String>,
}

impl Client {
    /// Reads the secret at each use, so that it can be rotated without a restart.
    pub fn secret(&self) -> Result<Option<String>, String> {
        let Some(path) = &self.secret_file else { return Ok(None) };
        match std::fs::read_to_string(path) {
            Ok(text) if text.trim().is_empty() => Err(format!("{} is empty", path.display())),
            Ok(text) => Ok(Some(text.trim().to_owned())),
            Err(cause) => Err(format!("cannot read {}: {cause}", path.display())),
        }
    }

    fn scope(&self, metadata: &Metadata) -> String {
        let mut scopes = vec!["openid"];
        match &self.scopes {
            Some(own) => {
                scopes.extend(own.iter().map(String::as_str).filter(|scope| *scope != "openid"))
            }
            None => scopes.extend(
                ["profile", "email"]
                    .into_iter()
                    .filter(|scope| supports(metadata.scopes_supported.as_deref(), scope)),
            ),
        }
        scopes.join(" ")
    }

    fn redeem(
        &self,
        trust: &Trust,
        metadata: &Metadata,
        flow: &Flow,
        code: &str,
    ) -> Result<Tokens, String> {
        let url = endpoint(
            metadata.token_endpoint.as_deref().ok_or("the provider has no token endpoint")?,
        )?;
        let (verifier, secret) = (flow.verifier(), self.secret()?);
        let mut request = trust.agent(&url, TIMEOUT).post(url.as_str());
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", flow.redirect_uri.as_str()),
            ("code_verifier", verifier.as_str()),
        ];
        let methods = metadata.token_endpoint_auth_methods_supported.as_deref();
        match secret.as_deref() {
            Some(secret) if supports(methods, "client_secret_basic") => {
                // RFC 6749 section 2.3.1: both parts are form-encoded first.
                let parts = [self.id.as_str(), secret].map(|part| {
                    form_urlencoded::byte_serialize(part.as_bytes()).collect::<String>()
                });
                request = request.header(
                    "authorization",
                    format!("Basic {}", BASE64.encode(parts.join(":").as_bytes())),
                );
            }
            Some(secret) => {
                form.extend([("client_id", self.id.as_str()), ("client_secret", secret)])
            }
            None => form.push(("client_id", self.id.as_str())),
        }
        read_json(&url, request.send_form(form))
    }
}

fn supports(listed: Option<&[String]>, wanted: &str) -> bool {
    listed.is_none_or(|listed| listed.iter().any(|one| one == wanted))
}

impl Oidc {
    pub(super) fn client(&self) -> Result<&Client, &'static str> {
        self.config.client.as_ref().ok_or("http.oidc.client_id is not set")
    }

    /// The provider's page at which a sign-in starts.
    pub async fn authorisation_url(&self, flow: &Flow) -> Result<Url, String> {
        let (client, published) = (self.client()?, self.discovery.get(None).await?);
        let url = published.metadata.authorization_endpoint.as_deref();
        let mut url = endpoint(url.ok_or("the provider has no authorisation endpoint")?)?;
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &client.id)
            .append_pair("redirect_uri", &flow.redirect_uri)
            .append_pair("scope", &client.scope(&published.metadata))
            .append_pair("state", &flow.state())
            .append_pair("nonce", &flow.nonce())
            .append_pair(
                "code_challenge",
                &BASE64URL_NOPAD.encode(&Sha256::digest(flow.verifier())),
            )
            .append_pair("code_challenge_method", "S256");
        if !self.config.mfa_acr.is_empty() {
            url.query_pairs_mut().append_pair("acr_values", &self.config.mfa_acr.join(" "));
        }
        Ok(url)
    }

    /// Exchanges an authorisation code for the user's identity.
    pub async fn redeem(
        &self,
        flow: Flow,
        code: String,
        now: Timestamp,
    ) -> Result<(Redeemed, SecondFactor), String> {
        let (client, published) = (self.client()?.clone(), self.discovery.get(None).await?);
        let (id, nonce, trust) = (client.id.clone(), flow.nonce(), self.config.trust.clone());
        let userinfo = published.metadata.userinfo_endpoint.clone();
        let tokens =
            blocking(move || client.redeem(&trust, &published.metadata, &flow, &code)).await?;
        let mut claims = self.verify(tokens.id_token.as_bytes(), Token::Id(&id)).await?;
        if claims.get("nonce").and_then(Value::as_str) != Some(nonce.as_str()) {
            return Err("the ID token's nonce belongs to another sign-in".to_owned());
        }
        if claims.get("azp").is_some_and(|party| *party != id) {
            return Err("the ID token was issued to another client (azp)".to_owned());
        }
        // Keycloak puts roles only into the access token.
        if let Some(token) = &tokens.access_token
            && let Ok(more) = self.verify(token.as_bytes(), Token::Issued).await
            && more.get("sub") == claims.get("sub")
        {
            more.into_iter().for_each(|(name, value)| _ = claims.entry(name).or_insert(value));
        }
        if let Some((url, token)) = userinfo.zip(tokens.access_token)
            && let Err(cause) = self.complete(&mut claims, &url, token).await
        {
            // A missing claim grants nothing.
            tracing::warn!(cause, "cannot read the claims that the ID token lacks");
        }
        let user = self.read(&claims, now)?;
        let gap = user.roles.is_empty().then(|| self.missing_role(&claims));
        let redeemed = Redeemed { user, profile: self.profile(&claims), gap };
        Ok((redeemed, SecondFactor::read(&claims, &self.config)))
    }

    pub(super) fn profile(&self, claims: &Claims) -> Profile {
        let text = |name| words(claims, name).first().copied().unwrap_or_default().to_owned();
        Profile {
            name: text("name"),
            address: text("email"),
            subject: text("sub"),
            session: text("sid"),
            has_second_factor: SecondFactor::read(claims, &self.config) == SecondFactor::Used,
        }
    }

    fn missing_role(&self, claims: &Claims) -> String {
        let claim = &self.config.role_claim;
        let has_overage = claims.contains_key("hasgroups")
            || claims.get("_claim_names").is_some_and(|names| names.get(claim).is_some());
        match words(claims, claim).len() {
            0 if has_overage => format!(
                "The user is in too many groups, so the provider sent an overage claim instead of '{claim}'. Use app roles, or emit only the groups that are assigned to the application."
            ),
            0 => format!(
                "The claim '{claim}' is absent from the tokens and from UserInfo. Add it at the provider, or change 'http.oidc.role_claim'."
            ),
            count => format!(
                "The claim '{claim}' has {count} values, and 'http.oidc.roles' maps none of them."
            ),
        }
    }

    /// Adds the claims that a provider serves only at its UserInfo endpoint (section 5.4).
    async fn complete(&self, claims: &mut Claims, url: &str, token: String) -> Result<(), String> {
        let config = &self.config;
        let mut needed =
            [&config.role_claim, &config.name_claim].into_iter().chain(&config.site_claim);
        if claims.contains_key("email") && needed.all(|name| !words(claims, name).is_empty()) {
            return Ok(());
        }
        let (url, trust) = (endpoint(url)?, self.config.trust.clone());
        let more: Claims = blocking(move || {
            let request = trust.agent(&url, TIMEOUT).get(url.as_str());
            read_json(&url, request.header("authorization", format!("Bearer {token}")).call())
        })
        .await?;
        if more.get("sub") != claims.get("sub") {
            return Err("the UserInfo response is about another subject".to_owned());
        }
        for (name, value) in more {
            claims.entry(name).or_insert(value);
        }
        Ok(())
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, String> + Send + 'static,
) -> Result<T, String> {
    tokio::task::spawn_blocking(work).await.map_err(|cause| cause.to_string())?
}
