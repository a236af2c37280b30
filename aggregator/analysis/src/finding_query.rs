//! Selection and order of findings.

use std::collections::BTreeSet;

use wardmesh_common::id::{DeviceId, FindingId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::findings::Finding;

/// An empty list accepts any value.
#[derive(Debug, Default)]
pub struct FindingQuery<'a> {
    /// The findings that passed a filter; `None` without one.
    pub among: Option<BTreeSet<FindingId>>,
    pub sites: Vec<SiteId>,
    pub devices: Vec<DeviceId>,
    pub rules: Vec<&'a str>,
    pub severities: Vec<&'a str>,
    pub statuses: Vec<&'a str>,
    /// Names, ignoring case. An empty one selects unassigned findings.
    pub assignees: Vec<&'a str>,
    pub verdicts: Vec<&'a str>,
    /// Lower-case text that the title, a host, the assignee or a note must contain.
    pub text: Option<String>,
    /// Raised or last seen then or later.
    pub since: Option<Timestamp>,
    /// Most severe first, and newest first within a severity. Otherwise newest first.
    pub by_severity: bool,
    /// Leaves out a finding whose campaign or incident is selected too.
    pub nested: bool,
}

impl FindingQuery<'_> {
    /// Checks every condition but devices, status, verdict and text, which need the state.
    pub fn admits(&self, finding: &Finding) -> bool {
        (self.sites.is_empty() || self.sites.iter().any(|site| finding.sites.contains(site)))
            && (self.rules.is_empty() || self.rules.contains(&finding.rule.as_str()))
            && (self.severities.is_empty() || self.severities.contains(&finding.severity.as_str()))
            && (self.assignees.is_empty()
                || self.assignees.iter().any(|name| name.eq_ignore_ascii_case(&finding.assignee)))
            && self.among.as_ref().is_none_or(|ids| ids.contains(&finding.id))
            && self.since.is_none_or(|since| finding.last_seen.max(finding.raised_at) >= since)
    }

    /// A finding's place. Lists are in descending order of these bytes.
    pub fn key(&self, finding: &Finding) -> Vec<u8> {
        let severity = self.by_severity.then_some(finding.severity as u8);
        severity.into_iter().chain(finding.id.0.0.to_be_bytes()).collect()
    }
}
