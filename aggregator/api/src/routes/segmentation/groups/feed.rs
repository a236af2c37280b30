//! `GET /groups/{name}/feed`: a group's present devices, in the format of a firewall or NAC server.

use std::time::Duration;

use axum::http::{HeaderName, header};
use sha2::{Digest, Sha256};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_segmentation::rulesets::lists::{List, ListFormat, Listed};
use wardmesh_vulnerabilities::exposures::Checked;
use wardmesh_vulnerabilities::risk::RiskLevel;

use super::{find, members, notice};
use crate::access::principal::Principal;
use crate::query::requester::Requester;
use crate::query::segmentation::policies::refusal;
use crate::routes::prelude::*;

/// A fetch is recorded at most this often, because each record is a write.
const RECORDED_EVERY: Duration = Duration::from_mins(10);

/// A firewall gives up on a slow feed, so the previous index serves during a rebuild, up to this age.
const AGE_MAX: Duration = Duration::from_mins(10);

const NOTICE: HeaderName = HeaderName::from_static("wardmesh-notice");

operations! {
    GET "/api/v1/groups/{name}/feed" => fetch_group: SEE, Sites, Page, Seconds, Feed, Group;
}

/// Fetch a device group as a list
///
/// Accepts the group's token, also as the password of HTTP Basic. If the data is unavailable, or the
/// policy is not approved, the answer is an error and never a shorter list.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Group name."),
        ("format" = Option<String>, Query, description = "`pan-os` (the default), `fortigate`, `macs`, `check-point` or `ise`.")),
    responses((status = 200, content((String = "text/plain"), (Object = "application/json")))))]
async fn fetch_group(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let format = asked.parameters().read("format")?.unwrap_or(ListFormat::PanOs);
    api.catch_up().await?;
    let group = find(&api, &asked, &name)?;
    // Every caller gets the list that the firewall gets.
    let sites = group.settings.site.clone().map(|site| vec![site]);
    let asked =
        Requester::new(Principal { sites, ..asked.principal.clone() }).tolerating(AGE_MAX, 0);
    let evaluated = members::evaluate(&api, &asked, &group.settings, Some(&group.members)).await?;
    let addresses = evaluated.devices;
    let devices = api.search(&asked, move |found| {
        let mut devices = Vec::new();
        found.show(&Vec::from_iter(addresses.keys().copied()), |_, device, risk| {
            let [class, vendor, model] = [Field::Class, Field::Vendor, Field::Model]
                .map(|field| device.value(field).unwrap_or_default().to_owned());
            let (risk_score, addresses) =
                (risk.score(), addresses.get(&device.id).cloned().unwrap_or_default());
            let risk = if risk_score == 0 && matches!(risk.checked, Checked::Not(_)) {
                "not_assessed"
            } else {
                RiskLevel::of(risk_score).as_str()
            };
            devices.push(Listed {
                id: device.id,
                addresses,
                macs: device.macs().collect(),
                class,
                vendor,
                model,
                risk_score,
                risk,
            });
        });
        devices
    });
    let (devices, description) = (devices.await?, notice(&group.settings));
    let digest = Sha256::digest(format!("{} {name}", group.tenant));
    let list = List {
        name: &name,
        key: std::array::from_fn(|at| digest[at]),
        description,
        devices: &devices,
    };
    let text = list.render(format).map_err(refusal)?;
    let now = api.view(&asked).at();
    let is_due = group.fetched.is_none_or(|(at, _)| now.since(at) >= RECORDED_EVERY);
    let fetched_by = (asked.principal.is_group() && is_due).then(|| asked.principal.address());
    members::store(&api, &asked, &name, evaluated.changes, fetched_by).await?;
    Ok(([(header::CONTENT_TYPE, format.media_type()), (NOTICE, description)], text).into_response())
}
