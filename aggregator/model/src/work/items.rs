//! Work items, accepted risks and deadlines.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::members::{Change, Time, given};
use crate::sets::{Disposition, Progress, Severity, Urgency};
use crate::work::tickets::TicketView;

/// A task with an owner and a due date.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = WorkItem)]
pub struct WorkView {
    /// Its number.
    pub id: u64,
    /// Title.
    pub title: String,
    /// `advisory`, `recall`, `remedy`, `finding` or `selection`.
    #[schema(value_type = String, example = "advisory")]
    pub kind: WorkKind,
    /// The ID of the advisory, recall or finding, or the key of the remedy.
    pub subject: String,
    /// Its sites; empty for all.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// The sites that have open units.
    #[schema(value_type = BTreeSet<String>)]
    pub open_sites: BTreeSet<SiteId>,
    /// Severity. It sets the default due date of work without an urgency.
    #[schema(value_type = String, example = "low")]
    pub severity: Severity,
    /// `now`, `soon` or `routine`: that of its action or advisory. Null if it is closed, or addresses no open vulnerability.
    #[schema(value_type = Option<String>)]
    pub urgency: Option<Urgency>,
    /// `open`, `overdue` or `closed`.
    #[schema(value_type = String, example = "open")]
    pub status: WorkStatus,
    /// Responsible person or team.
    pub owner: Option<String>,
    /// The name of that person or team; null if the owner is unknown or disabled.
    pub owner_name: Option<String>,
    /// Due time.
    #[schema(value_type = String, format = DateTime)]
    pub due: Time,
    /// Number of a ticket in another system.
    pub ticket: Option<String>,
    /// Link to that ticket.
    pub ticket_url: Option<String>,
    /// The tickets that connectors follow.
    pub tickets: Vec<TicketView>,
    /// Firmware that ends a recall.
    pub fixed_version: Option<String>,
    /// Units that count, which are all but the removed ones.
    pub total: usize,
    /// Units that are fixed or done.
    pub done: usize,
    /// Those of them that report a fixed version themselves.
    pub confirmed: usize,
    /// Units whose exposure is accepted or mitigated, or that are out of service.
    pub deferred: usize,
    /// Units that need the work and exceed the 5,000 that an item lists.
    pub untracked: u32,
    /// Notes, oldest first.
    pub notes: Vec<WorkNote>,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub created_at: Time,
    /// Creator.
    pub created_by: String,
    /// Closing time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub closed_at: Option<Time>,
    /// The caller lacks some of its sites, and can only mark its own units.
    pub read_only: bool,
}

/// The open work item of an action.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ActionWork {
    /// Its number.
    pub id: u64,
    /// `open` or `overdue`.
    #[schema(value_type = String, example = "open")]
    pub status: WorkStatus,
    /// Responsible person or team.
    pub owner: Option<String>,
    /// The name of that person or team.
    pub owner_name: Option<String>,
    /// Due time.
    #[schema(value_type = String, format = DateTime)]
    pub due: Time,
    /// Units that count.
    pub total: usize,
    /// Units that are fixed or done.
    pub done: usize,
}

/// A note on a work item.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct WorkNote {
    /// Time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Author.
    pub by: String,
    /// Text.
    pub text: String,
}

/// A decision to accept or mitigate an exposure.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Acceptance)]
pub struct AcceptanceView {
    /// Its ID.
    pub id: String,
    /// Advisory ID.
    pub advisory: String,
    /// `accepted` or `mitigated`.
    #[schema(value_type = String, example = "accepted")]
    pub state: Disposition,
    /// `device`, `model`, or `listed` for equipment that no sensor has seen.
    #[schema(value_type = String, example = "device")]
    pub scope: AcceptanceScope,
    /// Device ID, for the scope `device`.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Name of the device or model.
    pub name: String,
    /// Sites; empty for all.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Reason.
    pub reason: String,
    /// Who decided.
    pub by: String,
    /// When.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Expiry; null for none.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
    /// Whether it has expired.
    pub expired: bool,
}

/// A new work item. Exactly one of `advisory`, `recall`, `remedy`, `finding`, `devices` and `filter` is required.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWorkItem {
    /// Advisory ID or CVE.
    pub advisory: Option<String>,
    /// Recall number.
    pub recall: Option<String>,
    /// A `key` of `/risks/actions`.
    pub remedy: Option<String>,
    /// ID of an incident or another finding.
    pub finding: Option<String>,
    /// Device IDs. Work on a selection needs a title.
    #[serde(default)]
    pub devices: Vec<String>,
    /// A selection by the filters of `/devices`, such as `class=infusion-pump&location=ICU`. It is evaluated once.
    pub filter: Option<String>,
    /// Sites; by default all of the caller's.
    #[serde(default)]
    pub sites: Vec<String>,
    /// For a recall: the firmware from which a unit counts as fixed.
    pub fixed_version: Option<String>,
    /// Title; by default that of the subject.
    pub title: Option<String>,
    /// Responsible person or team.
    pub owner: Option<String>,
    /// A date, which means its end in UTC, an RFC 3339 time, or a span such as `14d`. By default it follows from the urgency, or else the severity.
    pub due: Option<String>,
    /// Number of a ticket in another system.
    pub ticket: Option<String>,
    /// HTTP or HTTPS link to that ticket.
    pub ticket_url: Option<String>,
    /// A first note. Do not include patient names.
    pub note: Option<String>,
}

/// A change to a work item. Omitted fields are unchanged, and `null` clears the owner or ticket.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WorkUpdate {
    /// Title.
    pub title: Option<String>,
    /// Responsible person or team.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub owner: Change<String>,
    /// A date, an RFC 3339 time, or a span from now such as `14d`.
    pub due: Option<String>,
    /// Number of a ticket in another system.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub ticket: Change<String>,
    /// HTTP or HTTPS link to that ticket.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub ticket_url: Change<String>,
    /// A note to add. Closing an item with open units requires one.
    pub note: Option<String>,
    /// `closed` or `open`.
    pub status: Option<String>,
    /// Units to mark as done, by ID.
    pub done: Vec<String>,
    /// Units to reopen, by ID.
    pub reopen: Vec<String>,
}

/// The deadlines for flaws, and how well work has met its due dates.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[schema(as = Deadlines)]
pub struct DeadlinesView {
    /// Days for the urgency `now`.
    pub now: u16,
    /// Days for `soon`.
    pub soon: u16,
    /// Days for `routine`.
    pub routine: u16,
    /// Units that were finished by their due date, in the last quarter.
    pub met: u64,
    /// Units that were finished late in that time, or are still open after their due date.
    pub missed: u64,
    /// `met` as a percentage of both, rounded down; null if there are none.
    pub met_percent: Option<u64>,
}

/// New deadlines. An absent one stays.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeadlinesChange {
    /// Days for the urgency `now`.
    pub now: Option<u16>,
    /// Days for `soon`.
    pub soon: Option<u16>,
    /// Days for `routine`.
    pub routine: Option<u16>,
}

/// A request for a ticket.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTicket {
    /// Name of the connector; required if several could make it.
    pub connector: Option<String>,
    /// Replace a ticket that is `replaceable`.
    #[serde(default)]
    pub again: bool,
}

/// One device or listed unit of a work item.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = WorkUnit)]
pub struct UnitView {
    /// Device ID, or an ID that starts with `asset_` if `seen` is false.
    pub device: String,
    /// Whether a sensor has seen it.
    pub seen: bool,
    /// Display name.
    pub name: String,
    /// Site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// `open`, `fixed` (it reports a fixed version), `done` (by a person or a list), `deferred` or `removed`.
    #[schema(value_type = String, example = "open")]
    pub state: Progress,
    /// Why it has that state.
    pub reason: Option<String>,
    /// The person who set the state.
    pub by: Option<String>,
    /// When the state was set.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Current firmware.
    pub firmware: Option<String>,
    /// Serial number.
    pub serial: Option<String>,
    /// Asset tag.
    pub asset_tag: Option<String>,
    /// Location within the site.
    pub location: Option<String>,
    /// Switch and port, or access point.
    pub attachment: Option<String>,
    /// When a sensor last saw it.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_seen: Option<Time>,
    /// Starts of two-hour windows in which it was observed idle in the last four weeks, such as `Tue 03:00`. Empty if none is known.
    /// Confirm at the bedside.
    pub idle: Vec<String>,
}

wardmesh_common::closed_set! {
    pub enum WorkKind {
        Advisory = "advisory",
        Recall = "recall",
        Remedy = "remedy",
        Finding = "finding",
        Selection = "selection",
    }
    pub enum WorkStatus { Open = "open", Overdue = "overdue", Closed = "closed" }
    pub enum AcceptanceScope { Device = "device", Model = "model", Listed = "listed" }
}
