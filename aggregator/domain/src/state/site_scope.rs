//! Reduces a device or finding to what was observed at a caller's sites, with no trace of other sites.

use std::borrow::Cow;

use wardmesh_common::id::{SensorId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::detection::findings::Finding;
use super::inventory::belief::Belief;
use super::inventory::devices::{Device, SITES_MAX};
use super::inventory::extension::Extension;
use super::inventory::presence::Presence;
use crate::correlate::{ELSEWHERE, of_hit_sites};

impl Device {
    /// What was seen of a device at some sites; `None` where it was at none of them. What cannot be told to have been seen
    /// there is left out: a time, an address or a service that it may have from elsewhere, and all that is only summed up.
    #[must_use]
    pub fn within<'a>(device: Cow<'a, Self>, sites: &[SiteId]) -> Option<Cow<'a, Self>> {
        if device.is_within(sites) {
            return Some(device);
        }
        let is_seen = device.sites.iter().any(|presence| sites.contains(&presence.site));
        is_seen.then(|| Cow::Owned(device.into_owned().cut_to(sites)))
    }

    /// Whether a caller limited to some sites sees all of it.
    pub fn is_within(&self, sites: &[SiteId]) -> bool {
        // More sites than are named may have been left out, and a relay may have told another one of it.
        (1..SITES_MAX).contains(&self.sites.len())
            && self.sites.iter().all(|presence| sites.contains(&presence.site))
            && self.is_heard_here()
    }

    /// Whether all that is known of it was heard where it is.
    fn is_heard_here(&self) -> bool {
        let is_here = |sensor| self.sites.iter().any(|presence| presence.sensors.contains(sensor));
        let is_rumour = self.sites.iter().any(Presence::is_rumour);
        let mut heard = self.evidence.iter().filter(|known| !known.source.is_given());
        is_rumour
            || heard.all(|known| is_here(&known.sensor))
                && self.profile().facts.iter().all(|fact| is_here(&fact.sensor))
    }

    fn cut_to(mut self, sites: &[SiteId]) -> Self {
        let all = std::mem::take(&mut self.sites);
        let is_whole = all.len() < SITES_MAX;
        let (seen, hidden): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|presence| sites.contains(&presence.site));
        // While it was nowhere else.
        let is_here = |from: Timestamp, to: Timestamp| {
            is_whole && hidden.iter().all(|away| to < away.first_seen || away.last_seen < from)
        };
        let Some(first) = seen.iter().min_by_key(|presence| presence.first_seen) else {
            return self;
        };
        (self.first_seen, self.first_site) = (first.first_seen, first.site.clone());
        self.first_sensor = first.sensors.first().copied().unwrap_or_default();
        self.known_at = self.known_at.max(first.first_seen);
        self.last_seen = seen.iter().map(|presence| presence.last_seen).max().unwrap_or_default();
        self.events = seen.iter().map(|presence| presence.events).sum();
        self.merged = seen.iter().map(|presence| u64::from(presence.merged)).sum();
        (self.packets, self.bytes) = (0, 0);
        // What nobody is shown: a tag of the answer tells that it changed.
        (self.day, self.daily, self.met) = (0, (0, 0), 0);
        self.stirred_at = Timestamp::default();
        let story = self.story.get_or_insert_default();
        let Extension { external, relays_hl7, profile, .. } = std::mem::take(&mut story.extension);
        story.extension = Extension { external, relays_hl7, profile, ..Extension::default() };
        story.news.clear();
        self.change_annex(|annex| annex.belief = Belief::default());
        self.change_overlap(|overlap| overlap.totals = Default::default());
        self.vlans.clear();
        self.ips.retain(|address| is_here(address.first_seen, address.last_seen));
        self.services.retain(|service| is_here(service.first_seen, service.last_seen));
        let (since, sensor) = (self.first_seen, self.first_sensor);
        let is_visible = |by: &mut SensorId, first: &mut Timestamp, last: Timestamp| {
            if seen.iter().any(|presence| presence.sensors.contains(by)) {
                return true;
            }
            // Another site heard it first, and a sensor here said it again.
            (*first, *by) = (since.max(*first), sensor);
            is_here(last, last)
        };
        self.evidence.retain_mut(|known| {
            known.source.is_given()
                || is_visible(&mut known.sensor, &mut known.first_seen, known.last_seen)
        });
        self.profile_mut().restrict(is_visible);
        self.sites = seen;
        self
    }
}

impl Finding {
    /// What it says of the sites where it happened, and nothing of the others.
    #[must_use]
    pub(crate) fn of_its_sites(&self) -> Cow<'_, Self> {
        if self.rule != RuleName::Campaign {
            return Cow::Borrowed(self);
        }
        let mut finding = self.clone();
        finding.title.truncate(of_hit_sites(&self.title).len());
        ELSEWHERE.iter().for_each(|key| drop(finding.detail.remove(*key)));
        Cow::Owned(finding)
    }
}
