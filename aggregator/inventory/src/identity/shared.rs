//! Separates the devices behind a shared address once its use is established, and joins them again if that ends.
//!
//! ```text
//! each host's use ─► its record's sharing ─► its units and further addresses ─► the rows of one unit, merged
//! ```

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::sharing::{Pair, Parting, Rearrangement, Share, Sharing};
use wardmesh_domain::state::inventory::standing::LASTING;

use super::description::{DICOM_SERIAL, is_serial_number};
use crate::uses::{self, Shared, Standing, Use, Uses, holders, units};

struct Plan<'a> {
    state: &'a State,
    tenant: &'a TenantId,
    uses: Uses,
    changes: Vec<Rearrangement>,
}

pub(super) fn changes(state: &State, tenant: &TenantId) -> Vec<Rearrangement> {
    let rows = || state.devices(tenant, None).filter(|row| row.is_counted());
    let mut copies = BTreeMap::<_, Vec<_>>::new();
    for row in rows() {
        if let Some(sender) = row.copied_from() {
            copies.entry(sender).or_default().push(row);
        }
    }
    let mut plan = Plan { state, tenant, uses: Uses::read(state, tenant), changes: Vec::new() };
    for host in rows().filter(|row| !row.ips.is_empty()) {
        let shared = plan.uses.of_row(state, host);
        plan.place_units(host, shared.as_ref(), copies.get(&host.id).map_or(&[], Vec::as_slice));
        plan.place_address(host, shared.as_ref());
    }
    if !copies.is_empty() {
        plan.merge_copies(rows());
    }
    plan.changes
}

/// The unit that a host's row stood for before it became a relay's: the one that was labelled, or alone for long.
fn resident(host: &Device, units: &[&Device]) -> Option<DeviceId> {
    let first = units.iter().min_by_key(|unit| unit.first_seen)?;
    let labelled = [Field::Serial, Field::Model, Field::Class].into_iter().find_map(|field| {
        let label = host.label_of(field)?;
        Some(units.iter().find(|unit| unit.has_value(field, &label.value)))
    });
    let was_alone = units.len() > 1
        && units.iter().all(|other| {
            other.id == first.id
                || other.first_seen.since(first.first_seen.max(host.first_seen)) >= LASTING
        });
    labelled.flatten().or(was_alone.then_some(first)).map(|unit| unit.id)
}

/// The values that name one unit, wherever its messages come from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct UnitName<'a> {
    /// Its AE title; empty if it is no modality.
    title: &'a str,
    model: &'a str,
    serial: Option<&'a str>,
    /// Without a serial number, an AE title holds within its site.
    site: Option<&'a SiteId>,
}

impl<'a> UnitName<'a> {
    /// One for each of a row's AE titles.
    fn all_of(row: &'a Device) -> Vec<Self> {
        let usual = |key| {
            let facts = row.believed_facts().filter(|fact| fact.key() == key);
            facts.max_by_key(|fact| fact.last_seen).map(|fact| fact.value())
        };
        let Some(model) = usual("dicom.model") else {
            let own = units::introduction(row).filter(|one| is_serial_number(one.serial));
            let name = own.map(|one| Self {
                title: "",
                model: one.model,
                serial: Some(one.serial),
                site: None,
            });
            return Vec::from_iter(name);
        };
        let serial = usual(DICOM_SERIAL).filter(|serial| is_serial_number(serial));
        let site = serial.is_none().then_some(&row.first_site);
        let titles = row.believed().filter(|one| one.source.as_str() == "dicom.calling_ae");
        titles.map(|title| Self { title: &title.value, model, serial, site }).collect()
    }
}

impl<'a> Plan<'a> {
    fn are_one(&self, one: DeviceId, other: DeviceId) -> bool {
        self.state.whole_of(one) == self.state.whole_of(other)
    }

    fn place_units(&mut self, host: &'a Device, shared: Option<&Shared>, copies: &[&'a Device]) {
        let sharing = shared.and_then(|shared| shared.sharing(host));
        let hosted = host.hosted_unit().and_then(|id| self.state.device(self.tenant, id));
        let units: Vec<_> = copies.iter().copied().chain(hosted).collect();
        let resident = match sharing {
            Some(Sharing::Units) if host.sharing() == sharing => host.resident(),
            Some(Sharing::Units) => resident(host, &units),
            _ => None,
        };
        let resident = resident.filter(|id| self.are_one(*id, host.id));
        if sharing != host.sharing() || resident != host.resident() {
            self.changes.push(Rearrangement::Share(Share { row: host.id, sharing, resident }));
        }
        let separates =
            sharing == Some(Sharing::Units) || shared.is_some_and(Shared::separates_units);
        for unit in units.into_iter().filter(|unit| Some(unit.id) != resident) {
            let pair = Pair { row: unit.id, host: host.id };
            if separates {
                self.changes.extend(self.parting(pair).map(Rearrangement::Separate));
            } else if self.belongs_back(unit, host) {
                self.changes.push(Rearrangement::Join(pair));
            }
        }
        if let Some(unit) = hosted.filter(|_| sharing == Some(Sharing::Pool)) {
            let reported = host.facts_of("hl7.message_type").map(|fact| fact.last_seen).max();
            if reported < holders::current_since(host) {
                let parting = self.parting(Pair { row: unit.id, host: host.id });
                self.changes.extend(parting.map(Rearrangement::Vacate));
            }
        }
    }

    /// Whether a unit without an address is apart from a host that is no relay.
    fn belongs_back(&self, unit: &Device, host: &Device) -> bool {
        // A bridged host could not take its unit while it was merged with another.
        let is_bridged =
            host.further_address().is_some() && self.state.may_link(self.tenant, host.id, unit.id);
        (unit.is_apart_from(host.id) || is_bridged)
            && self.state.members(self.tenant, unit.id).all(|row| row.ips.is_empty())
    }

    fn place_address(&mut self, row: &Device, shared: Option<&Shared>) {
        let Some(station) = row.further_address().and(row.carriers().next()) else { return };
        let is_single = self.uses.declaration(row).is_some_and(|one| one.kind == Use::Single);
        let is_apart = row.is_apart_from(station);
        let is_bridged = match self.uses.station_use(self.state, row) {
            Some(declared) => declared == Use::Relay,
            None if is_single && !is_apart => false,
            None => {
                let is_relay = self.uses.declaration(row).is_some_and(|one| one.kind == Use::Relay);
                let least = if is_relay { Standing::Suspected } else { Standing::Established };
                // Its neighbours may have left the station as well.
                let has_own_record = is_apart && row.answer(Field::Model).is_some();
                has_own_record || uses::bridging(self.state, row) >= Some(least)
            }
        };
        let pair = Pair { row: row.id, host: station };
        if is_bridged || shared.is_some_and(|one| one.is(Use::Service)) {
            self.changes.extend(self.parting(pair).map(Rearrangement::Separate));
        } else if is_apart && self.state.device(self.tenant, station).is_some_and(|one| !one.router)
        {
            self.changes.push(Rearrangement::Join(pair));
        }
    }

    /// Parts a pair that is one device. The side that lacks the device's ID leaves, with the rows that depend on it.
    fn parting(&self, pair: Pair) -> Option<Parting> {
        self.state.may_part(self.tenant, pair).then_some(())?;
        let side = |head: DeviceId, other: DeviceId| {
            let unit = self.state.device(self.tenant, head).and_then(Device::hosted_unit);
            let dependents = self.state.members(self.tenant, head).filter(|row| {
                row.id != other
                    && (Some(row.id) == unit
                        || row.hosted_unit() == Some(head)
                        || row.carriers().next() == Some(head))
            });
            Vec::from_iter([head].into_iter().chain(dependents.map(|row| row.id)))
        };
        let whole = self.state.whole_of(pair.row);
        let sides = [side(pair.row, pair.host), side(pair.host, pair.row)];
        let leaving = sides.into_iter().find(|side| !side.contains(&whole))?;
        Some(Parting { pair, leaving })
    }

    /// Merges each separated copy with the unit's own row, or else with its earliest copy.
    fn merge_copies(&mut self, rows: impl Iterator<Item = &'a Device>) {
        let mut named = BTreeMap::<_, Vec<_>>::new();
        for row in rows.filter(|row| self.stands_for_unit(row)) {
            for name in UnitName::all_of(row) {
                named.entry(name).or_default().push(row);
            }
        }
        self.gather_far_copies(&mut named);
        for (name, mut rows) in named {
            rows.sort_by_key(|row| {
                (self.is_free_copy(row), !self.is_behind_nat(row), row.first_seen)
            });
            for row in &rows {
                let whole = self.state.whole_of(row.id);
                if !self.is_free_copy(row) {
                    continue;
                }
                if whole != row.id {
                    let is_mate = |other: &&Device| {
                        self.are_one(other.id, whole)
                            && (other.id == whole || !self.is_free_copy(other))
                    };
                    if !rows.iter().any(is_mate) {
                        let parting = self.parting(Pair { row: row.id, host: whole });
                        self.changes.extend(parting.map(Rearrangement::Separate));
                    }
                    continue;
                }
                // Two clinics may have one model under its default AE title.
                let is_certain = name.serial.is_some() || !self.is_behind_nat(row);
                let host = rows[0].id;
                if is_certain
                    && (row.is_apart_from(host) || self.state.may_link(self.tenant, host, row.id))
                {
                    self.changes.push(Rearrangement::Join(Pair { row: row.id, host }));
                }
            }
        }
    }

    /// A balancer in a data centre passes on the calls of other sites' units. Puts each copy that has
    /// no unit at its own site beside the unit at a site whose networks it sees.
    fn gather_far_copies(&self, named: &mut BTreeMap<UnitName<'a>, Vec<&'a Device>>) {
        let has_unit = |rows: &Vec<&Device>| rows.iter().any(|row| !self.is_free_copy(row));
        let homes = self.state.far_sites(self.tenant);
        let lone = named.iter().filter(|(_, rows)| !has_unit(rows));
        let moves = lone.filter_map(|(name, _)| {
            let far = name.site?;
            let others = named.range(UnitName { site: None, ..*name }..);
            let mut others =
                others.take_while(|(other, _)| UnitName { site: name.site, ..**other } == *name);
            let (other, _) = others.find(|(other, rows)| {
                has_unit(rows)
                    && other.site.is_some_and(|home| homes.contains(&(far.clone(), home.clone())))
            })?;
            Some((*name, *other))
        });
        for (name, other) in Vec::from_iter(moves) {
            let copies = named.remove(&name).unwrap_or_default();
            named.entry(other).or_default().extend(copies);
        }
    }

    fn sender(&self, copy: &Device) -> Option<&'a Device> {
        self.state.device(self.tenant, copy.copied_from()?)
    }

    fn is_free_copy(&self, row: &Device) -> bool {
        row.copied_from().is_some_and(|sender| !self.are_one(sender, row.id))
    }

    fn is_behind_nat(&self, copy: &Device) -> bool {
        self.sender(copy).is_some_and(|sender| sender.sharing() == Some(Sharing::Units))
    }

    fn stands_for_unit(&self, row: &Device) -> bool {
        match self.sender(row) {
            Some(sender) => self.is_free_copy(row) || sender.resident() == Some(row.id),
            None => {
                row.answer(Field::Model).is_some()
                    && !UnitName::all_of(row).is_empty()
                    && !self.uses.of_row(self.state, row).is_some_and(|one| one.separates_units())
            }
        }
    }
}
