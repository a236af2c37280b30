//! A replica whose state differs from the others' is found while the cluster runs.

use std::process::{Command, Output};
use std::sync::Arc;

use serde_json::Value;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::{self, Action, DefineSite};
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_node::replica::{Replica, Rows};
use wardmesh_raft::snapshot::Snapshots;
use wardmesh_raft::state_machine::Machine;

use crate::harness::{PROGRAM, World, wait_until};

struct NoStore;

impl Rows for NoStore {
    fn commit(&self, _: u64, _: Vec<AppliedBatch>) {}
}

fn cli(world: &World, node: usize, arguments: &[&str]) -> Output {
    let server = format!("http://{}", world.mesh.nodes()[node].http_address);
    let mut command = Command::new(PROGRAM);
    command.args(arguments).args(["-o", "json", "--server", &server]).output().unwrap()
}

/// Restarts a node from a well-formed snapshot that holds a site which was never committed.
fn diverge(world: &mut World, node: usize) {
    assert!(cli(world, node, &["cluster", "snapshot"]).status.success());
    world.mesh.stop_node(node).unwrap();
    let snapshots = Snapshots::open(&world.data(node, "raft/snapshots")).unwrap();
    let current = snapshots.current().unwrap();
    let index = current.meta.last_log_id.unwrap().index;
    let replica = Replica::new(Arc::new(NoStore));
    replica.restore(index, &mut current.snapshot.state().unwrap()).unwrap();
    let action = Action::DefineSite(DefineSite {
        tenant: TenantId::default_tenant(),
        site: "phantom".parse().unwrap(),
        title: "Phantom".into(),
    });
    replica.apply(index, Some(&command::Command::new(Timestamp::default(), action)));
    snapshots.write(&current.meta, &*replica.freeze()).unwrap();
    world.start(node);
}

fn await_mismatches(world: &World, expected: [u64; 3]) {
    wait_until(&format!("digest mismatches of {expected:?}"), || {
        world.running().into_iter().zip(expected).all(|(node, mismatches)| {
            world.metric(node, "wardmesh_state_digest_peers") == 2
                && world.metric(node, "wardmesh_state_digest_mismatches") == mismatches
        })
    });
}

/// The exit code of `doctor` and its verdict on each node's digest.
fn doctor(world: &World) -> (Option<i32>, Vec<Value>) {
    let output = cli(world, 0, &["doctor"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    let digests = findings.filter(|finding| finding["check"] == "digest");
    (output.status.code(), digests.map(|finding| finding["verdict"].clone()).collect())
}

#[test]
fn a_diverged_replica_is_reported_until_it_is_replaced() {
    let mut world = World::found();
    await_mismatches(&world, [0, 0, 0]);
    assert_eq!(doctor(&world), (Some(0), vec!["good".into(); 3]));

    diverge(&mut world, 2);
    await_mismatches(&world, [1, 1, 2]);
    assert_eq!(doctor(&world), (Some(1), vec!["bad".into(); 3]));

    world.mesh.stop_node(2).unwrap();
    let new = world.mesh.add_node(4).unwrap();
    let address = &world.mesh.nodes()[new].raft_address;
    let replaced = cli(&world, 0, &["cluster", "replace", "3", "--yes", "--with", address]);
    assert!(replaced.status.success(), "{}", String::from_utf8_lossy(&replaced.stderr));
    await_mismatches(&world, [0, 0, 0]);
    assert_eq!(doctor(&world), (Some(0), vec!["good".into(); 3]));
}
