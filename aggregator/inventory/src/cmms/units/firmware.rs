//! Decides a unit's firmware among its lists, and collects the versions of each model's unjoined rows.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::FirmwareLists;
use wardmesh_domain::state::State;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::inventory::source::Source;

use super::{Entry, ListedUnit};
use crate::cmms::differences::version;
use crate::cmms::likeness::model_key;
use crate::keys::natural_key;
use crate::version::is_version;

/// The key of a model's [`FirmwareLists`].
pub fn answer_key(vendor: &str, model: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(model_key(vendor, model))[..12])
}

/// One list's version of a unit's firmware.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Claim {
    pub version: String,
    pub list: String,
}

/// The lists that differ about a unit's firmware.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dispute {
    /// As listed; empty if no list has one.
    pub vendor: String,
    pub model: String,
    pub lists: BTreeSet<String>,
    /// The version that counts, and then those that no answer has overruled.
    pub claims: Vec<Claim>,
}

impl Dispute {
    pub fn is_open(&self) -> bool {
        self.claims.len() > 1
    }

    pub fn describe(&self) -> String {
        let each =
            self.claims.iter().map(|one| format!("the list '{}' has {}", one.list, one.version));
        Vec::from_iter(each).join(", ")
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ListedVersions {
    Disputed(Arc<Dispute>),
    /// The unit has no firmware, and may be any of its model's unjoined rows. These are their versions.
    OfModel(Vec<String>),
}

/// The outcome for one unit whose lists differ.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Ruling {
    dispute: Arc<Dispute>,
    /// The time of the latest import or answer behind the version that counts.
    pub since: Timestamp,
}

impl Ruling {
    /// The newest version counts. A confirmed list overrules what the others had said by then, but not their later changes.
    fn of(entries: &[&Entry], answers: &BTreeMap<String, FirmwareLists>) -> Option<Self> {
        let mut claims: Vec<_> =
            entries.iter().filter_map(|entry| Some((*entry, entry.firmware()?))).collect();
        claims.sort_by_key(|(entry, _)| Reverse(entry.firmware_recency()));
        let &(newest, first) = claims.first()?;
        if claims.iter().all(|(_, other)| version(other).eq(version(first)))
            || claims.iter().all(|(entry, _)| entry.row.list == newest.row.list)
        {
            return None;
        }
        let named = |field| entries.iter().find_map(|entry| entry.listed().value(field));
        let [vendor, model] =
            [Field::Vendor, Field::Model].map(|one| named(one).unwrap_or_default());
        let confirmed = answers.get(&answer_key(vendor, model)).and_then(|answer| {
            let own = claims.iter().map(|&(entry, _)| &entry.row.list);
            own.filter_map(|list| Some((*answer.confirmed.get(list)?, list))).max()
        });
        let lists = claims.iter().map(|(entry, _)| entry.row.list.clone()).collect();
        if let Some((at, list)) = confirmed {
            claims.retain(|(entry, _)| entry.row.list == *list || entry.firmware_since > at);
        }
        let since = claims.first()?.0.firmware_since;
        let mut open = Vec::<Claim>::new();
        for (entry, text) in claims {
            let list = &entry.row.list;
            if open.iter().all(|one| one.list != *list && version(&one.version).ne(version(text))) {
                open.push(Claim { version: text.to_owned(), list: list.clone() });
            }
        }
        let dispute =
            Dispute { vendor: vendor.to_owned(), model: model.to_owned(), lists, claims: open };
        Some(Self {
            dispute: Arc::new(dispute),
            since: confirmed.map_or(since, |(at, _)| at.max(since)),
        })
    }

    pub(super) fn version(&self) -> &str {
        self.dispute.claims.first().map_or("", |claim| &claim.version)
    }

    /// The command that gives a device the version that counts. All lists share one label, which each join overwrites.
    pub fn label(&self, device: DeviceId) -> Intent {
        let values = vec![(Field::Software, self.version().to_owned())];
        Intent::Label(Label { device, expected: Vec::new(), speaker: Speaker::Inventory, values })
    }
}

/// The site and firmware of some rows that have no device.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Unjoined {
    site: Option<SiteId>,
    version: Option<String>,
}

/// All that the lists say of firmware beyond a unit's own label.
#[derive(Debug, Default, Hash)]
pub struct Firmware {
    /// By the device that the entries have joined, or else by the listed unit.
    rulings: BTreeMap<DeviceId, Ruling>,
    /// By [`model_key`].
    unjoined: BTreeMap<String, BTreeSet<Unjoined>>,
}

impl Firmware {
    /// Also gives each unit the version that counts.
    pub(super) fn decide(
        units: &mut [ListedUnit],
        answers: &BTreeMap<String, FirmwareLists>,
    ) -> Self {
        let subject = |unit: &ListedUnit| unit.device.unwrap_or(unit.id);
        // A label settles the firmware of a listed unit.
        let open = units
            .iter()
            .filter(|unit| unit.device.is_some() || unit.label(Field::Software).is_none());
        let each = open.flat_map(|unit| unit.local_entries().map(move |one| (subject(unit), one)));
        // Entries without a common identifier are separate units, and may still have joined one device.
        let mut entries: Vec<_> = each.collect();
        entries.sort_by_key(|(id, _)| *id);
        let repeated = entries.chunk_by(|one, other| one.0 == other.0).filter(|own| own.len() > 1);
        let rulings = repeated.filter_map(|own| {
            let entries: Vec<_> = own.iter().map(|(_, entry)| *entry).collect();
            Some((own[0].0, Ruling::of(&entries, answers)?))
        });
        let mut firmware = Self { rulings: rulings.collect(), unjoined: BTreeMap::new() };
        for unit in units {
            unit.firmware =
                firmware.rulings.get(&subject(unit)).map(|one| one.version().to_owned());
            let key = unit.model_key();
            if unit.device.is_none() && unit.is_counted() && !key.is_empty() {
                let version = unit.value(Field::Software).filter(|text| is_version(text));
                let rows =
                    Unjoined { site: unit.site.clone(), version: version.map(str::to_owned) };
                firmware.unjoined.entry(key).or_default().insert(rows);
            }
        }
        firmware
    }

    /// `parts` has the members of a merged device.
    pub fn ruling(&self, id: DeviceId, parts: &[DeviceId]) -> Option<&Ruling> {
        [&id].into_iter().chain(parts).find_map(|id| self.rulings.get(id))
    }

    /// The versions that the lists suggest for some equipment, unless it reports one or a person has entered one.
    pub fn versions(
        &self,
        id: DeviceId,
        seen: Option<&Device>,
        parts: &[DeviceId],
    ) -> Option<ListedVersions> {
        let ruling = self.ruling(id, parts);
        let disputed = ruling.map(|one| ListedVersions::Disputed(Arc::clone(&one.dispute)));
        match seen {
            None => disputed,
            Some(device) if device.firmware().is_none() => self.of_model(device),
            Some(device) => disputed.filter(|_| has_only_listed_firmware(device)),
        }
    }

    fn of_model(&self, device: &Device) -> Option<ListedVersions> {
        if self.unjoined.is_empty() || device.believed().any(|one| one.source == Source::INVENTORY)
        {
            return None;
        }
        let vendor = device.value(Field::Vendor).unwrap_or_default();
        let all = self.unjoined.get(&model_key(vendor, device.value(Field::Model)?))?;
        let mut here = all
            .iter()
            .filter(|rows| rows.site.as_ref().is_none_or(|site| device.is_at(site)))
            .peekable();
        here.peek()?;
        let distinct: BTreeSet<_> = here.filter_map(|rows| rows.version.clone()).collect();
        let mut versions = Vec::from_iter(distinct);
        versions.sort_by_cached_key(|version| natural_key(version));
        Some(ListedVersions::OfModel(versions))
    }

    /// The lists that differ about some unit of the model with an [`answer_key`].
    pub fn lists_of(&self, key: &str) -> BTreeSet<&str> {
        let disputes: BTreeSet<_> = self.rulings.values().map(|one| &*one.dispute).collect();
        let own = disputes.into_iter().filter(|one| answer_key(&one.vendor, &one.model) == key);
        own.flat_map(|one| &one.lists).map(String::as_str).collect()
    }

    /// The devices and listed units whose ruling differs from an earlier one.
    pub fn changed_since<'a>(&'a self, earlier: &'a Self) -> impl Iterator<Item = DeviceId> {
        let all = self.rulings.keys().chain(earlier.rulings.keys());
        all.filter(move |id| self.rulings.get(id) != earlier.rulings.get(id)).copied()
    }

    pub fn has_same_models(&self, other: &Self) -> bool {
        self.unjoined == other.unjoined
    }

    pub fn is_agreed(&self) -> bool {
        self.rulings.is_empty()
    }

    /// The commands for the devices whose label has another version than the one that counts.
    pub fn corrections(&self, state: &State, tenant: &TenantId) -> Vec<Intent> {
        let wholes: BTreeSet<_> = self.rulings.keys().map(|id| state.whole_of(*id)).collect();
        let wrong = wholes.into_iter().filter_map(|id| {
            let device = state.device(tenant, id)?;
            let ruling = self.ruling(id, state.parts_of(device))?;
            let is_right = state.shown(device)?.evidence.iter().any(|one| {
                one.field == Field::Software
                    && one.source == Source::INVENTORY
                    && *one.value == *ruling.version().trim()
            });
            (!is_right).then(|| ruling.label(id))
        });
        wrong.collect()
    }
}

fn has_only_listed_firmware(device: &Device) -> bool {
    device.label_of(Field::Software).is_some_and(|label| label.source == Source::INVENTORY)
        && device.answer(Field::Software).is_none_or(|answer| answer.source.is_given())
}
