//! People and their links, as the API shows them.

use axum::http::HeaderMap;
use wardmesh_model::access::people::{InvitationView, PersonDetail, PersonToken};
use wardmesh_query::access::people::row::person_view;

use crate::access::invitations::Link;
use crate::routes::prelude::*;

pub(in crate::routes) fn show_link(api: &Api, headers: &HeaderMap, link: Link) -> Response {
    let Link { path, until, index, notes } = link;
    let body = InvitationView {
        link: api.console_origin(headers) + &path,
        path,
        until: time(until),
        notes,
    };
    applied_at(index, (StatusCode::CREATED, Json(body)).into_response())
}

pub(super) async fn person_detail(
    api: &Api,
    asked: &Asked,
    id: &str,
    notes: Vec<String>,
) -> Result<PersonDetail, Problem> {
    let known = api.managed(&asked.principal, id)?;
    let work = api.open_work(&asked.principal, &known.id).await?;
    let view = api.view_of(&asked.principal);
    let all = view.tokens_by_holder();
    let tokens = all.get(&known.id).into_iter().flatten().map(|token| PersonToken {
        id: token.id.clone(),
        name: token.name.clone(),
        kind: token.kind,
        until: time(token.until),
    });
    Ok(PersonDetail {
        tokens: tokens.collect(),
        person: person_view(api, &view, &all, &known.id, known.person),
        joined_accounts: view.joined_accounts(&known.id),
        open_work_items: work.items.len(),
        open_findings: work.findings.len(),
        notes,
    })
}
