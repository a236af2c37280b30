//! One indicator as bulletins write it: defanged, as a URL, with a port or as a range.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Subnets};
use wardmesh_common::indicator::Indicator;

/// Bytes of an entry. Longer text is not even a URL.
const LENGTH_MAX: usize = 8_192;

/// File extensions that are not top-level domains.
const EXTENSIONS: [&str; 22] = [
    "aspx", "bat", "bin", "csv", "dat", "dll", "doc", "docx", "exe", "html", "js", "json", "lnk",
    "msi", "pdf", "php", "ps1", "sys", "txt", "vbs", "xlsx", "xml",
];

/// A released indicator, or a CIDR range.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ioc {
    Single(Indicator),
    Network(IpNet),
}

impl Ioc {
    /// Reads the canonical form.
    pub fn canonical(text: &str) -> Option<Self> {
        if text.contains('/') {
            text.parse().ok().map(Self::Network)
        } else {
            text.parse().ok().map(Self::Single)
        }
    }

    fn address(ip: IpAddr) -> Self {
        Self::Single(Indicator::Address(ip.to_canonical()))
    }

    fn network(network: IpNet) -> Self {
        if network.prefix_len() == network.max_prefix_len() {
            Self::address(network.addr())
        } else {
            Self::Network(network.trunc())
        }
    }
}

impl fmt::Display for Ioc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Single(indicator) => indicator.fmt(f),
            Self::Network(network) => network.fmt(f),
        }
    }
}

pub(super) struct Parsed {
    /// Several only for an address range.
    pub(super) iocs: Vec<Ioc>,
    /// A port or path was dropped.
    pub(super) is_widened: bool,
}

pub(super) fn parse(text: &str) -> Option<Parsed> {
    if text.len() > LENGTH_MAX {
        return None;
    }
    let text = refang(text);
    let exact = |iocs| Some(Parsed { iocs, is_widened: false });
    if let Some((first, last)) =
        text.split_once('-').and_then(|(from, to)| ipv4(from).zip(ipv4(to)))
    {
        let networks = Ipv4Subnets::new(first, last, 0).map(|one| Ioc::network(one.into()));
        return exact(networks.collect()).filter(|_| first <= last);
    }
    if let Some((ip, length)) = text.split_once('/')
        && let Some(ip) = address(ip)
        && !length.is_empty()
        && length.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
    {
        let length =
            length.parse().ok().or_else(|| ipnet::ipv4_mask_to_prefix(ipv4(length)?).ok())?;
        return exact(vec![Ioc::network(IpNet::new(ip, length).ok()?)]);
    }
    match host(&text) {
        Some(ioc) => exact(vec![ioc]),
        None => Some(Parsed { iocs: vec![host(host_of_url(&text)?)?], is_widened: true }),
    }
}

/// Undoes `[.]`, `(dot)`, `[:]` and their like, and drops invisible characters.
fn refang(text: &str) -> String {
    let mut text = text.trim().to_lowercase();
    text.retain(|letter| !matches!(letter, '\u{200b}'..='\u{200f}' | '\u{feff}' | '\u{ad}'));
    for (open, close) in [('[', ']'), ('(', ')'), ('{', '}')] {
        for (inner, plain) in [(".", "."), ("dot", "."), (":", ":"), ("://", "://"), ("/", "/")] {
            if text.contains(open) {
                text = text.replace(&format!("{open}{inner}{close}"), plain);
            }
        }
    }
    text.replace("\\.", ".")
}

/// Reads leading zeros as decimal padding, as block lists mean them.
fn ipv4(text: &str) -> Option<Ipv4Addr> {
    let octets: Vec<u8> =
        text.trim().split('.').map(|octet| octet.parse().ok()).collect::<Option<_>>()?;
    <[u8; 4]>::try_from(octets).ok().map(Ipv4Addr::from)
}

fn address(text: &str) -> Option<IpAddr> {
    let text = text.trim_matches(['[', ']']).trim_end_matches('.');
    text.parse().ok().or_else(|| ipv4(text).map(IpAddr::V4))
}

fn host(text: &str) -> Option<Ioc> {
    if let Some(ip) = address(text) {
        return Some(Ioc::address(ip));
    }
    let name = match text.trim_start_matches("*.").trim_start_matches('.') {
        // A fingerprint as OpenSSL prints it.
        hash if hash.split(':').count() == 32 => hash.replace(':', ""),
        name if name.is_ascii() => name.to_owned(),
        name => url::Host::parse(name).ok()?.to_string(),
    };
    let indicator: Indicator = name.parse().ok()?;
    let is_valid = match &indicator {
        Indicator::Domain(domain) => domain.rsplit('.').next().is_some_and(|last| {
            last.starts_with(|letter: char| letter.is_ascii_alphabetic())
                && !EXTENSIONS.contains(&last)
        }),
        Indicator::Client(ja4) => {
            ja4.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        }
        Indicator::Address(_) | Indicator::Certificate(_) => true,
    };
    is_valid.then_some(Ioc::Single(indicator))
}

/// The host of a URL with any scheme or none. Without a scheme, an `@` marks an e-mail address and stays in.
fn host_of_url(text: &str) -> Option<&str> {
    let after_scheme = text
        .split_once("://")
        .filter(|(scheme, _)| !scheme.contains(['/', ' ', '.']))
        .map(|(_, rest)| rest);
    let authority = after_scheme.unwrap_or(text).split(['/', '\\', '?', '#']).next()?;
    let authority = if after_scheme.is_some() { authority.rsplit('@').next()? } else { authority };
    let without_port = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    Some(without_port.map_or(authority, |(host, _)| host))
}
