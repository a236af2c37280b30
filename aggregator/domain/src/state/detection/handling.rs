//! When a finding was acknowledged and resolved, and with which verdict. Since apply version 3.

use wardmesh_common::id::{FindingId, TenantId};
use wardmesh_common::time::Timestamp;

use super::findings::{Finding, Status, Triage};
use super::triaged::Triaged;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    TruePositive,
    Benign,
    FalsePositive,
}

words!(Verdict { TruePositive => "true_positive", Benign => "benign", FalsePositive => "false_positive" });
wardmesh_common::words_in_json!(Verdict);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Handling {
    pub tenant: TenantId,
    pub finding: FindingId,
    /// The first time that a person changed its status.
    pub acknowledged_at: Timestamp,
    pub resolved_at: Option<Timestamp>,
    pub verdict: Option<Verdict>,
}

record!(Handling { tenant, finding, acknowledged_at, resolved_at, verdict });

impl Entity for Handling {
    type Key = (TenantId, FindingId);
    const KIND: u8 = 159;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.finding)
    }
}

impl Removable for Handling {}

impl State {
    pub fn handling(&self, finding: &Finding) -> Option<&Handling> {
        self.tables.handlings.get(&(finding.cause.tenant.clone(), finding.id))
    }

    /// Call this when a person sets a finding's status.
    pub(super) fn record_handling(&mut self, finding: &Finding) {
        if !self.is_v3_or_later() || finding.status == Status::Open {
            return;
        }
        // The rows of evicted findings go in batches.
        if self.tables.handlings.len() > 2 * self.tables.findings.len() {
            let all = self.tables.handlings.keys();
            let gone: Vec<_> =
                all.filter(|(tenant, id)| self.finding(tenant, *id).is_none()).cloned().collect();
            self.tables.handlings.remove(gone);
        }
        let (tenant, at) = (finding.cause.tenant.clone(), self.core.at);
        let new = Handling {
            tenant,
            finding: finding.id,
            acknowledged_at: at,
            resolved_at: None,
            verdict: None,
        };
        let mut row = self.handling(finding).cloned().unwrap_or(new);
        row.resolved_at =
            (finding.status == Status::Resolved).then(|| row.resolved_at.unwrap_or(at));
        self.tables.handlings.insert(row);
    }

    /// Forgets an acknowledgement of the time `at` that an undo takes back. Since apply version 4.
    pub(super) fn forget_handling(&mut self, finding: &Finding, restored: Status, at: Timestamp) {
        let is_undone = self.handling(finding).is_some_and(|row| row.acknowledged_at == at);
        if self.is_v4_or_later() && restored == Status::Open && is_undone {
            self.tables.handlings.remove([(finding.cause.tenant.clone(), finding.id)]);
        }
    }

    /// A verdict does not outlast a reopening.
    pub(super) fn withdraw_verdict(&mut self, finding: &Finding) {
        if finding.status != Status::Resolved
            && self.tables.handlings.len() > 0
            && let Some(row) = self.handling(finding).filter(|row| row.resolved_at.is_some())
        {
            let row = Handling { resolved_at: None, verdict: None, ..row.clone() };
            self.tables.handlings.insert(row);
        }
    }
}

/// A triage that resolves, and its verdict.
pub(in crate::state) const CONCLUDE: Handler<(Triage, Verdict)> = Handler {
    apply: |state, call, (triage, verdict)| {
        let (tenant, by) = (call.actor.tenant, call.actor.by);
        let receipt = state.triage(tenant, by, triage);
        for id in triage.findings.iter().filter(|_| receipt == Receipt::Accepted) {
            if let Some(row) = state.tables.handlings.get_mut(&(tenant.clone(), *id)) {
                row.verdict = Some(*verdict);
            }
            state.append_audit(
                call.entry.at,
                (tenant, by, ""),
                (
                    "finding",
                    id.to_string(),
                    Triaged { verdict: Some(*verdict), ..Triaged::default() }.to_string(),
                ),
            );
        }
        receipt
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
