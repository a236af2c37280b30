//! The age of a tenant's vulnerability feeds.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_domain::state::vulnerabilities::epss::Scores;
use wardmesh_domain::state::vulnerabilities::feeds::{Feed, FeedPosition};
use wardmesh_domain::state::vulnerabilities::records::Origin;
use wardmesh_model::sets::FeedState;
use wardmesh_vulnerabilities::advisories::letter;
use wardmesh_vulnerabilities::exposures::Feeds;
use wardmesh_vulnerabilities::feeds::freshness::{Freshness, bulk_state, date_of};

use super::View;

impl View<'_> {
    pub fn feed_position(&self, feed: Feed) -> Option<&FeedPosition> {
        self.state.feed_position(self.tenant(), feed)
    }

    pub fn epss(&self) -> impl Iterator<Item = &Scores> {
        self.state.epss(self.tenant())
    }

    pub fn freshness(&self, feed: Feed) -> Freshness {
        self.freshness_by(feed, |origin| self.state.count_cve_records(self.tenant(), origin))
    }

    /// The same without counting the CVE records, which every page would wait for.
    fn quick_freshness(&self, feed: Feed) -> Freshness {
        self.freshness_by(feed, |origin| self.state.has_cve_records(self.tenant(), origin).into())
    }

    fn freshness_by(&self, feed: Feed, records: impl Fn(Origin) -> usize) -> Freshness {
        let (tenant, backlog) = (self.tenant(), self.state.feed_backlog(self.tenant(), feed));
        let checked_at = self.feed_position(feed).and_then(|position| position.checked_at);
        let mut freshness = Freshness {
            feed,
            version: None,
            entries: 0,
            left: backlog,
            as_of: checked_at,
            now: self.at(),
        };
        let mut dated = |version: Option<&String>, entries, imported_at: Option<Timestamp>| {
            freshness.as_of = version.and_then(|one| date_of(one)).or(imported_at.max(checked_at));
            (freshness.version, freshness.entries) = (version.cloned(), entries);
        };
        match feed {
            Feed::Csaf => {
                let all = || {
                    self.advisories(None).filter(|one| !one.notice.id.starts_with(letter::PREFIX))
                };
                dated(None, all().count(), all().map(|one| one.imported_at).max());
            }
            Feed::Kev => self
                .exploited()
                .into_iter()
                .for_each(|kev| dated(Some(&kev.version), kev.cves.len(), Some(kev.imported_at))),
            Feed::Epss => {
                let version = self.epss().map(|year| &year.version).max_by_key(|one| date_of(one));
                dated(version, self.epss().map(|year| year.scores.len()).sum(), None);
            }
            Feed::Recalls => {
                let imported_at =
                    self.state.imports(tenant).parts(feed).map(|part| part.as_of).max();
                dated(None, self.state.count_recalls(tenant), imported_at);
            }
            Feed::Nvd | Feed::Osv => {
                let origins: &[_] = if feed == Feed::Nvd {
                    &[Origin::Nvd, Origin::CveList]
                } else {
                    &[Origin::Osv]
                };
                let (as_of, missing) = bulk_state(&self.state.imports(tenant), feed);
                freshness.entries = origins.iter().map(|origin| records(*origin)).sum();
                (freshness.as_of, freshness.left) = (as_of, backlog.max(missing));
            }
        }
        freshness
    }

    /// The feeds of advisories and CVE records that are complete and recent.
    pub fn current_feeds(&self) -> Feeds {
        let feeds = [Feed::Csaf, Feed::Nvd, Feed::Osv].into_iter();
        feeds.filter(|feed| self.quick_freshness(*feed).state() == FeedState::Current).collect()
    }

    /// One sentence for each missing, partial or stale feed. Packages and recalls are missed only once an update has tried them.
    pub fn feed_warnings(&self) -> Vec<String> {
        let all = Feed::ALL.iter().map(|feed| self.quick_freshness(*feed));
        let all = all.filter(|one| {
            !matches!(one.feed, Feed::Osv | Feed::Recalls)
                || one.state() != FeedState::Missing
                || self.feed_position(one.feed).is_some()
        });
        all.filter_map(|one| one.warning()).collect()
    }

    /// Whether an import has ever left a CVE's record out.
    pub fn was_filtered_out(&self, cve: &str) -> bool {
        self.state.imports(self.tenant()).was_filtered_out(&cve.trim().to_uppercase())
    }

    /// A snapshot of the published data. Read it after dropping the view.
    pub fn published(&self) -> Published {
        self.state.published()
    }
}
