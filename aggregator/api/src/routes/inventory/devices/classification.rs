//! `GET /devices/{id}/classification`: each classified attribute with its confidence and evidence.

use wardmesh_domain::state::inventory::verdicts::Verdicts;
use wardmesh_inventory::classify::{Answer, Basis, Classification};
use wardmesh_inventory::profiling::explain;
use wardmesh_model::envelope::Page;
use wardmesh_model::inventory::devices::classification::{ClassifiedAttribute, SupportingFact};

use super::find;
use crate::http::page::LIMIT_MAX;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/classification" => explain_device: SEE, Sites, Page, Seconds, List, Bearer;
}

/// Explain a device's classification
///
/// Unknown attributes are omitted. Requires apply version 2.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), ReadParameters),
    responses((status = 200, body = List<ClassifiedAttribute>)))]
async fn explain_device(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    api.check_version(&asked, Intent::Classify(Verdicts::default()))?;
    let packs = api.packs(&asked).await?;
    let id = api.resolve_device(&asked, &id).await?;
    let state = api.view(&asked);
    let Classification { class, category, vendor, model, os, firmware, serial, .. } =
        explain(&packs.knowledge, &*find(&state, id)?);
    let answers = [
        ("class", class),
        ("category", category),
        ("vendor", vendor),
        ("model", model),
        ("os", os),
        ("firmware", firmware),
        ("serial", serial),
    ];
    let rows = answers.into_iter().filter_map(|(field, answer)| {
        let Answer { value, confidence, evidence, pack, .. } = answer?;
        let evidence = evidence.into_iter().map(|Basis { key, value, .. }| SupportingFact {
            meaning: packs.knowledge.meaning(&key, &value),
            key,
            value,
        });
        Some(ClassifiedAttribute {
            field: field.to_owned(),
            value,
            confidence,
            evidence: evidence.collect(),
            pack,
        })
    });
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, rows.collect::<Vec<_>>(), page, fresh.meta(&state)))
}
