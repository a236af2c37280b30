//! A device's risk score and its reasons.

use wardmesh_domain::state::resources::weights::Factor;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_model::inventory::device_row::{Assessment, RiskReason, RiskView};
use wardmesh_vulnerabilities::exposures::Checked;
use wardmesh_vulnerabilities::risk::{Reason, Risk, RiskLevel};

pub fn risk_view(risk: &Risk<'_>) -> RiskView {
    let view = |Reason { factor, points, detail, display_detail }| RiskReason {
        factor,
        points,
        detail,
        display_detail,
        multiplier: (factor == Factor::Criticality)
            .then(|| format!("{:.1}", f64::from(risk.multiplier()) / 10.0)),
    };
    let (score, reasons) = (risk.score(), risk.reasons().into_iter().map(view).collect());
    RiskView {
        score,
        level: RiskLevel::of(score),
        reasons,
        end_of_life: risk.end_of_life(),
        support_ends: risk.support_ends.map(iso_date),
        assessment: match risk.checked {
            Checked::Fully => Assessment::Checked,
            Checked::Partly(_) => Assessment::PartlyChecked,
            Checked::Not(_) => Assessment::NotChecked,
        },
        assessment_reason: risk.checked.gap().map(|gap| gap.in_words().into()),
        conflicts: risk.assessed.conflicts(),
    }
}
