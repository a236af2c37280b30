//! Writes a policy as rules for firewalls, switches and intrusion prevention systems.
//!
//! ```text
//! ruleset ─► one module for each format ─► text
//! ```
//!
//! A format that cannot express a rule allows more and says so in the header, or refuses. It never blocks more.

mod aerleon;
mod cisco;
mod edl;
mod mud;
mod nftables;
mod stateless;
mod suricata;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::segmentation::{Family, Peer, Resolution, Revision};

use super::segmentation::ruleset::Ruleset;

/// The age at which a revision is due for review.
const REVIEW_AFTER: Duration = Duration::from_hours(90 * 24);

/// An export format.
#[derive(Clone, Copy)]
pub struct Format {
    pub name: &'static str,
    pub media_type: &'static str,
    /// Whether the rules are void without device addresses.
    needs_addresses: bool,
    render: fn(&Export<'_>) -> Result<String, String>,
}

const TEXT: &str = "text/plain; charset=utf-8";

pub(crate) const FORMATS: [Format; 7] = [
    Format { name: "nftables", media_type: TEXT, needs_addresses: true, render: nftables::render },
    Format { name: "suricata", media_type: TEXT, needs_addresses: true, render: suricata::render },
    Format {
        name: "cisco-acl",
        media_type: TEXT,
        needs_addresses: true,
        render: cisco::render_acl,
    },
    Format {
        name: "radius-dacl",
        media_type: TEXT,
        needs_addresses: false,
        render: cisco::render_dacl,
    },
    Format { name: "aerleon", media_type: TEXT, needs_addresses: true, render: aerleon::render },
    Format { name: "edl", media_type: TEXT, needs_addresses: false, render: edl::render },
    Format {
        name: "mud",
        media_type: "application/mud+json",
        needs_addresses: false,
        render: mud::render,
    },
];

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
}

/// One revision at one site.
pub struct Export<'a> {
    pub policy: &'a Revision,
    pub site: &'a SiteId,
    pub resolution: &'a Resolution,
    pub rules: Ruleset,
    pub enforce: bool,
    pub now: Timestamp,
    /// Header lines: approvers, warnings and devices left out.
    pub notes: Vec<String>,
    pub options: Options,
}

impl Export<'_> {
    pub fn render(&self, format: Format) -> Result<String, String> {
        // A firewall keeps its old list after an error, so an expired block must still answer, with no addresses.
        if self.is_expired() && format.name != "edl" {
            return Err(format!(
                "'{}' has expired: propose the block again to extend it",
                self.policy.name
            ));
        }
        if format.needs_addresses && self.rules.devices.is_empty() {
            return Err(format!(
                "no selected device of '{}' has a current, undisputed address at {}",
                self.policy.name, self.site
            ));
        }
        (format.render)(self)
    }

    fn expires(&self) -> Option<Timestamp> {
        self.policy.content.target.expires
    }

    fn is_expired(&self) -> bool {
        self.policy.content.target.is_expired(self.now)
    }

    /// The families in which the devices have addresses.
    fn families(&self) -> impl Iterator<Item = Family> {
        Family::BOTH.into_iter().filter(|family| !self.rules.devices.only(*family).is_empty())
    }

    /// A name for tables and lists. The checksum separates sites, and names that differ only in punctuation.
    fn identifier(&self) -> String {
        let name = self.policy.name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
        let checksum = crc32c::crc32c(format!("{} {}", self.site, self.policy.name).as_bytes());
        format!("wardmesh_{name:.20}_{checksum:08x}")
    }

    fn title(&self) -> String {
        let Revision { name, number, content, at, .. } = self.policy;
        let mode = if self.enforce { "enforce" } else { "monitor" };
        let review = date(self.expires().unwrap_or(at.plus(REVIEW_AFTER)));
        plain(&format!(
            "Wardmesh {} {name} at {}, revision {number}, mode {mode}, review by {review}",
            content.target.kind(),
            self.site
        ))
    }

    /// The header as comments, followed by the rules.
    fn document(
        &self,
        comment: char,
        preconditions: &[&str],
        rollback: &str,
        body: Vec<String>,
    ) -> String {
        let mut header = vec![self.title()];
        header.extend(preconditions.iter().map(|text| format!("Precondition: {text}")));
        header.push("Precondition: Give the devices and their peers fixed or reserved addresses. Start with one ward.".to_owned());
        header.push(format!("Rollback: {rollback}"));
        header.extend(
            self.expires()
                .map(|end| format!("Expires: {}. Roll back then.", end.to_rfc3339_millis())),
        );
        header.extend(self.notes.iter().map(|note| plain(note)));
        join(header.into_iter().map(|line| format!("{comment} {line}")).chain(body), "\n") + "\n"
    }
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
