//! Gives fuzzed bytes to the readers of a sign-in's cookie and return path.

use std::hint::black_box;

use axum::http::{HeaderMap, HeaderValue, header};

use super::oidc::decode;
use super::sign_in::return_path;
use crate::access::SignInSettings;
use crate::http::browser::Browser;

/// Whether the bytes are a return path, Basic credentials, or a `Cookie` header with the OIDC attempt `flow_0`.
pub fn sign_in(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let path = return_path(&text);
    assert!(HeaderValue::from_str(path).is_ok(), "{path:?} cannot be a Location header");
    (path == text) | has_attempt(bytes) | has_password(bytes)
}

fn has_password(line: &[u8]) -> bool {
    let Ok(line) = HeaderValue::from_bytes(line) else { return false };
    let mut headers = HeaderMap::from_iter([(header::AUTHORIZATION, line.clone())]);
    crate::http::basic::as_bearer(&mut headers);
    headers.get(header::AUTHORIZATION) != Some(&line)
}

fn has_attempt(line: &[u8]) -> bool {
    let Ok(line) = HeaderValue::from_bytes(line) else { return false };
    let (settings, headers) =
        (SignInSettings::default(), HeaderMap::from_iter([(header::COOKIE, line)]));
    let attempt = Browser::new(&settings, &headers).cookie("flow_0").and_then(decode);
    black_box(attempt.map(|(flow, _)| flow.state())).is_some()
}
