//! Validates a device name or a class that a user typed.

use wardmesh_model::inventory::devices::lookup::DeviceClasses;
use wardmesh_model::inventory::summary::NamedDevice;

use crate::query::inventory::summary::named_device;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/classes" => list_device_classes: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/devices/resolve" => resolve_device: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// Find the one device that a name or address identifies
///
/// Returns 404 if no device matches, and 400 with the candidates if several do.
#[describe(tag = "devices",
    params(("name" = String, Query, description = "An ID, name, host name, AE title, IP or MAC \
        address, serial number or asset tag (case-insensitive)."),
        ("site" = Option<Vec<String>>, Query, description = "Sites whose devices are preferred if several match."),
        ReadParameters),
    responses((status = 200, body = NamedDevice)))]
async fn resolve_device(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let name = parameters.one("name")?.ok_or_else(|| Problem::parameter("name", "is required"))?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let id = api.resolve_device_at(&asked, name, &Vec::from_iter(parameters.all("site"))).await?;
    let view = api.view(&asked);
    let summary = view.summary(id).ok_or_else(|| Problem::no_such("device", id))?;
    Ok(fresh.one(view.applied(), named_device(summary)))
}

/// List device classes
#[describe(tag = "devices",
    params(ReadParameters),
    responses((status = 200, body = DeviceClasses)))]
async fn list_device_classes(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let classes = DeviceClasses { classes: api.known_classes(&asked).await? };
    Ok(fresh.one(api.view(&asked).applied(), classes))
}
