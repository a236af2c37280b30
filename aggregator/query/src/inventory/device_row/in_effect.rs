//! The values in effect of one device, as the API shows them.

use serde::Serialize;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Criticality;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_vulnerabilities::exposures::Urgency;
use wardmesh_vulnerabilities::risk::Risk;

use crate::ToSchema;
use crate::inventory::in_effect;

/// A device's values that follow from several sources. Each equals its field in `/lists/devices`.
#[derive(Debug, Serialize, ToSchema)]
pub struct InEffect {
    /// By its label, or else by its class; null if neither tells.
    life_support: Option<bool>,
    /// `low`, `medium`, `high` or `critical`, by its labels or else by its class; null if it has neither.
    criticality: Option<&'static str>,
    /// `planned`, `in-service`, `leaving`, `out-of-service` or `retired`.
    state: &'static str,
    /// `now`, `soon` or `routine`: that of its most urgent action against a vulnerability; null if it has none.
    urgency: Option<&'static str>,
}

impl InEffect {
    pub fn of(device: &Device, absence: Option<Absence<'_>>, risk: &Risk<'_>) -> Self {
        Self {
            life_support: in_effect::life_support(device),
            criticality: in_effect::criticality(device).map(Criticality::as_str),
            state: in_effect::state(device, absence),
            urgency: risk.urgency().map(Urgency::as_str),
        }
    }
}
