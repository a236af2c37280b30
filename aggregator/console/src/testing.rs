//! A scripted API for tests of pages.

use std::sync::{Arc, Mutex};

use axum::body::{Body, to_bytes};
use axum::http::{Request, Response, StatusCode};
use axum::response::IntoResponse;
use futures::future::BoxFuture;
use tower::ServiceExt;

use crate::prelude::*;
use crate::{Api, Visitor};

pub(crate) mod described;

/// A name that must stay text.
pub(crate) const MARKUP: &str = "\"><img src=x>";
pub(crate) const CSRF: &str = "test-csrf";

/// Answers by method and path, and records the requests. Any other `GET` has an empty answer.
/// Every answer is [`described`] in full.
#[derive(Clone, Default)]
pub(crate) struct FakeApi {
    answers: Vec<(String, u16, Value)>,
    calls: Arc<Mutex<Vec<(String, String)>>>,
}

/// What the browser received.
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) location: String,
    pub(crate) body: String,
}

impl Answer {
    #[track_caller]
    pub(crate) fn assert_has(&self, text: &str) {
        assert!(self.body.contains(text), "no {text:?} in {}", self.body);
    }

    /// Asserts that the page shows [`MARKUP`], and only as text.
    #[track_caller]
    pub(crate) fn assert_escaped(&self) {
        assert_eq!(self.status, 200, "{}", self.body);
        self.assert_has("&quot;&gt;&lt;img src=x&gt;");
        assert!(!self.body.contains("<img src=x"), "{}", self.body);
    }
}

impl FakeApi {
    /// An administrator and one site, `north`.
    pub(crate) fn new() -> Self {
        let site = json!({ "id": "north", "title": "North Hospital", "health": "ok" });
        Self::default()
            .on("GET /whoami", json!({ "name": "tester", "roles": ["admin"] }))
            .on("GET /sites", json!({ "data": [site] }))
    }

    /// Answers a request such as `GET /devices` or `GET /devices?cursor=2`. The last match wins.
    pub(crate) fn on(mut self, request: &str, answer: Value) -> Self {
        self.answers.push((request.to_owned(), 200, answer));
        self
    }

    pub(crate) fn failing(self, request: &str, status: u16, detail: &str) -> Self {
        let hint = (status == 503).then_some(wardmesh_common::wording::LOCAL_READ_HINT);
        self.refusing(request, status, json!({ "detail": detail, "hint": hint }))
    }

    pub(crate) fn refusing(mut self, request: &str, status: u16, problem: Value) -> Self {
        self.answers.push((request.to_owned(), status, problem));
        self
    }

    /// The request lines and bodies that match `request`.
    pub(crate) fn calls(&self, request: &str) -> Vec<(String, String)> {
        self.calls
            .lock()
            .unwrap()
            .iter()
            .filter(|(line, _)| matches(request, line))
            .cloned()
            .collect()
    }

    /// The JSON body of the last such request.
    pub(crate) fn sent(&self, request: &str) -> Value {
        serde_json::from_str(&self.calls(request).pop().expect(request).1).unwrap()
    }

    pub(crate) async fn get(&self, url: &str) -> Answer {
        self.visit(Request::get(url).body(Body::empty()).unwrap()).await
    }

    /// Submits a form with a valid CSRF token.
    pub(crate) async fn post(&self, url: &str, fields: &[(&str, &str)]) -> Answer {
        let body = url::form_urlencoded::Serializer::new(format!("csrf={CSRF}"))
            .extend_pairs(fields)
            .finish();
        self.visit(Request::post(url).body(body.into()).unwrap()).await
    }

    /// Submits a form with a file. A `csrf` among the fields replaces the valid token.
    pub(crate) async fn upload(&self, url: &str, fields: &[(&str, &str)], file: &str) -> Answer {
        let part = |name: &str, value: &str| {
            format!("--cut\r\nContent-Disposition: form-data; name={name}\r\n\r\n{value}\r\n")
        };
        let fields = fields.iter().chain(&[("csrf", CSRF)]).map(|(name, value)| part(name, value));
        let body = fields.collect::<String>() + &part("file; filename=list.csv", file) + "--cut--";
        let request =
            Request::post(url).header("content-type", "multipart/form-data; boundary=cut");
        self.visit(request.body(body.into()).unwrap()).await
    }

    pub(crate) async fn visit(&self, mut request: Request<Body>) -> Answer {
        request.extensions_mut().insert(Visitor::new(Arc::new(self.clone()), CSRF.to_owned()));
        let (parts, body) = crate::pages().oneshot(request).await.unwrap().into_parts();
        let location = parts.headers.get("location").map_or("", |value| value.to_str().unwrap());
        Answer {
            status: parts.status.as_u16(),
            location: location.to_owned(),
            body: text(body).await,
        }
    }
}

async fn text(body: Body) -> String {
    String::from_utf8_lossy(&to_bytes(body, usize::MAX).await.unwrap()).into_owned()
}

fn matches(pattern: &str, line: &str) -> bool {
    let (mut wanted, parts) = (pattern.split(['?', '&']), line.split(['?', '&']));
    wanted.all(|one| parts.clone().any(|part| part == one))
}

impl Api for FakeApi {
    fn call(&self, request: Request<Body>) -> BoxFuture<'_, Response<Body>> {
        Box::pin(async move {
            let line = format!("{} {}", request.method(), request.uri()).replacen("/api/v1", "", 1);
            let (status, mut answer) =
                match self.answers.iter().rfind(|(pattern, ..)| matches(pattern, &line)) {
                    Some((_, status, answer)) => (*status, answer.clone()),
                    None if line.starts_with("GET") => (200, json!({})),
                    None => panic!("unexpected request {line}"),
                };
            if line.starts_with("GET /whoami") && answer.get("operations").is_none() {
                answer["operations"] = described::operations().into();
            }
            if status == 200 {
                described::complete_answer(
                    request.method().as_str(),
                    request.uri().path(),
                    &mut answer,
                );
            }
            let body = text(request.into_body()).await;
            self.calls.lock().unwrap().push((line, body));
            (StatusCode::from_u16(status).unwrap(), answer.to_string()).into_response()
        })
    }
}
