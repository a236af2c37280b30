//! How much devices are used.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::members::Time;
use crate::sets::Signal;

/// A device's use.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Utilisation {
    /// The device.
    pub device: NamedUnit,
    /// Whether a sensor saw it in the last 15 minutes.
    pub online: bool,
    /// Time when a sensor last saw it.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// `in-use`, `idle` or `unknown`.
    #[schema(value_type = String, example = "in-use")]
    pub state: UseState,
    /// The grounds for `state`.
    pub reason: String,
    /// What shows its use: `examinations`, `infusions` or `measurements`. Null if its class is not measured.
    #[schema(value_type = Option<String>)]
    pub signal: Option<Signal>,
    /// Start of the history.
    #[schema(value_type = String, format = DateTime)]
    pub since: Time,
    /// Time zone of `week`, `days` and `quietest`.
    pub tz: String,
    #[serde(flatten)]
    pub totals: UseTotals,
    /// The days from Monday to Sunday.
    pub week: Vec<WeekdayUse>,
    /// The dates with observed minutes.
    pub days: Vec<DayOfUse>,
    /// Its quietest spans of two hours.
    pub quietest: Vec<QuietWindow>,
    /// A warning to show with the answer.
    pub caution: String,
}

#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct UseTotals {
    /// Minutes for which its use is known.
    pub observed_minutes: u64,
    /// Minutes in use.
    pub minutes_in_use: u64,
    /// Examinations, or an analyser's orders.
    pub examinations: u64,
}

/// A day of the week.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct WeekdayUse {
    /// Such as `Mon`.
    pub day: String,
    /// The mean minutes in use for each of its 24 hours, rounded up; null if the hour was never observed.
    pub minutes: Vec<Option<u16>>,
}

/// One date's totals.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DayOfUse {
    /// Local date.
    pub date: String,
    #[serde(flatten)]
    pub totals: UseTotals,
}

/// The units of one model or class, or of one class at one site.
#[derive(Clone, Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct FleetUse {
    /// Site ID, with `by=site`.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Device class.
    pub class: String,
    /// Vendor, with `by=model` and if it is known.
    pub vendor: Option<String>,
    /// Model, with `by=model` and if it is known.
    pub model: Option<String>,
    /// Units that were seen in the span.
    pub units: u32,
    /// Units that were in use at least once.
    pub used: u32,
    /// Units that were never in use, and were observed idle for at least half of the span.
    pub never_used: u32,
    /// Units that were observed too little to tell. They may have been in use at the peak.
    pub unknown: u32,
    /// The most units that were in use within one hour; null if no use was seen.
    pub peak: Option<u32>,
    /// Start of the latest such hour.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub peak_at: Option<Time>,
    /// Minutes in use, as a percentage of the observed minutes; null below four observed hours for each used unit.
    pub percent_in_use: Option<u64>,
    /// Observed minutes, as a percentage of all units' minutes.
    pub percent_observed: u64,
    /// Examinations, or analysers' orders.
    pub examinations: u64,
    /// The first 1,000 units that were never used.
    pub never_used_units: Vec<NamedUnit>,
    /// A warning to show with the answer.
    pub caution: String,
}

/// A device by ID and name.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct NamedUnit {
    /// Device ID.
    #[schema(value_type = String, example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: DeviceId,
    /// Its most recognisable name.
    pub display_name: String,
}

/// A recurring span with little use.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct QuietWindow {
    /// Day of the week on which it starts.
    pub day: String,
    /// Local start time.
    pub from: String,
    /// Local end time.
    pub to: String,
    /// Devices that are usually in use in its busiest hour.
    pub usually_in_use: f64,
    /// Devices whose use in that hour is unknown.
    pub unknown: u32,
}

wardmesh_common::closed_set! {
    pub enum UseState { InUse = "in-use", Idle = "idle", Unknown = "unknown" }
}
