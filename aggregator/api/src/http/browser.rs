//! Cookies, and the origin of a browser's request.

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use cookie::{Cookie, SameSite};

use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::SignInSettings;

/// A request's headers, read with the node's settings.
pub(super) struct Browser<'a> {
    settings: &'a SignInSettings,
    headers: &'a HeaderMap,
}

impl Api {
    pub(super) fn browser<'a>(&'a self, headers: &'a HeaderMap) -> Browser<'a> {
        Browser::new(&self.sign_in, headers)
    }

    /// The start of a link that the caller passes on. A request from the node's own process names no host.
    pub(crate) fn console_origin(&self, headers: &HeaderMap) -> String {
        match headers.contains_key(header::HOST) {
            true => self.browser(headers).base_url(),
            false => self.backend.delivery().link_url,
        }
    }
}

impl<'a> Browser<'a> {
    pub(super) fn new(settings: &'a SignInSettings, headers: &'a HeaderMap) -> Self {
        Self { settings, headers }
    }

    pub(super) fn header(&self, name: &str) -> Option<&'a str> {
        self.headers.get(name).map(|value| value.to_str().unwrap_or_default())
    }

    /// With the `__Host-` prefix, other hosts of the domain cannot set the cookie.
    fn cookie_name(&self, name: &str) -> String {
        format!("{}wardmesh_{name}", if self.settings.is_https { "__Host-" } else { "" })
    }

    pub(super) fn cookie(&self, name: &str) -> Option<&'a str> {
        let name = self.cookie_name(name);
        // Other applications' cookies need not be UTF-8.
        let lines = self.headers.get_all(header::COOKIE).into_iter();
        let pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
        let mut cookies = pairs.filter_map(|pair| Cookie::parse(str::from_utf8(pair).ok()?).ok());
        cookies.find(|cookie| cookie.name() == name)?.value_raw().filter(|value| !value.is_empty())
    }

    /// Sets a cookie. Without `lifetime` it lasts until the browser closes.
    pub(super) fn set_cookie(
        &self,
        response: &mut Response,
        name: &str,
        value: &str,
        lifetime: Option<Duration>,
    ) {
        // A Strict cookie would not be sent on the way back from the identity provider.
        let mut cookie = Cookie::build((self.cookie_name(name), value))
            .path("/")
            .http_only(true)
            .same_site(SameSite::Lax)
            .secure(self.is_https())
            .build();
        cookie.set_max_age(lifetime.and_then(|span| span.try_into().ok()));
        if let Ok(line) = HeaderValue::from_str(&cookie.to_string()) {
            response.headers_mut().append(header::SET_COOKIE, line);
        }
    }

    pub(super) fn clear_cookie(&self, response: &mut Response, name: &str) {
        self.set_cookie(response, name, "", Some(Duration::ZERO));
    }

    fn is_https(&self) -> bool {
        self.settings.is_https
            || self.header("x-forwarded-proto") == Some("https")
            || self.header("origin").is_some_and(|origin| origin.starts_with("https:"))
    }

    /// The scheme, host and port at which the browser reaches the console.
    pub(super) fn base_url(&self) -> String {
        self.settings.public_url.clone().unwrap_or_else(|| {
            let scheme = if self.is_https() { "https" } else { "http" };
            format!("{scheme}://{}", self.header("host").unwrap_or("localhost"))
        })
    }

    /// Refuses a request from a page of another origin. Browsers send `Sec-Fetch-Site` only to HTTPS and loopback.
    pub(super) fn check_origin(&self) -> Result<(), Problem> {
        let is_own = match (self.header("sec-fetch-site"), self.header("origin")) {
            (Some(site), _) => matches!(site, "same-origin" | "none"),
            (None, Some(origin)) => {
                self.settings.public_url.as_deref() == Some(origin)
                    || origin
                        .split_once("://")
                        .is_some_and(|(_, host)| self.header("host") == Some(host))
            }
            (None, None) => true,
        };
        is_own.then_some(()).ok_or_else(|| {
            Problem::new(
                &kinds::FORBIDDEN,
                "The request came from another website and was refused.",
            )
            .hint("If a proxy changes the Host header, set 'http.public_url'.")
        })
    }
}
