//! The sign-in page, sign-in by password or token, and sign-out.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{ConnectInfo, FromRequest, Request, State};
use axum::http::{HeaderMap, Uri};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use url::form_urlencoded;
use wardmesh_common::id::TenantId;
use wardmesh_console::sign_in::SignIn;

use super::{HOME, oidc};
use crate::Api;
use crate::access::accounts::Claimed;
use crate::access::principal::{Principal, Proof};
use crate::access::{derive, hash};
use crate::http::auth::bearer;
use crate::http::body::{ANONYMOUS_WITHIN, BODY_LENGTH_MAX};
use crate::http::problem::{Problem, kinds};
use crate::http::session::COOKIE;

const PAGE: &str = "/console/sign-in";

/// The cookie that makes the provider ask for credentials again, and its lifetime. Ward workstations are shared.
pub(super) const SIGNED_OUT: &str = "signed_out";
const SIGNED_OUT_FOR: Duration = Duration::from_hours(90 * 24);

const KNOWN_FOR: Duration = Duration::from_hours(90 * 24);

/// Bytes of a return path, which must fit in a cookie.
const RETURN_PATH_LENGTH_MAX: usize = 2_048;

pub(super) fn routes() -> Router<Api> {
    Router::new()
        .route(PAGE, get(show).post(by_token))
        .route("/console/sign-in/password", post(by_password))
        .route("/console/sign-out", post(sign_out))
}

/// A request that needs no credentials, with its query or, if it is a POST from the console, its form.
pub(super) struct Visit {
    pub(super) headers: HeaderMap,
    peer: Option<IpAddr>,
    /// The client, which differs from the peer behind a trusted proxy.
    pub(super) from: Option<IpAddr>,
    fields: HashMap<String, String>,
}

impl FromRequest<Api> for Visit {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let (head, body) = request.into_parts();
        let peer = head.extensions.get::<ConnectInfo<SocketAddr>>().map(|peer| peer.ip());
        let from = api.client_address(&head.headers, &head.extensions);
        let encoded = if head.method.is_safe() {
            head.uri.query().unwrap_or_default().to_owned().into()
        } else {
            api.browser(&head.headers).check_origin()?;
            let _place = api.waiting_place(from)?;
            let read =
                tokio::time::timeout(ANONYMOUS_WITHIN, to_bytes(body, BODY_LENGTH_MAX)).await;
            read.map_err(|_| {
                Problem::new(&kinds::INVALID_BODY, "The form did not arrive in time.")
            })?
            .map_err(|_| {
                Problem::new(
                    &kinds::BODY_TOO_LARGE,
                    format!("The form is larger than {BODY_LENGTH_MAX} bytes."),
                )
            })?
        };
        Ok(Self {
            peer,
            from,
            headers: head.headers,
            fields: form_urlencoded::parse(&encoded).into_owned().collect(),
        })
    }
}

impl Visit {
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(String::as_str)
    }

    pub(super) fn next(&self) -> &str {
        return_path(self.field("next").unwrap_or_default())
    }
}

/// `wanted` if it is a page of the console, or else the first page.
pub(super) fn return_path(wanted: &str) -> &str {
    let path = wanted.split(['?', '#']).next().unwrap_or_default();
    let is_safe = (path == HOME || path.starts_with("/console/"))
        && !path.starts_with("/console/sign-")
        && !path
            .to_ascii_lowercase()
            .replace("%2e", ".")
            .split(['/', '\\'])
            .any(|part| matches!(part, "." | ".."))
        && wanted.len() <= RETURN_PATH_LENGTH_MAX
        && wanted.bytes().all(|byte| byte.is_ascii_graphic());
    if is_safe { wanted } else { HOME }
}

fn with_next(path: &str, next: &str) -> String {
    format!("{path}?next={}", form_urlencoded::byte_serialize(next.as_bytes()).collect::<String>())
}

/// Sends an unknown visitor to sign in, and afterwards back to the page, or to the form that was submitted.
pub(super) fn redirect(api: &Api, request: &Request) -> Response {
    let browser = api.browser(request.headers());
    if bearer(request.headers()).is_some() {
        let from = api.client_address(request.headers(), request.extensions());
        api.refuse(
            "unauthorized",
            &Principal { from, ..Principal::anyone() },
            "console".to_owned(),
        );
    }
    let wanted = if request.method().is_safe() {
        Some(request.uri().clone())
    } else {
        browser.header("referer").and_then(|url| url.parse().ok())
    };
    let wanted = wanted.as_ref().and_then(Uri::path_and_query).map_or(HOME, |path| path.as_str());
    let url = with_next(PAGE, return_path(wanted));
    if api.session_cookie(request.headers()).is_none() {
        return Redirect::to(&url).into_response();
    }
    let mut response = Redirect::to(&format!("{url}&reason=ended")).into_response();
    browser.clear_cookie(&mut response, COOKIE);
    response
}

fn page(api: &Api, visit: &Visit, next: &str, problem: Option<&Problem>) -> Html<String> {
    let mut page = SignIn::returning_to(next);
    page.error = problem.map(Problem::message);
    page.notice = match visit.field("reason") {
        Some("ended") => Some("Your session has ended. Sign in again to continue."),
        Some("password") => Some("Your password is changed. Sign in with the new one."),
        Some("signed-out") => Some("You have signed out."),
        _ => None,
    };
    // The flow's cookie must be set for the host that receives the callback.
    let base = api.sign_in.public_url.as_deref().unwrap_or_default();
    page.provider_url =
        api.sign_in.has_single_sign_on.then(|| with_next(&format!("{base}{}", oidc::START), next));
    page.is_optional = api.trusts(visit.peer);
    page.takes_tokens = !api.sign_in.require_mfa;
    let tenants = api.tenants_with_accounts();
    page.address = visit.field("address").unwrap_or_default();
    page.takes_passwords =
        !tenants.is_empty() || api.sign_in.require_mfa && page.provider_url.is_none();
    let has_others = tenants.iter().any(|tenant| *tenant != TenantId::default_tenant());
    page.tenant = has_others.then(|| visit.field("tenant").unwrap_or_default());
    page.render()
}

/// The sign-in page with the reason for a failure. Rejected credentials are audited.
pub(super) fn failed(api: &Api, visit: &Visit, next: &str, problem: &Problem) -> Response {
    if problem.kind().status == 401 {
        let stranger = Principal { from: visit.from, ..Principal::anyone() };
        api.refuse("unauthorized", &stranger, "sign-in".to_owned());
    }
    (problem.status(), page(api, visit, next, Some(problem))).into_response()
}

/// Replaces the browser's session with a new one for `user`.
pub(super) async fn complete(
    api: &Api,
    visit: &Visit,
    next: &str,
    user: Principal,
    token: Option<[u8; 32]>,
) -> Result<Response, Problem> {
    let user = Principal { from: visit.from, ..user };
    if user.roles.is_empty() {
        api.refuse("denied", &user, "sign-in".to_owned());
        return Err(Problem::new(
            &kinds::FORBIDDEN,
            format!("The account '{}' has no Wardmesh role.", user.name),
        )
        .hint("Ask an administrator to check your groups and 'http.oidc.roles'."));
    }
    api.note_admin_token(&user);
    api.check_second_factor(&user, "The console")?;
    let browser = api.browser(&visit.headers);
    let cookie = api.start_session(&user, token).await?;
    if let Some(previous) = browser.cookie(COOKIE) {
        api.end_session(previous, visit.from).await?;
    }
    let mut response = Redirect::to(next).into_response();
    browser.set_cookie(&mut response, COOKIE, &cookie, None);
    if let Some(mark) = api
        .client_mark(&user.tenant, &user.name)
        .filter(|_| user.proof.credential == Proof::PASSWORD)
    {
        browser.set_cookie(&mut response, &known_cookie(&user.name), &mark, Some(KNOWN_FOR));
    }
    Ok(response)
}

/// The cookie that marks a browser in which a person has signed in. Ward workstations have one for each person.
fn known_cookie(id: &str) -> String {
    format!("known_{:.8}", derive("browser", id.as_bytes()))
}

async fn by_password(State(api): State<Api>, visit: Visit) -> Response {
    let attempt = async {
        let text = |name| visit.field(name).unwrap_or_default().to_owned();
        let tenant = match text("tenant").trim() {
            "" => TenantId::default_tenant(),
            name => {
                name.to_lowercase().parse().map_err(|cause| Problem::field("/tenant", cause))?
            }
        };
        let (address, password, code) = (text("address"), text("password"), text("code"));
        let mut claimed =
            Claimed { tenant, address, password, code, from: visit.from, is_known_client: false };
        let mark = api.browser(&visit.headers).cookie(&known_cookie(&claimed.id()));
        claimed.is_known_client = mark.is_some_and(|mark| api.knows_client(&claimed, mark));
        complete(&api, &visit, visit.next(), api.authenticate(claimed).await?, None).await
    };
    // `authenticate` has audited a failure.
    let again = |problem: Problem| {
        (problem.status(), page(&api, &visit, visit.next(), Some(&problem))).into_response()
    };
    attempt.await.unwrap_or_else(again)
}

async fn show(State(api): State<Api>, visit: Visit) -> Html<String> {
    page(&api, &visit, visit.next(), api.check_sessions_available().err().as_ref())
}

async fn by_token(State(api): State<Api>, visit: Visit) -> Response {
    let attempt = async {
        api.catch_up_anonymously().await?;
        api.check_sessions_available()?;
        let token = visit.field("token").unwrap_or_default().trim();
        let (user, token) = match api.holder(&hash(token)) {
            Some(holder) => (holder, Some(hash(token))),
            None => (api.oidc_user(token.as_bytes()).await?, None),
        };
        complete(&api, &visit, visit.next(), user, token).await
    };
    attempt.await.unwrap_or_else(|problem| failed(&api, &visit, visit.next(), &problem))
}

async fn sign_out(State(api): State<Api>, visit: Visit) -> Result<Response, Problem> {
    api.check_csrf(&visit.headers, visit.field("csrf"))?;
    let mut response = Redirect::to(&format!("{PAGE}?reason=signed-out")).into_response();
    if let Some(cookie) = api.session_cookie(&visit.headers) {
        // A shared workstation must be signed out even while the cluster is down.
        if let Err(problem) = api.end_session(cookie, visit.from).await {
            let problem = problem
                .hint("This browser is signed out, but the session stays valid until it expires.");
            response = failed(&api, &visit, HOME, &problem);
        }
        api.browser(&visit.headers).clear_cookie(&mut response, COOKIE);
        if api.sign_in.has_single_sign_on {
            api.browser(&visit.headers).set_cookie(
                &mut response,
                SIGNED_OUT,
                "1",
                Some(SIGNED_OUT_FOR),
            );
        }
    }
    Ok(response)
}
