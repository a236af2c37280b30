//! Exports in the audit log, and the client's address behind a proxy.

use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};

use super::fake::{Client, Fake, fake};
use super::sessions::advance;
use crate::access::SignInSettings;
use crate::http::operation::{self, Export};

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

/// Gives the node one of each resource that has lists of its own, and returns their paths by route prefix.
async fn with_one_of_each(admin: &Client) -> Vec<(&'static str, String)> {
    let first = async |list: &str| {
        let rows = admin.fetch(&format!("/api/v1/{list}")).await.json();
        let id = &rows["data"][0]["id"];
        format!("/{list}/{}", id.as_str().map_or_else(|| id.to_string(), str::to_owned))
    };
    let finding = first("findings").await;
    let work = json!({"finding": finding.rsplit('/').next()});
    let recall = json!({"results": [{"recall_number": "Z-1", "recalling_firm": "Acme", "product_description": "Pump"}]});
    let rule = json!({"matches": {"tcp": {"destination-port": {"operator": "eq", "port": 104}}}, "actions": {"forwarding": "accept"}});
    let policy = json!({"class": "ct-scanner", "mud": {"ietf-access-control-list:acls": {"acl": [{"aces": {"ace": [rule]}}]}}});
    for (method, path, body) in [
        ("POST", "work-items", work),
        ("POST", "recalls/import", recall),
        ("PUT", "policies/pumps", policy),
    ] {
        let answer = super::decisions::send(admin, method, &format!("/api/v1/{path}"), &body).await;
        assert!(answer.status < 300, "{path}: {}", answer.text);
    }
    vec![
        ("/devices/{id}", first("devices").await),
        ("/findings/{id}", finding),
        ("/policies/{name}", "/policies/pumps".to_owned()),
        ("/recalls/{id}", "/recalls/Z-1".to_owned()),
        ("/sensors/{id}", first("sensors").await),
        ("/work-items/{id}", first("work-items").await),
    ]
}

#[tokio::test]
async fn every_list_audits_a_bulk_read_and_no_short_page() {
    let (admin, _) = Client::of(fake());
    let resources = with_one_of_each(&admin).await;
    let description = admin.fetch("/openapi.json").await.json();
    let mut audited = Vec::new();
    for row in operation::all().into_iter().filter(|row| row.method == "GET") {
        let described = &description["paths"][row.path]["get"];
        let mut parameters = described["parameters"].as_array().into_iter().flatten();
        let is_paged = parameters.any(|parameter| parameter["name"] == "limit");
        let is_list = is_paged || described["responses"].to_string().contains("/List_");
        assert_eq!(row.export == Export::List, is_list, "{}", row.path);
        if !is_paged {
            continue;
        }
        let path = resources
            .iter()
            .fold(row.path.to_owned(), |path, (route, own)| path.replace(route, own));
        let before = exports(&admin).await;
        assert_eq!(admin.fetch(&path).await.status, 200, "{path}");
        assert_eq!(exports(&admin).await, before, "{path}");
        assert_eq!(admin.fetch(&format!("{path}?limit=101")).await.status, 200, "{path}");
        assert_eq!(exports(&admin).await.last(), Some(&json!([path, ""])));
        audited.push(row.path);
    }
    assert!(audited.len() >= 65 && audited.contains(&"/api/v1/people"), "{audited:?}");
}

#[tokio::test]
async fn a_long_default_page_is_a_bulk_read() {
    let (admin, _) = Client::of(fake());
    for number in 1..=101 {
        let body = json!({"subject": format!("{number}"), "until": "2100-01-01T00:00:00Z", "reason": "test"});
        assert_eq!(admin.post("/api/v1/suppressions", &body.to_string()).await.status, 201);
        if number >= 100 {
            admin.fetch("/api/v1/suppressions").await;
            assert_eq!(exports(&admin).await.len(), number - 100);
        }
    }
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
