//! Documents on real nodes: a kind that they do not know, and the record of the latest backup.

use std::io::{self, Write};
use std::path::Path;
use std::process::Command as Process;

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{Batch, Change, Content, Document};
use wardmesh_raft::snapshot::{SnapshotFile, Snapshots};
use wardmesh_raft::state_machine::Frozen;

use crate::harness::{NODES, PROGRAM, World, wait_until};
use crate::restore::{restore, wardmesh};

const KIND: &str = "of-a-later-release";

struct Image(State);

impl Frozen for Image {
    fn apply_version(&self) -> u16 {
        self.0.apply_version()
    }

    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        self.0.write(out).map_err(io::Error::other)
    }
}

fn state_in(backup: &Path) -> State {
    State::read_to_end(&mut SnapshotFile::open(backup).unwrap().snapshot.state().unwrap()).unwrap()
}

fn unknown_in(backup: &Path) -> Option<Document> {
    state_in(backup).document(&TenantId::default_tenant(), KIND, "key").cloned()
}

/// Adds a document to a backup, as a later release would have.
fn add_unknown(backup: &Path, drafts: &Path) {
    let mut state = state_in(backup);
    let content =
        Content { sites: Vec::new(), expires_at: None, version: 9, body: (0..=255).collect() };
    let change =
        Change { kind: KIND.into(), key: "key".into(), expected: None, content: Some(content) };
    let intent = Intent::WriteDocuments(Batch::new(None, vec![change]));
    let index = state.applied() + 1;
    state.apply(index, &Command::new(state.at(), intent.into_action(TenantId::default_tenant())));
    let mut meta = SnapshotFile::open(backup).unwrap().meta;
    meta.last_log_id.as_mut().unwrap().index = index;
    let written = Snapshots::open(drafts).unwrap().write(&meta, &Image(state)).unwrap();
    std::fs::copy(written.snapshot.path(), backup).unwrap();
}

fn server(world: &World, node: usize) -> String {
    format!("http://{}", world.mesh.nodes()[node].http_address)
}

#[test]
fn an_unknown_kind_survives_a_restore_a_snapshot_and_a_replacement() {
    let mut world = World::found();
    let new = world.mesh.add_node(4).unwrap();
    let [first, second] = ["first", "second"].map(|name| world.folder().join(name));
    wardmesh(&["snapshot", "save", first.to_str().unwrap(), "--server", &server(&world, 0)]);
    add_unknown(&first, &world.folder().join("drafts"));
    let stored = unknown_in(&first).unwrap();

    (0..NODES).for_each(|node| world.kill(node));
    (0..NODES).for_each(|node| world.mesh.wipe_node(node).unwrap());
    restore(&mut world, first.to_str().unwrap());
    (1..NODES).for_each(|node| world.start(node));
    let raft = |node: usize| world.mesh.nodes()[node].raft_address.clone();
    let (addresses, leader) = ([1, 2, new].map(raft), server(&world, 0));
    wardmesh(&[
        "cluster",
        "add",
        &addresses[0],
        &addresses[1],
        "--timeout",
        "120",
        "--server",
        &leader,
    ]);
    wardmesh(&["cluster", "snapshot", "--server", &leader]);
    world.kill(2);
    let lost = world.mesh.nodes()[2].id.to_string();
    wardmesh(&["cluster", "replace", &lost, "--with", &addresses[2], "--yes", "--server", &leader]);

    wardmesh(&["snapshot", "save", second.to_str().unwrap(), "--server", &server(&world, new)]);
    assert_eq!(unknown_in(&second), Some(stored));
}

#[test]
fn status_and_doctor_show_the_latest_backup_on_every_node() {
    let world = World::found();
    let printed = |command: &str| {
        let arguments = [command, "--server", &server(&world, 2)];
        String::from_utf8(Process::new(PROGRAM).args(arguments).output().unwrap().stdout).unwrap()
    };
    assert!(printed("doctor").contains("! backup: none recorded"));
    let file = world.folder().join("backup");
    let saved =
        wardmesh(&["snapshot", "save", file.to_str().unwrap(), "--server", &server(&world, 1)]);
    let latest = || world.get(2, "/api/v1/cluster", &[])["latest_backup"].clone();
    wait_until("the backup is recorded", || latest().is_object());
    assert_eq!((&latest()["bytes"], &latest()["index"]), (&saved["bytes"], &saved["index"]));
    let at = latest()["at"].as_str().unwrap().to_owned();
    assert!(printed("status").lines().any(|line| line.starts_with("backup") && line.contains(&at)));
    assert!(printed("doctor").contains(&format!("✓ backup: {at}, ")));
}
