//! Tracks an HL7 unit that sends its own reports across address changes, and hands its old address
//! to the next unit that uses it. Since apply version 3.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;

use super::attribute::Sender;
use super::equipment::CONCURRENT;
use super::observe::Step;
use crate::state::inventory::bindings::Proof;
use crate::state::inventory::devices::Device;
use crate::state::inventory::identity::Identity;
use crate::state::inventory::track::Place;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
use crate::state::{Feature, State};

/// The minimum time needed to swap one unit for another at the same address.
pub(super) const HANDOVER: Duration = Duration::from_mins(2);

/// A unit connects before its first report, so when it takes over an address, the new binding is
/// backdated by up to this long.
const LEAD: Duration = Duration::from_secs(30);

/// Two hosts of one unit count as active at the same time once the unit's traffic has switched
/// between them this many times, each within `TURN` of the previous switch.
const TURNS_MAX: u8 = 3;
const TURN: Duration = Duration::from_mins(15);

/// Tracks which host currently carries a self-reporting unit.
#[derive(Clone, Debug)]
pub(in crate::state) struct Whereabouts {
    tenant: TenantId,
    unit: DeviceId,
    /// The row that sent the unit's latest report.
    reporter: DeviceId,
    /// The unit's host that sent a packet most recently. `since` is when it became the active host.
    active: DeviceId,
    since: Timestamp,
    turns: u8,
}

record!(Whereabouts { tenant, unit, reporter, active, since, turns });

impl Entity for Whereabouts {
    type Key = (TenantId, DeviceId);
    const KIND: u8 = 145;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.unit)
    }
}

impl Device {
    /// The unit that this device's HL7 messages describe as their sender, unless the device is a
    /// relay.
    pub fn hosted_unit(&self) -> Option<DeviceId> {
        self.extension().filter(|extension| !extension.relays_hl7)?.own_unit
    }

    pub(super) const fn anonymous_address(&self) -> Option<IpAddr> {
        match self.identity {
            Identity::Address { ip, .. } => Some(ip),
            _ => None,
        }
    }
}

/// Whether one interface is unlikely to hold both addresses at once: they are different IPv4
/// addresses, or IPv6 addresses in different /64 networks of the same /16.
fn are_exclusive(one: IpAddr, other: IpAddr) -> bool {
    match (one, other) {
        (IpAddr::V4(one), IpAddr::V4(other)) => one != other,
        (IpAddr::V6(one), IpAddr::V6(other)) => {
            one.segments()[0] == other.segments()[0] && one.segments()[..4] != other.segments()[..4]
        }
        _ => false,
    }
}

impl State {
    /// Handles an HL7 report which shows that another unit has replaced the sender's unit. Moves a
    /// routed sender's address to a new row and returns that row, unless the address has a current
    /// lease or several hosts share it. `None` means that the event stays with `sender`.
    pub(super) fn hand_over_address(
        &mut self,
        step: &mut Step<'_, '_>,
        sender: Sender,
    ) -> Option<Sender> {
        let (Sender::Station(slot, _) | Sender::Routed(slot, _)) = sender;
        let realm = step.realm();
        let row = self.tables.devices.at(slot)?;
        let former = self.device(realm.tenant, row.hosted_unit()?)?;
        let identity = self.unit_identity(step, self.reported_self(step)?);
        if identity == former.identity || !self.is_successor(step, row, former, &identity) {
            return None;
        }
        if self.has(Feature::SharedAddresses) && row.has_hosts_behind(step.at) {
            let relay = row.id;
            let unit = former.id;
            self.mark_hl7_relay(step, relay);
            self.assign_unit(step, relay, unit);
            return None;
        }
        let (id, unit, from) =
            (row.id, former.id, step.at.minus(LEAD.min(step.at.since(former.last_seen) / 2)));
        if let Some(known) = self.tables.whereabouts.get_mut(&(realm.tenant.clone(), unit)) {
            (known.active, known.turns) = (known.reporter, 0);
        }
        let has_lease =
            |ip| self.tenure(realm, ip, step.at).is_some_and(|tenure| tenure.until > Some(step.at));
        let ip = match sender {
            Sender::Routed(_, ip) if !has_lease(ip) => ip,
            // The sender is a station or holds a current lease, so its network interface is
            // unchanged, as with a dock or a radio module. Keep its row, and detach the former
            // unit.
            _ => {
                self.release(
                    realm.tenant,
                    if self.whole_of(id) == id { unit } else { id },
                    &mut step.run.effects,
                );
                self.tables.devices.at_mut(slot)?.forget_unit();
                return None;
            }
        };
        let (identity, site) = (self.anonymous(realm, ip)?, &self.plan.owner(realm, ip).clone());
        let new = self.admit_device(step, &Place { site, ..*step.place }, identity.clone())?;
        self.bind(realm, ip, &identity, (Proof::Seen, from, None), &mut step.run.effects);
        let old = self.tables.devices.at_mut(slot)?;
        old.ips.retain(|address| address.ip != ip);
        let is_routed = old.is_routed();
        self.tables.devices.at_mut(new)?.extension_mut().routed = is_routed;
        step.run.tally.refaceted.push(id);
        Some(Sender::Routed(new, ip))
    }

    /// Whether `new` has replaced `former` at the host `row`: `former` has gone silent or now
    /// reports from another host. False if `new` also reported from this host within `CONCURRENT`,
    /// because the host then reports for both units.
    fn is_successor(
        &self,
        step: &Step<'_, '_>,
        row: &Device,
        former: &Device,
        new: &Identity,
    ) -> bool {
        let reporter = |unit: &Device| {
            self.device(&row.tenant, self.tables.whereabouts.get(&unit.key())?.reporter)
        };
        let is_here = |host: &Device| {
            host.id == row.id || host.anonymous_address().is_some_and(|ip| row.has_ip(ip))
        };
        let is_back = self.row_of(new.hash(step.run.hash_key)).is_some_and(|(_, unit)| {
            step.at.since(unit.last_seen) <= CONCURRENT && reporter(unit).is_some_and(is_here)
        });
        let is_silent = step.at.since(former.last_seen)
            > if row.receives_hl7() { CONCURRENT } else { HANDOVER };
        !is_back && (is_silent || reporter(former).is_some_and(|host| !is_here(host)))
    }

    /// Records the host from which a unit sent its own report. If that host has changed, merges the
    /// new host with the unit.
    pub(super) fn follow_unit(
        &mut self,
        step: &mut Step<'_, '_>,
        sender: DeviceId,
        unit: DeviceId,
    ) {
        let tenant = step.place.tenant;
        if self.device(tenant, sender).and_then(Device::hosted_unit) != Some(unit) {
            return;
        }
        let key = (tenant.clone(), unit);
        match self.tables.whereabouts.get(&key).map(|known| (known.reporter, known.since)) {
            None => {
                _ = self.tables.whereabouts.insert(Whereabouts {
                    tenant: key.0,
                    unit,
                    reporter: sender,
                    active: sender,
                    since: step.at,
                    turns: 0,
                })
            }
            Some((reporter, since)) if reporter != sender && since <= step.at => {
                self.tables
                    .whereabouts
                    .get_mut(&key)
                    .into_iter()
                    .for_each(|known| known.reporter = sender);
                self.join(tenant, unit, sender, &mut step.run.effects);
                self.note_turn(step, sender, unit);
            }
            Some(_) => {}
        }
    }

    /// Records that `host` sent a packet. If the unit's traffic keeps switching between two merged
    /// hosts (see `TURNS_MAX`), they are two devices, and their merge is undone.
    pub(super) fn note_turn(&mut self, step: &mut Step<'_, '_>, host: DeviceId, unit: DeviceId) {
        let (tenant, key) = (step.place.tenant, (step.place.tenant.clone(), unit));
        let known = self
            .tables
            .whereabouts
            .get(&key)
            .filter(|known| known.active != host && known.since <= step.at);
        let Some(other) = known
            .map(|known| known.active)
            .filter(|other| self.whole_of(*other) == self.whole_of(host))
        else {
            return;
        };
        let address = |id| self.device(tenant, id)?.anonymous_address();
        let is_turn =
            address(host).zip(address(other)).is_some_and(|(one, other)| are_exclusive(one, other));
        let Some(known) = self.tables.whereabouts.get_mut(&key) else { return };
        let earlier = if step.at.since(known.since) <= TURN { known.turns } else { 0 };
        (known.active, known.since, known.turns) =
            (host, step.at, if is_turn { earlier.saturating_add(1) } else { 0 });
        if known.turns >= TURNS_MAX {
            known.turns = 0;
            let later = if self.whole_of(host.max(other)) == host.max(other) {
                host.min(other)
            } else {
                host.max(other)
            };
            self.unjoin(tenant, later, &mut step.run.effects);
        }
    }
}
