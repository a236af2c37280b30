//! `POST /models/firmware-list`: the equipment list that is right about a model's firmware.

use wardmesh_model::vulnerabilities::models::FirmwareListRequest;

use crate::routes::prelude::*;

operations! {
    POST "/api/v1/models/firmware-list" => confirm_firmware_list: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// Confirm the list that has a model's right firmware
///
/// Overrules the versions that other lists have now. A later change in any list counts again. Returns 409 before apply version 4.
#[describe(tag = "devices",
    request_body = FirmwareListRequest, responses((status = 204, description = "The answer was stored.")))]
async fn confirm_firmware_list(
    api: Api,
    asked: Asked,
    Body(new): Body<FirmwareListRequest>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let why = reason(&new.reason, false)?;
    let list = new.list.trim().to_lowercase();
    let index = api.confirm_firmware_list(&asked, &new.vendor, &new.model, &list, why).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
