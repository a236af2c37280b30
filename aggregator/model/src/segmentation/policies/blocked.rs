//! The calls that a policy blocks, and the use of its rules.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{BlockedVerdict, Direction};

/// The blocked calls of one service between the devices and one network.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct BlockedCalls {
    /// Identifies them at their site.
    pub id: String,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// `interruption` or `violation`, after the finding that they raise, or `stopped` for a stranger's or a covered computer's.
    #[schema(value_type = String, example = "violation")]
    pub verdict: BlockedVerdict,
    /// The reason to take an interruption for care, or that the calls are a computer's.
    pub reason: Option<String>,
    /// `outbound` if a device called, else `inbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: Direction,
    /// Such as `tcp 4601`.
    pub service: String,
    /// The peers' subnet.
    pub network: String,
    /// Its name, or else its prefix.
    pub network_name: String,
    /// The peers' addresses.
    pub peers: Vec<String>,
    /// Their names, in the same order.
    pub peer_names: Vec<String>,
    /// Number of the policy's devices.
    pub devices: usize,
    /// Time of the last packet.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// The entry that blocks them.
    pub entry: String,
}

/// The blocked calls to allow.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AllowCalls {
    /// Site ID.
    pub site: String,
    /// Their ID in the list of blocked calls.
    pub call: String,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// One entry of a policy.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct RuleUse {
    /// Its position, from 1.
    pub number: u32,
    /// Such as `allow outbound role:pacs tcp 104`.
    pub entry: String,
    /// Time of the last recorded packet that it decides on; null if there is none.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_used: Option<Time>,
}
