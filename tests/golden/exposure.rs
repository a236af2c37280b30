//! Systems, servers and SBOM components against advisories and CVE records, and the coverage of each answer.
//!
//! The expected results are model-labelled. Tests with published advisories need the shared data.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::hospital::Hospital;
use crate::inspected::shared;

mod advice;
mod entered;
mod exports;
mod lists;
mod products;
mod published;
mod records;
mod register;
mod remedies;
mod scans;
mod spellings;
mod versions;

const AEROLO: &str = "sboms/import?vendor=Example+Medical&model=Aerolo&firmware=2.4.1";

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/exposure").join(name)
}

fn read(name: &str) -> Vec<u8> {
    fs::read(fixture(name)).unwrap()
}

fn systems() -> Hospital {
    Hospital::new(Some(&fixture("systems.pcap")))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl Hospital {
    fn send(&self, document: &Value) -> Value {
        self.call("POST", "advisories/import", document.to_string().into())
    }

    fn write(&self, method: &str, path: &str, body: &Value) -> Value {
        self.call(method, path, body.to_string().into())
    }

    /// The ID of the device with an address.
    fn device(&self, ip: &str) -> String {
        text(&self.rows(&format!("devices?ip={ip}"))[0]["id"]).to_owned()
    }

    /// The name and version of each software of a device or CMMS entry.
    fn software(&self, id: &str) -> Vec<String> {
        let title = |one: &Value| format!("{} {}", text(&one["name"]), text(&one["version"]));
        let rows = self.rows(&format!("devices/{id}/software"));
        rows.iter().map(|one| title(one).trim().to_owned()).collect()
    }

    fn list_equipment(&self, csv: impl Into<Vec<u8>>) {
        self.call("POST", "devices/import?allow_removals=true", csv.into());
    }

    fn with_aerolo(self) -> Self {
        self.list_equipment(read("list.csv"));
        self.call("POST", AEROLO, read("aerolo.cdx.json"));
        self
    }

    /// The asset tag or address, and the status, of each exposure to an advisory or CVE.
    fn states(&self, id: &str) -> Vec<String> {
        let rows = self.exposures(&format!("&advisory={id}"));
        let unit = |one: &Value| one["asset_tag"].as_str().unwrap_or(text(&one["ip"])).to_owned();
        let mut all: Vec<_> =
            rows.iter().map(|one| format!("{} {}", unit(one), text(&one["state"]))).collect();
        all.sort();
        all
    }

    fn coverage(&self, filter: &str) -> Value {
        self.get(&format!("exposures?limit=1{filter}"))["meta"]["coverage"].clone()
    }

    fn risk(&self, asset_tag: &str) -> Value {
        self.rows(&format!("risks?asset_tag={asset_tag}"))[0]["risk"].clone()
    }
}

#[test]
fn systems_and_banners_are_matched() {
    let hospital = systems();
    for name in ["microsoft-layout.json", "cisco-layout.json", "nvd.json"] {
        hospital.import(&fixture(name));
    }
    assert_eq!(hospital.states("CVE-2017-0144"), ["10.30.0.1 likely"]);
    assert_eq!(hospital.states("EX-WIN-1"), ["10.30.0.2 likely"]);
    assert_eq!(hospital.states("CVE-2024-6387"), ["10.30.0.4 likely"]);
    assert_eq!(hospital.states("CVE-2021-41773"), ["10.30.0.5 likely"]);
    assert_eq!(hospital.states("CVE-2018-0171"), ["10.30.0.7 affected"]);
}

#[test]
fn a_banner_outside_the_range_is_no_exposure() {
    let hospital = systems();
    let moved = String::from_utf8(read("nvd.json"))
        .unwrap()
        .replace("\"9.8\"", "\"8.8\"")
        .replace("2.4.49", "2.4.48");
    hospital.call("POST", "advisories/import", moved.into());
    assert_eq!(
        [hospital.states("CVE-2024-6387"), hospital.states("CVE-2021-41773")].concat(),
        [""; 0]
    );
}

#[test]
fn software_is_listed_with_its_source_and_selects_devices() {
    let hospital = systems();
    let found = hospital.rows("devices?software=OpenSSH");
    assert_eq!(found.iter().map(|one| &one["ips"][0]).collect::<Vec<_>>(), ["10.30.0.4"]);
    let software = hospital.rows(&format!("devices/{}/software", text(&found[0]["id"])));
    let server = software.iter().find(|one| one["name"] == "OpenSSH").unwrap();
    assert_eq!(
        [&server["kind"], &server["version"], &server["not_checked"]],
        ["server", "8.9p1", "no_source"]
    );
    assert!(text(&server["source"]).starts_with("ssh."), "{server}");
}

#[test]
fn an_empty_answer_says_that_nothing_was_checked() {
    let hospital = systems();
    let coverage = hospital.coverage("&advisory=CVE-2017-0144");
    assert_eq!([&coverage["checked"], &coverage["not_checked"]], [&json!(0), &coverage["devices"]]);
    assert!(text(&coverage["notes"][0]).contains("no device was checked"), "{coverage}");
    assert!(hospital.rows("risks").iter().all(|one| one["risk"]["assessment"] == "not_checked"));
}

#[test]
fn an_advisory_alone_does_not_fully_check_a_common_system() {
    let hospital = systems();
    hospital.import(&fixture("cisco-layout.json"));
    assert_eq!(hospital.rows("risks?ip=10.30.0.7")[0]["risk"]["assessment"], "partly_checked");
}

#[test]
fn an_sbom_is_matched_against_every_format() {
    let hospital = Hospital::new(None);
    hospital.list_equipment(read("list.csv"));
    let warnings = hospital.call("POST", AEROLO, read("aerolo.cdx.json"))["warnings"].to_string();
    assert!(warnings.contains("no imported source covers 7 of 7 components"), "{warnings}");
    for name in ["osv.json", "cve-5.json", "redhat-layout.json", "same-name.json"] {
        hospital.import(&fixture(name));
    }
    let mut found: Vec<_> = hospital
        .exposures("")
        .iter()
        .map(|one| format!("{} {}", text(&one["installed"]["name"]), text(&one["state"])))
        .collect();
    found.sort();
    assert_eq!(found, ["examplelib affected", "log4j-core affected", "openssl affected"]);
    assert_eq!(
        [hospital.states("CVE-2021-44228"), hospital.states("CVE-2014-0160")],
        [["CE-1 affected"]; 2]
    );
}

#[test]
fn other_forms_of_spdx_are_refused_by_name() {
    let hospital = Hospital::new(None);
    let rdf = r#"<rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:spdx="http://spdx.org/rdf/terms#"><spdx:SpdxDocument/></rdf:RDF>"#;
    let xml = "<Document><spdxVersion>SPDX-2.3</spdxVersion><packages><name>dcmtk</name></packages></Document>";
    for (name, bytes) in
        [("YAML", read("aerolo.spdx.yaml")), ("RDF", rdf.into()), ("XML", xml.into())]
    {
        let problem = hospital.try_call("POST", AEROLO, bytes).unwrap_err();
        assert!(text(&problem["detail"]).contains(&format!("SPDX in {name}")), "{problem}");
    }
}

#[test]
fn embedded_systems_reach_their_end_of_life() {
    let hospital = Hospital::new(None);
    hospital.list_equipment(read("ranking.csv"));
    for tag in ["CE-2", "CE-3", "CE-4"] {
        assert!(hospital.risk(tag)["end_of_life"].is_string(), "{tag}");
    }
}

#[test]
fn retired_equipment_is_not_ranked_unless_it_is_seen() {
    let hospital = Hospital::new(None);
    hospital.list_equipment(read("status.csv"));
    assert_eq!(
        hospital.rows("risks").iter().map(|one| &one["asset_tag"]).collect::<Vec<_>>(),
        ["CE-2"]
    );

    let hospital = systems();
    hospital.import(&fixture("nvd.json"));
    let mac = &hospital.rows("devices?ip=10.30.0.5")[0]["macs"][0];
    hospital.list_equipment(format!("Asset Tag,MAC Address,Status\nCE-9,{},Disposed", text(mac)));
    assert_eq!(hospital.states("CVE-2021-41773"), ["CE-9 likely"]);
    assert!(hospital.risk("CE-9")["score"].as_u64() > Some(0));
    assert_eq!(hospital.rows("devices?lifecycle=retired").len(), 1);
    hospital.list_equipment(format!("Asset Tag,MAC Address,Status\nCE-9,{},Active", text(mac)));
    assert!(hospital.rows("devices?lifecycle=retired").is_empty());
}

#[test]
fn one_page_of_recalls_leaves_the_feed_partial() {
    let Some(folder) = shared("openfda", "recall.json") else { return };
    let hospital = Hospital::new(None);
    let answer =
        hospital.call("POST", "recalls/import", fs::read(folder.join("recall.json")).unwrap());
    assert_eq!(answer["total"], 882);
    let warnings = hospital.get("recalls?matched=true")["meta"]["coverage"]["warnings"].to_string();
    assert!(warnings.contains("recalls are partial (880 records left)"), "{warnings}");
}
