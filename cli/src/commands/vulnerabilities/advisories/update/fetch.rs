//! Conditional, size-limited downloads. The cluster's token is never sent here.

use std::cell::OnceCell;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::time::Duration;

use anyhow::{bail, ensure};
use flate2::read::MultiGzDecoder;
use serde::{Deserialize, Serialize};
use ureq::http::Response;
use ureq::{Agent, Body, Proxy};
use url::Url;
use wardmesh_connectors::outbound::{Trust, is_exempt, tunnelling};
use wardmesh_files::FileError;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories::bulk::{ARCHIVE_BYTES_MAX, to_file};
use crate::input::bounded;

const REDIRECTS_MAX: usize = 5;
const ERROR_BYTES_MAX: u64 = 4_096;

/// Attempts at a request that the server answers with 429 or a 5xx status.
const ATTEMPTS: u32 = 3;
const BACKOFF: Duration = Duration::from_millis(500);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);

/// The time limit for a feed or an archive, which may have hundreds of megabytes.
const DOWNLOAD_TIME_MAX: Duration = Duration::from_mins(30);

/// Identifies the version of a file (RFC 9110 section 8.8).
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct Validators {
    etag: Option<String>,
    last_modified: Option<String>,
}

/// The headers of a request. One without a value is left out.
type Headers<'a> = &'a [(&'a str, Option<&'a str>)];

pub(super) struct Fetched {
    /// The URL after redirects.
    pub(super) url: Url,
    pub(super) bytes: Vec<u8>,
    pub(super) validators: Validators,
    /// The next page, from a `Link` header (RFC 8288).
    pub(super) next: Option<Url>,
}

/// A response that carries no file.
#[derive(Debug, thiserror::Error)]
#[error("the server answered with status {0}{1}")]
pub(super) struct Status(u16, String);

impl Status {
    /// With the error code in the body, which openFDA gives as `API_KEY_MISSING`, for example.
    fn read(response: Response<Body>) -> Self {
        let status = response.status().as_u16();
        let body = response.into_body().into_reader().take(ERROR_BYTES_MAX);
        let body: Value = serde_json::from_reader(body).unwrap_or_default();
        let is_word =
            |code: &&str| code.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let code = body["error"]["code"].as_str().filter(is_word);
        Self(status, code.map(|code| format!(" ({code:.64})")).unwrap_or_default())
    }

    pub(super) fn of(error: &anyhow::Error) -> Option<u16> {
        error.downcast_ref().map(|Self(status, _)| *status)
    }
}

pub(super) struct Fetcher {
    trust: Trust,
    timeout: Duration,
    agent: OnceCell<Agent>,
}

impl Fetcher {
    pub(super) fn new(ca_file: Option<&Path>, timeout: Duration) -> Result<Self, Failure> {
        let trust = Trust::load(ca_file).map_err(Failure::Usage)?;
        Ok(Self { trust, timeout, agent: OnceCell::new() })
    }

    pub(super) fn get(&self, url: &Url) -> anyhow::Result<Fetched> {
        self.get_changed(url, &Validators::default())
    }

    /// Fails with [`Status`] 304 if the file is still the `known` version.
    pub(super) fn get_changed(&self, url: &Url, known: &Validators) -> anyhow::Result<Fetched> {
        let headers = [
            ("If-None-Match", known.etag.as_deref()),
            ("If-Modified-Since", known.last_modified.as_deref()),
            ("Accept-Encoding", url.path().ends_with(".json").then_some("gzip")),
        ];
        let (url, response) = self.open(url, &headers, self.timeout)?;
        let validators = Validators {
            etag: header(&response, "etag"),
            last_modified: header(&response, "last-modified"),
        };
        let links = header(&response, "link").unwrap_or_default();
        let next = links
            .split('<')
            .filter_map(|link| link.split_once('>'))
            .find(|(_, rest)| rest.to_lowercase().contains("next"));
        let next = next.and_then(|(target, _)| url.join(target).ok());
        let size = response.body().content_length().unwrap_or(0);
        let is_encoded = url.path().ends_with(".json")
            && header(&response, "content-encoding").is_some_and(|name| name == "gzip");
        let body = response.into_body().into_reader();
        let bytes =
            if is_encoded { bounded(MultiGzDecoder::new(body), size) } else { bounded(body, size) };
        Ok(Fetched { url, bytes: bytes?.ok_or(FileError::TooLarge)?, validators, next })
    }

    /// Downloads a feed or an archive to a temporary file.
    pub(super) fn download(&self, url: &Url) -> anyhow::Result<File> {
        let (_, response) = self.open(url, &[], DOWNLOAD_TIME_MAX.max(self.timeout))?;
        let size = response.body().content_length().unwrap_or(0);
        ensure!(
            size <= ARCHIVE_BYTES_MAX,
            "the file exceeds the limit of {} GiB",
            ARCHIVE_BYTES_MAX >> 30
        );
        Ok(to_file(&mut response.into_body().into_reader())?)
    }

    /// Follows redirects to a file. Returns its URL.
    fn open(
        &self,
        url: &Url,
        headers: Headers<'_>,
        total: Duration,
    ) -> anyhow::Result<(Url, Response<Body>)> {
        let mut url = url.clone();
        for _ in 0..=REDIRECTS_MAX {
            let response = self.request(&url, headers, total)?;
            match (response.status().as_u16(), header(&response, "location")) {
                (301..=303 | 307 | 308, Some(target)) => url = follow(&url, &target)?,
                (200, _) => return Ok((url, response)),
                _ => bail!(Status::read(response)),
            }
        }
        bail!("more than {REDIRECTS_MAX} redirects")
    }

    fn request(
        &self,
        url: &Url,
        headers: Headers<'_>,
        total: Duration,
    ) -> anyhow::Result<Response<Body>> {
        ensure!(
            matches!(url.scheme(), "http" | "https"),
            "only http and https URLs can be fetched"
        );
        let agent = self.agent.get_or_init(|| self.trust.agent(url, self.timeout));
        let proxy = Proxy::try_from_env().filter(|_| !is_exempt(url));
        let proxy = proxy.map(|proxy| tunnelling(proxy, url.as_str()));
        let mut attempt = 0;
        loop {
            let mut request = agent
                .get(url.as_str())
                .config()
                .proxy(proxy.clone())
                .timeout_global(Some(total))
                .build();
            for (name, value) in headers {
                request =
                    value.iter().fold(request, |request, value| request.header(*name, *value));
            }
            attempt += 1;
            let wait = match request.call() {
                Ok(response)
                    if attempt < ATTEMPTS && matches!(response.status().as_u16(), 429 | 500..) =>
                {
                    match header(&response, "retry-after")
                        .map(|wait| wait.trim().parse().map(Duration::from_secs))
                    {
                        None => BACKOFF * attempt,
                        Some(Ok(wait)) if wait <= RETRY_AFTER_MAX => wait,
                        // A longer wait, or one until a date, is left to the next update.
                        Some(_) => return Ok(response),
                    }
                }
                // The server may have closed a pooled connection.
                Err(ureq::Error::Io(_)) if attempt == 1 => Duration::ZERO,
                response => return Ok(response?),
            };
            std::thread::sleep(wait);
        }
    }
}

fn header(response: &Response<Body>, name: &str) -> Option<String> {
    Some(response.headers().get(name)?.to_str().ok()?.to_owned())
}

/// Resolves a link, which may not lead from HTTPS to plain HTTP.
pub(super) fn follow(from: &Url, link: &str) -> anyhow::Result<Url> {
    let url = from.join(link).with_context(|| format!("invalid link '{link:.200}'"))?;
    ensure!(
        from.scheme() != "https" || url.scheme() == "https",
        "the link to {} is not HTTPS",
        shown(&url)
    );
    Ok(url)
}

/// A URL without its credentials and query.
pub(super) fn shown(url: &Url) -> String {
    format!("{}{:.300}", url.origin().ascii_serialization(), url.path())
}
