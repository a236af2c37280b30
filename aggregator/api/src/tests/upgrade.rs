//! Writes to a cluster whose apply version cannot store them whole.

use axum::body::Body;
use axum::http::Request;
use serde_json::json;
use wardmesh_inventory::testkit::fleet_of_version;

use super::fake::{Answer, Client, Fake, fake};

const LIST: &str = "Asset Tag,Model,As of\nCE-1,Aerolo,2026-01-02\n";
const ADVISORY: &str = include_str!("../../../golden/advisories/remedy.json");

fn cluster(version: u16) -> Fake {
    Fake { state: fleet_of_version(version, &["north"]).state.into(), ..fake() }
}

async fn send(client: &Client, request: &str, body: &str) -> Answer {
    let (method, path) = request.split_once(' ').unwrap();
    let kind = if path.starts_with("devices/import") { "text/csv" } else { "application/json" };
    let request = Request::builder().method(method).uri(format!("/api/v1/{path}"));
    let request = request.header("content-type", kind).body(Body::from(body.to_owned()));
    client.send(request.unwrap()).await
}

/// Checks that every version below `since` refuses a request without a log entry, and that `since` accepts it.
async fn check_needs_version(since: u16, request: &str, body: &str) {
    for version in 1..since {
        let (client, node) = Client::of(cluster(version));
        let before = node.state.lock().applied();
        let problem = send(&client, request, body).await.is_problem(409, "refused");
        assert_eq!(problem["needs_upgrade"], true, "{request} at version {version}");
        assert!(problem["detail"].as_str().unwrap().contains("wardmesh cluster upgrade"));
        assert_eq!(node.state.lock().applied(), before, "{request} at version {version}");
    }
    let answer = send(&Client::of(cluster(since)).0, request, body).await;
    assert!((200..300).contains(&answer.status), "{request}: {}", answer.text);
}

#[tokio::test]
async fn a_list_and_its_preview_need_version_4() {
    for query in ["", "?site=north", "?dry_run=true"] {
        check_needs_version(4, &format!("POST devices/import{query}"), LIST).await;
    }
}

#[tokio::test]
async fn advisories_and_feeds_need_version_4() {
    let entry = json!({"cveID": "CVE-2026-0001", "requiredAction": "Apply the update."});
    let kev = json!({"catalogVersion": "2026.01.02", "vulnerabilities": [entry]}).to_string();
    for file in [ADVISORY, &kev, "cve,epss,percentile\nCVE-2026-0001,0.5,0.9\n"] {
        check_needs_version(4, "POST advisories/import", file).await;
    }
    check_needs_version(4, "POST advisories/watch-list", "").await;
    for (version, expected) in [(2, 0), (3, 1), (4, 6)] {
        let status = Client::of(cluster(version)).0.fetch("/api/v1/feeds").await.json();
        let feeds = status["feeds"].as_array().unwrap().iter();
        assert_eq!(feeds.filter(|feed| feed["available"] == true).count(), expected);
    }
}

#[tokio::test]
async fn recalls_and_feed_checks_need_version_3() {
    let recall =
        json!({"recall_number": "Z-1", "recalling_firm": "Acme", "product_description": "Aerolo"});
    check_needs_version(3, "POST recalls/import", &json!({"results": [recall]}).to_string()).await;
    check_needs_version(3, "PUT feeds/kev", r#"{"cursor": "1", "complete": true}"#).await;
}

#[tokio::test]
async fn an_sbom_needs_version_2() {
    let sbom =
        json!({"bomFormat": "CycloneDX", "components": [{"name": "parser", "version": "1.2"}]});
    check_needs_version(2, "POST sboms/import?vendor=Acme&model=Aerolo", &sbom.to_string()).await;
}

#[tokio::test]
async fn a_mud_policy_needs_version_2() {
    let matches = json!({"ipv4": {"destination-ipv4-network": "23.1.0.5/32"}});
    let rule = json!({"matches": matches, "actions": {"forwarding": "accept"}});
    let mud = json!({"ietf-access-control-list:acls": {"acl": [{"aces": {"ace": [rule]}}]}});
    let policy = json!({"class": "ventilator", "mud": mud}).to_string();
    check_needs_version(2, "PUT policies/ventilators", &policy).await;
    let removal = send(&Client::of(cluster(1)).0, "DELETE policies/ventilators", "").await;
    assert_eq!(removal.is_problem(409, "refused")["needs_upgrade"], true);
}

#[tokio::test]
async fn a_hunt_needs_version_2_and_its_terms_version_6() {
    let hunt = |indicator: &str| json!({"indicators": [indicator]}).to_string();
    check_needs_version(2, "POST hunts", &hunt("evil.example")).await;
    check_needs_version(6, "POST hunts", &hunt("evil.example 1767600000..1767700000")).await;
}
