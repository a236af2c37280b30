//! The position of `advisories update` in each feed, so that the command needs no storage of its own.

use std::ops::Bound::Included;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::epss::Scores;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

/// Bytes of a cursor, which takes 26 for each CSAF document.
const CURSOR_BYTES_MAX: usize = 1 << 20;

/// A source of vulnerability data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feed {
    /// CSAF advisories.
    Csaf,
    /// CISA's Known Exploited Vulnerabilities.
    Kev,
    /// FIRST's exploit prediction scores.
    Epss,
    /// The CVE records of NVD and of the CVE List.
    Nvd,
    /// OSV's records about packages.
    Osv,
    /// openFDA's device recalls.
    Recalls,
}

wardmesh_common::words_in_json!(Feed);

words!(Feed {
    Csaf => "csaf",
    Kev => "kev",
    Epss => "epss",
    Nvd => "nvd",
    Osv => "osv",
    Recalls => "recalls",
});

impl Feed {
    /// The apply version that introduced the feed.
    pub const fn since(self) -> u16 {
        match self {
            Self::Csaf | Self::Kev | Self::Epss => 2,
            Self::Nvd | Self::Osv | Self::Recalls => 3,
        }
    }
}

/// The progress of an update or an import.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    pub feed: Feed,
    /// `None` for an import, which leaves the position of `advisories update` alone.
    pub cursor: Option<String>,
    /// Outstanding files or records: 0 if their number is unknown, and `None` if the feed is complete.
    pub left: Option<u32>,
}

record!(Progress { feed, cursor, left });

/// A feed whose latest update or import is incomplete.
#[derive(Clone, Debug)]
pub(in crate::state) struct Backlog {
    tenant: TenantId,
    feed: Feed,
    left: u32,
}

record!(Backlog { tenant, feed, left });

impl Entity for Backlog {
    type Key = (TenantId, Feed);
    const KIND: u8 = 89;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.feed)
    }
}

impl Removable for Backlog {}

/// The result of checking a feed for changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    pub feed: Feed,
    /// Identifies the fetched files. Only the client interprets it.
    pub cursor: String,
    /// No file of the feed is outstanding.
    pub complete: bool,
}

record!(Check { feed, cursor, complete });

#[derive(Clone, Debug)]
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
    apply: |state, call, check| match check.feed.since() {
        2 => state.record_check(call.actor.tenant, check),
        _ => Receipt::Refused(format!("the feed {} needs apply version 3", check.feed)),
    },
    audit: Some(|check| {
        let detail = if check.complete { "complete" } else { "partial" };
        ("update", format!("feed {}", check.feed), detail.to_owned())
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const UPDATE: Handler<Progress> = Handler {
    apply: |state, call, progress| state.record_progress(call.actor.tenant, progress),
    audit: Some(|progress| {
        let detail = if progress.left.is_none() { "complete" } else { "partial" };
        ("update", format!("feed {}", progress.feed), detail.to_owned())
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    fn record_progress(&mut self, tenant: &TenantId, progress: &Progress) -> Receipt {
        let Progress { feed, cursor, left } = progress.clone();
        let receipt = cursor.map_or(Receipt::Accepted, |cursor| {
            self.record_check(tenant, &Check { feed, cursor, complete: left.is_none() })
        });
        let backlogs = &mut self.tables.feed_backlogs;
        match left {
            _ if receipt != Receipt::Accepted => {}
            Some(left) => _ = backlogs.insert(Backlog { tenant: tenant.clone(), feed, left }),
            None => _ = backlogs.remove([(tenant.clone(), feed)]),
        }
        receipt
    }

    /// The `left` of a feed's latest progress. Apply version 2 knows only whether any update was ever complete.
    pub fn feed_backlog(&self, tenant: &TenantId, feed: Feed) -> Option<u32> {
        match self.core.version {
            ..=2 => self.feed_position(tenant, feed)?.checked_at.is_none().then_some(0),
            _ => self.tables.feed_backlogs.get(&(tenant.clone(), feed)).map(|row| row.left),
        }
    }

    /// The number of a tenant's recalls.
    pub fn count_recalls(&self, tenant: &TenantId) -> usize {
        self.tables.recalls.keys().filter(|key| key.0 == *tenant).count()
    }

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

    pub fn feed_position(&self, tenant: &TenantId, feed: Feed) -> Option<&FeedPosition> {
        self.tables.feeds.get(&(tenant.clone(), feed))
    }

    /// A tenant's EPSS scores, by year.
    pub fn epss(&self, tenant: &TenantId) -> impl Iterator<Item = &Scores> {
        let years = (Included((tenant.clone(), 0)), Included((tenant.clone(), u16::MAX)));
        self.tables.scored.range(years).map(|row| &row.scores)
    }
}
