//! The effect of a policy's rules on recorded traffic: the calls that they have blocked, and each rule's last use.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::blocked::{AllowCalls, BlockedCalls, RuleUse};
use wardmesh_segmentation::blocked::{Group, groups};
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::History;

use super::save;
use crate::http::reuse::reused;
use crate::query::segmentation::policy_changes::Traffic;
use crate::query::segmentation::rule_uses::RuleUses;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/policies/{name}/blocked" => list_blocked_calls: SEE, Sites, Scan, Seconds, List, Bearer;
    POST "/api/v1/policies/{name}/allow" => allow_blocked_calls: ALLOW, Tenant, Scan, Seconds, Never, Bearer;
    GET "/api/v1/policies/{name}/rules" => list_policy_rules: SEE, Sites, Scan, Seconds, List, Bearer;
}

fn blocked_calls(group: &Group<'_>, history: &History<'_>) -> BlockedCalls {
    let key = group.key;
    let peers = group.peers(history);
    BlockedCalls {
        id: key.id(),
        site: history.site.id.clone(),
        verdict: key.verdict,
        reason: group.reason.map(str::to_owned),
        direction: key.direction,
        service: key.service.to_string(),
        network: key.network.to_string(),
        network_name: history.site.network_name(key.network),
        peers: peers.keys().map(ToString::to_string).collect(),
        peer_names: peers.into_values().collect(),
        devices: group.devices().len(),
        last_seen: time(group.last_seen()),
        entry: group.entry.clone(),
    }
}

/// List the calls that a policy's deployed rules have blocked
///
/// They are grouped by network and service, with interruptions first. A site without a confirmed deployment has none.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = Option<String>, Query, description = "Filter by site."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<BlockedCalls>)))]
async fn list_blocked_calls(api: Api, Path(name): Path<String>, request: ListRequest) -> Reply {
    let asked = &request.asked;
    let site = asked.parameters().one("site")?;
    api.policy(asked, &name, None)?;
    let extent = api.extent(asked, site, [None, None])?;
    let deployments = Arc::new(api.view(asked).deployments(&name));
    let selecting = Arc::clone(&deployments);
    let select = move |site: &Site| {
        selecting.get(&site.id).map(|one| one.selection(site)).unwrap_or_default()
    };
    let work = move |histories: &[History<'_>]| {
        let mut rows = BTreeMap::new();
        for history in histories {
            let own = deployments.get(&history.site.id).map(|one| groups(one, history));
            for group in own.unwrap_or_default() {
                let row = blocked_calls(&group, history);
                let rank = group.key.verdict as u8;
                let key = format!("{rank} {} {} {} {}", row.site, row.network, row.service, row.id);
                rows.insert(key.into_bytes(), row);
            }
        }
        Ok(rows)
    };
    let rows = api.study(asked, extent, select, work).await?;
    request.answer(&api.view(asked), rows.iter(), |(key, _)| key.to_vec(), |(_, row)| *row)
}

/// Propose the smallest revision that lets some blocked calls pass
///
/// The revision is simulated and approved like any other.
#[describe(tag = "policies",
    request_body = AllowCalls,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn allow_blocked_calls(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(wanted): Body<AllowCalls>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let site = api.site_named(&asked, &wanted.site)?;
    let (latest, draft) = api.allowance(&asked, &name, site, wanted.call, Traffic::Listed).await?;
    save(&api, &asked, (&name, Some(latest)), draft, &wanted.reason).await
}

/// List a policy's rules with the time of their last use
///
/// This replays the recorded traffic, so it works before a deployment too.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = Option<String>, Query, description = "Use only this site's traffic."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<RuleUse>)))]
async fn list_policy_rules(api: Api, Path(name): Path<String>, request: ListRequest) -> Reply {
    reused(api, request, |api, request| used_rules(api, name, request)).await
}

async fn used_rules(api: Api, name: String, request: ListRequest) -> Reply {
    let asked = &request.asked;
    let parameters = asked.parameters();
    let policy = api.policy(asked, &name, parameters.read("revision")?)?;
    let uses = RuleUses::new(&api, asked, vec![Arc::clone(&policy)], parameters.one("site")?)?
        .of(0)
        .await?;
    let rows = (1_u32..).zip(policy.content.definition.entries.iter().zip(uses));
    request.answer(
        &api.view(asked),
        rows,
        |(number, _)| number.to_be_bytes().to_vec(),
        |(number, (entry, at))| RuleUse {
            number: *number,
            entry: entry.to_string(),
            last_used: time_of(*at),
        },
    )
}
