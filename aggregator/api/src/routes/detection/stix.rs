//! `/findings/{id}/stix`: a campaign for threat-intelligence platforms.

use wardmesh_connectors::sinks::formats::stix::bundle;
use wardmesh_domain::correlate::has_parts;

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/findings/{id}/stix" => export_finding_stix: SEE, Sites, Page, Seconds, File, Bearer;
}

/// Export a campaign or another finding as STIX 2.1
#[describe(tag = "findings",
    params(("id" = String, Path, description = "Finding ID."),
        ("redact" = Option<bool>, Query, description = "Omit site names, devices and their addresses."),
        ReadParameters),
    responses((status = 200, body = Object, description = "A STIX 2.1 bundle, marked TLP:AMBER.")))]
async fn export_finding_stix(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let redact = parameters.read("redact")?.unwrap_or(false);
    let id = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    api.read_pinned(asked, move |view, _| {
        let described = |id| {
            let finding = view.finding(id)?.0.into_owned();
            let facts = view.finding_facts(&finding);
            Some((finding, facts))
        };
        let root = described(id).ok_or_else(|| Problem::no_such("finding", id))?;
        let members = if has_parts(&root.0.rule) { view.linked(&root.0) } else { Vec::new() };
        let members: Vec<_> = members.into_iter().filter_map(described).collect();
        Ok(fresh.one(view.applied(), bundle(&root, &members, redact)))
    })
    .await
}
