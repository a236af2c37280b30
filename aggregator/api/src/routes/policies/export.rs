//! Exports a policy as rules, and supplies connections to test them with.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::{Path, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_analysis::rulesets::{Export, Format, Options};
use wardmesh_analysis::segmentation::probes::probes;
use wardmesh_analysis::segmentation::resolve::{left_out, resolve};
use wardmesh_analysis::segmentation::ruleset::Ruleset;
use wardmesh_analysis::segmentation::site::Site;
use wardmesh_analysis::segmentation::traffic::History;
use wardmesh_domain::state::segmentation::{Prefix, Resolution, Revision};

use super::rollout::enforceable;
use crate::Api;
use crate::http::format::time;
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, ProblemBody};
use crate::query::exposures::aside;
use crate::query::segmentation::refusal;

/// A firewall stops enforcing a list that it can no longer fetch, so the list warns this long before its token expires.
const TOKEN_NOTICE: Duration = Duration::from_hours(30 * 24);

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(export)).routes(routes!(list_probes))
}

fn required<T>(name: &str, value: Option<T>) -> Result<T, Problem> {
    value.ok_or_else(|| Problem::parameter(name, "is required"))
}

/// Runs `work` on all recorded traffic of a policy's devices at one site.
async fn at_site<T: Send + 'static>(
    (api, asked): (&Api, &Asked),
    policy: Arc<Revision>,
    site: &str,
    work: impl FnOnce(&Revision, &History<'_>) -> Result<T, String> + Send + 'static,
) -> Result<T, Problem> {
    let (extent, selecting) = (api.extent(asked, Some(site), [None, None])?, Arc::clone(&policy));
    let work = move |histories: &[History<'_>]| {
        work(&policy, histories.first().ok_or("the site no longer exists")?)
    };
    api.study(asked, extent, move |site| site.subjects(&selecting.content), work).await
}

/// Export a policy as rules for one site
///
/// The default is monitor mode. A node that cannot confirm that its state is current answers 503.
#[utoipa::path(get, path = "/policies/{name}/export", tag = "policies",
    operation_id = "export_policy",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID."),
        ("format" = String, Query,
            description = "`nftables`, `suricata`, `cisco-acl`, `radius-dacl`, `aerleon`, `edl` or `mud`."),
        ("enforce" = Option<bool>, Query, description = "Write blocking rules. Requires approval."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest."),
        ("network" = Option<Vec<String>>, Query, description = "Only devices in these prefixes."),
        ("list" = Option<String>, Query, description = "`edl`: a role to list, such as `role:dns`."),
        ("max_entries" = Option<u32>, Query, description = "`radius-dacl`: the limit, by default 64.")),
    responses((status = 200, content((String = "text/plain"), (String = "application/mud+json"))),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn export(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
) -> Result<Response, Problem> {
    let parameters = asked.known(&[
        "site",
        "format",
        "enforce",
        "revision",
        "network",
        "list",
        "max_entries",
        "consistency",
    ])?;
    let (site, format) = (
        required("site", parameters.one("site")?)?,
        required("format", parameters.read::<Format>("format")?)?,
    );
    let (enforce, networks) =
        (parameters.read("enforce")?.unwrap_or(false), parameters.all_read::<Prefix>("network")?);
    let options =
        Options { list: parameters.read("list")?, max_entries: parameters.read("max_entries")? };
    if options.list.is_some() && format.name != "edl" {
        return Err(Problem::parameter("list", "applies only to the format edl"));
    }
    api.prepare_policies(&asked).await?;
    let policy = api.policy(&asked, &name, parameters.read("revision")?)?;
    let now = api.view(&asked).at();
    let token_end =
        asked.principal.until.filter(|end| format.name == "edl" && end.since(now) < TOKEN_NOTICE);
    let render = move |policy: &Revision,
                       site: &Site,
                       (mut resolution, mut notes): (Resolution, Vec<String>)| {
        notes.extend(token_end.map(|end| {
            format!("Warning: the token that fetched this list expires at {}.", time(end))
        }));
        notes.extend(
            policy.content.target.not_covered.iter().map(|text| format!("Not covered: {text}")),
        );
        notes.extend(
            left_out(&site.subjects(&policy.content), &resolution, site)
                .iter()
                .map(|text| format!("Left out: {text}")),
        );
        notes.extend(networks.iter().map(|network| format!("Limited to devices in {network}")));
        resolution.restrict(&networks);
        let rules = Ruleset::new(&policy.content.definition, &resolution);
        Export {
            policy,
            site: &site.id,
            resolution: &resolution,
            rules,
            enforce,
            now,
            notes,
            options,
        }
        .render(format)
    };
    let text = if enforce {
        let site = api.inventory_at(&asked, site).await?;
        let approval = enforceable(&api, &asked, &policy, &site).await?;
        let mut notes = vec![format!(
            "Approved by: {}",
            Vec::from_iter(approval.approvers.into_keys()).join(", ")
        )];
        let simulation = approval.simulation;
        notes.push(format!(
            "Simulation: {} of {} flows blocked",
            simulation.blocked, simulation.flows
        ));
        notes.extend(simulation.warnings.iter().map(|text| format!("Warning: {text}")));
        aside(move || render(&policy, &site, (simulation.resolution, notes)))
            .await?
            .map_err(refusal)?
    } else {
        at_site((&api, &asked), policy, site, move |policy, history| {
            render(policy, history.site, resolve(&policy.content.definition, history))
        })
        .await?
    };
    Ok(([(header::CONTENT_TYPE, format.media_type)], text).into_response())
}

/// A connection to test exported rules with.
#[derive(Debug, Serialize, ToSchema)]
struct PolicyProbe {
    /// Whether it is a generated stranger's and must be dropped. The others were recorded and must pass.
    stranger: bool,
    /// Client address.
    source: String,
    /// Server address.
    destination: String,
    /// `tcp` or `udp`.
    protocol: String,
    /// Server port.
    port: u16,
}

/// The test connections of one revision at one site.
#[derive(Debug, Serialize, ToSchema)]
struct PolicyProbes {
    /// Revision that they belong to.
    revision: u64,
    /// The connections.
    probes: Vec<PolicyProbe>,
}

/// Get connections to test a virtual patch with
#[utoipa::path(get, path = "/policies/{name}/probes", tag = "policies",
    operation_id = "get_policy_probes",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID.")),
    responses((status = 200, body = PolicyProbes),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn list_probes(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
) -> Result<Response, Problem> {
    let site = required("site", asked.known(&["site", "consistency"])?.one("site")?)?;
    api.prepare_policies(&asked).await?;
    let found =
        at_site((&api, &asked), api.policy(&asked, &name, None)?, site, |policy, history| {
            let all =
                probes(&policy.content.definition, history).into_iter().map(|one| PolicyProbe {
                    stranger: one.is_stranger,
                    source: one.source.to_string(),
                    destination: one.destination.to_string(),
                    protocol: one.protocol.to_string(),
                    port: one.port,
                });
            Ok(PolicyProbes { revision: policy.number, probes: all.collect() })
        });
    Ok(Json(found.await?).into_response())
}
