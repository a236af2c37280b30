//! Exports a policy as rules, and supplies connections to test them with.

use std::time::Duration;

use axum::http::header;
use wardmesh_model::segmentation::policies::export::{PolicyProbe, PolicyProbes};
use wardmesh_segmentation::probes::probes;
use wardmesh_segmentation::rulesets::{Format, Options};

use crate::http::openapi::IntoParams;
use crate::query::segmentation::rule_exports::Request;
use crate::routes::prelude::*;

/// A firewall stops enforcing a list that it can no longer fetch, so the list warns this long before its token expires.
const TOKEN_NOTICE: Duration = Duration::from_hours(30 * 24);

operations! {
    GET "/api/v1/policies/{name}/export" => export_policy: SEE, Sites, Scan, Seconds, File, Basic;
    GET "/api/v1/policies/{name}/probes" => get_policy_probes: SEE, Sites, Scan, Seconds, Never, Bearer;
}

pub(super) fn required<T>(name: &str, value: Option<T>) -> Result<T, Problem> {
    value.ok_or_else(|| Problem::parameter(name, "is required"))
}

/// The parameters of every export.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `read_request` takes")]
pub(super) struct ExportParameters {
    /// `nftables`, `suricata`, `cisco-acl`, `radius-dacl`, `ise-dacl`, `aerleon`, `aerleon-stateful`, `edl` or `mud`.
    format: String,
    /// Write blocking rules. Requires approval.
    enforce: Option<bool>,
    /// Only devices in these prefixes.
    network: Option<Vec<String>>,
    /// `edl`: a role to list, such as `role:dns`.
    list: Option<String>,
    /// `radius-dacl` and `ise-dacl`: the limit, by default 64.
    max_entries: Option<u32>,
    /// `ise-dacl`: `ipv4` (the default) or `ipv6`.
    family: Option<String>,
    /// `cisco-acl`: write only denials, to go before the site's own entries. Needs `enforce`.
    precede: Option<bool>,
    /// Write only the header, which `edl`, `ise-dacl` and `mud` otherwise leave out.
    header: Option<bool>,
}

pub(super) fn read_request(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
) -> Result<Request, Problem> {
    let mut format = required("format", parameters.read::<Format>("format")?)?;
    let now = api.view(asked).at();
    let options = Options {
        list: parameters.read("list")?,
        max_entries: parameters.read("max_entries")?,
        family: parameters.read("family")?,
        precedes: parameters.read("precede")?.unwrap_or(false),
        is_header: parameters.read("header")?.unwrap_or(false),
    };
    let own = [
        ("list", options.list.is_some(), "edl"),
        ("family", options.family.is_some(), "ise-dacl"),
        ("precede", options.precedes, "cisco-acl"),
    ];
    if let Some((name, _, only)) =
        own.into_iter().find(|(_, is_given, only)| *is_given && format.name != *only)
    {
        return Err(Problem::parameter(name, format!("applies only to the format {only}")));
    }
    if options.is_header {
        format.media_type = "text/plain; charset=utf-8";
    }
    let token_end =
        asked.principal.until.filter(|end| format.name == "edl" && end.since(now) < TOKEN_NOTICE);
    let enforce = parameters.read("enforce")?.unwrap_or(false);
    let networks = parameters.all_read("network")?;
    Ok(Request { format, enforce, networks, options, now, token_end })
}

pub(super) fn answer(format: Format, text: String) -> Response {
    ([(header::CONTENT_TYPE, format.media_type)], text).into_response()
}

/// Export a policy as rules for one site
///
/// The default is monitor mode. A node that cannot confirm that its state is current answers 503.
/// A token is also accepted as the password of HTTP Basic.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest, or with `enforce` that of the last complete approval."),
        ExportParameters),
    responses((status = 200, content((String = "text/plain"), (String = "application/mud+json")))))]
async fn export_policy(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let site = required("site", parameters.one("site")?)?;
    let request = read_request(&api, &asked, &parameters)?;
    api.prepare_policies(&asked).await?;
    let revision = parameters.read("revision")?;
    let format = request.format;
    Ok(answer(format, api.export_policy(&asked, &name, revision, site, request).await?))
}

/// Get connections to test a virtual patch with
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID."),
        ("consistency" = Option<String>, Query, description = "Ignored: the read is always linearizable.")),
    responses((status = 200, body = PolicyProbes)))]
async fn get_policy_probes(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let site = required("site", asked.parameters().one("site")?)?;
    api.prepare_policies(&asked).await?;
    let found =
        api.study_policy(&asked, api.policy(&asked, &name, None)?, site, |policy, history| {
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
