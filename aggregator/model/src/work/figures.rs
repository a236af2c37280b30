//! The headline figures and their history.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::inventory::device_row::RiskView;

/// A figure's value now and earlier. An earlier one is null if it was not measured.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct FigureValues {
    /// The present value; null for a median of nothing.
    pub value: Option<u64>,
    /// For a count of devices: the present value with the listed equipment that no sensor has seen. Units that may be unjoined devices of their model or class count once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub with_listed: Option<u64>,
    /// The value at the end of the UTC day seven days ago.
    pub week_ago: Option<u64>,
    /// The value 30 days ago.
    pub month_ago: Option<u64>,
    /// The value 91 days ago.
    pub quarter_ago: Option<u64>,
}

/// One headline figure.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Figure)]
pub struct FigureView {
    /// Its name in the history, such as `vulnerable`.
    pub key: String,
    /// Its name for people.
    pub title: String,
    /// The console page that lists what it counts.
    pub list: String,
    /// Whether it is a part of `medical_devices`.
    pub share: bool,
    /// Whether it counts devices, which `/figures/changes` compares with those of a week ago.
    pub counts_devices: bool,
    #[serde(flatten)]
    pub values: FigureValues,
    /// The count at each site. What is at several sites counts at each.
    pub sites: BTreeMap<String, FigureValues>,
}

/// The figures at the end of one UTC day.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FigureDay {
    /// The date, such as `2026-03-01`.
    pub date: String,
    /// Whether the values were imported, and not measured here. An import ignores it.
    #[serde(default)]
    pub imported: bool,
    /// The value of each figure, by its key.
    pub values: BTreeMap<String, u64>,
}

/// Earlier figures of a site or of the tenant.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FigureImport {
    /// Site ID. Omit for all sites together.
    pub site: Option<String>,
    /// Days of the last 400 that have no figures yet.
    pub days: Vec<FigureDay>,
    /// The IDs of the devices that some figures counted, by date and then by the figure's key. Only the last seven days can have them.
    #[serde(default)]
    pub devices: BTreeMap<String, BTreeMap<String, Vec<String>>>,
}

/// A device that a figure counts now or counted a week ago, but not both.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FigureChange {
    /// Device ID.
    #[schema(value_type = String, example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: DeviceId,
    /// `added` if the figure counts it now, else `removed`.
    #[schema(value_type = String, example = "added")]
    pub change: Movement,
    /// Its present state; null if it was deleted or has left the caller's sites.
    pub device: Option<ChangedDevice>,
}

/// The present state of a device behind a change.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ChangedDevice {
    /// Display name.
    pub name: String,
    /// Device class.
    pub class: Option<String>,
    /// Physical location, or else the care area.
    pub location: Option<String>,
    /// Sites of the device.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Whether it was first seen within the week.
    pub new: bool,
    /// Whether it is retired.
    pub retired: bool,
    /// Risk score and its reasons.
    pub risk: RiskView,
}

wardmesh_common::closed_set! {
    pub enum Movement { Added = "added", Removed = "removed" }
}
