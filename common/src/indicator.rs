//! Indicators of compromise (IOCs): IP addresses, domains, TLS clients and certificates, parsed
//! from text.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use crate::event::Event;

/// Maximum length of a domain name, in bytes (RFC 1035 section 2.3.4).
const LENGTH_MAX: usize = 253;

/// An indicator of compromise.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Indicator {
    /// An IP address.
    Address(IpAddr),
    /// A lower-case domain, which also covers its subdomains.
    Domain(String),
    /// A TLS client by its JA4 fingerprint.
    Client(String),
    /// A server's certificate by the SHA-256 of its DER form, in lower case hexadecimal.
    Certificate(String),
}

/// The error for text that is not a valid indicator.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is no IP address, domain name, JA4 fingerprint or SHA-256 of a certificate")]
pub struct NotAnIndicator(String);

crate::closed_set! {
    pub enum IndicatorKind {
        Address = "address",
        Network = "network",
        Domain = "domain",
        Client = "client",
        Certificate = "certificate",
    }
}

impl FromStr for Indicator {
    type Err = NotAnIndicator;

    fn from_str(text: &str) -> Result<Self, NotAnIndicator> {
        let text = text.trim();
        let refused = || NotAnIndicator(text.chars().take(80).collect());
        if let Ok(address) = text.parse() {
            return Ok(Self::Address(address));
        }
        let lower = text.trim_end_matches('.').to_ascii_lowercase();
        if lower.len() == 64 && lower.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Ok(Self::Certificate(lower));
        }
        if is_ja4(&lower) {
            return Ok(Self::Client(lower));
        }
        let is_label = |label: &str| {
            !label.is_empty()
                && label
                    .bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
        };
        let is_domain =
            lower.len() <= LENGTH_MAX && lower.contains('.') && lower.split('.').all(is_label);
        if is_domain { Ok(Self::Domain(lower)) } else { Err(refused()) }
    }
}

/// Whether `text` has the shape of a JA4 fingerprint, such as
/// `t13d1516h2_8daaf6152771_e5627efa2ab1`. Only the lengths of its three parts are checked.
fn is_ja4(text: &str) -> bool {
    let mut parts = text.split('_').map(str::len);
    [10, 12, 12].iter().all(|length| parts.next() == Some(*length)) && parts.next().is_none()
}

impl fmt::Display for Indicator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => write!(f, "{address}"),
            Self::Domain(text) | Self::Client(text) | Self::Certificate(text) => f.write_str(text),
        }
    }
}

impl Indicator {
    /// `address`, `domain`, `client` or `certificate`.
    #[must_use]
    pub const fn kind(&self) -> IndicatorKind {
        match self {
            Self::Address(_) => IndicatorKind::Address,
            Self::Domain(_) => IndicatorKind::Domain,
            Self::Client(_) => IndicatorKind::Client,
            Self::Certificate(_) => IndicatorKind::Certificate,
        }
    }

    /// Every indicator that an event would match, including the parent domains of its host names.
    #[must_use]
    pub fn all_of(event: &Event) -> BTreeSet<Self> {
        let ends = [event.device.ip, event.peer.and_then(|peer| peer.ip)];
        let mut all: BTreeSet<_> = ends.into_iter().flatten().map(Self::Address).collect();
        for attribute in &event.attributes {
            let values = attribute.values.iter();
            match attribute.key.as_ref() {
                "dns.query" | "http.host" | "tls.sni" | "quic.sni" | "dtls.sni" => {
                    all.extend(values.flat_map(|name| domains(name)));
                }
                "tls.ja4" | "quic.ja4" | "dtls.ja4" => {
                    all.extend(values.map(|value| Self::Client(value.to_ascii_lowercase())));
                }
                "tls.certificate" => {
                    all.extend(values.map(|value| Self::Certificate(value.to_ascii_lowercase())));
                }
                _ => {}
            }
        }
        all
    }
}

/// Yields a host name and each parent domain that has at least two labels. Strips a port, which
/// `http.host` may include.
fn domains(name: &str) -> impl Iterator<Item = Indicator> {
    let name =
        name.split(':').next().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase();
    let mut rest = Some(name);
    std::iter::from_fn(move || {
        let name = rest.take().filter(|name| name.contains('.'))?;
        rest = name.split_once('.').map(|(_, above)| above.to_owned());
        Some(Indicator::Domain(name))
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::event::{Attribute, Peer};
    use crate::time::Timestamp;

    fn event(key: &'static str, value: &str) -> Event {
        let mut event = Event::health(Timestamp::EPOCH, Vec::new());
        event.peer = Some(Peer { mac: None, ip: "203.0.113.7".parse().ok(), port: Some(443) });
        event.attributes.push(Attribute { key: key.into(), values: vec![value.to_owned()] });
        event
    }

    #[test]
    fn what_was_met_is_recognised() {
        let ja4 = "t13d1516h2_8daaf6152771_e5627efa2ab1";
        let hash = "0A".repeat(32);
        // (indicator, kind, the event's attribute, whether the event matches)
        let cases = [
            ("203.0.113.7", "address", ("x", ""), true),
            ("203.0.113.8", "address", ("x", ""), false),
            ("Evil.Example.", "domain", ("dns.query", "a.evil.example"), true),
            ("evil.example", "domain", ("http.host", "evil.example:8080"), true),
            ("evil.example", "domain", ("dns.query", "notevil.example"), false),
            ("evil.example", "domain", ("dhcp.hostname", "evil.example"), false),
            (ja4, "client", ("tls.ja4", ja4), true),
            (&hash, "certificate", ("tls.certificate", &"0a".repeat(32)), true),
        ];
        for (text, kind, (key, value), expected) in cases {
            let indicator: Indicator = text.parse().unwrap();
            assert_eq!(
                (
                    indicator.kind().as_str(),
                    Indicator::all_of(&event(key, value)).contains(&indicator)
                ),
                (kind, expected),
                "{text}"
            );
            assert_eq!(indicator.to_string().parse(), Ok(indicator));
        }
        for text in ["", "x", "a b.c", "..", &"x.".repeat(200)] {
            assert!(text.parse::<Indicator>().is_err(), "{text}");
        }
    }
}
