//! The position of `advisories update` in each feed, so that the command needs no storage of its own.

use std::ops::Bound::Included;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::epss::Scores;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::Entity;

/// Bytes of a cursor, which takes 17 for each CSAF document.
const CURSOR_BYTES_MAX: usize = 1 << 20;

/// A source of vulnerability data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Feed {
    /// CSAF advisories.
    Csaf,
    /// CISA's Known Exploited Vulnerabilities.
    Kev,
    /// FIRST's exploit prediction scores.
    Epss,
}

words!(Feed { Csaf => "csaf", Kev => "kev", Epss => "epss" });

/// The result of checking a feed for changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    #[doc(hidden)]
    pub feed: Feed,
    /// Identifies the fetched files. Only the client interprets it.
    #[doc(hidden)]
    pub cursor: String,
    /// No file of the feed is outstanding.
    #[doc(hidden)]
    pub complete: bool,
}

record!(Check { feed, cursor, complete });

#[derive(Clone, Debug)]
#[doc(hidden)]
pub struct FeedPosition {
    tenant: TenantId,
    feed: Feed,
    pub cursor: String,
    /// The time of the latest complete check.
    pub checked_at: Option<Timestamp>,
}

record!(FeedPosition { tenant, feed, cursor, checked_at });

impl Entity for FeedPosition {
    type Key = (TenantId, Feed);
    const KIND: u8 = 73;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.feed)
    }
}

pub(in crate::state) const CHECK: Handler<Check> = Handler {
    apply: |state, call, check| state.record_check(call.actor.tenant, check),
    audit: Some(|check| {
        let detail = if check.complete { "complete" } else { "partial" };
        ("update", format!("feed {}", check.feed), detail.to_owned())
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    fn record_check(&mut self, tenant: &TenantId, check: &Check) -> Receipt {
        let Check { feed, cursor, complete } = check.clone();
        if cursor.len() > CURSOR_BYTES_MAX {
            return Receipt::Refused(format!(
                "the cursor exceeds the limit of {CURSOR_BYTES_MAX} bytes"
            ));
        }
        let before = self.feed_position(tenant, feed).and_then(|row| row.checked_at);
        let checked_at = complete.then_some(self.core.at).or(before);
        self.tables.feeds.insert(FeedPosition { tenant: tenant.clone(), feed, cursor, checked_at });
        Receipt::Accepted
    }

    #[doc(hidden)]
    pub fn feed_position(&self, tenant: &TenantId, feed: Feed) -> Option<&FeedPosition> {
        self.tables.feeds.get(&(tenant.clone(), feed))
    }

    /// A tenant's EPSS scores, by year.
    #[doc(hidden)]
    pub fn epss(&self, tenant: &TenantId) -> impl Iterator<Item = &Scores> {
        let years = (Included((tenant.clone(), 0)), Included((tenant.clone(), u16::MAX)));
        self.tables.scored.range(years).map(|row| &row.scores)
    }
}
