//! Separates a station that turns out to be a router from the hosts whose traffic it was credited
//! with.

use std::net::IpAddr;

use wardmesh_common::net::Transport;

use super::attribute::Sender;
use super::hint::Hint;
use super::observe::Step;
use crate::state::inventory::bindings::Proof;
use crate::state::inventory::devices::{Address, Device};
use crate::state::inventory::identity::Identity;
use crate::state::inventory::plan::is_link_local;
use crate::state::inventory::presence::VISIT_GAP;
use crate::state::storage::pages::Slot;
use crate::state::{Feature, Known, State};

impl State {
    /// The anonymous rows that are merged into a station and whose addresses it has not claimed.
    fn secondaries<'a>(&'a self, station: &'a Device) -> impl Iterator<Item = &'a Device> {
        let parts =
            self.parts_of(station).iter().filter_map(|id| self.device(&station.tenant, *id));
        parts.filter(
            |part| matches!(part.identity, Identity::Address { ip, .. } if !station.has_ip(ip)),
        )
    }

    /// Whether at least two of a station's `secondaries` open TCP connections. That indicates hosts
    /// behind proxy ARP, because a server's alias addresses usually only accept connections.
    pub(super) fn has_hosts_behind_proxy_arp(&self, station: &Device) -> bool {
        self.secondaries(station).filter(|part| part.opens_connections()).nth(1).is_some()
    }

    /// Whether an event shows that a seemingly forwarded address is the station's own.
    pub(super) fn refutes_forwarding(&self, step: &Step<'_, '_>, ip: IpAddr, hint: Hint) -> bool {
        match hint {
            Hint::Own(Proof::Broadcast | Proof::Claim) => true,
            Hint::Own(Proof::Direct) => {
                self.holder(step.realm(), ip, step.at).is_some_and(|(_, row)| row.is_routed())
            }
            _ => false,
        }
    }

    /// Marks a station as a router because it forwarded the event's packet, and records it as seen.
    /// `by_ttl` is set if the evidence of forwarding is the packet's TTL.
    pub(super) fn recognise_router(&mut self, step: &mut Step<'_, '_>, slot: Slot, by_ttl: bool) {
        let Some(row) = self.tables.devices.at(slot) else { return };
        let is_news = (by_ttl && step.party.ip.is_some_and(|ip| row.has_ip(ip)))
            || row.sole_guest().is_some_and(|ip| step.party.ip != Some(ip));
        let slot = match (row.router && !is_news, step.at.since(row.last_seen) < VISIT_GAP / 3) {
            (true, true) => None,
            (true, false) => Some(slot),
            (false, _) => self.separate(step, slot, by_ttl),
        };
        if let Some(slot) = slot {
            self.see_sender(step, Sender::Station(slot, None));
        }
    }

    /// Clears the router flag of a station whose only forwarded address proved to be its own. A
    /// scanner can be mistaken for a router because it sends packets with arbitrary TTLs.
    pub(super) fn retract_router(&mut self, step: &mut Step<'_, '_>, slot: Slot) {
        let Some(row) = self.tables.devices.at_mut(slot) else { return };
        row.router = false;
        row.extension_mut().sole_guest = None;
        step.run.tally.refaceted.push(row.id);
        self.identities.insert(row.identity.hash(step.run.hash_key), Known { slot, router: false });
    }

    /// Removes other hosts' addresses and facts from a station, and marks it as a router. Returns
    /// the router's slot.
    fn separate(&mut self, step: &mut Step<'_, '_>, mut slot: Slot, by_ttl: bool) -> Option<Slot> {
        let (realm, row) = (step.realm(), self.tables.devices.at(slot)?);
        let routable = row.ips.iter().filter(|address| !is_link_local(address.ip));
        let is_claimed_subnet = |ip| {
            row.ips.iter().any(|own| own.on_link && self.plan.are_neighbours(realm, own.ip, ip))
        };
        let proxies_arp = !row.router
            && self.secondaries(row).any(|part| {
                part.opens_connections() && part.ips.iter().any(|one| is_claimed_subnet(one.ip))
            });
        let is_guest = |address: &Address| {
            let is_alias = address.ip.is_ipv4() && is_claimed_subnet(address.ip);
            let proof = self.proof(realm, address.ip, row);
            let is_proven = match proxies_arp {
                true => proof >= Some(Proof::Claim),
                false => address.on_link || is_alias || proof > Some(Proof::Direct),
            };
            (by_ttl && step.party.ip == Some(address.ip)) || !(is_proven || row.router)
        };
        let guests: Vec<_> = routable.copied().filter(is_guest).collect();
        let has_own = row
            .ips
            .iter()
            .any(|own| own.ip.is_ipv4() && !is_link_local(own.ip) && !guests.contains(own));
        let station = row.identity.hash(step.run.hash_key);
        // `has_spoken`: whether the row may hold facts from other hosts' traffic. An address known
        // only from proxy ARP has added none.
        let has_spoken = !row.router && guests.iter().any(|guest| proxies_arp || !guest.on_link);
        let strangers: Vec<_> =
            self.secondaries(row).filter(|_| !row.router).map(|part| part.id).collect();
        let is_sole = !row.router
            && strangers.is_empty()
            && guests.iter().all(|guest| step.party.ip == Some(guest.ip));
        // The router may yet claim one of their addresses.
        let take_off = if self.has(Feature::RedundantHosts) { Self::release } else { Self::unjoin };
        for part in strangers {
            take_off(self, realm.tenant, part, &mut step.run.effects);
        }
        guests.iter().for_each(|guest| self.unbind(realm, guest.ip, station));
        match guests.as_slice() {
            [guest] if has_spoken && (guest.ip.is_ipv4() || !has_own) => {
                slot = self.hand_row_to_host(step, slot, guest.ip)?
            }
            // Several hosts share the row, as apply version 1 allowed. Drop their facts, which each
            // host's later events record in its own row.
            _ if has_spoken && guests.iter().any(|guest| guest.ip.is_ipv4()) => {
                self.tables.devices.at_mut(slot)?.retain_layer(true)
            }
            _ => {}
        }
        let router = self.tables.devices.at_mut(slot)?;
        router.ips.retain(|address| !guests.contains(address));
        router.extension_mut().sole_guest = step.party.ip.filter(|_| is_sole);
        router.router = true;
        router.extension_mut().proxies_arp |= proxies_arp;
        router.stir(step.place.at);
        step.run.tally.refaceted.push(router.id);
        self.identities.insert(station, Known { slot, router: true });
        Some(slot)
    }

    /// Gives a station's row, with its id, labels and findings, to the one host that it describes.
    /// Adds a new row for the router and returns its slot.
    fn hand_row_to_host(
        &mut self,
        step: &mut Step<'_, '_>,
        slot: Slot,
        ip: IpAddr,
    ) -> Option<Slot> {
        let realm = step.realm();
        let anonymous = self.anonymous(realm, ip)?;
        let host = self.tables.devices.at_mut(slot)?;
        let mut router = host.clone();
        host.retain_layer(false);
        host.ips.retain(|address| address.ip == ip);
        host.vlans.clear();
        self.reidentify(slot, anonymous, &mut step.run.effects);
        self.settle_anonymous(realm, slot, &mut step.run.effects);
        let slot = self.admit_device(step, step.place, router.identity.clone())?;
        router.evidence.retain(|known| !known.source.is_given());
        if let Some(story) = &mut router.story {
            story.labels.clear();
            story.extension.profile.category = None;
            (story.extension.own_unit, story.extension.relays_hl7) = (None, false);
        }
        router.retain_layer(true);
        let new = self.tables.devices.at_mut(slot)?;
        (new.evidence, new.story, new.services) = (router.evidence, router.story, router.services);
        (new.ips, new.vlans) = (router.ips, router.vlans);
        new.first_seen = new.first_seen.min(router.first_seen);
        Some(slot)
    }
}

impl Device {
    fn opens_connections(&self) -> bool {
        self.services.iter().any(|one| one.transport == Transport::Tcp && !one.serves)
    }

    /// Of the observed facts and services, keeps only those of the link layer if `link` is set, and
    /// otherwise only those of the higher layers.
    fn retain_layer(&mut self, link: bool) {
        self.services.retain(|service| (service.transport == Transport::Link) == link);
        self.retain_facts(|is_link| is_link == link);
    }
}
