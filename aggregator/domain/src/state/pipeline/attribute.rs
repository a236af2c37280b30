//! Attributes an event to its sender: the station with the source MAC address, or a host behind it.
//!
//! A station's row takes at most one IPv4 address at a time without proof, such as an ARP request
//! or a DHCP lease. Each further address gets its own row. This keeps the facts of two hosts apart,
//! so that `routers` can separate the hosts if the station later turns out to be a router.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::EventKind;
use wardmesh_common::net::MacAddress;

use super::hint::Hint;
use super::observe::Step;
use crate::state::inventory::bindings::Proof;
use crate::state::inventory::devices::{Address, Device};
use crate::state::inventory::identity::Identity;
use crate::state::inventory::plan::is_link_local;
use crate::state::inventory::track::Place;
use crate::state::storage::pages::Slot;
use crate::state::{Feature, State};

/// Two addresses that a station uses within this time count as concurrent. Sensors repeat sightings
/// every ten minutes.
pub(super) const CONCURRENT: Duration = Duration::from_mins(30);

/// After a DHCP lease ends, its holder keeps the address until the address has been unused for this
/// long, because the sensor may not see renewals.
const LEASE_GRACE: Duration = Duration::from_hours(1);

/// The row of an event's sender.
#[derive(Clone, Copy, Debug)]
pub(super) enum Sender {
    /// The station that sent the frame, with the source IP address if it belongs to that station.
    Station(Slot, Option<IpAddr>),
    /// The holder of the source IP address, looked up by that address instead of the MAC address.
    Routed(Slot, IpAddr),
}

impl Sender {
    pub(super) const fn slot(self) -> Slot {
        let (Self::Station(slot, _) | Self::Routed(slot, _)) = self;
        slot
    }
}

/// The relation of an internal IP address to the station that sent a frame from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Relation {
    Own(Proof),
    /// The address is the station's own. The station is a router, and its previously recorded
    /// address belongs to a host behind it.
    OwnAsRouter(Proof),
    /// The event belongs to the station, but there is no proof that the address does.
    Unproven,
    /// Probably a second address of the station.
    Secondary,
    /// A further address of the station that already has its own row.
    Further,
    /// The address belongs to a host behind the station, which is therefore a router.
    Behind,
    /// The event belongs to the address's holder, and does not show whether the station is a
    /// router.
    Holder,
}

/// The MAC address from which an IPv6 address was formed (RFC 4291, appendix A). Returns `None`
/// unless that MAC address is unicast and globally unique.
fn embedded_mac(ip: IpAddr) -> Option<MacAddress> {
    let IpAddr::V6(ip) = ip else { return None };
    let [.., a, b, c, 0xff, 0xfe, d, e, f] = ip.octets() else { return None };
    Some(MacAddress([a ^ 2, b, c, d, e, f])).filter(|mac| mac.is_unicast() && !mac.is_reused())
}

impl State {
    /// Fast path: whether an event has the row's own MAC and IP address and no evidence about their
    /// binding. If so, [`Self::find_sender`] would return that row.
    #[inline]
    pub(super) fn is_plainly_from(&self, step: &Step<'_, '_>, slot: Slot) -> bool {
        let (Some(row), Some(mac), Some(ip)) =
            (self.tables.devices.at(slot), &step.party.mac, &step.party.ip)
        else {
            return false;
        };
        matches!(&row.identity, Identity::Mac { mac: own, .. } if own == mac)
            && row.ips.iter().any(|own| own.ip == *ip)
            && Hint::is_absent(step.event)
    }

    /// Finds or adds the sender of an event. `found` is the prefetched row of its MAC address.
    /// Returns `None` if the event has no usable address, the sender is external, or the inventory
    /// has no room for a new row.
    pub(super) fn find_sender(
        &mut self,
        step: &mut Step<'_, '_>,
        found: Option<Slot>,
    ) -> Option<Sender> {
        let (realm, ip) = (step.realm(), step.party.ip);
        let Some(mac) = step.party.mac else {
            step.run.tally.unattributed += u64::from(ip.is_none());
            return self.routed(step, ip.filter(|ip| !self.is_external(step, *ip))?);
        };
        // The prefetched row may since have been evicted or given another identity.
        let found = found.and_then(|slot| Some((slot, self.tables.devices.at(slot)?)));
        let station = found
            .filter(|(_, row)| row.mac() == Some(mac))
            .or_else(|| self.station(realm, mac, step.party.vlan));
        let (slot, row) = station.unzip();
        let Some(ip) = ip.filter(|ip| !is_link_local(*ip)) else {
            return Some(Sender::Station(slot.or_else(|| self.add_station(step, mac))?, ip));
        };
        let hint = match self.relays_to_client(step, ip) {
            true => Hint::Own(Proof::Claim),
            false => Hint::of(&step.run.words, step.event),
        };
        if matches!(hint, Hint::Bare | Hint::Own(Proof::Seen))
            && row.is_some_and(|row| row.has_ip(ip))
        {
            return Some(Sender::Station(slot?, Some(ip)));
        }
        let is_arp = matches!(hint, Hint::Own(proof) if proof >= Proof::Reply);
        if !is_arp && self.is_external(step, ip) {
            return self.carrier_of_external(step, (mac, slot), ip, hint);
        }
        if row.and_then(Device::sole_guest) == Some(ip) && self.refutes_forwarding(step, ip, hint) {
            self.retract_router(step, slot?);
            return self.find_sender(step, slot);
        }
        let relation = self.relation(step, row, ip, hint);
        if let Relation::Own(proof) | Relation::OwnAsRouter(proof) = relation {
            let identity = row.map_or_else(
                || Identity::station(realm.tenant, realm.site, mac),
                |row| row.identity.clone(),
            );
            if relation != Relation::Own(proof) {
                self.recognise_router(step, slot?, false);
            }
            if let (Hint::Forwarded, Some(slot)) = (hint, slot) {
                self.note_translation(step, slot);
            }
            // Bind before adding a row, because an existing anonymous row for this IP address may
            // become the station's row.
            self.bind(realm, ip, &identity, (proof, step.at, None), &mut step.run.effects);
            let slot = self.row_of(identity.hash(step.run.hash_key)).map(|(slot, _)| slot);
            return Some(Sender::Station(slot.or_else(|| self.add_station(step, mac))?, Some(ip)));
        }
        let slot = slot.or_else(|| self.add_station(step, mac));
        match (relation, slot) {
            (Relation::Unproven, _) => return Some(Sender::Station(slot?, None)),
            (Relation::Behind, Some(slot)) => {
                self.recognise_router(step, slot, hint == Hint::Forwarded)
            }
            _ => {}
        }
        let sender = self.routed(step, ip)?;
        if let (Relation::Secondary | Relation::Further, Sender::Routed(further, _)) =
            (relation, sender)
        {
            let station = self.tables.devices.at(slot?)?.id;
            let part = self.tables.devices.at(further)?;
            let id = part.id;
            if part.mac().is_none() && self.whole_of(id) == id && part.further_address().is_none() {
                self.join(realm.tenant, station, id, &mut step.run.effects);
            }
            if relation == Relation::Further || self.whole_of(id) == self.whole_of(station) {
                self.note_further(step, station, further);
            }
        }
        Some(sender)
    }

    fn relation(
        &self,
        step: &Step<'_, '_>,
        station: Option<&Device>,
        ip: IpAddr,
        hint: Hint,
    ) -> Relation {
        let realm = step.realm();
        if station.is_some_and(|row| !row.has_ip(ip) && self.is_further(step, row, ip, hint)) {
            // Attribute an address conflict to the station, not to the address's row.
            let is_conflict =
                step.event.kind() == EventKind::Signal && step.run.words.claims_address(step.event);
            return if is_conflict { Relation::Unproven } else { Relation::Further };
        }
        let held = station.and_then(|row| self.proof(realm, ip, row));
        let proof = match hint {
            // Some IP stacks use an unusual initial TTL, so a claim or lease outweighs the TTL.
            Hint::Forwarded if held >= Some(Proof::Claim) => return Relation::Own(Proof::Seen),
            Hint::Forwarded => return Relation::Behind,
            Hint::Bare => Proof::Seen,
            Hint::Own(proof) => proof,
        };
        if held.is_some() || station.is_some_and(|row| row.has_ip(ip)) {
            return Relation::Own(proof);
        }
        // Unicast ARP for a second address on the same subnet may be poisoning: a host that really
        // takes over an address announces it by broadcast.
        let is_beside = |own: &Address| {
            own.on_link
                && step.at.since(own.last_seen) <= CONCURRENT
                && self.plan.are_neighbours(realm, own.ip, ip)
        };
        if step.protocol == Some("arp")
            && step.peer().mac.is_some()
            && station.is_some_and(|row| row.ips.iter().any(is_beside))
        {
            return Relation::Unproven;
        }
        if step.may_be_relay_flow() && self.holder(realm, ip, step.at).is_none() {
            return Relation::Unproven;
        }
        let vlans =
            self.plan.configured(realm, ip).and_then(|network| network.vlan).zip(step.party.vlan);
        if proof == Proof::Seen && vlans.is_some_and(|(configured, seen)| configured != seen) {
            return if hint == Hint::Bare { Relation::Unproven } else { Relation::Behind };
        }
        match station {
            // The address is firmly bound to another MAC address. An ARP frame yields a sighting
            // and then an observation, so leave the rebinding to the observation.
            None if hint == Hint::Bare
                && self.tenure(realm, ip, step.at).is_some_and(|tenure| {
                    tenure.proof > Proof::Seen && tenure.mac != step.party.mac
                }) =>
            {
                Relation::Unproven
            }
            None => Relation::Own(proof),
            Some(router) if router.router => self.relation_to_router(step, router, ip, hint),
            // A host normally has many IPv6 addresses, so a new one does not suggest a router.
            Some(_) if ip.is_ipv6() => Relation::Own(proof),
            Some(host) => self.relation_to_host(step, host, ip, (hint, proof)),
        }
    }

    fn relation_to_router(
        &self,
        step: &Step<'_, '_>,
        router: &Device,
        ip: IpAddr,
        hint: Hint,
    ) -> Relation {
        let holder = || self.holder(step.realm(), ip, step.at).map(|(_, holder)| holder);
        let is_free =
            || holder().is_none_or(|holder| holder.mac().is_none() && !holder.is_routed());
        let proxies_arp = router.extension().is_some_and(|extension| extension.proxies_arp);
        let has_address = || router.ips.iter().any(|own| own.ip.is_ipv4() == ip.is_ipv4());
        match hint {
            Hint::Own(proof) if proof >= Proof::Claim => Relation::Own(proof),
            // Treat the reply as proxy ARP, unless the router is not known to proxy, has no address
            // of this IP version yet, and `ip` is internal and not used by another host.
            Hint::Own(Proof::Reply)
                if proxies_arp || has_address() || !is_free() || self.is_external(step, ip) =>
            {
                Relation::Unproven
            }
            Hint::Own(Proof::Reply) => Relation::Own(Proof::Reply),
            Hint::Own(Proof::Broadcast) if is_free() => Relation::Own(Proof::Broadcast),
            Hint::Bare if holder().is_none() => Relation::Unproven,
            Hint::Own(_) | Hint::Bare | Hint::Forwarded => Relation::Behind,
        }
    }

    /// The relation of a new IPv4 address to a station that is not known to be a router.
    fn relation_to_host(
        &self,
        step: &Step<'_, '_>,
        host: &Device,
        ip: IpAddr,
        (hint, proof): (Hint, Proof),
    ) -> Relation {
        let realm = step.realm();
        // For each other IPv4 address that the host uses at this site: its proof, and whether it
        // shares a subnet with `ip`.
        let others = host
            .ips
            .iter()
            .filter(|other| other.ip.is_ipv4() && !is_link_local(other.ip))
            .filter_map(|other| {
                let is_only_here = host.sites.iter().all(|presence| presence.site == *realm.site);
                let unbound = if other.on_link { Proof::Reply } else { Proof::Seen };
                let held = self.proof(realm, other.ip, host).or(is_only_here.then_some(unbound))?;
                let is_neighbour = self.plan.are_neighbours(realm, other.ip, ip);
                let is_given_up =
                    step.at.since(other.last_seen).max(other.first_seen.since(step.at))
                        > CONCURRENT
                        && (is_neighbour || proof > Proof::Direct);
                (!is_given_up).then_some((held, is_neighbour))
            });
        let others: Vec<_> = others.collect();
        if others.is_empty() {
            return Relation::Own(proof);
        }
        let is_on_link =
            step.run.words.claims_address(step.event) || self.relays_to_client(step, ip);
        if is_on_link
            && others.iter().all(|(held, is_neighbour)| *held <= Proof::Direct && !is_neighbour)
        {
            return Relation::OwnAsRouter(proof);
        }
        let holder = self.holder(realm, ip, step.at).map(|(_, holder)| holder);
        let is_joined =
            holder.is_some_and(|holder| self.whole_of(holder.id) == self.whole_of(host.id));
        let is_on_subnet =
            others.iter().any(|(held, is_neighbour)| *held >= Proof::Reply && *is_neighbour);
        // A router does not forward between hosts of one link, so this is a second interface.
        let is_beside_own = proof == Proof::Direct
            && self.has(Feature::RedundantHosts)
            && others.iter().any(|(_, is_neighbour)| *is_neighbour)
            && self.has_other_gateway(step, ip);
        // A station is an end host, not a router, if it leases its address, or has claimed the
        // address and is a client of an external service.
        let is_end_host = others.iter().any(|(held, _)| {
            *held == Proof::Lease
                || (*held == Proof::Claim
                    && host.services.iter().any(|one| one.outside && !one.serves))
        });
        let is_second_claim = self.has(Feature::SharedAddresses)
            && step.protocol == Some("arp")
            && step.event.kind() == EventKind::Observation
            && is_on_subnet
            && holder.is_none();
        match proof {
            Proof::Claim if is_second_claim => Relation::Secondary,
            Proof::Claim | Proof::Lease | Proof::Import => Relation::Own(proof),
            Proof::Reply => Relation::Unproven,
            _ if is_joined && self.has_hosts_behind_proxy_arp(host) => Relation::Behind,
            _ if is_joined || step.event.kind() == EventKind::Signal => Relation::Holder,
            _ if hint == Hint::Bare => Relation::Unproven,
            Proof::Broadcast => Relation::Secondary,
            Proof::Direct | Proof::Seen if is_on_subnet || is_end_host || is_beside_own => {
                Relation::Secondary
            }
            Proof::Direct | Proof::Seen => Relation::Behind,
        }
    }

    /// Whether another station has claimed one of the usual gateway addresses of an address's subnet.
    fn has_other_gateway(&self, step: &Step<'_, '_>, ip: IpAddr) -> bool {
        let IpAddr::V4(ip) = ip else { return false };
        let [a, b, c, _] = ip.octets();
        let tenures =
            [1, 254].map(|host| self.tenure(step.realm(), [a, b, c, host].into(), step.at));
        tenures
            .into_iter()
            .flatten()
            .any(|one| one.proof >= Proof::Reply && one.mac != step.party.mac)
    }

    /// Handles a packet with an external source address: adds the station that sent the frame, and
    /// marks it as a router if it evidently forwarded the packet. Returns the station as the sender
    /// only if the event is attributed to it.
    fn carrier_of_external(
        &mut self,
        step: &mut Step<'_, '_>,
        (mac, slot): (MacAddress, Option<Slot>),
        ip: IpAddr,
        hint: Hint,
    ) -> Option<Sender> {
        let slot = slot.or_else(|| self.add_station(step, mac))?;
        let row = self.tables.devices.at(slot)?;
        let kind = step.event.kind();
        // Attribute these events to the station: a signal can arrive before the ARP frame that
        // shows a public address to be local, a sighting without a TTL shows no forwarding, and
        // routers do not forward broadcasts.
        let is_own =
            kind == EventKind::Signal || hint == Hint::Bare || hint == Hint::Own(Proof::Broadcast);
        let has_address = ip.is_ipv4()
            && row.ips.iter().any(|own| own.ip.is_ipv4() && own.ip != ip && !is_link_local(own.ip));
        if row.router || hint == Hint::Forwarded || (has_address && !is_own) {
            self.recognise_router(step, slot, hint == Hint::Forwarded);
            return None;
        }
        if row.sites.is_empty() && !is_own {
            self.see_sender(step, Sender::Station(slot, None));
            return None;
        }
        (is_own || kind == EventKind::Sighting).then_some(Sender::Station(slot, None))
    }

    pub(super) fn add_station(&mut self, step: &mut Step<'_, '_>, mac: MacAddress) -> Option<Slot> {
        self.admit_device(
            step,
            step.place,
            Identity::station(step.place.tenant, step.place.site, mac),
        )
    }

    /// Finds the row that held `ip` at the time of the event. If there is none, binds `ip` to an
    /// existing or new row. Returns `None` if no row can be added.
    pub(super) fn routed(&mut self, step: &mut Step<'_, '_>, ip: IpAddr) -> Option<Sender> {
        if let Some(slot) = self.holder_seen_at_home(step, ip) {
            return Some(Sender::Routed(slot, ip));
        }
        let (realm, at) = (step.realm(), step.at);
        let tenure = self.tenure(realm, ip, at);
        let holder = tenure.and_then(|tenure| self.row_of(tenure.holder));
        let is_in_use = holder
            .and_then(|(_, row)| row.address(ip))
            .is_some_and(|address| at.since(address.last_seen) <= LEASE_GRACE);
        let tenure =
            tenure.filter(|tenure| is_in_use || tenure.until.is_none_or(|until| at <= until));
        let continued = holder.filter(|_| tenure.is_none() && self.is_v4_or_later());
        let continued =
            continued.and_then(|(_, lessee)| self.row_after_lease(realm, ip, at, lessee));
        let slot = match (tenure.and(holder), continued) {
            (Some((slot, _)), _) => slot,
            (None, Some((slot, identity))) => {
                self.bind(realm, ip, &identity, (Proof::Seen, at, None), &mut step.run.effects);
                slot
            }
            (None, None) => {
                let site = &self.plan.owner(realm, ip).clone();
                let embedded = || embedded_mac(ip).filter(|_| self.is_v3_or_later());
                let identity = match tenure.and_then(|tenure| tenure.mac).or_else(embedded) {
                    Some(mac) => Identity::station(realm.tenant, site, mac),
                    None => self.anonymous(realm, ip)?,
                };
                let known = self.row_of(identity.hash(step.run.hash_key)).map(|(slot, _)| slot);
                let slot = known.or_else(|| {
                    self.admit_device(step, &Place { site, ..*step.place }, identity.clone())
                })?;
                self.bind(realm, ip, &identity, (Proof::Seen, at, None), &mut step.run.effects);
                slot
            }
        };
        // A station that is found by its address may be at another site, with or without a TTL.
        let is_station = || {
            self.tables.devices.at(slot).is_some_and(|row| row.mac().is_some() && !row.is_routed())
        };
        if step.event.kind() == EventKind::Sighting
            && Hint::of(&step.run.words, step.event) == Hint::Forwarded
            || step.run.may_overlap && is_station()
        {
            self.tables.devices.at_mut(slot)?.extension_mut().routed = true;
        }
        Some(Sender::Routed(slot, ip))
    }
}
