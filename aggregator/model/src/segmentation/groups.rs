//! Device groups that firewalls fetch.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;

/// A device group.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = DeviceGroup)]
pub struct GroupView {
    /// Group name.
    pub name: String,
    /// Site ID; null for all sites.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// The policy or patch whose approved devices are the members.
    pub policy: Option<String>,
    /// The query string of the device filter that selects the members.
    pub filter: Option<String>,
    /// How the members are chosen.
    pub notice: String,
    /// A filter's listed devices at its latest evaluation.
    pub devices: Option<usize>,
    /// A filter's devices that have not matched for a day yet.
    pub joining: Option<usize>,
    /// A filter's medical devices that no longer match and are still listed.
    pub leaving: Option<usize>,
    /// Why the feed answers an error, if its policy has no approval at the site.
    pub problem: Option<String>,
    /// Path of the feed.
    pub feed: String,
    /// Its whole address. It starts with `http.public_url`, or else with the address at which the node was asked.
    pub feed_url: String,
    /// Expiry time of the token.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// Time of the latest fetch with the group's token, accurate to ten minutes.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub fetched_at: Option<Time>,
    /// Address of that client.
    pub fetched_by: Option<String>,
    /// User who created the group.
    pub by: String,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// A new token, shown once and not stored. Send it as the password of HTTP Basic, or as a bearer token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
}

/// A new device group. Either `policy` or `filter` is required.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGroup {
    /// Up to 63 letters, digits, `-` and `_`.
    pub name: String,
    /// Site ID. A policy needs one; a filter covers all sites by default.
    pub site: Option<String>,
    /// Name of a policy or patch that is approved at the site.
    pub policy: Option<String>,
    /// Terms of the filter language, or filters of `GET /devices` as a query string.
    #[schema(example = "class:infusion-pump risk:high")]
    pub filter: Option<String>,
    /// Token lifetime; by default 365 days.
    pub ttl: Option<String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// A group's new token lifetime.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RenewGroup {
    /// Lifetime from now; by default 365 days.
    pub ttl: Option<String>,
    /// Also replace the token. The old one stays valid for at most seven days.
    pub rotate: bool,
    /// Reason for the audit log.
    pub reason: String,
}
