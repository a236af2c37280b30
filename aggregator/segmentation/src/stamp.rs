//! The stamp by which loaded rules are recognised: a digest of their content, with their format and mode.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

use data_encoding::HEXLOWER;
use ipnet::IpNet;
use sha2::{Digest, Sha256};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{Peer, Prefix, Resolution, Revision};

use crate::addresses::AddressSet;
use crate::rulesets::Format;

/// Marks a simulation whose exports have a stamp. An approval without it keeps its exports unchanged.
const MARK: Peer = Peer::Network(Prefix(IpNet::new_assert(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 32)));

const PREFIX: &str = "wardmesh-";
const DIGEST_BYTES: usize = 8;
const MONITOR: &str = "-monitor";

pub(super) fn mark(resolution: &mut Resolution) {
    resolution.peers.insert(MARK, Vec::new());
}

/// A digest of a revision, its site, its approved addresses and the export's limits. `None` for an unmarked approval.
///
/// Loaded rules are recognised by it, so its input must never change.
pub fn of(
    policy: &Revision,
    site: &SiteId,
    approved: &Resolution,
    limits: &[Prefix],
) -> Option<String> {
    approved.peers.contains_key(&MARK).then(|| digest(policy, site, approved, limits))
}

fn digest(policy: &Revision, site: &SiteId, approved: &Resolution, limits: &[Prefix]) -> String {
    let mut digest = Sha256::new();
    let mut add = |line: String| digest.update(line + "\n");
    let definition = &policy.content.definition;
    add(format!("{site} {} {} {}", policy.number, definition.default, policy.name));
    definition.entries.iter().for_each(|entry| add(entry.to_string()));
    approved.devices.keys().for_each(|ip| add(format!("device {ip}")));
    for (peer, prefixes) in &approved.peers {
        prefixes.iter().for_each(|prefix| add(format!("{peer} {prefix}")));
    }
    for prefix in AddressSet::from_iter(limits.iter().copied()).prefixes() {
        add(format!("limit {prefix}"));
    }
    format!("{PREFIX}{}", HEXLOWER.encode(&digest.finalize()[..DIGEST_BYTES]))
}

/// The digest of a revision's monitoring rules at a site. They follow the traffic, so it holds no address.
pub fn of_monitoring(policy: &Revision, site: &SiteId) -> String {
    digest(policy, site, &Resolution::default(), &[])
}

/// One of the rules or lists of an export, which equipment can hold without the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Part {
    /// From 1.
    pub number: usize,
    pub count: usize,
}

impl Part {
    pub fn all(count: usize) -> impl Iterator<Item = Self> {
        (1..=count).map(move |number| Self { number, count })
    }

    fn read(text: &str) -> Option<Self> {
        let (number, count) = text.split_once("of")?;
        let part = Self { number: number.parse().ok()?, count: count.parse().ok()? };
        (1..=part.count).contains(&part.number).then_some(part)
    }
}

/// A digest as it stands in the rules, such as `wardmesh-5d1f0c2ab9e47733-cisco-acl-monitor-1of2`.
#[derive(Clone)]
pub struct Stamp {
    pub digest: String,
    /// `None` in the rules that release 0.6.0 exported.
    pub format: Option<Format>,
    pub is_monitoring: bool,
    pub part: Option<Part>,
}

impl Stamp {
    /// `None` for any other word.
    pub(crate) fn read(word: &str) -> Option<Self> {
        let length = PREFIX.len() + 2 * DIGEST_BYTES;
        let (digest, rest) = word.split_at_checked(length).filter(|_| word.starts_with(PREFIX))?;
        let (rest, part) = match rest.rsplit_once('-').map(|(rest, last)| (rest, Part::read(last)))
        {
            Some((rest, part @ Some(_))) => (rest, part),
            _ => (rest, None),
        };
        let name = rest.strip_suffix(MONITOR).unwrap_or(rest);
        let format = match name {
            "" => None,
            _ => Some(name.strip_prefix('-')?.parse().ok()?),
        };
        Some(Self { digest: digest.to_owned(), format, is_monitoring: name != rest, part })
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.digest)?;
        self.format.iter().try_for_each(|format| write!(f, "-{}", format.name))?;
        f.write_str(if self.is_monitoring { MONITOR } else { "" })?;
        self.part.iter().try_for_each(|Part { number, count }| write!(f, "-{number}of{count}"))
    }
}
