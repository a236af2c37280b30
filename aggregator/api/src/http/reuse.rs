//! Answers a request that has `max_age` with an earlier response, if that was slow to compute.

use axum::body::{Bytes, to_bytes};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use utoipa::IntoParams;

use super::page::ListRequest;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;

pub(crate) type Answer = (HeaderMap, Bytes);

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "it only describes the parameter")]
pub(crate) struct ReuseParameters {
    /// Accept the result of an earlier, slow scan up to this age, such as `1h`. `meta.as_of` has its time.
    max_age: Option<String>,
}

/// `answer` must depend on the caller only through its tenant and sites.
pub(crate) async fn reused<F>(
    api: Api,
    request: ListRequest,
    answer: fn(Api, ListRequest) -> F,
) -> Result<Response, Problem>
where
    F: Future<Output = Result<Response, Problem>> + Send + 'static,
{
    let asked = &request.asked;
    let Some(max_age) = asked.parameters().span("max_age")? else {
        return answer(api, request).await;
    };
    let Principal { tenant, sites, .. } = &asked.principal;
    let (key, answers) =
        (format!("{tenant} {sites:?} {}?{}", asked.path, asked.raw), api.answers.clone());
    let scan = async move {
        let (parts, body) = answer(api, request).await?.into_parts();
        let body = to_bytes(body, usize::MAX).await;
        Ok((
            parts.headers,
            body.map_err(|cause| Problem::new(&kinds::INTERNAL, cause.to_string()))?,
        ))
    };
    Ok(Answer::clone(&*answers.get(key, max_age, scan).await?).into_response())
}
