//! The page on which an invited person sets a password and a second factor.

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use wardmesh_console::enrolment::{self, EnrolmentForm};

use super::HOME;
use super::sign_in::{Visit, complete};
use crate::Api;
use crate::access::invitations::{Enrolment, Open, PAGE};
use crate::access::principal::Principal;
use crate::http::problem::{Problem, Reply};
use crate::query::{Error, ErrorKind};

pub(super) fn routes() -> Router<Api> {
    Router::new().route(PAGE, get(show).post(accept))
}

fn text<'a>(visit: &'a Visit, name: &str) -> &'a str {
    visit.field(name).unwrap_or_default()
}

async fn open(api: &Api, visit: &Visit) -> Result<Open, Problem> {
    Ok(api.open_invitation(text(visit, "token")).await.inspect_err(|problem| {
        if problem.kind == ErrorKind::Unauthorized {
            let stranger = Principal { from: visit.from, ..Principal::anyone() };
            api.refuse("unauthorized", &stranger, "invitation".to_owned());
        }
    })?)
}

fn form(api: &Api, visit: &Visit, open: &Open, problem: Option<&Problem>) -> Reply {
    // A seed in a link would be one that the link's sender knows.
    let seed = api.seed_for(open, if problem.is_some() { text(visit, "seed") } else { "" })?;
    let mut form = EnrolmentForm::default();
    (form.token, form.seed, form.sealed_seed) = (text(visit, "token"), &seed.base32, &seed.sealed);
    (form.name, form.address) = match &open.person {
        Some((person, _)) => (person.name.as_str(), person.address.as_str()),
        None => (text(visit, "name"), text(visit, "address")),
    };
    (form.is_first, form.error) = (open.person.is_none(), problem.map(Problem::message));
    Ok((problem.map_or(StatusCode::OK, Problem::status), form.render()).into_response())
}

async fn show(State(api): State<Api>, visit: Visit) -> Reply {
    form(&api, &visit, &open(&api, &visit).await?, None)
}

async fn accept(State(api): State<Api>, visit: Visit) -> Reply {
    let open = open(&api, &visit).await?;
    let [name, address, password, code, sealed_seed] =
        ["name", "address", "password", "code", "seed"].map(|name| text(&visit, name));
    let accepted = match password == text(&visit, "password_again") {
        true => {
            api.accept(
                &open,
                Enrolment { name, address, password, code, sealed_seed, from: visit.from },
            )
            .await
        }
        false => Err(Error::field("/password_again", "The two passwords differ")),
    };
    let (user, codes) = match accepted {
        Ok(accepted) => accepted,
        Err(problem) => return form(&api, &visit, &open, Some(&problem.into())),
    };
    // The codes are shown only now, so also if no session could be started.
    let mut response = enrolment::recovery_codes(&codes).into_response();
    if let Ok(redirect) = complete(&api, &visit, HOME, user, None).await {
        for cookie in redirect.headers().get_all(header::SET_COOKIE) {
            response.headers_mut().append(header::SET_COOKIE, cookie.clone());
        }
    }
    Ok(response)
}
