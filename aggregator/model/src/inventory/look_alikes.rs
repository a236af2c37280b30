//! Answers about devices that look alike.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;

/// An answer about the hosts that share a service and a maker of network interfaces.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = LookAlikeAnswer)]
pub struct AnswerView {
    /// Answer ID.
    pub id: String,
    /// The service, as in the device field `looks_like`.
    pub service: String,
    /// The service in words.
    pub title: String,
    /// The registrants of the MAC addresses, as in the device field `mac_vendor`.
    pub registrants: Vec<String>,
    /// A class, `mixed` or `ignore`.
    pub answer: String,
    /// Manufacturer; null if unknown.
    pub vendor: Option<String>,
    /// Model; null if unknown.
    pub model: Option<String>,
    /// The sites that it is limited to; empty for all.
    pub sites: Vec<String>,
    /// Number of devices that it covers.
    pub devices: u32,
    /// The author.
    pub by: String,
    /// Time of the answer.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// An answer to store.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = NewLookAlikeAnswer)]
#[serde(deny_unknown_fields)]
pub struct AnswerBody {
    /// The service, as in the device field `looks_like`.
    #[schema(example = "tcp/7410")]
    pub service: String,
    /// The registrants that it covers, as in the device field `mac_vendor`; at most 16.
    pub registrants: Vec<String>,
    /// A class; `mixed` if the units differ; `ignore` if they are no equipment.
    #[schema(example = "infusion-pump")]
    pub answer: String,
    /// Manufacturer, at most 128 bytes.
    pub vendor: Option<String>,
    /// Model, at most 128 bytes.
    pub model: Option<String>,
    /// The sites that it is limited to. By default, all of the caller's.
    #[serde(default)]
    pub sites: Vec<String>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}
