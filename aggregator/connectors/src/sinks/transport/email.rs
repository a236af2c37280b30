//! Plain-text mail over SMTP. A password is sent only over verified TLS.

use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::{Error, SmtpTransport};
use wardmesh_domain::state::sinks::Settings;

use super::{Failure, TIMEOUT, Target, Transport};
use crate::outbound::Trust;
use crate::sinks::formats::{batch_key, text};
use crate::sinks::message::Message;

pub(super) struct Email {
    client: SmtpTransport,
    sink: String,
    from: Mailbox,
    to: Vec<Mailbox>,
}

impl Email {
    pub(super) fn new(
        settings: &Settings,
        target: &Target,
        trust: &Trust,
        node: String,
    ) -> Result<Self, String> {
        let to: Vec<_> = settings.to.iter().map(|text| mailbox(text)).collect::<Result<_, _>>()?;
        let domain = to.first().map_or("localhost", |first| first.email.domain());
        let from =
            mailbox(settings.from.as_ref().unwrap_or(&format!("Wardmesh <wardmesh@{domain}>")))?;
        let mut parameters = TlsParameters::builder(target.host());
        for der in trust.extra() {
            parameters = parameters
                .add_root_certificate(Certificate::from_der(der.to_vec()).map_err(describe)?);
        }
        let parameters = parameters.build().map_err(describe)?;
        let (port, tls) = match (target.option("tls", ["required", "none"])?, &target.secret) {
            _ if target.url.scheme() == "smtps" => (465, Tls::Wrapper(parameters)),
            (Some("none"), Some(_)) => {
                return Err("a password needs TLS: remove ?tls=none".to_owned());
            }
            (Some("none"), None) => (25, Tls::None),
            (None, None) if trust.extra().is_empty() => (25, Tls::Opportunistic(parameters)),
            _ => (25, Tls::Required(parameters)),
        };
        let mut client = SmtpTransport::builder_dangerous(target.host())
            .port(target.url.port().unwrap_or(port))
            .tls(tls)
            .hello_name(ClientId::Domain(node))
            .timeout(Some(2 * TIMEOUT));
        if let Some((username, password)) = settings.username.clone().zip(target.secret.clone()) {
            client = client.credentials(Credentials::new(username, password));
        }
        Ok(Self { client: client.build(), sink: settings.name.clone(), from, to })
    }
}

impl Transport for Email {
    fn send(&self, batch: &[Message]) -> Result<(), Failure> {
        // Keeps out-of-office replies away (RFC 3834).
        let automatic = HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        );
        let mail = self
            .to
            .iter()
            .cloned()
            .fold(lettre::Message::builder(), |mail, to| mail.to(to))
            .from(self.from.clone())
            .message_id(Some(format!(
                "<{}.{}@{}>",
                batch_key(batch),
                self.sink,
                self.from.email.domain()
            )))
            .raw_header(automatic)
            // Mail readers would decode an encoded word (RFC 2047) in a device's name.
            .subject(text::subject(batch).replace("=?", "= ?"))
            .singlepart(
                SinglePart::builder().header(ContentType::TEXT_PLAIN).body(text::digest(batch)),
            )
            .map_err(|cause| cause.to_string())?;
        lettre::Transport::send(&self.client, &mail).map_err(describe)?;
        Ok(())
    }
}

fn mailbox(text: &str) -> Result<Mailbox, String> {
    let parsed = text.parse().ok().filter(|_| !text.contains(char::is_control));
    parsed.ok_or_else(|| format!("invalid e-mail address '{text:.80}'"))
}

fn describe(cause: Error) -> String {
    match cause.status() {
        Some(code) => format!("the mail server answered with code {code}"),
        None if cause.is_response() => "the receiver's response is not valid SMTP".to_owned(),
        None => cause.to_string(),
    }
}
