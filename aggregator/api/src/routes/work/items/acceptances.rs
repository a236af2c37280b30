//! `/acceptances`: the register of accepted and mitigated risks.

use wardmesh_domain::state::vulnerabilities::device_dispositions::Remedy;
use wardmesh_model::sets::Disposition;
use wardmesh_model::work::items::{AcceptanceScope, AcceptanceView};

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/acceptances" => list_acceptances: SEE, Sites, Page, Seconds, List, Bearer;
    DELETE "/api/v1/acceptances/{id}" => end_acceptance: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// List accepted and mitigated risks
///
/// Sorted by expiry, those without one last. An expired decision is listed for 30 more days.
#[describe(tag = "work",
    params(("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("within" = Option<String>, Query, description = "Only those that have expired or expire within this span, such as `90d`."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<AcceptanceView>)))]
async fn list_acceptances(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let (sites, within) = (parameters.all_read::<SiteId>("site")?, parameters.span("within")?);
    let view = api.view(&request.asked);
    let wanted = view.acceptances().into_iter().filter(|one| {
        (sites.is_empty()
            || one.sites.is_empty()
            || one.sites.iter().any(|site| sites.contains(site)))
            && within.is_none_or(|span| {
                one.treatment.treat.until.is_some_and(|until| until <= view.at().plus(span))
            })
    });
    request.answer(
        &view,
        (0_u64..).zip(wanted),
        |(rank, _)| rank.to_be_bytes(),
        |(_, one)| {
            let treat = &one.treatment.treat;
            AcceptanceView {
                id: one.id(),
                advisory: treat.advisory.clone(),
                state: if treat.remedy == Some(Remedy::Accepted) {
                    Disposition::Accepted
                } else {
                    Disposition::Mitigated
                },
                scope: one.scope,
                device: (one.scope == AcceptanceScope::Device).then_some(treat.device),
                name: one.name.clone(),
                sites: one.sites.to_vec(),
                reason: one.treatment.reason.clone(),
                by: one.treatment.by.clone(),
                at: time(one.treatment.at),
                until: time_of(treat.until),
                expired: treat.until.is_some_and(|until| until <= view.at()),
            }
        },
    )
}

/// End an accepted or mitigated risk
///
/// Its exposures are open again, unless another disposition covers them.
#[describe(tag = "work",
    params(("id" = String, Path, description = "Acceptance ID.")),
    responses((status = 204, description = "The decision was ended.")))]
async fn end_acceptance(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let found =
        api.view(&asked).acceptances().into_iter().find(|one| one.id() == id).map(|one| one.end());
    let intent = found.ok_or_else(|| Problem::no_such("acceptance", format!("{id:.80}")))?;
    let (receipt, index) = api.decide(&asked, "ended".to_owned(), intent).await?;
    decided(receipt, "acceptance", &id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
