//! Whether equipment is in service.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;

/// Whether a device is in service.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
pub struct ServiceState {
    /// `in-service` or `out-of-service`.
    #[schema(value_type = String, example = "in-service")]
    pub service_state: ServiceStatus,
    /// The present or coming time out of service, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_of_service: Option<OutOfService>,
}

/// A time out of service.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
pub struct OutOfService {
    /// A person's reason, or the status in an equipment list.
    pub reason: String,
    /// Start time.
    #[schema(value_type = String, format = DateTime)]
    pub from: Time,
    /// End time, if one is set.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
    /// `list` or `person`.
    #[schema(value_type = String, example = "list")]
    pub source: ServiceSource,
}

/// A new service state.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewServiceState {
    /// `in-service` or `out-of-service`.
    pub state: String,
    /// One line of up to 128 bytes. Required for `out-of-service`.
    pub reason: Option<String>,
    /// The first day in UTC, an RFC 3339 time or a span such as `14d`. Defaults to now.
    pub from: Option<String>,
    /// The last day, in the same forms. Without it, the state lasts until the device returns.
    pub until: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum ServiceStatus { InService = "in-service", OutOfService = "out-of-service" }
    pub enum ServiceSource { List = "list", Person = "person" }
}
