//! Imports through the real command: late matches, long lists and the memory cap.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use wardmesh_cli::local::{Mesh, Plan};

use crate::harness::{PROGRAM, drained, wait_until};

pub(crate) fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../aggregator/golden/imports").join(name)
}

/// One node with the site `east`, and a working directory.
pub(crate) struct Desk {
    mesh: Mesh,
    folder: tempfile::TempDir,
    /// The whole environment of commands.
    pub(crate) environment: Vec<(&'static str, String)>,
}

impl Desk {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let plan = Plan {
            folder: folder.path().into(),
            program: PROGRAM.into(),
            nodes: 1,
            log: "error".into(),
        };
        let mut mesh = Mesh::prepare(plan).unwrap();
        mesh.found().unwrap();
        mesh.add_site("east", "East").unwrap();
        let environment =
            vec![("WARDMESH_SERVER", format!("http://{}", mesh.nodes()[0].http_address))];
        Self { mesh, folder, environment }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs a command with 1 GiB of address space. Returns standard output and standard error.
    #[track_caller]
    pub(crate) fn run(&self, line: &str, code: i32) -> (String, String) {
        let mut command = Command::new("/bin/sh");
        command
            .args(["-c", "ulimit -v 1048576 && exec \"$0\" \"$@\"", PROGRAM])
            .args(line.split(' '));
        let output = command
            .env_clear()
            .envs(self.environment.clone())
            .current_dir(&self.folder)
            .output()
            .unwrap();
        let [out, errors] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        assert_eq!(output.status.code(), Some(code), "{line}: {out:.2000}{errors}");
        (out, errors)
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        let url = format!("http://{}{path}", self.mesh.nodes()[0].http_address);
        serde_json::from_reader(ureq::get(url).call().unwrap().into_body().into_reader()).unwrap()
    }

    #[track_caller]
    pub(crate) fn json(&self, line: &str, code: i32) -> Value {
        serde_json::from_str(&self.run(&format!("{line} -o json"), code).0).unwrap()
    }
}

#[test]
fn a_list_joins_the_devices_that_a_sensor_sees_later() {
    let desk = Desk::new();
    for (name, flags) in
        [("workbook.xlsx", "--site east"), ("spreadsheet-serials.csv", "--list loans")]
    {
        fs::copy(fixture(name), desk.path(name)).unwrap();
        assert!(
            desk.run(&format!("devices import {name} {flags}"), 0)
                .0
                .contains("asset_tag=Asset Tag")
        );
    }
    let unseen = || desk.json("devices reconcile --kind unseen", 0).as_array().unwrap().len();
    assert_eq!(unseen(), 3);
    fs::write(desk.path("empty.csv"), "Asset Tag,Model\n").unwrap();
    assert!(desk.run("devices import empty.csv --list loans", 8).1.contains("no rows"));
    assert_eq!(unseen(), 3);
    desk.run("status --strict", 0);
    // No backup was made, which is a warning.
    assert!(desk.run("doctor --strict", 1).1.contains("not every check passed"));
    let sensor = desk.mesh.add_sensor("span", "east", &[]).unwrap();
    let arguments = ["replay".into(), fixture("seen.pcap").into(), "--speed".into(), "max".into()];
    drained(desk.mesh.start_sensor(&sensor, &arguments).unwrap());
    wait_until("the entries to join", || unseen() == 0);
    let id = &desk.json("list devices --filter serial:0014021877", 0)[0]["id"];
    assert!(
        desk.run(&format!("devices evidence {} -o json", id.as_str().unwrap()), 0)
            .0
            .contains("CE-1004")
    );
    let (rows, notes) = desk.run(&format!("devices exposures {} -o json", id.as_str().unwrap()), 0);
    assert!(rows.trim() == "[]" && notes.contains("coverage: 0 of 1"), "{rows}{notes}");
}

#[test]
fn limits_are_named_within_the_memory_cap() {
    let desk = Desk::new();
    File::create(desk.path("huge")).unwrap().set_len(2 << 30).unwrap();
    for command in
        ["devices import", "pack registry", "networks import", "networks import-addresses"]
    {
        assert!(desk.run(&format!("{command} huge"), 2).1.contains("50 MiB"));
    }
    fs::write(
        desk.path("wide.json"),
        format!("{{\"document\":[{}0]}}", "{\"a\":0},".repeat(5_000_000)),
    )
    .unwrap();
    for flags in ["", " --dry-run"] {
        let refused = desk.json(&format!("advisories import huge wide.json{flags}"), 8).to_string();
        assert!(refused.contains("50 MiB") && refused.contains("600000 objects"), "{refused}");
    }
}

#[test]
fn a_list_may_have_more_than_200_000_rows() {
    let desk = Desk::new();
    let tags: Vec<_> = (1..=200_001).map(|tag| tag.to_string()).collect();
    fs::write(desk.path("long.csv"), format!("tag\n{}", tags.join("\n"))).unwrap();
    assert!(desk.run("devices import long.csv --dry-run --timeout 300", 0).0.contains("200001"));
}

#[test]
fn a_token_file_may_have_a_byte_order_mark() {
    let desk = Desk::new();
    let created = desk.json("credentials create --for notepad --role viewer", 0);
    fs::write(desk.path("marked"), format!("\u{feff}{}\r\n", created["token"].as_str().unwrap()))
        .unwrap();
    assert!(desk.run("whoami --token-file marked", 0).0.contains("notepad"));
}

#[test]
fn a_piped_overview_counts_listed_devices() {
    let desk = Desk::new();
    fs::write(desk.path("list.csv"), "Asset Tag,Class\nA1,ventilator\nA2,ventilator\n").unwrap();
    desk.run("devices import list.csv --site east", 0);
    wait_until("the figures", || desk.run("overview -o csv", 0).0.contains("Medical devices,2,"));
    let table = desk.run("overview", 0).0;
    let row = table.lines().find(|line| line.starts_with("Medical devices")).unwrap();
    assert_eq!(row.split_whitespace().nth(2), Some("2"), "{table}");
}
