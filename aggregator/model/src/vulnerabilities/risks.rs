//! Ranked devices and actions, and the trend of risk.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::inventory::device_row::{InEffect, RiskView};
use crate::members::Time;
use crate::sets::{RemedyKind, Urgency};
use crate::work::items::ActionWork;

/// The change of one site's rates, in percentage points. A change is null if either day had no such device.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SiteChange {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Time of the earliest measurement of the last 30 days.
    #[schema(value_type = String, format = DateTime)]
    pub since: Time,
    /// Time of the latest hourly measurement.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// Medical devices without a known model.
    pub without_model: Option<i64>,
    /// Medical devices that no equipment list has.
    pub unlisted: Option<i64>,
    /// Medical devices with an open exposure.
    pub exposed: Option<i64>,
    /// Other medical devices that could not be checked fully.
    pub unchecked: Option<i64>,
    /// Devices under a deployed policy.
    pub segmented: Option<i64>,
    /// Change in the number of overdue work items.
    pub overdue_work: i64,
}

/// The risk of the devices that were known on one day.
#[derive(Debug, Serialize, ToSchema)]
pub struct RiskDay {
    /// UTC date.
    pub date: String,
    /// Time of the day's last measurement; null for today, which is computed for each request.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub measured_at: Option<Time>,
    /// Devices seen on the network, without external hosts.
    pub devices: u64,
    /// Mean risk score.
    pub mean_score: f64,
    /// Highest risk score.
    pub max_score: u8,
    /// Devices at each risk level.
    pub levels: BTreeMap<String, u64>,
}

/// A device in the risk ranking.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct RankedDevice<'a> {
    /// Device ID; null if `seen` is false.
    #[schema(value_type = Option<String>)]
    pub id: Option<DeviceId>,
    /// The device ID, or for a CMMS entry the `asset_` ID that `/exposures` gives it.
    pub equipment: String,
    /// The assigned name, or else a host name, AE title, asset tag, serial number or address.
    pub name: String,
    /// False for CMMS equipment that was not seen on the network.
    pub seen: bool,
    /// Most recent IP address, preferring IPv4.
    pub ip: Option<String>,
    /// MAC address.
    pub mac: Option<String>,
    /// Device class.
    pub class: Option<String>,
    /// Manufacturer.
    pub vendor: Option<Cow<'a, str>>,
    /// Model name.
    pub model: Option<Cow<'a, str>>,
    /// Firmware version.
    pub firmware: Option<Cow<'a, str>>,
    /// Serial number.
    pub serial: Option<Cow<'a, str>>,
    /// Hospital asset tag.
    pub asset_tag: Option<Cow<'a, str>>,
    /// Physical location, or else the care area.
    pub location: Option<Cow<'a, str>>,
    /// Sites of the device.
    pub sites: Vec<Cow<'a, str>>,
    /// Risk score and its reasons.
    pub risk: RiskView,
    /// The values that lists and pages show.
    pub in_effect: InEffect,
    /// Remedies, the most effective first.
    pub actions: Vec<String>,
    /// The same remedies, with their kinds.
    #[serde(default)]
    #[schema(required = true)]
    pub remedies: Vec<DeviceRemedy>,
}

/// One remedy for one device.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct DeviceRemedy {
    /// As in `/risks/actions`.
    #[schema(value_type = String, example = "update")]
    pub kind: RemedyKind,
    /// The instruction, with the display name of its rule.
    pub display_title: String,
}

/// A remedy and the devices that need it.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct RankedAction {
    /// The instruction.
    pub action: String,
    /// Names the remedy in the device filter `remedy` and in work items.
    pub key: String,
    /// `update`, `mitigate`, `verify`, `investigate`, `replace`, `disable`, `encrypt`, `block_inbound`
    /// or `restrict_outbound`.
    #[schema(value_type = String, example = "update")]
    pub kind: RemedyKind,
    /// The product, operating system, protocol or rule; empty for internet access.
    pub subject: String,
    /// The version to update to.
    pub version: Option<String>,
    /// Number of devices.
    pub devices: u64,
    /// Those of them that an equipment list has and no sensor has seen.
    pub listed: u64,
    /// The word for one of them, such as `infusion pump`, or `device` if their classes differ.
    pub noun: String,
    /// The instruction without the number of devices.
    pub title: String,
    /// `title` with the display name of its rule.
    #[serde(default)]
    #[schema(required = true)]
    pub display_title: String,
    /// Points of risk that this action alone removes, summed over the devices.
    pub reduction: u64,
    /// Highest risk score among the devices.
    pub max_risk: u8,
    /// When to act on the most urgent flaw that it addresses: `now`, `soon` or `routine`. Null if it addresses none.
    #[schema(value_type = Option<String>)]
    pub urgency: Option<Urgency>,
    /// The days within which to act, by that urgency.
    pub act_within_days: Option<u16>,
    /// IDs of the advisories that it addresses.
    pub advisories: Vec<String>,
    /// IDs of the advisories that the version leaves open.
    pub stays_open: Vec<String>,
    /// A source's words for the step, or the doubt to settle.
    pub detail: Option<String>,
    /// Names of the five devices at most risk.
    pub examples: Vec<String>,
    /// The open work items for it, or for one of its advisories.
    pub work: Vec<ActionWork>,
}
