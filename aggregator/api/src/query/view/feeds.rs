//! The age of a tenant's vulnerability feeds.

use wardmesh_analysis::feeds::freshness::{Freshness, date_of};
use wardmesh_domain::state::epss::Scores;
use wardmesh_domain::state::feeds::{Feed, FeedPosition};

use super::View;

impl View<'_> {
    pub(crate) fn feed_position(&self, feed: Feed) -> Option<&FeedPosition> {
        self.state.feed_position(self.tenant(), feed)
    }

    pub(crate) fn epss(&self) -> impl Iterator<Item = &Scores> {
        self.state.epss(self.tenant())
    }

    pub(crate) fn freshness(&self, feed: Feed) -> Freshness {
        let (version, entries, imported_at) = match feed {
            Feed::Csaf => {
                let imported_at = self.advisories(None).map(|one| one.imported_at).max();
                (None, self.advisories(None).count(), imported_at)
            }
            Feed::Kev => self.exploited().map_or((None, 0, None), |known| {
                (Some(&known.version), known.cves.len(), Some(known.imported_at))
            }),
            Feed::Epss => {
                let version = self.epss().map(|year| &year.version).max_by_key(|one| date_of(one));
                (version, self.epss().map(|year| year.scores.len()).sum(), None)
            }
            // Reported as missing.
            _ => (None, 0, None),
        };
        let checked_at = self.feed_position(feed).and_then(|position| position.checked_at);
        let as_of = version.and_then(|version| date_of(version)).or(imported_at.max(checked_at));
        Freshness { feed, version: version.cloned(), entries, as_of, now: self.at() }
    }

    /// One sentence for each missing or stale feed. Show them beside an empty result.
    pub(crate) fn feed_warnings(&self) -> Vec<String> {
        Feed::ALL.iter().filter_map(|feed| self.freshness(*feed).warning()).collect()
    }
}
