//! `wardmesh serve`: first start, crashes, remote sensors and growth to three nodes.

use std::fs::{self, File};
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use wardmesh_cli::api::Client;
use wardmesh_cli::local::ports;
use wardmesh_common::shutdown::UNTIL_STDIN_CLOSES;

use crate::harness::volume::on_a_network;
use crate::harness::{PATIENCE, PROGRAM, scenario, wait_until};
use crate::live_capture::{PLAYER, TAP, WIRE, lay_wire};

mod access;
mod browser;
mod clocks;
mod first_steps;
mod keeping;
mod lost_machine;
mod repairs;
mod settings;
mod sinks;

const LISTEN: &str = "--listen 127.0.0.1:0";
const REPLAY: &str = "--listen 127.0.0.1:0 --replay ward.pcap";

/// A working directory with a simulated capture, `ward.pcap`. The data directory is `data`.
struct Machine {
    folder: tempfile::TempDir,
    /// `NAME=VALUE` words for `serve`.
    variables: Vec<std::ffi::OsString>,
}

/// A running `serve`. Dropping it is `kill -9`.
struct Server<'a> {
    machine: &'a Machine,
    process: Child,
}

impl Machine {
    fn new() -> Self {
        let machine = Self { folder: tempfile::tempdir().unwrap(), variables: Vec::new() };
        scenario("a", 26, 5, 1).write(&machine.path("ward.pcap")).unwrap();
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(line.split_whitespace()).current_dir(self.folder.path());
        command.env("XDG_CONFIG_HOME", self.path("config"));
        command.env(UNTIL_STDIN_CLOSES, "1").stdin(Stdio::piped());
        command
    }

    /// Runs a command to its end. Returns standard output, or standard error if it is to fail.
    #[track_caller]
    fn run(&self, line: &str, code: i32) -> String {
        let output = self.command(line).output().unwrap();
        let errors = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {errors}");
        if code == 0 { String::from_utf8(output.stdout).unwrap() } else { errors }
    }

    fn spawn(&self, flags: &str) -> Server<'_> {
        let mut command = self.command(&format!("serve --data data {flags}"));
        // Ports that `serve` draws itself are free for other tests whenever it is down. Those
        // drawn here stay reserved. Later starts and restores must remember them.
        if !self.path("data/serve.toml").exists() && !flags.contains("--restore") {
            for (flag, address) in
                ["--ingest-port", "--raft-port"].iter().zip(ports::draw(2).unwrap())
            {
                command.arg(format!("{flag}={}", address.port()));
            }
        }
        command.env("NOTIFY_SOCKET", self.path("notify"));
        // One override each for the node and the sensor. The small spool keeps a replay in progress.
        command.env("WARDMESH__DISK__LOW_BYTES", "134217728");
        command.env("WARDMESH__SPOOL__BUDGET_BYTES", "2097152");
        command.env("WARDMESH__HTTP__TRUSTED_PROXIES", "127.0.0.1");
        command.envs(
            self.variables.iter().map(|word| word.to_str().unwrap().split_once('=').unwrap()),
        );
        command.stdout(File::create(self.path("stdout")).unwrap());
        command.stderr(File::create(self.path("stderr")).unwrap());
        Server { machine: self, process: command.spawn().unwrap() }
    }

    #[track_caller]
    fn serve(&self, flags: &str) -> Server<'_> {
        let mut server = self.spawn(flags);
        wait_until("the banner", || {
            assert!(server.process.try_wait().unwrap().is_none(), "serve exited");
            self.read("stdout").contains("--token-file")
        });
        server
    }

    /// The sum of the devices' event counts after one pass over the capture.
    fn expected_events(&self) -> u64 {
        let report: Value =
            serde_json::from_str(&self.run("analyze ward.pcap -o json", 0)).unwrap();
        events(&report["devices"])
    }

    fn has_processes(&self) -> bool {
        let processes = fs::read_dir("/proc").unwrap().flatten();
        let mut folders =
            processes.filter_map(|process| process.path().join("cwd").read_link().ok());
        folders.any(|folder| folder.starts_with(self.folder.path()))
    }
}

impl Server<'_> {
    fn url(&self) -> String {
        self.machine.read("stdout").lines().next().unwrap().rsplit(' ').next().unwrap().to_owned()
    }

    /// Runs a command with the connection flags that the banner suggests; `null` if it fails.
    fn ask(&self, command: &str) -> Value {
        let banner = self.machine.read("stdout");
        let access = banner[banner.find("--token-file").unwrap()..].lines().next().unwrap();
        let line = format!("{command} -o json --server {} {access}", self.url());
        serde_json::from_slice(&self.machine.command(&line).output().unwrap().stdout)
            .unwrap_or_default()
    }

    /// The API's records of the seen devices, read with the files that the banner names; `null` if that fails.
    fn devices(&self) -> Value {
        let banner = self.machine.read("stdout");
        let file = |flag: &str| {
            let name = banner.split_whitespace().skip_while(|word| *word != flag).nth(1)?;
            Some(self.machine.path(name))
        };
        let token = fs::read_to_string(file("--token-file").unwrap()).unwrap().trim().to_owned();
        let mut client =
            Client::new(vec![self.url().parse().unwrap()], Some(token), None, PATIENCE);
        if let Some(authority) = file("--ca") {
            client = client.trusting(&authority.to_str().unwrap().parse().unwrap());
        }
        let page = client.get("/api/v1/devices", &[("limit", "1000".to_owned())]);
        page.map_or_default(|mut page| page["data"].take())
    }

    /// The failed checks of `doctor`, one a line.
    fn failures(&self) -> String {
        let findings = self.ask("doctor")["findings"].take();
        let failed = findings.as_array().unwrap().iter().filter(|one| one["verdict"] == "bad");
        failed.map(|one| format!("{}: {}\n", one["check"], one["says"]).replace('"', "")).collect()
    }

    /// Has another machine join, with a kill while it waits.
    fn add_node<'a>(&self, machine: &'a Machine) -> Server<'a> {
        fs::create_dir(machine.path("data")).unwrap();
        let paths = [
            self.machine.path("data/authority"),
            self.machine.path("data/admin-token"),
            machine.path("data"),
        ];
        assert!(Command::new("cp").arg("-a").args(paths).status().unwrap().success());
        drop(machine.serve("--listen 127.0.0.3:0 --join"));
        let node = machine.serve("--listen 127.0.0.3:0");
        let banner = machine.read("stdout").replace("FIRST_NODE_URL", &self.url());
        machine.run(&banner[banner.find("cluster add").unwrap()..], 0);
        node
    }

    fn events(&self) -> u64 {
        events(&self.devices())
    }

    #[track_caller]
    fn await_events(&self, expected: u64) {
        wait_until("all events", || self.events() >= expected);
        assert_eq!(self.events(), expected);
    }

    fn stop(mut self) {
        drop(self.process.stdin.take());
        wait_until("a clean stop", || self.process.try_wait().unwrap().is_some());
        assert!(self.process.wait().unwrap().success());
    }
}

impl Drop for Server<'_> {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
        if std::thread::panicking() {
            eprintln!("--- serve logged:\n{}", self.machine.read("stderr"));
        }
    }
}

fn events(devices: &Value) -> u64 {
    devices.as_array().into_iter().flatten().map(|device| device["events"].as_u64().unwrap()).sum()
}

fn assert_private(path: &Path) {
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0, "{}", path.display());
    fs::read_dir(path)
        .into_iter()
        .flatten()
        .for_each(|entry| assert_private(&entry.unwrap().path()));
}

#[test]
fn one_command_serves_a_private_inventory_that_survives_a_kill() {
    let machine = Machine::new();
    let expected = machine.expected_events();
    let systemd = UnixDatagram::bind(machine.path("notify")).unwrap();
    systemd.set_read_timeout(Some(PATIENCE)).unwrap();
    let server = machine.serve(REPLAY);
    let mut message = [0; 7];
    systemd.recv(&mut message).unwrap();
    assert_eq!(&message, b"READY=1");
    server.await_events(expected);
    wait_until("the import ends", || machine.read("stderr").contains("capture imported"));
    let before = (server.devices(), machine.read("data/admin-token"));
    machine.run(&format!("list devices --server {}", server.url()), 4);
    assert!(machine.run(&format!("serve --data data {REPLAY}"), 1).contains("in use by another"));
    drop(server);
    wait_until("the sensor exits", || !machine.has_processes());
    assert_private(&machine.path("data"));

    fs::rename(machine.path("ward.pcap"), machine.path("renamed.pcap")).unwrap();
    let server = machine.serve("--listen localhost:0 --replay renamed.pcap");
    wait_until("the capture is skipped", || machine.read("stderr").contains("imported before"));
    assert_eq!((server.devices(), machine.read("data/admin-token")), before);
    server.stop();
    assert!(!machine.has_processes());
    assert!(!machine.read("stderr").contains("stopping as leader"));

    let refusals = [
        ("--data data --site other", 2, "enrolled at site 'local'"),
        ("--data data --join", 2, "has its own cluster"),
        ("--data new --join", 2, "copy authority/"),
        ("--data data --replay stdout", 2, "not a capture"),
        ("--data new --interface missing0", 2, "'missing0' not found"),
        ("--data data --advertise box:1", 2, "without a port"),
        ("--data data/node/data", 1, "a directory of its own"),
    ];
    for (flags, code, message) in refusals {
        let errors = machine.run(&format!("serve --listen 127.0.0.1:0 {flags}"), code);
        assert!(errors.contains(message), "{flags}: {errors}");
    }
}

#[test]
fn a_backup_restores_into_the_nodes_folder_and_is_refused_beside_it() {
    let machine = Machine::new();
    let expected = machine.expected_events();
    let server = machine.serve(REPLAY);
    server.await_events(expected);
    server.ask("snapshot save backup.snapshot");
    server.stop();

    for (restored, served) in [("one", "one"), ("two/node", "two")] {
        machine.run(&format!("snapshot restore backup.snapshot --data {restored}"), 0);
        let errors = machine.run(&format!("serve --listen 127.0.0.1:0 --data {served}"), 1);
        assert!(errors.contains(&format!("{served}/node/data")), "{errors}");
    }
    fs::rename(machine.path("data/node/data"), machine.path("aside")).unwrap();
    machine.run("snapshot restore backup.snapshot --data data/node/data", 0);
    let server = machine.serve("--listen 127.0.0.1:0");
    server.await_events(expected);
    server.stop();
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn an_interrupted_first_start_and_replay_resume_without_duplicates() {
    let machine = Machine::new();
    scenario("a", 100, 20, 2).write(&machine.path("ward.pcap")).unwrap();
    let expected = machine.expected_events();
    fs::create_dir_all(machine.path("data/authority.partial/leftover")).unwrap();
    for stage in
        ["serve.toml", "admin-token", "node/data/raft", "sensor", "sensor/identity", "sensor/spool"]
    {
        let _killed = machine.spawn(REPLAY);
        wait_until(stage, || machine.path("data").join(stage).exists());
    }
    for interrupt in [drop, Server::stop] {
        let server = machine.serve(REPLAY);
        let before = server.events().min(expected - 1);
        wait_until("the replay advances", || server.events() > before);
        interrupt(server);
    }
    let server = machine.serve(REPLAY);
    wait_until("the import ends", || machine.read("stderr").contains("imported"));
    server.await_events(expected);
    assert_eq!(server.ask("sensors list").as_array().unwrap().len(), 1);
    server.stop();
}

/// Enrols a sensor with the command that `token create` prints, and replays its machine's capture.
fn replay_remotely(server: &Server<'_>, remote: &Machine) {
    let config = "identity = { certificate = 'id/own.pem', key = 'id/own.pem', authority = 'id/ca.pem' }\n\
        spool.folder = 'spool'";
    fs::write(remote.path("sensor.toml"), config).unwrap();
    let token = server.ask("token create --site local");
    let enrol = token["command"].as_str().unwrap().strip_prefix("wardmesh-").unwrap();
    remote.run(&format!("{enrol} --config sensor.toml"), 0);
    replay(remote, "");
}

/// Replays the capture with a sensor that is enrolled.
fn replay(remote: &Machine, flags: &str) {
    let mut replay =
        remote.command(&format!("sensor replay ward.pcap --config sensor.toml {flags}"));
    let mut replay = replay.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    wait_until("the remote replay ends", || replay.try_wait().unwrap().is_some());
    assert!(replay.wait().unwrap().success());
}

#[test]
fn it_moves_to_another_address_enrols_a_sensor_and_grows_to_three_nodes() {
    let [first, second, third] = [(); 3].map(|()| Machine::new());
    first.serve("--listen 127.0.0.1:0").stop();
    let server = first.serve("--listen 127.0.0.2:0");
    replay_remotely(&server, &second);
    assert_eq!(server.events(), second.expected_events());
    let devices = server.devices();
    let joined = [&second, &third].map(|machine| server.add_node(machine));
    drop(server);
    for node in &joined {
        wait_until("the remaining nodes answer", || node.devices() == devices);
    }
    first.serve("--listen 127.0.0.2:0").stop();
}

#[test]
fn it_captures_live_and_uses_https_beyond_loopback() {
    if !on_a_network("serve::it_captures_live_and_uses_https_beyond_loopback") {
        return;
    }
    lay_wire();
    let machine = Machine::new();
    // As under sudo: the data directory is inside another user's private folder.
    fs::set_permissions(machine.folder.path(), fs::Permissions::from_mode(0o700)).unwrap();
    chown(machine.folder.path(), Some(65_532), Some(65_532)).unwrap();
    let server = machine.serve(&format!("--interface {TAP}"));
    assert_eq!(server.url(), "http://127.0.0.1:8443");
    let devices = |server: &Server<'_>| server.devices().as_array().map_or(0, Vec::len);
    wait_until("devices from the wire", || {
        let played = Command::new("python3")
            .args(["-c", PLAYER, WIRE])
            .arg(machine.path("ward.pcap"))
            .status();
        played.unwrap().success() && devices(&server) >= 26
    });
    drop(server);
    wait_until("the sensor and its reader exit", || !machine.has_processes());
    let server = machine.serve("--listen 0.0.0.0 --advertise 127.0.0.2");
    assert_eq!(server.url(), "https://127.0.0.2:8443");
    assert!(devices(&server) >= 26);
    replay_remotely(&server, &Machine::new());
    server.stop();
}
