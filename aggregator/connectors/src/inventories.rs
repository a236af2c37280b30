//! Clients of other inventories: NetBox, and an equipment list at a URL. No error contains a URL or a secret.

use std::time::Duration;

use data_encoding::BASE64;
use serde_json::Value;
use url::Url;
use wardmesh_analysis::files::FILE_BYTES_MAX;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::connectors::{Connector, Settings, Source};

use crate::outbound::{describe, retry_after, take_login};
use crate::sinks::Environment;
use crate::sinks::settings::{Address, is_name};

#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod netbox;
pub mod plan;
mod scopes;
#[cfg(test)]
mod tests;

const TIMEOUT: Duration = Duration::from_secs(120);

/// A server's request to slow down is honoured this often, for at most this long each.
const WAITS_MAX: usize = 5;
const WAIT_MAX: Duration = Duration::from_secs(60);

/// Each refused login counts towards the lockout of an account.
const AFTER_REFUSED_LOGIN: Duration = Duration::from_hours(1);
const REFUSED_LOGIN: &str = "the server answered HTTP 401";

/// The time of a connector's next sync. After a refused login, that takes an hour, a new secret or a request.
pub fn due_at(environment: &Environment, connector: &Connector) -> Timestamp {
    let Connector { tenant, settings, tried_at, failure, is_requested, .. } = connector;
    let was_refused = failure.as_ref().is_some_and(|(_, cause)| cause.contains(REFUSED_LOGIN));
    let has_new_secret = || {
        let mut files = settings.secret_file.iter().chain(&settings.url_file);
        files.any(|name| environment.secret_changed_at(tenant, name) > Some(*tried_at))
    };
    if was_refused && !is_requested && !has_new_secret() {
        return tried_at.plus(AFTER_REFUSED_LOGIN);
    }
    connector.due_at()
}

/// Checks everything that needs no file.
pub fn check(settings: &Settings) -> Result<(), String> {
    let (url, is_list) =
        (settings.url.as_deref().map(parse_url).transpose()?, settings.source == Source::List);
    let faults = [
        (
            !is_name(&settings.name)
                || settings.name.len() > 48
                || settings.name.contains(char::is_uppercase),
            "a connector's name has 1 to 48 lower-case letters, digits, '-', '_' or '.', and starts with a letter or digit",
        ),
        (
            settings.username.is_some() && !(is_list && settings.secret_file.is_some()),
            "--username applies only to type list, with the password in --secret-file",
        ),
        (
            is_list && (settings.writes_back || settings.stages || !settings.sites.is_empty()),
            "--write-back, --stage and --site-map apply only to type netbox",
        ),
        (!is_list && settings.sheet.is_some(), "--sheet applies only to type list"),
        (
            settings.columns.len() > 40
                || settings.columns.iter().any(|column| !column.contains('=')),
            "--column takes FIELD=HEADING, at most 40 times",
        ),
    ];
    let address = Address {
        url: url.as_ref(),
        has_url_file: settings.url_file.is_some(),
        ca: settings.ca.as_deref(),
    };
    address.check(&faults)
}

fn parse_url(text: &str) -> Result<Url, String> {
    let url = Url::parse(text)
        .ok()
        .filter(|url| matches!(url.scheme(), "https" | "http") && url.has_host());
    url.ok_or_else(|| "expected a URL of the form https://HOST[:PORT]/PATH".to_owned())
}

/// The URL without its query, or the name of its file.
pub fn destination(settings: &Settings) -> String {
    match settings.url.as_deref().map(|url| (url, url.split_once('?'))) {
        Some((_, Some((base, _)))) => format!("{base}?..."),
        Some((url, None)) => url.to_owned(),
        None => format!("file:{}", settings.url_file.as_deref().unwrap_or_default()),
    }
}

pub struct Download {
    pub bytes: Vec<u8>,
    /// The response stated its end, so it cannot have been cut short on the way.
    pub is_framed: bool,
}

pub struct Client {
    agent: ureq::Agent,
    url: Url,
    authorization: Option<String>,
}

impl Client {
    /// Reads the secret files, without connecting.
    pub fn new(
        environment: &Environment,
        tenant: &TenantId,
        settings: &Settings,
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
        let login = take_login(&mut url).map(|login| format!("Basic {}", BASE64.encode(&login)));
        let authorization = read(&settings.secret_file)?.map(|secret| match &settings.username {
            Some(user) => format!("Basic {}", BASE64.encode(format!("{user}:{secret}").as_bytes())),
            None if secret.contains(' ') => secret,
            // NetBox's tokens before version 4.5 have no prefix.
            None if settings.source == Source::NetBox && !secret.starts_with("nbt_") => {
                format!("Token {secret}")
            }
            None => format!("Bearer {secret}"),
        });
        Ok(Self { agent: trust.agent(&url, TIMEOUT), url, authorization: authorization.or(login) })
    }

    pub fn download(&self) -> Result<Download, String> {
        match self.send("GET", &self.url, None)? {
            (200, download) => Ok(download),
            (status, _) => Err(refusal(status)),
        }
    }

    fn send(
        &self,
        method: &str,
        url: &Url,
        body: Option<&Value>,
    ) -> Result<(u16, Download), String> {
        let mut waits = 0;
        loop {
            // A node trusts direct requests from its own host. `Via` denies that trust to a connector.
            let mut request = ureq::http::Request::builder()
                .method(method)
                .uri(url.as_str())
                .header("via", "1.1 wardmesh");
            if let Some(authorization) = &self.authorization {
                request = request.header("authorization", authorization);
            }
            let response = match body {
                Some(body) => request
                    .header("content-type", "application/json")
                    .body(body.to_string())
                    .map(|request| self.agent.run(request)),
                None => request.body(()).map(|request| self.agent.run(request)),
            };
            let mut response = response.map_err(ureq::Error::from).flatten().map_err(describe)?;
            if response.status() == 429 && waits < WAITS_MAX {
                waits += 1;
                std::thread::sleep(
                    retry_after(response.headers()).clamp(Duration::from_secs(1), WAIT_MAX),
                );
                continue;
            }
            let is_framed = ["content-length", "transfer-encoding"]
                .iter()
                .any(|name| response.headers().contains_key(*name));
            let bytes =
                response.body_mut().with_config().limit(FILE_BYTES_MAX as u64 + 1).read_to_vec();
            let bytes = bytes.map_err(|cause| match cause {
                ureq::Error::BodyExceedsLimit(_) => {
                    format!("the response exceeds the limit of {} MiB", FILE_BYTES_MAX >> 20)
                }
                cause => format!("the response is incomplete: {}", describe(cause)),
            })?;
            return Ok((response.status().as_u16(), Download { bytes, is_framed }));
        }
    }
}

fn refusal(status: u16) -> String {
    let advice = match status {
        300..=399 => "; redirects are not followed, so give the final URL",
        401 => {
            return format!(
                "{REFUSED_LOGIN}; check the connector's secret. The next attempt is in an hour, or when that changes"
            );
        }
        403 => "; check the connector's secret and its permissions",
        404 => "; check the URL",
        _ => "",
    };
    format!("the server answered HTTP {status}{advice}")
}
