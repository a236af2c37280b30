//! Request bodies: JSON of a known shape and size, nothing else.

use std::net::IpAddr;
use std::time::Duration;

use axum::body::{Bytes, to_bytes};
use axum::extract::{FromRequest, Request};
use axum::http::{Method, header};
use serde::de::DeserializeOwned;
use wardmesh_domain::state::resources::packs::PACK_BYTES_MAX;
use wardmesh_files::FILE_BYTES_MAX;
use wardmesh_model::members::Change;

use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::query::propose::text;

/// Bytes of a body: the largest is a list of a few addresses.
pub(crate) const BODY_LENGTH_MAX: usize = 64 * 1024;

/// A body that was read.
pub(crate) struct Body<T>(pub(crate) T);

impl<T: DeserializeOwned> FromRequest<Api> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Api) -> Result<Self, Problem> {
        let bytes = read(request, BODY_LENGTH_MAX, &[JSON]).await?;
        serde_json::from_slice(&bytes).map(Self).map_err(|cause| {
            let detail = Some(format!("{cause}."))
                .filter(|text| !wardmesh_common::wording::has_private_key(text));
            Problem::new(
                &kinds::INVALID_BODY,
                detail.as_deref().unwrap_or("A private key stands in the wrong member."),
            )
        })
    }
}

/// The time in which a caller who is not known yet must send a body.
pub(super) const ANONYMOUS_WITHIN: Duration = Duration::from_secs(5);

/// The address and the body of a caller who is not known yet.
pub(crate) struct AnonymousBody<T>(pub(crate) Option<IpAddr>, pub(crate) T);

impl<T: DeserializeOwned> FromRequest<Api> for AnonymousBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let from = api.client_address(request.headers(), request.extensions());
        let _place = api.waiting_place(from)?;
        let read = tokio::time::timeout(ANONYMOUS_WITHIN, Body::from_request(request, api)).await;
        let Body(body) = read.map_err(|_| {
            Problem::new(&kinds::INVALID_BODY, "The body did not arrive in time.")
        })??;
        Ok(Self(from, body))
    }
}

/// Bytes of a policy. The largest published MUD files have 75 KiB.
const LARGE_BODY_LENGTH_MAX: usize = 4 * 1024 * 1024;

/// A JSON body that contains a document, and its bytes, which hold the turn to parse a large file.
pub(crate) struct LargeBody<T>(pub(crate) T, pub(crate) Bytes);

impl<T: DeserializeOwned> FromRequest<Api> for LargeBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let bytes = read_file(api, request, LARGE_BODY_LENGTH_MAX, &[JSON]).await?;
        wardmesh_files::json(&bytes)
            .map(|body| Self(body, bytes))
            .map_err(|cause| Problem::new(&kinds::INVALID_BODY, format!("{cause}.")))
    }
}

/// A file of any importable format, for [`wardmesh_files`] to read.
pub(crate) struct Upload(pub(crate) Bytes);

impl FromRequest<Api> for Upload {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        read_file(api, request, FILE_BYTES_MAX, &[&[JSON], TABLES].concat()).await.map(Self)
    }
}

/// A table in CSV or xlsx, unread.
pub(crate) struct Table(pub(crate) Bytes);

impl FromRequest<Api> for Table {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        read_file(api, request, FILE_BYTES_MAX, TABLES).await.map(Self)
    }
}

/// The text of a fingerprint pack, not yet compiled.
pub(crate) struct PackText(pub(crate) String);

impl FromRequest<Api> for PackText {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Api) -> Result<Self, Problem> {
        let types = ["application/toml", "application/xml", "text/xml"];
        let text = String::from_utf8(read(request, PACK_BYTES_MAX, &types).await?.into());
        text.map(Self).map_err(|cause| {
            Problem::new(&kinds::INVALID_BODY, format!("The pack is not UTF-8: {cause}."))
        })
    }
}

const JSON: &str = "application/json";

pub(super) const TABLES: &[&str] = &[
    "text/csv",
    "text/tab-separated-values",
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    "application/gzip",
    "application/octet-stream",
];

async fn read_file(
    api: &Api,
    request: Request,
    most: usize,
    types: &[&str],
) -> Result<Bytes, Problem> {
    let caller = request.extensions().get().cloned().unwrap_or_else(Principal::anyone);
    api.unpacking.admit(&caller, read(request, most, types).await?).await
}

/// The bytes of a body that says that it is of one of these types.
async fn read(request: Request, most: usize, types: &[&str]) -> Result<Bytes, Problem> {
    check_type(&request, types)?;
    to_bytes(request.into_body(), most).await.map_err(|cause| unread(&cause, most))
}

pub(super) fn check_type(request: &Request, types: &[&str]) -> Result<(), Problem> {
    // Also what keeps web pages of other origins out: a form cannot send these types.
    let content_type = request.headers().get(header::CONTENT_TYPE);
    let content_type = content_type.and_then(|value| value.to_str().ok()).unwrap_or_default();
    let essence = content_type.split(';').next().unwrap_or_default().trim();
    let is = |known: &str| essence.eq_ignore_ascii_case(known);
    // RFC 7396 section 4; what PATCH takes here is that.
    let is_merge = request.method() == Method::PATCH && is("application/merge-patch+json");
    if !is_merge && !types.iter().any(|known| is(known)) {
        let detail = format!(
            "Content type '{}' is not supported.",
            essence.chars().take(80).collect::<String>()
        );
        let hint = format!("Send 'Content-Type: {}'.", types.first().unwrap_or(&JSON));
        return Err(Problem::new(&kinds::UNSUPPORTED_MEDIA_TYPE, detail).hint(hint));
    }
    Ok(())
}

fn unread(cause: &axum::Error, most: usize) -> Problem {
    let cause = std::error::Error::source(cause).map_or_else(String::new, ToString::to_string);
    if cause.contains("length limit") { too_large(most as u64) } else { incomplete() }
}

pub(super) fn too_large(most: u64) -> Problem {
    let detail = format!("The request body exceeds the limit of {most} bytes.");
    Problem::new(&kinds::BODY_TOO_LARGE, detail)
}

pub(super) fn incomplete() -> Problem {
    Problem::new(&kinds::INVALID_BODY, "The request body is incomplete.")
}

/// Checks a member that is an HTTP or HTTPS link, or empty.
pub(crate) fn web_link(member: &str, change: Change<String>) -> Result<Option<String>, Problem> {
    let link = text(member, change, 1_000)?.map(|url| url.trim().to_owned());
    let is_web = |url: &str| {
        url.is_empty()
            || !url.contains(char::is_whitespace)
                && url::Url::parse(url)
                    .is_ok_and(|parsed| matches!(parsed.scheme(), "http" | "https"))
    };
    match link.as_deref().is_none_or(is_web) {
        true => Ok(link),
        false => Err(Problem::field(member, "must start with https:// or http://")),
    }
}
