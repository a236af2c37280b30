//! KEV and EPSS files, and the age of feeds.

use serde_json::json;
use wardmesh_domain::state::testkit::tenant;
use wardmesh_inventory::local_time::iso_date;

use super::fake::{Client, client, fake};
use super::imports::{file, send};

const IMPORT: &str = "advisories/import";

#[tokio::test]
async fn an_older_catalogue_does_not_replace_a_newer_one() {
    let (client, fake) = Client::of(fake());
    for (bytes, query, words, stored) in [
        (file("kev-newer.json"), "", "2026.01.05", 2),
        (file("kev-older.json"), "", "the newer 2026.01.05 is kept", 2),
        (file("kev.csv"), "", "2026.01.05", 3),
        (b"cveID;dateAdded\nCVE-2099-0001;1/2/2026".into(), "", "is older", 3),
        (b"cveID,vendorProject\nCVE-2099-0001,x".into(), "", "lacks 2 CVEs", 3),
        (b"cveID,dateAdded\nCVE-1,2027-01-01".into(), "", "line 2: 'CVE-1'", 3),
        (file("kev-older.json"), "?force=true", "2 CVEs are no longer", 1),
        (
            br#"{"catalogVersion":"7","vulnerabilities":[{"cveID":"x"}]}"#.into(),
            "",
            "not CVE IDs",
            1,
        ),
    ] {
        let answer = send(&client, "POST", &format!("{IMPORT}{query}"), bytes).await;
        assert!(answer.text.contains(words), "{}", answer.text);
        assert_eq!(fake.state.lock().exploited(&tenant()).unwrap().cves.len(), stored, "{words}");
    }
}

#[tokio::test]
async fn scores_survive_a_spreadsheet() {
    let (client, fake) = Client::of(fake());
    for (bytes, status, score) in [
        (file("epss-resaved.csv"), 200, 943_220),
        (b"percentile;EPSS;CVE\n0,5;0,00043;cve-2099-0001".into(), 200, 430),
        (
            b"#model_version:v1,score_date:2025-02-02T00:00:00Z\ncve,epss\nCVE-2099-0001,9.3E-05"
                .into(),
            200,
            93,
        ),
        (
            b"#model_version:v1,score_date:2025-02-01T00:00:00Z\ncve,epss\nCVE-2099-0001,1".into(),
            200,
            93,
        ),
        (b"cve,epss\nCVE-2099-0001,94.3".into(), 400, 93),
    ] {
        assert_eq!(send(&client, "POST", IMPORT, bytes).await.status, status);
        assert_eq!(
            fake.state.lock().published().likelihood(&tenant(), "CVE-2099-0001"),
            Some(score)
        );
    }
}

#[tokio::test]
async fn missing_and_stale_feeds_are_named() {
    let (client, fake) = Client::of(fake());
    let date = iso_date(fake.state.lock().at().minus(std::time::Duration::from_hours(15 * 24)));
    send(&client, "POST", IMPORT, format!("cveID,dateAdded\nCVE-2099-0001,{date}")).await;
    send(&client, "POST", IMPORT, file("advisory.json")).await;
    // Checking a mirror that has stopped updating does not make its data current.
    assert_eq!(
        send(&client, "PUT", "feeds/kev", r#"{"cursor":"own","complete":true}"#).await.status,
        200
    );
    let status = client.fetch("/api/v1/feeds?cursors=true").await.json();
    assert_eq!(
        status["warnings"],
        json!([
            "the KEV catalogue is stale (15 days old)",
            "EPSS scores are missing",
            "NVD's CVE records are missing"
        ])
    );
    assert_eq!(status["feeds"][1]["cursor"], "own");
    let other = client
        .granted("admin", &json!({"tenant": "other"}))
        .await
        .fetch("/api/v1/feeds?cursors=true")
        .await;
    assert!(!other.text.contains("own") && !other.text.contains("stale"), "{}", other.text);
}

#[tokio::test]
async fn the_refusal_of_a_cut_off_document_is_short() {
    let answer =
        send(&client(), "POST", IMPORT, format!("{{\n\"document\": \"{}", "x".repeat(100_000)))
            .await;
    assert!(
        answer.text.len() < 600 && answer.text.contains("line 2 column"),
        "{:.600}",
        answer.text
    );
}
