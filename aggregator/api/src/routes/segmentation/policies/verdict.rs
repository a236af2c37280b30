//! `GET /sites/{id}/reach`: whether one host may open a connection to another, and the rule that decides.

use std::net::IpAddr;

use wardmesh_domain::state::resources::segmentation::{Protocol, Revision};
use wardmesh_model::segmentation::policies::verdict::{Enforcement, ReachAnswer, ReachVerdict};
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::verdict::{Connection, Decision};

use super::export::required;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/sites/{id}/reach" => get_reach: SEE, Sites, Page, Seconds, Never, Bearer;
}

fn new_reach_verdict(
    policy: &str,
    revision: u64,
    state: Enforcement,
    decision: Decision,
) -> ReachVerdict {
    let Decision { passes, entry, number, .. } = decision;
    ReachVerdict { policy: policy.to_owned(), revision, state, passes, entry, rule: number }
}

/// Those of a policy's deployed revision, and of a later simulated one.
fn reach_verdict(
    view: &View<'_>,
    latest: &Revision,
    site: &Site,
    connection: Connection,
) -> Vec<ReachVerdict> {
    let name = &latest.name;
    let Some(rollout) = view.rollout(name, &site.id) else { return Vec::new() };
    let loaded = rollout.deployment.as_ref().map(|one| one.revision);
    let deployed = view
        .deployments(name)
        .remove(&site.id)
        .filter(|one| !one.is_expired(view.at()))
        .zip(loaded);
    let deployed = deployed.and_then(|(deployed, number)| {
        let state = match () {
            () if deployed.is_missing() => Enforcement::Missing,
            () if deployed.is_only_a_list() => Enforcement::Unknown,
            () if !connection.meets(&deployed, site) => Enforcement::Bypassed,
            () => Enforcement::InForce,
        };
        Some(new_reach_verdict(name, number, state, connection.under_deployed(&deployed)?))
    });
    let simulation = &rollout.simulation;
    let mut revisions = view.policy_revisions(name).into_iter();
    let simulated =
        revisions.find(|one| one.number == simulation.revision && Some(one.number) != loaded);
    let monitored = view.rule_monitoring(name, &rollout).map(|one| one.revision);
    let simulated =
        simulated.filter(|one| !one.content.target.is_expired(view.at())).and_then(|one| {
            let state = if monitored == Some(one.number) {
                Enforcement::Monitoring
            } else {
                Enforcement::Simulated
            };
            let decision = connection.under(&one.content.definition, &simulation.resolution)?;
            Some(new_reach_verdict(name, one.number, state, decision))
        });
    deployed.into_iter().chain(simulated).collect()
}

/// `rule 4 of 'wards' (deny inbound any tcp 445)`.
fn describe_reach_verdict(verdict: &ReachVerdict) -> String {
    let ReachVerdict { policy, entry, .. } = verdict;
    match verdict.rule {
        Some(number) => format!("rule {number} of '{policy}' ({entry})"),
        None => format!("'{policy}' ({entry})"),
    }
}

/// An address, or a device's present one, of the same family as `other` if it has any.
async fn address(
    api: &Api,
    asked: &Asked,
    site: &Site,
    name: &str,
    other: Option<IpAddr>,
) -> Result<IpAddr, Problem> {
    let text = required(name, asked.parameters().one(name)?)?;
    if let Ok(ip) = text.trim().parse() {
        return Ok(ip);
    }
    let device = api.resolve_device_at(asked, text, &[site.id.as_str()]).await?;
    let is_ipv4 = other.is_none_or(|ip| ip.is_ipv4());
    let own = site.addresses(device).iter().copied().max_by_key(|ip| ip.is_ipv4() == is_ipv4);
    own.ok_or_else(|| Problem::parameter(name, format!("has no current address at {}", site.id)))
}

/// Tell whether a host may reach another on a port
///
/// It asks the policies, patches and blocks that are deployed or simulated at the site, and names each deciding rule.
#[describe(tag = "policies",
    params(("id" = String, Path, description = "Site ID."),
        ("from" = String, Query, description = "The client: an address, or a device's ID or name."),
        ("to" = String, Query, description = "The server, likewise."),
        ("port" = u16, Query, description = "The server's port."),
        ("protocol" = Option<String>, Query, description = "`tcp`, the default, or `udp`."),
        ("consistency" = Option<String>, Query, description = "Ignored: the read is always linearizable.")),
    responses((status = 200, body = ReachAnswer)))]
async fn get_reach(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let port = required("port", parameters.read("port")?)?;
    let protocol = parameters.read("protocol")?.unwrap_or(Protocol::TCP);
    if !protocol.has_ports() {
        return Err(Problem::parameter("protocol", "must be tcp or udp"));
    }
    api.prepare_policies(&asked).await?;
    let site = api.inventory_at(&asked, &id).await?;
    let target = parameters.one("to")?.and_then(|text| text.trim().parse().ok());
    let client = address(&api, &asked, &site, "from", target).await?;
    let server = address(&api, &asked, &site, "to", Some(client)).await?;
    if client.is_ipv4() != server.is_ipv4() {
        return Err(Problem::parameter("to", format!("has no address of the family of {client}")));
    }
    let connection = Connection { client, server, protocol, port };
    let view = api.view(&asked);
    let policies = view.latest_policies();
    let verdicts = policies.iter().flat_map(|one| reach_verdict(&view, one, &site, connection));
    let verdicts: Vec<_> = verdicts.collect();
    let deciding = verdicts
        .iter()
        .filter(|one| one.state == Enforcement::InForce)
        .min_by_key(|one| one.passes);
    let answer = match deciding {
        Some(one) if one.passes => {
            format!("Yes: it is allowed by {}.", describe_reach_verdict(one,))
        }
        Some(one) => format!("No: it is blocked by {}.", describe_reach_verdict(one,)),
        None if connection.is_local(&site) => {
            "Yes: both are in one subnet, which a router does not filter.".to_owned()
        }
        None => "Yes: no rules of Wardmesh are in force for either host.".to_owned(),
    };
    let passes = deciding.is_none_or(|one| one.passes);
    let from = client.to_string();
    let to = server.to_string();
    Ok(Json(ReachAnswer { from, to, passes, answer, verdicts }).into_response())
}
