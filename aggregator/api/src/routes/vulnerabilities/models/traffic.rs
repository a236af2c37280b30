//! `GET /models/traffic`: a model's usual peers, and how its firmware versions differ.

use std::collections::BTreeMap;

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_model::inventory::flows::FlowDirection;
use wardmesh_model::vulnerabilities::models::{ModelConnection, ModelTraffic, PolicyOutcome};
use wardmesh_query::inventory::device_search::Attribute;
use wardmesh_segmentation::firmware::{Comparison, outcome};
use wardmesh_segmentation::ruleset::Ruleset;
use wardmesh_store::rollups::{DAY, Query};

use super::ModelParameters;
use crate::routes::prelude::*;

/// The units of each site and firmware whose traffic is read.
const UNITS_MAX: usize = 20;
const NEEDS_MAX: usize = 200;

operations! {
    GET "/api/v1/models/traffic" => compare_model_traffic: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// Each site's deployed rules for the units, or else its simulated ones.
fn rules(view: &View<'_>, units: &[DeviceId]) -> Vec<(String, SiteId, bool, Ruleset)> {
    let policies: BTreeMap<_, _> = units
        .iter()
        .flat_map(|id| view.policies_of(*id))
        .map(|policy| (policy.name.clone(), view.policy_revisions(&policy.name)))
        .collect();
    let mut all = Vec::new();
    for (name, revisions) in policies {
        for rollout in view.rollouts(&name) {
            let simulated = (rollout.simulation.revision, &rollout.simulation.resolution);
            let (number, resolution) = rollout
                .deployment
                .as_ref()
                .map_or(simulated, |one| (one.revision, &one.resolution));
            let revision = revisions.iter().find(|one| one.number == number);
            all.extend(revision.map(|one| {
                (
                    name.clone(),
                    rollout.site.clone(),
                    rollout.deployment.is_some(),
                    Ruleset::new(&one.content.definition, resolution),
                )
            }));
        }
    }
    all
}

/// Compare the traffic of a model's firmware versions
///
/// A unit's traffic counts from the time that it first reported its present firmware.
#[describe(tag = "devices",
    params(ModelParameters, ("since" = Option<String>, Query, description = "Start time. Defaults to `-14d`."), ReadParameters),
    responses((status = 200, body = ModelTraffic)))]
async fn compare_model_traffic(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let named = super::named(&parameters)?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let now = api.view(&asked).at();
    let since = parameters.time("since", now)?.unwrap_or(now.minus(DAY * 14));
    let found = api.search(&asked, move |found| {
        let selection = found.index.select(&named.filter(false));
        (
            selection.ids().len(),
            selection.samples(&[Attribute::Site, Attribute::Firmware], UNITS_MAX),
        )
    });
    let ((units, sample), mut comparison) = (found.await?, Comparison::default());
    let rules = {
        let view = api.view(&asked);
        sample
            .iter()
            .filter_map(|id| view.device(*id))
            .for_each(|device| comparison.add_unit(&device));
        rules(&view, &sample)
    };
    let query = Query {
        devices: Some(sample.clone()),
        since: Some(since),
        ..Query::all(asked.principal.tenant.clone())
    };
    let folded =
        api.fold_traffic(&asked.principal, query, comparison, |comparison, row, caller| {
            comparison
                .add(row, |end| caller.device(end.device?)?.value(Field::Class).map(str::to_owned));
        });
    let (comparison, _) = folded.await?;
    let counts = |units: &BTreeMap<String, std::collections::BTreeSet<DeviceId>>| {
        units
            .iter()
            .map(|(firmware, ids)| (firmware.clone(), ids.len()))
            .collect::<BTreeMap<_, _>>()
    };
    let connections = comparison.needs.iter().map(|(need, used)| {
        let introduced_by = comparison.introduced_by(used).map(str::to_owned);
        let policies = rules.iter().filter(|_| introduced_by.is_some());
        ModelConnection {
            direction: if need.is_outbound {
                FlowDirection::Outbound
            } else {
                FlowDirection::Inbound
            },
            service: format!(
                "{} {}/{}",
                used.protocol.as_deref().unwrap_or_default(),
                need.transport,
                need.port
            )
            .trim()
            .to_owned(),
            peer: need.peer.clone(),
            external: need.is_external,
            sites: used.sites.iter().cloned().collect(),
            versions: counts(&used.units),
            policies: policies
                .map(|(policy, site, deployed, rules)| PolicyOutcome {
                    policy: policy.clone(),
                    site: site.clone(),
                    deployed: *deployed,
                    outcome: outcome(rules, need, used),
                })
                .collect(),
            introduced_by,
        }
    });
    let mut connections: Vec<_> = connections.collect();
    connections.sort_by_key(|one| {
        (one.introduced_by.is_none(), std::cmp::Reverse(one.versions.values().sum::<usize>()))
    });
    let connection_count = connections.len();
    connections.truncate(NEEDS_MAX);
    let answer = ModelTraffic {
        since: time(since),
        units,
        sampled: sample.len(),
        observed: counts(&comparison.observed),
        connections,
        connection_count,
    };
    Ok(fresh.one(api.view(&asked).applied(), answer))
}
