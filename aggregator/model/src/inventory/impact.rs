//! The devices that an outage would affect.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::DeviceId;

use crate::ToSchema;
use crate::inventory::utilisation::{NamedUnit, QuietWindow};
use crate::members::Time;
use crate::system::data_gaps::PeriodWithoutData;

/// What an outage would interrupt.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Impact {
    /// Name of the server, switch or access point.
    pub name: String,
    /// Its device ID, if it is in the inventory.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Time of the outage.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Its local hour of the week, such as `Tue 14:00`.
    pub hour: String,
    /// Time zone of `hour` and `quietest`.
    pub tz: String,
    /// Start of the history.
    #[schema(value_type = String, format = DateTime)]
    pub since: Time,
    /// Medical devices that would lose it.
    pub medical_devices: usize,
    /// Those that support life.
    pub life_support: usize,
    /// The first that applies: `life-support`, `medical`, `unidentified`, `unplaced`, `too-early`, `data-gaps` or `none`.
    #[schema(value_type = String, example = "none")]
    pub dependents: Dependents,
    /// Those that are usually in use at that hour.
    pub usually_in_use: f64,
    /// Those whose use at that hour is unknown.
    pub unknown: u32,
    /// The quietest spans. A device of unknown use counts as in use.
    pub quietest: Vec<QuietWindow>,
    /// The first 5,000 medical devices: life support first, then the busiest.
    pub devices: Vec<Affected>,
    /// The first 5,000 dependent hosts without a specific class, which may be medical.
    pub unidentified: Vec<NamedUnit>,
    /// True if under a week of traffic is stored, so that an empty answer does not show that nothing depends on it.
    pub short_history: bool,
    /// The periods of the history for which its site lacks data.
    pub without_data: Vec<PeriodWithoutData>,
    /// For a switch, access point or router: the medical devices without a known port, any of which may depend on it.
    pub unplaced: usize,
    /// What could not be checked.
    pub not_checked: Vec<String>,
    /// A warning to show with the answer.
    pub caution: String,
}

/// A medical device that would lose a server, switch or access point.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Affected {
    #[serde(flatten)]
    pub device: NamedUnit,
    /// Device class.
    pub class: String,
    /// Its location.
    pub location: Option<String>,
    /// Whether it supports life.
    pub life_support: bool,
    /// `attached`, `traffic`, or `reported` for a unit whose messages it sends on.
    #[schema(value_type = String, example = "attached")]
    pub through: Dependence,
    /// The share of observed weeks in which it was in use at that hour, from 0 to 1; null if it was observed too little.
    pub usually_in_use: Option<f64>,
}

wardmesh_common::closed_set! {
    pub enum Dependents {
        LifeSupport = "life-support",
        Medical = "medical",
        Unidentified = "unidentified",
        Unplaced = "unplaced",
        TooEarly = "too-early",
        DataGaps = "data-gaps",
        None = "none",
    }
    pub enum Dependence { Attached = "attached", Traffic = "traffic", Reported = "reported" }
}
