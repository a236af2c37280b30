//! Applies one event: finds its sender's row, records the event there and calls the handlers for
//! its kind.

use std::hash::{BuildHasher, Hasher};
use std::net::IpAddr;

use wardmesh_common::event::{EventKind, Party};
use wardmesh_common::id::DeviceId;
use wardmesh_common::map::HashKey;
use wardmesh_common::sighting::SightingKey;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::{ArchivedEvent, Batched};

use super::attribute::Sender;
use super::run::{BatchContext, usable};
use crate::state::inventory::batch_keys::Word;
use crate::state::inventory::evidence::Origin;
use crate::state::inventory::facts::PeerFacts;
use crate::state::inventory::plan::{Realm, is_global};
use crate::state::inventory::track::{Place, Sight, Spoken};
use crate::state::storage::pages::Slot;
use crate::state::storage::record::Record;
use crate::state::{Entry, Feature, Known, State};

/// Protocols that only medical devices and their servers speak.
const MEDICAL: [&str; 9] =
    ["alaris", "astm", "carescape", "dicom", "hl7", "intellivue", "medibus", "poct1a", "sdc"];

/// An event that is being applied.
pub(super) struct Step<'a, 'r> {
    pub(super) entry: &'a mut Entry,
    pub(super) place: &'a Place<'a>,
    pub(super) run: &'a mut BatchContext<'r>,
    pub(super) event: &'a ArchivedEvent,
    /// The sender's addresses, without those that cannot identify a station, such as multicast.
    pub(super) party: Party,
    pub(super) peer: Party,
    pub(super) protocol: Option<&'a str>,
    /// The observation time, corrected by the sensor's clock offset. If that time is implausible
    /// (`suspect`), this is the cluster's current time instead.
    pub(super) at: Timestamp,
    pub(super) suspect: bool,
    /// Another sensor has reported the event, so that it is not counted.
    pub(super) merged: bool,
}

impl<'a> Step<'a, '_> {
    pub(super) const fn realm(&self) -> Realm<'a> {
        Realm { tenant: self.place.tenant, site: self.place.site }
    }

    /// The event as a sighting at the sensor's site, without IP address or VLAN.
    pub(super) fn sight(&self) -> Sight<'a> {
        Sight {
            at: self.at,
            suspect: self.suspect,
            site: self.place.site,
            sensor: self.place.sensor,
            ip: None,
            on_link: false,
            vlan: None,
            evidence: self.entry.reference(),
            merged: self.merged,
            hearsay: false,
        }
    }

    pub(super) const fn origin(&self) -> Origin {
        Origin {
            keeps_standing: self.run.keeps_standing,
            // Totals tell that an event is a copy, but not of which: its values may be new.
            ..Origin::new(self.place.sensor, self.at, !self.merged || self.run.may_overlap)
        }
    }

    /// The event as a sighting of the station that sent the frame.
    #[inline]
    fn station_sight(&self, ip: Option<IpAddr>) -> Sight<'a> {
        let words = &self.run.words;
        let (on_link, hearsay) = (words.claims_address(self.event), words.is_hearsay(self.event));
        Sight { ip, on_link, hearsay, vlan: self.party.vlan.filter(|_| !hearsay), ..self.sight() }
    }

    pub(super) const fn peer(&self) -> Party {
        self.peer
    }

    pub(super) fn is_medical(&self) -> bool {
        self.protocol.is_some_and(|protocol| MEDICAL.contains(&protocol))
    }
}

#[inline]
pub(super) fn stations_only(party: Party) -> Party {
    Party { mac: party.mac.filter(|mac| mac.is_unicast()), ip: party.ip.filter(usable), ..party }
}

/// The key for detecting duplicates across sensors. For a flow with a peer IP address, the key
/// omits MAC addresses and VLAN, so it is the same on both sides of a router.
pub(super) fn duplicate_key(
    key: HashKey,
    event: &ArchivedEvent,
    bytes: &mut Vec<u8>,
) -> SightingKey {
    let Some(peer) =
        event.peer().filter(|peer| event.kind() == EventKind::Flow && peer.ip.is_some())
    else {
        return event.sighting_key();
    };
    let mut hasher = key.build_hasher();
    bytes.clear();
    let transport = event.service.as_ref().map(|service| service.transport());
    ((event.party().ip, peer.ip), (transport, peer.port)).write(bytes);
    hasher.write(bytes);
    SightingKey(hasher.finish())
}

impl State {
    pub(super) fn observe(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        run: &mut BatchContext<'_>,
        batch: Batched<'_>,
        (event, found): (&ArchivedEvent, Option<Known>),
    ) {
        let (observed, kind) = (event.observed_at(), event.kind());
        if kind == EventKind::Observation
            && super::usage::is_usage(batch, event)
            && self.is_v3_or_later()
        {
            run.tally.cover(observed);
            let report = self.usage_report(place, batch, event);
            run.tally.unattributed += u64::from(report.is_none());
            return self.scratch.flows.push_usage(report);
        }
        let (at, suspect) = place.event_time(observed);
        run.tally.time(observed, at, suspect);
        if kind == EventKind::Health {
            return self.count_health(entry, place, run, event, at);
        }
        run.tally.note_minute(at);
        let merged =
            run.merges(place, || duplicate_key(self.hash_key(), event, &mut self.scratch.row), at);
        run.tally.merged += u64::from(merged);
        let (party, protocol) = (stations_only(event.party()), batch.protocol(event));
        let peer = event.peer().unwrap_or_default();
        let peer = stations_only(Party { mac: peer.mac, ip: peer.ip, vlan: party.vlan });
        let step =
            &mut Step { entry, place, run, event, party, peer, protocol, at, suspect, merged };
        if kind == EventKind::Observation {
            self.learn_addresses(step);
            self.release_relay_address(step);
        }
        if step.run.may_overlap {
            self.scratch.flows.push_distance(batch, event, at);
        }
        let relayed = if kind == EventKind::Observation { self.home_of_client(step) } else { None };
        let found = found.map(|known| known.slot).filter(|_| relayed.is_none());
        let sender = match found.filter(|slot| self.is_plainly_from(step, *slot)) {
            Some(slot) => Some(Sender::Station(slot, step.party.ip)),
            None => step.at_home(relayed.as_ref(), |step| self.find_sender(step, found)),
        };
        let is_outbound = step.peer().ip.is_some_and(|ip| self.is_external(step, ip));
        let spoken = Spoken::of(protocol, event, is_outbound);
        let far = sender.and_then(|sender| self.home_of_sender(step, sender));
        let is_ignored = sender
            .zip(far.as_ref())
            .is_some_and(|(sender, home)| self.is_seen_at_home(sender.slot(), home));
        let home = far.or(relayed);
        let (device, is_news) = match sender.filter(|_| is_ignored) {
            Some(sender) => {
                let device = self.tables.devices.at(sender.slot()).map(|row| row.id);
                step.run.tally.devices.extend(device);
                (device, false)
            }
            None => step.at_home(home.as_ref(), |step| {
                self.record_sender(step, sender, spoken, is_outbound)
            }),
        };
        let is_refined = kind == EventKind::Observation && self.is_v3_or_later();
        if kind == EventKind::Flow && !merged {
            self.scratch.flows.push(batch, event, at, device);
        } else if is_refined && !merged {
            self.scratch.flows.push_behaviour(batch, event, at, (device, is_news));
        }
        match kind {
            EventKind::Signal => self.evaluate_signal(step, device),
            EventKind::Flow if !is_outbound => self.record_responder(step, spoken),
            EventKind::Observation => {
                self.watch_clinical_data(step, device, is_outbound);
                is_refined.then(|| self.record_attachments(step));
                if let Some(device) = device.filter(|_| !is_ignored) {
                    step.at_home(home.as_ref(), |step| self.record_members(step, device));
                }
            }
            EventKind::Flow | EventKind::Sighting | EventKind::Health => {}
        }
    }

    /// Applies an event to its sender. Returns the sender's ID, and whether the event changed how
    /// it is found or classified.
    #[inline]
    fn record_sender(
        &mut self,
        step: &mut Step<'_, '_>,
        sender: Option<Sender>,
        spoken: Option<Spoken<'_>>,
        is_outbound: bool,
    ) -> (Option<DeviceId>, bool) {
        let kind = step.event.kind();
        let is_refined = kind == EventKind::Observation && self.is_v3_or_later();
        let sender = match sender {
            Some(sender) if is_refined && step.protocol == Some("hl7") => {
                self.hand_over_address(step, sender).or(Some(sender))
            }
            _ => sender,
        };
        if is_refined && self.has(Feature::SharedAddresses) {
            if let Some(sender) = sender
                && step.is_medical()
            {
                self.copy_unit(step, sender.slot());
            }
            if step.run.words.has(Word::Advertised) {
                self.record_advertisement(step);
            }
        }
        let changed = step.run.tally.refaceted.len();
        let device = sender.and_then(|sender| self.record_event(step, sender, spoken, is_outbound));
        if kind != EventKind::Flow
            && self.has(Feature::SharedAddresses)
            && let Some(Sender::Station(slot, Some(ip))) = sender
        {
            self.follow_advertisement(step, slot, ip);
        }
        (device, step.run.tally.refaceted.len() > changed)
    }

    /// Records the other interfaces and the units that an observation shows its sender to have.
    fn record_members(&mut self, step: &mut Step<'_, '_>, device: DeviceId) {
        self.join_chassis(step, device);
        self.record_units(step, device);
        if self.is_v3_or_later() {
            self.record_lines(step, device);
            // From apply version 4 on, a leader task tracks modalities instead.
            (step.protocol == Some("dicom") && !self.is_v4_or_later())
                .then(|| self.follow_modality(step, device));
            step.protocol.is_none().then(|| self.join_bond(step, device));
        }
    }

    #[inline]
    pub(super) fn is_external(&self, step: &Step<'_, '_>, ip: IpAddr) -> bool {
        is_global(ip)
            && !self.is_inside(step.place.tenant, step.place.site, ip)
            && !step.run.claimed.contains(&ip)
    }

    /// Records an event in the row of its sender.
    fn record_event(
        &mut self,
        step: &mut Step<'_, '_>,
        sender: Sender,
        spoken: Option<Spoken<'_>>,
        is_outbound: bool,
    ) -> Option<DeviceId> {
        let (event, origin) = (step.event, step.origin());
        let caller =
            step.run.words.accepts(event).then(|| self.locate(step.realm(), step.peer(), step.at));
        let accepted_at = || self.has(Feature::OneNetwork).then_some(step.at);
        let caller = caller
            .flatten()
            .map(|(_, caller)| PeerFacts::of(caller, accepted_at()))
            .unwrap_or_default();
        let slot = sender.slot();
        let mut device = self.tables.devices.at_mut(slot)?;
        let is_overlapped = step.run.may_overlap
            && (step.run.has_other_sensors || device.may_pass_another(step.place.sensor));
        if is_overlapped {
            step.merged =
                !device.count_event_once(&step.run.words, event, (origin.sensor, step.at));
            step.run.tally.merged += u64::from(step.merged);
        }
        let is_routine = match sender {
            Sender::Station(_, ip) => device.prolong(&step.station_sight(ip)),
            Sender::Routed(..) => false,
        };
        if !is_routine {
            self.see_sender(step, sender);
            device = self.tables.devices.at_mut(slot)?;
        }
        let (id, words) = (device.id, &step.run.words);
        let unit = matches!(sender, Sender::Routed(..)).then(|| device.hosted_unit()).flatten();
        step.run.tally.devices.push(id);
        if !is_overlapped {
            device.count_event(words, event, origin);
        }
        let spoken =
            spoken.filter(|spoken| !(spoken.serves && step.run.scanners.contains(step.peer().ip)));
        let has_new_service = spoken.is_some_and(|spoken| device.use_service(spoken, step.at));
        let has_new_facts =
            !event.attributes.is_empty() && device.record(words, event, &caller, origin);
        if has_new_facts || has_new_service {
            device.stir(step.place.at);
            step.run.tally.refaceted.push(id);
        }
        let has_contact = is_outbound || words.first(event, Word::Client).is_some();
        if has_contact && (device.single || !device.profile().is_answered) {
            let who = (id, device.single);
            self.meet_all(
                step.place.tenant,
                (&step.run.words, event),
                is_outbound,
                who,
                &step.sight(),
            );
        }
        // No version check is needed: before apply version 3, the `whereabouts` table is empty.
        if let Some(unit) = unit {
            self.note_turn(step, id, unit);
        }
        Some(id)
    }

    /// Records where and when a sender was seen, and returns its slot. A routed host is recorded at
    /// its home, with the VLAN of its configured network.
    pub(super) fn see_sender(&mut self, step: &mut Step<'_, '_>, sender: Sender) -> Slot {
        let sight = step.sight();
        match sender {
            Sender::Station(slot, ip) => {
                self.see_row(step, slot, &step.station_sight(ip));
                slot
            }
            Sender::Routed(slot, ip) => {
                let network = self.plan.configured(step.realm(), ip);
                let vlan = network.and_then(|network| network.vlan);
                if let Some(site) = &self.home_elsewhere(step, ip) {
                    if !self.is_seen_at_home(slot, site) {
                        self.see_row(step, slot, &Sight { ip: Some(ip), site, vlan, ..sight });
                    }
                    return slot;
                }
                let elsewhere = network
                    .map(|network| &network.site)
                    .filter(|site| *site != sight.site)
                    .cloned();
                let (site, hearsay) =
                    (elsewhere.as_ref().unwrap_or(sight.site), elsewhere.is_some());
                self.see_row(step, slot, &Sight { ip: Some(ip), site, hearsay, vlan, ..sight });
                slot
            }
        }
    }

    pub(super) fn see_row(&mut self, step: &mut Step<'_, '_>, slot: Slot, sight: &Sight<'_>) {
        let Some(device) = self.tables.devices.at_mut(slot) else { return };
        let departures = device.departures();
        let mut news = device.track(sight);
        if step.run.may_overlap && device.sites.len() > 1 {
            news.facets |= device.departures() != departures;
            device.order_sites();
        }
        if news.facets {
            step.run.tally.refaceted.push(device.id);
        }
        if std::mem::take(&mut news.arrived) {
            self.arrive(step.place.tenant, sight.site);
            self.note_traveller(slot);
            if self.is_v4_or_later() {
                self.review_retirement(slot, &mut step.run.effects);
                self.adopt_reports(slot, sight.at, &mut step.run.effects);
            }
        }
        step.run.tally.count(news);
    }
}
