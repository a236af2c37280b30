//! Calls to the HTTP API on behalf of a visitor.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use axum::body::{Body, Bytes, to_bytes};
use axum::http::{Request, Response, header};
use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use serde::de::DeserializeOwned;
use serde_json::Value;
use wardmesh_model::envelope::List;
use wardmesh_model::work::changes::ChangeView;

use crate::failure::Failure;
use crate::link::Link;

const APPLIED_INDEX: &str = "wardmesh-applied-index";

/// The HTTP API, already bound to one caller's identity.
pub trait Api: Send + Sync {
    /// Answers a request for a path such as `/api/v1/devices`.
    fn call(&self, request: Request<Body>) -> BoxFuture<'_, Response<Body>>;
}

/// An answer of the API, before it has a type. Requests return this, so that each is compiled once.
pub(crate) struct Answer(pub(crate) Value);

impl Answer {
    pub(crate) fn read<T: DeserializeOwned>(self) -> Result<T, Failure> {
        serde_json::from_value(self.0).map_err(unreadable)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "the signature that `map_err` takes")]
fn unreadable(error: serde_json::Error) -> Failure {
    Failure::internal(format!("The node's answer is not what this program expects: {error}."))
}

/// A signed-in user. [`pages`](crate::pages()) expects a new one as an extension of each request.
#[derive(Clone)]
pub struct Visitor {
    api: Arc<dyn Api>,
    pub(crate) csrf: String,
    /// An earlier read of this request waited for the leader, so the others need not.
    pub(crate) is_caught_up: bool,
    is_stale: Arc<AtomicBool>,
    is_updating: Arc<AtomicBool>,
    /// The log index of the latest change that this request made.
    changed: Arc<AtomicU64>,
}

impl Visitor {
    /// A visitor whose forms must carry the token `csrf`.
    #[must_use]
    pub fn new(api: Arc<dyn Api>, csrf: String) -> Self {
        let (is_stale, is_updating, changed) = Default::default();
        Self { api, csrf, is_caught_up: false, is_stale, is_updating, changed }
    }

    /// Sends any request. An error status becomes a [`Failure`].
    pub(crate) async fn call(
        &self,
        method: &str,
        link: &Link,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response<Body>, Failure> {
        let mut request = Request::builder().method(method).uri(link.to_string());
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.header(header::CONTENT_LENGTH, body.len()).body(body.into());
        let request = request.map_err(|error| Failure::invalid(error.to_string()))?;
        let response = self.api.call(request).await;
        let index = response
            .headers()
            .get(APPLIED_INDEX)
            .and_then(|value| value.to_str().ok()?.parse().ok());
        if let Some(index) = index.filter(|_| method != "GET") {
            self.changed.store(index, Relaxed);
        }
        match response.status() {
            status if status.is_success() => Ok(response),
            status => {
                let problem = json(response).await.and_then(|body| Answer(body).read());
                Err(Failure::of_problem(status, problem.unwrap_or_default()))
            }
        }
    }

    /// Reads a resource. If the leader cannot confirm the read, it uses the node's own state.
    pub(crate) fn get<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<T, Failure>> {
        typed(Box::pin(self.get_json(link)))
    }

    async fn get_json(&self, link: Link) -> Result<Value, Failure> {
        if !self.is_caught_up && !self.may_be_stale() {
            match self.read(&link).await {
                Err(failure) if failure.suggests_local_read() => self.is_stale.store(true, Relaxed),
                answer => return answer,
            }
        }
        match self.read(&link.clone().with("consistency", "local")).await {
            // Some routes read no replicated state.
            Err(failure) if failure.code == "unknown-parameter" => self.read(&link).await,
            answer => answer,
        }
    }

    async fn read(&self, link: &Link) -> Result<Value, Failure> {
        let answer = json(self.call("GET", link, &[], Bytes::new()).await?).await?;
        self.is_updating.fetch_or(answer.pointer("/meta/updating").is_some(), Relaxed);
        Ok(answer)
    }

    /// Whether a read returned an older result while a newer one was being computed.
    pub(crate) fn is_updating(&self) -> bool {
        self.is_updating.load(Relaxed)
    }

    /// Whether a read was not confirmed by a leader. Later reads do not wait for one again.
    pub(crate) fn may_be_stale(&self) -> bool {
        self.is_stale.load(Relaxed)
    }

    /// The change that this request made, if it can be undone.
    pub(crate) async fn undoable(&self) -> Option<ChangeView> {
        match self.changed.load(Relaxed) {
            0 => None,
            index => self.get(Link::api("/changes").join(index)).await.ok(),
        }
    }

    /// Like [`Self::get`], but `None` for a resource that does not exist or that the visitor may not read.
    pub(crate) fn optional<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<Option<T>, Failure>> {
        typed(Box::pin(self.json_or_null(link)))
    }

    async fn json_or_null(&self, link: Link) -> Result<Value, Failure> {
        match self.get_json(link).await {
            Err(failure) if matches!(failure.status.as_u16(), 403 | 404) => Ok(Value::Null),
            answer => answer,
        }
    }

    /// The items of a list's first page. There are none if [`Self::optional`] finds no list.
    pub(crate) fn items<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<Vec<T>, Failure>> {
        self.optional(link).map_ok(|list| list.map_or_default(|list: List<T>| list.data))
    }

    /// Reads a list until it has `count` items or ends, because the API may return short pages.
    pub(crate) fn take<T: DeserializeOwned>(
        &self,
        link: Link,
        count: usize,
    ) -> impl Future<Output = Result<List<T>, Failure>> {
        typed(Box::pin(self.take_json(link, count)))
    }

    /// [`Self::take`] for a list whose kind is not known here, or that has more members.
    pub(crate) async fn take_json(&self, link: Link, count: usize) -> Result<Value, Failure> {
        let (mut link, mut items) = (link, Vec::new());
        loop {
            let limit = (count - items.len()).min(1000);
            let mut list = self.get_json(link.clone().with("limit", limit)).await?;
            let Some(Value::Array(data)) = list.get_mut("data") else { return Ok(list) };
            items.append(data);
            match list["page"]["next"].as_str() {
                Some(next) if items.len() < count => link = link.with("cursor", next),
                _ => {
                    list["data"] = items.into();
                    return Ok(list);
                }
            }
        }
    }

    /// Reads every page of a list that does not grow with the number of devices.
    pub(crate) fn all<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<List<T>, Failure>> {
        self.take(link, usize::MAX)
    }

    /// Sends JSON. A null body is not sent.
    pub(crate) async fn send(
        &self,
        method: &str,
        link: Link,
        body: &Value,
    ) -> Result<Answer, Failure> {
        if body.is_null() {
            return self.send_bytes(method, link, &[], Bytes::new()).await;
        }
        let headers = [("content-type", "application/json")];
        self.send_bytes(method, link, &headers, body.to_string().into()).await
    }

    /// Sends a body with headers of its own, such as `If-Match`.
    pub(crate) async fn send_bytes(
        &self,
        method: &str,
        link: Link,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Answer, Failure> {
        json(self.call(method, &link, headers, body).await?).await.map(Answer)
    }
}

fn typed<T: DeserializeOwned>(
    request: BoxFuture<'_, Result<Value, Failure>>,
) -> impl Future<Output = Result<T, Failure>> {
    request.map(|answer| Answer(answer?).read())
}

async fn json(response: Response<Body>) -> Result<Value, Failure> {
    let bytes = to_bytes(response.into_body(), usize::MAX).await.map_err(Failure::internal)?;
    if bytes.is_empty() {
        return Ok(Value::Null);
    }
    serde_json::from_slice(&bytes).map_err(Failure::internal)
}
