//! A watched list matches later traffic exactly once across a failover, and no more after it ends.

use std::process::Command;

use serde_json::Value;

use crate::harness::{PROGRAM, World, scenario, wait_until};

fn cli(world: &World, line: &str) -> Value {
    let server = format!("http://{}", world.mesh.nodes()[world.leader()].http_address);
    let mut command = Command::new(PROGRAM);
    command.current_dir(world.folder()).args(line.split(' '));
    let output = command.args(["--server", &server, "-o", "json"]).output().unwrap();
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn counts(hunt: &Value) -> Vec<u64> {
    hunt["hits"].as_array().unwrap().iter().map(|hit| hit["count"].as_u64().unwrap()).collect()
}

#[test]
fn a_watch_matches_new_traffic_across_a_failover() {
    let mut world = World::found();
    let [first, second] = ["a", "b"].map(|name| world.site(&scenario(name, 10, 1, 10)));
    std::fs::write(world.folder().join("list.txt"), "# ranges\n10.0.0[.]0/8\nevil[.]example\n")
        .unwrap();
    let [kept, stopped] = ["", " --lookup"].map(|flag| {
        cli(&world, &format!("hunts start --file list.txt --watch{flag}"))["id"].clone()
    });
    world.replay_whole(&[first]);
    cli(&world, &format!("hunts stop {stopped}"));
    let leader = world.leader();
    world.kill(leader);
    world.leader();
    world.start(leader);
    world.replay_whole(&[second]);

    let expected = counts(&cli(&world, "hunts start --file list.txt --lookup --wait"));
    assert_eq!(expected.len(), 2);
    wait_until("the watch has every match", || {
        counts(&cli(&world, &format!("hunts get {kept}"))) == expected
    });
    assert_eq!(counts(&cli(&world, &format!("hunts get {stopped}"))), expected[..1]);
    let id = cli(&world, "list findings --filter rule:indicator-seen")[0]["id"].take();
    let finding = cli(&world, &format!("findings get {}", id.as_str().unwrap()));
    assert_eq!(finding["count"], expected.iter().sum::<u64>());
    assert_eq!(
        cli(&world, &format!("events get {}", finding["evidence"][0].as_str().unwrap()))["site"],
        "a"
    );
    assert_eq!(cli(&world, "findings resolve --rule indicator-seen")["updated"], 1);
    world.settle();
}
