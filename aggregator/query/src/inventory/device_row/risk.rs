//! A device's risk score and its reasons.

use serde::Serialize;
use wardmesh_domain::state::resources::weights::Factor;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_vulnerabilities::exposures::Gap;
use wardmesh_vulnerabilities::risk::{Reason, Risk, level};

use crate::ToSchema;

/// A device's risk score and its reasons.
#[derive(Debug, Default, Hash, Serialize, ToSchema)]
#[schema(as = Risk)]
pub struct RiskView {
    /// Score from 0 to 100.
    score: u8,
    /// `none` (0), `low`, `medium` (from 20), `high` (from 40) or `critical` (from 70).
    level: &'static str,
    /// One reason for each contributing factor. Their points add up to the score.
    reasons: Vec<RiskReason>,
    /// The day by which the operating system lost support, if it has.
    #[serde(skip_serializing_if = "Option::is_none")]
    end_of_life: Option<String>,
    /// The earlier day on which its operating system or its model loses or lost support, if one is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    support_ends: Option<String>,
    /// How far the device was checked for vulnerabilities: `checked`, `partly_checked` or
    /// `not_checked`. A low score clears only a checked device.
    assessment: &'static str,
    /// Why it was not fully checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    assessment_reason: Option<&'static str>,
    /// Versions on which the device and a label or the CMMS disagree.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conflicts: Vec<String>,
}

/// One factor's part in a risk score.
#[derive(Debug, Hash, Serialize, ToSchema)]
struct RiskReason {
    /// `exposures`, `findings`, `end_of_life`, `services`, `internet`, `criticality` or `mitigations`.
    factor: &'static str,
    /// Points added; negative for mitigations.
    points: i16,
    /// The three most severe causes, and the number of others.
    detail: String,
    /// `detail` with the display names of its rules or class, if it names any.
    #[serde(skip_serializing_if = "Option::is_none")]
    display_detail: Option<String>,
    /// For `criticality`: the factor by which it raises the highest possible score.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "1.8")]
    multiplier: Option<String>,
}

impl From<&Risk<'_>> for RiskView {
    fn from(risk: &Risk<'_>) -> Self {
        let view = |Reason { factor, points, detail, display_detail }| RiskReason {
            factor: factor.as_str(),
            points,
            detail,
            display_detail,
            multiplier: (factor == Factor::Criticality)
                .then(|| format!("{:.1}", f64::from(risk.multiplier()) / 10.0)),
        };
        let (score, reasons) = (risk.score(), risk.reasons().into_iter().map(view).collect());
        Self {
            score,
            level: level(score),
            reasons,
            end_of_life: risk.end_of_life(),
            support_ends: risk.support_ends.map(iso_date),
            assessment: risk.checked.as_str(),
            assessment_reason: risk.checked.gap().map(Gap::in_words),
            conflicts: risk.assessed.conflicts(),
        }
    }
}
