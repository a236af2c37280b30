//! Reading of records in each packing and layout.
#![allow(clippy::unwrap_used)]

use std::io::{Cursor, Write};

use flate2::write::GzEncoder;
use serde_json::json;

use super::archive::{Item, WalkError, Walker, spool_in_memory};
use super::sweep::Sweep;
use super::*;

fn nvd(id: &str, status: &str) -> String {
    let matches =
        json!([{"vulnerable": true, "criteria": "cpe:2.3:a:acme:pump:1.0:*:*:*:*:*:*:*"}]);
    let configurations = json!([{"nodes": [{"operator": "OR", "cpeMatch": matches}]}]);
    let cve = json!({"id": id, "lastModified": "2025-01-01T00:00:00.000", "vulnStatus": status, "configurations": configurations});
    json!({"cve": cve}).to_string()
}

fn feed(records: &[String], total: usize) -> Vec<u8> {
    let records = records.join(",");
    format!(r#"{{"resultsPerPage":2,"totalResults":{total},"vulnerabilities":[{records}]}}"#).into()
}

fn two() -> [String; 2] {
    [nvd("CVE-2099-0001", "Analyzed"), nvd("CVE-2099-0002", "Analyzed")]
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

fn zip(name: &str, bytes: &[u8]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
    archive.write_all(bytes).unwrap();
    archive.finish().unwrap().into_inner()
}

fn tar(name: &str, bytes: &[u8]) -> Vec<u8> {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_ustar());
    header.set_size(bytes.len() as u64);
    archive.append_data(&mut header, name, bytes).unwrap();
    archive.into_inner().unwrap()
}

/// A tar archive whose member has a name of 70,000 bytes.
fn long_name() -> Vec<u8> {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_gnu());
    header.set_size(0);
    archive.append_data(&mut header, "n".repeat(70_000), &[][..]).unwrap();
    archive.into_inner().unwrap()
}

fn sparse_member() -> Vec<u8> {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_gnu());
    header.set_size(0);
    header.set_entry_type(tar::EntryType::GNUSparse);
    header.as_gnu_mut().unwrap().set_real_size(0);
    archive.append_data(&mut header, "feed.json", &[][..]).unwrap();
    archive.into_inner().unwrap()
}

/// Sweeps a file with a filter that wants nothing.
fn sweep(bytes: &[u8]) -> Result<Sweep, String> {
    let mut sweep = Sweep::default();
    let mut visit = |item: Item<'_>| {
        sweep.take(&item, |_| false);
        Ok(())
    };
    let budget = 100_000.into();
    let mut walker = Walker { budget: &budget, spool: spool_in_memory, visit: &mut visit };
    match walker.walk(&mut &*bytes) {
        Ok(()) | Err(WalkError::Stopped(())) => Ok(sweep),
        Err(WalkError::Invalid(cause) | WalkError::Unreadable(cause)) => Err(cause),
    }
}

#[test]
fn feeds_are_read_in_each_publishers_packing() {
    let plain = feed(&two(), 2);
    let nested = zip("cves.zip", &zip("a.json", &plain));
    for packed in [gzip(&plain), zip("a.json", &plain), nested, gzip(&tar("a.json", &plain)), plain]
    {
        assert_eq!(sweep(&packed).unwrap().filtered_out, [(2099, 1), (2099, 2)]);
    }
}

#[test]
fn a_file_that_is_cut_off_anywhere_gives_an_error_or_no_record() {
    let plain = feed(&two(), 2);
    for packed in [gzip(&plain), zip("a.json", &plain), gzip(&tar("a.json", &plain)), plain] {
        for length in 0..packed.len() {
            let is_read = sweep(&packed[..length]).is_ok_and(|sweep| sweep.part("").is_some());
            assert!(!is_read, "{length} of {} bytes", packed.len());
        }
    }
}

#[test]
fn a_single_record_is_kept_in_every_layout() {
    let [one, _] = two();
    let listed = json!({"cveMetadata": {"cveId": "CVE-2099-0001"}, "containers": {"cna": {}}});
    let osv = json!({"id": "EX-1", "modified": "2025-01-01T00:00:00Z"});
    for bytes in [
        feed(std::slice::from_ref(&one), 1),
        one.into(),
        listed.to_string().into(),
        osv.to_string().into(),
    ] {
        let sweep = sweep(&bytes).unwrap();
        assert_eq!((sweep.kept, sweep.part("")), (1, None));
    }
}

#[test]
fn a_page_and_an_invalid_record_are_reported() {
    let records = [nvd("CVE-2099-0001", "Analyzed"), nvd("flaw", "Analyzed")];
    let sweep = sweep(&feed(&records, 40)).unwrap();
    assert_eq!(
        sweep.remarks(),
        ["the page has 2 of 40 records", "skipped record 2: 'FLAW' is not a CVE ID"]
    );
    assert_eq!(sweep.part("nvdcve-2.0-2099.json").unwrap().1, "other");
}

#[test]
fn a_rejected_record_names_no_product() {
    let record = read(&nvd("CVE-2099-0001", "Rejected"), None).unwrap();
    assert!(record.is_withdrawn && record.products().next().is_none());
}

#[test]
fn limits_and_unsupported_files_are_named() {
    let deep = (0..6).fold(feed(&two(), 2), |inner, _| gzip(&inner));
    let cases = [
        (deep, "nested archives"),
        (gzip(&[b' '; 200_000]), "exceeds the limit"),
        (gzip(&tar("skipped.txt", &vec![0; 200_000])), "exceeds the limit"),
        (long_name(), "exceeds the limit"),
        (sparse_member(), "feed.json: sparse files are not supported"),
        (b"\xfd7zXZ\0".to_vec(), "xz is not supported"),
        (br#"{"CVE_data_type": "CVE", "CVE_Items": []}"#.to_vec(), "1.1 feeds are retired"),
    ];
    for (bytes, expected) in cases {
        let cause = sweep(&bytes).unwrap_err();
        assert!(cause.contains(expected), "{cause}");
    }
}

#[test]
fn of_several_scores_the_highest_counts() {
    let metric = |kind, score: f64| json!({"type": kind, "cvssData": {"baseScore": score, "vectorString": kind}});
    let metrics = json!({"cvssMetricV31": [metric("Primary", 5.5), metric("Secondary", 10.0)]});
    let json = json!({"cve": {"id": "CVE-2099-0001", "metrics": metrics}}).to_string();
    assert_eq!(read(&json, None).unwrap().cvss, Some((100, "Secondary".to_owned())));
}

#[test]
fn a_record_that_would_expand_in_memory_is_refused() {
    let cpes = Vec::from_iter((0..200).map(|at| format!("cpe:2.3:a:acme:p{at}:*:*:*:*:*:*:*:*")));
    let versions = [json!({"version": "1".repeat(500_000), "status": "affected"})];
    let copied = json!({"cpes": cpes, "versions": versions}).to_string();
    for (affected, expected) in [
        ("{},".repeat(600_000) + "{}", "600000 objects and arrays"),
        (copied, "versions exceed the limit of 64 MiB"),
    ] {
        for layout in [
            r#"{"cveMetadata": {"cveId": "CVE-2099-0001"}, "containers": {"cna": {"affected": [@]}}}"#,
            r#"{"cve": {"id": "CVE-2099-0001", "affected": [{"affectedData": [@]}]}}"#,
        ] {
            let cause = read(&layout.replace('@', &affected), None).map(drop).unwrap_err();
            assert!(cause.contains(expected), "{cause}");
        }
    }
}
