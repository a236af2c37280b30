//! Validates a sink's settings, and keeps secrets out of them. No error quotes a URL.

use url::Url;
use wardmesh_domain::state::detection::sinks::{Format, Settings, SinkType, Topic};

const NAME_LENGTH_MAX: usize = 64;
const URL_LENGTH_MAX: usize = 2_048;

/// Every SMTP server accepts this many (RFC 5321 section 4.5.3.1.8).
const RECIPIENTS_MAX: usize = 100;

/// Services whose webhook URL is the credential.
const SECRET_HOSTS: [&str; 4] =
    ["hooks.slack.com", "hooks.slack-gov.com", "webhook.office.com", "discord.com"];

/// Endings of query parameters that carry credentials.
const SECRET_PARAMETERS: [&str; 8] =
    ["token", "key", "secret", "password", "sig", "signature", "code", "auth"];

pub(crate) fn is_name(text: &str) -> bool {
    text.len() <= NAME_LENGTH_MAX
        && text.starts_with(|letter: char| letter.is_ascii_alphanumeric())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
}

/// The formats of a type. The first is its default.
pub const fn formats(kind: SinkType) -> &'static [Format] {
    use Format::{Cef, CloudEvents, Ecs, Json, Ocsf, Slack, Teams, Text};
    match kind {
        SinkType::Webhook => &[Json, Ocsf, Ecs, Cef, CloudEvents, Slack, Teams],
        SinkType::Syslog => &[Cef, Json, Ocsf, Ecs],
        SinkType::Email => &[Text],
        SinkType::Splunk => &[Json, Ocsf, Ecs, Cef],
        SinkType::Alertmanager => &[Json],
    }
}

/// Whether people read the messages, which are then grouped and rate-limited.
pub(super) const fn is_digest(format: Format) -> bool {
    matches!(format, Format::Slack | Format::Teams | Format::Text)
}

/// Checks everything that needs no file.
pub fn check(settings: &Settings) -> Result<(), String> {
    let Settings { kind, format, filter, .. } = settings;
    if !is_name(&settings.name) {
        return Err(format!(
            "a sink name has 1 to {NAME_LENGTH_MAX} ASCII letters, digits, '-', '_' or '.', and starts with a letter or digit"
        ));
    }
    if !formats(*kind).contains(format) {
        let known: Vec<_> = formats(*kind).iter().map(|format| format.as_str()).collect();
        return Err(format!(
            "type {kind} has no format '{format}'; expected one of {}",
            known.join(", ")
        ));
    }
    if settings.to.len() > RECIPIENTS_MAX {
        return Err(format!("a sink has at most {RECIPIENTS_MAX} recipients"));
    }
    let url = settings.url.as_deref().map(|text| parse_url(*kind, text)).transpose()?;
    let (is_email, has_audit) = (*kind == SinkType::Email, filter.topics.contains(&Topic::Audit));
    let has_secret = settings.secret_file.is_some();
    let has_mail_options =
        !settings.to.is_empty() || settings.from.is_some() || settings.username.is_some();
    let faults = [
        (
            is_email
                && settings.to.is_empty()
                && (filter.topics != [Topic::Assignments] || settings.from.is_none()),
            "type email needs at least one recipient (--to); for the topic assignments alone, --from is enough",
        ),
        (
            !is_email && filter.topics.contains(&Topic::Assignments),
            "only type email can receive the topic assignments",
        ),
        (!is_email && has_mail_options, "--to, --from and --username apply only to type email"),
        (
            is_email && has_secret != settings.username.is_some(),
            "SMTP authentication needs both --username and --secret-file",
        ),
        (*kind == SinkType::Syslog && has_secret, "type syslog uses no secret"),
        (
            has_audit && filter.sites.is_some(),
            "audit entries belong to no site: use a sink without --site for them",
        ),
        (
            has_audit && (is_digest(*format) || *kind == SinkType::Alertmanager),
            "mail, chat and Alertmanager cannot receive the audit topic",
        ),
        (
            *kind == SinkType::Alertmanager
                && filter.topics.iter().any(|topic| matches!(topic, Topic::Work | Topic::Views)),
            "Alertmanager cannot receive the topics work and views",
        ),
        (
            filter.topics.contains(&Topic::Digest)
                && !(is_digest(*format) && filter.topics.contains(&Topic::Findings)),
            "the topic digest needs mail or chat, and the topic findings",
        ),
        (
            filter.topics.contains(&Topic::Heartbeat) && is_digest(*format),
            "mail and chat cannot receive the heartbeat, which comes every minute",
        ),
    ];
    let address = Address {
        url: url.as_ref(),
        has_url_file: settings.url_file.is_some(),
        ca: settings.ca.as_deref(),
    };
    address.check(&faults)
}

/// The settings that sinks and connectors share.
pub(crate) struct Address<'a> {
    pub(crate) url: Option<&'a Url>,
    pub(crate) has_url_file: bool,
    /// The CA certificates, in PEM.
    pub(crate) ca: Option<&'a str>,
}

impl Address<'_> {
    /// Reports the first of its own faults, or else of the caller's, each of which says whether it applies.
    pub(crate) fn check(&self, others: &[(bool, &str)]) -> Result<(), String> {
        let faults = [
            (
                self.url.is_some() == self.has_url_file,
                "exactly one of --url and --url-file is required",
            ),
            (
                self.url.is_some_and(holds_secret),
                "the URL contains a credential, which would be stored in backups: use --url-file or --secret-file",
            ),
            (
                self.ca.is_some_and(|pem| pem.contains("PRIVATE KEY")),
                "the CA file contains a private key: give only certificates",
            ),
        ];
        let first = faults.iter().chain(others).find(|(applies, _)| *applies);
        first.map_or(Ok(()), |(_, fault)| Err((*fault).to_owned()))
    }
}

pub(super) fn parse_url(kind: SinkType, text: &str) -> Result<Url, String> {
    let schemes: &[&str] = match kind {
        SinkType::Syslog => &["tls", "tcp", "udp"],
        SinkType::Email => &["smtp", "smtps"],
        SinkType::Webhook | SinkType::Splunk | SinkType::Alertmanager => &["https", "http"],
    };
    let expected =
        format!("type {kind} needs a URL of the form {}://HOST[:PORT]", schemes.join("|"));
    match Url::parse(text) {
        _ if text.len() > URL_LENGTH_MAX => {
            Err(format!("a URL has at most {URL_LENGTH_MAX} bytes"))
        }
        Ok(url) if schemes.contains(&url.scheme()) && url.has_host() && url.port() != Some(0) => {
            Ok(url)
        }
        Ok(_) => Err(expected),
        Err(cause) => Err(format!("{expected}: {cause}")),
    }
}

pub(crate) fn holds_secret(url: &Url) -> bool {
    let is_secret = |name: &str| SECRET_PARAMETERS.iter().any(|ending| name.ends_with(ending));
    url.authority().contains('@')
        || url.host_str().is_some_and(|host| SECRET_HOSTS.iter().any(|known| host.ends_with(known)))
        || url.query_pairs().any(|(name, _)| is_secret(&name.to_lowercase()))
}

/// The destination for answers and the audit log. It omits the path of a chat URL and the query of an HTTP URL.
pub fn destination(settings: &Settings) -> String {
    let Some(mut url) = settings.url.as_deref().and_then(|text| Url::parse(text).ok()) else {
        return format!("file:{}", settings.url_file.as_deref().unwrap_or_default());
    };
    if url.scheme().starts_with("http") {
        url.set_query(url.query().map(|_| "..."));
        if is_digest(settings.format) {
            url.set_path("...");
        }
    }
    url.into()
}
