//! `POST /devices/merge` and `/devices/{id}/split`: manual merges.

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::merging::{Assembly, PARTS_MAX};
use wardmesh_model::inventory::devices::assembly::{MergeRequest, MergedDevice, SplitRequest};

use super::detail;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/devices/merge" => merge_devices: LABEL, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/devices/{id}/split" => split_device: LABEL, Sites, Page, Seconds, Never, Bearer;
}

fn differences(view: &View<'_>, Assembly { device, parts }: &Assembly) -> Vec<String> {
    let all: Vec<_> = [device].into_iter().chain(parts).filter_map(|id| view.device(*id)).collect();
    let differing = [Field::Vendor, Field::Model, Field::Serial].into_iter().filter_map(|field| {
        let mut values: Vec<_> = all.iter().filter_map(|one| one.value(field)).collect();
        values.sort_by_key(|value| value.to_lowercase());
        values.dedup_by_key(|value| value.to_lowercase());
        (values.len() > 1).then(|| format!("the {} differs: {}. If these are different devices, split {device} to undo the merge", field.as_str(), values.join(", ")))
    });
    differing.collect()
}

/// Merge devices
///
/// The original records are kept, so a split can undo the merge.
#[describe(tag = "devices", operation_id = "merge",
    request_body = MergeRequest,
    responses((status = 200, body = MergedDevice)))]
async fn merge_devices(api: Api, asked: Asked, Body(request): Body<MergeRequest>) -> Reply {
    if request.parts.is_empty() {
        return Err(Problem::field("/parts", "'parts' must list at least one device"));
    }
    let assembly = assembly(&api, &asked, &request.device, &request.parts).await?;
    let why = reason(&request.reason, true)?;
    let warnings = differences(&api.view(&asked), &assembly);
    carry_out(&api, &asked, (assembly.device, why), Intent::Merge(assembly), warnings).await
}

/// Split members from a merged device
///
/// Later evidence does not merge them again.
#[describe(tag = "devices", operation_id = "split",
    request_body = SplitRequest,
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number.")),
    responses((status = 200, body = MergedDevice)))]
async fn split_device(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(request): Body<SplitRequest>,
) -> Reply {
    let mut assembly = assembly(&api, &asked, &id, &request.parts).await?;
    if assembly.parts.is_empty() {
        assembly.parts = api.view(&asked).merged_by_hand(assembly.device);
    }
    let why = reason(&request.reason, true)?;
    carry_out(&api, &asked, (assembly.device, why), Intent::Split(assembly), Vec::new()).await
}

async fn assembly(
    api: &Api,
    asked: &Asked,
    device: &str,
    parts: &[String],
) -> Result<Assembly, Problem> {
    if parts.len() > PARTS_MAX {
        return Err(Problem::field(
            "/parts",
            format!("'parts' must list at most {PARTS_MAX} devices"),
        ));
    }
    let mut assembly =
        Assembly { device: api.resolve_device(asked, device).await?, parts: Vec::new() };
    for part in parts {
        let id = api.resolve_device(asked, part).await?;
        // The names of members resolve to their merged device.
        let member = (id == assembly.device).then(|| api.view(asked).member_called(id, part));
        assembly.parts.push(member.flatten().unwrap_or(id));
    }
    Ok(assembly)
}

async fn carry_out(
    api: &Api,
    asked: &Asked,
    (id, why): (DeviceId, String),
    intent: Intent,
    warnings: Vec<String>,
) -> Reply {
    let (receipt, index) = api.decide(asked, why, intent).await?;
    decided(receipt, "device", id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(
        index,
        Json(MergedDevice { device: detail(api, asked, id).await?.0, warnings }).into_response(),
    ))
}
