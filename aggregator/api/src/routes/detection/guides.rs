//! `/guides`: the response guide of each rule.

use wardmesh_detection::guides::{self, Guide};

use crate::http::choices::Rules;
use crate::routes::prelude::*;

mod cards;

operations! {
    GET "/api/v1/guides/{rule}" => one: KNOWN, Sites, Page, Seconds, Never, Bearer;
    + cards
}

/// The response guide for a detection rule.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Guide)]
struct GuideView {
    /// Rule name, as in a finding's `rule` field.
    rule: String,
    /// Description of the detection.
    what: String,
    /// Security impact.
    why: String,
    /// Possible impact on patient safety.
    patient_safety: String,
    /// First response steps, in order.
    first: Vec<String>,
    /// Actions to avoid.
    do_not: Vec<String>,
    /// Safe containment steps.
    containment: String,
    /// Steps to undo the containment.
    way_back: String,
    /// Escalation contacts.
    call: Vec<String>,
    /// Known false positives.
    false_positives: Vec<String>,
    /// Steps to verify resolution.
    verify: String,
    /// Further reading.
    references: Vec<String>,
    /// MITRE ATT&CK techniques.
    attack: Vec<String>,
}

impl GuideView {
    fn of(rule: String, guide: Guide) -> Self {
        Self {
            rule,
            what: guide.what,
            why: guide.why,
            patient_safety: guide.patient_safety,
            first: guide.first,
            do_not: guide.do_not,
            containment: guide.containment,
            way_back: guide.way_back,
            call: guide.call,
            false_positives: guide.false_positives,
            verify: guide.verify,
            references: guide.references,
            attack: guide.attack,
        }
    }
}

/// Get the response guide for a detection rule
#[describe(tag = "findings", operation_id = "get_guide",
    params(("rule" = inline(Rules), Path,
            description = "Rule name, as in a finding's `rule` field."), ReadParameters),
    responses((status = 200, body = GuideView)))]
async fn one(api: Api, Path(rule): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let rule: String = rule.chars().take(80).collect();
    let guide = guides::of(&rule).ok_or_else(|| Problem::no_such("guide", &rule))?;
    Ok(fresh.one(api.view(&asked).applied(), GuideView::of(rule, guide)))
}
