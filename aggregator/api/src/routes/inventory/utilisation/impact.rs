//! `/impact`: the medical devices that would lose a server, switch or access point.

use wardmesh_model::inventory::impact::Impact;

use super::{CalendarParameters, calendar};
use crate::query::inventory::impact::{Outage, assess};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/impact" => get_impact: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// Get the impact of an outage
///
/// Lists the medical devices that are attached to a switch or access point, or that exchange traffic with a server.
#[describe(tag = "devices",
    params(("of" = String, Query, description = "A device's ID, name or address, or a switch or access point as attachments name it."),
        ("site" = Option<String>, Query, description = "Site of the device, switch or access point, if several have its name."),
        ("at" = Option<String>, Query, description = "Time of the outage. Defaults to now."),
        ("hours" = Option<u32>, Query, description = "Length of the quiet windows, from 1 to 24. Defaults to 2."),
        CalendarParameters, ReadParameters),
    responses((status = 200, body = Impact)))]
async fn get_impact(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let name = parameters
        .one("of")?
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .ok_or_else(|| Problem::parameter("of", "is required"))?;
    let length = parameters.read("hours")?.unwrap_or(2);
    if !(1..=24).contains(&length) {
        return Err(Problem::parameter("hours", "must be from 1 to 24"));
    }
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let now = api.view(&asked).at();
    let (site, at) = (parameters.read("site")?, parameters.time("at", now)?.unwrap_or(now));
    let outage = Outage { name, site, at, length, calendar: calendar(&parameters, now)? };
    let impact = assess(&api, &asked, outage).await?;
    Ok(fresh.one(api.view(&asked).applied(), impact))
}
