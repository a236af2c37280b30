//! The documentation that a node serves, and connections to it.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::fake::{client, fake};
use crate::http::operation;
use crate::http::problem::kinds;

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
    let described = operation::all()
        .into_iter()
        .filter(|one| !one.path.starts_with("/docs") || one.path.contains("errors"));
    let mut rows: Vec<_> =
        described.map(|one| format!("{} {}", one.method.to_lowercase(), one.path)).collect();
    rows.sort();
    assert_eq!(routes, rows);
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
