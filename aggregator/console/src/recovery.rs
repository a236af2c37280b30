//! Turns a handler's [`Failure`] into a page. A rejected form returns to its view with the input kept.

use axum::Router;
use std::sync::{Arc, OnceLock};

use axum::body::Body;
use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};
use tower::ServiceExt;
use wardmesh_common::wording::has_private_key;

use crate::api::Visitor;
use crate::layout;
use crate::prelude::*;

/// Where the form extractors leave the fields that they verified.
pub(crate) type Submission = Arc<OnceLock<Form>>;

/// A form that its handler refused.
#[derive(Clone)]
pub(crate) struct Rejected {
    pub(crate) failure: Failure,
    /// The form's action and fields as JSON, from which `forms.js` fills it in again.
    pub(crate) input: String,
}

pub(crate) async fn recover(State(views): State<Router>, request: Request, next: Next) -> Response {
    let submission = Submission::default();
    let (mut parts, body) = request.into_parts();
    parts.extensions.insert(submission.clone());
    let mut response = next.run(Request::from_parts(parts.clone(), body)).await;
    let Some(failure) = response.extensions_mut().remove::<Failure>() else { return response };
    if let Some(form) = submission.get()
        && let Some(view) = origin_view(views, &parts, form, &failure).await
    {
        return (failure.status, view).into_response();
    }
    let body = html! {
        (failure)
        p.row {
            button type="button" data-back { "Go back" }
            a.button href="/console" { "Open the overview" }
        }
    };
    let document = match Page::from_request_parts(&mut parts, &()).await {
        Ok(page) => layout::frame(&page, &failure.title().into(), &body),
        Err(_) => layout::bare(failure.title(), &body),
    };
    (failure.status, Html(crate::direction::isolated(document.into_string()))).into_response()
}

async fn origin_view(
    views: Router,
    parts: &Parts,
    form: &Form,
    failure: &Failure,
) -> Option<Response> {
    // Anything but a public key in a key's field may be a secret in the wrong place.
    let is_secret = |name: &str, value: &str| {
        ["secret", "password", "token"].iter().any(|word| name.contains(word))
            || name == "recipient" && !value.trim_start().starts_with("age1")
            || has_private_key(value)
    };
    let fields: Vec<_> = form.pairs().filter(|(name, value)| !is_secret(name, value)).collect();
    let input = json!({ "action": parts.uri.path(), "fields": fields });
    let request = Request::get(form.origin().to_string())
        .extension(parts.extensions.get::<Visitor>()?.clone())
        .extension(Rejected { failure: failure.clone(), input: input.to_string() });
    let view = views.oneshot(request.body(Body::empty()).ok()?).await.ok()?;
    view.status().is_success().then_some(view)
}
