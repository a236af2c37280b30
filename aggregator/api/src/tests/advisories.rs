//! What was published, from the file to the list.

use serde_json::{Value, json};
use wardmesh_domain::state::vulnerabilities::advisories::ID_BYTES_MAX;

use super::fake::{Client, client, fake};

fn document(id: &str, versions: &str) -> Value {
    let product = json!({"category": "product_version_range", "name": versions,
        "product": {"name": "x", "product_id": "1"}});
    let name = json!({"category": "product_name", "name": "DCMTK", "branches": [product]});
    json!({
        "document": {"csaf_version": "2.0", "title": "<b>", "tracking": {"id": id}},
        "product_tree": {"branches": [{"category": "vendor", "name": "OFFIS", "branches": [name]}]},
        "vulnerabilities": [{"cve": "CVE-2022-2119", "product_status": {"known_affected": ["1"]}}],
    })
}

#[tokio::test]
async fn what_is_imported_is_listed_and_replaced() {
    let (client, fake) = Client::of(fake());
    let path = "/api/v1/advisories/import";
    let answer = client.post(path, &document("B/1", "<3.6.7").to_string()).await;
    let imported =
        json!({"kind": "advisory", "id": "B/1", "cves": 1, "products": 1, "not_understood": 0});
    assert_eq!((answer.status, answer.json()), (200, imported), "{}", answer.text);
    client.post(path, &document("A", "some").to_string()).await;
    client.post(path, &document("B/1", "<3.6.8").to_string()).await;
    let catalogue = json!({"catalogVersion": "7", "vulnerabilities": [{"cveID": "CVE-2022-2119"}]});
    assert_eq!(client.post(path, &catalogue.to_string()).await.json()["kind"], "known_exploited");
    let first = client.fetch("/api/v1/advisories?limit=1").await.json();
    assert_eq!(first["data"][0]["id"], "A");
    let next = first["page"]["next"].as_str().unwrap();
    let second = client.fetch(&format!("/api/v1/advisories?limit=1&cursor={next}")).await.json();
    assert_eq!(second["data"][0]["known_exploited"], json!(["CVE-2022-2119"]));
    assert_eq!(second["page"]["next"], Value::Null);
    let one = client.fetch("/api/v1/advisories/B%2F1").await.json();
    assert_eq!(one["affected"][0]["versions"], "<3.6.8");
    assert_eq!(client.fetch("/api/v1/exposures").await.json()["data"], json!([]));
    let device = client.fetch("/api/v1/devices").await.json()["data"][0]["id"].clone();
    let path = format!("/api/v1/devices/{}/exposures", device.as_str().unwrap());
    assert_eq!(client.fetch(&path).await.status, 200);
    assert_eq!(fake.state.lock().published().advisories(&"default".parse().unwrap()).count(), 2);
}

#[tokio::test]
async fn what_cannot_be_held_is_refused_before_it_is_proposed() {
    let client = client();
    let path = "/api/v1/advisories/import";
    client.post(path, "{}").await.is_problem(400, "invalid-body");
    let long = document(&"x".repeat(ID_BYTES_MAX + 1), "<1").to_string();
    client.post(path, &long).await.is_problem(413, "body-too-large");
    let many: Vec<_> = (0..70_000).map(|n| json!({"cveID": format!("CVE-2026-{n}")})).collect();
    let catalogue = json!({"catalogVersion": "7", "vulnerabilities": many}).to_string();
    client.post(path, &catalogue).await.is_problem(413, "body-too-large");
    client.fetch("/api/v1/advisories/none").await.is_problem(404, "not-found");
    client.fetch("/api/v1/guides/none").await.is_problem(404, "not-found");
}

#[tokio::test]
async fn an_archive_of_advisories_is_imported_and_its_unreadable_file_is_named() {
    use std::io::Write;
    let mut archive = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    let broken = json!({"document": {"csaf_version": "2.0"}});
    for (name, document) in
        [("a.json", document("A", "<1")), ("b.json", document("B", "<2")), ("broken.json", broken)]
    {
        archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(document.to_string().as_bytes()).unwrap();
    }
    let request = axum::http::Request::post("/api/v1/advisories/import")
        .header("content-type", "application/json");
    let client = client();
    let answer =
        client.send(request.body(archive.finish().unwrap().into_inner().into()).unwrap()).await;
    assert!(
        answer.json()["advisories"] == 2 && answer.text.contains("broken.json was not imported"),
        "{}",
        answer.text
    );
    assert_eq!(
        client.fetch("/api/v1/advisories").await.json()["data"].as_array().unwrap().len(),
        2
    );
}

#[tokio::test]
async fn a_scanners_check_is_known_only_at_the_sites_that_have_it() {
    let admin = super::fake::client();
    let report = "Plugin ID,Risk,Host,Name\n7,High,10.0.0.1,Default password\n";
    let upload =
        axum::http::Request::post("/api/v1/scans/import?site=north&at=2026-01-05T08:01:00Z");
    let imported =
        admin.send(upload.header("content-type", "text/csv").body(report.into()).unwrap()).await;
    assert_eq!(imported.json()["added"], 1, "{}", imported.text);
    for (site, is_known) in [("north", true), ("south", false)] {
        let viewer = admin.granted("analyst", &json!({"sites": [site]})).await;
        for path in ["advisories", "advisories?q=password", "advisories/nessus-7"] {
            assert_eq!(
                viewer.fetch(&format!("/api/v1/{path}")).await.text.contains("Default password"),
                is_known,
                "{site} {path}"
            );
        }
        let exposures = viewer.fetch("/api/v1/exposures?advisory=NESSUS-7").await;
        assert_eq!(exposures.text.contains("no imported advisory"), !is_known);
        let work = viewer.post("/api/v1/work-items", r#"{"advisory": "NESSUS-7"}"#).await;
        assert_eq!(work.status, if is_known { 201 } else { 404 }, "{}", work.text);
    }
}
