//! `POST /devices/removal`: removes the devices of an excluded network.

use wardmesh_domain::state::inventory::removal::{DEVICES_PER_COMMAND_MAX, Removal};
use wardmesh_domain::state::resources::segmentation::Prefix;
use wardmesh_model::inventory::devices::removal::{DeviceRemoval, RemovedDevices};

use crate::routes::prelude::*;

operations! {
    POST "/api/v1/devices/removal" => remove_devices: RULE, Tenant, Page, Minutes, Never, Bearer;
}

/// Remove the devices of an excluded network
///
/// Also removes their traffic, and their findings below medium. This cannot be undone. Backups and stored events keep them.
#[describe(tag = "devices",
    request_body = DeviceRemoval,
    responses((status = 200, body = RemovedDevices)))]
async fn remove_devices(api: Api, asked: Asked, Body(body): Body<DeviceRemoval>) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let Prefix(prefix) =
        body.subnet.parse().map_err(|cause: String| Problem::field("/subnet", cause))?;
    let site =
        api.view(&asked).sites().map(|site| &site.id).find(|id| id.as_str() == body.site).cloned();
    let site = site.ok_or_else(|| Problem::no_such("site", &body.site))?;
    let why = reason(&body.reason, false)?;
    let (removable, kept): (Vec<_>, Vec<_>) = {
        let api = api.clone();
        let principal = asked.principal.clone();
        let site = site.clone();
        aside(move || {
            let view = api.pinned(&principal);
            let all = view.devices(None).filter_map(|row| row.device);
            let inside = all.filter(|one| {
                one.is_at(&site) && one.ips.iter().any(|address| prefix.contains(&address.ip))
            });
            inside.map(|one| one.id).partition(|id| view.is_removable(*id, &site, prefix))
        })
        .await?
    };
    for devices in removable.chunks(DEVICES_PER_COMMAND_MAX).filter(|_| !body.dry_run) {
        let removal = Removal { site: site.clone(), prefix, devices: devices.to_vec() };
        let (receipt, _) = api.decide(&asked, why.clone(), Intent::RemoveDevices(removal)).await?;
        decided(receipt, "site", &site)?;
    }
    let counts = RemovedDevices { removed: removable.len(), kept: kept.len() };
    Ok(fresh.one(api.view(&asked).applied(), counts))
}
