//! First-seen destinations and TLS clients of fixed-function devices. `baseline` replaces this from apply version 2.
//!
//! Only the first device of the fleet to use one raises a finding: after [`LATENESS`], at the site where it was
//! earliest. An address is reported once more for each further site that contacts it.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::ip_text;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::ArchivedEvent;

use crate::state::State;
use crate::state::detection::findings::EventRef;
use crate::state::detection::first_seen::{FIRSTS_MAX, Met};
use crate::state::inventory::batch_keys::{Word, Words};
use crate::state::inventory::devices::LATENESS;
use crate::state::inventory::track::Sight;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// First times that one device may bring: a device of one purpose has a dozen peers, and who has more is none.
const FIRSTS_PER_DEVICE_MAX: u16 = 512;

/// Bytes of what is remembered: a JA4 fingerprint has 36, an IPv6 address 39.
const VALUE_LENGTH_MAX: usize = 64;

impl Met {
    /// The site, for what is told of each.
    fn scope(self, site: &SiteId) -> Option<SiteId> {
        (self == Self::SitePeer).then(|| site.clone())
    }
}

/// Where something was met first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct First {
    /// Whose device met it.
    pub tenant: TenantId,
    /// What kind of thing.
    pub met: Met,
    /// The address or fingerprint.
    pub value: String,
    /// The earliest event (event time).
    pub at: Timestamp,
    /// Its site.
    pub site: SiteId,
    /// Its device.
    pub device: DeviceId,
    /// Its place in the log.
    pub evidence: EventRef,
    /// The leader's time when it was learned.
    pub known_at: Timestamp,
}

record!(First { tenant, met, value, at, site, device, evidence, known_at });

impl Entity for First {
    type Key = (TenantId, Met, String, Option<SiteId>);
    const KIND: u8 = 16;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.met, self.value.clone(), self.met.scope(&self.site))
    }
}

impl State {
    /// Notes whom a device of one purpose speaks to outside, and as what.
    pub(in crate::state) fn meet_all_v1(
        &mut self,
        tenant: &TenantId,
        (words, event): (&Words<'_>, &ArchivedEvent),
        is_outside: bool,
        device: DeviceId,
        sight: &Sight<'_>,
    ) {
        let peer = event.peer().and_then(|peer| peer.ip).filter(|_| is_outside).map(ip_text);
        let peers = peer.iter().map(|ip| (true, &**ip));
        let contacts = peers.chain(words.values(event, Word::Client).map(|client| (false, client)));
        for contact in
            contacts.filter(|(_, value)| value.len() <= VALUE_LENGTH_MAX && !sight.suspect)
        {
            self.meet_contact(tenant, contact, device, sight);
        }
    }

    fn meet_contact(
        &mut self,
        tenant: &TenantId,
        (is_peer, value): (bool, &str),
        device: DeviceId,
        sight: &Sight<'_>,
    ) {
        let met = if is_peer { Met::SitePeer } else { Met::Client };
        // Who is known at the site is known to the fleet.
        if self.meet(tenant, (met, value), device, sight) && is_peer {
            self.meet(tenant, (Met::Peer, value), device, sight);
        }
    }

    /// Notes whom or what a device met; `false` where that was known.
    fn meet(
        &mut self,
        tenant: &TenantId,
        (met, value): (Met, &str),
        device: DeviceId,
        sight: &Sight<'_>,
    ) -> bool {
        let key = (tenant.clone(), met, value.to_owned(), met.scope(sight.site));
        let earliest = self.tables.firsts.get(&key).map(|known| known.at);
        let is_full = earliest.is_none() && self.tables.firsts.len() >= FIRSTS_MAX;
        if is_full {
            // What would be told of it is not.
            self.core.findings_refused = self.core.findings_refused.saturating_add(1);
        }
        if is_full || earliest.is_some_and(|earliest| earliest <= sight.at) {
            return false;
        }
        if earliest.is_none() {
            let row = self.tables.devices.get_mut(&(tenant.clone(), device));
            let Some(row) = row.filter(|row| row.met < FIRSTS_PER_DEVICE_MAX) else { return false };
            row.met += 1;
        }
        let known_at = self.tables.firsts.get(&key).map_or(self.core.at, |known| known.known_at);
        let (tenant, met, value, _) = key;
        let (at, site, evidence) = (sight.at, sight.site.clone(), sight.evidence);
        let first = First { tenant, met, value, at, site, device, evidence, known_at };
        self.tables.firsts.insert(first);
        true
    }

    /// Whether it was the first time of the whole fleet, of which is told by another name.
    fn is_first_of_all(&self, first: &First) -> bool {
        let key = (first.tenant.clone(), Met::Peer, first.value.clone(), None);
        let all = self.tables.firsts.get(&key).filter(|_| first.met == Met::SitePeer);
        all.is_some_and(|all| all.site == first.site)
    }

    /// Tells what has settled since.
    pub(in crate::state::detection) fn tell_firsts(&mut self, now: Timestamp) {
        while let Some(first) = Slot::at(self.core.firsts as usize)
            .and_then(|slot| self.tables.firsts.at(slot))
            .filter(|first| now.since(first.known_at) >= LATENESS)
            .cloned()
        {
            self.core.firsts += 1;
            if self.is_first_of_all(&first)
                || !self.has_learned(&first.tenant, &first.site, first.at)
            {
                continue;
            }
            let (at, evidence) = (first.at, first.evidence);
            self.note_deviation(
                &first.tenant,
                first.met.rule(),
                &first.site,
                first.device,
                (at, &first.value),
                evidence,
            );
        }
    }
}
