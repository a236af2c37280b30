//! `/devices`: the inventory in the order of discovery, with its evidence.

use std::borrow::Cow;
use std::hash::BuildHasher;

use axum::http::HeaderMap;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_model::envelope::Page;
use wardmesh_model::inventory::devices::{DeviceDetail, EvidenceView};
use wardmesh_vulnerabilities::exposures::Matcher;

use crate::http::conditional::Tag;
use crate::http::page::LIMIT_MAX;
use crate::query::inventory::stake;
use crate::query::inventory::units::AnyDevice;
use crate::routes::inventory::devices::view::{all_evidence, device_detail};
use crate::routes::prelude::*;

mod annotations;
mod assembly;
mod attachments;
mod change;
mod classification;
mod facets;
mod fields;
pub(crate) mod filter;
mod history;
pub(super) mod import;
mod label_rules;
mod list;
mod lists;
pub(super) mod lookup;
mod reconciliation;
mod removal;
mod service;
mod view;
mod writable;

/// Devices looked at for one page without the index: a few milliseconds, during which the state is not changed.
/// Filters that few match together give short pages.
const LOOKS_MAX: usize = 10_000;

operations! {
    GET "/api/v1/devices/{id}" => get_device: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/devices/{id}/evidence" => get_device_evidence: SEE, Sites, Page, Seconds, List, Bearer;
    + annotations, assembly, attachments, change, classification, facets, fields, history,
        import, label_rules, list, lists, lookup, reconciliation, removal, service
}

/// Get a device
///
/// Includes site presence and services. The ID of a member of a merged device returns the merged
/// device. An `asset_` ID returns the listed unit, or its device once a sensor has seen it.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), ReadParameters,
        ("If-None-Match" = Option<String>, Header, description = "ETag of a cached copy.")),
    responses((status = 200, body = DeviceDetail, headers(("ETag" = String,
            description = "Resource version: `\"<revision>-<hash>\"`."))),
        (status = 304, description = "The cached copy is current.")))]
async fn get_device(api: Api, Path(id): Path<String>, headers: HeaderMap, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let (detail, tag) = detail_of(&api, &asked, api.resolve_any_device(&asked, &id).await?).await?;
    let detail = DeviceDetail { patient_care: stake::patient_care(&detail), ..detail };
    Ok(tag.on(fresh.one(api.view(&asked).applied(), detail), &headers))
}

/// List the evidence for a device's attributes
///
/// Sorted by field, then by descending weight.
#[describe(tag = "devices", operation_id = "evidence",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), ReadParameters),
    responses((status = 200, body = List<EvidenceView>)))]
async fn get_device_evidence(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let id = api.resolve_device(&asked, &id).await?;
    let state = api.view(&asked);
    let views = all_evidence(&*find(&state, id)?);
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, views, page, fresh.meta(&state)))
}

/// A device with its parts; where the id is a part's, that of its whole.
pub(super) fn find<'a>(state: &'a View<'_>, id: DeviceId) -> Result<Cow<'a, Device>, Problem> {
    state.device(id).ok_or_else(|| Problem::no_such("device", id))
}

/// A device's details and their version.
async fn detail(api: &Api, asked: &Asked, id: DeviceId) -> Result<(DeviceDetail, Tag), Problem> {
    let device = find(&api.view(asked), id)?.into_owned();
    detail_of(api, asked, AnyDevice { device, unseen: None }).await
}

async fn detail_of(
    api: &Api,
    asked: &Asked,
    known: AnyDevice,
) -> Result<(DeviceDetail, Tag), Problem> {
    let assessor = api.assessor(asked, vec![known.device.id]).await?;
    let units = api.units(asked).await?;
    // New software takes long to match. The catalogue keeps the result, so that is not done under the lock.
    drop(
        Matcher::new(&assessor.catalogue, &assessor.treatments)
            .assess_equipment(&known.device.tenant, known.equipment()),
    );
    let state = api.view(asked);
    let unseen = known.unseen.as_ref();
    let device = if unseen.is_some() {
        Cow::Borrowed(&known.device)
    } else {
        find(&state, known.device.id)?
    };
    let detail = assessor
        .scorer()
        .assess(&device, unseen, |risk| device_detail(&state, &units, &device, risk));
    let network = state.network_of(&device).map(|one| (one.prefix, one.vlan, &one.name, &one.zone));
    let hash = state.hash_key().hash_one((
        state.hash_of(&device),
        network,
        &detail.risk,
        &detail.firmware_note,
        &detail.surroundings,
        &detail.service,
        unseen.map(|one| (one.id, &one.list, &one.site, one.listed.mac, one.listed.values())),
    ));
    Ok((detail, Tag { revision: device.revision, hash }))
}
