//! The IDs of exceptions, and how often each applied. The counts exist since apply version 4.

use std::time::Duration;

use wardmesh_common::id::{FindingId, TenantId};
use wardmesh_common::time::Timestamp;

use super::settings::Authorisation;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// An exception counts once within this time, so that the leader may report the same occasion again.
const OCCASION: Duration = Duration::from_mins(1);

/// Counts of all tenants, more than can be in force. The one that applied longest ago makes room.
const COUNTS_MAX: usize = 131_072;

pub fn suppression_id(number: u64) -> String {
    format!("suppression-{number}")
}

pub(in crate::state) fn expected_id(number: u64) -> String {
    format!("expected-{number}")
}

/// Safe as a segment of a URL.
pub(in crate::state) fn role_id(host: &Authorisation) -> String {
    let site = host.site.as_ref().map(|site| format!("-at-{site}")).unwrap_or_default();
    format!("{}-{}_{}{site}", host.role, host.prefix.addr(), host.prefix.prefix_len())
}

pub fn vendor_id(index: u64) -> String {
    format!("vendor-{index}")
}

/// An exception applied to traffic of an event time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    pub id: String,
    pub at: Timestamp,
}

record!(Applied { id, at });

#[derive(Clone, Debug)]
pub struct ExceptionCount {
    tenant: TenantId,
    id: String,
    pub count: u64,
    pub last: Timestamp,
}

record!(ExceptionCount { tenant, id, count, last });

impl Entity for ExceptionCount {
    type Key = (TenantId, String);
    const KIND: u8 = 202;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.id.clone())
    }
}

impl Removable for ExceptionCount {}

pub(in crate::state) const COUNT: Handler<Vec<Applied>> = Handler {
    apply: |state, call, all| {
        all.iter().for_each(|applied| state.count_exception(call.actor.tenant, applied.clone()));
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};

impl State {
    pub fn exception_count(&self, tenant: &TenantId, id: &str) -> Option<&ExceptionCount> {
        self.tables.exception_counts.get(&(tenant.clone(), id.to_owned()))
    }

    /// Whether an occasion would raise its exception's count.
    pub fn is_new_occasion(&self, tenant: &TenantId, applied: &Applied) -> bool {
        let known = self.exception_count(tenant, &applied.id);
        self.is_v4_or_later() && known.is_none_or(|known| applied.at.since(known.last) >= OCCASION)
    }

    pub(in crate::state) fn count_exception(&mut self, tenant: &TenantId, applied: Applied) {
        if !self.is_new_occasion(tenant, &applied) {
            return;
        }
        let count = self.exception_count(tenant, &applied.id).map_or(0, |known| known.count) + 1;
        let counts = &mut self.tables.exception_counts;
        if count == 1 && counts.len() >= COUNTS_MAX {
            let oldest = counts.in_row_order().map(|row| (row.last, row.key())).min();
            counts.remove(oldest.map(|(_, key)| key));
        }
        counts.insert(ExceptionCount {
            tenant: tenant.clone(),
            id: applied.id,
            count,
            last: applied.at,
        });
    }

    /// Counts an alert whose finding is suppressed.
    pub(super) fn count_suppression(&mut self, tenant: &TenantId, id: FindingId, at: Timestamp) {
        if self.tables.suppressions.len() > 0
            && let Some(one) =
                self.finding(tenant, id).and_then(|finding| self.suppression_of(finding))
        {
            self.count_exception(tenant, Applied { id: suppression_id(one.number), at });
        }
    }
}
