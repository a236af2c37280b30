//! `PATCH /devices/{id}`: manual labels, which no observation overwrites.

use axum::http::HeaderMap;
use wardmesh_domain::state::detection::undo::DEVICES_MAX;
use wardmesh_domain::state::inventory::evidence::{Field, VALUE_LENGTH_MAX};
use wardmesh_domain::state::inventory::labels::{CategoryLabel, Label, Speaker};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_model::choices::{Categories, Criticalities, LifecycleLabels};
use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::inventory::devices::change::{BulkLabels, DeviceChange, Labelled};
use wardmesh_model::members::Change;

use super::detail_of;
use super::writable::Writable;
use crate::http::choices::not_among;
use crate::http::conditional::expected;
use crate::http::problem::ProblemBody;
use crate::query::inventory::device_filter;
use crate::query::propose::text;
use crate::routes::inventory::devices::filter::FilterParameters;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/devices/labels" => label_devices: LABEL, Sites, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/devices/{id}" => update_device: LABEL, Sites, Page, Seconds, Never, Bearer;
}

fn labelled_category(request: &DeviceChange) -> Result<Change<Category>, Problem> {
    let Some(name) = &request.category else { return Ok(None) };
    let read = |name| {
        Category::named(name)
            .ok_or_else(|| Problem::field("/category", not_among(name, &Categories::words())))
    };
    name.as_deref().filter(|name| !name.is_empty()).map(read).transpose().map(Some)
}

/// Each field that is named with its value, empty where it is taken back.
fn labelled_values(request: DeviceChange) -> Result<Vec<(Field, String)>, Problem> {
    let (criticality, lifecycle) = (Criticalities::words(), LifecycleLabels::words());
    let life_support = request
        .life_support
        .map(|value| value.map(|supports| if supports { "yes" } else { "no" }.to_owned()));
    let members = [
        (Field::Name, request.name, &[][..]),
        (Field::Owner, request.owner, &[]),
        (Field::Location, request.location, &[]),
        (Field::CareArea, request.care_area, &[]),
        (Field::Criticality, request.criticality, &criticality),
        (Field::LifeSupport, life_support, &[]),
        (Field::Class, request.class, &[]),
        (Field::Vendor, request.vendor, &[]),
        (Field::Model, request.model, &[]),
        (Field::Serial, request.serial, &[]),
        (Field::Platform, request.os, &[]),
        (Field::Software, request.firmware, &[]),
        (Field::AssetTag, request.asset_tag, &[]),
        (Field::Lifecycle, request.lifecycle, &lifecycle),
    ];
    let mut values = Vec::new();
    for (field, value, known) in members {
        let pointer = match field {
            Field::Platform => "/os".to_owned(),
            Field::Software => "/firmware".to_owned(),
            _ => format!("/{field}"),
        };
        let Some(value) = text(&pointer, value, VALUE_LENGTH_MAX)? else { continue };
        if !known.is_empty() && !value.is_empty() && !known.contains(&value.as_str()) {
            return Err(Problem::field(&pointer, not_among(&value, known)));
        }
        values.push((field, value));
    }
    Ok(values)
}

/// Set manual labels on a device
///
/// Manual labels override observed values and are never overwritten by them. A listed unit that no sensor has seen takes all but `serial`, `asset_tag` and `category`.
#[describe(tag = "devices",
    request_body(content(
        (DeviceChange = "application/json"), (DeviceChange = "application/merge-patch+json"))),
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."),
        ("If-Match" = String, Header, description = "The device's ETag, a quoted revision, or \
            `*` for any. Only the revision is compared, which counts manual changes.")),
    responses((status = 200, body = DeviceDetail, headers(("ETag" = String,
            description = "Version of the returned resource."))),
        (status = 412, body = ProblemBody, content_type = "application/problem+json",
            description = "`stale`: the resource has changed; `revision` has the current revision.")))]
async fn update_device(
    api: Api,
    Path(id): Path<String>,
    headers: HeaderMap,
    asked: Asked,
    Body(change): Body<DeviceChange>,
) -> Reply {
    let subject = Writable::named(&api, &asked, &id).await?;
    let expected = expected(&headers)?;
    let why = reason(&change.reason, false)?;
    let (category, values) = (labelled_category(&change)?, labelled_values(change)?);
    if values.is_empty() && category.is_none() {
        return Err(Problem::new(
            &kinds::INVALID_BODY,
            "The request body must set or remove at least one label.",
        ));
    }
    let label = Label { device: subject.id(), expected, speaker: Speaker::People, values };
    let index = match &subject {
        Writable::Seen(_) => {
            let intent = match category {
                Some(category) => Intent::Categorise(CategoryLabel { label, category }),
                None => Intent::Label(label),
            };
            let (receipt, index) = api.decide(&asked, why, intent).await?;
            decided(receipt, "device", &id)?;
            api.applied_here(index, WAIT_DEFAULT).await?;
            index
        }
        Writable::Listed { .. } if category.is_some() => {
            return Err(Problem::field(
                "/category",
                "follows from the class of a unit that no sensor has seen: set that instead",
            ));
        }
        Writable::Listed { unit, revision } => {
            if !label.expected.is_empty() && !label.expected.contains(revision) {
                decided(Receipt::Stale { revision: *revision }, "device", &id)?;
            }
            api.label_unit(&asked, unit, &label, why).await?
        }
    };
    let (detail, tag) = detail_of(&api, &asked, subject.read(&api, &asked).await?).await?;
    // If-None-Match is for reads (RFC 9110 section 13.1.2).
    Ok(applied_at(index, tag.on(Json(detail).into_response(), &HeaderMap::new())))
}

/// Label several devices at once
///
/// Changes up to 10,000 devices in one step, which `/changes` can undo. Returns 409 before apply version 3.
#[describe(tag = "devices",
    params(FilterParameters),
    request_body = BulkLabels,
    responses((status = 200, body = Labelled)))]
async fn label_devices(api: Api, asked: Asked, Body(body): Body<BulkLabels>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let (why, has_category) = (reason(&body.labels.reason, false)?, body.labels.category.is_some());
    let values = labelled_values(body.labels)?;
    if has_category
        || values.is_empty()
        || values
            .iter()
            .any(|(field, _)| matches!(field, Field::Name | Field::Serial | Field::AssetTag))
    {
        return Err(Problem::field(
            "/labels",
            "needs at least one label, and takes no name, serial, asset_tag or category",
        ));
    }
    device_filter::check_only_seen(&asked.parameters(), "labels")?;
    let mut devices = match (body.ids, asked.parameters().names().iter().all(|name| name == "tz")) {
        (Some(ids), true) => ids
            .iter()
            .map(|id| id.parse())
            .collect::<Result<_, _>>()
            .map_err(|cause| Problem::field("/ids", cause))?,
        (None, false) => device_filter::select(&api, &asked, &asked.parameters(), false).await?,
        _ => return Err(Problem::field("/ids", "give either IDs or filters")),
    };
    devices.sort_unstable();
    devices.dedup();
    let count = devices.len();
    if !(1..=DEVICES_MAX).contains(&count) {
        return Err(Problem::new(
            &kinds::REFUSED,
            format!("{count} devices are selected; one change takes 1 to {DEVICES_MAX}."),
        ));
    } else if let Some(expected) = body.expected.filter(|expected| *expected != count) {
        return Err(Problem::new(
            &kinds::REFUSED,
            format!("The selection now has {count} devices, not {expected}; nothing was changed."),
        ));
    } else if let Some(id) = devices.iter().find(|id| api.view(&asked).device(**id).is_none()) {
        return Err(Problem::no_such("device", id));
    }
    let (receipt, index) = api.decide(&asked, why, Intent::LabelMany((devices, values))).await?;
    decided(receipt, "device", "selection")?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(Labelled { devices: count }).into_response()))
}
