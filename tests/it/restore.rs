//! All nodes are lost, and a backup that was taken under load is not: a new cluster begins with it, and the
//! sensor that went on meanwhile sends what it still holds, each event once.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::Value;

use crate::harness::ledger::{Ledger, Place};
use crate::harness::{NODES, PROGRAM, World, judge, large_scenario, scenario, wait_until};
use crate::membership::go_on;

/// Runs `wardmesh`, which must go well, and reads what it prints.
#[track_caller]
pub(crate) fn wardmesh(arguments: &[&str]) -> Value {
    let output = Command::new(PROGRAM).args(arguments).args(["-o", "json"]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {said}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Begins a new cluster with a backup on the empty volume of the first node; returns what `restore` said.
pub(crate) fn restore(world: &mut World, file: &str) -> Value {
    let data = world.mesh.nodes()[0].data.clone();
    let restored = wardmesh(&["snapshot", "restore", file, "--data", data.to_str().unwrap()]);
    world.start(0);
    let cluster = world.get(0, "/api/v1/cluster", &[]);
    assert_eq!(cluster["cluster"], restored["cluster"]);
    assert_eq!(cluster["members"].as_array().unwrap().len(), 1, "{cluster}");
    let begin = restored["index"].as_u64().unwrap() + 1_000_000_000;
    let digest = world.get(0, "/api/v1/cluster", &[("digest_at", &begin.to_string())]);
    assert_eq!(digest["digest"]["value"], restored["digest"]);
    restored
}

/// Security checklist C40.
#[test]
fn a_new_cluster_goes_on_where_a_backup_ended() {
    let mut world = World::found();
    let sites = [world.site(&large_scenario("a", 40, 6, 2))];
    let [site] = &sites;
    let feed = world.feed(site);
    go_on(&sites);
    let servers: Vec<_> =
        world.mesh.nodes().iter().map(|node| format!("http://{}", node.http_address)).collect();
    let file = world.folder().join("backup.snapshot");
    let file = file.to_str().unwrap();
    let saved = wardmesh(&["snapshot", "save", file, "--server", &servers[1]]);
    // What is acknowledged from here on is lost with the nodes.
    go_on(&sites);
    (0..NODES).for_each(|node| world.kill(node));
    let before = Ledger::read(&site.files.ledger);

    (0..NODES).for_each(|node| world.mesh.wipe_node(node).unwrap());
    let restored = restore(&mut world, file);
    assert_eq!(restored["index"], saved["index"]);
    let begin = restored["index"].as_u64().unwrap() + 1_000_000_000;

    // The others join it empty, under the ids that they had.
    (1..NODES).for_each(|node| world.start(node));
    let nodes = world.mesh.nodes();
    let (second, third) = (&nodes[1].raft_address, &nodes[2].raft_address);
    let add = ["cluster", "add", second, third, "--timeout", "120", "--server", &servers[0]];
    assert_eq!(wardmesh(&add).as_array().unwrap().len(), 2);
    assert_eq!(wardmesh(&add), Value::Array(Vec::new()), "members stay as they are");
    wardmesh(&["status", "--wait", "--server", &servers[2]]);

    feed.drain();
    world.settle();
    let ledger = Ledger::read(&site.files.ledger);
    assert!(!ledger.readopted.is_empty(), "nothing was acknowledged after the backup");
    let held: BTreeMap<Place, u64> =
        ledger.promised.into_iter().filter(|(place, _)| !before.acked.contains(place)).collect();
    for node in 0..NODES {
        let (events, history_from) = world.events(node, site.files.sensor);
        assert!(history_from > begin || node > 0, "{history_from}");
        assert!(judge::held(&events) == held, "node {node} has others than the sensor held");
    }
    let findings = world.get(0, "/api/v1/findings", &[]);
    let rules = findings["data"].as_array().unwrap().iter().map(|finding| &finding["rule"]);
    let said: Vec<_> = rules.filter(|rule| rule.as_str().unwrap().contains("sensor-")).collect();
    assert!(said.is_empty(), "the sensor is neither an older image nor a clone: {said:?}");
}

#[test]
fn what_one_node_has_is_enough_where_the_others_are_lost() {
    let mut world = World::found();
    let sites = [world.site(&scenario("a", 26, 5, 1))];
    world.replay_whole(&sites);
    world.settle();
    let devices = |world: &World| world.get(0, "/api/v1/devices", &[])["data"].clone();
    let known = devices(&world);
    let left = world.mesh.nodes()[2].data.clone();
    let file = world.folder().join("left.snapshot");
    let arguments =
        ["cluster", "recover", file.to_str().unwrap(), "--data", left.to_str().unwrap()];
    let running = Command::new(PROGRAM).args(arguments).output().unwrap();
    assert!(!running.status.success(), "the node runs");

    (0..NODES).for_each(|node| world.kill(node));
    (0..2).for_each(|node| world.mesh.wipe_node(node).unwrap());
    let saved = wardmesh(&arguments);
    let restored = restore(&mut world, file.to_str().unwrap());
    assert_eq!((&restored["index"], &restored["digest"]), (&saved["index"], &saved["digest"]));
    assert_eq!(devices(&world), known);
    let acked = Ledger::read(&sites[0].files.ledger).acked.len();
    let path = format!("/api/v1/sensors/{}", sites[0].files.sensor);
    assert_eq!(world.get(0, &path, &[])["batches"], acked);
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn the_audit_log_beyond_the_state_is_listed_restored_and_fetched_by_a_new_node() {
    let mut world = World::found();
    let leader = &world.mesh.nodes()[world.leader()];
    std::thread::scope(|scope| {
        for writer in 0..64 {
            scope.spawn(move || {
                let client = leader.client();
                for title in 0..1_200 {
                    let site = serde_json::json!({"site": format!("s{writer}"), "title": title.to_string()});
                    wait_until("a change", || client.post("/api/v1/sites", &site).is_ok());
                }
            });
        }
    });
    let servers = Vec::from_iter(
        world.mesh.nodes().iter().map(|node| format!("http://{}", node.http_address)),
    );
    let chain = wardmesh(&["audit", "verify", "--server", &servers[1]]);
    assert!(chain["first"] == 1 && chain["entries"].as_u64() >= Some(76_800), "{chain}");
    let file = world.folder().join("backup.snapshot");
    let file = file.to_str().unwrap();
    wardmesh(&["snapshot", "save", file, "--server", &servers[2]]);
    assert_eq!(wardmesh(&["snapshot", "verify", file])["whole_audit_log"], true);

    (0..NODES).for_each(|node| world.kill(node));
    (0..NODES).for_each(|node| world.mesh.wipe_node(node).unwrap());
    restore(&mut world, file);
    world.start(1);
    let second = &world.mesh.nodes()[1].raft_address;
    wardmesh(&["cluster", "add", second, "--timeout", "120", "--server", &servers[0]]);
    wait_until("the new node has the oldest file", || {
        world.data(1, "store/audit/00000000000000000000.audit").exists()
    });
    for server in &servers[..2] {
        let hash = chain["hash"].as_str().unwrap();
        assert_eq!(
            wardmesh(&["audit", "verify", "--contains", hash, "--server", server])["first"],
            1
        );
    }
}

#[test]
fn a_node_with_only_the_required_keys_lets_loopback_found_the_cluster_and_grant_nothing() {
    let mut world = World::found_small();
    world.kill(0);
    let config = &world.mesh.nodes()[0].config;
    let text = std::fs::read_to_string(config).unwrap().replace("trust_loopback = true\n", "");
    std::fs::write(config, text).unwrap();
    let server = format!("http://{}", world.mesh.nodes()[0].http_address);
    let run = |line: &str| {
        let output =
            Command::new(PROGRAM).args(line.split(' ')).args(["--server", &server]).output();
        output.unwrap().status.code()
    };
    let grant = "credentials create --for intruder --role admin";
    for is_new in [false, true] {
        if is_new {
            world.kill(0);
            world.mesh.wipe_node(0).unwrap();
        }
        world.mesh.start_node(0).unwrap();
        if is_new {
            wait_until("the first token", || run("cluster init --expect 1") == Some(0));
        }
        wait_until("the refusal", || {
            let code = run(grant);
            assert_ne!(code, Some(0));
            code == Some(4)
        });
    }
}
