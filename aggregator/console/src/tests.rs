//! Tests of what all pages share.

use crate::prelude::*;
use crate::testing::FakeApi;
use crate::testing::described::completed;

#[test]
fn links_encode_segments_and_values() {
    let link = Link::api("/devices").join("a/b c?").with("q", "x&y=1").with("site", "");
    assert_eq!(link.to_string(), "/api/v1/devices/a%2Fb%20c%3F?q=x%26y%3D1");
}

#[tokio::test]
async fn unknown_page_keeps_the_navigation() {
    let answer = FakeApi::new().get("/console/nothing").await;
    assert_eq!(answer.status, 404);
    answer.assert_has("North Hospital");
}

#[tokio::test]
async fn changes_need_the_csrf_token() {
    let api = FakeApi::new();
    for token in ["", "&csrf=", "&csrf=other"] {
        let request = axum::http::Request::post("/console/devices/dev_1");
        let request = request.body(format!("owner=ICU{token}").into()).unwrap();
        assert_eq!(api.visit(request).await.status, 403);
    }
    assert_eq!(
        api.upload("/console/devices/import", &[("csrf", "other")], "serial").await.status,
        403
    );
}

#[tokio::test]
async fn a_change_returns_to_the_console_with_a_notice_that_cannot_be_edited() {
    let api = FakeApi::new().on("POST /devices/labels", json!({}));
    let fields = [("device", "dev_1"), ("owner", "ICU"), ("return_to", "//example.org/console")];
    let location = api.post("/console/devices/labels", &fields).await.location;
    assert!(location.starts_with("/console?done="), "{location}");
    api.get(&location).await.assert_has("The devices already had these labels.");
    assert!(!api.get(&location.replace("already", "Deleted")).await.body.contains("Deleted"));
}

#[tokio::test]
async fn an_export_follows_short_pages_and_defuses_formulas() {
    let first = vec![json!({ "name": "pump", "risk": { "score": 7 } }); 1000];
    // The API has no such list, so its rows get no further members.
    let page = |rows: Value, next: Option<&str>| {
        let meta: Value = completed("Meta", json!({}));
        json!({ "data": rows, "page": { "next": next, "limit": 1000 }, "meta": meta })
    };
    let api = FakeApi::new()
        .on("GET /pumps", page(json!(first), Some("b")))
        .on("GET /pumps?cursor=b", page(json!([]), Some("c")))
        .on("GET /pumps?cursor=c", page(json!([{ "name": "=1+1", "zone": "icu" }]), None));
    let csv = api.get("/console/export?format=csv&list=/api/v1/pumps").await.body;
    assert_eq!(
        csv,
        format!("\u{feff}name,risk.score,other\n{}'=1+1,,zone: icu\n", "pump,7,\n".repeat(1000))
    );
    assert_eq!(api.get("/console/export?format=csv&list=/metrics").await.status, 400);
}

#[tokio::test]
async fn without_a_leader_a_page_waits_once_and_warns() {
    let api = FakeApi::new()
        .failing("GET /sites", 503, "No leader.")
        .on("GET /sites?consistency=local", json!({ "data": [] }));
    api.get("/console/devices").await.assert_has("The cluster has no leader");
    assert_eq!(api.calls("GET /lists/devices?consistency=local").len(), 1);
}

#[tokio::test]
async fn a_view_waits_for_the_leader_once() {
    let api = FakeApi::new();
    assert!(!api.get("/console/devices").await.body.contains("may be outdated"));
    assert_eq!(api.get("/console/report").await.status, 200);
    assert!(api.calls("GET /sites?consistency=local").is_empty());
    assert_eq!(api.calls("GET /lists/devices?consistency=local").len(), 1);
}

#[test]
fn a_policys_stored_warning_shows_its_rule_by_name() {
    for (stored, shown) in [
        (
            "Not learned at north (open identity-concurrent finding): tcp 22 from 10.0.0.1.",
            "Not learned at north (open “Duplicate identity” finding): tcp 22 from 10.0.0.1.",
        ),
        ("Not learned at north (scan): tcp 22.", "Not learned at north (scan): tcp 22."),
    ] {
        assert_eq!(crate::ui::policy_warning(stored), shown);
    }
}
