//! The fields of a device, read from the index.

use std::borrow::Cow;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::evidence::Lifecycle;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::look_alikes::Part;
use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_vulnerabilities::exposures::Urgency;
use wardmesh_vulnerabilities::risk::{Remedy, Step};

use super::{Attribute, Entry, Scored, Search, Slot, Test, keep};
use crate::lists::language::{Cell, Codes, Schema, Source, Table, Term, Value};

pub static DEVICES: Schema = Schema {
    name: "devices",
    fields: FIELDS,
    filter: "",
    sort: "-risk",
    columns: "name,risk,class,model,firmware,ip,site,seen",
};

crate::fields! { for<'a> |device: At<'a>|
    "id" "Device ID" Text => device.id();
    "name" "Device" Text => device.values(Attribute::Name);
    "risk" "Risk" Score => u16::from(device.scored().score);
    "main_reason" "Main reason" Text => device.search.scores.main_reasons.get(device.scored().main_reason);
    "class" "Class" Keyword => device.values(Attribute::Class);
    "category" "Category" Choice(&["medical", "it", "network", "building", "personal"]) => device.values(Attribute::Category);
    "vendor" "Vendor" Text => device.values(Attribute::Vendor);
    "model" "Model" Text => device.values(Attribute::Model);
    "firmware" "Firmware" Text => device.values(Attribute::Firmware);
    "os" "OS" Product => device.values(Attribute::Os);
    "software" "Software" Product => device.values(Attribute::Software);
    "serial" "Serial" Text => device.values(Attribute::Serial);
    "asset_tag" "Asset tag" Text => device.values(Attribute::AssetTag);
    "ip" "IP" Address => device.values(Attribute::Ip);
    "mac" "MAC" Mac => device.values(Attribute::Mac);
    "mac_vendor" "Vendor of the network interface" Text => device.values(Attribute::MacVendor);
    "looks_like" "Service of its look-alikes" Text => device.looks_like();
    "hostname" "Hostname" Host => device.values(Attribute::Hostname);
    "subnet" "Subnet" Address => device.values(Attribute::Subnet).also(device.lines(Attribute::Ip));
    "vlan" "VLAN" Number => Cell::from_iter(device.lines(Attribute::Vlan).flat_map(str::parse::<u16>));
    "zone" "Zone" Text => device.values(Attribute::Zone);
    "site" "Site" Site => device.values(Attribute::Site);
    "site_count" "Number of sites" Number => device.lines(Attribute::Site).count();
    "location" "Location" Text => device.values(Attribute::Location);
    "care_area" "Care area" Text => device.values(Attribute::CareArea);
    "switch" "Switch" Host => device.values(Attribute::Switch);
    "port" "Port" Port => device.port();
    "access_point" "Access point" Text => device.values(Attribute::AccessPoint);
    "ssid" "SSID" Text => device.values(Attribute::Ssid);
    "service" "Protocol or port" Text => device.values(Attribute::Service).also(device.lines(Attribute::Service).filter_map(|one| Some(one.split_once('/')?.1)));
    "internet" "Internet" Choice(&["inbound", "outbound", "not_seen"]) => device.values(Attribute::Internet);
    "owner" "Owner" Text => device.values(Attribute::Owner);
    "criticality" "Criticality" Level(CRITICALITIES) => device.values(Attribute::CriticalityInEffect);
    "life_support" "Life support" Flag => device.values(Attribute::LifeSupportInEffect);
    "state" "State" Choice(EquipmentState::WORDS) => device.values(Attribute::State);
    "retired" "Retired on" Time => device.search.index.retired.get(&device.slot).copied();
    "approved" "Approved" Flag => device.lines(Attribute::Lifecycle).any(|stage| stage == Lifecycle::Approved.as_str());
    "tag" "Tags" Text => device.values(Attribute::Tag);
    "field" "Custom fields" Custom => device.values(Attribute::Custom);
    "listed" "In an equipment list" Flag => device.entry().is_listed;
    "external" "External" Flag => device.entry().is_external;
    "exposed" "Known vulnerabilities" Choice(&["yes", "exploited", "no"]) => device.values(Attribute::Exposed);
    "assessment" "Vulnerability check" Choice(&["checked", "partly_checked", "not_checked"]) => device.values(Attribute::Assessment);
    "remedy" "Actions" Text => Cell::from_iter(device.remedies().map(|one| one.instruction(None))).also(device.remedies().flat_map(Remedy::names));
    "urgency" "Urgency" Level(&["routine", "soon", "now"]) => device.steps().filter_map(|step| step.urgency).min().map(Urgency::as_str);
    "support_ends" "Support ends" Deadline => device.scored().support_ends;
    "first_seen" "First seen" Time => device.if_seen(&device.search.index.first_seen);
    "seen" "Last seen" Time => device.if_seen(&device.search.index.last_seen);
    "criticality_label" "Criticality label" Level(CRITICALITIES) => device.values(Attribute::Criticality);
    "life_support_label" "Life support label" Flag => device.values(Attribute::LifeSupport);
    "vital" "Known life support" Flag => device.entry().is_vital;
    "lifecycle" "Lifecycle" Choice(&["discovered", "proposed", "approved", "retired"]) => device.values(Attribute::Lifecycle);
    "service_state" "Service state" Choice(&["in-service", "out-of-service", "leaving"]) => device.values(Attribute::ServiceState);
    "end_of_life" "OS support ended" Deadline => device.scored().end_of_life;
}

/// Fields that another one replaces. Filters may use them, and nothing offers them.
pub(crate) const SUPERSEDED: [&str; 6] = [
    "criticality_label",
    "life_support_label",
    "vital",
    "lifecycle",
    "service_state",
    "end_of_life",
];

const CRITICALITIES: &[&str] = &["low", "medium", "high", "critical"];

#[derive(Clone, Copy)]
struct At<'a> {
    search: &'a Search<'a>,
    slot: Slot,
}

impl<'a> At<'a> {
    fn entry(self) -> &'a Entry {
        self.search.entry(self.slot)
    }

    fn scored(self) -> &'a Scored {
        self.search.scored(self.slot)
    }

    fn id(self) -> String {
        let id = self.search.lasting_id(self.slot);
        if self.entry().is_stand_in { Unseen::reference_to(id) } else { id.to_string() }
    }

    fn lines(self, attribute: Attribute) -> std::str::Lines<'a> {
        self.search.cell(self.slot, attribute).lines()
    }

    fn values(self, attribute: Attribute) -> Cell<'a> {
        let mut lines = self.lines(attribute);
        Cell::from_iter(lines.by_ref().take(attribute.lines_shown())).also(lines)
    }

    fn port(self) -> Cell<'a> {
        match self.lines(Attribute::Port).next().filter(|_| self.entry().has_left_port) {
            Some(port) => Cell::from(format!("{port} (ended)")).also(self.lines(Attribute::Port)),
            None => self.values(Attribute::Port),
        }
    }

    /// The service that has named it, or those by which an answer could.
    fn looks_like(self) -> Cell<'a> {
        let count = match self.entry().part {
            Part::Open => usize::MAX,
            Part::Named => 1,
            _ => 0,
        };
        Cell::from_iter(self.lines(Attribute::Calls).take(count))
    }

    fn steps(self) -> impl Iterator<Item = &'a Step> {
        self.search.scores.plans[self.scored().plan as usize].iter()
    }

    fn remedies(self) -> impl Iterator<Item = &'a Remedy> {
        self.steps().map(|step| &step.remedy)
    }

    fn if_seen<T: Copy>(self, column: &[T]) -> Option<T> {
        (!self.entry().is_stand_in).then(|| column[self.slot as usize])
    }
}

impl Table for Search<'_> {
    fn cell(&self, slot: Slot, field: usize) -> Cell<'_> {
        read(At { search: self, slot }, field)
    }

    fn codes(&self, field: usize) -> Option<Codes<'_>> {
        match FIELDS[field].name {
            "remedy" | "main_reason" | "urgency" | "end_of_life" | "support_ends" => {
                Some(self.row_codes(Attribute::Risk))
            }
            "criticality" => Some(self.row_codes(Attribute::CriticalityInEffect)),
            "life_support" => Some(self.row_codes(Attribute::LifeSupportInEffect)),
            "approved" => Some(self.row_codes(Attribute::Lifecycle)),
            // These read more than their attribute.
            "subnet" | "port" => None,
            name => Attribute::named(name).map(|one| self.row_codes(one)),
        }
    }

    fn narrow(&self, slots: &mut Vec<Slot>, term: &Term) -> bool {
        let times = match term.path().map(|path| FIELDS[path.own].name) {
            Some("id") => return self.narrow_by_id(slots, term),
            Some("first_seen") => &self.index.first_seen,
            Some("seen") => &self.index.last_seen,
            _ => return false,
        };
        let [Test::Times(period)] = &term.tests[..] else { return false };
        keep(slots, |slot| {
            let time = At { search: self, slot }.if_seen(times);
            time.is_some_and(|at| period.contains(&at)) != term.is_negated
        });
        true
    }

    fn key(&self, slot: Slot) -> u128 {
        self.lasting_id(slot).0.0
    }

    fn text(&self, slot: Slot) -> Cow<'_, str> {
        self.index.texts.get(self.index.searchable[slot as usize]).into()
    }
}

impl Search<'_> {
    /// Compares IDs without writing each as text. Returns `false` unless the term names whole device IDs.
    fn narrow_by_id(&self, slots: &mut Vec<Slot>, term: &Term) -> bool {
        let named = |test: &Test| {
            let Test::Is(text) = test else { return None };
            text.parse::<DeviceId>().ok().filter(|id| id.to_string() == *text)
        };
        let Some(ids) = term.tests.iter().map(named).collect::<Option<Vec<_>>>() else {
            return false;
        };
        keep(slots, |slot| {
            let device = At { search: self, slot };
            match device.entry().is_stand_in {
                true => term.accepts(&device.id().into()),
                false => ids.contains(&self.lasting_id(slot)) != term.is_negated,
            }
        });
        true
    }

    pub fn source(&self) -> Source<'_> {
        Source { table: self, devices: None }
    }

    pub(super) fn row_codes(&self, attribute: Attribute) -> Codes<'_> {
        match attribute.assessed() {
            Some(_) => {
                Codes { count: self.index.profiles.len(), by_row: &self.index.profile_numbers }
            }
            None => Codes {
                count: self.column(attribute).len(),
                by_row: &self.index.cells[attribute as usize],
            },
        }
    }

    pub(crate) fn all_slots(&self) -> Vec<Slot> {
        self.slots_where(|_| true).collect()
    }

    /// The row of a device or a listed unit, if the scope sees it.
    pub(crate) fn slot_of(&self, id: DeviceId) -> Option<Slot> {
        let listed = || {
            self.index
                .stand_ins
                .range((id, 0)..=(id, Slot::MAX))
                .map(|(_, slot)| *slot)
                .find(|slot| self.has(*slot))
        };
        self.index.slots_of(id).map(|(_, slot)| slot).find(|slot| self.has(*slot)).or_else(listed)
    }

    /// The ID of a row's device or listed unit. That of a stand-in means nothing outside the index.
    pub(crate) fn lasting_id(&self, slot: Slot) -> DeviceId {
        let unit = self.entry(slot).is_stand_in.then(|| self.index.units.get(&slot));
        unit.flatten().copied().unwrap_or_else(|| self.id(slot))
    }

    /// A device as a value of another row: its name, which its ID and its host names match too.
    pub(crate) fn reference(
        &self,
        slot: Slot,
        with_addresses: bool,
    ) -> impl Iterator<Item = Value<'_>> {
        let device = At { search: self, slot };
        let others = device
            .lines(Attribute::Hostname)
            .chain(device.lines(Attribute::Ip).filter(move |_| with_addresses))
            .map(|text| Value::Alias(text.into()));
        [self.cell(slot, Attribute::Name).into(), Value::Alias(device.id().into())]
            .into_iter()
            .chain(others)
    }
}
