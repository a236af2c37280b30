//! Tokens: given once, good until their end, and whoever has none is remembered.

use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_domain::state::command::{Action, Command};

use super::fake::{Client, TOKEN, fake};

/// What the audit says of a kind of deed, once there is any.
pub(super) async fn audited(client: &Client, what: &str) -> Value {
    for _ in 0..500 {
        let body = client.fetch(&format!("/api/v1/audit?what={what}")).await.json();
        if let Some(first) = body["data"].as_array().and_then(|all| all.first()) {
            return first.clone();
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("nothing was said of {what}");
}

/// Security checklist C16: shown once, stored hashed.
#[tokio::test]
async fn a_token_is_shown_once_and_kept_nowhere() {
    let (client, node) = Client::of(fake());
    let body = json!({"name": "grafana", "role": "viewer", "ttl": "1h"}).to_string();
    let created = client.post("/api/v1/credentials", &body).await.json();
    let token = created["token"].as_str().unwrap().to_owned();
    assert_eq!(token.len(), 68);
    let listed = client.fetch("/api/v1/credentials").await;
    assert!(!listed.text.contains(&token[4..]), "{}", listed.text);
    let mut kept = Vec::new();
    node.state.lock().write(&mut kept).unwrap();
    assert!(!kept.windows(16).any(|bytes| bytes == &token.as_bytes()[4..20]));

    let viewer = client.away(&token);
    let me = viewer.fetch("/api/v1/whoami").await.json();
    assert_eq!(
        (&me["name"], &me["roles"], &me["sites"]),
        (&json!("grafana"), &json!(["viewer"]), &Value::Null)
    );
    let may = |operation: &str| me["operations"].as_array().unwrap().contains(&json!(operation));
    assert!(may("GET /api/v1/devices") && !may("POST /api/v1/sites"));
    assert_eq!(viewer.fetch("/api/v1/devices").await.status, 200);
    viewer.post("/api/v1/sites", "{}").await.is_problem(403, "forbidden");
    client.away(&format!("{token}0")).fetch("/api/v1/whoami").await.is_problem(401, "unauthorized");
    for _ in 0..500 {
        if !client.fetch("/api/v1/credentials").await.json()["data"][0]["used_at"].is_null() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let known = client.fetch("/api/v1/credentials").await.json()["data"][0].clone();
    assert_eq!((&known["id"], &known["state"]), (&created["id"], &json!("active")));
    assert!(known["used_at"].is_string(), "{known}");
}

#[tokio::test]
async fn a_token_ends_by_the_agreed_time_or_at_once() {
    let (client, node) = Client::of(fake());
    let short = client.granted("viewer", &json!({"ttl": "1h"})).await;
    let long = client.granted("analyst", &json!({"ttl": "1d"})).await;
    {
        let mut state = node.state.lock();
        let (index, at) = (state.applied() + 1, state.at().plus(Duration::from_hours(2)));
        state.apply(index, &Command::new(at, Action::Tick));
    }
    short.fetch("/api/v1/whoami").await.is_problem(401, "unauthorized");
    assert_eq!(long.fetch("/api/v1/whoami").await.status, 200);
    let all = client.fetch("/api/v1/credentials").await.json();
    let all = all["data"].as_array().unwrap();
    let id = |role: &str| {
        all.iter().find(|one| one["role"] == role).unwrap()["id"].as_str().unwrap().to_owned()
    };
    let path = format!("/api/v1/credentials/{}", id("analyst"));
    let revoke = || Request::delete(&path).body(Body::empty()).unwrap();
    assert_eq!(client.send(revoke()).await.status, 204);
    long.fetch("/api/v1/whoami").await.is_problem(401, "unauthorized");
}

/// Security checklist C13: what nobody may say of itself is refused.
#[tokio::test]
async fn credentials_are_of_a_known_kind() {
    let (client, _) = Client::of(fake());
    for body in [
        json!({"name": "x"}),
        json!({"name": "x", "role": "root"}),
        json!({"name": "x", "role": "viewer", "hash": "00"}),
        json!({"name": "admin", "role": "viewer"}),
        json!({"name": "oidc:jo", "role": "viewer"}),
        json!({"name": "", "role": "viewer"}),
        json!({"name": "x", "role": "viewer", "ttl": "0s"}),
        json!({"name": "x", "role": "viewer", "ttl": "99999d"}),
        json!({"name": "x", "role": "viewer", "sites": ["No Site"]}),
    ] {
        client.post("/api/v1/credentials", &body.to_string()).await.is_problem(400, "invalid-body");
    }
    let nowhere = json!({"name": "x", "role": "viewer", "sites": ["nowhere"]}).to_string();
    client.post("/api/v1/credentials", &nowhere).await.is_problem(409, "refused");
}

/// Security checklist C30.
#[tokio::test]
async fn changes_and_refusals_are_remembered_with_who_and_where() {
    let (client, _) = Client::of(fake());
    let viewer = client.granted("viewer", &json!({})).await;
    viewer.post("/api/v1/sites", "{}").await.is_problem(403, "forbidden");
    let denied = audited(&client, "denied").await;
    assert_eq!((&denied["by"], &denied["from"]), (&json!("the viewer"), &json!("192.0.2.7")));
    assert_eq!(denied["about"], "POST /api/v1/sites");
    let (client, _) = Client::of(fake());
    client.away("wrong").fetch("/api/v1/devices").await.is_problem(401, "unauthorized");
    assert_eq!(audited(&client, "unauthorized").await["about"], "GET /api/v1/devices");
    let admin = client.away(TOKEN);
    admin.post("/api/v1/sites", r#"{"site":"west","title":"West"}"#).await;
    let site = audited(&client, "site").await;
    assert_eq!(
        (&site["by"], &site["from"], &site["about"]),
        (&json!("admin"), &json!("192.0.2.7"), &json!("west"))
    );
    admin.fetch("/api/v1/cluster/snapshot").await;
    assert_eq!(audited(&client, "export").await["by"], "admin");
    admin.post("/api/v1/cluster/transfer-leader", "{}").await;
    assert_eq!(audited(&client, "member").await["about"], "transfer the lead");
}
