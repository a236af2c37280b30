//! The change feed: a numbered ring of finding changes, new exposures and audit entries, from apply version 2 on.
//!
//! An entry records what happened and refers to its subject. Readers render messages from the current state.

use std::ops::Bound::{Excluded, Unbounded};

use wardmesh_common::id::{FindingId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::announced::NewExposure;
use super::findings::{Finding, Severity, Status};
use super::suppressions::Suppression;
use crate::state::State;
use crate::state::storage::record::{record, variants, words};
use crate::state::storage::table::{Entity, Removable};

/// The retained changes of all tenants, about 200 bytes each.
pub const CHANGES_MAX: usize = 65_536;

/// A removal walks the unhashed rows, so the oldest changes go in batches.
const EVICTED_AT_ONCE: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Counts from 1, without holes.
    pub number: u64,
    pub tenant: TenantId,
    pub at: Timestamp,
    pub subject: Changed,
}

record!(Change { number, tenant, at, subject });

impl Entity for Change {
    type Key = u64;
    const KIND: u8 = 120;

    fn key(&self) -> u64 {
        self.number
    }
}

impl Removable for Change {}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Changed {
    Finding(FindingChange),
    Exposure(Box<NewExposure>),
    /// The number of an audit entry.
    Audit(u64),
    /// Since apply version 3.
    Notice(Box<super::notices::Notice>),
}

variants!(Changed { 1 => Finding, 2 => Exposure, 3 => Audit, 4 => Notice });

/// A finding at the time of a change. It is enough for a message after the finding was evicted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FindingChange {
    pub id: FindingId,
    pub transition: Transition,
    pub rule: String,
    pub severity: Severity,
    pub status: Status,
    pub sites: Vec<SiteId>,
    /// The severity and sites before the change, if it changed either.
    pub former: Option<(Severity, Vec<SiteId>)>,
}

record!(FindingChange { id, transition, rule, severity, status, sites, former });

impl FindingChange {
    pub fn of(finding: &Finding, transition: Transition) -> Self {
        let Finding { id, severity, status, .. } = *finding;
        Self {
            id,
            transition,
            rule: finding.rule.clone(),
            severity,
            status,
            sites: finding.sites.clone(),
            former: None,
        }
    }
}

/// The kind of a finding's change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition {
    /// It was raised.
    Created,
    /// It was triaged or gained devices.
    Updated,
    /// It became more severe or reached another site.
    Escalated,
    /// It is open again, or no longer hidden by a suppression.
    Reopened,
    /// It was resolved.
    Resolved,
}

words!(Transition {
    Created => "finding.created",
    Updated => "finding.updated",
    Escalated => "finding.escalated",
    Reopened => "finding.reopened",
    Resolved => "finding.resolved",
});

impl State {
    pub(in crate::state) fn record_change(&mut self, tenant: &TenantId, subject: Changed) {
        if self.is_v1() {
            return;
        }
        let number = self.last_change() + 1;
        let changes = &mut self.tables.changes;
        if changes.len() >= CHANGES_MAX + EVICTED_AT_ONCE {
            let oldest: Vec<_> = changes.keys().take(EVICTED_AT_ONCE).copied().collect();
            changes.remove(oldest);
        }
        changes.insert(Change { number, tenant: tenant.clone(), at: self.core.at, subject });
    }

    /// Call this before `next` is stored. Changes under a suppression are left out.
    pub(super) fn record_finding_change(&mut self, next: &Finding) {
        self.withdraw_verdict(next);
        let is_hidden = |finding| self.suppression_of(finding).is_some();
        let known = self.finding(&next.cause.tenant, next.id);
        // Folding duplicates is no news, unless it completes an incident.
        let is_graver = known.is_none_or(|known| next.severity > known.severity);
        if self.scratch.is_folding && !(next.rule == RuleName::Incident && is_graver) {
            return;
        }
        let transition = match known {
            Some(known) if known.revision == next.revision => return,
            _ if is_hidden(next) => return,
            None => Transition::Created,
            Some(known) => match (is_hidden(known), known.status, next.status) {
                (true, _, Status::Resolved | Status::Suppressed) => return,
                (true, ..) => Transition::Reopened,
                (_, was, Status::Open) if was != Status::Open => Transition::Reopened,
                (_, was, Status::Resolved) if was != Status::Resolved => Transition::Resolved,
                (.., is) if is.is_pending() && is_worse(known, next) => Transition::Escalated,
                _ => Transition::Updated,
            },
        };
        let former =
            known.filter(|known| (known.severity, &known.sites) != (next.severity, &next.sites));
        let former = former.map(|known| (known.severity, known.sites.clone()));
        let change = FindingChange { former, ..FindingChange::of(next, transition) };
        self.record_change(&next.cause.tenant, Changed::Finding(change));
    }

    /// Records the open findings whose suppression ended since the last tick.
    pub(in crate::state) fn record_unsuppressed(&mut self) {
        let period = self.core.ticked_at..self.core.at;
        let has_started = |one: &Suppression| {
            self.terms_of(one).is_none_or(|terms| terms.from < Some(one.what.until))
        };
        let ended = self.tables.suppressions.in_row_order();
        let ended: Vec<_> =
            ended.filter(|one| period.contains(&one.what.until) && has_started(one)).collect();
        if ended.is_empty() {
            return;
        }
        let is_back = |finding: &&Finding| {
            let mut own = ended.iter().filter(|one| one.tenant == finding.cause.tenant);
            own.any(|one| self.matches(one, finding)) && self.status_of(finding) == Status::Open
        };
        let back = self.tables.findings.in_row_order().filter(is_back);
        let back: Vec<_> = back
            .map(|one| (one.cause.tenant.clone(), FindingChange::of(one, Transition::Reopened)))
            .collect();
        for (tenant, change) in back {
            self.record_change(&tenant, Changed::Finding(change));
        }
    }

    /// The retained changes of all tenants after a number, in order.
    pub fn changes_after(&self, number: u64) -> impl Iterator<Item = &Change> {
        self.tables.changes.range((Excluded(number), Unbounded))
    }

    /// The number of the latest change; 0 before the first.
    pub fn last_change(&self) -> u64 {
        self.tables.changes.keys().next_back().copied().unwrap_or(0)
    }

    /// The number of the latest change that is no longer retained; 0 if all are.
    pub fn last_evicted_change(&self) -> u64 {
        self.tables.changes.keys().next().map_or(0, |first| first - 1)
    }
}

fn is_worse(known: &Finding, next: &Finding) -> bool {
    next.severity > known.severity || next.sites.iter().any(|site| !known.sites.contains(site))
}
