//! Errors, worded for the person at the screen.

use std::fmt::Display;

use axum::Extension;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::{ToHtml, html};
use serde::Deserialize;
use wardmesh_common::wording::LOCAL_READ_HINT;
use wardmesh_model::envelope::Fault;
use wardmesh_model::tables::MissingColumn;

use crate::text::Text;
use crate::ui;

/// What a handler returns. `recovery` turns the error into a page.
pub(crate) type Reply = Result<Response, Failure>;

/// A request that failed. It renders as a notice.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) status: StatusCode,
    /// The API's error code; empty for the console's own errors.
    pub(crate) code: String,
    pub(crate) detail: String,
    hints: Vec<String>,
    pub(crate) missing_column: Option<Box<MissingColumn>>,
}

/// The members of an RFC 9457 problem that a page shows. A refusal may have no body at all.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Problem {
    code: String,
    detail: String,
    errors: Vec<Fault>,
    hint: Option<String>,
    request_id: Option<String>,
    missing_column: Option<Box<MissingColumn>>,
}

impl Failure {
    pub(crate) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self {
            status,
            code: String::new(),
            detail: detail.into(),
            hints: Vec::new(),
            missing_column: None,
        }
    }

    pub(crate) fn invalid(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, detail)
    }

    pub(crate) fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, detail)
    }

    pub(crate) fn internal(error: impl Display) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, error.to_string())
    }

    pub(crate) fn of_problem(status: StatusCode, problem: Problem) -> Self {
        let detail = problem.detail.or_text(status.canonical_reason().unwrap_or_default());
        let faults = problem.errors.iter().map(|fault| fault.detail.as_str());
        let hints = faults.chain([problem.hint.text()]).filter(|hint| !detail.contains(hint));
        let mut hints: Vec<_> = hints.map(str::to_owned).collect();
        if let Some(id) = problem.request_id.as_ref().filter(|_| status.is_server_error()) {
            hints.push(format!("The node's log has more under request {id}."));
        }
        // A form's fields are named after the members of the request.
        let detail = match problem.errors.first().and_then(|fault| fault.pointer.strip_prefix('/'))
        {
            Some(member) => detail.replace(&format!("'/{member}'"), &ui::label(member)),
            None => detail.to_owned(),
        };
        Self { status, code: problem.code, detail, hints, missing_column: problem.missing_column }
    }

    /// Whether the node has no leader, or did not catch up with it in time.
    pub(crate) fn suggests_local_read(&self) -> bool {
        self.code == "no-leader" || self.hints.iter().any(|hint| hint == LOCAL_READ_HINT)
    }

    pub(crate) fn title(&self) -> &'static str {
        match self.status.as_u16() {
            401 => "Sign in again",
            403 => "Not allowed",
            404 => "Not found",
            409 => "The change was refused",
            412 => "Someone else changed this first",
            413 => "Too large",
            503 => "Temporarily unavailable",
            400..500 => "Check your input",
            _ => "The request failed",
        }
    }
}

impl Display for Failure {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.detail)
    }
}

impl std::error::Error for Failure {}

impl ToHtml for Failure {
    fn append_html_to(&self, output: &mut maud::Output) {
        let body = html! { @for line in self.detail.lines().chain(self.hints.iter().map(String::as_str)) { p { (line) } } };
        output.push(
            html! { div role="alert" { (ui::notice(ui::Tone::Critical, self.title(), body)) } },
        );
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (self.status, Extension(self.clone()), self.detail).into_response()
    }
}
