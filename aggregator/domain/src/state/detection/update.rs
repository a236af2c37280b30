//! What people decide about a finding: compared with the revision that they saw, then set.
//!
//! The only writes that read first: two people who saw the same revision cannot both succeed.

use wardmesh_common::id::{FindingId, TenantId};

use super::findings::{ASSIGNEE_LENGTH_MAX, Finding, NOTE_LENGTH_MAX, Status};
use super::triaged::Triaged;
use super::undo::Retriaged;
use crate::correlate::has_parts;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::text::{clipped, clipped_to};

/// See `Action::UpdateFinding`. What is `None` stays as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateFinding {
    /// Whose finding it is; another's is not found.
    pub tenant: TenantId,
    /// Which one.
    pub finding: FindingId,
    /// The revisions of which it must have one; empty: whichever it has.
    pub expected: Vec<u64>,
    /// What becomes of it.
    pub status: Option<Status>,
    /// Who sees to it; an empty name for nobody.
    pub assignee: Option<String>,
    /// What people say of it; empty for nothing.
    pub note: Option<String>,
    /// Who changes it.
    pub by: String,
}

/// Findings that one [`Triage`] changes.
pub const TRIAGE_MAX: usize = 1_000;

/// One change to several findings, whichever revisions they have. `None` leaves a value as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Triage {
    /// If one of them does not exist, none changes.
    pub findings: Vec<FindingId>,
    /// The new status.
    pub status: Option<Status>,
    /// The new assignee; empty for nobody.
    pub assignee: Option<String>,
    /// A note to add to each.
    pub note: Option<String>,
}

record!(Triage { findings, status, assignee, note });

impl Triage {
    fn describe(&self) -> String {
        Triaged { status: self.status, verdict: None, assignee: self.assignee.as_deref() }
            .to_string()
    }
}

pub(in crate::state) const TRIAGE: Handler<Triage> = Handler {
    apply: |state, call, triage| state.triage(call.actor.tenant, call.actor.by, triage),
    // `triage` writes an entry for each finding.
    audit: None,
    scope: |_| Scope::Tenant,
};

impl State {
    pub(in crate::state) fn update_finding(&mut self, update: &UpdateFinding) -> Receipt {
        let UpdateFinding { tenant, finding, expected, status, assignee, note, by } =
            update.clone();
        let Some(&Finding { revision, .. }) = self.finding(&tenant, finding) else {
            return Receipt::NotFound;
        };
        if !expected.is_empty() && !expected.contains(&revision) {
            return Receipt::Stale { revision };
        }
        self.triage(&tenant, &by, &Triage { findings: vec![finding], status, assignee, note });
        Receipt::Updated { revision: revision.saturating_add(1) }
    }

    pub(super) fn triage(&mut self, tenant: &TenantId, by: &str, triage: &Triage) -> Receipt {
        let findings = triage.findings.iter().map(|id| self.finding(tenant, *id));
        let Some(mut findings) = findings.collect::<Option<Vec<_>>>() else {
            return Receipt::NotFound;
        };
        if triage.status == Some(Status::Resolved) && !self.is_v1() {
            let campaigns = findings.clone().into_iter().filter(|one| has_parts(&one.rule));
            findings.extend(campaigns.flat_map(|campaign| self.closing_with(campaign)));
        }
        findings.sort_unstable_by_key(|one| one.id);
        findings.dedup_by_key(|one| one.id);
        let mut replaced = Vec::new();
        for finding in findings.into_iter().cloned().collect::<Vec<_>>() {
            let (id, before) = (finding.id, (finding.status, finding.assignee.clone()));
            self.triage_one(finding, by, triage);
            let after = self.finding(tenant, id).map(|now| (now.status, now.assignee.clone()));
            replaced.extend(after.filter(|after| *after != before).map(|after| Retriaged {
                finding: id,
                before,
                after,
            }));
        }
        self.record_undoable(tenant, by, Vec::new(), replaced);
        Receipt::Accepted
    }

    /// The parts that are resolved with a campaign: not those that are being worked on or that reach beyond its sites.
    fn closing_with(&self, campaign: &Finding) -> Vec<&Finding> {
        let parts = self
            .linked(campaign)
            .into_iter()
            .filter_map(|id| self.finding(&campaign.cause.tenant, id));
        parts
            .filter(|part| matches!(part.status, Status::Open | Status::Ack))
            .filter(|part| part.own_sites().iter().all(|site| campaign.sites.contains(site)))
            .collect()
    }

    pub(in crate::state) fn triage_one(&mut self, mut finding: Finding, by: &str, triage: &Triage) {
        let at = self.core.at;
        finding.revision = finding.revision.saturating_add(1);
        finding.status = triage.status.unwrap_or(finding.status);
        // A campaign's note may name other sites, which the readers of a part must not learn.
        let is_named = triage.findings.contains(&finding.id);
        let note =
            if is_named { triage.note.as_deref() } else { Some("Resolved with its campaign.") };
        if let Some(assignee) = &triage.assignee {
            finding.assignee = clipped_to(assignee, ASSIGNEE_LENGTH_MAX).to_owned();
        }
        if let Some(note) = note {
            finding.note = clipped_to(note, NOTE_LENGTH_MAX).to_owned();
        }
        finding.updated_by = clipped(by).to_owned();
        finding.updated_at = Some(at);
        if !self.is_v1() {
            self.extend_thread(&finding, note.is_some());
        }
        if triage.status.is_some() {
            self.record_handling(&finding);
        }
        let (tenant, about) = (finding.cause.tenant.clone(), finding.id.to_string());
        self.store_finding(finding);
        self.append_audit(
            at,
            (&tenant, by, note.unwrap_or_default()),
            ("finding", about, triage.describe()),
        );
    }
}
