//! Findings within the caller's scope.

use std::borrow::Cow;
use std::collections::BTreeMap;

use wardmesh_analysis::finding_query::FindingQuery;
use wardmesh_analysis::findings::FindingFacts;
use wardmesh_analysis::findings::{display_title, has_parts};
use wardmesh_analysis::summary::display_name;
use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_domain::state::alerts::Facts;
use wardmesh_domain::state::finding_devices::{Member, Role};
use wardmesh_domain::state::findings::{Finding, Severity, Status};
use wardmesh_domain::state::handling::Handling;
use wardmesh_domain::state::notes::Note;
use wardmesh_domain::state::steps::Action;
use wardmesh_domain::state::suppressions::Suppression;

use super::{Pinned, View};
use crate::access::principal::Principal;
use crate::aside;
use crate::{Error, QueryApi};

/// Reading one finding is a scan too, because a campaign can have as many parts as there are findings.
impl Pinned<'_> {
    /// Findings in the order of their ids. Of a cross-site finding, a site-scoped caller gets its own part.
    pub fn findings(&self) -> impl DoubleEndedIterator<Item = Cow<'_, Finding>> {
        self.state.findings(self.tenant(), None).filter_map(|finding| self.shown_finding(finding))
    }

    /// The findings that a query selects, in its order.
    pub fn select_findings<'q>(
        &'q self,
        query: &'q FindingQuery<'_>,
    ) -> impl Iterator<Item = Cow<'q, Finding>> {
        // One pass for each severity, so that a first page needs no sort.
        let passes = if query.by_severity { Severity::ALL.map(Some).to_vec() } else { vec![None] };
        let ordered = passes.into_iter().rev().flat_map(move |severity| {
            let all = self.state.findings(self.tenant(), None).rev();
            all.filter(move |finding| severity.is_none_or(|wanted| finding.severity == wanted))
        });
        let is_nested = move |finding: &Finding| {
            let wholes = self.state.linked(finding).into_iter().filter_map(|id| self.finding(id));
            wholes.map(|(whole, _)| whole).any(|whole| self.selects(query, &whole))
        };
        ordered.filter_map(|finding| self.shown_finding(finding)).filter(move |finding| {
            self.selects(query, finding)
                && !(query.nested && !has_parts(finding) && is_nested(finding))
        })
    }

    fn selects(&self, query: &FindingQuery<'_>, finding: &Finding) -> bool {
        query.admits(finding)
            && (query.statuses.is_empty()
                || query.statuses.contains(&self.status_of(finding).as_str()))
            && (query.devices.is_empty()
                || query.devices.iter().any(|id| self.involvement(finding, *id).is_some()))
            && (query.verdicts.is_empty()
                || self
                    .handling(finding)
                    .and_then(|one| one.verdict)
                    .is_some_and(|one| query.verdicts.contains(&one.as_str())))
            && query
                .text
                .as_ref()
                .is_none_or(|text| self.searchable(finding).to_lowercase().contains(text))
    }

    pub fn display_title(&self, finding: &Finding) -> String {
        display_title(&self.state, (finding, self.owns_finding(finding.id)), |id| {
            self.shown(self.state.device(self.tenant(), self.whole_of(id))?)
        })
    }

    pub fn finding_facts(&self, finding: &Finding) -> FindingFacts {
        FindingFacts::seen_through(&self.state, finding, |id| {
            self.shown(self.state.device(self.tenant(), self.whole_of(id))?)
        })
    }

    pub fn members_of(&self, finding: &Finding, role: Role) -> BTreeMap<DeviceId, Cow<'_, Member>> {
        self.state.members_of(finding, role)
    }

    /// The sources of a finding or of its parts as `acting`, and their other ends as `reached`.
    pub fn ends_of(&self, finding: &Finding) -> BTreeMap<DeviceId, &'static str> {
        let parts = self.state.campaign_parts(finding);
        let steps = parts.iter().map(|part| &**part).chain([finding]);
        let attacks = steps.filter(|step| Action::of(step).is_some());
        let facts: Vec<_> = attacks.map(|step| self.finding_traffic(step)).collect();
        let facts = || facts.iter().filter(|one| one.source.is_some());
        let peers = facts().map(|one| (one.peer, "reached"));
        let ends = peers.chain(facts().map(|one| (one.source, "acting")));
        ends.filter_map(|(end, part)| Some((self.whole_of(end?.device?), part))).collect()
    }

    /// A device's part in a finding: `affected`, or reached by its source, and then `answered` or `reached`.
    pub fn involvement(&self, finding: &Finding, device: DeviceId) -> Option<&'static str> {
        if self.state.involves(finding, Role::Affected, device) {
            return Some("affected");
        }
        let reached = self.members_of(finding, Role::Reached).remove(&self.whole_of(device))?;
        Some(if reached.answered { "answered" } else { "reached" })
    }

    pub fn linked(&self, finding: &Finding) -> Vec<FindingId> {
        let mut linked = self.state.linked(finding);
        linked.retain(|id| self.finding(*id).is_some());
        linked
    }

    /// A finding, and the hash of its row.
    pub fn finding(&self, id: FindingId) -> Option<(Cow<'_, Finding>, u64)> {
        let shown = self.shown_finding(self.state.finding(self.tenant(), id)?)?;
        let hash = match &shown {
            Cow::Borrowed(_) => self.state.finding_hash(self.tenant(), id)?,
            Cow::Owned(cut) => self.state.hash_of_finding(cut),
        };
        Some((shown, hash))
    }

    /// A finding's words, and the names and addresses of its devices, each on a line.
    pub(crate) fn searchable(&self, finding: &Finding) -> String {
        let facts = self.finding_facts(finding);
        let mut lines = vec![
            facts.title,
            self.display_title(finding),
            finding.rule.clone(),
            finding.assignee.clone(),
            finding.id.to_string(),
        ];
        let hosts = facts.source.into_iter().chain(facts.peer).chain(facts.medical_reached);
        lines.extend(hosts.flat_map(|host| [host.name, host.ip]).flatten());
        lines.extend(self.notes_of(finding).iter().map(|note| note.text.clone()));
        for device in finding.devices.iter().filter_map(|id| self.device(*id)) {
            lines.push(display_name(&device));
            lines.extend(device.hostnames().into_iter().map(str::to_owned));
            lines.extend(device.ips.iter().map(|one| one.ip.to_string()));
            lines.extend(device.macs().map(|mac| mac.to_string()));
        }
        lines.join("\n")
    }
}

impl QueryApi {
    /// A finding, or the caller's part of it.
    pub async fn finding(
        &self,
        principal: &Principal,
        id: FindingId,
    ) -> Result<Option<Finding>, Error> {
        let (api, principal) = (self.clone(), principal.clone());
        aside(move || Some(api.pinned(&principal).finding(id)?.0.into_owned())).await
    }
}

impl View<'_> {
    /// `None` for a finding that the caller sees only in part.
    pub fn handling(&self, finding: &Finding) -> Option<&Handling> {
        self.state.handling(finding).filter(|_| self.owns_finding(finding.id))
    }

    fn shown_finding<'f>(&self, finding: &'f Finding) -> Option<Cow<'f, Finding>> {
        match &self.principal.sites {
            None => Some(Cow::Borrowed(finding)),
            Some(sites) => self.state.finding_within(finding, sites),
        }
    }

    /// Whether the caller sees all of a finding, which triage and its notes require.
    pub fn owns_finding(&self, id: FindingId) -> bool {
        let finding = self.state.finding(self.tenant(), id);
        finding.is_some_and(|finding| self.principal.sees_all_of(&finding.sites))
    }

    pub fn finding_traffic(&self, finding: &Finding) -> Facts {
        wardmesh_analysis::findings::traffic(&self.state, finding)
    }

    pub fn notes_of(&self, finding: &Finding) -> Cow<'_, [Note]> {
        if self.owns_finding(finding.id) { self.state.notes_of(finding) } else { Cow::default() }
    }

    pub fn status_of(&self, finding: &Finding) -> Status {
        self.state.status_of(finding)
    }

    pub fn suppression_of(&self, finding: &Finding) -> Option<&Suppression> {
        self.state.suppression_of(finding).filter(|one| self.sees_suppression(one))
    }
}
