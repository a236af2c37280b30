//! `/sessions`: the users who are signed in to the console.

use wardmesh_domain::state::resources::sessions::Session;
use wardmesh_model::access::sessions::ConsoleSession;

use crate::http::page::take;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/sessions" => list_console_sessions: RULE, Sites, Page, Seconds, List, Bearer;
    DELETE "/api/v1/sessions/{id}" => revoke_console_session: RULE, Sites, Page, Seconds, Never, Bearer;
}

fn console_session(session: &Session) -> ConsoleSession {
    let Session { name, at, login, .. } = session;
    ConsoleSession {
        id: session.id(),
        name: name.clone(),
        method: session.method(),
        roles: login.roles.to_vec(),
        sites: login.sites.as_ref().map(|all| all.to_vec()),
        at: time(*at),
        until: time(login.until),
    }
}

/// List open console sessions
#[describe(tag = "access",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<ConsoleSession>)))]
async fn list_console_sessions(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let after = paging.after(|key| Some(u64::from_be_bytes(key.try_into().ok()?)))?;
    let view = api.view(&asked);
    let taken = take(
        view.sessions().filter(|session| Some(session.login.id()) > after),
        (paging.limit, usize::MAX),
        |session| session.login.id().to_be_bytes().to_vec(),
        |session| view.is_open(session) && !api.is_idle(&view, session, view.at()),
        |session| console_session(session),
    );
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, None, None), fresh.meta(&view)))
}

/// End a console session on all nodes
#[describe(tag = "access",
    params(("id" = String, Path, description = "Session ID.")),
    responses((status = 204, description = "The session has ended.")))]
async fn revoke_console_session(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let number = id.strip_prefix("ses_").and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let number = number.ok_or_else(|| Problem::no_such("session", &id))?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::SignOut(number)).await?;
    decided(receipt, "session", &id)?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
