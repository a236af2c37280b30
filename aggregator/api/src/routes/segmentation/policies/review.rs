//! The facts for an approval at one site: needs, questions, warnings and the reach table.

use std::sync::Arc;

use wardmesh_model::segmentation::policies::review::{
    CareNetwork, HostDecision, InternetAccess, NeedView, PolicyCaution, PolicyQuestion, ReviewView,
    ReviewedDevice, SiteReview,
};
use wardmesh_segmentation::block::offenders_at;
use wardmesh_segmentation::picture::{self, Access};
use wardmesh_segmentation::review::hosts_before_and_after;
use wardmesh_segmentation::rulesets::Format;
use wardmesh_segmentation::simulate::{Simulated, simulate};
use wardmesh_segmentation::traffic::{History, RECOMMENDED_DAYS};

use crate::routes::prelude::*;
use crate::routes::segmentation::policies::reach::{reach_group, reach_table};

operations! {
    GET "/api/v1/policies/{name}/review" => review_policy: SEE, Sites, Scan, Seconds, Never, Bearer;
}

pub(super) fn review_view(
    simulated: &Simulated<'_>,
    history: &History<'_>,
    has_table: bool,
) -> ReviewView {
    let site = history.site;
    let own = simulated.review.iter().flat_map(|review| &review.warnings);
    let cautions = simulated.forecast.risks.iter().chain(own).filter(|one| !one.is_question());
    let cautions = cautions.map(|one| PolicyCaution {
        kind: one.name().to_owned(),
        severe: one.is_severe(),
        headline: one.headline().to_owned(),
        text: one.text(&site.id),
        hosts: one.hosts.clone(),
    });
    let mut cautions: Vec<_> = cautions.collect();
    cautions.sort_by_key(|one| !one.severe);
    let Some(review) = &simulated.review else {
        return ReviewView { cautions, ..ReviewView::default() };
    };
    let needs = review.needs.iter().map(|one| NeedView {
        need: one.need.name.clone(),
        question: one.need.question.clone(),
        source: one.need.source.clone(),
        status: one.status,
        hosts: one.hosts.iter().map(ToString::to_string).chain(one.elsewhere.clone()).collect(),
    });
    let networks = review.networks.iter().map(|(prefix, hosts)| CareNetwork {
        prefix: prefix.to_string(),
        other_hosts: hosts.clone(),
    });
    let decisions = review
        .decisions
        .iter()
        .map(|(ip, reason)| HostDecision { address: ip.to_string(), reason: reason.clone() });
    let questions = review.questions(site).into_iter().map(|one| PolicyQuestion {
        id: one.id,
        kind: one.kind,
        question: one.text,
        detail: one.detail,
        proposed: one.proposed.iter().map(ToString::to_string).collect(),
    });
    ReviewView {
        needs: needs.collect(),
        networks: networks.collect(),
        decisions: decisions.collect(),
        questions: questions.collect(),
        cautions,
        reach: has_table.then(|| reach_table(&review.reach, site)),
    }
}

/// Review a policy at one site before its approval
///
/// Unlike a simulation, it records nothing.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest."),
        ("format" = Option<String>, Query, description = "The export format, which decides whether IPv6 is covered; by default `nftables`."),
        ("consistency" = Option<String>, Query, description = "Ignored: the read is always linearizable.")),
    responses((status = 200, body = SiteReview)))]
async fn review_policy(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let site = parameters.one("site")?.ok_or_else(|| Problem::parameter("site", "is required"))?;
    let cover = parameters.read::<Format>("format")?.map(|one| one.ipv6).unwrap_or_default();
    api.prepare_policies(&asked).await?;
    let policy = api.policy(&asked, &name, parameters.read("revision")?)?;
    let id = api.site_named(&asked, site)?;
    let recorded = api.view(&asked).simulated_addresses(&policy).remove(&id);
    let answers = api.view(&asked).need_answers(&name, &id, policy.number).answers;
    let packs = api.packs(&asked).await?;
    let revision = Arc::clone(&policy);
    let scope = asked.principal.sites.clone();
    let work = move |history: &History<'_>| {
        let simulated = simulate(&revision, history, &packs.knowledge, recorded.as_ref(), cover);
        let reach = simulated.review.as_ref().map(|one| &one.reach);
        let (hosts_before, hosts_after) =
            reach.map(|one| hosts_before_and_after(one, history)).unzip();
        let answered = simulated.blocked.iter().filter(|(one, _)| one.answered);
        let groups =
            reach.into_iter().flat_map(|one| picture::groups(one, history, scope.as_deref()));
        let named = |id: &DeviceId| ReviewedDevice { id: *id, name: history.site.name(*id) };
        let mut subjects = Vec::from_iter(history.subjects.iter().map(named));
        subjects.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(SiteReview {
            site: id.clone(),
            revision: revision.number,
            simulated: recorded.is_some(),
            devices: history.subjects.len(),
            subjects,
            offenders: offenders_at(&revision.content, history.site),
            life_support: simulated.simulation.life_support,
            flows: simulated.simulation.flows,
            blocked: simulated.simulation.blocked,
            blocked_answered: answered.clone().map(|(one, _)| one.totals.flows).sum(),
            in_use: answered
                .map(|(one, _)| format!("{}: {}", history.site.name(one.device), one.describe()))
                .collect(),
            days: history.days(),
            recommended_days: RECOMMENDED_DAYS,
            hosts_before,
            hosts_after,
            internet: reach.map(|one| match picture::internet(one) {
                Access::Closed => InternetAccess::Closed,
                Access::SomeServices => InternetAccess::Limited,
                Access::MostPorts | Access::EveryPort => InternetAccess::Open,
            }),
            groups: groups.map(reach_group).collect(),
            answers: answers.into_iter().map(|(id, (answer, _))| (id, answer)).collect(),
            review: review_view(&simulated, history, true),
            limits: simulated.limits,
        })
    };
    let extent = api.extent(&asked, Some(site), [None, None])?.surveyed();
    Ok(Json(api.study_site(&asked, extent, policy, work).await?).into_response())
}
