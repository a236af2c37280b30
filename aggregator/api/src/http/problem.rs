//! Every error of this API as `application/problem+json` (RFC 9457), from one table of kinds.
//!
//! A kind has a page under `/docs/errors`. The body is made in `layers`, which knows the request.

use std::borrow::Cow;
use std::fmt::Display;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, Response, StatusCode, header};
use axum::response::IntoResponse;
use serde::Serialize;
use wardmesh_model::envelope::Fault;
use wardmesh_model::tables::MissingColumn;

use crate::http::openapi::ToSchema;
use crate::query::{Error, ErrorKind};

pub(crate) mod kinds;

/// One kind of error: stable by its code.
#[derive(Debug)]
pub(crate) struct Kind {
    /// What a client decides by, and the page's name.
    pub(crate) code: &'static str,
    /// The HTTP status (RFC 9110 section 15).
    pub(crate) status: u16,
    /// One line, the same for each occurrence.
    pub(crate) title: &'static str,
    /// The page: what it means and what to do.
    pub(crate) page: &'static str,
}

/// What a handler returns.
pub(crate) type Reply = Result<axum::response::Response, Problem>;

/// One occurrence of an error.
#[derive(Clone, Debug)]
pub(crate) struct Problem(Error<&'static Kind>);

/// An error response (RFC 9457).
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Problem)]
pub(crate) struct ProblemBody<'a> {
    /// Path of this error's documentation on this server.
    #[serde(rename = "type")]
    kind: String,
    /// Short summary of the error type.
    title: &'a str,
    /// The HTTP status code.
    status: u16,
    /// Stable, machine-readable error code.
    code: &'a str,
    /// Explanation of this occurrence.
    detail: &'a str,
    /// Request path.
    instance: &'a str,
    /// Request ID, as written to the node's log.
    request_id: &'a str,
    /// Suggested fix.
    #[serde(skip_serializing_if = "Option::is_none")]
    hint: Option<&'a str>,
    /// Validation errors by parameter or body field.
    #[serde(skip_serializing_if = "<[Fault]>::is_empty")]
    errors: &'a [Fault],
    /// Current revision of the resource, for `stale` errors.
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<u64>,
    /// True if the request needs `wardmesh cluster upgrade`; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_upgrade: Option<bool>,
    /// For an equipment list that lacks a column.
    #[serde(skip_serializing_if = "Option::is_none")]
    missing_column: Option<&'a MissingColumn>,
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let kind = kinds::of(error.kind);
        Self(error.with_kind(kind))
    }
}

/// The constructors and builders are those of [`Error`].
impl Problem {
    pub(crate) fn new(kind: &'static Kind, detail: impl Into<String>) -> Self {
        Self(Error::new(kind, detail))
    }

    pub(crate) fn parameter(name: &str, cause: impl Display) -> Self {
        Error::parameter(name, cause).into()
    }

    pub(crate) fn field(pointer: &str, cause: impl Display) -> Self {
        Error::field(pointer, cause).into()
    }

    pub(crate) fn no_such(thing: &str, id: impl Display) -> Self {
        Error::no_such(thing, id).into()
    }

    pub(crate) fn not_initialised() -> Self {
        Error::not_initialised().into()
    }

    pub(crate) fn hint(self, hint: impl Into<Cow<'static, str>>) -> Self {
        Self(self.0.hint(hint))
    }

    pub(crate) fn retry_after(self, after: Duration) -> Self {
        Self(self.0.retry_after(after))
    }

    pub(crate) fn at(self, pointer: &str) -> Self {
        Self(self.0.at(pointer))
    }

    pub(crate) fn over(self, pointer: &str, limit: u64, actual: u64) -> Self {
        Self(self.0.over(pointer, limit, actual))
    }

    pub(crate) fn kind(&self) -> &'static Kind {
        self.0.kind
    }

    pub(crate) fn message(&self) -> String {
        self.0.message()
    }

    /// The same failure, for a handler that runs inside a query.
    pub(super) fn into_error(self) -> Error {
        let kind = kinds::in_queries(self.0.kind).unwrap_or(ErrorKind::Internal);
        self.0.with_kind(kind)
    }

    /// The whole answer, for a request.
    pub(crate) fn render(&self, instance: &str, request_id: &str) -> Response<Body> {
        let body = ProblemBody {
            kind: format!("/docs/errors/{}", self.0.kind.code),
            title: self.0.kind.title,
            status: self.0.kind.status,
            code: self.0.kind.code,
            detail: &self.0.detail,
            instance,
            request_id,
            hint: self.0.hint.as_deref(),
            errors: &self.0.faults,
            revision: self.0.revision,
            needs_upgrade: self.0.needs_upgrade.then_some(true),
            missing_column: self.0.missing_column.as_deref(),
        };
        let text = serde_json::to_vec(&body).unwrap_or_default();
        let mut response = Response::new(Body::from(text));
        *response.status_mut() = self.status();
        let headers = response.headers_mut();
        let json = HeaderValue::from_static("application/problem+json");
        headers.insert(header::CONTENT_TYPE, json);
        if let Some(after) = self.0.retry_after {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(after.as_secs().max(1)));
        }
        if self.0.kind.status == 401 {
            let scheme = HeaderValue::from_static("Bearer realm=\"wardmesh\"");
            headers.insert(header::WWW_AUTHENTICATE, scheme);
        }
        response
    }

    pub(super) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.0.kind.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }
}

/// Only the status and the problem itself: `layers` makes the body.
impl IntoResponse for Problem {
    fn into_response(self) -> Response<Body> {
        let mut response = self.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}
