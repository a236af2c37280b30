//! `advisories update` against a mirror and a proxy on loopback.

use std::fs;

use serde_json::{Value, json};

use crate::imports::{Desk, fixture};

mod publishers;
mod server;

use server::{Fault, Mirror};

/// The SHA-256 of `advisory.json`.
const CHECKSUM: &str =
    "1ca448bd1b97609775b113684ddf7176be25d66f330dfa416cc188a5355312f0  ex-1.json";

/// The publisher that the mirror's links still name. Nothing may be requested below it.
const ORIGINAL: &str = "/original";

impl Mirror {
    fn new() -> Self {
        let mirror = Self::empty();
        let read = |name| fs::read_to_string(fixture(name)).unwrap();
        mirror.put("/kev.json", read("kev-newer.json"));
        mirror.put("/epss-dated.csv", read("epss-resaved.csv"));
        mirror.put("/white/2026/ex-1.json", read("advisory.json"));
        mirror.put("/white/2026/ex-1.json.sha256", CHECKSUM);
        mirror.put("/white/2020/ex-2.json", read("advisory.json").replace("EX-", "OLD-"));
        mirror.list(&[("2026/ex-1.json", "2026-01-05T00:00:00Z")]);
        mirror
    }

    /// Writes all three kinds of index.
    fn list(&self, documents: &[(&str, &str)]) {
        let link = |path: &str| format!("{}{ORIGINAL}/white/{path}", self.url);
        let entries: Vec<_> = documents
            .iter()
            .map(|(path, time)| json!({"updated": time, "content": {"src": link(path)}}))
            .collect();
        self.put("/white/feed.json", json!({"feed": {"link": [{"rel": "self", "href": link("feed.json")}], "entry": entries}}));
        let feeds = json!([{"tlp_label": "WHITE", "url": link("feed.json")}, {"tlp_label": "RED", "url": link("red.json")}]);
        let metadata = json!({"canonical_url": link("provider-metadata.json"), "distributions": [{"rolie": {"feeds": feeds}}]});
        self.put("/white/provider-metadata.json", metadata);
        let rows: Vec<_> =
            documents.iter().map(|(path, time)| format!("\"white/{path}\",\"{time}\"\n")).collect();
        self.put("/white/changes.csv", rows.concat());
    }

    /// Runs an update, and returns the number of updated files of each feed.
    #[track_caller]
    fn update(&self, desk: &Desk, index: &str, code: i32) -> Vec<Value> {
        self.content.lock().sent.clear();
        let url = &self.url;
        let line = format!(
            "advisories update --kev-url {url}/kev.json --epss-url {url}/epss-current.csv --csaf-url {url}/white/{index}"
        );
        desk.json(&line, code)
            .as_array()
            .unwrap()
            .iter()
            .map(|feed| feed["updated"].clone())
            .collect()
    }
}

#[test]
fn an_update_fetches_only_changes_and_retries_failures() {
    let (desk, mirror) = (Desk::new(), Mirror::new());
    assert!(desk.run("status", 0).0.contains("CSAF advisories are missing"));
    assert_eq!(mirror.update(&desk, "provider-metadata.json", 0), [1, 1, 1]);
    assert!(!desk.run("status", 0).0.contains("CSAF advisories are missing"));
    assert_eq!(mirror.update(&desk, "feed.json", 0), [0, 0, 0]);
    assert_eq!(mirror.content.lock().sent, ["/white/feed.json", "/white/2026/ex-1.json.sha256"]);
    mirror.list(&[
        ("2026/ex-1.json", "2026-02-01T00:00:00Z"),
        ("2020/ex-2.json", "2020-01-01T00:00:00Z"),
    ]);
    mirror.put("/white/2026/ex-1.json.sha256", "0".repeat(64));
    assert_eq!(mirror.update(&desk, "changes.csv", 8), [1, 0, 0]);
    assert_eq!(desk.json("advisories list", 0).as_array().unwrap().len(), 2);
    mirror.put("/white/2026/ex-1.json.sha256", CHECKSUM);
    mirror.update(&desk, "", 0);
    assert_eq!(
        mirror.content.lock().sent[1..3],
        ["/white/2026/ex-1.json", "/white/2026/ex-1.json.sha256"]
    );
}

#[test]
fn feeds_saved_through_a_proxy_can_be_imported_offline() {
    let (mut desk, mirror, proxy) = (Desk::new(), Mirror::new(), Mirror::new());
    proxy.content.lock().files = std::mem::take(&mut mirror.content.lock().files);
    assert_eq!(mirror.update(&desk, "feed.json --save usb", 7), [0, 0, 0]);
    desk.environment.push(("HTTP_PROXY", proxy.url.clone()));
    assert_eq!(mirror.update(&desk, "feed.json --save usb", 0), [1, 1, 1]);
    assert!(proxy.content.lock().tunnels > 0);
    fs::remove_file(desk.path("usb/epss.csv")).unwrap();
    proxy.put("/kev.json", "<html>Sign in</html>");
    assert_eq!(mirror.update(&desk, "feed.json --save usb", 8), [0, 0, 1]);
    assert_eq!(desk.json("advisories list", 0), json!([]));
    assert_eq!(desk.json("advisories import usb", 0)["imported"], 3);
    assert_eq!(desk.json("advisories list", 0)[0]["known_exploited"], json!(["CVE-2099-0001"]));
}

#[test]
fn a_correction_without_a_new_date_is_found() {
    let (desk, mirror) = (Desk::new(), Mirror::new());
    mirror.update(&desk, "feed.json", 0);
    let corrected = fs::read_to_string(fixture("advisory.json"))
        .unwrap()
        .replace("CVE-2099-0001", "CVE-2099-0009");
    mirror.put("/white/2026/ex-1.json.sha256", publishers::sha256(corrected.as_bytes()));
    mirror.put("/white/2026/ex-1.json", corrected);
    assert_eq!(mirror.update(&desk, "feed.json", 0), [1, 0, 0]);
    assert_eq!(desk.json("advisories list", 0)[0]["cves"], json!(["CVE-2099-0009"]));
}

#[test]
fn a_document_that_an_earlier_reader_imported_is_read_again() {
    let (desk, mirror) = (Desk::new(), Mirror::new());
    mirror.update(&desk, "feed.json --save usb", 0);
    assert_eq!(mirror.update(&desk, "feed.json --save usb", 0), [0, 0, 0]);
    let cursor = fs::read_to_string(desk.path("usb/.csaf.cursor")).unwrap();
    let (revision, _) =
        cursor.split(' ').find(|word| !word.starts_with('@')).unwrap().split_once(':').unwrap();
    // Release 0.6.0 stored the start of the published checksum's hash.
    let earlier = publishers::sha256(&CHECKSUM.as_bytes()[..64]);
    fs::write(desk.path("usb/.csaf.cursor"), format!("{revision}:{earlier:.8}")).unwrap();
    assert_eq!(mirror.update(&desk, "feed.json --save usb", 0), [1, 0, 0]);
}

#[test]
fn a_rate_limited_update_fetches_medical_advisories_first_and_says_what_is_left() {
    let (desk, mirror) = (Desk::new(), Mirror::new());
    let medical = fs::read_to_string(fixture("advisory.json")).unwrap().replace("EX-", "ICSMA-");
    mirror.put("/white/2019/icsma-3.json", medical);
    let names = ["2026/ex-1.json", "2020/ex-2.json", "2019/icsma-3.json"];
    mirror.list(&names.map(|name| (name, "2026-01-05T00:00:00Z")));
    // The index, one document, and two requests for its checksum.
    mirror.content.lock().fault = Some((4, Fault::RateLimit));
    mirror.update(&desk, "feed.json", 8);
    let stored = desk.json("advisories list", 0);
    assert!(
        stored.as_array().unwrap().len() == 1
            && stored[0]["id"].as_str().unwrap().starts_with("ICSMA-")
    );
    for shown in [desk.run("status", 0).0, desk.run("list exposures", 0).1] {
        assert!(shown.contains("CSAF advisories are partial (2 documents left)"), "{shown}");
    }
}
