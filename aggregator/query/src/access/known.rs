//! The time by which credentials expire, and the record of refused callers.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::resources::credentials::CREDENTIALS_MAX;

use crate::QueryApi;
use crate::access::denials::Refused;
use crate::access::principal::Principal;

/// The least time between two writes for one [`Notice`].
const NOTED_WITHIN: Duration = Duration::from_secs(60);

/// A write that requests cause as a side effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Notice {
    TokenUsed(u64),
    Finding {
        tenant: TenantId,
        rule: RuleName,
        subject: String,
    },
    RefusedLogout,
    /// The ID of a provider's account that uses only access tokens.
    Listed(String),
}

impl QueryApi {
    /// Raises a finding about access in the background, at most once a minute.
    pub fn report_access(
        &self,
        tenant: &TenantId,
        rule: RuleName,
        subject: &str,
        severity: Severity,
        title: String,
    ) {
        if !self.known.is_due(Notice::Finding {
            tenant: tenant.clone(),
            rule,
            subject: subject.to_owned(),
        }) {
            return;
        }
        let raise =
            vec![Alert::new(AlertKey::new(rule, None, subject), severity, title, self.now())];
        let action = Alerts { raise, clear: Vec::new() }.into_action(tenant.clone());
        let api = self.clone();
        tokio::spawn(async move {
            if api.record(action).await.is_err() {
                tracing::warn!(rule = rule.as_str(), "a finding about access could not be raised");
            }
        });
    }

    /// Remembers that somebody was turned away.
    pub fn refuse(&self, what: &'static str, principal: &Principal, about: String) {
        let (tenant, by) = (principal.tenant.clone(), principal.name.clone());
        self.refusals.note(Refused { tenant, what, by, from: principal.address(), about });
    }

    /// The cluster's time, by which credentials expire.
    pub fn now(&self) -> Timestamp {
        let now = self.known.now(self.backend.state().at());
        self.backend.unsettled_clock().map_or(now, |wall| wall.max(now))
    }
}

/// What this node knows of tokens beside the agreed state.
#[derive(Debug, Default)]
pub struct Known {
    /// The latest agreed time, and when it was learned: it goes on where no leader is heard, so that tokens end there too.
    time: Mutex<Option<(Timestamp, Instant)>>,
    /// The latest attempt at each write.
    noted: Mutex<HashMap<Notice, Instant>>,
}

impl Known {
    fn now(&self, agreed: Timestamp) -> Timestamp {
        let mut time = self.time.lock();
        let (at, learned) = match *time {
            Some(known) if known.0 == agreed => known,
            _ => *time.insert((agreed, Instant::now())),
        };
        at.plus(learned.elapsed())
    }

    pub fn is_due(&self, notice: Notice) -> bool {
        let mut noted = self.noted.lock();
        if noted.len() >= CREDENTIALS_MAX {
            noted.clear();
        }
        let is_due = noted.get(&notice).is_none_or(|at| at.elapsed() >= NOTED_WITHIN);
        if is_due {
            noted.insert(notice, Instant::now());
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_agreed_time_goes_on_by_itself_and_follows_a_step() {
        let known = Known::default();
        let at = Timestamp::from_nanos(1_000);
        let first = known.now(at);
        assert!(first >= at && known.now(at) >= first);
        assert!(
            known.now(first.plus(Duration::from_hours(1))) >= first.plus(Duration::from_hours(1))
        );
        assert!(known.now(at) < at.plus(Duration::from_hours(1)));
        assert_eq!([7, 7, 8].map(|id| known.is_due(Notice::TokenUsed(id))), [true, false, true]);
    }
}
