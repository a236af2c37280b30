//! Who asks, and whether they may. Every route passes here; an answer without a principal is a fault of the node.
//!
//! A bearer token or a session cookie names the caller. With `http.trust_loopback`, a direct request from the node's own
//! host needs neither. That is unsafe behind a proxy that adds no header, and with `kubectl port-forward`.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use axum::extract::{ConnectInfo, MatchedPath, Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use sha2::{Digest, Sha256};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::TOKEN_HINT;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::credentials::Credential;

use super::exports::Export;
use super::operation::{self, Cost, Credentials, Operation};
use super::problem::{Problem, kinds};
use super::session::CSRF_HEADER;
use super::{basic, no_method};
use crate::Api;
use crate::access::known::Notice;
use crate::access::principal::{Principal, Proof};
use crate::query::access::rights::{Rights, Shown};

/// How exactly it is remembered when a token was used last: each time would be a write for each read.
const USED_WITHIN: Duration = Duration::from_hours(1);

/// The layer of the API.
pub(crate) async fn identify(State(api): State<Api>, mut request: Request, next: Next) -> Response {
    let operation = Operation::of(&request);
    if operation.is_some_and(|operation| operation.permit.is_open()) {
        return without_name(request, next).await;
    }
    let route = request.extensions().get::<MatchedPath>().cloned();
    let route = route.as_ref().map(MatchedPath::as_str);
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>().map(|info| info.0.ip());
    let from = api.client_address(request.headers(), request.extensions());
    let asked = format!("{} {}", request.method(), route.unwrap_or("unknown"));
    let credentials = operation.map_or(Credentials::Bearer, |operation| operation.credentials);
    let accepts_basic = credentials != Credentials::Bearer;
    if accepts_basic {
        basic::as_bearer(request.headers_mut());
    }
    if credentials == Credentials::Group
        && let Some(reader) = basic::group_reader(&api, &request)
    {
        return serve(&api, Principal { from, ..reader }, operation, request, next).await;
    }
    let principal = match api.who(request.headers(), peer).await {
        Ok(principal) => Principal { from, ..principal },
        Err(problem) if problem.kind().status != 401 => return problem.into_response(),
        Err(problem) => {
            let stranger = Principal { from, ..Principal::anyone() };
            api.refuse("unauthorized", &stranger, asked);
            let mut response = problem.into_response();
            if accepts_basic {
                basic::challenge(&mut response);
            }
            return response;
        }
    };
    if request.extensions().get::<Internal>().is_none() {
        api.note_admin_token(&principal);
    }
    let permitted = match (operation, route) {
        (Some(operation), _) => operation.permit.check(&principal),
        // There is nothing to protect: the answer is that there is no such route.
        (None, None) => Ok(()),
        (None, Some(route)) => {
            let problem = no_method(request.method().clone(), request.uri().clone()).await;
            let allow = HeaderValue::from_str(&operation::methods(route))
                .ok()
                .map(|all| (header::ALLOW, all));
            return (HeaderMap::from_iter(allow), problem).into_response();
        }
    };
    let permitted = permitted.and_then(|()| {
        let headers = request.headers();
        if request.method().is_safe() {
            Ok(())
        } else {
            api.check_csrf(headers, api.browser(headers).header(CSRF_HEADER))
        }
    });
    if let Err(problem) = permitted {
        api.refuse("denied", &principal, asked);
        return problem.into_response();
    }
    let cost = operation.map_or(Cost::Page, |operation| operation.cost);
    let _memory = match super::budget::admit(&api.memory, &principal, &request, cost).await {
        Ok(claim) => claim,
        Err(problem) => return problem.into_response(),
    };
    if !request.method().is_safe() {
        api.backend.clock_settled().await;
    }
    serve(&api, principal, operation, request, next).await
}

/// Passes an admitted request to its route, and audits it if it is an export.
async fn serve(
    api: &Api,
    caller: Principal,
    operation: Option<&Operation>,
    mut request: Request,
    next: Next,
) -> Response {
    let extensions = request.extensions();
    let is_audited = request.method() == Method::GET && extensions.get::<Internal>().is_none();
    let is_console = extensions.get::<FromConsole>().is_some();
    let export = operation
        .filter(|_| is_audited)
        .and_then(|operation| Export::of(operation, request.uri(), is_console));
    let export = export.map(|export| (export, caller.clone()));
    request.extensions_mut().insert(caller);
    let response = next.run(request).await;
    if let Some((export, caller)) = export.filter(|(export, _)| export.is_made_by(&response)) {
        api.audit_export(&caller, export).await;
    }
    response
}

/// Marks a request that the node's own process makes.
#[derive(Clone, Copy)]
pub(super) struct Internal;

/// Marks a request that the console makes for a page.
#[derive(Clone, Copy)]
pub(super) struct FromConsole;

/// The layer of probes and of their own port, where nobody says who it is.
pub(crate) async fn without_name(mut request: Request, next: Next) -> Response {
    request.extensions_mut().insert(Principal::anyone());
    next.run(request).await
}

impl Api {
    pub(crate) async fn who(
        &self,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Principal, Problem> {
        // Without a leader, waiting settles nothing.
        if self.backend.unsettled_clock().is_some() && self.backend.clock_offset().is_some() {
            self.backend.clock_settled().await;
        }
        if let Some(token) = bearer(headers) {
            return match self.holder(&Sha256::digest(token).into()) {
                Some(holder) => Ok(holder),
                None => self.oidc_user(token).await,
            };
        }
        if let Some(cookie) = self.session_cookie(headers) {
            return self.session_user(cookie).await;
        }
        if headers.contains_key(header::AUTHORIZATION) {
            return Err(invalid_token());
        }
        if self.trusts(peer) && is_direct(headers) {
            return Ok(Principal::admin("host").showing("loopback", ""));
        }
        let detail = "A bearer token is required. Only direct requests from the node's own \
            host are exempt, and only if 'http.trust_loopback' is on.";
        let hint = if self.backend.founder().is_none() && self.backend.state().cluster().is_none() {
            "This node has no tokens yet. To initialise a cluster, set 'http.admin_token' and send that token."
        } else {
            TOKEN_HINT
        };
        Err(Problem::new(&kinds::UNAUTHORIZED, detail).hint(hint))
    }

    /// Whether direct requests from an address need no credentials.
    pub(super) fn trusts(&self, peer: Option<IpAddr>) -> bool {
        peer.is_some_and(|ip| ip.to_canonical().is_loopback())
            && self.sign_in.trusts_loopback(|| {
                // A restarted node knows its members before it has replayed its state.
                self.backend.founder().is_none() && self.backend.status().members.is_empty()
            })
    }

    /// The user of a JWT from the identity provider.
    pub(super) async fn oidc_user(&self, token: &[u8]) -> Result<Principal, Problem> {
        let oidc =
            self.backend.oidc().filter(|_| token.contains(&b'.')).ok_or_else(invalid_token)?;
        let (user, profile) = oidc.check_account(token, self.now()).await.map_err(|cause| {
            Problem::new(&kinds::UNAUTHORIZED, format!("OIDC authentication failed: {cause}."))
        })?;
        let user = Principal::known_elsewhere(user).showing("oidc-token", oidc.issuer());
        Ok(self.admit_bearer(user, &profile).await?)
    }

    /// The holder of a valid admin or API token, by its hash.
    pub(super) fn holder(&self, hash: &[u8; 32]) -> Option<Principal> {
        let now = self.now();
        let state = self.backend.state();
        // The token that was given to the node is the administrator's, in place of the one that the cluster was founded with:
        // whoever configures a node has all that is on it, and another one is given where that became known.
        let admin = self.backend.founder().or_else(|| state.admin_token());
        if admin.is_some_and(|known| same(hash, &known)) {
            return Some(Principal::admin("admin").showing(Proof::ADMIN_TOKEN, ""));
        }
        let credential = state.credential(hash)?;
        let rights = Rights::of(&state, Shown::Token(credential), now)?;
        self.note_use(credential, now);
        Some(rights.given_to(Principal::of(credential)))
    }

    /// Raises a finding, at most once a minute, if the admin token is used although named people are required.
    pub(super) fn note_admin_token(&self, caller: &Principal) {
        let is_reported = self.sign_in.require_mfa && caller.proof.credential == Proof::ADMIN_TOKEN;
        if is_reported && self.has_people() {
            let title = format!("The admin token was used from {}", caller.address());
            self.report_access(
                &caller.tenant,
                RuleName::AdminTokenUsed,
                "admin token",
                Severity::High,
                title,
            );
        }
    }

    /// Has it remembered that a token is used, once in a while.
    fn note_use(&self, credential: &Credential, now: Timestamp) {
        let id = credential.grant.id();
        let is_known = credential.used_at.is_some_and(|at| now.since(at) < USED_WITHIN);
        if is_known || !self.known.is_due(Notice::TokenUsed(id)) {
            return;
        }
        let action = Intent::Use(id).into_action(credential.tenant.clone());
        let backend = std::sync::Arc::clone(&self.backend);
        tokio::spawn(async move {
            if let Err(cause) = backend.propose(action).await {
                tracing::debug!(%cause, "the use of a token is not remembered yet");
            }
        });
    }
}

fn invalid_token() -> Problem {
    Problem::new(&kinds::UNAUTHORIZED, "The token is invalid, expired or revoked.")
}

/// The token of a `Bearer` credential (RFC 6750 section 2.1); the scheme in any case.
pub(super) fn bearer(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.as_bytes().split_at_checked(7)?;
    scheme.eq_ignore_ascii_case(b"bearer ").then(|| token.trim_ascii())
}

/// Takes the same time wherever the first difference is.
pub(super) fn same(one: &[u8; 32], other: &[u8; 32]) -> bool {
    let differences = one.iter().zip(other).fold(0, |sum, (a, b)| sum | (a ^ b));
    std::hint::black_box(differences) == 0
}

/// Whether no proxy forwarded it, and no web page sent it that is not this server's own: neither one
/// of another origin nor one whose name was pointed here (DNS rebinding).
fn is_direct(headers: &HeaderMap) -> bool {
    let text = |name: HeaderName| headers.get(name).map(|value| value.to_str().unwrap_or_default());
    let forwarded = ["forwarded", "x-forwarded-for", "x-real-ip", "via"];
    let proxied = forwarded.iter().any(|name| headers.contains_key(*name));
    let host = text(header::HOST);
    let origin = text(header::ORIGIN).map(|origin| origin.split_once("://").map(|(_, host)| host));
    let own_page = origin.is_none_or(|origin| origin.is_some() && origin == host);
    let fetched = text(HeaderName::from_static("sec-fetch-site"));
    let own_site = fetched.is_none_or(|site| matches!(site, "same-origin" | "none"));
    !proxied && own_page && own_site && host.is_none_or(is_own_name)
}

fn is_own_name(host: &str) -> bool {
    let name = match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or_default(),
        None => host.split(':').next().unwrap_or_default(),
    };
    name.eq_ignore_ascii_case("localhost") || name.parse::<IpAddr>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_or_a_foreign_page_is_not_the_own_host() {
        let host = ("host", "127.0.0.1:8443");
        let cases: &[(&[(&'static str, &'static str)], bool)] = &[
            (&[], true),
            (&[("host", "localhost:8443")], true),
            (&[("host", "[::1]:8443")], true),
            (&[("host", "rebound.example:8443")], false),
            (&[("x-forwarded-for", "192.0.2.7")], false),
            (&[host, ("origin", "http://127.0.0.1:8443")], true),
            (&[host, ("origin", "https://127.0.0.1:8443")], true),
            (&[host, ("origin", "http://evil.example")], false),
            (&[host, ("origin", "null")], false),
            (&[host, ("sec-fetch-site", "cross-site")], false),
            (&[host, ("sec-fetch-site", "same-origin")], true),
        ];
        for (headers, expected) in cases {
            let all = headers.iter().map(|(name, value)| {
                (HeaderName::from_static(name), HeaderValue::from_static(value))
            });
            assert_eq!(is_direct(&all.collect()), *expected, "{headers:?}");
        }
    }
}
