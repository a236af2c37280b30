//! Tracks the IPv4 addresses that a station uses besides its own. Each such *further* address has a
//! separate row. Since apply version 5.
//!
//! Such an address may be an alias, a host behind a bridge, or a service that moves between
//! machines. A leader task decides which, outside `apply`.

use std::net::IpAddr;

use wardmesh_common::id::DeviceId;

use super::attribute::Sender;
use super::hint::Hint;
use super::observe::Step;
use crate::state::detection::routine::is_virtual;
use crate::state::inventory::batch_keys::Word;
use crate::state::inventory::bindings::Proof;
use crate::state::inventory::devices::Device;
use crate::state::inventory::sharing::{ADVERTISED, Sharing, TRANSLATES};
use crate::state::storage::pages::Slot;
use crate::state::{Feature, State};

impl State {
    /// Whether `ip` is a further address whose existing row keeps it when `station` sends from it.
    pub(super) fn is_further(
        &self,
        step: &Step<'_, '_>,
        station: &Device,
        ip: IpAddr,
        hint: Hint,
    ) -> bool {
        if !self.has(Feature::SharedAddresses) || hint == Hint::Forwarded {
            return false;
        }
        let is_claim = matches!(hint, Hint::Own(proof) if proof >= Proof::Claim);
        if station.router && !is_claim {
            return false;
        }
        let Some((_, holder)) = self.holder(step.realm(), ip, step.at) else { return false };
        if holder.further_address() != Some(ip) {
            return false;
        }
        let is_service = holder.sharing() == Some(Sharing::Service);
        let is_claimed = is_claim || holder.ips.iter().any(|own| own.on_link);
        // A router's claim takes back an address that was set apart when it was recognised.
        let is_reclaimed = self.has(Feature::RedundantHosts)
            && station.router
            && self.whole_of(holder.id) == holder.id
            && holder.carriers().count() == 1;
        let is_carrier = !is_reclaimed && holder.carriers().any(|id| id == station.id);
        is_service && is_claim
            || is_carrier && (is_service || is_claimed || !self.has_hosts_behind_proxy_arp(station))
            || self
                .members(&station.tenant, station.id)
                .any(|row| row.advertisement_of(ip).is_some())
    }

    /// Records on the row of a further address (`slot`) that `station` has sent from the address.
    pub(super) fn note_further(&mut self, step: &mut Step<'_, '_>, station: DeviceId, slot: Slot) {
        if !self.has(Feature::SharedAddresses) {
            return;
        }
        let Some(row) = self.tables.devices.at_mut(slot) else { return };
        let Some(ip) = row.anonymous_address() else { return };
        if Hint::of(&step.run.words, step.event) == Hint::Own(Proof::Claim) {
            row.use_address(ip, step.at, true);
        }
        if row.carriers().all(|id| id != station) {
            let id = row.id;
            self.note_carrier(step, id, station);
        }
    }

    /// Records a sign of NAT: a packet from the station's own address whose TTL shows one hop.
    pub(super) fn note_translation(&mut self, step: &mut Step<'_, '_>, station: Slot) {
        if self.has(Feature::SharedAddresses)
            && step.run.words.first(step.event, Word::Hops) == Some("1")
            && let Some(row) = self.tables.devices.at_mut(station)
            && row.record_value(TRANSLATES, "yes", step.origin())
        {
            step.run.tally.refaceted.push(row.id);
        }
    }

    /// Moves each virtual address that a host advertises out of the host's row, into a separate row
    /// that is merged with the host. The advertisement's source address stays in the host's row.
    pub(super) fn record_advertisement(&mut self, step: &mut Step<'_, '_>) {
        let addresses: Vec<IpAddr> = step.attribute(ADVERTISED).collect();
        let own = step.party.ip;
        for ip in addresses.into_iter().filter(|ip| Some(*ip) != own) {
            self.move_to_member(step, ip);
        }
    }

    /// Moves `ip` to a device row of its own if the host advertises it as a virtual address, as in
    /// VRRP, and also has an unadvertised IPv4 address. keepalived advertises an address before
    /// using it.
    pub(super) fn follow_advertisement(&mut self, step: &mut Step<'_, '_>, slot: Slot, ip: IpAddr) {
        let Some(station) = self.tables.devices.at(slot) else { return };
        let is_advertised = |ip: IpAddr| station.advertisement_of(ip).is_some();
        let mut others = station.ips.iter().filter(|own| own.ip != ip && own.ip.is_ipv4());
        if others.any(|own| !is_advertised(own.ip)) && is_advertised(ip) {
            self.move_to_member(step, ip);
        }
    }

    fn move_to_member(&mut self, step: &mut Step<'_, '_>, ip: IpAddr) -> Option<()> {
        let realm = step.realm();
        let mac = step.party.mac.filter(|mac| !is_virtual(*mac))?;
        let (slot, station) = self.station(realm, mac, step.party.vlan)?;
        let address = *station.address(ip).filter(|_| !station.router && ip.is_ipv4())?;
        let id = station.id;
        let holders = self.holders_of(realm.tenant, realm.site, ip);
        let stations = holders.iter().map(|(row, _)| row).filter(|row| row.mac().is_some());
        let marks: Vec<_> = stations.map(|row| row.identity.hash(step.run.hash_key)).collect();
        // An advertisement must not take an address away from another station.
        self.holder(realm, ip, step.at).filter(|(_, row)| row.id == id || row.mac().is_none())?;
        marks.into_iter().for_each(|mark| self.unbind(realm, ip, mark));
        let (Sender::Routed(part, _) | Sender::Station(part, _)) = self.routed(step, ip)?;
        self.see_sender(step, Sender::Routed(part, ip));
        self.tables.devices.at_mut(slot)?.ips.retain(|own| own.ip != ip);
        step.run.tally.refaceted.push(id);

        let member = self.tables.devices.at_mut(part)?;
        member.use_address(ip, address.first_seen, address.on_link);
        member.first_seen = member.first_seen.min(address.first_seen);
        let is_new = member.further_address().is_none();
        let member = member.id;
        if is_new && self.whole_of(member) == member {
            self.join(realm.tenant, id, member, &mut step.run.effects);
        }
        self.note_carrier(step, member, id);
        Some(())
    }
}
