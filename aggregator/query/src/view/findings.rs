//! Findings within the caller's scope.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_detection::findings::{FindingFacts, began, display_title, has_parts};
use wardmesh_domain::state::detection::alerts::Facts;
use wardmesh_domain::state::detection::finding_devices::{Member, Role};
use wardmesh_domain::state::detection::findings::{Finding, Severity, Status};
use wardmesh_domain::state::detection::handling::Handling;
use wardmesh_domain::state::detection::notes::Note;
use wardmesh_domain::state::detection::steps::Action;
use wardmesh_domain::state::detection::suppressions::Suppression;
use wardmesh_inventory::summary::display_name;
use wardmesh_model::detection::findings::{HostPart, Involvement};

use super::{Pinned, View};
use crate::access::principal::Principal;
use crate::detection::finding_summaries::{Campaign, FindingSummaries};
use crate::{Error, QueryApi, aside};

/// The parts that a campaign or an incident names.
const FIRST_PARTS_MAX: usize = 64;

const fn reach(member: &Member) -> Involvement {
    if member.answered { Involvement::Answered } else { Involvement::Reached }
}

/// Reading one finding is a scan too, because a campaign can have as many parts as there are findings.
impl Pinned<'_> {
    /// Reads campaigns and search texts from these summaries, which must be those of its own scope.
    pub fn read_summaries(&self, summaries: Arc<FindingSummaries>) {
        _ = self.summaries.set(summaries);
    }

    fn summary(&self, finding: &Finding) -> Option<&Campaign> {
        self.summaries.get().filter(|_| has_parts(finding))?.campaigns.get(&finding.id)
    }

    /// A finding, or the caller's part of it.
    fn own_part<'f>(&self, finding: &'f Finding) -> Option<Cow<'f, Finding>> {
        let Some(sites) = &self.principal.sites else { return Some(Cow::Borrowed(finding)) };
        match self.summary(finding).and_then(|one| one.part.as_ref()) {
            Some(part) => Some(Cow::Owned(Finding {
                status: finding.status,
                severity: finding.severity,
                ..part.clone()
            })),
            None => self.state.finding_within(finding, sites),
        }
    }

    /// Whether a finding is a part of a selected campaign or incident.
    pub(crate) fn is_nested(
        &self,
        finding: &Finding,
        mut is_selected: impl FnMut(FindingId) -> bool,
    ) -> bool {
        let known = self.summaries.get().and_then(|all| all.wholes.get(&finding.id));
        known.is_some_and(|whole| is_selected(*whole))
            || !has_parts(finding) && self.state.linked(finding).into_iter().any(is_selected)
    }

    /// Findings in the order of their ids. Of a cross-site finding, a site-scoped caller gets its own part.
    pub fn findings(&self) -> impl DoubleEndedIterator<Item = Cow<'_, Finding>> {
        self.state.findings(self.tenant(), None).filter_map(|finding| self.own_part(finding))
    }

    /// The same, newest first. With a severity, only the findings that have it.
    pub(crate) fn newest_findings(
        &self,
        severity: Option<Severity>,
    ) -> impl Iterator<Item = Cow<'_, Finding>> {
        let all = self.state.findings(self.tenant(), None).rev();
        all.filter(move |finding| severity.is_none_or(|wanted| finding.severity == wanted))
            .filter_map(|finding| self.own_part(finding))
    }

    pub fn display_title(&self, finding: &Finding) -> String {
        display_title(&self.state, (finding, self.owns_finding(finding.id)), |id| {
            self.shown(self.state.device(self.tenant(), self.whole_of(id))?)
        })
    }

    pub fn finding_facts(&self, finding: &Finding) -> FindingFacts {
        if let Some(summary) = self.summary(finding) {
            return summary.facts.clone();
        }
        FindingFacts::seen_through(&self.state, finding, |id| {
            self.shown(self.state.device(self.tenant(), self.whole_of(id))?)
        })
    }

    pub fn members_of(&self, finding: &Finding, role: Role) -> BTreeMap<DeviceId, Cow<'_, Member>> {
        self.state.members_of(finding, role)
    }

    /// The sources of a finding or of its parts as `acting`, and their other ends as `reached`.
    pub fn ends_of(&self, finding: &Finding) -> BTreeMap<DeviceId, HostPart> {
        let parts = self.state.campaign_parts(finding);
        let steps = parts.iter().map(|part| &**part).chain([finding]);
        let attacks = steps.filter(|step| Action::of(step).is_some());
        let facts: Vec<_> = attacks.map(|step| self.finding_traffic(step)).collect();
        let facts = || facts.iter().filter(|one| one.source.is_some());
        let peers = facts().map(|one| (one.peer, HostPart::Reached));
        let ends = peers.chain(facts().map(|one| (one.source, HostPart::Acting)));
        ends.filter_map(|(end, part)| Some((self.whole_of(end?.device?), part))).collect()
    }

    /// A device's part in a finding: `affected`, or reached by its source, and then `answered` or `reached`.
    pub fn involvement(&self, finding: &Finding, device: DeviceId) -> Option<Involvement> {
        if let Some(summary) = self.summary(finding) {
            return summary.involved.get(&self.whole_of(device)).copied();
        }
        if self.state.involves(finding, Role::Affected, device) {
            return Some(Involvement::Affected);
        }
        let reached = self.members_of(finding, Role::Reached).remove(&self.whole_of(device))?;
        Some(reach(&reached))
    }

    /// The same for all of its devices.
    pub(crate) fn involved(&self, finding: &Finding) -> HashMap<DeviceId, Involvement> {
        let reached = self
            .members_of(finding, Role::Reached)
            .into_iter()
            .map(|(id, member)| (id, reach(&member)));
        reached
            .chain(
                self.members_of(finding, Role::Affected)
                    .into_keys()
                    .map(|id| (id, Involvement::Affected)),
            )
            .collect()
    }

    /// The first parts of a campaign or an incident, in the order in which they began.
    pub fn first_parts(&self, finding: &Finding) -> Vec<FindingId> {
        match self.summary(finding) {
            Some(summary) => summary.first_parts.clone(),
            None if has_parts(finding) => self.earliest(&self.linked(finding)),
            None => Vec::new(),
        }
    }

    pub(crate) fn earliest(&self, ids: &[FindingId]) -> Vec<FindingId> {
        let parts =
            ids.iter().filter_map(|id| self.own_part(self.state.finding(self.tenant(), *id)?));
        let mut order = Vec::from_iter(parts.map(|part| (began(&part), part.id)));
        order.sort_unstable();
        order.into_iter().take(FIRST_PARTS_MAX).map(|(_, id)| id).collect()
    }

    pub fn linked(&self, finding: &Finding) -> Vec<FindingId> {
        if let Some(summary) = self.summary(finding) {
            return summary.linked.clone();
        }
        let mut linked = self.state.linked(finding);
        linked.retain(|id| {
            self.state.finding(self.tenant(), *id).and_then(|one| self.own_part(one)).is_some()
        });
        linked
    }

    /// A finding, and the hash of its row.
    pub fn finding(&self, id: FindingId) -> Option<(Cow<'_, Finding>, u64)> {
        let shown = self.own_part(self.state.finding(self.tenant(), id)?)?;
        let hash = match &shown {
            Cow::Borrowed(_) => self.state.finding_hash(self.tenant(), id)?,
            Cow::Owned(cut) => self.state.hash_of_finding(cut),
        };
        Some((shown, hash))
    }

    /// A finding's words, and the names and addresses of its devices, each on a line and in lower case.
    pub(crate) fn searchable(&self, finding: &Finding) -> Cow<'_, str> {
        if let Some(text) = self.summaries.get().and_then(|all| all.text(finding)) {
            return Cow::Borrowed(text);
        }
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
        lines.join("\n").to_lowercase().into()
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

    /// Whether the caller sees all of a finding's own sites, which triage and its notes require.
    pub fn owns_finding(&self, id: FindingId) -> bool {
        let finding = self.state.finding(self.tenant(), id);
        finding.is_some_and(|finding| self.principal.sees_all_of(finding.own_sites()))
    }

    pub fn finding_traffic(&self, finding: &Finding) -> Facts {
        wardmesh_detection::findings::traffic(&self.state, finding)
    }

    pub fn notes_of(&self, finding: &Finding) -> Cow<'_, [Note]> {
        if self.owns_finding(finding.id) { self.state.notes_of(finding) } else { Cow::default() }
    }

    pub fn status_of(&self, finding: &Finding) -> Status {
        self.state.status_of(finding)
    }

    pub fn is_question(&self, finding: &Finding) -> bool {
        self.state.is_question(&finding.rule, finding.severity)
    }

    pub(crate) fn is_in_pending_incident(&self, finding: &Finding) -> bool {
        self.state.incident_of(finding).is_some_and(|one| self.status_of(one).is_pending())
    }

    pub fn suppression_of(&self, finding: &Finding) -> Option<&Suppression> {
        self.state.suppression_of(finding).filter(|one| self.sees_suppression(one))
    }
}
