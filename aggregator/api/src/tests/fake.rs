//! A client for the fake node.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::ConnectInfo;
use axum::http::{HeaderMap, Request};
use serde_json::Value;
use tower::ServiceExt;

pub(super) use crate::query::testkit::{Fake, TOKEN, fake, store};

/// One answer.
pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) headers: HeaderMap,
    pub(super) text: String,
}

impl Answer {
    #[track_caller]
    pub(super) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|cause| panic!("{cause}: {}", self.text))
    }

    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    /// Whether it is a problem of a code, complete as RFC 9457 and ours have it.
    #[track_caller]
    pub(super) fn is_problem(&self, status: u16, code: &str) -> Value {
        assert_eq!(self.status, status, "{}", self.text);
        assert_eq!(self.header("content-type"), "application/problem+json");
        let body = self.json();
        assert_eq!(body["code"], code, "{}", self.text);
        assert_eq!(body["status"], status);
        assert_eq!(body["type"], format!("/docs/errors/{code}"));
        assert_eq!(body["request_id"], self.header("wardmesh-request-id"));
        for member in ["title", "detail", "instance"] {
            assert!(body[member].as_str().is_some_and(|text| !text.is_empty()), "{member}");
        }
        body
    }
}

/// A client on the node's own host.
#[derive(Clone)]
pub(super) struct Client {
    router: Router,
    pub(super) peer: Option<SocketAddr>,
    token: Option<String>,
}

impl Client {
    pub(super) fn of(fake: Fake) -> (Self, Arc<Fake>) {
        let fake = Arc::new(fake);
        (Self::on(crate::http::router(fake.clone())), fake)
    }

    pub(super) fn on(router: Router) -> Self {
        Self { router, peer: Some(SocketAddr::from(([127, 0, 0, 1], 40_000))), token: None }
    }

    /// One on another host, with a token.
    pub(super) fn away(&self, token: &str) -> Self {
        let peer = Some(SocketAddr::from(([192, 0, 2, 7], 40_000)));
        Self { router: self.router.clone(), peer, token: Some(token.to_owned()) }
    }

    /// The same with new credentials of a role, and whatever else is said of them.
    pub(super) async fn granted(&self, role: &str, more: &Value) -> Self {
        let mut body = serde_json::json!({"name": format!("the {role}"), "role": role});
        body.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
        let answer = self.post("/api/v1/credentials", &body.to_string()).await;
        assert_eq!(answer.status, 201, "{}", answer.text);
        self.away(answer.json()["token"].as_str().unwrap())
    }

    /// The response, with its body still to be read.
    pub(super) async fn open(&self, mut request: Request<Body>) -> axum::response::Response {
        if let Some(peer) = self.peer {
            request.extensions_mut().insert(ConnectInfo(peer));
        }
        if let Some(token) = &self.token {
            let bearer = format!("Bearer {token}").parse().unwrap();
            request.headers_mut().insert("authorization", bearer);
        }
        self.router.clone().oneshot(request).await.unwrap()
    }

    pub(super) async fn send(&self, request: Request<Body>) -> Answer {
        let (parts, body) = self.open(request).await.into_parts();
        let bytes = to_bytes(body, 64 << 20).await.unwrap();
        let text = String::from_utf8_lossy(&bytes).into_owned();
        Answer { status: parts.status.as_u16(), headers: parts.headers, text }
    }

    pub(super) async fn fetch(&self, path: &str) -> Answer {
        self.send(Request::builder().uri(path).body(Body::empty()).unwrap()).await
    }

    pub(super) async fn post(&self, path: &str, body: &str) -> Answer {
        let request = Request::post(path).header("content-type", "application/json");
        self.send(request.body(Body::from(body.to_owned())).unwrap()).await
    }
}

/// A client and its node, nothing out of the ordinary.
pub(super) fn client() -> Client {
    Client::of(fake()).0
}
