//! Merges devices that report the same serial number: two interfaces, a replaced network card, or a device that
//! a gateway reports and the network also shows.
//!
//! A wrong merge is worse than a missed one. Vendor and model must agree, no row may report another number, and the
//! device must not be at two sites at once. Later evidence undoes such a merge, but never a manual one.

use std::collections::BTreeSet;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::devices::{Device, LATENESS};
use super::evidence::{Evidence, Field};
use super::identity::{self, Identity};
use super::merging::{Assembly, PARTS_MAX};
use crate::advisory::Maker;
use crate::correlate::overlap;
use crate::state::State;
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Evidence for a serial number that weighs so much names one specimen, per mille.
const STRONG: u16 = 900;

/// Shorter ones are counted from 1 by several makers.
const SERIAL_LENGTH_MIN: usize = 5;

/// Interfaces of one device; a number that more say is what the factory sets for all.
const DEVICES_MAX: usize = 4;

/// Bytes of a number and of a model that names it: UDIs have 20 for a number.
const NUMBER_LENGTH_MAX: usize = 64;

/// Parts that evidence may join to one device: a stack of switches has a MAC address for each port.
const JOINED_MAX: usize = 512;

/// Numbers that are remembered, of all tenants.
pub(in crate::state) const SPECIMENS_MAX: usize = 1_000_000;

/// A serial number of a model, and who says it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Specimen {
    /// Whose device it is.
    pub tenant: TenantId,
    /// The maker's name of the model.
    pub model: String,
    /// The number.
    pub serial: String,
    /// In the order in which they were found, one more than can be one.
    pub devices: Vec<DeviceId>,
}

record!(Specimen { tenant, model, serial, devices });

impl Entity for Specimen {
    type Key = (TenantId, String, String);
    const KIND: u8 = 22;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.model.clone(), self.serial.clone())
    }
}

impl Device {
    /// The serial numbers that name one device each. A copy of a relay's unit has none: the leader merges those.
    fn serials(&self) -> impl Iterator<Item = &Evidence> {
        let is_copy = self.copied_from().is_some();
        self.believed().filter(move |known| {
            !is_copy
                && known.field == Field::Serial
                && known.weight >= STRONG
                && !known.source.is_given()
        })
    }

    /// Whether one attribute says the numbers of several devices, as the dock of a ward's glucose meters does.
    pub fn speaks_for_several(&self) -> bool {
        let is_other = |one: &Evidence| {
            self.serials().any(|other| other.source == one.source && other.value != one.value)
        };
        self.serials().any(is_other)
    }

    /// Its own number.
    fn number(&self) -> Option<&str> {
        let serials = self.serials().filter(|_| !self.speaks_for_several());
        serials.max_by_key(|known| (known.weight, &known.value)).map(|known| &*known.value)
    }

    /// The number that names it among all of its model.
    fn specimen(&self) -> Option<(&str, &str)> {
        let serial = self.number()?;
        // `00000` and the like are nobody's.
        let is_number = (SERIAL_LENGTH_MIN..=NUMBER_LENGTH_MAX).contains(&serial.len())
            && serial.chars().any(|sign| !serial.starts_with(sign) && sign.is_ascii_digit());
        let model = self.value(Field::Model).filter(|model| model.len() <= NUMBER_LENGTH_MAX);
        model.filter(|_| is_number).map(|model| (model, serial))
    }

    /// The address of the interface that an EUI-64 was made from (IEEE: `FFFE` in its middle).
    pub(in crate::state) fn made_from(&self) -> Option<Identity> {
        let Identity::Equipment { tenant, id } = &self.identity else { return None };
        let digits = identity::eui64(id)?;
        let middle = digits.get(6..10)?.eq_ignore_ascii_case("FFFE");
        let digits = format!("{}{}", digits.get(..6)?, digits.get(10..16)?);
        let value = u64::from_str_radix(&digits, 16).ok().filter(|_| middle)?;
        let [_, _, mac @ ..] = value.to_be_bytes();
        Some(Identity::Mac { tenant: tenant.clone(), mac: MacAddress(mac) })
    }

    /// Whether two rows say that they are two devices: by their numbers, or by being at two sites at once.
    fn contradicts(&self, other: &Self) -> bool {
        let numbers = self.number().zip(other.number());
        let are_many = [self, other].iter().any(|device| device.speaks_for_several());
        let have_numbers = [self, other].iter().all(|device| device.serials().next().is_some());
        let mut pairs =
            self.sites.iter().flat_map(|here| other.sites.iter().map(move |there| (here, there)));
        (are_many && have_numbers)
            || numbers.is_some_and(|(own, others)| own != others)
            || pairs.any(|(here, there)| {
                // Where it was only heard of it need not have been.
                let are_seen = !here.is_rumour() && !there.is_rumour();
                here.site != there.site && are_seen && overlap(&here.visits, &there.visits)
            })
    }

    /// Whether both name their maker, and it is one.
    fn shares_maker(&self, other: &Self) -> bool {
        let makers = |device: &Self| -> Vec<_> {
            device.values(Field::Vendor).into_iter().map(Maker::read).collect()
        };
        let others = makers(other);
        makers(self).iter().any(|maker| others.iter().any(|other| maker.is(other)))
    }
}

/// The EUI-64s that name the device of some rows, and not a gateway that assigned its ID.
fn own_eui64s(rows: &[&Device]) -> BTreeSet<String> {
    let own = rows.iter().filter_map(|row| {
        let Identity::Equipment { id, .. } = &row.identity else { return None };
        let is_own = row.identity.is_own_eui64()
            || rows.iter().any(|host| host.hosted_unit() == Some(row.id));
        identity::eui64(id).filter(|_| is_own).map(str::to_ascii_uppercase)
    });
    own.collect()
}

impl State {
    /// Looks whether a device is one that is known already, once it has settled.
    pub(in crate::state) fn recognise(
        &mut self,
        now: Timestamp,
        slot: Slot,
        effects: &mut Effects,
    ) {
        let device = self.tables.devices.at(slot);
        let Some(device) = device.filter(|device| now.since(device.stirred_at) >= LATENESS) else {
            return;
        };
        let (tenant, id) = (device.tenant.clone(), device.id);
        // A unit's own row stands for its hosts, however many addresses it has had.
        let specimen =
            device.specimen().filter(|_| !self.is_v3_or_later() || device.hosted_unit().is_none());
        let key = specimen.map(|(model, serial)| (tenant.clone(), model.into(), serial.into()));
        self.doubt(&tenant, id, effects);
        self.join_interface(&tenant, id, effects);
        if let Some(key) = key {
            self.compare_number(key, id, effects);
        }
    }

    /// Joins a unit of equipment to the station whose MAC address its EUI-64 was made from.
    pub(in crate::state) fn join_interface(
        &mut self,
        tenant: &TenantId,
        id: DeviceId,
        effects: &mut Effects,
    ) {
        let Some(unit) = self.device(tenant, id) else { return };
        // Only version 3 records these.
        let named = unit.evidence.iter().filter(|known| {
            known.field == Field::Mac && known.source.as_str() == "hl7.equipment_mac"
        });
        let named = named.filter_map(|known| {
            self.row_of(
                Identity::station(tenant, &unit.first_site, known.value.parse().ok()?)
                    .hash(self.hash_key()),
            )
        });
        for station in Vec::from_iter(named.map(|(_, station)| station.id)) {
            self.join(tenant, station, id, effects);
        }
        let Some(unit) = self.device(tenant, id) else { return };
        let station = unit.made_from().and_then(|mac| self.row_of(mac.hash(self.hash_key())));
        let Some((_, station)) = station else { return };
        // An id that a station assigned names that station only if it is its serial number.
        let is_serial = || matches!(&unit.identity, Identity::Equipment { id, .. } if id.split('^').next() == station.value(Field::Serial));
        if self.is_v1() || unit.identity.is_own_eui64() || is_serial() {
            self.join(tenant, station.id, id, effects);
        }
    }

    /// Joins a device with those that say the same number.
    fn compare_number(
        &mut self,
        key: (TenantId, String, String),
        id: DeviceId,
        effects: &mut Effects,
    ) {
        let tenant = key.0.clone();
        let Some(known) = self.tables.specimens.get(&key) else {
            if self.tables.specimens.len() < SPECIMENS_MAX {
                let (tenant, model, serial) = key;
                self.tables.specimens.insert(Specimen { tenant, model, serial, devices: vec![id] });
            }
            return;
        };
        if known.devices.contains(&id) || known.devices.len() > DEVICES_MAX {
            return;
        }
        let Some(known) = self.tables.specimens.get_mut(&key) else { return };
        let others = known.devices.clone();
        known.devices.push(id);
        let are_many = others.len() == DEVICES_MAX;
        for other in others {
            match are_many {
                true if self.is_v3_or_later() && self.is_hosted(&tenant, other) => {}
                true => self.unjoin(&tenant, other, effects),
                false if self.share_maker(&tenant, other, id) => {
                    self.join(&tenant, other, id, effects);
                }
                false => {}
            }
        }
    }

    fn share_maker(&self, tenant: &TenantId, one: DeviceId, other: DeviceId) -> bool {
        let rows = self.device(tenant, one).zip(self.device(tenant, other));
        rows.is_some_and(|(one, other)| one.shares_maker(other))
    }

    /// Whether a unit is merged with the host that it reports from.
    pub(in crate::state) fn is_hosted(&self, tenant: &TenantId, unit: DeviceId) -> bool {
        self.rows(tenant, self.whole_of(unit)).iter().any(|row| row.hosted_unit() == Some(unit))
    }

    /// A device and its parts.
    fn rows(&self, tenant: &TenantId, whole: DeviceId) -> Vec<&Device> {
        let all = [whole].into_iter().chain(self.parts(tenant, whole));
        all.filter_map(|id| self.device(tenant, id)).collect()
    }

    /// Whether two rows belong to two devices, and nothing speaks against merging those.
    pub(super) fn may_join(&self, tenant: &TenantId, one: DeviceId, other: DeviceId) -> bool {
        let (whole, part) = (self.whole_of(one), self.whole_of(other));
        if whole == part || self.are_apart(tenant, [whole, one], [part, other]) {
            return false;
        }
        let (rows, others) = (self.rows(tenant, whole), self.rows(tenant, part));
        let [own, theirs] = [&rows, &others].map(|rows| own_eui64s(rows));
        let are_other_units = self.is_v3_or_later()
            && !own.is_empty()
            && !theirs.is_empty()
            && own.is_disjoint(&theirs);
        !are_other_units
            && !rows.iter().any(|row| row.is_apart_from_any(&others))
            && !others.iter().any(|row| row.is_apart_from_any(&rows))
            && rows.len() + others.len() <= JOINED_MAX + 1
            && !rows.iter().any(|row| others.iter().any(|other| row.contradicts(other)))
    }

    /// Merges two devices, unless something speaks against it.
    pub(in crate::state) fn join(
        &mut self,
        tenant: &TenantId,
        one: DeviceId,
        other: DeviceId,
        effects: &mut Effects,
    ) {
        if !self.may_join(tenant, one, other) {
            return;
        }
        let (whole, part) = (self.whole_of(one), self.whole_of(other));
        let assembly = Assembly { device: whole, parts: vec![part] };
        let most = if self.is_v1() { PARTS_MAX } else { JOINED_MAX };
        let joined = self.merge(tenant, &assembly, most, effects) == Receipt::Accepted;
        if let Some(whole) = self.tables.wholes.get_mut(&(tenant.clone(), whole)).filter(|_| joined)
        {
            whole.found.push(part);
        }
    }

    /// Whether people took one of them off the other.
    fn are_apart(&self, tenant: &TenantId, one: [DeviceId; 2], other: [DeviceId; 2]) -> bool {
        let has_off = |whole: &DeviceId, parts: [DeviceId; 2]| {
            let whole = self.tables.wholes.get(&(tenant.clone(), *whole));
            whole.is_some_and(|whole| parts.iter().any(|part| whole.apart.contains(part)))
        };
        one.iter().any(|whole| has_off(whole, other))
            || other.iter().any(|whole| has_off(whole, one))
    }

    /// Takes a part off that evidence had joined, where later evidence contradicts it.
    fn doubt(&mut self, tenant: &TenantId, part: DeviceId, effects: &mut Effects) {
        let whole = self.whole_of(part);
        if whole == part {
            return;
        }
        let Some(row) = self.device(tenant, part) else { return };
        let mut others = self.rows(tenant, whole);
        // What people merged in says nothing against the evidence within another member.
        let merged = self
            .device(tenant, whole)
            .filter(|_| self.is_v3_or_later())
            .map(|whole| self.merged_by_hand(whole))
            .unwrap_or_default();
        let member = |id| merged.iter().position(|(one, parts)| *one == id || parts.contains(&id));
        others.retain(|other| member(other.id) == member(part));
        if others.iter().any(|other| other.id != part && other.contradicts(row)) {
            self.unjoin(tenant, part, effects);
        }
    }

    /// Like [`Self::unjoin`], but later evidence may merge the part again.
    pub(in crate::state) fn release(
        &mut self,
        tenant: &TenantId,
        part: DeviceId,
        effects: &mut Effects,
    ) {
        let key = (tenant.clone(), self.whole_of(part));
        self.unjoin(tenant, part, effects);
        if let Some(whole) = self.tables.wholes.get_mut(&key) {
            whole.apart.retain(|id| *id != part);
        }
    }

    /// Takes a part off, unless people put it there.
    pub(in crate::state) fn unjoin(
        &mut self,
        tenant: &TenantId,
        part: DeviceId,
        effects: &mut Effects,
    ) {
        let whole = self.whole_of(part);
        let row = self.tables.wholes.get(&(tenant.clone(), whole));
        if whole != part && row.is_some_and(|row| row.found.contains(&part)) {
            let _ = self.split(tenant, &Assembly { device: whole, parts: vec![part] }, effects);
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::super::labels::{Label, Speaker};
    use super::*;
    use crate::state::command::Action;
    use crate::state::intents::{Decision, Intent};
    use crate::state::testkit::*;

    /// What a device says of itself.
    const SAID: [&str; 3] = ["hl7.manufacturer=Acme", "hl7.model=Monitor 7", "hl7.serial=SN-10042"];
    const WIRED: &str = "00:12:21:00:00:01";
    const RADIO: &str = "00:12:21:00:00:02";

    /// Devices that are shown once all has settled.
    fn shown(fleet: &mut Fleet) -> usize {
        for _ in 0..2 {
            fleet.now = fleet.now.plus(LATENESS);
            fleet.apply(Action::Tick);
        }
        fleet.devices().iter().filter(|device| fleet.state.shown(device).is_some()).count()
    }

    fn decide(fleet: &mut Fleet, intent: Intent) {
        let (tenant, by, reason) = (tenant(), "t".to_owned(), String::new());
        let decided = fleet.apply(Action::Decide(Decision { tenant, by, reason, intent }));
        assert!(matches!(decided.receipt, Receipt::Accepted | Receipt::Updated { .. }));
    }

    #[test]
    fn interfaces_that_say_one_serial_number_are_one_device() {
        let mut fleet = Fleet::at(&["east", "west"]);
        let mut east = fleet.feed(1);
        let twin = ["hl7.model=Monitor 7", "hl7.serial=SN-10043"];
        fleet.hear(&mut east, &[says(WIRED, 1, &SAID), says(RADIO, 2, &SAID)]);
        fleet.hear(&mut east, &[says("00:12:21:00:00:03", 3, &twin)]);
        assert_eq!((fleet.devices().len(), shown(&mut fleet)), (3, 2));
        // How people call the model parts nobody.
        let device = fleet.state.whole_of(fleet.device(RADIO).id);
        let values = vec![(Field::Model, "Monitor 7 (865240)".to_owned())];
        let label = Label { device, expected: vec![], speaker: Speaker::People, values };
        decide(&mut fleet, Intent::Label(label));
        fleet.hear(&mut east, &[says(WIRED, 5, &SAID), says(RADIO, 6, &SAID)]);
        assert_eq!(shown(&mut fleet), 2);
        // People know better, and it stays so.
        let device = fleet.state.whole_of(fleet.device(RADIO).id);
        decide(&mut fleet, Intent::Split(Assembly { device, parts: Vec::new() }));
        assert_eq!(shown(&mut fleet), 3);
    }

    #[test]
    fn who_is_elsewhere_at_the_same_time_is_another() {
        let mut fleet = Fleet::at(&["east", "west"]);
        let (mut east, mut west) = (fleet.feed(1), fleet.feed(2));
        fleet.hear(&mut east, &[says(WIRED, 1, &SAID), says(WIRED, 60, &SAID)]);
        fleet.hear(&mut west, &[says(RADIO, 70, &SAID)]);
        assert_eq!(shown(&mut fleet), 1, "it may have moved");
        fleet.hear(&mut east, &[says(WIRED, 90, &SAID)]);
        assert_eq!(shown(&mut fleet), 2, "it has not");
    }

    #[test]
    fn a_number_that_many_say_is_nobodys_and_people_are_right() {
        let mut fleet = Fleet::at(&["east"]);
        let mut feed = fleet.feed(1);
        let said = |number: u8| says(&format!("00:12:21:00:00:{number:02x}"), 1, &SAID);
        fleet.hear(&mut feed, &[said(1), said(2)]);
        let [device, part] = [WIRED, RADIO].map(|mac| fleet.device(mac).id);
        decide(&mut fleet, Intent::Merge(Assembly { device, parts: vec![part] }));
        for (count, expected) in [(4, 1), (5, 4), (6, 5)] {
            fleet.hear(&mut feed, &(1..=count).map(said).collect::<Vec<_>>());
            assert_eq!(shown(&mut fleet), expected, "{count}");
        }
    }

    #[test]
    fn what_says_two_numbers_joins_no_others() {
        let mut fleet = Fleet::at(&["east"]);
        let mut feed = fleet.feed(1);
        let other = [SAID[0], SAID[1], "hl7.serial=SN-10099"];
        fleet.hear(&mut feed, &[says(WIRED, 1, &SAID), says(RADIO, 2, &other)]);
        let liar = "00:12:21:00:00:03";
        fleet.hear(&mut feed, &[says(liar, 3, &SAID)]);
        assert_eq!(shown(&mut fleet), 2);
        fleet.hear(&mut feed, &[says(liar, 4, &other)]);
        assert!(shown(&mut fleet) >= 2, "the two others stay two");
        let [one, two] = [WIRED, RADIO].map(|mac| fleet.state.whole_of(fleet.device(mac).id));
        assert_ne!(one, two);
    }

    #[test]
    fn what_a_gateway_reports_for_is_its_own_interface_too() {
        let mut fleet = Fleet::at(&["east"]);
        let mut feed = fleet.feed(1);
        let report = ["hl7.equipment_id=001221FFFE000007^EUI-64", "hl7.equipment_model=Pump"];
        fleet.hear(&mut feed, &[says("00:03:b1:00:00:01", 1, &report)]);
        // Hostile digits name nobody.
        let hostile = ["hl7.equipment_id=000000é00000^EUI-64"];
        fleet.hear(&mut feed, &[says("00:03:b1:00:00:01", 1, &hostile)]);
        fleet.hear(&mut feed, &[says("00:12:21:00:00:07", 2, &[])]);
        assert_eq!((fleet.devices().len(), shown(&mut fleet)), (4, 3));
        let pump = fleet.device("00:12:21:00:00:07");
        assert_eq!(&*fleet.state.shown(pump).unwrap().model().unwrap().value, "Pump");
    }
}
