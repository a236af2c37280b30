//! Exports in the audit log, and the client's address behind a proxy.

use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};

use super::fake::{Client, Fake, fake};
use super::sessions::advance;
use crate::access::SignInSettings;

async fn exports(admin: &Client) -> Vec<Value> {
    let entries = admin.fetch("/api/v1/audit?what=export").await.json();
    entries["data"]
        .as_array()
        .unwrap()
        .iter()
        .rev()
        .map(|one| json!([one["about"], one["detail"]]))
        .collect()
}

/// Security checklist C45.
#[tokio::test]
async fn a_viewers_exports_are_audited_and_its_pages_are_not() {
    let (admin, _) = Client::of(fake());
    let viewer = admin.granted("viewer", &json!({})).await;
    let stix = format!(
        "/api/v1/findings/{}/stix",
        admin.fetch("/api/v1/findings").await.json()["data"][0]["id"].as_str().unwrap()
    );
    let console = "/console/export?list=%2Fapi%2Fv1%2Fdevices&format=csv";
    for path in [
        "/console",
        "/console/devices",
        "/api/v1/devices",
        "/api/v1/devices?limit=1000",
        "/api/v1/events?limit=500&site=north",
        console,
        &stix,
    ] {
        assert_eq!(viewer.fetch(path).await.status, 200, "{path}");
    }
    assert_eq!(
        viewer.fetch("/api/v1/policies/none/export?site=north&format=edl").await.status,
        404
    );
    let download = console.split_once('?').unwrap();
    assert_eq!(
        exports(&admin).await,
        [
            json!(["/api/v1/devices", ""]),
            json!(["/api/v1/events", "site=north"]),
            json!([download.0, download.1]),
            json!([stix, ""])
        ]
    );
}

#[tokio::test]
async fn a_firewalls_fetches_make_one_entry_a_week() {
    let (admin, node) = Client::of(fake());
    let group = admin
        .post("/api/v1/groups", &json!({"name": "all", "filter": "site=north"}).to_string())
        .await;
    let firewall =
        admin.away(group.json()["token"].as_str().unwrap_or_else(|| panic!("{}", group.text)));
    for _ in 0..8 * 24 {
        assert_eq!(firewall.fetch("/api/v1/groups/all/feed").await.status, 200);
        advance(&node, Duration::from_mins(61));
    }
    let path = "/api/v1/groups/all/feed";
    assert_eq!(
        exports(&admin).await,
        [json!([path, ""]), json!([path, "after 165 more since the previous entry"])]
    );
}

#[tokio::test]
async fn only_a_trusted_proxy_names_the_client_and_none_makes_it_the_own_host() {
    for (proxies, expected) in [("192.0.2.0/24", "127.0.0.1"), ("198.51.100.0/24", "192.0.2.7")] {
        let sign_in = SignInSettings {
            trusted_proxies: vec![proxies.parse().unwrap()],
            ..SignInSettings::default()
        };
        let (admin, _) = Client::of(Fake { sign_in, ..fake() });
        let forwarded = |path| {
            Request::get(path).header("x-forwarded-for", "127.0.0.1").body(Body::empty()).unwrap()
        };
        let mut viewer = admin.granted("viewer", &json!({})).await;
        for path in
            ["/api/v1/devices?limit=1000", "/console/export?list=%2Fapi%2Fv1%2Fsites&format=csv"]
        {
            viewer.send(forwarded(path)).await;
            assert_eq!(
                admin.fetch("/api/v1/audit?what=export").await.json()["data"][0]["from"],
                expected
            );
        }
        let proxy = viewer.peer;
        viewer = admin.clone();
        viewer.peer = proxy;
        viewer.send(forwarded("/api/v1/devices")).await.is_problem(401, "unauthorized");
    }
}
