//! `wardmesh analyze`, run as a user runs it.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::Instant;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};
use tokio::runtime::{Builder, Runtime};
use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::deviations::LATENESS;
use wardmesh_node::aggregator::Aggregator;
use wardmesh_simulator::Scenario;

use crate::harness::{PROGRAM, World, drained, left_out, scenario, wait_until};

/// A working directory with one simulated capture, `ward.pcap`.
struct Workspace(tempfile::TempDir);

impl Workspace {
    fn new() -> Self {
        let workspace = Self(tempfile::tempdir().unwrap());
        scenario("a", 26, 5, 1).write(&workspace.path("ward.pcap")).unwrap();
        workspace
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.arg("analyze").args(arguments.split(' ')).current_dir(self.0.path());
        command.stdin(File::open(self.path("ward.pcap")).unwrap());
        command
    }

    /// Returns standard output and standard error.
    #[track_caller]
    fn run(&self, arguments: &str, code: i32) -> (String, String) {
        let output = self.command(arguments).output().unwrap();
        let errors = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments}: {errors}");
        (String::from_utf8(output.stdout).unwrap(), errors)
    }

    #[track_caller]
    fn list(&self, arguments: &str, name: &str) -> Vec<Value> {
        let (text, _) = self.run(&format!("{arguments} -o json"), 0);
        serde_json::from_str::<Value>(&text).unwrap()[name].as_array().unwrap().clone()
    }
}

#[test]
fn the_posture_report_counts_the_inventory_and_never_replaces_a_capture() {
    let workspace = Workspace::new();
    let (_, errors) = workspace.run("--report ward.pcap -", 2);
    assert!(errors.contains("must end in .html"), "{errors}");
    let devices = workspace.list("ward.pcap --report ward.html", "devices");
    let report = fs::read_to_string(workspace.path("ward.html")).unwrap();
    assert!(report.contains(&format!(">{} devices: ", devices.len())), "{report}");
    assert!(report.contains("Vulnerabilities were not assessed"), "{report}");
}

/// Sorted devices without their IDs and times: a cluster shifts times by each sensor's clock offset.
fn comparable(devices: Vec<Value>) -> Vec<String> {
    let text = |mut device: Value| {
        for member in ["id", "first_seen", "last_seen"] {
            device.as_object_mut().unwrap().remove(member).unwrap();
            device["attachment"].as_object_mut().map(|place| place.remove(member));
        }
        // Addresses are listed by time too.
        device["ips"].as_array_mut().unwrap().sort_by_key(Value::to_string);
        device.to_string()
    };
    let mut devices: Vec<_> = devices.into_iter().map(text).collect();
    devices.sort();
    devices
}

/// Nodes in this process. They must stop before their folders are deleted, or they end the process.
struct InProcess(Vec<Aggregator>, Runtime);

impl Drop for InProcess {
    fn drop(&mut self) {
        self.1.block_on(futures::future::join_all(self.0.drain(..).map(Aggregator::shutdown)));
    }
}

/// Restarts the nodes in this process with clocks that are ahead, and waits for their next sweep.
/// A cluster merges devices only after [`LATENESS`].
fn fast_forward(world: &mut World) -> InProcess {
    world.running().into_iter().for_each(|node| world.kill(node));
    let (later, begun) = (clock::now().plus(LATENESS * 2), Instant::now());
    let set_clock = move || clock::substitute(Some(Rc::new(move || later.plus(begun.elapsed()))));
    let runtime =
        Builder::new_multi_thread().on_thread_start(set_clock).enable_all().build().unwrap();
    let nodes = world.mesh.nodes().iter().map(|node| {
        let config = toml::from_str(&fs::read_to_string(&node.config).unwrap()).unwrap();
        runtime
            .block_on(runtime.spawn(Aggregator::start(config, Default::default())))
            .unwrap()
            .unwrap()
    });
    let running = InProcess(nodes.collect(), runtime);
    let mut first = None;
    wait_until("two ticks at the later time", || {
        let Ok(sites) = world.try_get(0, "/api/v1/sites", &[]) else { return false };
        let now: Timestamp = sites["meta"]["as_of"].as_str().unwrap().parse().unwrap();
        now > later && now.since(*first.get_or_insert(now)).as_secs() >= 2
    });
    running
}

/// Replays each site's files into a cluster and compares its inventory with that of `analyze`.
fn assert_matches_cluster(sites: &[(&str, Vec<PathBuf>)], devices_min: usize) {
    let mut world = World::found_small();
    let mut analyze = Command::new(PROGRAM);
    analyze.args(["analyze", "-o", "json"]);
    for (site, captures) in sites {
        analyze.args(captures.iter().map(|path| format!("{site}={}", path.display())));
        world.mesh.add_site(site, site).unwrap();
        let sensor = world.mesh.add_sensor(site, site, &[]).unwrap();
        let mut arguments = vec!["replay".into()];
        arguments.extend(captures.iter().map(Into::into));
        drained(world.mesh.start_sensor(&sensor, &arguments).unwrap());
    }
    let report: Value = serde_json::from_slice(&analyze.output().unwrap().stdout).unwrap();
    let offline = comparable(report["devices"].as_array().unwrap().clone());
    assert!(offline.len() >= devices_min, "{} devices", offline.len());
    let _nodes = fast_forward(&mut world);
    let client = world.mesh.nodes()[0].client();
    let listed = client.pages("/api/v1/devices", Vec::new(), usize::MAX).collect_items();
    let online = comparable(listed.unwrap().items);
    let only = |one: &[String], other: &[String]| -> Vec<String> {
        one.iter().filter(|device| !other.contains(device)).cloned().collect()
    };
    assert_eq!(only(&offline, &online), only(&online, &offline));
    assert_eq!(offline.len(), online.len());
}

#[test]
fn a_cluster_lists_the_same_simulated_devices() {
    let workspace = Workspace::new();
    scenario("b", 40, 5, 1).write(&workspace.path("b.pcap")).unwrap();
    let sites = [("a", vec![workspace.path("ward.pcap")]), ("b", vec![workspace.path("b.pcap")])];
    assert_matches_cluster(&sites, 60);
}

#[test]
fn a_cluster_lists_the_same_real_devices() {
    fn captures(path: PathBuf) -> Vec<PathBuf> {
        let Ok(entries) = fs::read_dir(&path) else { return vec![path] };
        let mut files: Vec<_> = entries.flat_map(|entry| captures(entry.unwrap().path())).collect();
        files.retain(|file| file.extension().is_some_and(|extension| extension == "pcap"));
        files.sort();
        files
    }
    let shared = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared/data/pcaps");
    if !shared.is_dir() {
        return left_out("analyze::a_cluster_lists_the_same_real_devices", "no ../shared/data");
    }
    let sites = ["peergen", "iot-sentinel"].map(|name| (name, captures(shared.join(name))));
    assert_matches_cluster(&sites, 20);
}

#[test]
fn files_folders_gzip_and_standard_input_give_one_inventory() {
    let workspace = Workspace::new();
    fs::create_dir_all(workspace.path("folder/inner")).unwrap();
    fs::write(workspace.path("folder/notes.txt"), "not a capture").unwrap();
    for copy in ["vlan=7.pcap", "folder/inner/dump"] {
        fs::copy(workspace.path("ward.pcap"), workspace.path(copy)).unwrap();
    }
    let dump = workspace.path("folder/inner/dump");
    let mut packed =
        GzEncoder::new(fs::File::create(dump.with_extension("gz")).unwrap(), Compression::fast());
    std::io::copy(&mut fs::File::open(&dump).unwrap(), &mut packed).unwrap();
    packed.finish().unwrap();
    fs::remove_file(dump).unwrap();
    let expected = comparable(workspace.list("ward.pcap", "devices"));
    assert!(expected.len() >= 26);
    for input in ["-", "local=-", "vlan=7.pcap", "local=vlan=7.pcap", "folder"] {
        assert_eq!(comparable(workspace.list(input, "devices")), expected, "{input}");
    }
    let (csv, notes) = workspace.run("folder -o csv", 0);
    assert_eq!(csv.lines().count(), 1 + expected.len());
    assert!(notes.contains("skipped 1 non-capture file") && !notes.contains('\r'), "{notes}");
}

#[test]
fn bad_input_is_reported_and_good_input_is_kept() {
    let workspace = Workspace::new();
    let bytes = fs::read(workspace.path("ward.pcap")).unwrap();
    fs::create_dir(workspace.path("folder")).unwrap();
    fs::write(workspace.path("folder/empty.pcap"), "").unwrap();
    fs::write(workspace.path("cut.pcap"), &bytes[..bytes.len() - 3]).unwrap();
    fs::write(workspace.path("header.pcap"), &bytes[..24]).unwrap();
    let cases = [
        ("cut.pcap", 0, "cut.pcap: ends early", true),
        ("header.pcap", 0, "Read 0 packets", false),
        ("folder/empty.pcap", 1, "not a capture", false),
        ("folder ward.pcap", 8, "empty.pcap: not a capture", true),
        ("ward.pcap missing.pcap", 2, "missing.pcap", false),
        ("St_Jude=ward.pcap", 2, "St_Jude", false),
        ("a=- b=-", 2, "only once", false),
        ("ward.pcap --advisories missing", 2, "missing", false),
        ("ward.pcap --advisories header.pcap", 8, "error: header.pcap", true),
        ("ward.pcap --advisories folder", 0, "no advisories", true),
    ];
    for (arguments, code, message, has_devices) in cases {
        let (table, errors) = workspace.run(arguments, code);
        assert!(errors.contains(message), "{arguments}: {errors}");
        assert_eq!(table.lines().count() > 26, has_devices, "{arguments}: {table}");
    }
}

/// Analyses monitors that keep a link-local address beside their lease, against their history.
fn analyze_link_local() -> (String, String) {
    let workspace = Workspace::new();
    for name in ["link-local-beside", "link-local-beside-before"] {
        let file = format!("{}/golden/field/{name}.pcap.gz", env!("CARGO_MANIFEST_DIR"));
        fs::copy(file, workspace.path(name)).unwrap();
    }
    workspace.run("link-local-beside --baseline link-local-beside-before", 0)
}

#[test]
fn no_device_is_shown_by_a_link_local_address_beside_its_lease() {
    let (table, _) = analyze_link_local();
    assert!(table.contains("10.89.1.50") && !table.contains("169.254."), "{table}");
}

#[test]
fn every_note_on_coverage_names_a_rule() {
    let (_, notes) = analyze_link_local();
    assert!(!notes.contains("local:  (") && !notes.contains("local: ,"), "{notes}");
}

#[test]
fn captures_taken_years_apart_raise_no_baseline_or_health_findings() {
    let workspace = Workspace::new();
    let old =
        Scenario { start: "2009-03-01T00:00:00Z".parse().unwrap(), ..scenario("b", 26, 5, 1) };
    old.write(&workspace.path("old.pcap")).unwrap();
    for inputs in ["old.pcap ward.pcap", "a=ward.pcap b=old.pcap"] {
        for finding in workspace.list(inputs, "findings") {
            let rule = finding["rule"].as_str().unwrap();
            let spurious = ["sensor-", "site-", "clock-", "new-device", "new-service"];
            assert!(!spurious.iter().any(|prefix| rule.starts_with(prefix)), "{finding}");
        }
        let devices = workspace.list(inputs, "devices");
        assert!(devices.iter().any(|one| one["first_seen"].as_str().unwrap().starts_with("2009")));
    }
}

#[test]
fn advisories_give_exposures() {
    let workspace = Workspace::new();
    let version = json!({"category": "product_version_range", "name": "<3.6.8",
        "product": {"product_id": "1", "name": "DCMTK"}});
    let advisory = json!({
        "document": {"csaf_version": "2.0", "title": "Test", "tracking": {"id": "TEST-1"}},
        "product_tree": {"branches": [{"category": "vendor", "name": "OFFIS", "branches": [
            {"category": "product_name", "name": "DCMTK", "branches": [version]}]}]},
        "vulnerabilities": [{"cve": "CVE-2026-0001", "product_status": {"known_affected": ["1"]}}],
    });
    fs::write(workspace.path("test.json"), advisory.to_string()).unwrap();
    assert!(workspace.list("ward.pcap", "exposures").is_empty());
    let arguments = "--advisories test.json ward.pcap";
    assert_eq!(workspace.list(arguments, "exposures")[0]["state"], "likely");
    let (table, notes) = workspace.run(arguments, 0);
    assert!(table.contains("TEST-1") && !notes.contains("no advisories"), "{table}{notes}");
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn a_large_inventory_is_complete_and_a_closed_pipe_is_no_error() {
    let workspace = Workspace::new();
    scenario("a", 1_200, 1, 1).write(&workspace.path("large.pcap")).unwrap();
    assert!(workspace.list("large.pcap", "devices").len() >= 1_200);
    for format in ["table", "json", "csv"] {
        let mut command = workspace.command(&format!("large.pcap -o {format}"));
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        drop(child.stdout.take());
        assert!(child.wait().unwrap().success(), "{format}");
    }
}

#[test]
fn networks_come_from_options_and_files() {
    let workspace = Workspace::new();
    fs::write(workspace.path("plan.csv"), "Subnet;Mask;Zone\n10.0.0.0;255.0.0.0;Clinical\n")
        .unwrap();
    let has = |arguments, member: &str, value: &str| {
        workspace.list(arguments, "devices").iter().any(|device| device[member] == value)
    };
    assert!(has("ward.pcap --networks plan.csv", "zone", "clinical"));
    assert!(has("a=ward.pcap --network 10.0.0.0/8", "network", "10.0.0.0/8"));
    for (options, error) in [
        ("--network b=10.0.0.0/8", "site 'b' has no capture"),
        ("--network 10.0.0.1/8", "host bits"),
        ("--networks ward.pcap", "binary data at line 1"),
    ] {
        let (_, errors) = workspace.run(&format!("ward.pcap {options}"), 2);
        assert!(errors.contains(error), "{errors}");
    }
}

#[test]
fn a_device_without_a_host_name_is_named_by_its_ae_title_or_unit_id() {
    let workspace = Workspace::new();
    // No DNS answer names this scanner.
    let capture = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("golden/field/scanner-sends-outside-study.pcap.gz");
    std::fs::copy(capture, workspace.path("ward.pcap")).unwrap();
    let outputs = ["ward.pcap", "ward.pcap -o csv"].map(|arguments| workspace.run(arguments, 0).0);
    let mut named = 0;
    for device in workspace.list("ward.pcap", "devices") {
        let name = device["ae_titles"][0].as_str().or_else(|| device["unit_id"].as_str());
        if let Some(name) = name.filter(|_| device["hostnames"][0].is_null()) {
            assert!(outputs.iter().all(|output| output.contains(name)), "{name}");
            named += 1;
        }
    }
    assert!(named > 0);
}
