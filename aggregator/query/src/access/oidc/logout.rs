//! Logout tokens (OpenID Connect Back-Channel Logout 1.0, section 2.6).

use super::{LEEWAY, Oidc, Token, words};
use serde_json::Value;
use std::time::Duration;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::PersonalCredential;

const EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// The sign-ins that a provider has ended: one of its sessions, or else all of one user.
pub struct Logout {
    subject: Option<String>,
    session: Option<String>,
}

impl Logout {
    pub fn names(&self, sign_in: &PersonalCredential) -> bool {
        let is_user = self.subject.as_ref().map(|subject| *subject == sign_in.subject);
        match self.session.as_ref().filter(|_| !sign_in.provider_session.is_empty()) {
            Some(session) => *session == sign_in.provider_session && is_user != Some(false),
            None => is_user == Some(true),
        }
    }
}

impl Oidc {
    pub async fn read_logout(&self, token: &str, now: Timestamp) -> Result<Logout, String> {
        let claims = self.verify(token.as_bytes(), Token::Id(&self.client()?.id)).await?;
        let expiry = claims.get("exp").and_then(Value::as_f64).unwrap_or_default();
        if Timestamp::EPOCH.plus(Duration::from_secs(expiry as u64)).plus(LEEWAY) <= now {
            return Err("the token has expired".to_owned());
        }
        if claims.contains_key("nonce")
            || claims.get("events").and_then(|events| events.get(EVENT)).is_none()
        {
            return Err("the token is no logout token".to_owned());
        }
        let [subject, session] = ["sub", "sid"].map(|name| {
            words(&claims, name).into_iter().find(|text| !text.is_empty()).map(str::to_owned)
        });
        if subject.is_none() && session.is_none() {
            return Err("the token has neither 'sub' nor 'sid'".to_owned());
        }
        Ok(Logout { subject, session })
    }
}
