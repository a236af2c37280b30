//! Nothing of a patient leaves a sensor: the name that all simulated patients bear is in the captures
//! and in nothing that a mesh keeps, logs, counts or answers. It reads whatever is there as bytes.
//! The same holds for the name that a visitor's phone looks up.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_automata::meta::Regex;

use crate::every_node_answers::{PLAIN, routes};
use crate::harness::{NODES, PROGRAM, Site, World, large_scenario, scenario, wait_until};

/// The name in any case, as UTF-16, in hexadecimal digits, and in Base64 (RFC 4648) wherever it may begin: what is sure of it.
static CANARY: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i-u:CANARY)|C\x00A\x00N\x00A\x00R\x00Y|43414e415259|Q0FOQVJZ|NBTkFSW|DQU5BUl")
        .unwrap()
});

/// All files below a folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn holds_canary(path: &Path) -> bool {
    // A running node may remove a file that was listed.
    CANARY.is_match(&std::fs::read(path).unwrap_or_default())
}

/// Waits out a 503, which a node answers during an election.
fn body(world: &World, node: usize, path: &str) -> String {
    let url = format!("http://{}{path}", world.mesh.nodes()[node].http_address);
    let mut answer = None;
    wait_until(&format!("{path} of node {node} is available"), || {
        !matches!(answer.insert(ureq::get(&url).call()), Err(ureq::Error::StatusCode(503)))
    });
    answer.unwrap().unwrap().body_mut().read_to_string().unwrap()
}

/// A site whose only traffic is a phone at 10.SUBNET.0.7 that looks up a clinic's name.
fn with_visitor(world: &World, name: &str, subnet: u8) -> Site {
    let site = world.site(&scenario(name, 18, 1, 1));
    let question = b"\0\x01\x01\0\0\x01\0\0\0\0\0\0\x0dcanary-clinic\x03org\0\0\x01\0\x01";
    let length = question.len() as u8;
    let ethernet = [0, 0x1b, 0x21, 0, subnet, 1, 0, 0x1b, 0x21, 0, subnet, 7, 8, 0];
    let ip =
        [0x45, 0, 0, 28 + length, 0, 1, 0, 0, 64, 17, 0, 0, 10, subnet, 0, 7, 10, subnet, 0, 1];
    let frame = [&ethernet[..], &ip, &[0xc0, 0, 0, 53, 0, 8 + length, 0, 0], question].concat();
    let (seconds, bytes) =
        ((wardmesh_common::clock::now().as_millis() / 1_000) as u32, frame.len() as u32);
    let headers =
        [0xa1b2_c3d4, 4 << 16 | 2, 0, 0, 65_535, 1, seconds, 0, bytes, bytes].map(u32::to_le_bytes);
    std::fs::write(&site.capture, [headers.as_flattened(), &frame].concat()).unwrap();
    site
}

fn declare_guests(world: &World, site: &str, subnet: u8) {
    let server = format!("http://{}", world.mesh.nodes()[0].http_address);
    let line =
        format!("networks set 10.{subnet}.0.0/24 --site {site} --zone guest --server {server}");
    let output = std::process::Command::new(PROGRAM).args(line.split(' ')).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    world.settle();
}

/// Security checklist C19.
#[test]
fn no_patient_in_files_metrics_or_answers() {
    let world = World::found_with_accounts();
    let others = ["b", "c"].map(|name| large_scenario(name, 26, 5, 2));
    let sites = [&scenario("a", 26, 5, 2), &others[0], &others[1]].map(|one| world.site(one));
    world.replay_whole(&sites);
    let lobby = with_visitor(&world, "lobby", 77);
    declare_guests(&world, "lobby", 77);
    world.replay_whole(&[lobby]);
    world.settle();
    let plain =
        PLAIN.iter().chain(&["/api/v1/groups/scanners/feed?format=ise"]).map(ToString::to_string);
    let whole = |path: String| match path.as_str() {
        "/api/v1/events" => format!("{path}?limit=1000&since=2000-01-01T00:00:00Z"),
        _ => path,
    };
    let paths: Vec<_> = plain.chain(routes(&world).into_iter().map(whole)).collect();
    let by_sensor =
        sites.iter().map(|site| format!("/api/v1/events?limit=1000&sensor={}", site.files.sensor));
    let mut paths = Vec::from_iter(paths.into_iter().chain(by_sensor));
    paths.push("/api/v1/events?site=lobby".to_owned());
    let check_answers = |paths: &[String]| {
        for (path, node) in paths.iter().flat_map(|path| (0..NODES).map(move |node| (path, node))) {
            assert!(!CANARY.is_match(&body(&world, node, path)), "{path} of node {node}");
        }
    };
    check_answers(&paths);
    let (captures, kept): (Vec<_>, Vec<_>) = files(world.folder())
        .into_iter()
        .partition(|path| path.extension().is_some_and(|extension| extension == "pcap"));
    assert!(captures.len() == 4 && captures.iter().all(|path| holds_canary(path)));
    assert!(kept.len() > 3 * NODES, "{kept:?}");
    let found: Vec<_> = kept.iter().filter(|path| holds_canary(path)).collect();
    assert!(found.is_empty(), "{found:?}");

    // A look-up that was stored before its network had the zone is hidden from then on.
    world.replay_whole(&[with_visitor(&world, "cafe", 78)]);
    world.settle();
    let events = "/api/v1/events?site=cafe";
    assert!(CANARY.is_match(&body(&world, 0, events)));
    declare_guests(&world, "cafe", 78);
    let phone = world.get(0, "/api/v1/devices", &[("site", "cafe"), ("q", "10.78.0.7")])["data"][0]
        ["id"]
        .take();
    let own = ["", "/classification", "/history"]
        .map(|part| format!("/api/v1/devices/{}{part}", phone.as_str().unwrap()));
    paths.extend(own.into_iter().chain([events, "/api/v1/flows?site=cafe"].map(str::to_owned)));
    check_answers(&paths);
}
