//! HTTP Basic (RFC 7617) on the routes that firewalls fetch, and the tokens of device groups.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use sha2::{Digest, Sha256};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::resources::segmentation::DeviceGroup;

use super::auth::bearer;
use crate::Api;
use crate::access::principal::Principal;

/// Replaces Basic credentials with their password as a bearer token. The user name is ignored.
pub(super) fn as_bearer(headers: &mut HeaderMap) {
    let token = || {
        let (scheme, encoded) =
            headers.get(header::AUTHORIZATION)?.as_bytes().split_at_checked(6)?;
        let decoded = data_encoding::BASE64
            .decode(encoded.trim_ascii())
            .ok()
            .filter(|_| scheme.eq_ignore_ascii_case(b"basic "))?;
        let password = decoded.splitn(2, |byte| *byte == b':').nth(1)?;
        HeaderValue::from_bytes(&[b"Bearer ", password].concat()).ok()
    };
    if let Some(token) = token() {
        headers.insert(header::AUTHORIZATION, token);
    }
}

/// Adds the challenge without which some clients send no password.
pub(super) fn challenge(response: &mut Response) {
    response
        .headers_mut()
        .append(header::WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"wardmesh\""));
}

/// The caller, if it has the token of the group that the path names before its last segment.
pub(super) fn group_reader(api: &Api, request: &Request) -> Option<Principal> {
    let hash = Sha256::digest(bearer(request.headers())?).into();
    let (name, now) = (request.uri().path().rsplit('/').nth(1)?, api.now());
    let state = api.backend.state();
    DeviceGroup::all(&state)
        .find(|group| group.settings.name == name && group.accepts(&hash, now))
        .map(Principal::of_group)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_password_becomes_the_bearer_token() {
        for (given, expected) in [
            ("Basic Znc6YTpi", "Bearer a:b"),
            ("basic OnQ=", "Bearer t"),
            ("Basic !", "Basic !"),
            ("Bearer t", "Bearer t"),
        ] {
            let mut headers =
                HeaderMap::from_iter([(header::AUTHORIZATION, HeaderValue::from_static(given))]);
            as_bearer(&mut headers);
            assert_eq!(headers[header::AUTHORIZATION], expected);
        }
    }
}
