//! `advisories update` against a mirror in the layouts that CISA, NVD, OSV and openFDA document.

use std::fs;
use std::io::{Cursor, Write};

use flate2::write::GzEncoder;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use wardmesh_common::time::Timestamp;

use super::{Fault, Mirror};
use crate::imports::{Desk, fixture};

const FEEDS: [&str; 6] = ["csaf", "kev", "epss", "nvd", "osv", "recalls"];

pub(super) fn sha256(bytes: &[u8]) -> String {
    data_encoding::HEXUPPER.encode(&Sha256::digest(bytes))
}

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

fn now() -> String {
    let since_epoch = std::time::UNIX_EPOCH.elapsed().unwrap();
    Timestamp::from_parts(since_epoch.as_secs(), since_epoch.subsec_nanos()).to_rfc3339_millis()
}

fn this_year() -> u16 {
    now()[..4].parse().unwrap()
}

fn cve(id: &str, cpe: &str) -> Value {
    let matches = json!([{"vulnerable": true, "criteria": format!("cpe:2.3:{cpe}:*:*:*:*:*:*:*")}]);
    let configurations = json!([{"nodes": [{"operator": "OR", "cpeMatch": matches}]}]);
    json!({"cve": {"id": id, "lastModified": now(), "configurations": configurations}})
}

fn package(id: &str, modified: &str) -> String {
    let ranges = json!([{"type": "SEMVER", "events": [{"introduced": "0"}, {"fixed": "2.0.0"}]}]);
    let affected =
        json!([{"package": {"ecosystem": "npm", "name": "aerolo-ui"}, "ranges": ranges}]);
    json!({"id": id, "modified": modified, "affected": affected}).to_string()
}

impl Mirror {
    fn of_publishers() -> Self {
        let (mirror, today) = (Self::empty(), now());
        let advisory = fs::read(fixture("advisory.json")).unwrap();
        let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_ustar());
        header.set_size(advisory.len() as u64);
        archive.append_data(&mut header, "CSAF/white/2026/ex-1.json", &advisory[..]).unwrap();
        mirror.put_bytes("/csaf/develop.tar.gz", gzip(&archive.into_inner().unwrap()));

        let version = today[..10].replace('-', ".");
        mirror.put(
            "/kev/kev.json",
            json!({"catalogVersion": version, "vulnerabilities": [{"cveID": "CVE-2099-0001"}]}),
        );
        mirror.put(
            "/epss/epss.csv",
            format!(
                "#model_version:v1,score_date:{today}\ncve,epss,percentile\nCVE-2099-0001,0.5,0.9\n"
            ),
        );

        for year in 2002..=this_year() {
            let own = cve(&format!("CVE-{year}-9001"), "o:example_medical:aerolo_firmware:2.4.1");
            mirror.put_nvd(
                &year.to_string(),
                &[own, cve(&format!("CVE-{year}-9002"), "a:example:blog:1.0")],
            );
        }
        mirror.put_nvd("modified", &[]);

        let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
        archive.start_file("EX-NPM-1.json", zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(package("EX-NPM-1", "2025-01-01T00:00:00Z").as_bytes()).unwrap();
        mirror.put_bytes("/osv/npm/all.zip", archive.finish().unwrap().into_inner());
        mirror.put("/osv/npm/EX-NPM-2.json", package("EX-NPM-2", &today));
        mirror.put(
            "/osv/npm/modified_id.csv",
            format!("{today},EX-NPM-2\n2025-01-01T00:00:00Z,EX-NPM-1\n"),
        );

        for (page, number, total) in
            [("recall.json", 1, 2), ("recall.jsonskip=1", 2, 2), ("enforcement.json", 3, 1)]
        {
            let id = format!("Z-000{number}-2099");
            let record = json!({"product_res_number": id, "recall_number": id, "recalling_firm": "Example Medical", "product_description": "Aerolo ventilator"});
            let meta = json!({"last_updated": today[..10], "results": {"total": total}});
            mirror.put(&format!("/recalls/{page}"), json!({"meta": meta, "results": [record]}));
        }
        mirror
    }

    fn put_nvd(&self, name: &str, records: &[Value]) {
        let feed = json!({"format": "NVD_CVE", "timestamp": now(), "totalResults": records.len(), "vulnerabilities": records});
        let (feed, path) = (feed.to_string(), format!("/nvd/nvdcve-2.0-{name}"));
        self.put(
            &format!("{path}.meta"),
            format!("lastModifiedDate:{}\r\nsha256:{}\r\n", now(), sha256(feed.as_bytes())),
        );
        self.put_bytes(&format!("{path}.json.gz"), gzip(feed.as_bytes()));
    }

    /// The flags that name the mirror for every feed.
    fn urls(&self) -> String {
        let paths = ["develop.tar.gz", "kev.json", "epss.csv", "", "", ""];
        let flag = |(feed, path)| format!(" --{feed}-url {}/{feed}/{path}", self.url);
        FEEDS.iter().zip(paths).map(flag).collect()
    }

    /// Updates every feed. Returns the requests.
    #[track_caller]
    fn update_all(&self, desk: &Desk, flags: &str, fault: Option<(usize, Fault)>) -> Vec<String> {
        self.content.lock().fault = fault;
        let line = format!("advisories update --osv-ecosystem npm{}{flags}", self.urls());
        desk.run(&line, fault.map_or(0, |(after, _)| if after == 0 { 7 } else { 8 }));
        std::mem::take(&mut self.content.lock().requested)
    }
}

/// A cluster with one listed ventilator and its SBOM.
fn hospital() -> Desk {
    let desk = Desk::new();
    fs::write(
        desk.path("list.csv"),
        "Asset Tag,Manufacturer,Model,Software Version\nCE-1,Example-Medical,Aerolo,2.4.1",
    )
    .unwrap();
    let component = json!({"type": "library", "name": "aerolo-ui", "version": "1.0.0", "purl": "pkg:npm/aerolo-ui@1.0.0"});
    let sbom = json!({"bomFormat": "CycloneDX", "specVersion": "1.5", "components": [component]});
    fs::write(desk.path("sbom.json"), sbom.to_string()).unwrap();
    desk.run("devices import list.csv", 0);
    desk.run("sboms import sbom.json --vendor Example-Medical --model Aerolo", 0);
    desk
}

fn current(desk: &Desk) -> Vec<&'static str> {
    let feeds = desk.get("/api/v1/feeds");
    let is_current = |name: &&str| {
        feeds["feeds"]
            .as_array()
            .unwrap()
            .iter()
            .any(|one| one["feed"] == *name && one["state"] == "current")
    };
    FEEDS.into_iter().filter(is_current).collect()
}

fn count(desk: &Desk, command: &str) -> usize {
    desk.json(&format!("{command} --all"), 0).as_array().unwrap().len()
}

#[track_caller]
fn assert_complete(desk: &Desk) {
    assert_eq!(current(desk), FEEDS);
    // One CVE of each year, two of the package, and the advisory.
    assert_eq!(count(desk, "list exposures --filter *"), usize::from(this_year() - 2001) + 3);
    assert_eq!(count(desk, "recalls list --matched"), 3);
}

#[test]
fn refused_recalls_are_explained_and_missed_until_a_key_fetches_them() {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    let update = format!("advisories update --recalls-url {}/recalls", mirror.url);
    let is_missed = || desk.get("/api/v1/feeds")["warnings"].to_string().contains("recalls");
    assert!(!is_missed());
    mirror.content.lock().fault = Some((0, Fault::KeyMissing));
    assert!(desk.run(&update, 7).1.contains("403 (API_KEY_MISSING)"));
    assert!(is_missed());

    mirror.content.lock().fault = None;
    fs::write(desk.path("key"), "K3Y\n").unwrap();
    let (out, notes) = desk.run(&format!("{update} --recalls-key-file key"), 0);
    assert!(!is_missed() && !(out + &notes).contains("K3Y"));
    let last = mirror.content.lock().requested.pop().unwrap();
    assert!(last.contains("api_key=K3Y&limit=999"), "{last}");
}

#[test]
fn an_update_that_stores_nothing_changes_no_state() {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    mirror.update_all(&desk, "", None);
    let assessment = || desk.get("/api/v1/risks")["data"][0]["risk"]["assessment"].clone();
    let before = (desk.get("/api/v1/feeds")["feeds"].clone(), assessment());
    assert!(before.1.is_string());

    mirror.content.lock().files.clear();
    desk.run(&format!("advisories update{}", mirror.urls()), 7);
    assert_eq!((desk.get("/api/v1/feeds")["feeds"].clone(), assessment()), before);
}

#[test]
fn an_ecosystem_is_fetched_once_an_sbom_has_one_of_its_packages() {
    let mirror = Mirror::of_publishers();
    let requests = |desk: &Desk, flags: &str, code| {
        desk.run(&format!("advisories update --osv-url {}/osv/{flags}", mirror.url), code);
        std::mem::take(&mut mirror.content.lock().requested)
    };
    let empty = Desk::new();
    assert_eq!(requests(&empty, "", 0), [""; 0]);
    assert!(!empty.get("/api/v1/feeds")["warnings"].to_string().contains("OSV"));

    let needed = requests(&hospital(), "", 0);
    assert!(needed.contains(&"/osv/npm/all.zip".to_owned()), "{needed:?}");
    assert!(needed.iter().all(|path| path.starts_with("/osv/npm/")), "{needed:?}");
    assert!(requests(&empty, " --save usb", 0).iter().any(|path| path.starts_with("/osv/PyPI/")));
}

#[test]
fn a_download_of_openfda_is_read_whatever_its_lists_hold() {
    let desk = hospital();
    let registrations = Vec::from_iter((0..2_100).map(|number| number.to_string()));
    let records = (0..999).map(|number| {
        json!({
            "recall_number": format!("Z-{number:04}-2099"), "recalling_firm": "Example Medical",
            "product_description": "Aerolo ventilator", "openfda": {"registration_number": registrations},
        })
    });
    let page = json!({"meta": {"results": {"total": 999}}, "results": Vec::from_iter(records)});
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let name = "device-enforcement-0001-of-0001.json";
    archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
    archive.write_all(page.to_string().as_bytes()).unwrap();
    fs::write(desk.path(&format!("{name}.zip")), archive.finish().unwrap().into_inner()).unwrap();
    assert_eq!(desk.json(&format!("recalls import {name}.zip"), 0)["imported"], 999);

    let mirror = Mirror::of_publishers();
    mirror.put("/recalls/recall.json", page);
    desk.run(&format!("advisories update --recalls-url {}/recalls", mirror.url), 0);
    assert!(mirror.content.lock().requested.last().unwrap().starts_with("/recalls/enforcement"));
    assert_eq!(current(&desk), ["recalls"]);
    assert_eq!(mirror.content.lock().compressed, 2);
}

#[test]
fn an_update_is_filtered_locally_and_then_incremental() {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    let requests = mirror.update_all(&desk, "", None);
    assert!(!requests.concat().to_lowercase().contains("aerolo"), "{requests:?}");
    assert_complete(&desk);
    assert!(
        desk.run("list exposures --filter advisory:CVE-2020-9002", 0)
            .1
            .contains("was filtered out")
    );

    mirror.put_nvd("modified", &[cve("CVE-2020-9003", "o:example_medical:aerolo_firmware:2.4.1")]);
    let mut requests = mirror.update_all(&desk, "", None);
    requests.retain(|one| one.starts_with("/nvd") || one.starts_with("/osv"));
    assert_eq!(
        requests,
        [
            "/nvd/nvdcve-2.0-modified.meta",
            "/nvd/nvdcve-2.0-modified.json.gz",
            "/osv/npm/modified_id.csv"
        ]
    );
    assert_eq!(count(&desk, "list exposures --filter advisory:CVE-2020-9003"), 1);
}

#[test]
fn a_server_that_allows_few_requests_is_read_in_several_updates() {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    // Years are fetched from the latest, and the second update needs no more than the first may make.
    let first = mirror.update_all(&desk, "", Some((40, Fault::RateLimit)));
    assert!(
        !current(&desk).contains(&"nvd")
            && desk.run("list exposures", 0).1.contains("NVD's CVE records are partial")
    );
    let second = mirror.update_all(&desk, "", None);
    let latest = format!("/nvd/nvdcve-2.0-{}.json.gz", this_year());
    assert!(first.contains(&latest) && !second.contains(&latest), "{second:?}");
    assert_complete(&desk);
}

fn fails_at_each_request(fault: Fault) {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    let requests = mirror.update_all(&desk, "", None);
    let is_middle_year =
        |path: &str| (2003..this_year()).any(|year| path.contains(&format!("2.0-{year}")));
    for (after, path) in requests.iter().enumerate().filter(|(_, path)| !is_middle_year(path)) {
        let desk = hospital();
        mirror.update_all(&desk, "", Some((after, fault)));
        let finished = FEEDS.iter().position(|feed| path[1..].starts_with(feed)).unwrap();
        assert_eq!(current(&desk), FEEDS[..finished], "{fault:?} at {path}");
        mirror.update_all(&desk, "", None);
        assert_complete(&desk);
    }
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn a_rate_limit_at_any_point_leaves_no_unfinished_feed_current() {
    fails_at_each_request(Fault::RateLimit);
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn a_cut_at_any_point_leaves_no_unfinished_feed_current() {
    fails_at_each_request(Fault::CutOff);
}

#[test]
fn a_saved_folder_is_current_offline_only_if_it_is_complete() {
    let (desk, mirror) = (hospital(), Mirror::of_publishers());
    mirror.update_all(&desk, " --save usb", Some((20, Fault::CutOff)));
    desk.run("advisories import usb", 0);
    assert_eq!(current(&desk), FEEDS[..3]);
    mirror.update_all(&desk, " --save usb", None);
    desk.run("advisories import usb", 0);
    assert_eq!(current(&desk), FEEDS);
    assert_eq!(count(&desk, "list exposures --filter advisory:EX-NPM-1,CVE-2002-9001"), 2);
}
