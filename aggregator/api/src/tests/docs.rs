//! The documentation that a node serves, and connections to it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::fake::{client, fake};
use crate::http::problem::kinds;

const ROUTES: &[&str] = &[
    "delete /api/v1/account/tokens/{id}",
    "delete /api/v1/cluster/members/{id}",
    "delete /api/v1/connectors/{name}",
    "delete /api/v1/credentials/{id}",
    "delete /api/v1/devices/lists/{name}",
    "delete /api/v1/fields/{name}",
    "delete /api/v1/groups/{name}",
    "delete /api/v1/label-rules/{name}",
    "delete /api/v1/networks/{site}/{address}/{length}",
    "delete /api/v1/packs/{name}",
    "delete /api/v1/policies/{name}",
    "delete /api/v1/remote-access/vendors/{name}",
    "delete /api/v1/sboms/{id}",
    "delete /api/v1/scans/{name}",
    "delete /api/v1/sessions/{id}",
    "delete /api/v1/sinks/{name}",
    "delete /api/v1/views/{name}",
    "get /api/v1/acceptances",
    "get /api/v1/access",
    "get /api/v1/account",
    "get /api/v1/activity",
    "get /api/v1/advisories",
    "get /api/v1/advisories/{id}",
    "get /api/v1/audit",
    "get /api/v1/capacity",
    "get /api/v1/captures",
    "get /api/v1/changes",
    "get /api/v1/changes/{id}",
    "get /api/v1/cluster",
    "get /api/v1/cluster/archive",
    "get /api/v1/cluster/members",
    "get /api/v1/cluster/rollups",
    "get /api/v1/cluster/snapshot",
    "get /api/v1/connectors",
    "get /api/v1/credentials",
    "get /api/v1/detection/coverage",
    "get /api/v1/detection/expected",
    "get /api/v1/detection/hosts",
    "get /api/v1/devices",
    "get /api/v1/devices/classes",
    "get /api/v1/devices/counts",
    "get /api/v1/devices/facets",
    "get /api/v1/devices/lists",
    "get /api/v1/devices/reconciliation",
    "get /api/v1/devices/resolve",
    "get /api/v1/devices/{id}",
    "get /api/v1/devices/{id}/attachments",
    "get /api/v1/devices/{id}/classification",
    "get /api/v1/devices/{id}/dependents",
    "get /api/v1/devices/{id}/evidence",
    "get /api/v1/devices/{id}/exposures",
    "get /api/v1/devices/{id}/history",
    "get /api/v1/devices/{id}/software",
    "get /api/v1/devices/{id}/utilisation",
    "get /api/v1/dispositions",
    "get /api/v1/drills",
    "get /api/v1/drills/exercises",
    "get /api/v1/drills/{id}",
    "get /api/v1/enrolment-tokens",
    "get /api/v1/events",
    "get /api/v1/events/{id}",
    "get /api/v1/exceptions",
    "get /api/v1/exposures",
    "get /api/v1/exposures/matrix",
    "get /api/v1/feeds",
    "get /api/v1/fields",
    "get /api/v1/figures",
    "get /api/v1/figures/history",
    "get /api/v1/findings",
    "get /api/v1/findings/counts",
    "get /api/v1/findings/{id}",
    "get /api/v1/findings/{id}/devices",
    "get /api/v1/findings/{id}/stix",
    "get /api/v1/flows",
    "get /api/v1/flows/matrix",
    "get /api/v1/flows/pairs",
    "get /api/v1/groups",
    "get /api/v1/groups/{name}/feed",
    "get /api/v1/guides",
    "get /api/v1/guides/{rule}",
    "get /api/v1/guides/{rule}/cards",
    "get /api/v1/hunts",
    "get /api/v1/hunts/{id}",
    "get /api/v1/impact",
    "get /api/v1/label-rules",
    "get /api/v1/models/review",
    "get /api/v1/models/traffic",
    "get /api/v1/networks",
    "get /api/v1/networks/switches",
    "get /api/v1/owners",
    "get /api/v1/packs",
    "get /api/v1/people",
    "get /api/v1/policies",
    "get /api/v1/policies/{name}",
    "get /api/v1/policies/{name}/diff",
    "get /api/v1/policies/{name}/export",
    "get /api/v1/policies/{name}/probes",
    "get /api/v1/policies/{name}/revisions",
    "get /api/v1/recalls",
    "get /api/v1/recalls/{id}",
    "get /api/v1/recalls/{id}/devices",
    "get /api/v1/remote-access",
    "get /api/v1/remote-access/vendors",
    "get /api/v1/risks",
    "get /api/v1/risks/actions",
    "get /api/v1/risks/site-changes",
    "get /api/v1/risks/trend",
    "get /api/v1/risks/weights",
    "get /api/v1/sboms",
    "get /api/v1/sboms/{id}",
    "get /api/v1/scans",
    "get /api/v1/sensors",
    "get /api/v1/sensors/{id}",
    "get /api/v1/sensors/{id}/watermark",
    "get /api/v1/sessions",
    "get /api/v1/setup",
    "get /api/v1/sinks",
    "get /api/v1/sites",
    "get /api/v1/sites/{id}/contacts",
    "get /api/v1/sites/{id}/do-not-block",
    "get /api/v1/sites/{id}/rules",
    "get /api/v1/stream",
    "get /api/v1/suppressions",
    "get /api/v1/totals",
    "get /api/v1/utilisation",
    "get /api/v1/views",
    "get /api/v1/views/sinks",
    "get /api/v1/views/{name}",
    "get /api/v1/whoami",
    "get /api/v1/work-items",
    "get /api/v1/work-items/{id}",
    "get /api/v1/work-items/{id}/units",
    "get /docs/errors/{code}",
    "get /livez",
    "get /metrics",
    "get /openapi.json",
    "get /readyz",
    "get /startupz",
    "get /version",
    "patch /api/v1/devices/{id}",
    "patch /api/v1/exposures/{id}",
    "patch /api/v1/findings/{id}",
    "patch /api/v1/people/{id}",
    "patch /api/v1/risks/weights",
    "patch /api/v1/sinks/{name}",
    "patch /api/v1/work-items/{id}",
    "post /api/v1/account/password",
    "post /api/v1/account/renewal",
    "post /api/v1/account/sign-in",
    "post /api/v1/account/tokens",
    "post /api/v1/advisories/import",
    "post /api/v1/advisories/watch-list",
    "post /api/v1/captures",
    "post /api/v1/changes/{id}/undo",
    "post /api/v1/cluster/backups",
    "post /api/v1/cluster/init",
    "post /api/v1/cluster/members",
    "post /api/v1/cluster/members/{id}/promote",
    "post /api/v1/cluster/members/{id}/replace",
    "post /api/v1/cluster/snapshot",
    "post /api/v1/cluster/transfer-leader",
    "post /api/v1/cluster/upgrade",
    "post /api/v1/connectors",
    "post /api/v1/connectors/{name}/sync",
    "post /api/v1/connectors/{name}/test",
    "post /api/v1/credentials",
    "post /api/v1/detection/expected/{id}/withdraw",
    "post /api/v1/detection/hosts",
    "post /api/v1/detection/hosts/revoke",
    "post /api/v1/devices/import",
    "post /api/v1/devices/labels",
    "post /api/v1/devices/merge",
    "post /api/v1/devices/{id}/annotations",
    "post /api/v1/devices/{id}/split",
    "post /api/v1/dispositions",
    "post /api/v1/drills",
    "post /api/v1/drills/{id}/answers",
    "post /api/v1/enrolment-tokens",
    "post /api/v1/enrolment-tokens/{id}/withdraw",
    "post /api/v1/exceptions",
    "post /api/v1/exceptions/{id}/end",
    "post /api/v1/figures/history",
    "post /api/v1/findings/triage",
    "post /api/v1/findings/{id}/allow",
    "post /api/v1/findings/{id}/block",
    "post /api/v1/findings/{id}/expect",
    "post /api/v1/groups",
    "post /api/v1/groups/{name}/renew",
    "post /api/v1/hunts",
    "post /api/v1/hunts/{id}/stop",
    "post /api/v1/letters",
    "post /api/v1/networks",
    "post /api/v1/networks/addresses/import",
    "post /api/v1/networks/import",
    "post /api/v1/networks/ports/import",
    "post /api/v1/networks/switches",
    "post /api/v1/patches",
    "post /api/v1/people",
    "post /api/v1/people/first-administrator",
    "post /api/v1/people/{id}/reset",
    "post /api/v1/policies/{name}/approve",
    "post /api/v1/policies/{name}/confirm",
    "post /api/v1/policies/{name}/learn",
    "post /api/v1/policies/{name}/rollback",
    "post /api/v1/policies/{name}/simulate",
    "post /api/v1/policies/{name}/withdraw",
    "post /api/v1/recalls/import",
    "post /api/v1/registry/import",
    "post /api/v1/sboms/import",
    "post /api/v1/scans/import",
    "post /api/v1/sensors",
    "post /api/v1/sensors/{id}/approve",
    "post /api/v1/sensors/{id}/quarantine",
    "post /api/v1/sensors/{id}/revoke",
    "post /api/v1/setup/machine",
    "post /api/v1/sinks",
    "post /api/v1/sinks/{name}/test",
    "post /api/v1/sites",
    "post /api/v1/sites/{id}/do-not-block",
    "post /api/v1/sites/{id}/reopen",
    "post /api/v1/sites/{id}/retire",
    "post /api/v1/suppressions",
    "post /api/v1/suppressions/{id}/lift",
    "post /api/v1/work-items",
    "put /api/v1/detection/learning-period",
    "put /api/v1/detection/packet-link",
    "put /api/v1/feeds/{name}",
    "put /api/v1/feeds/{name}/parts/{part}",
    "put /api/v1/fields/{name}",
    "put /api/v1/label-rules/{name}",
    "put /api/v1/models/support",
    "put /api/v1/packs/{name}",
    "put /api/v1/policies/{name}",
    "put /api/v1/remote-access/vendors/{name}",
    "put /api/v1/setup",
    "put /api/v1/sites/{id}/contacts",
    "put /api/v1/sites/{id}/end-date",
    "put /api/v1/views/{name}",
];

fn references(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(object) => {
            if let Some(Value::String(reference)) = object.get("$ref") {
                found.insert(reference.clone());
            }
            object.values().for_each(|value| references(value, found));
        }
        Value::Array(values) => values.iter().for_each(|value| references(value, found)),
        _ => {}
    }
}

#[tokio::test]
async fn the_description_lists_every_route_and_has_every_schema() {
    let description = client().fetch("/openapi.json").await.json();
    let paths = description["paths"].as_object().unwrap();
    let mut routes: Vec<String> = paths
        .iter()
        .flat_map(|(path, item)| {
            item.as_object().unwrap().keys().map(move |method| format!("{method} {path}"))
        })
        .collect();
    routes.sort();
    assert_eq!(routes, ROUTES);
    let mut wanted = BTreeSet::new();
    references(&description, &mut wanted);
    assert!(wanted.len() > 20, "{wanted:?}");
    for reference in wanted {
        let pointer = reference.trim_start_matches('#');
        assert!(description.pointer(pointer).is_some(), "{reference} is missing");
    }
}

#[tokio::test]
async fn every_described_parameter_is_known_and_no_other() {
    let client = client();
    let description = client.fetch("/openapi.json").await.json();
    for (path, item) in description["paths"].as_object().unwrap() {
        let fetch =
            async |name| client.fetch(&format!("{}?{name}=x", path.replace("{id}", "x"))).await;
        let parameters = item["get"]["parameters"].as_array().into_iter().flatten();
        for parameter in parameters.filter(|parameter| parameter["in"] == "query") {
            let name = parameter["name"].as_str().unwrap();
            let answer = fetch(name).await;
            assert!(!answer.text.contains("unknown-parameter"), "{path} {name}: {}", answer.text);
        }
        if path.starts_with("/api/") && item["get"].is_object() {
            assert!(fetch("colour").await.text.contains("unknown-parameter"), "{path}");
        }
    }
}

#[test]
fn the_committed_description_is_this_one() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../openapi.json");
    let now = crate::http::openapi_json();
    if std::env::var_os("WARDMESH_WRITE_GOLDEN").is_some() {
        std::fs::write(&path, &now).unwrap();
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(committed == now, "the API changed: review it, then run with WARDMESH_WRITE_GOLDEN=1");
}

#[tokio::test]
async fn every_kind_of_error_has_a_page() {
    let client = client();
    let codes: BTreeSet<&str> = kinds::ALL.iter().map(|kind| kind.code).collect();
    assert_eq!(codes.len(), kinds::ALL.len(), "codes are unique");
    for kind in kinds::ALL {
        let answer = client.fetch(&format!("/docs/errors/{}", kind.code)).await;
        assert_eq!(answer.status, 200);
        assert_eq!(answer.header("content-type"), "text/html; charset=utf-8");
        assert!(answer.text.contains(kind.code) && !answer.text.contains("  "), "{}", answer.text);
    }
}

#[tokio::test]
async fn the_page_of_the_api_asks_nobody_else() {
    let client = client();
    let page = client.fetch("/docs").await.text;
    let parts = page.split('"').filter_map(|part| part.strip_prefix("/docs/"));
    let parts: Vec<_> = parts.collect();
    assert_eq!(parts, ["swagger-ui.css", "swagger-ui-bundle.js", "page.js"]);
    assert!(!page.contains("://") && !page.contains("<script>"), "{page}");
    for part in parts {
        assert_eq!(client.fetch(&format!("/docs/{part}")).await.status, 200, "{part}");
    }
    let start = client.fetch("/docs/page.js").await.text;
    assert!(start.contains("'/openapi.json'") && start.contains("validatorUrl: null"), "{start}");
    assert_eq!(client.fetch("/docs/nothing").await.status, 404);
}

#[tokio::test]
async fn connections_are_served_and_ended_in_order() {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
    let address = listener.local_addr().unwrap();
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let router = crate::http::router(Arc::new(fake()));
    let served = tokio::spawn(crate::http::serve(listener, None, router, async {
        let _ = stopped.await;
    }));
    let mut kept = TcpStream::connect(address).await.unwrap();
    kept.write_all(b"GET /api/v1/sites HTTP/1.1\r\nhost: localhost\r\n\r\n").await.unwrap();
    let mut text = vec![0; 4_096];
    let length = kept.read(&mut text).await.unwrap();
    let text = String::from_utf8_lossy(&text[..length]).into_owned();
    assert!(text.starts_with("HTTP/1.1 200"), "{text}");
    let mut idle = TcpStream::connect(address).await.unwrap();
    stop.send(()).unwrap();
    let end = tokio::time::timeout(std::time::Duration::from_secs(5), served);
    end.await.expect("idle connections do not hold the end").unwrap();
    assert_eq!(idle.read(&mut [0; 16]).await.unwrap_or_default(), 0);
    assert!(TcpStream::connect(address).await.is_err());
}
