//! What one may not see: it is answered as what does not exist, and no list, count or cursor tells of it.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_domain::state::testkit::sensor;

use super::fake::{Answer, Client, fake};
use crate::http::operation::{self, Export};
use crate::http::permits::Reach;

/// The lists and aggregates of a tenant that a site-scoped caller may read, below `/api/v1`.
pub(super) fn lists() -> Vec<&'static str> {
    let rows = operation::all().into_iter();
    let rows = rows.filter(|row| row.export == Export::List && row.permit.reach == Reach::Sites);
    rows.filter(|row| !row.path.contains('{'))
        .map(|row| row.path.trim_start_matches("/api/v1/"))
        .collect()
}

/// The lists that have rows in a tenant without data: built-in ones, totals, and the caller's own token.
const NEVER_EMPTY: &[&str] = &[
    "cluster/members",
    "credentials",
    "devices/counts",
    "devices/facets",
    "drills/exercises",
    "figures",
    "guides",
    "lists",
    "lists/detection-rules",
];

async fn ids(client: &Client, list: &str) -> Vec<String> {
    let body = client.fetch(&format!("/api/v1/{list}")).await.json();
    body["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["id"].as_str().unwrap().to_owned())
        .collect()
}

/// An answer without what names the request.
fn bare(answer: &Answer, id: &str) -> (u16, Value) {
    let mut body = answer.json();
    let members = body.as_object_mut().unwrap();
    members.remove("request_id");
    (answer.status, serde_json::from_str(&body.to_string().replace(id, "ID")).unwrap())
}

async fn ask(client: &Client, (method, path, body): (&str, &str, &str), id: &str) -> (u16, Value) {
    let request = Request::builder().uri(path.replace("ID", id)).method(method);
    let request = request.header("content-type", "application/json").header("if-match", "*");
    let answer = client.send(request.body(Body::from(body.replace("ID", id))).unwrap()).await;
    bare(&answer, id)
}

/// What exists and is hidden, and what never was, by every way that leads to one thing.
async fn hides(client: &Client, whole: &Client) {
    let hidden = |all: Vec<String>, seen: &[String]| all.into_iter().find(|id| !seen.contains(id));
    let device = hidden(ids(whole, "devices").await, &ids(client, "devices").await).unwrap();
    let finding = hidden(ids(whole, "findings").await, &ids(client, "findings").await).unwrap();
    let event = ids(whole, "events?since=-7d").await.remove(0);
    let ways = [
        (
            &device,
            "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX",
            vec![
                ("GET", "/api/v1/devices/ID", ""),
                ("GET", "/api/v1/devices/ID/evidence", ""),
                ("GET", "/api/v1/devices/ID/classification", ""),
                ("PATCH", "/api/v1/devices/ID", r#"{"category":"it"}"#),
                ("GET", "/api/v1/devices/ID/exposures", ""),
                ("GET", "/api/v1/recalls?device=ID", ""),
                ("GET", "/api/v1/devices/ID/history", ""),
                ("GET", "/api/v1/devices/ID/dependents", ""),
                ("PATCH", "/api/v1/devices/ID", r#"{"name":"x"}"#),
                ("POST", "/api/v1/devices/ID/split", r#"{"reason":"x"}"#),
                ("POST", "/api/v1/devices/merge", r#"{"device":"ID","parts":["ID"],"reason":"x"}"#),
                ("PATCH", "/api/v1/exposures/ID~A", r#"{"state":"fixed","reason":"x"}"#),
            ],
        ),
        (
            &finding,
            "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX",
            vec![
                ("GET", "/api/v1/findings/ID", ""),
                ("GET", "/api/v1/findings/ID/devices", ""),
                ("POST", "/api/v1/findings/ID/expect", r#"{"reason":"planned"}"#),
                ("POST", "/api/v1/findings/triage", r#"{"ids":["ID"],"status":"ack"}"#),
                ("PATCH", "/api/v1/findings/ID", r#"{"status":"ack"}"#),
            ],
        ),
        (&event, "evt_99999-0-0", vec![("GET", "/api/v1/events/ID", "")]),
        (
            &sensor(1).to_string(),
            "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f",
            vec![
                ("GET", "/api/v1/sensors/ID", ""),
                ("GET", "/api/v1/sensors/ID/watermark", ""),
                ("POST", "/api/v1/sensors/ID/revoke", ""),
                ("POST", "/api/v1/sensors/ID/quarantine", ""),
                ("POST", "/api/v1/sensors/ID/approve", ""),
            ],
        ),
    ];
    for (id, missing, ways) in ways {
        for way in ways {
            let there = ask(client, way, id).await;
            assert_eq!(there, ask(client, way, missing).await, "{way:?}");
            assert_eq!(there.0, 404, "{way:?}: {}", there.1);
        }
    }
}

/// Security checklist C10 and C14, within a tenant.
#[tokio::test]
async fn who_sees_one_site_sees_nothing_of_the_others() {
    let (whole, _) = Client::of(fake());
    whole.post("/api/v1/hunts", r#"{"indicators":["10.0.0.3"]}"#).await;
    while ids(&whole, "findings?rule=indicator-seen").await.is_empty() {
        tokio::task::yield_now().await;
    }
    let client = whole.granted("admin", &json!({"sites": ["south"]})).await;
    hides(&client, &whole).await;
    for list in lists() {
        for limit in [1, 1_000] {
            let answer = client.fetch(&format!("/api/v1/{list}?limit={limit}")).await;
            let answer = if answer.status == 400 {
                client.fetch(&format!("/api/v1/{list}")).await
            } else {
                answer
            };
            assert_eq!(answer.status, 200, "{list}: {}", answer.text);
            for secret in ["north", &sensor(1).to_string(), "10.0.0.", "00:09:fb:00:00:02"] {
                assert!(!answer.text.contains(secret), "{list} tells of {secret}: {}", answer.text);
            }
        }
    }
    let devices = client.fetch("/api/v1/devices").await.json();
    assert_eq!(devices["data"].as_array().unwrap().len(), 1);
    assert_eq!(
        (&devices["data"][0]["sites"], &devices["data"][0]["events"]),
        (&json!(["south"]), &json!(1))
    );
    for path in
        ["/api/v1/devices?site=north", "/api/v1/devices?ip=10.0.0.1", "/api/v1/events?site=north"]
    {
        let answer = client.fetch(path).await.json();
        assert_eq!(
            (&answer["data"], &answer["page"]["next"]),
            (&json!([]), &Value::Null),
            "{path}"
        );
    }
    let page = whole.fetch("/api/v1/devices?limit=1").await.json();
    let cursor =
        format!("/api/v1/devices?limit=1&cursor={}", page["page"]["next"].as_str().unwrap());
    client.fetch(&cursor).await.is_problem(400, "cursor-mismatch");
    // Nor may it let others see more than itself.
    let more = json!({"name": "x", "role": "viewer", "sites": ["north"]}).to_string();
    client.post("/api/v1/credentials", &more).await.is_problem(404, "not-found");
    let same = client.granted("viewer", &json!({})).await;
    assert_eq!(same.fetch("/api/v1/whoami").await.json()["sites"], json!(["south"]));
    let enrol = |site| format!(r#"{{"sensor":"{}","site":"{site}","name":"x"}}"#, sensor(9));
    let there = client.post("/api/v1/sensors", &enrol("north")).await;
    let nowhere = client.post("/api/v1/sensors", &enrol("nowhere")).await;
    assert_eq!(bare(&there, "north"), bare(&nowhere, "nowhere"));
}

/// Security checklist C10 and C14, between tenants.
#[tokio::test]
async fn who_is_of_another_tenant_sees_nothing() {
    let (whole, _) = Client::of(fake());
    let client = whole.granted("admin", &json!({"tenant": "other"})).await;
    hides(&client, &whole).await;
    let mut with_rows = Vec::new();
    for list in lists() {
        let answer = client.fetch(&format!("/api/v1/{list}")).await;
        assert!(!answer.text.contains("north"), "{list}: {}", answer.text);
        with_rows.extend((answer.json()["data"] != json!([])).then_some(list));
    }
    with_rows.sort_unstable();
    assert_eq!(with_rows, NEVER_EMPTY);
    let own = client.fetch("/api/v1/credentials").await.json();
    assert_eq!(own["data"].as_array().unwrap().len(), 1, "{own}");
    let body = json!({"name": "x", "role": "viewer", "tenant": "default"}).to_string();
    client.post("/api/v1/credentials", &body).await.is_problem(404, "not-found");
}
