//! The recorded risk trend.

use std::sync::Arc;

use serde_json::{Value, json};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::resources::risk_history::{DAYS_MAX, RiskHistory};

use super::fake::{Client, fake};
use crate::Api;
use crate::backend::Backend;
use crate::query::vulnerabilities::risk_trend::record_due;

const DAY: u64 = 86_400;

async fn list(client: &Client, path: &str) -> Vec<Value> {
    client.fetch(&format!("/api/v1/{path}")).await.json()["data"].as_array().unwrap().clone()
}

#[tokio::test]
async fn a_recorded_day_equals_what_each_scope_saw_and_gaps_stay_gaps() {
    let (admin, node) = Client::of(fake());
    let south = admin.granted("viewer", &json!({"sites": ["south"]})).await;
    let mut seen = Vec::new();
    for client in [&admin, &south] {
        let (trend, ranked) = (list(client, "risks/trend").await, list(client, "risks").await);
        assert_eq!((trend.len(), &trend[0]["devices"]), (1, &json!(ranked.len())));
        assert_eq!(trend[0]["max_score"], ranked[0]["risk"]["score"]);
        seen.push((client, trend[0].clone()));
    }
    record_due(&Api::new(Arc::clone(&node) as _)).await;
    node.advance(3 * DAY);
    for (client, then) in seen {
        let mut trend = list(client, "risks/trend?days=4").await;
        assert!(trend[0]["measured_at"].take().is_string());
        assert_eq!((trend.len(), &trend[0]), (2, &then));
        assert_eq!(list(client, "risks/trend?days=3").await.len(), 1);
    }
    assert!(list(&south, "risks/trend?site=north").await.is_empty());
    admin.fetch("/api/v1/risks/trend?days=0").await.is_problem(400, "invalid-parameter");
}

#[tokio::test]
async fn history_is_measured_hourly_and_keeps_one_point_a_day_for_400_days() {
    let (_, node) = Client::of(fake());
    let backend: Arc<dyn Backend> = Arc::clone(&node) as _;
    let now = node.state.lock().at().as_millis() / 1_000;
    for (seconds, entries, days) in [
        (DAY - now % DAY, 2, 1),
        (60, 0, 1),
        (3_600, 2, 1),
        ((DAYS_MAX - 1) * DAY, 2, 2),
        // A day that was measured also gets its figures and their devices, for the tenant and its two sites.
        (DAY, 2 + 2 * 3, 2),
    ] {
        node.advance(seconds);
        let before = node.state.lock().applied();
        record_due(&Api::new(Arc::clone(&backend))).await;
        let state = node.state.lock();
        assert_eq!(state.applied() - before, entries, "after {seconds} s");
        assert_eq!(RiskHistory::all(&state).next().unwrap().days.len(), days, "after {seconds} s");
    }
}

#[tokio::test]
async fn a_sites_change_compares_two_recorded_days_within_the_callers_sites() {
    let (admin, node) = Client::of(fake());
    let backend: Arc<dyn Backend> = Arc::clone(&node) as _;
    let device = list(&admin, "devices?site=south").await.remove(0)["id"].take();
    let label = async |labels: serde_json::Value| {
        let answer = admin
            .post("/api/v1/devices/labels", &json!({"ids": [device], "labels": labels}).to_string())
            .await;
        assert_eq!(answer.status, 200, "{}", answer.text);
    };
    label(json!({"class": "infusion-pump"})).await;
    record_due(&Api::new(Arc::clone(&backend))).await;
    assert!(list(&admin, "risks/site-changes").await.is_empty());
    let medical = list(&admin, "devices?site=south&category=medical").await.len() as f64;
    label(json!({"model": "Example 4"})).await;
    node.advance(DAY);
    record_due(&Api::new(Arc::clone(&backend))).await;
    let south = admin.granted("viewer", &json!({"sites": ["south"]})).await;
    let [change] = &list(&south, "risks/site-changes").await[..] else { panic!() };
    assert_eq!(
        [&change["without_model"], &change["unlisted"]],
        [(-100.0 / medical).round() as i64, 0],
        "{change}"
    );
}
