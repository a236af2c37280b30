//! `GET /sites/{id}/rules`: all policies and patches of a VLAN or a device as one export.

use std::collections::BTreeSet;

use super::export::{ExportParameters, answer, read_request};
use crate::routes::prelude::*;
use crate::routes::segmentation::groups::matching;

operations! {
    GET "/api/v1/sites/{id}/rules" => combine_policies: SEE, Sites, Page, Seconds, File, Bearer;
}

/// The devices of `vlan` and `device`; `None` for all.
async fn selected(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
) -> Result<Option<BTreeSet<DeviceId>>, Problem> {
    let mut selected = None::<BTreeSet<_>>;
    for vlan in parameters.all_read::<u16>("vlan")? {
        let found = matching(api, asked, &format!("vlan={vlan}")).await?;
        selected.get_or_insert_default().extend(found.into_keys());
    }
    for name in parameters.all("device").collect::<Vec<_>>() {
        let id = api.resolve_device(asked, name).await?;
        selected.get_or_insert_default().insert(id);
    }
    Ok(selected)
}

/// Export all policies and patches of a site, VLAN or device as one set of rules
///
/// Blocking rules come from each approved revision, and monitoring rules from each latest simulation.
/// The header names those that are left out.
#[describe(tag = "policies",
    params(("id" = String, Path, description = "Site ID."),
        ("vlan" = Option<Vec<u16>>, Query, description = "Only devices in these VLANs."),
        ("device" = Option<Vec<String>>, Query, description = "Only these devices."),
        ExportParameters),
    responses((status = 200, content((String = "text/plain")))))]
async fn combine_policies(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let request = read_request(&api, &asked, &parameters)?;
    api.prepare_policies(&asked).await?;
    let site = api.inventory_at(&asked, &id).await?;
    let selected = selected(&api, &asked, &parameters).await?;
    let format = request.format;
    Ok(answer(format, api.combine_policies(&asked, site, selected, request).await?))
}
