//! Commands on a terminal, which `script` of util-linux provides, and in a pipe.

use std::fs;
use std::process::{Command, Stdio};
use std::time::{Duration, UNIX_EPOCH};

use serde_json::Value;
use wardmesh_common::time::Timestamp;

use crate::harness::{PROGRAM, World, scenario, wait_until};

const EQUIPMENT: &str = "asset_tag,name,vendor,model,firmware\nT-9,Spare,Invented,Flowline,2.0.0\n";

struct Ward(World);

impl Ward {
    #[track_caller]
    fn output(&self, command: &mut Command) -> String {
        let server = &self.0.mesh.nodes()[0].http_address;
        command.current_dir(self.0.folder()).env("WARDMESH_SERVER", server).env_remove("COLUMNS");
        let output = command.stdin(Stdio::null()).output().unwrap();
        assert!(output.status.success(), "{command:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Standard output on a terminal.
    #[track_caller]
    fn shown(&self, line: &str) -> String {
        let line = format!("'{PROGRAM}' {line} 2>/dev/null");
        self.output(Command::new("script").args(["-qec", &line, "/dev/null"]))
    }

    #[track_caller]
    fn piped(&self, line: &str) -> String {
        self.output(Command::new(PROGRAM).args(line.split(' ')))
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.piped(&format!("{line} -o json"))).unwrap()
    }
}

/// The words of a table's first line.
fn headings(table: &str) -> Vec<&str> {
    table.lines().next().unwrap().split_whitespace().collect()
}

#[test]
fn commands_list_and_count_alike_on_a_terminal_and_in_a_pipe() {
    let ward = Ward(World::found_small());
    let sites = [ward.0.site(&scenario("a", 26, 5, 1)), ward.0.site(&scenario("b", 26, 5, 1))];
    ward.0.replay_whole(&sites);
    fs::write(ward.0.folder().join("list.csv"), EQUIPMENT).unwrap();
    ward.piped("devices import list.csv --site a");
    wait_until("a finding is raised", || ward.json("list findings")[0].is_object());
    a_listed_finding_can_be_acknowledged(&ward);
    the_list_exports_devices(&ward);
    status_counts_as_the_list_does(&ward);
    exceptions_of_each_kind_are_added_and_ended(&ward);
    a_pipe_has_the_words_of_a_terminal(&ward);
}

fn seen_device(ward: &Ward) -> String {
    ward.json("list devices --filter has:seen")[0]["id"].as_str().unwrap().to_owned()
}

fn a_listed_finding_can_be_acknowledged(ward: &Ward) {
    let queue = ward.shown("list findings");
    assert_eq!(headings(&queue), ["ID", "TITLE", "SEVERITY", "STATUS"]);
    assert_eq!(headings(&ward.shown("list findings --columns rule")), ["ID", "TITLE", "RULE"]);
    assert_eq!(headings(&ward.piped("list findings")), headings(&queue));
    let id = queue.lines().nth(1).unwrap().split(' ').next().unwrap();
    ward.piped(&format!("findings ack {id}"));
    assert_eq!(ward.json(&format!("findings get {id}"))["status"], "ack");
    ward.piped(&format!("findings resolve {id}"));
    assert!(!ward.shown("list findings").contains(id));
    assert!(ward.piped("list findings --filter status:resolved").contains(id));
}

fn the_list_exports_devices(ward: &Ward) {
    let bundle: Value = serde_json::from_str(&ward.piped("list devices -o fhir")).unwrap();
    let count = bundle["entry"].as_array().unwrap().len();
    assert_eq!(count.to_string(), ward.piped("list devices --count").trim());
    let table = ward.piped("list devices --columns all -o csv");
    assert!(table.lines().count() == count + 1 && table.contains(",asset_tag,"), "{table}");
    assert_eq!(
        ward.json("list devices --filter site:a --at 2001-01-01T00:00:00Z"),
        serde_json::json!([])
    );
}

fn status_counts_as_the_list_does(ward: &Ward) {
    let total = |status: String| -> usize {
        let line = status.lines().find(|line| line.starts_with("devices")).unwrap();
        line.split_whitespace().nth(1).unwrap().trim_end_matches(':').parse().unwrap()
    };
    let listed = || ward.piped("list devices --count").trim().parse::<usize>().unwrap();
    wait_until("the counts agree", || total(ward.shown("status")) == listed());
    assert_eq!(total(ward.piped("status")), listed());
    assert_eq!(ward.json("status")["devices"]["total"], listed());
    let counted = ward.shown("devices count");
    assert_eq!(counted.split_whitespace().nth(3), Some(&*listed().to_string()), "{counted}");
    assert_eq!(ward.json("devices count")[0]["count"], listed());
    assert_eq!(ward.json("devices count --filter has:seen")[0]["count"], listed() - 1);
}

fn exceptions_of_each_kind_are_added_and_ended(ward: &Ward) {
    let device = ward.json(&format!("devices get {}", seen_device(ward)));
    let (name, device) = (&device["display_name"], device["id"].as_str().unwrap());
    let now = Timestamp::from_nanos(UNIX_EPOCH.elapsed().unwrap().as_nanos() as u64);
    let until = now.plus(Duration::from_secs(86_400));
    let of_device =
        ward.json(&format!("exceptions add --device {device} --until {until} --reason x"));
    assert_eq!(ward.json("exceptions list")[0]["who"][0], *name);
    ward.piped(&format!("exceptions add --subject printer --until {until} --reason x"));
    let suppressions = ward.0.mesh.nodes()[0].client().get("/api/v1/suppressions", &[]).unwrap();
    assert_eq!(suppressions["data"][0]["subject"], "printer");
    ward.piped(&format!("exceptions end {}", of_device["id"].as_str().unwrap()));
    ward.piped("exceptions add --host 198.18.0.20 --role scanner --reason x");
    let exceptions = ward.json("exceptions list");
    assert_eq!(exceptions.as_array().unwrap().len(), 2, "{exceptions}");
    ward.piped(&format!("exceptions end {}", exceptions[0]["id"].as_str().unwrap()));
    let left = ward.json("exceptions list");
    assert!(left[0]["kind"] == "suppression" && left[1].is_null(), "{left}");
}

fn a_pipe_has_the_words_of_a_terminal(ward: &Ward) {
    let device = seen_device(ward);
    for (line, words) in [
        ("models get Flowline --vendor Invented", "1 listed devices"),
        ("overview", "Not in an equipment list"),
        ("utilisation", "DEVICES"),
        (&*format!("devices get {device}"), "Addresses"),
        (&*format!("devices label {device} --owner Biomed"), "Labelled 1 device."),
    ] {
        for text in [ward.shown(line), ward.piped(line)] {
            assert!(text.contains(words), "{line}: {text}");
        }
    }
}
