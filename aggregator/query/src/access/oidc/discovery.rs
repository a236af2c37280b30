//! Fetches and caches a provider's endpoints and keys (OpenID Connect Discovery 1.0, section 4).
//!
//! Nothing is fetched at start, and the last good copy stays in use, so a provider's outage does not stop a node.

use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::jwk::JwkSet;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::time::Instant;
use ureq::http::Response;
use url::Url;
use wardmesh_connectors::outbound::{Trust, is_loopback};

/// Pause between two fetches, however many tokens name unknown keys.
const FETCH_INTERVAL_MIN: Duration = Duration::from_secs(5);

/// Age at which keys are fetched again, so that a withdrawn key stops working.
const CACHE_AGE_MAX: Duration = Duration::from_secs(300);

/// Time for one request. A sign-in makes up to four.
pub(super) const TIMEOUT: Duration = Duration::from_secs(6);

/// Bytes of a response; key sets with certificate chains have some tens of KiB.
const RESPONSE_BYTES_MAX: u64 = 1024 * 1024;

#[derive(Deserialize)]
pub(super) struct Metadata {
    issuer: String,
    pub(super) access_token_issuer: Option<String>,
    jwks_uri: String,
    pub(super) authorization_endpoint: Option<String>,
    pub(super) token_endpoint: Option<String>,
    pub(super) userinfo_endpoint: Option<String>,
    pub(super) scopes_supported: Option<Vec<String>>,
    pub(super) token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

pub(super) struct Published {
    pub(super) metadata: Metadata,
    pub(super) keys: Arc<JwkSet>,
    at: Instant,
}

type Outcome = Result<Arc<Published>, String>;

/// The end of the latest fetch and its outcome.
type Attempt = Option<(Instant, Outcome)>;

pub(super) struct Discovery {
    issuer: String,
    trust: Trust,
    cached: parking_lot::Mutex<Option<Arc<Published>>>,
    /// Locked during a fetch.
    attempt: Arc<Mutex<Attempt>>,
}

impl Discovery {
    pub(super) fn new(issuer: &str, trust: &Trust) -> Arc<Self> {
        let (cached, attempt) = Default::default();
        Arc::new(Self { issuer: issuer.to_owned(), trust: trust.clone(), cached, attempt })
    }

    /// The provider's documents, fetched again if they are old or lack the key `wanted`.
    pub(super) async fn get(self: &Arc<Self>, wanted: Option<&str>) -> Outcome {
        let cached = self.cached.lock().clone();
        let attempt = Arc::clone(&self.attempt);
        match cached.filter(|cached| wanted.is_none_or(|id| cached.keys.find(id).is_some())) {
            None => self.refresh(attempt.lock_owned().await).await,
            Some(cached) if cached.at.elapsed() < CACHE_AGE_MAX => Ok(cached),
            // Only one request waits for the provider.
            Some(cached) => match attempt.try_lock_owned() {
                Ok(attempt) => self.refresh(attempt).await.or(Ok(cached)),
                Err(_) => Ok(cached),
            },
        }
    }

    async fn refresh(self: &Arc<Self>, mut attempt: OwnedMutexGuard<Attempt>) -> Outcome {
        if let Some((at, outcome)) = &*attempt
            && at.elapsed() < FETCH_INTERVAL_MIN
        {
            return outcome.clone();
        }
        let this = Arc::clone(self);
        // The task owns the lock, so a caller that disconnects cannot start a second fetch.
        let task = tokio::task::spawn_blocking(move || {
            let outcome = this.fetch();
            match &outcome {
                Ok(published) => *this.cached.lock() = Some(Arc::clone(published)),
                Err(cause) => tracing::warn!(cause, "OIDC discovery failed"),
            }
            *attempt = Some((Instant::now(), outcome.clone()));
            outcome
        });
        task.await.map_err(|cause| cause.to_string())?
    }

    fn fetch(&self) -> Outcome {
        let base = self.issuer.trim_end_matches('/');
        let metadata: Metadata =
            self.download(&format!("{base}/.well-known/openid-configuration"))?;
        if metadata.issuer != self.issuer {
            return Err(format!(
                "the provider's issuer is '{}', but http.oidc.issuer is '{}'",
                metadata.issuer, self.issuer
            ));
        }
        let set: Value = self.download(&metadata.jwks_uri)?;
        // RFC 7517 section 5: keys that are not understood are ignored.
        let keys = set["keys"].as_array().into_iter().flatten();
        let keys: Vec<_> =
            keys.filter_map(|key| serde_json::from_value(key.clone()).ok()).collect();
        if keys.is_empty() {
            return Err(format!("{} has no usable key", metadata.jwks_uri));
        }
        Ok(Arc::new(Published { metadata, keys: Arc::new(JwkSet { keys }), at: Instant::now() }))
    }

    fn download<T: DeserializeOwned>(&self, url: &str) -> Result<T, String> {
        let url = endpoint(url)?;
        read_json(&url, self.trust.agent(&url, TIMEOUT).get(url.as_str()).call())
    }
}

/// Parses a URL of the provider, which must use HTTPS unless it is on loopback.
pub fn endpoint(text: &str) -> Result<Url, String> {
    Url::parse(text)
        .ok()
        .filter(|url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url)))
        .ok_or_else(|| {
            format!("'{text}' must be an https URL; plain HTTP is allowed on loopback only")
        })
}

/// Reads a successful response, or describes the error (RFC 6749 section 5.2).
pub(super) fn read_json<T: DeserializeOwned>(
    url: &Url,
    response: Result<Response<ureq::Body>, ureq::Error>,
) -> Result<T, String> {
    let failed = |cause: ureq::Error| format!("cannot fetch {url}: {cause}");
    let mut response = response.map_err(failed)?;
    let body = response
        .body_mut()
        .with_config()
        .limit(RESPONSE_BYTES_MAX)
        .read_to_vec()
        .map_err(failed)?;
    if response.status().is_success() {
        return serde_json::from_slice(&body)
            .map_err(|cause| format!("invalid response from {url}: {cause}"));
    }
    let error: Value = serde_json::from_slice(&body).unwrap_or_default();
    let code = error["error"].as_str().map(|code| format!(" ({code:.100})")).unwrap_or_default();
    Err(format!("{url} answered {}{code}", response.status()))
}
