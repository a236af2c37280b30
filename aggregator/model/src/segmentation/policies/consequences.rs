//! What containing a finding would interrupt.

use serde::Deserialize;

use crate::ToSchema;

/// The effects of responding to a finding, at all of its sites.
#[derive(Deserialize, ToSchema)]
pub struct FindingConsequences {
    /// The finding's own site; for an incident, that of its gravest step.
    pub site: String,
    /// Why no block can be proposed without a choice.
    pub refusal: Option<String>,
    /// The acting hosts that care depends on, each with the reason.
    pub cautions: Vec<String>,
    /// The hosts that a block would name.
    pub blocked: Vec<String>,
    /// Number of devices that it would protect.
    pub protected_count: usize,
    /// IDs of the findings whose every target it would cut off.
    pub cut: Vec<String>,
    /// IDs of those of which it would cut off some targets.
    pub partly_cut: Vec<String>,
    /// Protected devices that a blocked host used before the first step.
    pub usual_cut: Vec<String>,
    /// The blocked hosts' own subnets, within which nothing is cut.
    pub subnets: Vec<String>,
    /// Medical devices that were not reached, but call a server that was.
    pub dependents: Vec<DependentDevices>,
    /// Care areas or locations of the reached and the dependent medical devices.
    pub care_areas: Vec<String>,
}

/// The medical devices of one class that call a server.
#[derive(Deserialize, ToSchema)]
pub struct DependentDevices {
    /// The server's device ID.
    pub server: String,
    /// Their class.
    pub class: String,
    /// Their number.
    pub count: usize,
    /// Whether any of them supports life.
    pub life_support: bool,
    /// Their care areas or locations.
    pub care_areas: Vec<String>,
}
