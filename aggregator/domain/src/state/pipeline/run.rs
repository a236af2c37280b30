//! The working data of one batch while its events are applied.
//!
//! This is the hot path: names are resolved once per batch, key buffers are reused, and known
//! values cause no allocation.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use wardmesh_common::event::Party;
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_common::sighting::SightingKey;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::{ArchivedEvent, Batched};

use super::merge::Window;
use crate::state::detection::settings::Authorised;
use crate::state::effects::Effects;
use crate::state::inventory::batch_keys::Words;
use crate::state::inventory::identity::{Identities, Mark};
use crate::state::inventory::track::{News, Place};
use crate::state::sensing::periods::minute_of;
use crate::state::sensing::sensors::Sensor;

/// The counters, time spans and device lists accumulated over one batch.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) merged: u64,
    pub(super) unattributed: u64,
    pub(super) time_suspects: u64,
    /// The number of devices that are new to the site. Apply version 1 only: later versions update
    /// the site's count at once.
    pub(super) arrivals: u64,
    /// One entry for each site that has lost a device: the device was known there only indirectly
    /// and was then seen elsewhere, or it exceeded its limit of sites.
    pub(super) left: Vec<SiteId>,
    /// The number of new devices that HL7 gateways reported in this batch. Apply version 1 only.
    pub(super) equipment: usize,
    /// Earliest and latest event time, as corrected by `Place::event_time`.
    pub(super) span: Option<(Timestamp, Timestamp)>,
    /// Earliest and latest observation time by the sensor's clock.
    pub(super) observed: Option<(Timestamp, Timestamp)>,
    /// The minutes of its events about devices.
    pub(super) minutes: Vec<Timestamp>,
    /// The minutes of its health events that count traffic between other hosts.
    pub(super) sighted: Vec<Timestamp>,
    /// The minutes of those that count events which the spool lost.
    pub(super) losses: Vec<(Timestamp, Timestamp)>,
    pub(super) devices: Vec<DeviceId>,
    /// Devices to reindex and reclassify. May contain duplicates.
    pub(super) refaceted: Vec<DeviceId>,
}

impl Tally {
    pub(super) fn count(&mut self, news: News) {
        self.arrivals += u64::from(news.arrived);
        self.left.extend(news.left);
    }

    pub(super) fn time(&mut self, observed: Timestamp, at: Timestamp, suspect: bool) {
        self.time_suspects += u64::from(suspect);
        self.span = wider(self.span, at);
        self.cover(observed);
    }

    #[inline]
    pub(super) fn note_minute(&mut self, at: Timestamp) {
        let minute = minute_of(at);
        if self.minutes.last() != Some(&minute) {
            self.minutes.push(minute);
        }
    }

    /// Extends the batch's span of observation times, by which the archive finds its events.
    pub(super) fn cover(&mut self, observed: Timestamp) {
        self.observed = wider(self.observed, observed);
    }
}

fn wider(span: Option<(Timestamp, Timestamp)>, at: Timestamp) -> Option<(Timestamp, Timestamp)> {
    Some(span.map_or((at, at), |(first, last)| (first.min(at), last.max(at))))
}

/// The context shared by all events of the batch that is being applied.
#[derive(Debug)]
pub(super) struct BatchContext<'a> {
    pub(super) words: Words<'a>,
    interfaces: Vec<u16>,
    pub(super) identities: Identities,
    pub(super) hash_key: HashKey,
    /// The site's recent events, for detecting one that two sensors report. `None` unless the site
    /// has several sensors, and from apply version 7 on.
    pub(super) window: Option<Arc<Window>>,
    /// The tenant has several sensors or sites. Since apply version 7.
    pub(super) may_overlap: bool,
    /// The site has several sensors.
    pub(super) has_other_sensors: bool,
    pub(super) tally: Tally,
    /// `Core::devices_forgotten` at the latest prefetch. Apply version 1 ignores the prefetched
    /// slots once a later eviction has changed that count.
    pub(super) forgotten: u64,
    /// Public addresses claimed by ARP or NDP, collected first so that the batch's earlier events
    /// also treat them as internal.
    pub(super) claimed: BTreeSet<IpAddr>,
    /// The site's authorised scanners. A reply to one is not recorded as a device's service.
    pub(super) scanners: Authorised,
    /// Caches the latest responder's MAC address and identity hash, as most flows go to a gateway.
    pub(super) responder: Option<(MacAddress, Mark)>,
    /// See `Origin::keeps_standing`.
    pub(super) keeps_standing: bool,
    /// The effects of merging, splitting and rebinding rows. Only their `refaceted` list is used
    /// after the batch.
    pub(super) effects: Effects,
}

impl<'a> BatchContext<'a> {
    pub(super) fn new(
        place: &Place<'_>,
        batch: Batched<'a>,
        window: Option<Arc<Window>>,
        hash_key: HashKey,
    ) -> Self {
        Self {
            words: Words::of(batch),
            interfaces: Vec::new(),
            identities: Identities::new(hash_key, place.tenant, place.site, place.sensor),
            hash_key,
            window,
            may_overlap: false,
            has_other_sensors: false,
            tally: Tally::default(),
            forgotten: 0,
            claimed: BTreeSet::new(),
            scanners: Authorised::default(),
            responder: None,
            keeps_standing: false,
            effects: Effects::default(),
        }
    }

    pub(super) fn learn_interfaces(&mut self, sensor: &mut Sensor, batch: Batched<'_>) {
        let names = batch.interfaces.iter();
        self.interfaces = names.map(|name| sensor.interface(name.as_str())).collect();
    }

    /// The index of an event's interface in `Sensor::interfaces`, or `u16::MAX` if it is not
    /// listed.
    pub(super) fn interface(&self, event: &ArchivedEvent) -> u16 {
        let at = usize::from(event.interface.to_native());
        self.interfaces.get(at).copied().unwrap_or(u16::MAX)
    }

    /// The hash of a party's identity, which also becomes `self.identities.current()`. `None` if
    /// the party has no usable address.
    pub(super) fn identity(&mut self, party: &Party, interface: u16) -> Option<Mark> {
        let ip = party.ip.filter(usable);
        let mac = party.mac.filter(|mac| mac.is_unicast());
        self.identities.choose(mac, ip, party.vlan, interface)
    }

    pub(super) fn merges(
        &mut self,
        place: &Place<'_>,
        key: impl FnOnce() -> SightingKey,
        at: Timestamp,
    ) -> bool {
        let Some(window) = &mut self.window else { return false };
        let window = Arc::make_mut(window);
        window.merges(self.hash_key, key(), at, place.sensor)
    }
}

/// Whether an IP address can identify a single station.
pub(super) fn usable(ip: &IpAddr) -> bool {
    let broadcast = matches!(ip, IpAddr::V4(ip) if ip.is_broadcast());
    !(ip.is_unspecified() || ip.is_multicast() || ip.is_loopback() || broadcast)
}
