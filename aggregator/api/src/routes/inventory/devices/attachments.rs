//! A device's switch port or access point, now and earlier.

use wardmesh_model::inventory::device_row::AttachmentView;
use wardmesh_query::inventory::device_row::attachment::attachment_view;

use super::find;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/attachments" => list_attachments: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List a device's attachments
///
/// Its current place and up to 16 earlier ones for each MAC address and site, newest first.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), FullPageParameters, ReadParameters),
    responses((status = 200, body = List<AttachmentView>)))]
async fn list_attachments(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let id = api.resolve_device(&request.asked, &id).await?;
    let state = api.view(&request.asked);
    let places = (0_u64..).zip(state.attachments_of(&*find(&state, id)?));
    request.answer(
        &state,
        places,
        |(rank, _)| rank.to_be_bytes(),
        |(_, place)| attachment_view(*place),
    )
}
