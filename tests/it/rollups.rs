//! Traffic totals stay the same through a crash, the loss of the archive, a new member and a restore.

use serde_json::Value;

use crate::harness::{NODES, World, scenario, wait_until};
use crate::restore::{restore, wardmesh};

fn flows(world: &World, node: usize) -> Option<Value> {
    let answer = world.try_get(node, "/api/v1/flows", &[("since", "2020-01-01T00:00:00Z")]).ok()?;
    let totals = answer["data"].as_array()?.iter().map(|row| {
        Value::from_iter(["peer", "port", "flows", "bytes"].map(|member| row[member].clone()))
            .to_string()
    });
    let mut totals: Vec<_> = totals.collect();
    totals.sort();
    answer["meta"]["history_from"].is_null().then(|| totals.into())
}

#[test]
fn rollups_outlive_the_archive_and_reach_a_new_node_and_a_backup() {
    let mut world = World::found_as(|_, config| {
        config.insert(
            "retention".to_owned(),
            "archive_bytes = 1\nsnapshot_entries = 10\nlaggard_bytes = 0"
                .parse::<toml::Table>()
                .unwrap()
                .into(),
        );
    });
    let site = world.site(&scenario("a", 26, 3, 1));
    world.replay_whole(std::slice::from_ref(&site));
    let expected = flows(&world, 0).filter(|totals| totals[50].is_string());
    assert!(expected.is_some());
    wait_until("the events have left every archive", || {
        (0..NODES).all(|node| {
            world.mesh.nodes()[node].client().post("/api/v1/cluster/snapshot", &Value::Null).is_ok()
                && world.events(node, site.files.sensor).0.is_empty()
        })
    });
    world.restart(1);
    wait_until("a restarted node has the same totals", || flows(&world, 1) == expected);

    (0..NODES).for_each(|node| world.kill(node));
    for node in [0, 1] {
        std::fs::remove_dir_all(world.data(node, "store/rollups")).unwrap();
        world.mesh.start_node(node).unwrap();
    }
    wait_until("two nodes without rollups have a quorum", || {
        world.try_get(0, "/api/v1/sites", &[("consistency", "linearizable")]).is_ok()
    });
    // They ask each other twice a second at first.
    std::thread::sleep(std::time::Duration::from_secs(2));
    let refusal = world.try_get(0, "/api/v1/cluster/rollups", &[]).unwrap_err();
    assert!(refusal.to_string().contains("still building"), "{refusal}");
    world.start(2);
    wait_until("the silent peer is asked again", || flows(&world, 0) == expected);

    let new = world.mesh.add_node(4).unwrap();
    let server = |node: usize| format!("http://{}", world.mesh.nodes()[node].http_address);
    wardmesh(&[
        "cluster",
        "add",
        &world.mesh.nodes()[new].raft_address,
        "--timeout",
        "120",
        "--server",
        &server(0),
    ]);
    wait_until("a new node has the same totals", || flows(&world, new) == expected);

    let file = world.folder().join("backup.snapshot").display().to_string();
    wardmesh(&["snapshot", "save", &file, "--rollups", "--server", &server(new)]);
    assert_eq!(wardmesh(&["snapshot", "verify", &file])["rollups"], true);
    (0..=new).for_each(|node| world.kill(node));
    world.mesh.wipe_node(0).unwrap();
    restore(&mut world, &file);
    wait_until("a restored node has the same totals", || flows(&world, 0) == expected);
}
