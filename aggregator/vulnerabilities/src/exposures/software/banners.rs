//! Finds the products that a banner names, and their versions.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use wardmesh_inventory::words::{has_digit, is_among};

use super::known::{self, Known};
use crate::advisories::identifier::Identifier;

/// Stands for the service of an attribute that a client sends.
pub(super) const CLIENT: &str = "client";

/// The attributes in which software names itself, each with the service that it then provides.
pub(super) const BANNERS: [(&str, &str); 22] = [
    ("cdp.software", ""),
    ("dhcp.vendor_class", CLIENT),
    ("ftp.banner", "ftp"),
    ("http.server", "http"),
    ("http.user_agent", CLIENT),
    ("http.via", "http"),
    ("lldp.system_description", ""),
    ("netbios.software", "smb"),
    ("ntlm.os_version", ""),
    ("ntp.software", "ntp"),
    ("ntp.system", ""),
    ("rtsp.server", "rtsp"),
    ("sip.server", "sip"),
    ("sip.user_agent", CLIENT),
    ("smb.native_lan_manager", "smb"),
    ("smb.native_os", ""),
    ("smtp.banner", "smtp"),
    ("snmp.sysdescr", ""),
    ("ssdp.server", "upnp"),
    ("ssh.client", CLIENT),
    ("ssh.server", "ssh"),
    ("telnet.banner", ""),
];

/// Product tokens that name a protocol or Windows, or whose number is no version of a product.
const NO_PRODUCTS: &str = "apache-coyote dlnadoc http microsoft-httpapi microsoft-windows microsoft-windows-nt nt posix rtsp \
    sip unix upnp upnp-device-host windows";

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Mention<'a> {
    pub(super) known: Option<&'static Known>,
    pub(super) name: &'a str,
    pub(super) version: Option<&'a str>,
}

/// The catalogue's banner tokens, each with its position in the catalogue, by their first byte in lower case.
static TOKENS: LazyLock<BTreeMap<u8, Vec<Token>>> = LazyLock::new(|| {
    let all = known::all().flat_map(|known| known.banners.iter().map(move |text| (known, text)));
    let mut tokens = BTreeMap::<_, Vec<_>>::new();
    for (position, (known, text)) in all.enumerate() {
        let first = text.bytes().next().unwrap_or_default().to_ascii_lowercase();
        tokens.entry(first).or_default().push(Token { position, known, text });
    }
    tokens
});

struct Token {
    position: usize,
    known: &'static Known,
    text: &'static str,
}

/// The tokens that stand in a banner as whole words, each with its range.
fn tokens(banner: &str) -> impl Iterator<Item = (Range<usize>, &'static Token)> {
    let starts = banner.char_indices().map(|(at, _)| at);
    starts.filter(|at| !banner[..*at].ends_with(char::is_alphanumeric)).flat_map(move |at| {
        let candidates = TOKENS.get(&banner.as_bytes()[at].to_ascii_lowercase());
        candidates.into_iter().flatten().filter_map(move |token| {
            let (word, rest) = banner[at..].split_at_checked(token.text.len())?;
            let next = rest.strip_prefix(['-', '_']).unwrap_or(rest);
            let continues = || next.starts_with(char::is_alphabetic) && version_at(next).is_none();
            (word.eq_ignore_ascii_case(token.text) && !continues())
                .then(|| (at..at + word.len(), token))
        })
    })
}

/// Whether an attribute is a `Server` header, in which every `name/version` is a product.
fn lists_products(key: &str) -> bool {
    key.ends_with(".server") && key != "ssh.server"
}

/// False only if a banner has no [`mentions`]. It is fast enough for every row of a list.
pub(super) fn may_mention(key: &str, banner: &str) -> bool {
    lists_products(key) || tokens(banner).next().is_some()
}

/// The catalogued products in a banner. In a `Server` header, also every other `name/version`.
pub(super) fn mentions<'a>(key: &str, banner: &'a str) -> Vec<Mention<'a>> {
    let mut found: Vec<_> = tokens(banner).collect();
    found.sort_by_key(|(_, token)| token.position);
    let is_part = |own: &Range<usize>| {
        found
            .iter()
            .any(|(other, ..)| other != own && other.start <= own.start && own.end <= other.end)
    };
    let mention = |(own, Token { known, .. }): &(Range<usize>, &'static Token)| {
        let rest = &banner[own.end..];
        // In `Debian GNU/Linux 12`, the number is the distribution's.
        let longer = Some(*known).filter(|one| Some(*one) == known::kernel());
        let longer = longer.and_then(|_| known::system_in(&banner[..own.end]));
        let known = &longer.filter(|(_, after)| after.is_empty()).map_or(*known, |(one, _)| one);
        // `uname` puts the host name before the kernel's version.
        let after_host =
            || version_at(rest.trim_start().split_once(' ')?.1).filter(|one| one.contains('.'));
        let version = version_at(rest).or_else(|| {
            after_host().filter(|_| Some(*known) == known::kernel() && rest.starts_with(' '))
        });
        Mention { known: Some(known), name: &known.name, version }
    };
    let mut all: Vec<_> = found.iter().filter(|(own, ..)| !is_part(own)).map(mention).collect();
    for token in banner.split([' ', ',']).filter(|_| lists_products(key)) {
        let start = token.as_ptr().addr() - banner.as_ptr().addr();
        if let Some((name, rest)) = token.split_once('/')
            && name.starts_with(char::is_alphabetic)
            && !is_among(name, NO_PRODUCTS)
            && !found.iter().any(|(own, ..)| own.start < start + token.len() && start < own.end)
        {
            all.extend(version_at(rest).map(|version| Mention {
                known: None,
                name,
                version: Some(version),
            }));
        }
    }
    all
}

/// The version at the start of a text, after separators and words such as `version`.
pub(super) fn version_at(text: &str) -> Option<&str> {
    let mut rest = text.trim_start_matches(['/', ' ', '_', '-', '(', ':', ',']);
    for label in ["version", "release", "v"] {
        if rest.get(..label.len()).is_some_and(|start| start.eq_ignore_ascii_case(label)) {
            rest = rest[label.len()..].trim_start();
        }
    }
    let mut depth = 0;
    let end = rest.find(|c: char| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        depth < 0 || !(c.is_ascii_alphanumeric() || ".()-_".contains(c))
    });
    let version = rest[..end.unwrap_or(rest.len())].trim_end_matches(['.', '-', '_']);
    // `2.4.6(CentOS)` has a remark, and `12.2(55)SE5` has none.
    let version = match version.split_once('(') {
        Some((start, inside)) if !inside.starts_with(|c: char| c.is_ascii_digit()) => start,
        _ => version,
    };
    // Check Point's releases begin with a letter: `R80.40`.
    let numbers = version.strip_prefix('R').filter(|rest| rest.contains('.')).unwrap_or(version);
    numbers.starts_with(|c: char| c.is_ascii_digit()).then_some(version)
}

/// The longest version in a banner that starts with a shorter one: `12.2(55)SE5` for `12.2`.
pub(super) fn full_version<'a>(banner: &'a str, short: &str) -> Option<&'a str> {
    let starts = banner.match_indices(short).filter(|(at, _)| {
        let next = banner[at + short.len()..].starts_with(|c: char| c.is_ascii_digit());
        !next && !banner[..*at].ends_with(|c: char| c.is_ascii_digit() || c == '.')
    });
    starts.filter_map(|(at, _)| version_at(&banner[at..])).max_by_key(|version| version.len())
}

/// The package in an SSH banner such as `OpenSSH_9.2p1 Debian-2+deb12u3`.
pub(super) fn package(banner: &str, known: &Known, version: &str) -> Option<Identifier> {
    let (system, revision) = banner.split_once(&format!("{version} "))?.1.trim().split_once('-')?;
    let namespace = match system {
        "Debian" | "Raspbian" => "debian",
        "Ubuntu" => "ubuntu",
        _ => return None,
    };
    let package = format!("pkg:deb/{namespace}/{}", known.packages.first()?);
    let version = has_digit(revision).then(|| format!("{version}-{revision}"))?;
    Some(Identifier { package, version: Some(version), ..Identifier::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_each_product_with_its_version() {
        for (key, banner, expected) in [
            (
                "http.server",
                "Apache/2.4.6 (CentOS) OpenSSL/1.0.2k-fips",
                "Apache HTTP Server 2.4.6, OpenSSL 1.0.2k-fips",
            ),
            ("http.server", "Apache-Coyote/1.1", ""),
            ("http.server", "RomPager/4.07 UPnP/1.0", "RomPager 4.07"),
            ("http.server", "Jetty(9.4.12.v20180830)", "Jetty 9.4.12.v20180830"),
            ("http.server", "ExampleHttpd/3.1", "ExampleHttpd 3.1"),
            ("http.server", "nginx", "nginx "),
            ("ssh.server", "OpenSSH_8.9p1 Ubuntu-3ubuntu0.10", "OpenSSH 8.9p1"),
            ("ssh.server", "OpenSSH_for_Windows_8.1", "OpenSSH 8.1"),
            ("ftp.banner", "(vsFTPd 3.0.2)", "vsftpd 3.0.2"),
            ("snmp.sysdescr", "Linux ward3 3.10.0-957.el7 #1 SMP", "Linux kernel 3.10.0-957.el7"),
            (
                "lldp.system_description",
                "Debian GNU/Linux 12 (bookworm) Linux 7.3.0 #1 SMP",
                "Debian 12, Linux kernel 7.3.0",
            ),
            ("snmp.sysdescr", "ECOSYS M2040dn", ""),
        ] {
            let found = mentions(key, banner);
            let found: Vec<_> = found
                .iter()
                .map(|one| format!("{} {}", one.name, one.version.unwrap_or_default()))
                .collect();
            assert_eq!(found.join(", "), expected, "{banner}");
        }
    }
}
