//! The one place where a finding's row is written.

use super::findings::{Cause, Finding, Severity, Status};
use crate::state::State;
use crate::state::storage::table::Entity;

/// The number of findings that are neither resolved nor suppressed, by severity.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::state) struct Pending([usize; Severity::ALL.len()]);

impl Pending {
    pub(in crate::state) fn add(&mut self, finding: &Finding) {
        self.0[finding.severity as usize] += usize::from(finding.status.is_pending());
    }

    pub(super) fn remove(&mut self, finding: &Finding) {
        self.0[finding.severity as usize] -= usize::from(finding.status.is_pending());
    }

    pub(in crate::state) fn total(&self) -> usize {
        self.0.iter().sum()
    }

    pub(super) fn below(&self, severity: Severity) -> usize {
        self.0.iter().take(severity as usize).sum()
    }
}

impl State {
    /// Adds or replaces a finding.
    pub(in crate::state) fn store_finding(&mut self, next: Finding) {
        self.record_finding_change(&next);
        let known = self.tables.findings.get(&next.key());
        match known {
            Some(known) => self.pending_findings.remove(known),
            None => self.causes.insert(next.cause.clone(), next.id),
        }
        self.pending_findings.add(&next);
        if next.status == Status::Resolved
            && let Some(context) = self.tables.finding_contexts.get_mut(&next.cause)
        {
            context.resolved_through = Some(next.last_seen);
        }
        self.tables.findings.insert(next);
    }

    pub(in crate::state) fn finding_by_cause(&self, cause: &Cause) -> Option<&Finding> {
        self.finding(&cause.tenant, *self.causes.get(cause)?)
    }

    /// Resolves a pending finding and records why in its detail.
    pub(in crate::state) fn resolve_cause(&mut self, cause: &Cause, why: &str) {
        let pending = self.finding_by_cause(cause).filter(|known| known.status.is_pending());
        let Some(mut finding) = pending.cloned() else { return };
        finding.status = Status::Resolved;
        finding.detail.insert("closed".to_owned(), why.to_owned());
        self.revise(finding);
    }

    /// Stores a changed finding under its next revision.
    pub(super) fn revise(&mut self, mut finding: Finding) {
        finding.revision = finding.revision.saturating_add(1);
        finding.changed_at = self.core.at;
        self.store_finding(finding);
    }
}
