//! `/sensors`: sensors, their capture losses and their applied positions.

use wardmesh_common::id::SensorId;
use wardmesh_domain::state::command::{Action, Enrol};
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_model::envelope::Page;
use wardmesh_model::system::sensors::{
    NewSensor, SensorEnrolled, SensorRevoked, SensorState, SensorView, WatermarkView,
};

use crate::http::choices::SensorStates;
use crate::http::page::{LIMIT_MAX, take};
use crate::routes::prelude::*;
use crate::routes::system::sensors::view::{sensor_view, watermark_view};

mod view;

operations! {
    GET "/api/v1/sensors" => list_sensors: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/sensors" => enrol_sensor: RUN, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/sensors/{id}" => get_sensor: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/sensors/{id}/watermark" => get_sensor_watermark: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/sensors/{id}/revoke" => revoke_sensor: RUN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/sensors/{id}/quarantine" => quarantine_sensor: RUN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/sensors/{id}/approve" => approve_sensor: RUN, Sites, Page, Seconds, Never, Bearer;
}

/// List sensors
///
/// Sorted by ID.
#[describe(tag = "sensors",
    params(
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("state" = inline(Option<Vec<SensorStates>>), Query,
            description = "Filter by sensor status. `enrolled` means that no data has arrived yet."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<SensorView>)))]
async fn list_sensors(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let sites = parameters.all_read::<SiteId>("site")?;
    let states = parameters.all_of("state", &SensorStates::words())?;
    let after = paging.after(|key| Some(SensorId(key.try_into().ok()?)))?;
    let state = api.view(&asked);
    let now = fresh.now(&state);
    let rows = state.sensors().filter(|sensor| after.is_none_or(|after| sensor.id > after));
    let taken = take(
        rows,
        (paging.limit, usize::MAX),
        |sensor| sensor.id.0.to_vec(),
        |sensor| {
            (sites.is_empty() || sites.contains(&sensor.site))
                && (states.is_empty() || states.contains(&now.state_of(sensor).as_str()))
        },
        |sensor| sensor_view(&state, sensor, now),
    );
    let page = paging.page(taken.last, None, None);
    Ok(fresh.list(&asked, taken.items, page, fresh.meta(&state)))
}

/// Get a sensor
#[describe(tag = "sensors",
    params(("id" = String, Path, description = "Sensor UUID."), ReadParameters),
    responses((status = 200, body = SensorView)))]
async fn get_sensor(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let state = api.view(&asked);
    let view = sensor_view(&state, find(&state, &id)?, fresh.now(&state));
    Ok(fresh.one(state.applied(), view))
}

/// List a sensor's delivery watermarks
///
/// Returns one watermark per lane of each open epoch. All batches up to `contiguous_seq` are
/// applied, and none after it.
#[describe(tag = "sensors", operation_id = "watermark",
    params(("id" = String, Path, description = "Sensor UUID."), ReadParameters),
    responses((status = 200, body = List<WatermarkView>)))]
async fn get_sensor_watermark(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let state = api.view(&asked);
    let marks = find(&state, &id)?.epochs.watermarks();
    let views = marks.iter().map(watermark_view).collect();
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, views, page, fresh.meta(&state)))
}

fn find<'a>(state: &'a View<'_>, id: &str) -> Result<&'a Sensor, Problem> {
    let read = id.parse::<SensorId>().map_err(|cause| Problem::parameter("id", cause))?;
    state.sensor(read).ok_or_else(|| Problem::no_such("sensor", read))
}

/// Enrol a sensor at a site
#[describe(tag = "sensors", operation_id = "enrol",
    request_body = NewSensor,
    responses((status = 201, body = SensorEnrolled)))]
async fn enrol_sensor(api: Api, asked: Asked, Body(new): Body<NewSensor>) -> Reply {
    let sensor = new.sensor.parse().map_err(|cause| Problem::field("/sensor", cause))?;
    let site = new.site.parse().map_err(|cause| Problem::field("/site", cause))?;
    let enrol = Enrol { sensor, tenant: asked.principal.tenant.clone(), site, name: new.name };
    let index = api.propose(&asked, Action::Enrol(enrol.clone())).await?;
    let (id, site) = (sensor.to_string(), enrol.site.to_string());
    let body = axum::Json(SensorEnrolled { id, site, name: enrol.name });
    Ok(applied_at(index, (StatusCode::CREATED, body).into_response()))
}

/// Revoke a sensor permanently
///
/// Data already received is kept.
#[describe(tag = "sensors",
    params(("id" = String, Path, description = "Sensor UUID.")),
    responses((status = 200, body = SensorRevoked)))]
async fn revoke_sensor(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let sensor = find(&api.view(&asked), &id)?.id;
    let index = api.propose(&asked, Action::Revoke(sensor)).await?;
    let body = axum::Json(SensorRevoked { id: sensor, state: SensorState::Revoked });
    Ok(applied_at(index, body.into_response()))
}

/// Quarantine a sensor
///
/// Closes the sensor's connections. Events stay in its spool until it is approved.
#[describe(tag = "sensors", operation_id = "quarantine",
    params(("id" = String, Path, description = "Sensor UUID.")),
    responses((status = 204, description = "The sensor is quarantined.")))]
async fn quarantine_sensor(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.confine(&asked, &id, Intent::Quarantine).await
}

/// Approve a quarantined sensor
#[describe(tag = "sensors", operation_id = "approve",
    params(("id" = String, Path, description = "Sensor UUID.")),
    responses((status = 204, description = "The sensor is approved.")))]
async fn approve_sensor(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.confine(&asked, &id, Intent::Approve).await
}

impl Api {
    async fn confine(&self, asked: &Asked, id: &str, intent: fn(SensorId) -> Intent) -> Reply {
        self.freshen(asked, Consistency::Leader).await?;
        let sensor = find(&self.view(asked), id)?.id;
        let (receipt, index) = self.decide(asked, String::new(), intent(sensor)).await?;
        decided(receipt, "sensor", sensor)?;
        Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
    }
}
