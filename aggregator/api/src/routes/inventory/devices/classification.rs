//! `GET /devices/{id}/classification`: each classified attribute with its confidence and evidence.

use wardmesh_domain::state::inventory::verdicts::Verdicts;
use wardmesh_inventory::classify::{Answer, Basis, Classification};
use wardmesh_inventory::profiling::explain;

use super::find;
use crate::http::page::{LIMIT_MAX, Page};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/classification" => classification: SEE, Sites, Page, Seconds, List, Bearer;
}

/// A classified attribute of a device.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ClassifiedAttribute {
    /// `class`, `category`, `vendor`, `model`, `os`, `firmware` or `serial`.
    field: &'static str,
    /// Attribute value.
    value: String,
    /// Confidence from 0 to 1,000. It ranks evidence and is not a probability.
    confidence: u16,
    /// Up to four supporting facts, the deciding one first.
    evidence: Vec<SupportingFact>,
    /// Imported pack that decided the value; null for built-in knowledge and labels.
    pack: Option<String>,
}

/// An observed value, service or label that supports a classification.
#[derive(Debug, Serialize, ToSchema)]
struct SupportingFact {
    /// Source attribute, such as `dhcp.vendor_class`.
    key: String,
    /// Value of the source attribute.
    value: String,
    /// The value in words, if it is a code: `offers to send ultrasound images`.
    #[serde(skip_serializing_if = "Option::is_none")]
    meaning: Option<String>,
}

/// Explain a device's classification
///
/// Unknown attributes are omitted. Requires apply version 2.
#[describe(tag = "devices", operation_id = "explain_device",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), ReadParameters),
    responses((status = 200, body = List<ClassifiedAttribute>)))]
async fn classification(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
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
        Some(ClassifiedAttribute { field, value, confidence, evidence: evidence.collect(), pack })
    });
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, rows.collect::<Vec<_>>(), page, fresh.meta(&state)))
}
