//! The rows behind a shared address, and the leader's changes to them. Since apply version 5.
//!
//! Ingest gives a host's units and further addresses member rows. The leader separates them once the address's use is
//! established. The ties between such rows are facts under `link.`, a prefix that no sensor may use.

use std::borrow::Cow;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, TenantId};

use super::devices::Device;
use super::evidence::Origin;
use super::facts::Fact;
use super::identity::Identity;
use super::merging::Assembly;
use super::standing::Period;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, variants, words};

/// The sensor's name for the equipment that an observation describes.
pub const UNIT_KEY: &str = "unit.key";
/// The sensor's sign that a host passes traffic on.
pub const RELAY_SIGN: &str = "relay.sign";
/// A virtual address that a host advertises.
pub const ADVERTISED: &str = "service.address";

/// The host through which a row is reached.
pub(in crate::state) const VIA: &str = "link.via";
/// A station's own address sends packets that have passed one router.
pub const TRANSLATES: &str = "link.translates";
/// A host from which the leader has separated a row.
const APART: &str = "link.apart";
const SHARING: &str = "link.sharing";
const RESIDENT: &str = "link.resident";

/// The values that a row keeps of an attribute.
const VALUES_KEPT: usize = 4;

/// The protocols in which equipment describes itself.
const EQUIPMENT: [&str; 7] = ["astm", "dicom", "hl7", "intellivue", "medibus", "poct1a", "sdc"];

/// A device that is silent at its own addresses for this long is described by its relayed traffic.
const MOVED_AFTER: Duration = Duration::from_hours(1);

pub fn protocol_of(key: &str) -> &str {
    key.split_once('.').map_or(key, |(protocol, _)| protocol)
}

pub fn describes_equipment(key: &str) -> bool {
    EQUIPMENT.contains(&protocol_of(key))
}

/// Whether an attribute is a serial number that only the unit itself sends. DICOM and HL7 messages are passed on.
pub fn is_own_serial(key: &str) -> bool {
    ["intellivue.serial", "poct1a.serial", "sdc.serial_number"].contains(&key)
}

/// One observed value of an attribute.
#[derive(Clone, Copy)]
pub struct Value<'a> {
    pub key: &'a str,
    pub text: &'a str,
    pub period: Period,
}

pub fn values(row: &Device) -> impl Iterator<Item = Value<'_>> + Clone {
    let facts = row.profile().facts.iter();
    let facts = facts.map(|one| Value { key: one.key(), text: one.value(), period: one.period() });
    facts.chain(row.evidence.iter().map(|one| Value {
        key: one.source.as_str(),
        text: &one.value,
        period: one.period(),
    }))
}

/// The effect of an established use on a row's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// A balancer or proxy: the contents of its calls are its clients'.
    Calls,
    /// A NAT with one unit at most: names and systems are those of the hosts behind it.
    Packets,
    /// A NAT with several units, none of which describes it.
    Units,
    /// Only the current holder describes it.
    Pool,
    /// The address stays with this row, whichever machine answers for it.
    Service,
}

words!(Sharing {
    Calls => "calls",
    Packets => "packets",
    Units => "units",
    Pool => "pool",
    Service => "service",
});

/// Sets or clears a row's [`Sharing`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share {
    pub row: DeviceId,
    pub sharing: Option<Sharing>,
    /// The unit that had the row alone, and keeps its ID, labels and work.
    pub resident: Option<DeviceId>,
}

record!(Share { row, sharing, resident });

/// A row and the host that it is joined to or parted from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pair {
    pub row: DeviceId,
    pub host: DeviceId,
}

record!(Pair { row, host });

/// Parts a pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parting {
    pub pair: Pair,
    /// The members that become a device of their own, under the ID of the first.
    pub leaving: Vec<DeviceId>,
}

record!(Parting { pair, leaving });

/// One of the leader's changes. None overrides a person's merge or split.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rearrangement {
    Share(Share),
    /// The pair stays apart until the leader joins it.
    Separate(Parting),
    /// A unit has left a pool address. Its next report from there merges them again.
    Vacate(Parting),
    Join(Pair),
}

variants!(Rearrangement { 0 => Share, 1 => Separate, 2 => Vacate, 3 => Join });

pub(in crate::state) const REARRANGE: Handler<Vec<Rearrangement>> = Handler {
    apply: |state, call, changes| {
        for change in changes {
            state.rearrange(call.actor.tenant, change, call.effects);
        }
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};

impl Identity {
    /// The identity of a unit as one host sends it. No HL7 identifier is stored with a final `^`.
    pub(in crate::state) fn of_copy(
        tenant: &TenantId,
        protocol: &str,
        name: &str,
        sender: DeviceId,
    ) -> Self {
        Self::Equipment { tenant: tenant.clone(), id: format!("{name}^{protocol}^{sender}^") }
    }
}

impl Device {
    pub fn facts_of<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a Fact> + Clone {
        self.profile().facts.iter().filter(move |fact| fact.key() == key)
    }

    fn tied(&self, key: &'static str) -> impl Iterator<Item = DeviceId> {
        self.facts_of(key).filter_map(|fact| fact.value().parse().ok())
    }

    /// The rows through which this one was reached, the earliest first.
    pub fn carriers(&self) -> impl Iterator<Item = DeviceId> {
        self.tied(VIA)
    }

    /// The sender, if this row is a copy of that host's observations of one unit.
    pub fn copied_from(&self) -> Option<DeviceId> {
        let Identity::Equipment { id, .. } = &self.identity else { return None };
        id.strip_suffix('^')?.rsplit('^').next()?.parse().ok()
    }

    /// The address, if this row is a station's further address.
    pub fn further_address(&self) -> Option<IpAddr> {
        let Identity::Address { ip, .. } = self.identity else { return None };
        self.facts_of(VIA).next().map(|_| ip)
    }

    /// The advertisement that covers an address. A full list may have lost it, so any then counts.
    pub fn advertisement_of(&self, ip: IpAddr) -> Option<&Fact> {
        let all = self.facts_of(ADVERTISED);
        let exact = all.clone().find(|fact| fact.value().parse() == Ok(ip));
        let is_full = all.clone().count() >= VALUES_KEPT && !self.has_ip(ip);
        exact.or(all.min_by_key(|fact| fact.first_seen).filter(|_| is_full))
    }

    pub fn is_apart_from(&self, host: DeviceId) -> bool {
        self.tied(APART).any(|other| other == host)
    }

    pub(super) fn is_apart_from_any(&self, rows: &[&Self]) -> bool {
        self.tied(APART).any(|host| rows.iter().any(|row| row.id == host))
    }

    pub fn sharing(&self) -> Option<Sharing> {
        let word = self.facts_of(SHARING).next()?.value();
        Sharing::ALL.iter().copied().find(|one| one.as_str() == word)
    }

    /// See [`Share::resident`].
    pub fn resident(&self) -> Option<DeviceId> {
        self.tied(RESIDENT).next()
    }

    /// Replaces a tie. It dates from the row's beginning, because it corrects the past as well.
    fn set_tie(&mut self, key: &str, value: Option<String>) {
        self.profile_mut().facts.retain(|fact| fact.key() != key);
        if let Some(value) = value {
            self.record_value(key, &value, Origin::new(self.first_sensor, self.first_seen, true));
        }
        self.profile_mut().invalidate();
    }

    /// Merges a device's rows. Copies count only where no row with an address says the same.
    pub(super) fn with_parts<'a>(&'a self, parts: impl Iterator<Item = &'a Self> + Clone) -> Self {
        let hosts = parts.clone().chain([self]).filter(|row| !row.ips.is_empty());
        let is_redundant = |copy: &Self| {
            hosts.clone().any(|host| copy.last_seen.since(host.last_seen) < MOVED_AFTER)
                && hosts.clone().all(|host| host.resident() != Some(copy.id))
        };
        let mut whole = self.beside_resident().into_owned();
        for part in parts.filter(|part| part.copied_from().is_none() || !is_redundant(part)) {
            whole.take_in(&part.beside_resident());
        }
        whole
    }

    /// Leaves the description of the equipment to the resident's row, if there is one.
    fn beside_resident(&self) -> Cow<'_, Self> {
        let mut row = Cow::Borrowed(self);
        if self.resident().is_some() {
            let own = row.to_mut();
            own.evidence.retain(|known| !describes_equipment(known.source.as_str()));
            own.profile_mut().facts.retain(|fact| !describes_equipment(fact.key()));
        }
        row
    }
}

impl State {
    /// The rows of the device that a row belongs to, the one with the device's ID first.
    pub fn members<'a>(
        &'a self,
        tenant: &'a TenantId,
        row: DeviceId,
    ) -> impl Iterator<Item = &'a Device> + Clone {
        let whole = self.device(tenant, self.whole_of(row));
        let parts = whole.map_or(&[][..], |whole| self.parts_of(whole));
        whole.into_iter().chain(parts.iter().filter_map(move |id| self.device(tenant, *id)))
    }

    /// Whether a pair is one device, and no person's merge has made it so.
    pub fn may_part(&self, tenant: &TenantId, Pair { row, host }: Pair) -> bool {
        let whole = self.whole_of(row);
        let Some(whole) = self.device(tenant, whole).filter(|_| whole == self.whole_of(host))
        else {
            return false;
        };
        let merged = self.merged_by_hand(whole);
        let side = |id| merged.iter().position(|(one, parts)| *one == id || parts.contains(&id));
        side(row) == side(host)
    }

    fn rearrange(&mut self, tenant: &TenantId, change: &Rearrangement, effects: &mut Effects) {
        let now = self.core.at;
        match change {
            Rearrangement::Share(share) => self.change_row(tenant, share.row, effects, &|row| {
                row.set_tie(SHARING, share.sharing.map(|one| one.to_string()));
                row.set_tie(RESIDENT, share.resident.map(|one| one.to_string()));
            }),
            Rearrangement::Separate(parting) => {
                if self.part(tenant, parting, effects) {
                    self.change_row(tenant, parting.pair.row, effects, &|row| {
                        let origin = Origin::new(row.first_sensor, now, true);
                        let host = parting.pair.host.to_string();
                        row.record_value(APART, &host, origin);
                        if row.carriers().next().is_none() {
                            row.record_value(VIA, &host, Origin { at: row.last_seen, ..origin });
                        }
                    });
                }
            }
            Rearrangement::Vacate(parting) => {
                if self.part(tenant, parting, effects) {
                    self.change_row(tenant, parting.pair.host, effects, &Device::forget_unit);
                }
            }
            Rearrangement::Join(pair) => {
                let host = pair.host.to_string();
                self.change_row(tenant, pair.row, effects, &|row| {
                    let facts = &mut row.profile_mut().facts;
                    facts.retain(|fact| fact.key() != APART || fact.value() != host);
                });
                self.join(tenant, pair.host, pair.row, effects);
            }
        }
    }

    fn change_row(
        &mut self,
        tenant: &TenantId,
        id: DeviceId,
        effects: &mut Effects,
        change: &dyn Fn(&mut Device),
    ) {
        let key = (tenant.clone(), id);
        if let Some(row) = self.tables.devices.get_mut(&key) {
            change(row);
            row.stir(self.core.at);
            effects.refaceted.push(key);
        }
    }

    /// Returns `false`, and changes nothing, if the device has changed since the leader read it.
    fn part(&mut self, tenant: &TenantId, parting: &Parting, effects: &mut Effects) -> bool {
        let Some((first, others)) = parting.leaving.split_first() else { return false };
        let device = self.whole_of(parting.pair.row);
        let assembly = Assembly { device, parts: parting.leaving.clone() };
        if !self.may_part(tenant, parting.pair)
            || self.split(tenant, &assembly, effects) != Receipt::Accepted
        {
            return false;
        }
        if let Some(whole) = self.tables.wholes.get_mut(&(tenant.clone(), device)) {
            whole.apart.retain(|id| !parting.leaving.contains(id));
        }
        others.iter().for_each(|other| self.join(tenant, *first, *other, effects));
        true
    }
}
