//! Stateless detection rules.
//!
//! ```text
//! state ─► Subject ─► Rule::judge ─► Verdict ─► finding
//! ```
//!
//! A rule evaluates a subject as it is now, so the order of batches does not matter, and later evidence changes the
//! verdict. This module is pure and does not import `state`.

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

pub mod catalogue;
pub mod host_role;
pub mod reference;
mod rules;
mod subject;
pub(crate) mod titles;

pub use reference::EventRef;
pub use rules::{
    CAMPAIGN_SITES_MIN, ELSEWHERE, NEWS, NOTICED, RULES, has_parts, is_about_each, is_act,
    is_behaviour, is_noticed, noticed_at, of_hit_sites, overlap, reported_by,
};
pub use subject::*;

/// References to events that a verdict names.
pub const REFERENCES_MAX: usize = 32;

/// Devices that are named for one kind of incident at one site.
pub const DEVICES_MAX: usize = 64;

/// Judges one subject.
pub trait Rule: Sync {
    /// The kind of cause; with the verdict's subject it makes two findings the same one.
    fn cause(&self) -> &'static str;

    /// The names that its findings bear.
    fn names(&self) -> &'static [RuleName];

    /// The apply version that brought it: it is silent until all nodes know it (`wardmesh cluster upgrade`).
    fn since(&self) -> u16 {
        1
    }

    /// What the subject shows; `None` where it shows nothing.
    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict>;
}

/// How grave a finding is (OCSF `severity_id`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Good to know.
    Informational,
    /// Look at it when there is time.
    Low,
    /// Look at it this week.
    Medium,
    /// Look at it today.
    High,
    /// Look at it now.
    Critical,
}

wardmesh_common::words_in_json!(Severity);

impl Severity {
    /// All of them, the least grave first.
    pub const ALL: [Self; 5] =
        [Self::Informational, Self::Low, Self::Medium, Self::High, Self::Critical];

    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Informational => "informational",
            Self::Low => "low",
            Self::Medium => "medium",
            Self::High => "high",
            Self::Critical => "critical",
        }
    }
}

/// What a rule makes of a subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// One of the rule's names.
    pub rule: RuleName,
    /// What it is about: a MAC address, a sensor.
    pub subject: String,
    /// How grave it is.
    pub severity: Severity,
    /// One sentence for people.
    pub title: String,
    /// The sites concerned, sorted.
    pub sites: Vec<SiteId>,
    /// The devices concerned, sorted.
    pub devices: Vec<DeviceId>,
    /// How often it happened.
    pub count: u64,
    /// The earliest event behind it.
    pub first_seen: Timestamp,
    /// The latest event behind it.
    pub last_seen: Timestamp,
    /// Events that show it, at most [`REFERENCES_MAX`], in log order.
    pub evidence: Vec<EventRef>,
    /// More of what the rule knows, by name.
    pub detail: BTreeMap<String, String>,
    /// The cause is no more: what was found of it is resolved, and nothing is raised.
    pub over: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn causes_and_names_are_used_once() {
        let mut names: Vec<_> = RULES.iter().flat_map(|rule| rule.names()).collect();
        let mut causes: Vec<_> = RULES.iter().map(|rule| rule.cause()).collect();
        let counts = (names.len(), causes.len());
        names.sort_unstable();
        names.dedup();
        causes.sort_unstable();
        causes.dedup();
        assert_eq!((names.len(), causes.len()), counts);
    }
}
