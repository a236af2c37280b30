//! `/guides`: the response guide of each rule.

use wardmesh_detection::guides::{self, Guide};
use wardmesh_model::choices::Rules;
use wardmesh_model::detection::guides::GuideView;

use crate::routes::prelude::*;

mod cards;

operations! {
    GET "/api/v1/guides/{rule}" => get_guide: KNOWN, Sites, Page, Seconds, Never, Bearer;
    + cards
}

fn guide_view(rule: String, guide: Guide) -> GuideView {
    GuideView {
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

/// Get the response guide for a detection rule
#[describe(tag = "findings",
    params(("rule" = inline(Rules), Path,
            description = "Rule name, as in a finding's `rule` field."), ReadParameters),
    responses((status = 200, body = GuideView)))]
async fn get_guide(api: Api, Path(rule): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let rule: String = rule.chars().take(80).collect();
    let guide = guides::of(&rule).ok_or_else(|| Problem::no_such("guide", &rule))?;
    Ok(fresh.one(api.view(&asked).applied(), guide_view(rule, guide)))
}
