//! `GET /work-items/{id}/units`: each unit with its place and its idle times.

use wardmesh_domain::state::detection::work::{Progress, Unit};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::summary::display_name;
use wardmesh_inventory::utilisation::{Calendar, DAYS, Load, quietest};
use wardmesh_model::work::items::UnitView;

use super::{given, number};
use crate::http::choices::UnitStates;
use crate::query::inventory::utilisation;
use crate::routes::prelude::*;

/// The length of an idle time, in hours.
const WINDOW: usize = 2;

operations! {
    GET "/api/v1/work-items/{id}/units" => list_work_units: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List the units of a work item
///
/// Open units first, by site and name.
#[describe(tag = "work",
    params(("id" = String, Path, description = "Number of the work item."),
        ("state" = inline(Option<Vec<UnitStates>>), Query, description = "Filter by state."),
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("device" = Option<Vec<String>>, Query, description = "Filter by device ID, or by an ID that starts with `asset_`."),
        ("tz" = Option<String>, Query, description = "IANA time zone of the idle times. Defaults to UTC."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<UnitView>)))]
async fn list_work_units(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let number = number(&id)?;
    let (states, sites) =
        (parameters.all_of("state", &UnitStates::words())?, parameters.all_read::<SiteId>("site")?);
    let devices = parameters.all("device").map(Unseen::parse_any_id).collect::<Result<Vec<_>, _>>();
    let devices = devices.map_err(|cause| Problem::parameter("device", cause))?;
    let packs = api.packs(&asked).await?;
    let listed = api.units(&asked).await?;
    let (taken, meta, calendar) = {
        let view = api.view(&asked);
        let calendar = Calendar::new(view.at(), 28, parameters.one("tz")?.unwrap_or("UTC"))
            .map_err(|cause| Problem::parameter("tz", cause))?;
        let item = view.work_item(number).ok_or_else(|| Problem::no_such("work item", number))?;
        let mut units: Vec<_> = item
            .units
            .iter()
            .filter(|unit| states.is_empty() || states.contains(&unit.progress.as_str()))
            .filter(|unit| devices.is_empty() || devices.contains(&unit.device))
            .collect();
        units.retain(|unit| {
            sites.is_empty() || unit.site.as_ref().is_some_and(|site| sites.contains(site))
        });
        let key = |unit: &&Unit| {
            format!(
                "{}{:?}\0{:.60}\0{}",
                u8::from(unit.progress != Progress::Open),
                unit.site,
                unit.name,
                unit.device
            )
            .into_bytes()
        };
        units.sort_by_cached_key(key);
        let taken = paging.take(units.into_iter(), key, |unit| {
            let mut row = UnitView {
                device: if unit.is_seen {
                    unit.device.to_string()
                } else {
                    Unseen::reference_to(unit.device)
                },
                seen: unit.is_seen,
                name: unit.name.clone(),
                site: unit.site.clone(),
                state: unit.progress,
                reason: given(&unit.reason),
                by: given(&unit.by),
                at: time(unit.at),
                firmware: given(&unit.version),
                serial: None,
                asset_tag: None,
                location: None,
                attachment: None,
                last_seen: None,
                idle: Vec::new(),
            };
            let own = listed.get(unit.device).filter(|one| {
                listed.current_id(unit.device) == unit.device && asked.principal.sees_unit(one)
            });
            if let Some(Unseen { listed, .. }) = own.map(|one| one.unseen()) {
                row.firmware = listed.value(Field::Software).and_then(given);
                (row.serial, row.asset_tag, row.location) = (
                    given(&listed.serial),
                    given(&listed.asset_tag),
                    listed.value(Field::Location).and_then(given),
                );
            }
            let Some(device) = view.device(unit.device) else { return (row, None) };
            let around = view.surroundings(&device);
            [row.firmware, row.serial, row.asset_tag] =
                [device.firmware(), device.value(Field::Serial), device.value(Field::AssetTag)]
                    .map(|text| text.and_then(given));
            (row.name, row.last_seen) = (display_name(&device), Some(time(device.last_seen)));
            row.location = around.label(&device, Field::Location).and_then(given);
            row.attachment = around
                .attachment
                .filter(|(_, place)| !place.has_ended)
                .map(|(_, place)| place.to_string());
            (
                row,
                (unit.progress == Progress::Open)
                    .then(|| utilisation::Unit::of(&view, &device, &packs.knowledge)),
            )
        })?;
        (taken, fresh.meta(&view), calendar)
    };
    let (principal, (mut rows, units)): (_, (Vec<_>, Vec<_>)) =
        (asked.principal.clone(), taken.items.into_iter().unzip());
    let rows = aside(move || {
        let (places, units): (Vec<_>, Vec<_>) =
            units.into_iter().enumerate().filter_map(|(at, unit)| Some((at, unit?))).unzip();
        // Without rollups, no idle time is known.
        let _ = api.hours_of_use(&principal, &calendar, &units, |at, hours, _| {
            let loads = calendar.week(hours).map(|slot| {
                let mut load = Load::default();
                load.add(slot);
                load
            });
            let idle =
                quietest(&loads, 1, WINDOW, 3).into_iter().filter(|(_, load)| load.in_use == 0.0);
            rows[places[at]].idle = idle
                .map(|(slot, _)| format!("{} {}", DAYS[slot / 24], calendar.clock(slot)))
                .collect();
        });
        rows
    });
    Ok(fresh.list(&asked, rows.await?, paging.page(taken.last, None, None), meta))
}
