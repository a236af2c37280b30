//! Plain-text mail over SMTP. A password is sent only over verified TLS.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};

use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Attachment, Mailbox, MessageBuilder, MultiPart, SinglePart};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::{Certificate, SmtpConnection, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use url::Url;
use wardmesh_domain::state::detection::sinks::Settings;

use super::host_name;
use super::oauth::{AFTER_REFUSED_LOGIN, OAuth};
use super::{DROPPED, Failure, Fault, TIMEOUT, Target, Transport, is_dropped};
use crate::outbound::{Trust, with_advice};
use crate::sinks::formats::{batch_key, text};
use crate::sinks::message::Message;

const PORTS: &str = "check the port, which is usually 587 or 25 for smtp://, and 465 for smtps://";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Tls {
    None,
    IfOffered,
    Required,
    /// From the first byte on.
    Implicit,
}

pub(super) struct Email {
    server: (String, u16),
    /// `None` if the node has neither a full domain name nor an advertised address.
    hello: Option<ClientId>,
    tls: Tls,
    verifying: TlsParameters,
    trust: Trust,
    login: Option<(String, String)>,
    oauth: Option<OAuth>,
    sink: String,
    from: Mailbox,
    to: Vec<Mailbox>,
}

impl Email {
    pub(super) fn new(
        settings: &Settings,
        target: &Target,
        trust: &Trust,
        names: [&str; 2],
    ) -> Result<Self, String> {
        let to: Vec<_> = settings.to.iter().map(|text| mailbox(text)).collect::<Result<_, _>>()?;
        let domain = to.first().map_or("localhost", |first| first.email.domain());
        // Exchange Online refuses any other sender than the user's mailbox.
        let own = settings.username.clone().filter(|user| is_address(user));
        let own = own.unwrap_or_else(|| format!("wardmesh@{domain}"));
        let from = mailbox(settings.from.as_ref().unwrap_or(&format!("Wardmesh <{own}>")))?;
        let mut parameters = TlsParameters::builder(target.host());
        for der in trust.extra() {
            parameters = parameters
                .add_root_certificate(Certificate::from_der(der.to_vec()).map_err(describe)?);
        }
        let parameters = parameters.build().map_err(describe)?;
        let tls = match (target.option("tls", ["required", "none"])?, &target.secret) {
            _ if target.url.scheme() == "smtps" => Tls::Implicit,
            (Some("none"), Some(_)) => {
                return Err("a password needs TLS: remove ?tls=none".to_owned());
            }
            (Some("none"), None) => Tls::None,
            (None, None) if trust.extra().is_empty() => Tls::IfOffered,
            _ => Tls::Required,
        };
        Ok(Self {
            server: (target.host(), target.port().unwrap_or_default()),
            hello: hello(&target.url, names)?,
            tls,
            verifying: parameters,
            trust: trust.clone(),
            login: settings.username.clone().zip(target.secret.clone()),
            oauth: OAuth::of(target, trust)?,
            sink: settings.name.clone(),
            from,
            to,
        })
    }

    fn connect_with(
        &self,
        server: &[SocketAddr],
        tls: &TlsParameters,
    ) -> Result<SmtpConnection, Error> {
        let hello = &self.hello.clone().unwrap_or_else(|| literal(local_address(server)));
        let implicit = (self.tls == Tls::Implicit).then_some(tls);
        let mut connection =
            SmtpConnection::connect(server, Some(2 * TIMEOUT), hello, implicit, None)?;
        if self.tls == Tls::Required || self.tls == Tls::IfOffered && connection.can_starttls() {
            connection.starttls(tls, hello)?;
        }
        Ok(connection)
    }

    /// lettre takes no verifier. So a pinned certificate is compared after a second handshake, before anything else is sent.
    fn connect_pinned(&self, server: &[SocketAddr]) -> Option<SmtpConnection> {
        let any = TlsParameters::builder(self.server.0.clone())
            .dangerous_accept_invalid_certs(true)
            .dangerous_accept_invalid_hostnames(true)
            .build()
            .ok()?;
        let connection = self.connect_with(server, &any).ok()?;
        let own = connection.peer_certificate().ok()?;
        self.trust.extra().iter().any(|pinned| **pinned == own).then_some(connection)
    }

    fn connect(&self) -> Result<SmtpConnection, Failure> {
        let (host, port) = &self.server;
        let server =
            self.trust.destinations.resolve(host, *port).map_err(|cause| match cause.kind() {
                std::io::ErrorKind::PermissionDenied => cause.to_string(),
                _ => "the name has no address; check its spelling, and this node's DNS".to_owned(),
            })?;
        let mut connection = match self.connect_with(&server, &self.verifying) {
            Err(cause)
                if !self.trust.extra().is_empty() && cause.to_string().contains("certificate") =>
            {
                self.connect_pinned(&server).ok_or(cause)
            }
            connection => connection,
        }
        .map_err(describe)?;
        if let Some((user, password)) = self.login.clone() {
            let (mechanisms, secret) = match &self.oauth {
                Some(oauth) => (&[Mechanism::Xoauth2][..], oauth.token()?),
                None => (&[Mechanism::Plain, Mechanism::Login][..], password),
            };
            connection.auth(mechanisms, &Credentials::new(user, secret)).map_err(|cause| {
                match cause.is_permanent() {
                    true => Failure::new(
                        format!(
                            "{}; the next attempt is in 15 minutes, or when the secret changes",
                            if self.oauth.is_some() {
                                refused_token(&cause)
                            } else {
                                describe(cause)
                            }
                        ),
                        Fault::Held(AFTER_REFUSED_LOGIN),
                    ),
                    false => describe(cause).into(),
                }
            })?;
        }
        Ok(connection)
    }

    /// Goes on after a refused recipient (RFC 5321 appendix D.1), and returns the refusals.
    fn deliver(
        &self,
        connection: &mut SmtpConnection,
        mail: &lettre::Message,
    ) -> Result<Vec<Refusal>, Failure> {
        let (bytes, addresses) = (mail.formatted(), mail.envelope().to());
        let is_international = addresses
            .iter()
            .chain([&self.from.email])
            .any(|address| !address.to_string().is_ascii());
        let options = [
            (is_international, Extension::SmtpUtfEight, MailParameter::SmtpUtfEight),
            (
                !bytes.is_ascii(),
                Extension::EightBitMime,
                MailParameter::Body(MailBodyParameter::EightBitMime),
            ),
        ];
        let options = options.into_iter().filter(|(is_needed, extension, _)| {
            *is_needed && connection.server_info().supports_feature(*extension)
        });
        let options = options.map(|(.., option)| option).collect();
        connection.command(Mail::new(Some(self.from.email.clone()), options)).map_err(describe)?;
        let mut refused = Vec::new();
        for address in addresses {
            match connection.command(Rcpt::new(address.clone(), Vec::new())) {
                Ok(_) => {}
                Err(cause) if cause.status().is_some() => {
                    let (address, status) = (address.to_string(), status(&cause));
                    refused.push(Refusal { address, status, is_deferred: cause.is_transient() });
                }
                Err(cause) => return Err(describe(cause).into()),
            }
        }
        if refused.len() == addresses.len() {
            return Ok(refused);
        }
        connection.command(Data).map_err(describe)?;
        connection.message(&bytes).map_err(|cause| match cause.status() {
            // A refused sender is a fault of the settings, so the mail waits.
            Some(_) if cause.is_permanent() && enhanced_status(&cause) != "5.2.252" => {
                Failure::new(describe(cause), Fault::Rejected)
            }
            None if !is_timeout(&cause) => Failure::new(describe(cause), Fault::Doubtful),
            _ => describe(cause).into(),
        })?;
        Ok(refused)
    }

    /// Sends one mail.
    fn send_to(&self, to: &[Mailbox], batch: &[Message]) -> Result<Vec<Refusal>, Failure> {
        // Keeps out-of-office replies away (RFC 3834).
        let automatic = HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        );
        let mail = to
            .iter()
            .cloned()
            .fold(lettre::Message::builder(), |mail, to| mail.to(to))
            .from(self.from.clone())
            .message_id(Some(format!(
                "<{}{}.{}@{}>",
                batch_key(batch),
                // A mailbox that is on the sink's list too must not take its own mail for a duplicate.
                if batch.iter().any(|message| message.id.starts_with("assigned-")) {
                    ".own"
                } else {
                    ""
                },
                self.sink,
                self.from.email.domain()
            )))
            .raw_header(automatic)
            // Mail readers would decode an encoded word (RFC 2047) in a device's name.
            .subject(text::subject(batch).replace("=?", "= ?"));
        let mail = with_content(mail, batch).map_err(|cause| cause.to_string())?;
        let mut connection = self.connect()?;
        let delivered = self.deliver(&mut connection, &mail);
        connection.abort();
        delivered
    }

    /// Groups the recipients who get the same messages, by the messages' positions.
    fn mails(&self, batch: &[Message]) -> BTreeMap<Vec<usize>, Vec<Mailbox>> {
        let mut by_recipient: Vec<(Mailbox, Vec<usize>)> = Vec::new();
        for (position, message) in batch.iter().enumerate() {
            // A person's address was checked when it was stored.
            let own: Vec<_> =
                message.to.iter().filter_map(|address| mailbox(address).ok()).collect();
            let everybody =
                if self.to.is_empty() { std::slice::from_ref(&self.from) } else { &self.to };
            for to in if message.to.is_empty() { everybody } else { &own } {
                match by_recipient.iter_mut().find(|(known, _)| known.email == to.email) {
                    Some((_, positions)) => positions.push(position),
                    None => by_recipient.push((to.clone(), vec![position])),
                }
            }
        }
        let mut mails: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (to, positions) in by_recipient {
            mails.entry(positions).or_default().push(to);
        }
        mails
    }
}

/// A recipient who did not get a mail.
struct Refusal {
    address: String,
    status: String,
    is_deferred: bool,
}

impl Transport for Email {
    fn send(&self, batch: &[Message]) -> Result<(), Failure> {
        let (mut causes, mut left, mut is_delivered) = (Vec::new(), Vec::new(), false);
        for (positions, to) in self.mails(batch) {
            let messages: Vec<_> =
                positions.iter().filter_map(|at| batch.get(*at)).cloned().collect();
            let refused = match self.send_to(&to, &messages) {
                Ok(refused) => refused,
                Err(mut failure) if !is_delivered => {
                    failure.cause =
                        format!("{}:{}: {}", self.server.0, self.server.1, failure.cause);
                    return Err(failure);
                }
                Err(Failure { cause, .. }) => {
                    let deferred = |to: &Mailbox| Refusal {
                        address: to.email.to_string(),
                        status: cause.clone(),
                        is_deferred: true,
                    };
                    to.iter().map(deferred).collect()
                }
            };
            is_delivered |= refused.len() < to.len();
            causes.extend(refused.iter().map(|one| format!("{} ({})", one.address, one.status)));
            let deferred: Vec<_> =
                refused.into_iter().filter(|one| one.is_deferred).map(|one| one.address).collect();
            if !deferred.is_empty() {
                left.extend(
                    messages.into_iter().map(|message| Message { to: deferred.clone(), ..message }),
                );
            }
        }
        let cause = format!("the mail server refused {:.400}", causes.join(", "));
        // The sink's own list is retried in order. One person's mailbox must not hold up the mail of others.
        let is_outage = !is_delivered && batch.iter().any(|message| message.to.is_empty());
        if causes.is_empty() {
            Ok(())
        } else if is_outage {
            Err(cause.into())
        } else if left.is_empty() {
            Err(Failure::new(format!("{cause}; the other recipients got the mail"), Fault::Partial))
        } else {
            Err(Failure {
                left,
                ..Failure::new(format!("{cause}; deferred copies are sent again"), Fault::Deferred)
            })
        }
    }
}

/// Whether mail can be sent to a bare address.
pub fn is_address(text: &str) -> bool {
    mailbox(text).is_ok_and(|parsed| parsed.email.to_string() == text)
}

const fn literal(ip: IpAddr) -> ClientId {
    match ip {
        IpAddr::V4(ip) => ClientId::Ipv4(ip),
        IpAddr::V6(ip) => ClientId::Ipv6(ip),
    }
}

/// The name in `EHLO`, which is a full domain name or an address literal (RFC 5321 section 4.1.1.1).
fn hello(url: &Url, names: [&str; 2]) -> Result<Option<ClientId>, String> {
    let read = |name: &str| match name.parse::<IpAddr>() {
        Ok(ip) => (!ip.is_unspecified() && !ip.is_loopback()).then(|| literal(ip)),
        Err(_) => (name.contains('.') && host_name(name) == name)
            .then(|| ClientId::Domain(name.to_owned())),
    };
    match url.query_pairs().find(|(option, _)| option == "helo") {
        Some((_, name)) => read(&name)
            .map(Some)
            .ok_or_else(|| "?helo= takes a full domain name or an IP address".to_owned()),
        None => Ok(names.into_iter().find_map(read)),
    }
}

/// This host's address on the route to a server. Connecting a UDP socket sends nothing.
fn local_address(server: &[SocketAddr]) -> IpAddr {
    let route = |to: &SocketAddr| {
        let socket = UdpSocket::bind(if to.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
        socket.connect(to).and_then(|()| socket.local_addr()).ok()
    };
    server.iter().find_map(route).map_or(Ipv4Addr::LOCALHOST.into(), |own| own.ip())
}

fn with_content(
    mail: MessageBuilder,
    batch: &[Message],
) -> Result<lettre::Message, lettre::error::Error> {
    let text = SinglePart::builder().header(ContentType::TEXT_PLAIN).body(text::digest(batch));
    let files: Vec<_> =
        batch.iter().filter_map(|message| message.file.clone()).map(attachment).collect();
    match files.is_empty() {
        true => mail.singlepart(text),
        false => mail.multipart(
            files.into_iter().fold(MultiPart::mixed().singlepart(text), MultiPart::singlepart),
        ),
    }
}

fn attachment((name, content): (String, String)) -> SinglePart {
    let kind = if name.ends_with(".csv") {
        ContentType::parse("text/csv; charset=utf-8").ok()
    } else {
        None
    };
    Attachment::new(name).body(content, kind.unwrap_or(ContentType::TEXT_HTML))
}

fn mailbox(text: &str) -> Result<Mailbox, String> {
    let parsed = text.parse().ok().filter(|_| !text.contains(char::is_control));
    parsed.ok_or_else(|| format!("invalid e-mail address '{text:.80}'"))
}

/// The enhanced status (RFC 3463), such as `5.7.3`, or nothing.
fn enhanced_status(cause: &Error) -> String {
    let text = std::error::Error::source(cause).map(ToString::to_string).unwrap_or_default();
    let is_status = |word: &&str| {
        word.len() <= 9
            && word.split('.').count() == 3
            && word.split('.').all(|part| part.parse::<u16>().is_ok())
    };
    text.split_whitespace().next().filter(is_status).unwrap_or_default().to_owned()
}

fn codes(cause: &Error) -> String {
    let code = cause.status().map(|code| code.to_string()).unwrap_or_default();
    format!("code {code} {}", enhanced_status(cause)).trim_end().to_owned()
}

fn refused_token(cause: &Error) -> String {
    format!(
        "the mail server refused the token with {}: turn on SMTP AUTH for the mailbox, and give the application access to it",
        codes(cause)
    )
}

/// The reply's codes, and their meaning. The server's own text is left out.
fn status(cause: &Error) -> String {
    let enhanced = enhanced_status(cause);
    let meaning = match enhanced.get(2..).unwrap_or_default() {
        "1.1" | "1.10" => ": no such mailbox",
        "2.1" => ": the mailbox is disabled",
        "2.2" => ": the mailbox is full",
        "2.252" | "7.60" => ": the user may not send as this sender, so leave the sender empty",
        "2.3" | "3.4" => ": the message is too large",
        "7.1" if cause.is_transient() => ": deferred by its policy, such as greylisting",
        "7.1" => ": not allowed by its policy, such as on relaying or content",
        "7.3" | "7.8" => ": the credentials are invalid",
        "7.30" | "7.139" => ": passwords are turned off or invalid, so consider OAuth",
        "7.57" | "7.0" => ": it may require a login or TLS",
        _ => "",
    };
    codes(cause) + meaning
}

fn io_cause(cause: &Error) -> Option<&std::io::Error> {
    std::error::Error::source(cause)?.downcast_ref()
}

/// lettre reports a closed connection as an incomplete response.
fn is_disconnect(cause: &Error) -> bool {
    io_cause(cause).is_some_and(is_dropped)
        || cause.is_response() && cause.to_string().ends_with("incomplete response")
}

/// A read that exceeds a socket's timeout fails with `WouldBlock`.
fn is_timeout(cause: &Error) -> bool {
    cause.is_timeout()
        || io_cause(cause).is_some_and(|io| io.kind() == std::io::ErrorKind::WouldBlock)
}

fn describe(cause: Error) -> String {
    match cause.status() {
        Some(_) => format!("the mail server answered with {}", status(&cause)),
        None if is_disconnect(&cause) => DROPPED.to_owned(),
        None if cause.is_response() => {
            format!("the receiver's response is not valid SMTP; {PORTS}")
        }
        None if is_timeout(&cause) => {
            format!("the mail server timed out; a firewall may block it, or else {PORTS}")
        }
        None if io_cause(&cause)
            .is_some_and(|io| io.kind() == std::io::ErrorKind::ConnectionRefused) =>
        {
            format!("the connection was refused; {PORTS}")
        }
        None => with_advice(&cause),
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_common::time::Timestamp;

    use super::*;

    #[test]
    fn files_are_attachments_and_the_body_stays_plain_text() {
        let batch =
            [("devices.csv", "Device\n<b>"), ("posture.html", "<p>")].map(|(name, content)| {
                Message {
                    file: Some((name.to_owned(), content.to_owned())),
                    ..Message::test(&"default".parse().unwrap(), "board", "", Timestamp::EPOCH)
                }
            });
        let address = mailbox("board@example.org").unwrap();
        let mail =
            with_content(lettre::Message::builder().from(address.clone()).to(address), &batch);
        let text = String::from_utf8(mail.unwrap().formatted()).unwrap();
        let kinds =
            text.lines().filter_map(|line| line.strip_prefix("Content-Type: ")?.split(';').next());
        assert_eq!(
            Vec::from_iter(kinds),
            ["multipart/mixed", "text/plain", "text/csv", "text/html"]
        );
        for name in ["devices.csv", "posture.html"] {
            assert!(text.contains(&format!("attachment; filename=\"{name}\"")), "{text}");
        }
    }
}
