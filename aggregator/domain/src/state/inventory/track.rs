//! How a device changes: a sight of it, an address, a service, a thing said.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;

use super::devices::{Address, Device, IPS_MAX, SERVICES_MAX, SITES_MAX, ServiceSeen, VLANS_MAX};
use super::evidence::{self, Origin, Saying};
use super::identity::Identity;
use super::presence::Presence;
use super::protocol::ProtocolName;
use crate::correlate::EventRef;

/// 2001-01-01T00:00:00Z: clocks that were never set begin in 1970, 1980 or 2000, and nothing that is watched
/// was seen before.
const UNSET_BEFORE: Timestamp = Timestamp::from_parts(978_307_200, 0);

/// An event from further in the leader's future than this has a wrong clock behind it: it takes the
/// leader's time, is flagged, and opens no visit. The past is no such sign: captures are replayed.
pub(in crate::state) const FUTURE_MAX: Duration = Duration::from_secs(5 * 60);

/// Where a batch comes from.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Place<'a> {
    /// The leader's time.
    pub(in crate::state) at: Timestamp,
    pub(in crate::state) tenant: &'a TenantId,
    pub(in crate::state) site: &'a SiteId,
    pub(in crate::state) sensor: SensorId,
    pub(in crate::state) clock_offset: i64,
    /// When the batch was sealed, by the sensor's clock.
    pub(in crate::state) sealed_at: Timestamp,
}

impl Place<'_> {
    /// The event time of an observation time, and whether it is suspect: later than the leader's time, or
    /// than the sealing of its own batch, or from before any clock was set. What is suspect counts as
    /// seen now.
    pub(in crate::state) fn event_time(&self, observed: Timestamp) -> (Timestamp, bool) {
        let at = observed.shifted(self.clock_offset);
        let future = at > self.at.plus(FUTURE_MAX) || observed > self.sealed_at.plus(FUTURE_MAX);
        let suspect = future || at < UNSET_BEFORE || observed < UNSET_BEFORE;
        if suspect { (self.at, true) } else { (at, false) }
    }
}

/// What a sight showed that was not known.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct News {
    /// The device was not at the site before.
    pub(in crate::state) arrived: bool,
    /// Where it was only heard of, now that it is seen elsewhere.
    pub(in crate::state) left: Vec<SiteId>,
    /// It is found by something else than before: a site, a VLAN or an address.
    pub(in crate::state) facets: bool,
}

/// One event as a sight of its device.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Sight<'a> {
    /// Event time.
    pub(in crate::state) at: Timestamp,
    pub(in crate::state) suspect: bool,
    pub(in crate::state) site: &'a SiteId,
    pub(in crate::state) sensor: SensorId,
    pub(in crate::state) ip: Option<IpAddr>,
    pub(in crate::state) on_link: bool,
    pub(in crate::state) vlan: Option<u16>,
    pub(in crate::state) evidence: EventRef,
    /// Another sensor of the site has counted it.
    pub(in crate::state) merged: bool,
    /// The sensor has heard of the device, which may be at another site.
    pub(in crate::state) hearsay: bool,
}

/// A service as an event names it.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Spoken<'a> {
    pub(in crate::state) transport: Transport,
    pub(in crate::state) port: Option<u16>,
    pub(in crate::state) protocol: Option<&'a str>,
    /// As [`ServiceSeen::serves`].
    pub(in crate::state) serves: bool,
    /// As [`ServiceSeen::outside`].
    pub(in crate::state) outside: bool,
}

impl Device {
    pub(in crate::state) fn new(
        id: DeviceId,
        identity: Identity,
        tenant: &TenantId,
        place: &Place<'_>,
        at: Timestamp,
    ) -> Self {
        Self {
            id,
            tenant: tenant.clone(),
            identity,
            ips: Vec::with_capacity(1),
            vlans: Vec::new(),
            router: false,
            first_seen: at,
            first_site: place.site.clone(),
            first_sensor: place.sensor,
            known_at: place.at,
            last_seen: at,
            time_suspect: false,
            sites: Vec::with_capacity(1),
            evidence: Vec::new(),
            services: Vec::new(),
            events: 0,
            merged: 0,
            packets: 0,
            bytes: 0,
            day: 0,
            daily: (0, 0),
            revision: 0,
            single: false,
            stirred_at: place.at,
            kept: false,
            met: 0,
            story: None,
        }
    }

    /// Records the time, site and VLAN of a sight.
    pub(in crate::state) fn see(&mut self, sight: &Sight<'_>) -> News {
        let (at, merged) = (sight.at, u64::from(sight.merged));
        let left = self.leave_rumours(sight);
        let is_placed = !sight.hearsay || self.sites.iter().all(Presence::is_rumour);
        if (at < self.first_seen && is_placed) || left.contains(&self.first_site) {
            self.first_seen = self.first_seen.min(at);
            self.first_site = sight.site.clone();
            self.first_sensor = sight.sensor;
        }
        self.last_seen = self.last_seen.max(at);
        self.time_suspect |= sight.suspect;
        self.events = self.events.saturating_add(1 - merged);
        self.merged = self.merged.saturating_add(merged);
        let vlans = self.vlans.len();
        if let Some(vlan) = sight.vlan
            && self.vlans.len() < VLANS_MAX
            && !self.vlans.contains(&vlan)
        {
            self.vlans.push(vlan);
        }
        let arrived = self.note_presence(sight);
        News { arrived, left, facets: arrived || self.vlans.len() > vlans }
    }

    /// Records a sight that only prolongs the visit of a device with one site, as nearly all do. Returns `false`, and
    /// changes nothing, if the sight needs [`Self::track`].
    #[inline]
    pub(in crate::state) fn prolong(&mut self, sight: &Sight<'_>) -> bool {
        let ([presence], at) = (self.sites.as_mut_slice(), sight.at) else { return false };
        let address = self.ips.iter_mut().find(|known| Some(&known.ip) == sight.ip.as_ref());
        let Some(address) = address else { return false };
        let is_routine = !(sight.suspect || sight.merged || sight.hearsay)
            && at >= self.first_seen.max(presence.first_seen).max(address.first_seen)
            && presence.site == *sight.site
            && presence.sensors.contains(&sight.sensor)
            && sight.vlan.is_none_or(|vlan| self.vlans.contains(&vlan));
        if is_routine {
            for seen in [&mut self.last_seen, &mut presence.last_seen, &mut address.last_seen] {
                *seen = at.max(*seen);
            }
            address.on_link |= sight.on_link;
            self.events = self.events.saturating_add(1);
            presence.events = presence.events.saturating_add(1);
            presence.stay(at);
        }
        is_routine
    }

    /// Records a sight with its address. If the device is at too many sites, the longest unseen makes room.
    pub(in crate::state) fn track(&mut self, sight: &Sight<'_>) -> News {
        let is_full =
            self.sites.len() >= SITES_MAX && !self.is_at(sight.site) && !self.is_elsewhere(sight);
        let oldest =
            is_full.then(|| self.sites.iter().enumerate().min_by_key(|(_, site)| site.last_seen));
        let oldest =
            oldest.flatten().filter(|(_, site)| site.last_seen <= sight.at).map(|(at, _)| at);
        let dropped = oldest.map(|at| self.sites.remove(at).site);
        if dropped.is_some() {
            let count = &mut self.extension_mut().sites_dropped;
            *count = count.saturating_add(1);
        }
        let mut news = self.see(sight);
        news.left.extend(dropped);
        news.facets |= sight.ip.is_some_and(|ip| self.use_address(ip, sight.at, sight.on_link));
        news
    }

    /// Records the use of an address. Returns whether it is new.
    pub(in crate::state) fn use_address(
        &mut self,
        ip: IpAddr,
        at: Timestamp,
        on_link: bool,
    ) -> bool {
        if let Some(known) = self.ips.iter_mut().find(|known| known.ip == ip) {
            known.first_seen = known.first_seen.min(at);
            known.last_seen = known.last_seen.max(at);
            known.on_link |= on_link;
            return false;
        }
        let new = Address { ip, first_seen: at, last_seen: at, on_link };
        if self.ips.len() < IPS_MAX {
            self.ips.push(new);
            return true;
        }
        let oldest = self.ips.iter_mut().min_by_key(|known| known.last_seen);
        oldest.filter(|oldest| oldest.last_seen <= at).map(|oldest| *oldest = new).is_some()
    }

    pub(in crate::state) fn address(&self, ip: IpAddr) -> Option<&Address> {
        self.ips.iter().find(|address| address.ip == ip)
    }

    /// Forgets the other sites where it was only heard of, now that it is seen; or heard of at the same time and earlier, as at
    /// the site whose messages were passed on there.
    fn leave_rumours(&mut self, sight: &Sight<'_>) -> Vec<SiteId> {
        if !self.sites.iter().any(Presence::is_rumour) {
            return Vec::new();
        }
        let since = self.heard_since(sight);
        let is_worse = |known: &mut Presence| {
            let is_later = known.is_around(sight.at) && since < known.first_seen;
            known.is_rumour() && known.site != *sight.site && (!sight.hearsay || is_later)
        };
        self.sites.extract_if(.., is_worse).map(|known| known.site).collect()
    }

    /// Since when it is at the site of a sight.
    fn heard_since(&self, sight: &Sight<'_>) -> Timestamp {
        let known = self.sites.iter().find(|known| known.site == *sight.site);
        known.map_or(sight.at, |known| known.first_seen.min(sight.at))
    }

    /// Whether what is heard does not show that it is there: it was seen elsewhere, or heard of there at the same time.
    fn is_elsewhere(&self, sight: &Sight<'_>) -> bool {
        let mut others = self.sites.iter().filter(|known| known.site != *sight.site);
        sight.hearsay && others.any(|known| !known.is_rumour() || known.is_around(sight.at))
    }

    /// True where the device was not known to be there.
    fn note_presence(&mut self, sight: &Sight<'_>) -> bool {
        if self.is_elsewhere(sight) {
            return false;
        }
        let known = self.sites.iter().position(|presence| presence.site == *sight.site);
        if known.is_none() && self.sites.len() < SITES_MAX {
            self.sites.push(Presence::new(sight.site, sight.at, sight.evidence));
        }
        let at = known.unwrap_or(self.sites.len().saturating_sub(1));
        let presence = self.sites.get_mut(at).filter(|presence| presence.site == *sight.site);
        let Some(presence) = presence else { return false };
        presence.see(sight.at, (!sight.hearsay).then_some(sight.sensor), sight.evidence);
        if !sight.suspect {
            presence.stay(sight.at);
        }
        if sight.merged {
            presence.merged = presence.merged.saturating_add(1);
        } else {
            presence.events = presence.events.saturating_add(1);
        }
        known.is_none()
    }

    pub(in crate::state) fn count_flow(&mut self, packets: u64, bytes: u64, at: Timestamp) {
        self.packets = self.packets.saturating_add(packets);
        self.bytes = self.bytes.saturating_add(bytes);
        let day = u32::try_from(at.since(Timestamp::EPOCH).as_secs() / 86_400).unwrap_or(u32::MAX);
        let (latest, before) = self.daily;
        self.daily = match i64::from(day) - i64::from(self.day) {
            0 => (latest.saturating_add(bytes), before),
            1 => (bytes, latest),
            2.. => (bytes, 0),
            -1 => (latest, before.saturating_add(bytes)),
            _ => (latest, before),
        };
        self.day = self.day.max(day);
    }

    /// Notes a service that it took part in; true where it is a new one.
    pub(in crate::state) fn serve(&mut self, spoken: Spoken<'_>, at: Timestamp) -> bool {
        let Spoken { transport, port, serves, outside, .. } = spoken;
        let protocol = spoken.protocol.map(ProtocolName::from);
        let known = self.services.iter_mut().find(|known| {
            (known.transport, known.port) == (transport, port)
                && (known.serves, known.outside) == (serves, outside)
                && known.protocol == protocol
        });
        if let Some(known) = known {
            known.first_seen = known.first_seen.min(at);
            known.last_seen = known.last_seen.max(at);
            return false;
        }
        let (first_seen, last_seen) = (at, at);
        let new = ServiceSeen { transport, port, protocol, outside, serves, first_seen, last_seen };
        if self.services.len() < SERVICES_MAX {
            self.services.reserve_exact(1);
            self.services.push(new);
            return true;
        }
        let oldest = self.services.iter_mut().min_by_key(|known| known.last_seen);
        let Some(oldest) = oldest.filter(|oldest| oldest.last_seen <= at) else { return false };
        *oldest = new;
        true
    }

    /// Takes in what was said; true where the best value of a field may be another one now.
    pub(in crate::state) fn note(&mut self, saying: Saying<'_>, origin: Origin) -> bool {
        evidence::note(&mut self.evidence, saying, origin)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::state::testkit::*;

    #[test]
    fn prolonging_a_visit_equals_tracking_it() {
        let (mut fleet, mut dice, mut prolonged) = (Fleet::at(&["east"]), Dice::new(1), 0);
        let (mut feed, west) = (fleet.feed(1), "west".parse::<SiteId>().unwrap());
        fleet.hear(&mut feed, &[sighting("00:03:b1:00:00:01", 2_000)]);
        let first = fleet.device("00:03:b1:00:00:01");
        for _ in 0..200 {
            let mut tracked = first.clone();
            for _ in 0..20 {
                let at = at(dice.roll(20_000));
                let mut rarely = || dice.roll(12) == 0;
                let sight = Sight {
                    at,
                    suspect: rarely(),
                    site: if rarely() { &west } else { &first.first_site },
                    sensor: if rarely() { SensorId([77; 16]) } else { first.first_sensor },
                    ip: Some(IpAddr::from([10, 0, 0, u8::from(rarely())])),
                    on_link: rarely(),
                    vlan: rarely().then_some(7),
                    evidence: EventRef::default(),
                    merged: rarely(),
                    hearsay: rarely(),
                };
                let (mut quick, before) = (tracked.clone(), tracked.clone());
                let news = tracked.track(&sight);
                let is_routine = quick.prolong(&sight);
                assert_eq!(&quick, if is_routine { &tracked } else { &before });
                assert!(!is_routine || !(news.facets || news.arrived) && news.left.is_empty());
                prolonged += u32::from(is_routine);
            }
        }
        assert!(prolonged > 500, "{prolonged}");
    }
}
