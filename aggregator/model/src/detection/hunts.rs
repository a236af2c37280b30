//! Searches for indicators of compromise, and their hits.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{Cause, EventRef, HuntState, IndicatorKind};

/// A hunt query.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewHunt {
    /// Up to 100,000 indicators of compromise (IOCs), plain or defanged: IP addresses, CIDR ranges,
    /// domain names, URLs, JA4 fingerprints and SHA-256 certificate hashes. Valid periods may follow a plain one, as ` FROM..UNTIL` in Unix seconds.
    #[serde(default)]
    #[schema(example = json!(["203.0.113.7", "evil.example"]))]
    pub indicators: Vec<String>,
    /// A STIX 2 bundle or a MISP event with additional indicators.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    pub stix: Option<Value>,
    /// The text of a STIX, MISP, CSV, hosts or plain file with additional indicators.
    #[serde(default)]
    pub file: Option<String>,
    /// Start time: RFC 3339, or relative such as `-30d`. Defaults to all retained events.
    #[serde(default)]
    pub since: Option<String>,
    /// Sites to search. Defaults to all sites of the caller.
    #[serde(default)]
    pub sites: Vec<String>,
    /// Report hits without raising findings.
    #[serde(default)]
    pub lookup: bool,
    /// Keep matching new traffic until `expires`.
    #[serde(default)]
    pub watch: bool,
    /// End of the watch, within a year: RFC 3339, or a duration such as `7d`. Defaults to `30d`.
    #[serde(default)]
    pub expires: Option<String>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}

/// A search of stored events for indicators of compromise (IOCs).
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Hunt)]
pub struct HuntView {
    /// Hunt ID.
    pub id: u64,
    /// Hunt status: `running`, `watching`, `done`, or `lost` if the node that searched the archive
    /// stopped. Start a lost hunt again.
    #[schema(value_type = String, example = "running")]
    pub state: HuntState,
    /// The first 1,024 indicators searched for.
    pub indicators: Vec<String>,
    /// Number of indicators searched for.
    pub indicator_count: u32,
    /// Searched sites; empty for all.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Whether hits raise no findings.
    pub lookup: bool,
    /// End of the watch; null if new traffic is not matched.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires: Option<Time>,
    /// Start of the requested time range.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub since: Option<Time>,
    /// Periods that could not be searched, because their events are deleted, unrecorded or unavailable, or a site had no data.
    /// Complete once the hunt is no longer `running`.
    pub unsearched: Vec<UnsearchedPeriod>,
    /// Whether ClickHouse was unavailable or lacked events. Repeat such a hunt when it has recovered.
    pub incomplete: bool,
    /// Number of events scanned.
    pub events: u64,
    /// Number of listed hits, counting each indicator once per site.
    pub met: u32,
    /// Whether the limit of listed hits was reached.
    pub truncated: bool,
    /// Hits by indicator and site; empty in list responses.
    pub hits: Vec<HitView>,
    /// Entries that are not searched for as written; only in the answer that starts a hunt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remarks: Option<IndicatorRemarks>,
    /// The connector whose threat feed it follows.
    pub feed: Option<String>,
    /// Reason for the hunt.
    pub reason: String,
    /// User who started the hunt.
    pub by: String,
    /// Start time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// The entries of a list that are not searched for as written.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct IndicatorRemarks {
    /// Number of entries that were left out.
    pub skipped_count: usize,
    /// The first 1,000 of them, each with the reason.
    pub skipped: Vec<String>,
    /// Number of entries that match more than they say, such as a URL, which matches its host.
    pub widened_count: usize,
    /// The first 1,000 of them.
    pub widened: Vec<String>,
}

/// A period that a hunt could not search.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct UnsearchedPeriod {
    /// The site that had no data; null for a period of all sites.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// For a site: `not-begun`, `not-seen` or `incomplete`, as in `meta.without_data`.
    #[schema(value_type = Option<String>)]
    pub cause: Option<Cause>,
    /// Start; null for all earlier time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Time>,
    /// End.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
}

/// The matches of one indicator at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Hit)]
pub struct HitView {
    /// Matched indicator.
    pub indicator: String,
    /// Indicator type: `address`, `network`, `domain`, `client` (JA4) or `certificate`.
    #[schema(value_type = String, example = "address")]
    pub kind: IndicatorKind,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Number of matching events.
    pub count: u64,
    /// Time of the earliest matching event.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the latest matching event.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// IDs of up to 256 matching devices.
    #[schema(value_type = Vec<String>)]
    pub devices: Vec<DeviceId>,
    /// Whether further devices matched.
    pub more_devices: bool,
    /// Those of the devices that only got the address in a DNS answer, and were not seen to contact it.
    #[schema(value_type = Vec<String>)]
    pub dns_answer_only: Vec<DeviceId>,
    /// Names or addresses of the first three devices. Devices that only got a DNS answer are named only if there is no other.
    pub device_names: Vec<String>,
    /// ID of the first matching event in commit order.
    #[schema(value_type = String, example = "evt_412-0-17")]
    pub evidence: EventRef,
}
