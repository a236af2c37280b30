//! `PUT /devices/{id}/service-state`.

use wardmesh_model::inventory::units::{NewServiceState, ServiceState};
use wardmesh_query::inventory::units::service::service_state_of;

use crate::routes::prelude::*;

operations! {
    PUT "/api/v1/devices/{id}/service-state" => set_service_state: LABEL, Sites, Page, Seconds, Never, Bearer;
}

/// Take a device out of service, or return it
///
/// Its exposures still count, and its open work is deferred. Returning to the network ends the state.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "ID, or a unique name, serial number or asset tag, of a device or listed unit.")),
    request_body = NewServiceState,
    responses((status = 200, body = ServiceState)))]
async fn set_service_state(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<NewServiceState>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let subject = api.resolve_any_device(&asked, &id).await?;
    let index = api.set_service_state(&asked, &subject, &new).await?;
    let units = api.units(&asked).await?;
    let state = service_state_of(api.view(&asked).absence(&units, subject.equipment()));
    Ok(applied_at(index, Json(state).into_response()))
}
