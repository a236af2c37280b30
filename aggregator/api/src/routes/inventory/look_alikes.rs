//! `/look-alikes`: the answers that name fleets.

use wardmesh_inventory::look_alikes::Wording;
use wardmesh_model::inventory::look_alikes::{AnswerBody, AnswerView};

use crate::query::inventory::look_alikes::{self, Counted, NewAnswer, word};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/look-alikes" => list_look_alikes: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/look-alikes" => set_look_alikes: LABEL, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/look-alikes/{id}" => delete_look_alikes: LABEL, Sites, Page, Seconds, Never, Bearer;
}

/// `None` for an empty text.
pub(super) fn given(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

fn answer_view(Counted { answer, devices }: &Counted) -> AnswerView {
    let value = &answer.value;
    AnswerView {
        id: answer.id.clone(),
        service: value.service.clone(),
        title: Wording::of(&value.service).map(|words| words.title()).unwrap_or_default(),
        registrants: value.registrants.clone(),
        answer: word(value).to_owned(),
        vendor: given(&value.vendor),
        model: given(&value.model),
        sites: answer.sites.iter().map(SiteId::to_string).collect(),
        devices: *devices,
        by: value.by.clone(),
        at: time(value.at),
    }
}

fn key(Counted { answer, .. }: &Counted) -> Vec<u8> {
    answer.value.at.as_nanos().to_be_bytes().into_iter().chain(answer.id.bytes()).collect()
}

/// List the answers about look-alikes
///
/// The oldest comes first. `GET /questions?kind=look-alikes` lists the open questions.
#[describe(tag = "devices",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<AnswerView>)))]
async fn list_look_alikes(api: Api, request: ListRequest) -> Reply {
    let mut all = look_alikes::list(&api, &request.asked).await?;
    all.sort_by_cached_key(key);
    request.answer(&api.view(&request.asked), all.into_iter(), key, answer_view)
}

/// Name the hosts that share a service and a MAC registrant
///
/// The answer also names later arrivals, and replaces earlier answers about the same service, registrants and sites.
/// A label, a list or a device's own statement outranks it. Returns 409 below apply version 4.
#[describe(tag = "devices",
    request_body = AnswerBody,
    responses((status = 200, body = AnswerView)))]
async fn set_look_alikes(api: Api, asked: Asked, Body(body): Body<AnswerBody>) -> Reply {
    let sites =
        body.sites.iter().map(|site| site.parse().map_err(|cause| Problem::field("/sites", cause)));
    let new = NewAnswer {
        sites: sites.collect::<Result<_, _>>()?,
        service: body.service,
        registrants: body.registrants.into_iter().collect(),
        answer: body.answer,
        vendor: body.vendor.unwrap_or_default(),
        model: body.model.unwrap_or_default(),
    };
    let (id, index) = look_alikes::answer(&api, &asked, new, reason(&body.reason, false)?).await?;
    let stored = look_alikes::list(&api, &asked).await?.into_iter().find(|one| one.answer.id == id);
    let stored = stored.ok_or_else(|| crate::query::Error::no_such("answer", id))?;
    Ok(applied_at(index, Json(answer_view(&stored)).into_response()))
}

/// Undo an answer about look-alikes
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Answer ID.")),
    responses((status = 204, description = "The hosts lose the answer's names, and are asked about again.")))]
async fn delete_look_alikes(api: Api, asked: Asked, Path(id): Path<String>) -> Reply {
    let index = look_alikes::undo(&api, &asked, &id).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
