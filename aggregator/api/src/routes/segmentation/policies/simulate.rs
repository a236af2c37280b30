//! Simulates a policy on recorded traffic, and records the result for approval.

use std::sync::Arc;

use wardmesh_domain::state::resources::segmentation::{Entry, Revision};
use wardmesh_model::segmentation::policies::simulate::{
    BlockedFlow, ForecastRisk, ForecastView, LevelEffect, PolicySimulation, SimulatePolicy,
    SiteSimulation,
};
use wardmesh_segmentation::review::Comparison;
use wardmesh_segmentation::rulesets::Format;
use wardmesh_segmentation::simulate::Simulated;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::Conversation;
use wardmesh_segmentation::warnings::Warning;

use crate::query::inventory::summary::named_device;
use crate::query::segmentation::simulations::{Outcome, Trial};
use crate::routes::prelude::*;
use crate::routes::segmentation::policies::review::review_view;

/// Blocked conversations in one answer, which then stays below 8 MB.
const LISTED_MAX: usize = 10_000;

operations! {
    POST "/api/v1/policies/{name}/simulate" => simulate_policy: JUDGE, Sites, Scan, Seconds, Never, Bearer;
}

fn policy_simulation(
    policy: &Revision,
    outcomes: &[Outcome<'_>],
    offset: usize,
) -> PolicySimulation {
    let blocked = || {
        outcomes.iter().flat_map(|outcome| {
            let site = outcome.history.site;
            outcome.simulated.blocked.iter().map(move |(one, entry)| (site, one, entry))
        })
    };
    let listed = blocked().skip(offset).take(LISTED_MAX);
    let mut warnings: Vec<_> =
        outcomes.iter().flat_map(|one| one.simulated.simulation.warnings.clone()).collect();
    if outcomes.is_empty() {
        warnings.push("No data: the policy applies to no device.".to_owned());
    }
    PolicySimulation {
        name: policy.name.clone(),
        revision: policy.number,
        sites: outcomes.iter().map(|one| site_simulation(one, outcomes.len() == 1)).collect(),
        blocked: listed.map(|(site, one, entry)| blocked_flow(site, one, entry)).collect(),
        next_offset: offset.checked_add(LISTED_MAX).filter(|next| *next < blocked().count()),
        limits: warnings.iter().filter(|one| Warning::forecast(one).is_none()).cloned().collect(),
        warnings,
        without_data: Vec::new(),
    }
}

fn level_effect(one: &Comparison) -> LevelEffect {
    LevelEffect {
        level: one.level,
        hosts_before: one.hosts_before,
        hosts_after: one.hosts_after,
        blocked: one.blocked,
        blocks: one.level.blocks().to_owned(),
        open_needs: one.open_needs.iter().map(ToString::to_string).collect(),
    }
}

fn blocked_flow(site: &Site, one: &Conversation, entry: &Entry) -> BlockedFlow {
    let peer = one.peer.device.and_then(|id| site.summary(id)).map(|peer| peer.name);
    BlockedFlow {
        site: site.id.clone(),
        device: site.summary(one.device).map(named_device),
        address: one.address.to_string(),
        direction: one.direction,
        peer: one.peer.ip.to_string(),
        peer_name: peer.or_else(|| one.totals.names.first().map(ToString::to_string)),
        protocol: one.protocol.to_string(),
        port: one.protocol.has_ports().then_some(one.port),
        answered: one.answered,
        flows: one.totals.flows,
        bytes: one.totals.bytes,
        first_seen: time(one.totals.first),
        last_seen: time(one.totals.last),
        entry: entry.to_string(),
    }
}

fn site_simulation(outcome: &Outcome<'_>, has_table: bool) -> SiteSimulation {
    let Outcome { history, simulated, levels } = outcome;
    let Simulated { simulation, forecast, .. } = simulated;
    let risks = forecast.risks.iter();
    let risks = risks.map(|risk| ForecastRisk {
        kind: risk.name().to_owned(),
        text: risk.text(&history.site.id),
    });
    SiteSimulation {
        site: history.site.id.clone(),
        devices: history.subjects.len(),
        flows: simulation.flows,
        blocked: (simulation.flows > 0).then_some(simulation.blocked),
        life_support: simulation.life_support,
        forecast: ForecastView {
            learned_until: forecast.learned_until.map(time),
            blocked: forecast.blocked,
            risks: risks.collect(),
        },
        bindings: simulation
            .resolution
            .named_peers()
            .map(|(peer, prefixes)| (peer.clone(), prefixes.clone()))
            .collect(),
        levels: levels.iter().map(level_effect).collect(),
        review: review_view(simulated, history, has_table),
    }
}

/// List the recorded flows that a policy would have blocked
#[describe(tag = "policies",
    request_body = SimulatePolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicySimulation)))]
async fn simulate_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(wanted): Body<SimulatePolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let extent = api.extent(
        &asked,
        wanted.site.as_deref(),
        [wanted.since.as_deref(), wanted.until.as_deref()],
    )?;
    let policy = api.policy(&asked, &name, wanted.revision)?;
    let format = wanted.format.as_deref().map(str::parse::<Format>).transpose();
    let format = format.map_err(|cause| Problem::field("/format", cause))?;
    let offset = wanted.offset;
    let mut without_data = extent.without_data(&api.view(&asked));
    let trial = Trial {
        policy: Arc::clone(&policy),
        extent,
        cover: format.map(|one| one.ipv6).unwrap_or_default(),
        is_recorded: offset == 0,
    };
    let show = move |outcomes: &[Outcome<'_>]| policy_simulation(&policy, outcomes, offset);
    let (result, index) = api.simulate_policy(&asked, trial, show).await?;
    without_data.retain(|gap| result.sites.iter().any(|one| one.site == gap.site));
    Ok(applied_at(index, Json(PolicySimulation { without_data, ..result }).into_response()))
}
