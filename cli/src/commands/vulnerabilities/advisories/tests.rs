//! What a dry run says of good, damaged and foreign files.

#![allow(clippy::unwrap_used, clippy::panic)]

use std::fs;

use clap::Parser;
use sha2::{Digest, Sha512};

use super::*;

const DOCUMENT: &str = r#"{
    "document": {"csaf_version": "2.0", "title": "Pumps", "tracking": {"id": "FIC-1"}},
    "product_tree": {"branches": [{"category": "vendor", "name": "Acme", "branches": [
        {"category": "product_version", "name": "<2.0", "product": {"product_id": "1", "name": "x"}},
        {"category": "product_version", "name": "all but one", "product": {"product_id": "2", "name": "x"}}]}]},
    "vulnerabilities": [{"cve": "CVE-2026-0001", "product_status": {"known_affected": ["1", "2"]}}]
}"#;

const CATALOGUE: &str = r#"{"catalogVersion": "2026.12.01", "vulnerabilities": [
    {"cveID": "CVE-2026-0001"}, {"cveID": "CVE-2026-0002"}]}"#;

#[derive(Parser)]
struct Line {
    #[command(flatten)]
    args: Args,
}

fn dry_run(path: &str) -> (Value, Result<(), Failure>) {
    let line = Line::try_parse_from(["x", "import", "--dry-run", "-o", "json", path]).unwrap();
    let mut out = Vec::new();
    let done = run(&line.args, &mut out);
    (serde_json::from_slice(&out).unwrap_or_default(), done)
}

#[test]
fn a_folder_is_read_whole_and_what_is_refused_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    fs::create_dir(path("2026")).unwrap();
    fs::write(path("2026/good.json"), DOCUMENT).unwrap();
    fs::write(path("kev.json"), CATALOGUE).unwrap();
    let hash = data_encoding::HEXUPPER.encode(&Sha512::digest(DOCUMENT.as_bytes()));
    fs::write(path("2026/good.json.sha512"), format!("{hash}  good.json\n")).unwrap();
    let root = folder.path().to_str().unwrap();
    let (summary, done) = dry_run(root);
    done.unwrap();
    let unclear =
        json!([{"advisory": "FIC-1", "vendor": "Acme", "product": "", "versions": "all but one"}]);
    assert_eq!(
        summary,
        json!({"documents": 1, "leaves": 2, "comparator": 1, "list": 0, "all": 0, "not_understood": 1,
            "cves": 1, "scored": 0, "known_exploited": ["CVE-2026-0001"], "unclear": unclear, "beside": 0, "refused": []})
    );
    fs::write(path("changed.json"), DOCUMENT).unwrap();
    fs::write(path("changed.json.sha512"), hash.replace('A', "B")).unwrap();
    fs::write(path("feed.json"), "{\"feed\": {}}").unwrap();
    let (summary, done) = dry_run(root);
    assert!(matches!(done, Err(Failure::Partial(_))));
    let reasons: Vec<_> = summary["refused"].as_array().unwrap().iter().map(output::text).collect();
    assert!(reasons[0].contains("changed.json") && reasons[0].contains("hash"), "{reasons:?}");
    assert_eq!(
        (&summary["documents"], &summary["beside"], reasons.len()),
        (&json!(1), &json!(1), 1)
    );
    let (summary, _) = dry_run(path("feed.json").to_str().unwrap());
    let reason = output::text(&summary["refused"][0]);
    assert!(reason.contains("feed.json") && reason.contains("document"), "{reason}");
    assert_eq!(reason.matches("missing field").count(), 1, "said once: {reason}");
}

#[test]
fn a_path_that_leads_nowhere_is_an_error() {
    let (_, done) = dry_run("/nowhere/at/all");
    assert!(matches!(done, Err(Failure::Usage(text)) if text.contains("/nowhere/at/all")));
}
