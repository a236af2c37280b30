//! What became known of a device, and when; and what was known of it then.
//!
//! Both are read from its evidence, which has the time of each first sight: nothing is kept for it.

use std::borrow::Cow;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;

use super::devices::Device;
use super::evidence::Evidence;

/// One thing that became known of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change<'a> {
    /// Since when (event time, or the leader's where people said it).
    pub at: Timestamp,
    /// What it is about: a field of the evidence, `site`, `ip` or `service`.
    pub what: &'static str,
    /// What it is.
    pub value: Cow<'a, str>,
    /// The attribute that said it; none where it was merely seen.
    pub source: Option<&'static str>,
    /// Where it was said or seen.
    pub site: Option<&'a SiteId>,
}

impl Device {
    /// All that became known of it, the latest first.
    #[must_use]
    pub fn history(&self) -> Vec<Change<'_>> {
        let answers = self.answers().into_iter().flat_map(|answers| &answers.values);
        let derived = answers
            .chain(&self.profile().former)
            .filter(|answer| !self.evidence.iter().any(|known| known.repeats(answer)));
        let said =
            self.evidence.iter().chain(self.former_labels()).chain(derived).map(|known| Change {
                at: known.first_seen,
                what: known.field.as_str(),
                value: Cow::Borrowed(&known.value),
                source: Some(known.source.as_str()),
                site: Some(self.site_of(known.sensor)),
            });
        let stays = self.sites.iter().flat_map(|presence| {
            presence.visits.iter().map(|visit| Change {
                at: visit.from,
                what: "site",
                value: Cow::Borrowed(presence.site.as_str()),
                source: None,
                site: Some(&presence.site),
            })
        });
        let addresses = self.ips.iter().map(|address| Change {
            at: address.first_seen,
            what: "ip",
            value: Cow::Owned(address.ip.to_string()),
            source: None,
            site: None,
        });
        let services = self.services.iter().map(|service| Change {
            at: service.first_seen,
            what: "service",
            value: Cow::Owned(service.to_string()),
            source: None,
            site: None,
        });
        let mut all: Vec<_> = said.chain(stays).chain(addresses).chain(services).collect();
        all.sort_by(|one, other| {
            (other.at, one.what, &one.value).cmp(&(one.at, other.what, &other.value))
        });
        all
    }

    /// What people said of it until they said something else.
    fn former_labels(&self) -> impl Iterator<Item = &Evidence> {
        self.story.iter().flat_map(|story| &story.labels)
    }

    /// What was known of it at a time, as far as it is still remembered; `None` where it had not been seen.
    #[must_use]
    pub fn as_of(&self, at: Timestamp) -> Option<Self> {
        if self.first_seen > at {
            return None;
        }
        let mut then = self.clone();
        then.evidence.retain(|known| known.first_seen <= at);
        let held = self.former_labels().filter(|said| said.first_seen <= at && at < said.last_seen);
        held.for_each(|said| then.add_evidence(said));
        then.profile_mut().rewind(at);
        then.ips.retain(|address| address.first_seen <= at);
        then.services.retain(|service| service.first_seen <= at);
        then.sites.retain(|presence| presence.first_seen <= at);
        for presence in &mut then.sites {
            presence.last_seen = presence.last_seen.min(at);
            presence.visits.retain(|visit| visit.from <= at);
            presence.visits.iter_mut().for_each(|visit| visit.to = visit.to.min(at));
        }
        let stays = then.sites.iter().flat_map(|presence| &presence.visits);
        then.last_seen = stays.map(|visit| visit.to).max().unwrap_or(then.last_seen.min(at));
        Some(then)
    }
}
