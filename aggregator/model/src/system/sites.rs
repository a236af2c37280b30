//! Sites.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;

/// A monitored facility.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Site)]
pub struct SiteView {
    /// Site ID, as used in URLs.
    #[schema(value_type = String, example = "st-jude")]
    pub id: SiteId,
    /// Display name.
    pub title: String,
    /// Site health: `ok`, `degraded` (a sensor is offline or sees no traffic), `silent` (all
    /// sensors are offline), `blind` (no sensor sees traffic), `unwatched` (no sensors), `retired` or
    /// `unknown` (this node has had no leader contact for five minutes).
    #[schema(value_type = String, example = "ok")]
    pub health: SiteHealth,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub defined_at: Time,
    /// Number of enrolled sensors, including revoked ones.
    pub sensors: u32,
    /// Number of devices seen at the site. A merged device counts once; external hosts do not count.
    pub devices: u64,
    /// Number of events at this site, deduplicated across sensors.
    pub events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    pub merged: u64,
    /// Time of the latest event, by the sensor's clock.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_event: Option<Time>,
    /// Time the latest batch was applied.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_received: Option<Time>,
    /// Time at which the site is retired automatically.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub ends_at: Option<Time>,
    /// Time at which the site was retired.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub retired_at: Option<Time>,
    /// The learning period in effect.
    pub learning_period_seconds: u64,
    /// End of the learning period, which starts with the site's first batch.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub learning_until: Option<Time>,
    /// Template of the links into the site's packet store.
    pub packet_link: Option<String>,
}

/// A site to create or rename.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSite {
    /// Site ID: up to 63 lower-case letters, digits and inner hyphens.
    #[schema(example = "st-jude")]
    pub site: String,
    /// Display name.
    #[schema(example = "St. Jude Hospital")]
    pub title: String,
    /// End date: the last day (UTC), an RFC 3339 time or a duration from now such as `30d`.
    pub ends_at: Option<String>,
}

/// A created or renamed site.
#[derive(Debug, Serialize, ToSchema)]
pub struct SiteDefined {
    /// Site ID, as used in URLs.
    pub id: String,
    /// Display name.
    pub title: String,
    /// The end date, if the request set one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub ends_at: Option<Time>,
}

/// A site's end date.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteEndDate {
    /// The last day (UTC), an RFC 3339 time or a duration from now such as `30d`; `null` for none.
    #[schema(example = "2099-03-31")]
    pub ends_at: Option<String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// A site to retire.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteRetirement {
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
    /// What became of the devices that only retired sites have seen.
    #[serde(default)]
    #[schema(inline)]
    pub equipment: Equipment,
}

/// `moved` devices count again when another site sees them. `retired` ones get that lifecycle.
#[derive(Debug, Default, Deserialize, PartialEq, Eq, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Equipment {
    #[default]
    Moved,
    Retired,
}

/// The reason for reopening a site.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteReason {
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

wardmesh_common::closed_set! {
    pub enum SiteHealth {
        Ok = "ok",
        Degraded = "degraded",
        Silent = "silent",
        Blind = "blind",
        Unwatched = "unwatched",
        Retired = "retired",
        Unknown = "unknown",
    }
}
