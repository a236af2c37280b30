//! Blocking clients for the types of sinks. No error contains a URL, a secret or a receiver's text.
//!
//! ```text
//! batch of messages ─► Sender ─► http, syslog or email
//! ```

use std::io;
use std::time::{Duration, Instant};

use url::Url;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::detection::sinks::{Settings, SinkType};

use super::Environment;
use super::message::Message;
use super::settings::parse_url;
use crate::outbound::{host_of, with_advice};

mod email;
mod http;
pub(super) mod oauth;
mod syslog;

pub use email::is_address;

const TIMEOUT: Duration = Duration::from_secs(30);

const DROPPED: &str = "the connection was dropped; check the scheme, the receiver's log and any intrusion prevention system";

/// A delivery that did not reach everyone.
#[derive(Clone, Debug)]
pub struct Failure {
    pub cause: String,
    pub(crate) kind: Fault,
    /// The pause that the receiver asked for.
    pub(crate) retry_after: Duration,
    /// For [`Fault::Deferred`], the copies to send again.
    pub(crate) left: Vec<Message>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Passing,
    /// The receiver refuses this content, and may accept other.
    Rejected,
    /// The receiver may refuse this content, or have a temporary fault.
    Doubtful,
    /// Some recipients have it, and the others were refused for good.
    Partial,
    /// Some recipients have it, and the copies of others must be sent again.
    Deferred,
    /// Another attempt within this time would do harm, as in locking an account, unless a secret changes.
    Held(Duration),
}

impl Failure {
    pub(crate) const fn new(cause: String, kind: Fault) -> Self {
        Self { cause, kind, retry_after: Duration::ZERO, left: Vec::new() }
    }

    /// An intrusion prevention system resets the connection of a single message that quotes an attack.
    fn of_io(cause: &io::Error) -> Self {
        if is_dropped(cause) {
            Self::new(DROPPED.to_owned(), Fault::Doubtful)
        } else {
            with_advice(cause).into()
        }
    }
}

fn is_dropped(cause: &io::Error) -> bool {
    use io::ErrorKind::{
        BrokenPipe, ConnectionAborted, ConnectionReset, NotConnected, UnexpectedEof,
    };
    matches!(
        cause.kind(),
        BrokenPipe | ConnectionAborted | ConnectionReset | NotConnected | UnexpectedEof
    )
}

impl From<String> for Failure {
    fn from(cause: String) -> Self {
        Self::new(cause, Fault::Passing)
    }
}

trait Transport: Send {
    /// Succeeds only if the receiver has accepted every message.
    fn send(&self, batch: &[Message]) -> Result<(), Failure>;
}

/// The URL and the secret, as they are in the files now.
#[derive(PartialEq, Eq)]
struct Target {
    url: Url,
    secret: Option<String>,
}

/// The client of one sink. It reads the secret files before each batch, so they can be rotated.
pub struct Sender {
    environment: Environment,
    tenant: TenantId,
    settings: Settings,
    current: Option<(Target, Box<dyn Transport>)>,
    held: Option<(Instant, Failure)>,
    trial_secret: Option<String>,
}

impl Sender {
    pub const fn new(environment: Environment, tenant: TenantId, settings: Settings) -> Self {
        Self { environment, tenant, settings, current: None, held: None, trial_secret: None }
    }

    /// Uses a secret that is not stored yet in place of the file's.
    #[must_use]
    pub fn trying(self, trial_secret: Option<String>) -> Self {
        Self { trial_secret, ..self }
    }

    /// Checks the files and options without connecting.
    pub fn check(&mut self) -> Result<(), String> {
        self.transport().map(drop)
    }

    /// The destination's host and port, for an error.
    pub fn server(&mut self) -> String {
        let target = self.check().ok().and(self.current.as_ref());
        target.map_or_else(|| "the receiver".to_owned(), |(target, _)| target.server())
    }

    pub fn send(&mut self, batch: &[Message]) -> Result<(), Failure> {
        self.transport()?;
        if let Some((_, failure)) = self.held.as_ref().filter(|(until, _)| Instant::now() < *until)
        {
            return Err(failure.clone());
        }
        let sent = self.transport()?.send(batch);
        if let Err(failure @ Failure { kind: Fault::Held(pause), .. }) = &sent {
            self.held = Some((Instant::now() + *pause, failure.clone()));
        }
        sent
    }

    fn transport(&mut self) -> Result<&dyn Transport, String> {
        let Self { environment, tenant, settings, current, held, trial_secret } = self;
        let read = |name: &Option<String>| {
            name.as_ref().map(|name| environment.secret(tenant, name)).transpose()
        };
        let url = read(&settings.url_file)?.or_else(|| settings.url.clone()).unwrap_or_default();
        let secret = match (&settings.secret_file, settings.kind) {
            _ if trial_secret.is_some() => trial_secret.clone(),
            (Some(name), SinkType::Webhook) => Some(environment.secret_lines(tenant, name)?),
            (name, _) => read(name)?,
        };
        let target = Target { url: parse_url(settings.kind, &url)?, secret };
        let transport = match current.take() {
            Some((known, transport)) if known == target => transport,
            _ => {
                *held = None;
                // An OAuth client secret goes to the token's server, and the token to the mail server.
                for url in [target.url.clone()].into_iter().chain(oauth::token_url(&target.url)) {
                    environment.check_host(tenant, settings.secret_file.as_deref(), &url)?;
                }
                open(settings, &target, environment)?
            }
        };
        Ok(current.insert((target, transport)).1.as_ref())
    }
}

fn open(
    settings: &Settings,
    target: &Target,
    environment: &Environment,
) -> Result<Box<dyn Transport>, String> {
    let (trust, node) = (environment.trust(settings.ca.as_deref())?, host_name(&environment.node));
    Ok(match settings.kind {
        SinkType::Syslog => Box::new(syslog::Syslog::new(settings, target, &trust, node)?),
        SinkType::Email => {
            Box::new(email::Email::new(settings, target, &trust, [&node, &environment.host])?)
        }
        SinkType::Webhook | SinkType::Splunk | SinkType::Alertmanager => {
            Box::new(http::Http::new(settings, target, &trust, node)?)
        }
    })
}

/// A node's name, reduced to what syslog and SMTP allow.
fn host_name(node: &str) -> String {
    let is_plain = |letter: &char| letter.is_ascii_alphanumeric() || *letter == '-';
    let labels =
        node.split('.').map(|label| label.chars().filter(is_plain).take(63).collect::<String>());
    let labels: Vec<_> = labels.filter(|label| !label.is_empty()).collect();
    if labels.is_empty() { "wardmesh".to_owned() } else { labels.join(".") }
}

impl Target {
    /// The host without the brackets of an IPv6 address.
    fn host(&self) -> String {
        host_of(&self.url)
    }

    fn port(&self) -> Option<u16> {
        self.url.port_or_known_default().or_else(|| match self.url.scheme() {
            "smtp" => Some(25),
            "smtps" => Some(465),
            _ => None,
        })
    }

    fn server(&self) -> String {
        let host = self.url.host_str().unwrap_or_default();
        self.port().map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"))
    }

    /// The value of the only query parameter that a syslog or SMTP URL may have, beside `helo` and those of OAuth.
    fn option(
        &self,
        name: &str,
        values: [&'static str; 2],
    ) -> Result<Option<&'static str>, String> {
        if self.url.authority().contains('@') || self.url.path().len() > 1 {
            return Err("the URL of this type takes no user and no path".to_owned());
        }
        let is_own = |pair: &&str| {
            !((pair.starts_with("oauth_") || pair.starts_with("helo="))
                && self.url.scheme().starts_with("smtp"))
        };
        let query = self
            .url
            .query()
            .into_iter()
            .flat_map(|query| query.split('&'))
            .filter(is_own)
            .collect::<Vec<_>>()
            .join("&");
        if query.is_empty() {
            return Ok(None);
        }
        let value = values.into_iter().find(|value| query == format!("{name}={value}"));
        value
            .map(Some)
            .ok_or_else(|| format!("the only option of this URL is ?{name}={}", values.join("|")))
    }
}
