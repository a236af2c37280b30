//! Writes a policy as rules for firewalls, switches and intrusion prevention systems.
//!
//! ```text
//! ruleset ─► one module for each format ─► text
//! ```
//!
//! A format that cannot express a rule allows more and says so in the header, or refuses. It never blocks more.
//! Rules that go before the site's own only deny, because the first match decides there and a permit would override them.

mod aerleon;
mod cisco;
pub mod combined;
mod edl;
mod firewall;
mod forbidden;
pub mod listing;
pub mod lists;
mod mud;
mod nftables;
mod preceding;
mod stateless;
mod suricata;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{Family, Peer, Prefix, Resolution, Revision};

use super::ipv6::{self, Cover};
use super::networks;
use super::ruleset::Ruleset;
use super::stamp::{Part, Stamp};

/// The age at which a revision is due for review.
const REVIEW_AFTER: Duration = Duration::from_hours(90 * 24);

/// An export format.
#[derive(Clone, Copy)]
pub struct Format {
    pub name: &'static str,
    pub media_type: &'static str,
    pub ipv6: Cover,
    /// Whether the rules are void without device addresses.
    needs_addresses: bool,
    point: Point,
    merge: Merge,
    render: fn(&Export<'_>) -> Result<String, String>,
    /// The step that removes the rules, if it is the same for every export.
    rollback: &'static str,
}

/// The place where rules are enforced.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Point {
    Stateful,
    /// A rule of the site's own, which Wardmesh does not know.
    Unknown,
    /// An interface of a router, without connection state.
    Router,
    /// The device's own switch port, which also filters the traffic within its subnet.
    Port,
}

/// The way in which a format combines policies.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Merge {
    /// Each policy's rules apply independently.
    SideBySide,
    /// One list, with a part for each set of devices that have the same policies.
    ByDevice,
    /// One file, with each policy's denials in turn.
    InTurn,
    /// One list that names no device.
    OneGroup,
    Never,
}

const TEXT: &str = "text/plain; charset=utf-8";

const fn format(
    name: &'static str,
    point: Point,
    merge: Merge,
    render: fn(&Export<'_>) -> Result<String, String>,
    rollback: &'static str,
) -> Format {
    Format {
        name,
        media_type: TEXT,
        ipv6: if matches!(point, Point::Port) { Cover::PortList } else { Cover::Prefix },
        needs_addresses: matches!(merge, Merge::SideBySide | Merge::InTurn | Merge::ByDevice),
        point,
        merge,
        render,
        rollback,
    }
}

pub(crate) const FORMATS: [Format; 9] = [
    Format {
        ipv6: Cover::Mac,
        ..format("nftables", Point::Stateful, Merge::SideBySide, nftables::render, "")
    },
    format("suricata", Point::Stateful, Merge::SideBySide, suricata::render, suricata::ROLLBACK),
    format("cisco-acl", Point::Router, Merge::ByDevice, cisco::render_acl, cisco::ACL_ROLLBACK),
    format("radius-dacl", Point::Port, Merge::OneGroup, cisco::render_dacl, cisco::DACL_ROLLBACK),
    format("ise-dacl", Point::Port, Merge::OneGroup, cisco::render_ise, cisco::ISE_ROLLBACK),
    Format {
        needs_addresses: true,
        ..format("aerleon", Point::Router, Merge::Never, aerleon::render, aerleon::ROLLBACK)
    },
    format(
        "aerleon-stateful",
        Point::Stateful,
        Merge::InTurn,
        firewall::render,
        firewall::ROLLBACK,
    ),
    Format {
        ipv6: Cover::KnownAddresses,
        ..format("edl", Point::Unknown, Merge::Never, edl::render, edl::ROLLBACK)
    },
    Format {
        media_type: "application/mud+json",
        ipv6: Cover::Device,
        ..format("mud", Point::Router, Merge::Never, mud::render, mud::ROLLBACK)
    },
];

impl Format {
    /// Whether it stops a stranger's datagrams to a device that may itself call any host.
    pub fn filters_udp(self) -> bool {
        self.point == Point::Stateful
    }

    /// Whether its rules name the devices' addresses. Only such rules can cover a network.
    pub const fn names_addresses(self) -> bool {
        self.needs_addresses
    }

    /// Whether it holds rules. A list of addresses protects only as far as the site's own rule does.
    pub fn has_rules(self) -> bool {
        self.point != Point::Unknown
    }

    /// Whether the equipment's listing can show its stamp.
    pub fn has_stamp(self) -> bool {
        self.names_addresses() && self.has_rules()
    }

    /// Whether it also filters the traffic within a device's subnet.
    pub fn is_port_acl(self) -> bool {
        self.point == Point::Port
    }
}

/// The line that removes a policy's rules, if they were loaded in a known format.
pub(crate) fn rollback(format: Option<Format>, policy: &str, site: &SiteId) -> String {
    let nft = nftables::rollback(&identifier(policy, site));
    match format {
        Some(format) if format.rollback.is_empty() => nft,
        Some(format) => format.rollback.to_owned(),
        None => format!("run the Rollback line of the export; for nftables: {nft}"),
    }
}

/// A name for tables and lists. The checksum separates sites, and names that differ only in punctuation.
fn identifier(policy: &str, site: &SiteId) -> String {
    let name = policy.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    let checksum = crc32c::crc32c(format!("{site} {policy}").as_bytes());
    format!("wardmesh_{name:.20}_{checksum:08x}")
}

impl FromStr for Format {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = FORMATS.into_iter().find(|format| format.name == text);
        known.ok_or_else(|| {
            format!(
                "unknown format '{text:.40}'; expected one of {}",
                join(FORMATS.map(|format| format.name), ", ")
            )
        })
    }
}

/// Settings of single formats.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// EDL: the peer to list instead of the devices.
    pub list: Option<Peer>,
    /// Downloadable ACL: the switch's limit.
    pub max_entries: Option<usize>,
    /// ISE: the family of the list; by default IPv4.
    pub family: Option<Family>,
    /// Cisco ACL: write entries that go before the site's own.
    pub precedes: bool,
    /// Write the header alone, which a format without comments leaves out.
    pub is_header: bool,
}

/// One revision at one site.
pub struct Export<'a> {
    pub policy: &'a Revision,
    pub site: &'a SiteId,
    pub resolution: &'a Resolution,
    /// One for a policy. A combination has one for each set of devices, or for each policy in turn.
    pub rules: Vec<Ruleset>,
    pub enforce: bool,
    pub now: Timestamp,
    /// Header lines: approvers, warnings and devices left out.
    pub notes: Vec<String>,
    /// The digest of each policy in it, unless its approval is older than stamps.
    pub digests: Vec<Option<String>>,
    pub format: Format,
    pub options: Options,
}

impl Export<'_> {
    pub fn render(&self) -> Result<String, String> {
        let format = self.format;
        // A firewall keeps its old list after an error, so an expired block must still answer, with no addresses.
        if self.is_expired() && format.name != "edl" {
            return Err(format!(
                "'{}' has expired: propose the block again to extend it",
                self.policy.name
            ));
        }
        if self.is_by_network() && !format.needs_addresses {
            return Err(format!(
                "'{}' covers networks, which the format {} cannot name: export {}",
                self.policy.name,
                format.name,
                join(FORMATS.iter().filter(|one| one.needs_addresses).map(|one| one.name), ", ")
            ));
        }
        if format.needs_addresses && networks::covers_nothing(self.resolution) {
            return Err(format!(
                "no selected device of '{}' has a current, undisputed address at {}",
                self.policy.name, self.site
            ));
        }
        (format.render)(self)
    }

    fn stamp(&self, digest: &str, part: Option<Part>) -> Stamp {
        let digest = digest.to_owned();
        Stamp { digest, format: Some(self.format), is_monitoring: !self.enforce, part }
    }

    /// The stamps for the whole export, or for one of its parts that equipment can hold without the others.
    fn stamps(&self, part: Option<Part>) -> impl Iterator<Item = Stamp> {
        let digests = self.digests.iter().flatten().filter(|_| self.format.has_stamp());
        digests.map(move |digest| self.stamp(digest, part))
    }

    /// A block also ends the connections that are open. Other rules leave them, because they may be care.
    fn is_block(&self) -> bool {
        self.policy.content.target.finding.is_some()
    }

    /// Refuses monitor mode for rules that go before the site's own.
    fn check_enforcing(&self, rules: &str) -> Result<(), String> {
        match self.enforce {
            true => Ok(()),
            false => Err(format!(
                "{rules} cannot monitor, because a rule that logs would also permit what your own rules deny: \
                use the simulation or the format suricata, and export these with --enforce"
            )),
        }
    }

    fn expires(&self) -> Option<Timestamp> {
        self.policy.content.target.expires
    }

    fn is_expired(&self) -> bool {
        self.policy.content.target.is_expired(self.now)
    }

    fn is_by_network(&self) -> bool {
        networks::frozen(self.resolution).is_some()
    }

    /// The covered prefixes of one family, or the devices' addresses with an exclusive prefix in place of those within it.
    fn devices(&self, family: Family) -> Vec<Prefix> {
        if let Some(covered) = networks::frozen(self.resolution) {
            return covered.only(family).prefixes();
        }
        let prefixes = ipv6::prefixes(self.resolution);
        let addresses = self.resolution.devices.keys();
        let outside = addresses.filter(|ip| !prefixes.iter().any(|prefix| prefix.0.contains(*ip)));
        let all = outside.map(|ip| Prefix::from(*ip)).chain(prefixes.iter().copied());
        all.filter(|prefix| Family::of(prefix.0.addr()) == family).collect()
    }

    /// The families in which the devices have addresses.
    fn families(&self) -> impl Iterator<Item = Family> {
        Family::BOTH.into_iter().filter(|family| !self.devices(*family).is_empty())
    }

    /// The rules of a format that takes one set of them.
    fn ruleset(&self) -> &Ruleset {
        &self.rules[0]
    }

    fn identifier(&self) -> String {
        identifier(&self.policy.name, self.site)
    }

    /// The end of the identifier, for equipment with short names.
    fn checksum(&self) -> String {
        let mut identifier = self.identifier();
        identifier.split_off(identifier.len() - 8)
    }

    fn title(&self) -> String {
        let Revision { name, number, content, .. } = self.policy;
        let mode = if self.enforce { "enforce" } else { "monitor" };
        let review = date(review_due(self.policy));
        plain(&format!(
            "Wardmesh {} {name} at {}, revision {number}, mode {mode}, review by {review}",
            content.target.kind(),
            self.site
        ))
    }

    /// The header as comments, if the format has any, followed by the rules.
    fn document(
        &self,
        comment: Option<char>,
        preconditions: &[&str],
        rollback: &str,
        body: Vec<String>,
    ) -> String {
        let mut header = vec![self.title()];
        header.extend(preconditions.iter().map(|text| format!("Precondition: {text}")));
        let fixed = match self.is_by_network() {
            true => "servers, central stations and exceptions",
            false => "the devices and their peers",
        };
        header.push(format!(
            "Precondition: Give {fixed} fixed or reserved addresses. Start with one ward."
        ));
        header.push(format!("Rollback: {rollback}"));
        header.extend(
            self.expires()
                .map(|end| format!("Expires: {}. Roll back then.", end.to_rfc3339_millis())),
        );
        header.extend(self.stamps(None).map(|stamp| format!("Stamp: {stamp}")));
        header.extend(self.notes.iter().map(|note| plain(&note.replace('?', "."))));
        let comments = header.iter().filter_map(|line| Some(format!("{} {line}", comment?)));
        let lines: Vec<_> =
            if self.options.is_header { header.clone() } else { comments.chain(body).collect() };
        lines.into_iter().map(|line| line + "\n").collect()
    }
}

/// The date by which a revision should be reviewed, or the end of a block.
pub fn review_due(policy: &Revision) -> Timestamp {
    policy.content.target.expires.unwrap_or(policy.at.plus(REVIEW_AFTER))
}

/// Replaces every character that could end a comment or a quoted string in any format.
fn plain(text: &str) -> String {
    text.replace(
        |letter: char| !letter.is_ascii_alphanumeric() && !" .,:/@_-".contains(letter),
        "_",
    )
}

fn date(at: Timestamp) -> String {
    format!("{:.10}", at.to_rfc3339_millis())
}

fn join(items: impl IntoIterator<Item = impl Display>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}
