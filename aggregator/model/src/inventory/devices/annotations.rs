//! What people have added to a device.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ToSchema;
use crate::inventory::device_row::AttachmentView;
use crate::members::Time;

/// A note on a device.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
pub struct DeviceNote {
    /// Note ID.
    pub id: u64,
    /// Time it was added.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Author.
    pub by: String,
    /// The note.
    pub text: String,
}

/// A device's attachment and the hospital's own records of it.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
#[schema(as = DeviceContext)]
pub struct SurroundingsView {
    /// The switch port or access point; null if no source has reported one.
    pub attachment: Option<AttachmentView>,
    /// Tags from people, equipment lists and label rules.
    pub tags: Vec<String>,
    /// Values of custom fields.
    pub fields: BTreeMap<String, String>,
    /// Notes, oldest first.
    pub notes: Vec<DeviceNote>,
    /// For an inherited `owner`, `location` or `care_area`, the rule or switch that gives it.
    pub inherited: BTreeMap<String, String>,
}

/// A change to a device's notes, tags and custom fields.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewAnnotations {
    /// Tags to add.
    pub add_tags: Vec<String>,
    /// Tags to remove. One that a rule or an equipment list gives stays.
    pub remove_tags: Vec<String>,
    /// Values of custom fields; `null` clears one.
    #[schema(value_type = Object)]
    pub fields: BTreeMap<String, Value>,
    /// A note of up to 2,000 bytes. Do not name patients.
    pub note: String,
    /// ID of a note to remove.
    pub remove_note: Option<u64>,
}
