//! The HTTP client of every connector, and the pause after its failures. No error contains a URL or a secret.

use std::time::Duration;

use data_encoding::BASE64;
use serde_json::Value;
use ureq::http::{HeaderMap, Response};
use url::Url;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::connectors::{Connector, Settings, Source};
use wardmesh_files::FILE_BYTES_MAX;

use crate::outbound::{describe, retry_after, take_login};
use crate::sinks::Environment;

#[cfg(test)]
mod tests;

const TIMEOUT: Duration = Duration::from_secs(120);
const TICKET_TIMEOUT: Duration = Duration::from_secs(30);

/// A server's request to slow down is honoured this often, for at most this long each.
const WAITS_MAX: usize = 5;
const WAIT_MAX: Duration = Duration::from_secs(60);

/// Each refused login counts towards the lockout of an account.
const AFTER_REFUSED_LOGIN: Duration = Duration::from_hours(1);
const REFUSED_LOGIN: &str = "the server answered HTTP 401";
const NEW_SECRET: &str =
    "check the connector's secret. The next attempt is in an hour, or when that changes";
const REFUSED_TOKEN: &str = "the server refused the token";

/// The number of seconds follows.
const RATE_LIMITED: &str =
    "the server's rate limit is reached (HTTP 429); the next attempt is after ";

/// The time of a connector's next sync. After a refused login, that takes an hour, a new secret or a request.
pub fn due_at(environment: &Environment, connector: &Connector) -> Timestamp {
    let Connector { tenant, settings, tried_at, failure, is_requested, .. } = connector;
    let cause = failure.as_ref().map_or("", |(_, cause)| cause);
    let asked_pause =
        cause.strip_prefix(RATE_LIMITED).and_then(|rest| rest.split(' ').next()?.parse().ok());
    if let Some(seconds) = asked_pause.filter(|_| !is_requested) {
        return tried_at.plus(Duration::from_secs(seconds));
    }
    let was_refused = cause.contains(REFUSED_LOGIN) || cause.contains(REFUSED_TOKEN);
    let has_new_secret = || {
        let mut files = settings.secret_file.iter().chain(&settings.url_file);
        files.any(|name| environment.secret_changed_at(tenant, name) > Some(*tried_at))
    };
    if was_refused && !is_requested && !has_new_secret() {
        return tried_at.plus(AFTER_REFUSED_LOGIN);
    }
    connector.due_at()
}

pub(crate) fn parse_url(text: &str) -> Result<Url, String> {
    let url = Url::parse(text)
        .ok()
        .filter(|url| matches!(url.scheme(), "https" | "http") && url.has_host());
    url.ok_or_else(|| "expected a URL of the form https://HOST[:PORT]/PATH".to_owned())
}

pub struct Download {
    pub bytes: Vec<u8>,
    /// The response stated its end, so it cannot have been cut short on the way.
    pub is_framed: bool,
}

/// A failed request for JSON.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// The server did nothing, and would do nothing for another request.
    #[error("{0}")]
    Refused(String),
    /// The server may have carried the request out.
    #[error("{0}")]
    Unanswered(String),
    /// The server carried the request out, and its answer lacks what it should have.
    #[error(
        "the response lacks a ticket's fields; check the connector's type and URL, and that its user may read tickets"
    )]
    Unexpected,
    /// The server objects to this request.
    #[error("{0}")]
    Rejected(String),
    #[error("{}", refusal(404))]
    NotFound,
}

struct Credential {
    header: &'static str,
    value: String,
}

impl Credential {
    fn authorization(value: String) -> Self {
        Self { header: "authorization", value }
    }

    fn basic(login: &[u8]) -> Self {
        Self::authorization(format!("Basic {}", BASE64.encode(login)))
    }

    fn of(settings: &Settings, secret: String) -> Self {
        match (&settings.username, settings.source) {
            (Some(user), _) => Self::basic(format!("{user}:{secret}").as_bytes()),
            _ if secret.contains(' ') => Self::authorization(secret),
            // NetBox's tokens before version 4.5 have no prefix.
            (_, Source::NetBox) if !secret.starts_with("nbt_") => {
                Self::authorization(format!("Token {secret}"))
            }
            (_, Source::ServiceNow) => Self { header: "x-sn-apikey", value: secret },
            (_, Source::Redmine) => Self { header: "x-redmine-api-key", value: secret },
            _ => Self::authorization(format!("Bearer {secret}")),
        }
    }
}

pub struct Client {
    agent: ureq::Agent,
    pub(crate) url: Url,
    credential: Option<Credential>,
    accept: &'static str,
    /// A feed's pages cannot be resumed at any place, so it waits out a short rate limit.
    is_patient: bool,
}

impl Client {
    /// Reads the secret files, without connecting.
    pub fn new(
        environment: &Environment,
        tenant: &TenantId,
        settings: &Settings,
    ) -> Result<Self, String> {
        Self::trying(environment, tenant, settings, None)
    }

    /// The same with a secret that its file does not hold yet.
    pub fn trying(
        environment: &Environment,
        tenant: &TenantId,
        settings: &Settings,
        secret: Option<String>,
    ) -> Result<Self, String> {
        let read = |name: &Option<String>| {
            name.as_ref().map(|name| environment.secret(tenant, name)).transpose()
        };
        let mut url = parse_url(
            &read(&settings.url_file)?.or_else(|| settings.url.clone()).unwrap_or_default(),
        )?;
        environment.check_host(tenant, settings.secret_file.as_deref(), &url)?;
        let mut trust = environment.trust(settings.ca.as_deref())?;
        trust.destinations.refuses_link_local = true;
        let login = take_login(&mut url).map(|login| Credential::basic(&login));
        let secret = if secret.is_some() { secret } else { read(&settings.secret_file)? };
        let credential = secret.map(|secret| Credential::of(settings, secret)).or(login);
        if credential.is_some() || settings.url_file.is_some() {
            crate::outbound::check_encrypted(&url)?;
        }
        let (accept, timeout) = match settings.source {
            Source::NetBox | Source::List => ("*/*", TIMEOUT),
            Source::Taxii => ("application/taxii+json;version=2.1", TIMEOUT),
            _ => ("application/json", TICKET_TIMEOUT),
        };
        Ok(Self {
            agent: trust.agent(&url, timeout),
            url,
            credential,
            accept,
            is_patient: settings.source == Source::Taxii,
        })
    }

    /// It may hold a secret.
    pub const fn url(&self) -> &Url {
        &self.url
    }

    pub fn download(&self) -> Result<Download, String> {
        match self.send("GET", &self.url, None)? {
            (200, download) => Ok(download),
            (status, _) => Err(refusal(status)),
        }
    }

    /// Repeats a request while the server asks for a pause that is shorter than `pause_max`.
    fn patiently(
        &self,
        method: &str,
        url: &Url,
        body: Option<&Value>,
        pause_max: Duration,
    ) -> Result<Response<Vec<u8>>, String> {
        for _ in 0..WAITS_MAX {
            let response = self.once(method, url, body)?;
            let pause = retry_after(response.headers());
            if response.status() != 429 || pause >= pause_max {
                return Ok(response);
            }
            std::thread::sleep(pause.clamp(Duration::from_secs(1), WAIT_MAX));
        }
        self.once(method, url, body)
    }

    pub(crate) fn send(
        &self,
        method: &str,
        url: &Url,
        body: Option<&Value>,
    ) -> Result<(u16, Download), String> {
        let response = self.patiently(method, url, body, Duration::MAX)?;
        let is_framed = ["content-length", "transfer-encoding"]
            .iter()
            .any(|name| response.headers().contains_key(*name));
        Ok((response.status().as_u16(), Download { bytes: response.into_body(), is_framed }))
    }

    ///  An empty body is null.
    pub(crate) fn json(
        &self,
        method: &str,
        url: &Url,
        body: Option<&Value>,
    ) -> Result<Response<Value>, Fault> {
        let pause_max = if self.is_patient { WAIT_MAX } else { Duration::ZERO };
        let (head, bytes) =
            self.patiently(method, url, body, pause_max).map_err(Fault::Unanswered)?.into_parts();
        let value = if bytes.trim_ascii().is_empty() {
            Ok(Value::Null)
        } else {
            wardmesh_files::json(&bytes)
        };
        Err(match (head.status.as_u16(), value) {
            (401, _) => Fault::Refused(refusal(401)),
            (429, _) => {
                let seconds = retry_after(&head.headers).as_secs().clamp(30, 86_400);
                Fault::Refused(format!("{RATE_LIMITED}{seconds} seconds"))
            }
            _ if is_anonymous(&head.headers) => {
                Fault::Unanswered(format!("{REFUSED_TOKEN}, which may have expired; {NEW_SECRET}"))
            }
            (200..=299, Ok(value)) => return Ok(Response::from_parts(head, value)),
            (200..=299, Err(_)) if bytes.trim_ascii().starts_with(b"<") => {
                let cause = "the server answered with an HTML page instead of JSON; \
                             check for a sleeping instance, a sign-in page or a wrong URL";
                Fault::Unanswered(cause.to_owned())
            }
            (200..=299, Err(cause)) => {
                Fault::Unanswered(format!("the response is unreadable: {cause}"))
            }
            (404, _) => Fault::NotFound,
            (status @ (400 | 403 | 413 | 422), value) => {
                Fault::Rejected(refusal(status) + &objections(&value.unwrap_or_default()))
            }
            (status, _) => Fault::Unanswered(refusal(status)),
        })
    }

    fn once(
        &self,
        method: &str,
        url: &Url,
        body: Option<&Value>,
    ) -> Result<Response<Vec<u8>>, String> {
        // A node trusts direct requests from its own host. `Via` denies that trust to a connector.
        let mut request = ureq::http::Request::builder()
            .method(method)
            .uri(url.as_str())
            .header("via", "1.1 wardmesh")
            .header("accept", self.accept);
        if let Some(Credential { header, value }) = &self.credential {
            request = request.header(*header, value.as_bytes());
        }
        let response = match body {
            Some(body) => request
                .header("content-type", "application/json")
                .body(body.to_string())
                .map(|request| self.agent.run(request)),
            None => request.body(()).map(|request| self.agent.run(request)),
        };
        let mut response = response.map_err(ureq::Error::from).flatten().map_err(describe)?;
        match response.body_mut().with_config().limit(FILE_BYTES_MAX as u64 + 1).read_to_vec() {
            Ok(bytes) => Ok(response.map(|_| bytes)),
            Err(ureq::Error::BodyExceedsLimit(_)) => {
                Err(format!("the response exceeds the limit of {} MiB", FILE_BYTES_MAX >> 20))
            }
            Err(cause) => Err(format!("the response is incomplete: {}", describe(cause))),
        }
    }
}

/// Jira serves a request with a bad token as an anonymous one, whose searches find nothing.
fn is_anonymous(headers: &HeaderMap) -> bool {
    let mut reasons =
        headers.get_all("x-seraph-loginreason").iter().flat_map(|value| value.to_str());
    reasons.any(|reason| {
        reason.contains("AUTHENTICATED_FAILED") || reason.contains("AUTHENTICATION_DENIED")
    })
}

/// A ticket system's reasons for a rejection, such as a required field.
fn objections(answer: &Value) -> String {
    let given = ["/errorMessages", "/errors", "/error/message", "/error/detail"]
        .iter()
        .filter_map(|member| answer.pointer(member));
    let texts = given
        .filter(|one| !one.is_null())
        .map(|one| one.to_string().replace(['"', '[', ']', '{', '}'], ""));
    texts
        .filter(|text| !text.is_empty())
        .fold(String::new(), |all, text| format!("{all}: {text:.300}"))
}

pub(crate) fn refusal(status: u16) -> String {
    let advice = match status {
        300..=399 => "; redirects are not followed, so give the final URL",
        401 => return format!("{REFUSED_LOGIN}; {NEW_SECRET}"),
        403 => "; check the connector's secret and its permissions",
        404 => "; check the URL",
        _ => "",
    };
    format!("the server answered HTTP {status}{advice}")
}
