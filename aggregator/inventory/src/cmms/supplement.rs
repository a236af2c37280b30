//! Values of list entries that are stored beside the list, in documents with the keys `LIST/NUMBER`.

use std::collections::{BTreeMap, HashMap};

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    EntryDetails, FirmwareDates, Kind, ListDates, ListDetails, Unreadable, decode,
};
use wardmesh_domain::state::inventory::cmms::{ListEntry, Lists};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::documents::{Change, Document};
use wardmesh_domain::state::vulnerabilities::advisories::Published;

use super::import::chunks;
use super::list::Line;

/// Entries of one document, which then has at most about 700 kB.
const ENTRIES_PER_DOCUMENT: usize = 1_000;

/// A kind of document with one value for each entry's key.
pub trait PerEntry: Kind + Default {
    type Value: Clone + PartialEq;

    fn values(&mut self) -> &mut BTreeMap<String, Self::Value>;

    fn of(line: &Line) -> Option<Self::Value>;
}

impl PerEntry for ListDates {
    type Value = Timestamp;

    fn values(&mut self) -> &mut BTreeMap<String, Timestamp> {
        &mut self.days
    }

    fn of(line: &Line) -> Option<Timestamp> {
        line.day
    }
}

impl PerEntry for ListDetails {
    type Value = EntryDetails;

    fn values(&mut self) -> &mut BTreeMap<String, EntryDetails> {
        &mut self.entries
    }

    fn of(line: &Line) -> Option<EntryDetails> {
        let mut details = EntryDetails::default();
        details.host_name.clone_from(&line.host_name);
        details.service = line.service.as_deref().cloned();
        // Without details, the key of a row that has no identifier would be taken for its host name.
        (details != EntryDetails::default() || line.listed.name().is_empty()).then_some(details)
    }
}

impl PerEntry for FirmwareDates {
    type Value = (String, Timestamp);

    fn values(&mut self) -> &mut BTreeMap<String, Self::Value> {
        &mut self.entries
    }

    fn of(line: &Line) -> Option<Self::Value> {
        line.listed.value(Field::Software).map(str::to_owned).zip(line.firmware_since)
    }
}

/// The stored values of one kind, for all lists of a tenant.
pub struct Supplement<'a, K: PerEntry> {
    documents: Vec<&'a Document>,
    by_list: HashMap<&'a str, BTreeMap<String, K::Value>>,
}

pub type Dates<'a> = Supplement<'a, ListDates>;
pub type Details<'a> = Supplement<'a, ListDetails>;
pub type Versions<'a> = Supplement<'a, FirmwareDates>;

fn list_of(row: &Document) -> &str {
    row.key.rsplit_once('/').map_or("", |(list, _)| list)
}

impl<'a, K: PerEntry> Supplement<'a, K> {
    pub fn of(published: &'a Published, tenant: &'a TenantId) -> Result<Self, Unreadable> {
        let documents: Vec<_> = published.documents(tenant, K::NAME).collect();
        let mut by_list = HashMap::<_, BTreeMap<_, _>>::new();
        for row in &documents {
            let values = std::mem::take(decode::<K>(row)?.value.values());
            by_list.entry(list_of(row)).or_default().extend(values);
        }
        Ok(Self { documents, by_list })
    }

    pub fn get(&self, list: &str, key: &str) -> Option<&K::Value> {
        self.by_list.get(list)?.get(key)
    }

    /// The changes that give a list the values of some rows, and no others. A refused row keeps its value. Each change fills one batch.
    pub fn changes(&self, list: &str, lines: &[Line]) -> Vec<Change> {
        let values = lines.iter().filter_map(|line| {
            let key = &line.locator.key;
            let value = if line.is_accepted() { K::of(line) } else { self.get(list, key).cloned() };
            value.map(|value| (key.clone(), value))
        });
        let values: BTreeMap<_, _> = values.collect();
        if self.by_list.get(list).map_or(values.is_empty(), |stored| *stored == values) {
            return Vec::new();
        }
        let parts = chunks(Vec::from_iter(values), ENTRIES_PER_DOCUMENT).enumerate();
        let mut changes: Vec<_> = parts
            .map(|(number, values)| {
                let mut part = K::default();
                part.values().extend(values);
                Change::put(&format!("{list}/{number}"), Vec::new(), &part)
            })
            .collect();
        let surplus = self
            .documents
            .iter()
            .filter(|row| list_of(row) == list && changes.iter().all(|one| one.key != row.key));
        changes.extend(Vec::from_iter(surplus.map(|row| Change::delete::<K>(&row.key))));
        changes
    }
}

impl Details<'_> {
    /// Dates the rows' statuses. An unchanged one keeps its time, so a stale export does not take a returned device out of service again.
    pub fn date_statuses(&self, list: &str, lines: &mut [Line], now: Timestamp) {
        for line in lines {
            let stored = self.get(list, &line.locator.key).and_then(|one| one.service.as_ref());
            let reason = line.service.as_ref().and_then(|one| one.reason.as_ref());
            line.has_new_status = reason != stored.and_then(|one| one.reason.as_ref());
            if let Some(stated) = &mut line.service {
                stated.at = stored.filter(|_| !line.has_new_status).map_or(now, |one| one.at);
            }
        }
    }
}

impl Versions<'_> {
    /// The time of the first import with an entry's present firmware.
    pub(super) fn since(&self, entry: &ListEntry) -> Timestamp {
        let present = entry.asset.listed.value(Field::Software);
        let stored = self.get(&entry.list, &entry.locator.key);
        let same = stored.filter(|(version, _)| Some(version.as_str()) == present);
        same.map_or(entry.asset.listed_at, |(_, since)| *since)
    }

    /// Keeps the time of each unchanged version, so that another changed cell or a late join does not make it newer than another list's.
    pub fn carry_over(&self, lists: &Lists, tenant: &TenantId, list: &str, lines: &mut [Line]) {
        if lists.items(tenant).all(|item| item.list == list) {
            return;
        }
        let stored: HashMap<_, _> =
            lists.entries(tenant, list).map(|entry| (&entry.locator.key, entry)).collect();
        for line in lines {
            let version = line.listed.value(Field::Software);
            let same = stored
                .get(&line.locator.key)
                .filter(|entry| entry.asset.listed.value(Field::Software) == version);
            line.firmware_since = same.map(|entry| self.since(entry));
        }
    }
}
