//! Answers a request that has `max_age` with an earlier response, if that was slow to compute.

use axum::body::{Bytes, to_bytes};
use axum::http::response::Parts;
use axum::response::{IntoResponse, Response};
use serde_json::Value;

use super::page::ListRequest;
use super::problem::Problem;
use crate::Api;
use crate::query::long_reads::Weighed;
use crate::query::{Error, ErrorKind};

struct Answer(Parts, Bytes);

impl Weighed for Answer {
    fn bytes(&self) -> usize {
        self.1.len()
    }
}

pub(crate) async fn reused<F>(
    api: Api,
    mut request: ListRequest,
    answer: impl FnOnce(Api, ListRequest) -> F,
) -> Result<Response, Problem>
where
    F: Future<Output = Result<Response, Problem>> + Send + 'static,
{
    let internal =
        |cause: &dyn std::fmt::Display| Error::new(ErrorKind::Internal, cause.to_string());
    let (requester, key) =
        (request.detach(), format!("{}?{}", request.asked.path, request.asked.raw));
    let answer = answer(api.clone(), request);
    let scan = async move {
        let (parts, body) = answer.await.map_err(Problem::into_error)?.into_parts();
        Ok(Answer(parts, to_bytes(body, usize::MAX).await.map_err(|cause| internal(&cause))?))
    };
    let Answer(parts, body) = &*api.reuse(&requester, &key, scan).await?;
    if !requester.oldest.get().is_some_and(|stamp| stamp.is_updating) {
        return Ok((parts.clone(), body.clone()).into_response());
    }
    let mut list: Value = serde_json::from_slice(body).map_err(|cause| internal(&cause))?;
    list["meta"]["updating"] = true.into();
    Ok((parts.clone(), list.to_string()).into_response())
}
