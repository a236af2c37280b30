//! Response guides and cards for staff.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Audiences;
use crate::sets::GuideTopic;
use crate::system::contacts::SiteContact;

/// The response guide for a detection rule.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Guide)]
pub struct GuideView {
    /// Rule name, as in a finding's `rule` field.
    pub rule: String,
    /// Description of the detection.
    pub what: String,
    /// Security impact.
    pub why: String,
    /// Possible impact on patient safety.
    pub patient_safety: String,
    /// First response steps, in order.
    pub first: Vec<String>,
    /// Actions to avoid.
    pub do_not: Vec<String>,
    /// Safe containment steps.
    pub containment: String,
    /// Steps to undo the containment.
    pub way_back: String,
    /// Escalation contacts.
    pub call: Vec<String>,
    /// Known false positives.
    pub false_positives: Vec<String>,
    /// Steps to verify resolution.
    pub verify: String,
    /// Further reading.
    pub references: Vec<String>,
    /// MITRE ATT&CK techniques.
    pub attack: Vec<String>,
}

/// The subject of a response guide.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct GuideSummary {
    /// Rule name, as in a finding's `rule` field.
    pub rule: String,
    /// `attack`, `device` or `platform`. Platform guides have no cards.
    #[schema(value_type = String, example = "attack")]
    pub topic: GuideTopic,
    /// Heading.
    pub title: String,
    /// The finding in plain language.
    pub summary: String,
    /// Possible impact on patient safety.
    pub patient_safety: String,
}

/// The short version of a guide for one staff group.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct GuideCard {
    /// Staff group.
    #[schema(inline, value_type = Audiences)]
    pub audience: String,
    /// First steps, in order.
    pub steps: Vec<String>,
    /// The mistake to avoid.
    pub do_not: String,
}

/// A guide's cards with a site's contacts.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct GuideCards {
    #[serde(flatten)]
    pub guide: GuideSummary,
    /// One card for each selected staff group.
    pub cards: Vec<GuideCard>,
    /// The requested site, or the caller's only site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// That site's contacts.
    pub contacts: Vec<SiteContact>,
}
