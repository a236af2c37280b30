//! ClickHouse's HTTP interface, with failover between servers.

use std::io::Read;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use rustls::InvalidMessage;
use url::Url;

use super::ClickHouseConfig;
use crate::outbound::{Trust, is_loopback};

/// Leaves an API request time to report the missing period.
const READ_TIMEOUT: Duration = Duration::from_secs(12);

const WRITE_TIMEOUT: Duration = Duration::from_secs(60);

/// A page of the largest possible events.
const ANSWER_BYTES_MAX: u64 = 256 << 20;

/// Bytes of a server's error message that are reported.
const MESSAGE_BYTES_MAX: u64 = 300;

/// Settings that correctness depends on, whatever the user's profile says.
const SETTINGS: [(&str, &str); 6] = [
    // Otherwise an error can follow status 200.
    ("wait_end_of_query", "1"),
    ("skip_unavailable_shards", "0"),
    ("insert_distributed_sync", "1"),
    // A replicated table would ignore rows that are sent again because it lost them.
    ("insert_deduplicate", "0"),
    ("distributed_ddl_task_timeout", "30"),
    // The keys of the longest indicator list.
    ("max_query_size", "4194304"),
];

/// Settings of newer servers, which older ones would refuse.
const NEWER_SETTINGS: [(&str, &str); 2] = [
    // It supersedes `insert_deduplicate`.
    ("deduplicate_insert", "disable"),
    // By default, a day above 50 GB cannot be dropped.
    ("max_partition_size_to_drop", "0"),
];

/// A failed request. It may succeed later.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct HistoryError(String);

pub(super) struct Client {
    servers: Vec<(Url, ureq::Agent)>,
    /// The server to try first.
    preferred: AtomicUsize,
    /// For each server, a bit for each of `NEWER_SETTINGS` that it has; `usize::MAX` until it was asked.
    newer: Vec<AtomicUsize>,
    user: String,
    password_file: Option<PathBuf>,
}

impl Client {
    pub(super) fn new(config: &ClickHouseConfig) -> Result<Self, String> {
        let trust = Trust::load(config.ca_file.as_deref())?;
        let urls = std::iter::once(&config.url).chain(&config.fallback_urls).map(|url| &url.0);
        for url in urls.clone().filter(|url| url.scheme() == "http" && !is_loopback(url)) {
            tracing::warn!(%url, "events reach ClickHouse unencrypted");
        }
        let client = Self {
            newer: urls.clone().map(|_| AtomicUsize::new(usize::MAX)).collect(),
            servers: urls.map(|url| (url.clone(), trust.agent(url, WRITE_TIMEOUT))).collect(),
            preferred: AtomicUsize::new(0),
            user: config.user().to_owned(),
            password_file: config.password_file.clone(),
        };
        client.authorization().map(|_| client)
    }

    /// Reads the password each time, so that it can be rotated.
    fn authorization(&self) -> Result<String, String> {
        let read = |path: &PathBuf| {
            std::fs::read_to_string(path)
                .map_err(|cause| format!("cannot read password_file {}: {cause}", path.display()))
        };
        let password = self.password_file.as_ref().map(read).transpose()?.unwrap_or_default();
        let pair = format!("{}:{}", self.user, password.trim_end_matches(['\r', '\n']));
        Ok(format!("Basic {}", BASE64.encode(pair.as_bytes())))
    }

    /// Runs a statement that may be repeated.
    pub(super) fn execute(&self, statement: &str) -> Result<(), HistoryError> {
        self.request(None, statement.as_bytes(), WRITE_TIMEOUT).map(drop)
    }

    /// Runs an `INSERT`. Its rows travel apart from the statement.
    pub(super) fn write(&self, insert: &str, rows: &[u8]) -> Result<(), HistoryError> {
        self.request(Some(insert), rows, WRITE_TIMEOUT).map(drop)
    }

    pub(super) fn select<T>(
        &self,
        select: &str,
        read: fn(&mut &[u8]) -> Option<T>,
    ) -> Result<Vec<T>, HistoryError> {
        let answer =
            self.request(None, format!("{select} FORMAT RowBinary").as_bytes(), READ_TIMEOUT)?;
        let mut rest = answer.as_slice();
        let rows: Option<_> =
            std::iter::from_fn(|| (!rest.is_empty()).then(|| read(&mut rest))).collect();
        rows.ok_or_else(|| {
            HistoryError("unexpected answer: check the URL and the tables' column types".to_owned())
        })
    }

    fn request(
        &self,
        query: Option<&str>,
        body: &[u8],
        timeout: Duration,
    ) -> Result<Vec<u8>, HistoryError> {
        let authorization = self.authorization().map_err(HistoryError)?;
        if self.password_file.is_some() {
            let mut urls = self.servers.iter().map(|(url, _)| url);
            urls.try_for_each(crate::outbound::check_encrypted).map_err(HistoryError)?;
        }
        let (began, mut failures) = (Instant::now(), Vec::new());
        let servers = self.servers.iter().enumerate().cycle();
        for (number, (url, agent)) in
            servers.skip(self.preferred.load(Ordering::Relaxed)).take(self.servers.len())
        {
            let Some(left) = timeout.checked_sub(began.elapsed()) else { break };
            let send = |settings: &[(&str, &str)], body: &[u8]| {
                let request = agent
                    .post(url.as_str())
                    .query_pairs(SETTINGS)
                    .query("max_execution_time", timeout.as_secs().to_string())
                    .query_pairs(settings.iter().copied())
                    .header("Authorization", &authorization);
                // Servers close idle connections after as little as three seconds.
                let request = request
                    .config()
                    .timeout_global(Some(left))
                    .max_idle_age(Duration::from_secs(2));
                request.build().send(body).map_err(|cause| describe(&cause)).and_then(answer)
            };
            let newer = || {
                let mut known = self.newer[number].load(Ordering::Relaxed);
                if known == usize::MAX {
                    let names = NEWER_SETTINGS.map(|(name, _)| format!("'{name}'")).join(", ");
                    let found = send(&[], format!("SELECT name FROM system.settings WHERE name IN ({names}) FORMAT TabSeparated").as_bytes())?;
                    let has = |name: &str| {
                        found.split(|byte| *byte == b'\n').any(|line| line == name.as_bytes())
                    };
                    known = NEWER_SETTINGS
                        .iter()
                        .enumerate()
                        .fold(0, |bits, (at, (name, _))| bits | usize::from(has(name)) << at);
                    self.newer[number].store(known, Ordering::Relaxed);
                }
                Ok(NEWER_SETTINGS
                    .into_iter()
                    .enumerate()
                    .filter(|(at, _)| known >> at & 1 == 1)
                    .map(|(_, setting)| setting)
                    .collect())
            };
            let settings: Result<Vec<_>, String> =
                if timeout == WRITE_TIMEOUT { newer() } else { Ok(Vec::new()) };
            let with_query = |mut settings: Vec<_>| {
                settings.extend(query.map(|query| ("query", query)));
                send(&settings, body)
            };
            match settings.and_then(with_query) {
                Ok(bytes) => return Ok(bytes),
                Err(cause) => failures.push(format!("{url}: {cause}")),
            }
            // It may come back in another version.
            self.newer[number].store(usize::MAX, Ordering::Relaxed);
            self.preferred.store(number + 1, Ordering::Relaxed);
        }
        Err(HistoryError(failures.join("; ")))
    }
}

fn describe(cause: &ureq::Error) -> String {
    let tls = match cause {
        ureq::Error::Io(cause) => cause.get_ref().and_then(|inner| inner.downcast_ref()),
        _ => None,
    };
    match tls {
        Some(rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType)) => {
            "this port does not speak TLS".to_owned()
        }
        _ => cause.to_string(),
    }
}

fn answer(response: ureq::http::Response<ureq::Body>) -> Result<Vec<u8>, String> {
    let (status, mut body) = (response.status(), response.into_body());
    if status.is_success() {
        let bytes = body.with_config().limit(ANSWER_BYTES_MAX).read_to_vec();
        return bytes.map_err(|cause| cause.to_string());
    }
    let mut message = Vec::new();
    // The status alone is worth reporting.
    let _ = body.as_reader().take(MESSAGE_BYTES_MAX).read_to_end(&mut message);
    Err(format!(
        "{status}: {}",
        String::from_utf8_lossy(&message).replace(char::is_control, " ").trim()
    ))
}
