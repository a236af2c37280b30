//! Audits exports and downloads.
//!
//! Fetches of one resource with one credential from one address form a series, until a pause ends it. A series gets an
//! entry when it begins, and then one for each period with a count, so that polling cannot crowd out other entries.

use super::operation::{self, Operation};
use super::page::{LIMIT_DEFAULT, LongPage};
use crate::Api;
use crate::access::hash;
use crate::access::principal::Principal;
use crate::query::requester::Requester;
use axum::http::Uri;
use axum::response::Response;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::task::JoinHandle;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::intents::Note;

/// Parameters that do not change what is exported.
const PAGING: [&str; 7] =
    ["limit", "cursor", "consistency", "min_index", "max_age", "max_staleness", "wait"];

const SERIES_MAX: usize = 4_096;

/// How long a download waits for its entry. It must work without a quorum too.
const ENTRY_WITHIN: Duration = Duration::from_millis(500);

/// An entry that could not be committed is tried again for an hour.
const RETRY_AFTER: Duration = Duration::from_secs(10);
const ATTEMPTS: u32 = 360;

/// The pause that ends a series, and the period of its further entries.
#[derive(Clone, Copy)]
struct Rhythm {
    pause: Duration,
    period: Duration,
}

const BY_HAND: Rhythm = Rhythm { pause: Duration::from_secs(5), period: Duration::from_mins(1) };
const BY_PROGRAM: Rhythm =
    Rhythm { pause: Duration::from_hours(2), period: Duration::from_hours(24) };
const BY_FIREWALL: Rhythm =
    Rhythm { pause: Duration::from_hours(8 * 24), period: Duration::from_hours(7 * 24) };

/// A request that exports data if it succeeds.
pub(super) struct Export {
    path: String,
    filter: String,
    /// What tells it from other exports of its path.
    variant: String,
    rhythm: Rhythm,
    /// It reads a list without asking for much, so it is an export only if its page is long.
    needs_long_page: bool,
}

impl Export {
    /// A file that the console sends.
    pub(super) fn download(uri: &Uri) -> Self {
        let filter = uri.query().unwrap_or_default().to_owned();
        Self {
            path: uri.path().to_owned(),
            variant: filter.clone(),
            filter,
            rhythm: BY_HAND,
            needs_long_page: false,
        }
    }

    /// `None` for a request that is no export. The lists that the console reads for a page are none.
    pub(super) fn of(operation: &Operation, uri: &Uri, is_console: bool) -> Option<Self> {
        use operation::Export::{ByHandler, Feed, File, List, Never};
        let (mut is_bulk, mut filter) = (false, Vec::new());
        for (name, value) in url::form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
        {
            is_bulk |= name == "cursor"
                || name == "limit" && value.parse().is_ok_and(|limit: usize| limit > LIMIT_DEFAULT);
            filter.extend((!PAGING.contains(&&*name)).then(|| format!("{name}={value}")));
        }
        let filter = filter.join(", ");
        let (variant, rhythm) = match operation.export {
            Feed => (String::new(), BY_FIREWALL),
            File => (filter.clone(), BY_PROGRAM),
            // A script that looks up a thousand addresses makes one series.
            List if !is_console => (filter.is_empty().to_string(), BY_PROGRAM),
            List | Never | ByHandler => return None,
        };
        let needs_long_page = operation.export == List && !is_bulk;
        Some(Self { path: uri.path().to_owned(), filter, variant, rhythm, needs_long_page })
    }

    pub(super) fn is_made_by(&self, response: &Response) -> bool {
        let is_long = response.extensions().get::<LongPage>().is_some();
        response.status().is_success() && (is_long || !self.needs_long_page)
    }
}

#[derive(Debug)]
struct Fetches {
    latest: Timestamp,
    audited: Timestamp,
    /// Those since the entry.
    count: u64,
}

/// The series that this node has served.
#[derive(Debug, Default)]
pub(crate) struct Series(Mutex<HashMap<[u8; 32], Fetches>>);

impl Series {
    /// Counts a fetch. If it needs an entry, returns the number of earlier ones that had none.
    fn count(&self, key: [u8; 32], rhythm: Rhythm, now: Timestamp) -> Option<u64> {
        let mut all = self.0.lock();
        if let Some(known) = all.get_mut(&key)
            && now.since(known.latest).max(known.latest.since(now)) < rhythm.pause
            && now.since(known.audited) < rhythm.period
        {
            (known.latest, known.count) = (now, known.count + 1);
            return None;
        }
        if all.len() >= SERIES_MAX
            && let Some(oldest) = all.iter().min_by_key(|(_, one)| one.latest).map(|(key, _)| *key)
        {
            all.remove(&oldest);
        }
        Some(
            all.insert(key, Fetches { latest: now, audited: now, count: 0 })
                .map_or(0, |one| one.count),
        )
    }
}

impl Api {
    pub(super) async fn audit_export(&self, caller: &Principal, export: Export) {
        // Until its upgrade, a cluster writes the entries of its release.
        if !self.has_people() {
            return;
        }
        let Export { path, filter, variant, rhythm, .. } = export;
        let key =
            (&caller.tenant, &caller.name, &caller.proof.credential, caller.from, &path, variant);
        let detail = match self.exports.count(hash(&format!("{key:?}")), rhythm, self.now()) {
            None => return,
            Some(0) => filter,
            Some(count) if filter.is_empty() => {
                format!("after {count} more since the previous entry")
            }
            Some(count) => format!("{filter}; after {count} more since the previous entry"),
        };
        _ = tokio::time::timeout(ENTRY_WITHIN, self.record_export(caller, path, detail)).await;
    }

    /// Writes an entry in the background.
    pub(crate) fn record_export(
        &self,
        caller: &Principal,
        about: String,
        detail: String,
    ) -> JoinHandle<()> {
        let (api, caller) = (self.clone(), Requester::new(caller.clone()));
        let note = Note { what: "export".to_owned(), about, detail };
        tokio::spawn(async move {
            for attempt in 0..ATTEMPTS {
                if api.decide(&caller, String::new(), Intent::Note(note.clone())).await.is_ok() {
                    return;
                } else if attempt == 0 {
                    tracing::warn!(
                        by = caller.principal.name,
                        about = note.about,
                        "an export is not in the audit log yet"
                    );
                }
                tokio::time::sleep(RETRY_AFTER).await;
            }
        })
    }
}
