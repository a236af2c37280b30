//! The idle limit of sessions. Only a person's own visit to a page renews one: no stream, refresh or API call does.
//!
//! A node knows its own requests exactly, and those at other nodes from a document that is written ten times in each limit at most.

use crate::Api;
use crate::access::hash;
use crate::access::principal::Principal;
use crate::query::view::View;
use parking_lot::Mutex;
use std::collections::HashMap;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::SessionActivity;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::sessions::Session;

/// Marks a request that a page makes by itself.
pub(super) const BACKGROUND_HEADER: &str = "x-wardmesh-background";

const WRITES_PER_LIMIT: u32 = 10;

/// This node's latest use of each session.
#[derive(Debug, Default)]
pub(crate) struct LastUses(Mutex<HashMap<u64, LastUse>>);

#[derive(Clone, Copy, Debug)]
struct LastUse {
    at: Timestamp,
    /// The latest attempt to tell the other nodes.
    shared_at: Timestamp,
    /// The end of the session.
    until: Timestamp,
    /// The sum of the calendar's steps at the use.
    stepped: i64,
}

impl LastUse {
    /// A time of this record, moved back as far as the calendar has gone back since.
    fn moved(&self, time: Timestamp, stepped: i64) -> Timestamp {
        time.shifted(stepped.saturating_sub(self.stepped).min(0))
    }
}

impl Api {
    pub(crate) fn is_idle(&self, view: &View<'_>, session: &Session, now: Timestamp) -> bool {
        self.sign_in.idle_limit(session).is_some_and(|limit| {
            let own = self
                .last_uses
                .0
                .lock()
                .get(&session.login.id())
                .map(|last| last.moved(last.at, view.times().stepped));
            now.since(view.session_activity(session).max(own.unwrap_or_default())) >= limit
        })
    }

    /// Records a use of a session that is still valid.
    pub(super) fn renew(&self, cookie: &str) {
        let Some(session) = self.backend.state().session(&hash(cookie)).cloned() else { return };
        let Some(limit) = self.sign_in.idle_limit(&session) else { return };
        let (now, system) = (self.now(), Principal::system(session.tenant.clone()));
        let shared_at = self.view_of(&system).session_activity(&session);
        let stepped = self.view_of(&system).times().stepped;
        let until = session.login.until;
        {
            let mut all = self.last_uses.0.lock();
            let last = all.entry(session.login.id()).or_insert(LastUse {
                at: now,
                shared_at,
                until,
                stepped,
            });
            *last =
                LastUse { at: now, shared_at: last.moved(last.shared_at, stepped), until, stepped };
            if now.since(last.shared_at.max(shared_at)) < limit / WRITES_PER_LIMIT {
                return;
            }
            last.shared_at = now;
            all.retain(|_, last| last.until > now);
        }
        let activity = SessionActivity { at: now };
        let (api, change) =
            (self.clone(), Change::put(&session.id(), Vec::new(), &activity).expiring(until));
        tokio::spawn(async move {
            if let Err(problem) = api.write_access(&system, vec![change], None).await {
                tracing::debug!(
                    cause = problem.message(),
                    "other nodes do not know of a session's use"
                );
            }
        });
    }
}
