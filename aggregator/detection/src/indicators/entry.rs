//! One indicator as bulletins write it: defanged, as a URL, with a port or as a range.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Subnets};
use wardmesh_common::indicator::Indicator;
use wardmesh_common::net::is_global;
use wardmesh_domain::state::detection::indicator_terms::Terms;

/// Bytes of an entry. Longer text is not even a URL.
const LENGTH_MAX: usize = 8_192;

/// File extensions that are not top-level domains.
const EXTENSIONS: [&str; 22] = [
    "aspx", "bat", "bin", "csv", "dat", "dll", "doc", "docx", "exe", "html", "js", "json", "lnk",
    "msi", "pdf", "php", "ps1", "sys", "txt", "vbs", "xlsx", "xml",
];

/// Hosts on which anybody can publish a file, so that a call to one says nothing about a URL there. Model-labelled.
const SHARED_HOSTS: [&str; 24] = [
    "1drv.ms",
    "api.telegram.org",
    "archive.org",
    "bit.ly",
    "bitbucket.org",
    "cdn.discordapp.com",
    "cdn.jsdelivr.net",
    "codeload.github.com",
    "dl.dropboxusercontent.com",
    "docs.google.com",
    "drive.google.com",
    "drive.usercontent.google.com",
    "dropbox.com",
    "firebasestorage.googleapis.com",
    "gist.githubusercontent.com",
    "github.com",
    "gitlab.com",
    "onedrive.live.com",
    "pastebin.com",
    "raw.githubusercontent.com",
    "s3.amazonaws.com",
    "sites.google.com",
    "storage.googleapis.com",
    "t.me",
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

    /// Whether it is an address or a range that includes one.
    pub(super) fn holds(&self, ip: IpAddr) -> bool {
        match self {
            Self::Single(indicator) => *indicator == Indicator::Address(ip),
            Self::Network(network) => network.contains(&ip),
        }
    }

    /// Whether it has no private or reserved address at either end.
    pub(super) fn is_global(&self) -> bool {
        let is_routed = |ip: IpAddr| {
            is_global(&ip) && !matches!(ip, IpAddr::V4(ip) if matches!(ip.octets()[0], 0 | 240..))
        };
        match self {
            Self::Single(Indicator::Address(ip)) => is_routed(*ip),
            Self::Single(_) => true,
            Self::Network(network) => {
                is_routed(network.network()) && is_routed(network.broadcast())
            }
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

#[derive(Default)]
pub(super) struct Parsed {
    /// Several only for an address range.
    pub(super) iocs: Vec<Ioc>,
    is_url: bool,
    port: Option<u16>,
    has_path: bool,
}

impl Parsed {
    /// Adds the limits of a URL to its source's terms. Sensors record no path, and a name's look-up shows no port.
    pub(super) fn narrow(&self, mut terms: Terms) -> Terms {
        terms.port = self.port.or(terms.port);
        terms.unseen.extend(self.has_path.then(|| "path".to_owned()));
        if let [Ioc::Single(Indicator::Domain(name))] = &self.iocs[..] {
            terms.is_exact = self.is_url;
            terms.is_shared =
                self.is_url && SHARED_HOSTS.contains(&name.trim_start_matches("www."));
        }
        if !matches!(self.iocs[..], [Ioc::Network(_) | Ioc::Single(Indicator::Address(_)), ..]) {
            terms.unseen.extend(terms.port.take().map(|_| "port".to_owned()));
        }
        terms
    }
}

pub(super) fn parse(text: &str) -> Option<Parsed> {
    if text.len() > LENGTH_MAX {
        return None;
    }
    let text = refang(text);
    let exact = |iocs| Some(Parsed { iocs, ..Parsed::default() });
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
        None => url(&text),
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

/// A URL with any scheme or none. Without a scheme, an `@` marks an e-mail address and stays in.
fn url(text: &str) -> Option<Parsed> {
    let after_scheme = text
        .split_once("://")
        .filter(|(scheme, _)| !scheme.contains(['/', ' ', '.']))
        .map(|(_, rest)| rest);
    let rest = after_scheme.unwrap_or(text);
    let (authority, path) = rest.split_once(['/', '\\', '?', '#']).unwrap_or((rest, ""));
    let authority = if after_scheme.is_some() { authority.rsplit('@').next()? } else { authority };
    let with_port =
        authority.rsplit_once(':').and_then(|(name, port)| Some((name, port.parse().ok()?)));
    Some(Parsed {
        iocs: vec![host(with_port.map_or(authority, |(name, _)| name))?],
        is_url: true,
        port: with_port.map(|(_, port)| port),
        has_path: !path.is_empty(),
    })
}
