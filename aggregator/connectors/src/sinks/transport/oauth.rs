//! Access tokens for SMTP's XOAUTH2, by the client credentials grant (RFC 6749 section 4.4).

use std::cell::RefCell;
use std::time::{Duration, Instant};

use serde_json::Value;
use url::Url;

use super::{Failure, Fault, TIMEOUT, Target};
use crate::outbound::{Trust, describe, is_loopback};

/// The pause after a refused password or client secret. Each attempt counts towards an account's lockout.
pub(super) const AFTER_REFUSED_LOGIN: Duration = Duration::from_mins(15);

const EXCHANGE_SCOPE: &str = "https://outlook.office365.com/.default";

pub(super) struct OAuth {
    agent: ureq::Agent,
    url: Url,
    form: [(&'static str, String); 4],
    token: RefCell<Option<(String, Instant)>>,
}

/// The server that gets the client secret of a mail server's URL.
pub(in crate::sinks) fn token_url(url: &Url) -> Option<Url> {
    let (_, text) = url.query_pairs().filter(|(name, _)| name == "oauth_token_url").last()?;
    Url::parse(&text).ok()
}

impl OAuth {
    /// `None` if the URL has no `oauth_` parameter.
    pub(super) fn of(target: &Target, trust: &Trust) -> Result<Option<Self>, String> {
        let mut given: std::collections::BTreeMap<_, _> = target
            .url
            .query_pairs()
            .into_owned()
            .filter(|(name, _)| name.starts_with("oauth_"))
            .collect();
        if given.is_empty() {
            return Ok(None);
        }
        let url = given
            .remove("oauth_token_url")
            .and(token_url(&target.url))
            .filter(|url| url.scheme() == "https" || is_loopback(url));
        let scope = given.remove("oauth_scope").unwrap_or_else(|| EXCHANGE_SCOPE.to_owned());
        let (Some(url), Some(id), Some(secret), true) =
            (url, given.remove("oauth_client_id"), target.secret.clone(), given.is_empty())
        else {
            return Err("OAuth needs ?oauth_token_url=https://...&oauth_client_id=ID, optionally oauth_scope, and the client secret in --secret-file".to_owned());
        };
        let form = [
            ("grant_type", "client_credentials".to_owned()),
            ("client_id", id),
            ("client_secret", secret),
            ("scope", scope),
        ];
        Ok(Some(Self { agent: trust.agent(&url, TIMEOUT), url, form, token: RefCell::default() }))
    }

    pub(super) fn token(&self) -> Result<String, Failure> {
        if let Some((token, _)) =
            self.token.borrow().as_ref().filter(|(_, until)| Instant::now() < *until)
        {
            return Ok(token.clone());
        }
        let request = self.agent.post(self.url.as_str()).header("via", "1.1 wardmesh");
        let mut response = request
            .send_form(self.form.clone())
            .map_err(|cause| format!("cannot get an OAuth token: {}", describe(cause)))?;
        let answer: Value =
            response.body_mut().with_config().limit(1 << 20).read_json().unwrap_or_default();
        let Some(token) = answer["access_token"].as_str() else {
            let code = answer["error"].as_str().filter(|code| {
                code.len() < 40
                    && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
            });
            let kind = if matches!(response.status().as_u16(), 400 | 401) {
                Fault::Held(AFTER_REFUSED_LOGIN)
            } else {
                Fault::Passing
            };
            return Err(Failure::new(
                format!(
                    "the OAuth server answered HTTP {} ({})",
                    response.status(),
                    code.unwrap_or("no token")
                ),
                kind,
            ));
        };
        let life = Duration::from_secs(answer["expires_in"].as_u64().unwrap_or(0).min(86_400) / 2);
        self.token.replace(Some((token.to_owned(), Instant::now() + life)));
        Ok(token.to_owned())
    }
}
