//! The stream, the sinks' routes and the STIX export. The fake backend delivers nothing.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_inventory::testkit::fleet_at;

use super::fake::{Client, client, fake};

async fn events(client: &Client, query: &str) -> Vec<Value> {
    let answer = client.fetch(&format!("/api/v1/stream?{query}")).await;
    assert_eq!(answer.header("content-type"), "text/event-stream", "{}", answer.text);
    answer
        .text
        .lines()
        .filter_map(|line| serde_json::from_str(line.strip_prefix("data: ")?).ok())
        .collect()
}

#[tokio::test]
async fn a_stream_resumes_after_an_event_and_reports_a_reset() {
    let client = client();
    client.granted("viewer", &json!({})).await;
    let all = events(&client, "after=0").await;
    assert_eq!(
        [&all[0]["type"], &all.last().unwrap()["type"]],
        ["finding.created", "audit.recorded"]
    );
    assert_eq!(events(&client, "after=1").await, all[1..]);
    assert_eq!(events(&client, "since=-7d").await, all);
    assert!(events(&client, "").await.is_empty());
    assert_eq!(events(&client, "after=999").await[0]["reason"], "reset");
    let resumed = Request::get("/api/v1/stream?after=0").header("last-event-id", "1");
    assert!(
        client
            .send(resumed.body(Body::empty()).unwrap())
            .await
            .text
            .starts_with(": resumed\n\nid: 2\n")
    );
}

#[tokio::test]
async fn one_caller_cannot_take_every_stream() {
    let whole = client();
    let viewer = whole.granted("viewer", &json!({"name": "many tabs"})).await;
    let request = || Request::get("/api/v1/stream?duration=1h").body(Body::empty()).unwrap();
    let mut open = Vec::new();
    for _ in 0..32 {
        open.push(viewer.open(request()).await);
    }
    assert!(open.iter().all(|stream| stream.status() == 200));
    assert_eq!(viewer.open(request()).await.status(), 503);
    assert_eq!(whole.open(request()).await.status(), 200);
    open.pop();
    assert_eq!(viewer.open(request()).await.status(), 200);
}

#[tokio::test]
async fn the_stream_and_the_export_stay_within_the_callers_scope() {
    let whole = client();
    let id = events(&whole, "after=0").await[0]["id"].as_str().unwrap().to_owned();
    for scope in [json!({"sites": ["south"]}), json!({"tenant": "other"})] {
        let scoped = whole.granted("admin", &scope).await;
        for path in ["/api/v1/stream?after=0".to_owned(), format!("/api/v1/findings/{id}/stix")] {
            assert!(whole.fetch(&path).await.text.contains("north"));
            let text = scoped.fetch(&path).await.text;
            assert!(!text.contains("north") && !text.contains("10.0.0."), "{text}");
        }
        scoped.fetch("/api/v1/stream?site=north").await.is_problem(400, "invalid-parameter");
    }
    assert!(
        !whole
            .fetch(&format!("/api/v1/findings/{id}/stix?redact=true"))
            .await
            .text
            .contains("north")
    );
    let operator = whole.granted("operator", &json!({})).await;
    assert!(events(&operator, "after=0").await.iter().all(|event| event["rule"] != "audit"));
    for limited in
        [operator, whole.granted("admin", &json!({"name": "local", "sites": ["north"]})).await]
    {
        limited.fetch("/api/v1/stream?topics=findings,audit").await.is_problem(403, "forbidden");
        limited.post("/api/v1/sinks", "{}").await.is_problem(403, "forbidden");
    }
}

#[tokio::test]
async fn sinks_are_validated_and_answers_hold_no_secret() {
    let (client, receiver) = (client(), std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let add = async |more: Value| {
        let mut body = json!({"name": "chat", "type": "webhook", "url": "http://HOST/hunter2"});
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let body = body.to_string().replace("HOST", &receiver.local_addr().unwrap().to_string());
        let answer = client.post("/api/v1/sinks", &body).await;
        assert!(!answer.text.contains("hunter2"), "{}", answer.text);
        answer
    };
    for (more, expected) in [
        (json!({"name": "a/b"}), "a sink name"),
        (json!({"type": "syslog"}), "tls|tcp|udp"),
        (json!({"type": "syslog", "url": "tcp://HOST?x=1"}), "?framing="),
        (json!({"type": "splunk", "format": "slack"}), "no format 'slack'"),
        (json!({"url": "http://user:hunter2@HOST"}), "--url-file"),
        (json!({"url": "http://HOST?API_Key=hunter2"}), "--url-file"),
        (json!({"url": null}), "exactly one"),
        (json!({"sites": ["nowhere"]}), "site 'nowhere' not found"),
        (json!({"ca": "hunter2"}), "PEM certificates"),
        (json!({"type": "email", "url": "smtp://HOST"}), "--to"),
        (
            json!({"type": "email", "url": "smtp://HOST", "to": ["a@example.org\r\nBcc: b"]}),
            "invalid e-mail",
        ),
    ] {
        let answer = add(more).await;
        assert!(
            answer.status == 400 && answer.text.contains(expected),
            "{expected}: {}",
            answer.text
        );
    }
    for (replace, status) in [(false, 201), (false, 409), (true, 201)] {
        assert_eq!(add(json!({"format": "slack", "replace": replace})).await.status, status);
    }
    let stranger = client.granted("admin", &json!({"tenant": "other"})).await;
    for path in ["/api/v1/sinks", "/api/v1/audit"] {
        let text = client.fetch(path).await.text;
        assert!(text.contains("chat") && !text.contains("hunter2"), "{text}");
        assert!(!stranger.fetch(path).await.text.contains("chat"));
    }
    stranger.post("/api/v1/sinks/chat/test", "{}").await.is_problem(404, "not-found");
}

#[tokio::test]
async fn a_sink_whose_backlog_may_overflow_is_degraded() {
    let (client, node) = Client::of(fake());
    let sink = json!({"name": "siem", "type": "webhook", "url": "http://127.0.0.1:1"});
    assert_eq!(client.post("/api/v1/sinks", &sink.to_string()).await.status, 201);
    for (changes, status) in [(32_000, "new"), (768, "degraded")] {
        let mut fleet = fleet_at(&[]);
        fleet.state = node.state.lock().clone();
        fleet.fill_audit_log(changes);
        *node.state.lock() = fleet.state;
        let sink = client.fetch("/api/v1/sinks").await.json()["data"][0].take();
        assert_eq!(sink["status"], status);
        assert_eq!(sink["error"].to_string().contains("changes behind"), status == "degraded");
    }
}
