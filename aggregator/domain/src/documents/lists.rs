//! The values of an equipment list's rows that its entries have no field for.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;

use super::{Kind, ServiceStatement};
use crate::state::inventory::annotations::{DeviceNote, Values};
use crate::state::inventory::evidence::Field;
use crate::state::storage::record::record;

/// The days on which some entries of a list were last confirmed by its source, under the key `LIST/NUMBER`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListDates {
    /// By the entry's key.
    pub days: BTreeMap<String, Timestamp>,
}

record!(ListDates { days });

impl Kind for ListDates {
    const NAME: &str = "list-dates";
    const VERSION: u16 = 1;
}

/// A row's host name and status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EntryDetails {
    /// In lower case; empty if the row has none.
    pub host_name: String,
    /// `None` if the row has no status.
    pub service: Option<ServiceStatement>,
}

record!(EntryDetails { host_name, service });

/// The details of some entries of a list, under the key `LIST/NUMBER`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListDetails {
    /// By the entry's key.
    pub entries: BTreeMap<String, EntryDetails>,
}

record!(ListDetails { entries });

impl Kind for ListDetails {
    const NAME: &str = "list-details";
    const VERSION: u16 = 1;
}

/// The firmware of some entries of a list, under the key `LIST/NUMBER`. An entry's own time moves with any change of the row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirmwareDates {
    /// By the entry's key: its version, and the time of the first import with that version.
    pub entries: BTreeMap<String, (String, Timestamp)>,
}

record!(FirmwareDates { entries });

impl Kind for FirmwareDates {
    const NAME: &str = "firmware-dates";
    const VERSION: u16 = 1;
}

/// A person's mapping of the words in a list's file, stored under the list's name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListMapping {
    /// Fields with their headings. An empty heading leaves the field out.
    pub columns: Vec<(String, String)>,
    /// The meaning of each status, by its letters and digits in lower case and without accents.
    pub statuses: BTreeMap<String, String>,
    /// The class of each description, or `none`, by the same kind of key.
    pub classes: BTreeMap<String, String>,
}

record!(ListMapping { columns, statuses, classes });

impl Kind for ListMapping {
    const NAME: &str = "list-mapping";
    const VERSION: u16 = 1;
}

/// The lists that a person has found right about one model's firmware.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirmwareLists {
    /// The time of the answer, by the list's name.
    pub confirmed: BTreeMap<String, Timestamp>,
}

record!(FirmwareLists { confirmed });

impl Kind for FirmwareLists {
    const NAME: &str = "firmware-lists";
    const VERSION: u16 = 1;
}

/// People's entries for a listed unit that no sensor has seen, under the key `SITE/UNIT`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnitLabels {
    /// At most one for each field.
    pub labels: Vec<(Field, String)>,
    /// Its tags and custom fields.
    pub values: Values,
    /// Oldest first.
    pub notes: Vec<DeviceNote>,
}

record!(UnitLabels { labels, values, notes });

impl UnitLabels {
    /// The label of a field.
    pub fn get(&self, field: Field) -> Option<&str> {
        self.labels.iter().find(|(own, _)| *own == field).map(|(_, value)| value.as_str())
    }

    /// Sets some labels. An empty value removes one.
    pub fn label(&mut self, values: &[(Field, String)]) {
        self.labels.retain(|(own, _)| values.iter().all(|(field, _)| field != own));
        self.labels.extend(values.iter().filter(|(_, value)| !value.is_empty()).cloned());
    }

    /// Adds tags and sets fields. An empty value clears a field.
    pub fn set(&mut self, values: &Values) {
        self.values.tags.retain(|tag| !values.tags.contains(tag));
        self.values.tags.extend_from_slice(&values.tags);
        self.values.fields.extend(values.fields.clone());
        self.values.fields.retain(|_, value| !value.is_empty());
    }

    /// Adds the entries of a later document about the same unit.
    pub fn merge(&mut self, later: Self) {
        self.label(&later.labels);
        self.set(&later.values);
        self.notes.extend(later.notes);
        self.notes.sort_by_key(|note| note.id);
    }
}

impl Kind for UnitLabels {
    const NAME: &str = "unit-labels";
    const VERSION: u16 = 1;
}

/// Exists from before the first command of an import or a removal until after its last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnfinishedImport {
    /// The number of its commands.
    pub parts: u64,
}

record!(UnfinishedImport { parts });

impl UnfinishedImport {
    /// The key for a list and the ID of an import.
    pub fn key(list: &str, import: u64) -> String {
        format!("{list}/{import:016x}")
    }
}

impl Kind for UnfinishedImport {
    const NAME: &str = "unfinished-import";
    const VERSION: u16 = 1;
}
