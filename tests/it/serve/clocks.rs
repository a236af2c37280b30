//! Wrong clocks and long outages, on one node and on three.

use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_tests::ground::clock_variables;

use super::browser::Person;
use super::*;
use crate::harness::left_out;

const HOUR: i64 = 3_600;
const DAY: i64 = 24 * HOUR;

impl Machine {
    /// A machine whose server has a clock that can be set. Its other commands keep the true time.
    fn with_clock(test: &str) -> Option<Self> {
        let mut machine = Self::new();
        let Some(variables) = clock_variables(machine.folder.path(), &machine.path("clock")) else {
            left_out(test, "needs libfaketime");
            return None;
        };
        machine.variables = variables;
        machine.set_clock(0);
        Some(machine)
    }

    fn set_clock(&self, offset: i64) {
        fs::write(self.path("clock.new"), format!("{offset:+}s\n")).unwrap();
        fs::rename(self.path("clock.new"), self.path("clock")).unwrap();
    }
}

fn time(value: &Value) -> Timestamp {
    value.as_str().unwrap_or_default().parse().unwrap_or_default()
}

fn is_at(value: &Value, offset: i64) -> bool {
    (time(value).offset_from(clock::now()) / 1_000_000_000 - offset).abs() < 120
}

#[track_caller]
fn await_calendar(server: &Server<'_>, offset: i64) {
    wait_until("the calendar", || is_at(&server.get("faults")["calendar"], offset));
}

#[test]
fn one_node_recovers_from_a_start_with_its_clock_ahead() {
    let Some(machine) = Machine::with_clock("one_node_recovers") else { return };
    let server = machine.serve(LISTEN);
    let person = Person::enrol(&server);
    let token = server.ask("credentials create --role viewer --for script --ttl 1h");
    fs::write(machine.path("token"), token["token"].as_str().unwrap()).unwrap();
    server.stop();

    machine.set_clock(10 * HOUR);
    let server = machine.serve(REPLAY);
    let use_token =
        |code| machine.run(&format!("whoami --server {} --token-file token", server.url()), code);
    use_token(4);
    assert!(!person.can_sign_in(&server));
    assert!(
        server.failures().contains("clock: the clock is 10 hours ahead"),
        "{}",
        server.failures()
    );
    server.await_events(machine.expected_events());
    for offset in [3_650 * DAY, 0] {
        machine.set_clock(offset);
        await_calendar(&server, offset);
    }

    assert!(person.can_sign_in(&server));
    use_token(0);
    assert!(is_at(&server.get("audit")["data"][0]["at"], 0));
    wait_until("doctor passes", || server.failures().is_empty());
    let corrected = clock::now().plus(Duration::from_secs(1));
    wait_until("a remote sensor accepts the node", || {
        let ends = server.ask("doctor")["findings"].take();
        ends.as_array().unwrap().iter().all(|one| one["figures"]["days"].as_i64() < Some(400))
    });
    replay_remotely(&server, &Machine::new());
    assert!(
        time(&server.get("faults")["log_time"]) > corrected.shifted(3_649 * DAY * 1_000_000_000)
    );
    assert!(!server.get("flows?since=2026-01-01")["data"].as_array().unwrap().is_empty());

    machine.set_clock(-20 * 365 * DAY);
    wait_until("the impossible date", || server.failures().contains("behind the cluster's time"));
    assert!(is_at(&server.get("faults")["calendar"], 0));
}

#[test]
fn after_fourteen_months_the_same_sensor_delivers_again() {
    let Some(machine) = Machine::with_clock("after_fourteen_months") else { return };
    machine.serve(LISTEN).stop();
    machine.set_clock(426 * DAY);
    let server = machine.serve(REPLAY);
    server.await_events(machine.expected_events());
    assert_eq!(server.ask("sensors list").as_array().unwrap().len(), 1);
}

#[test]
fn three_nodes_follow_only_a_majority_and_in_both_directions() {
    let [Some(first), Some(second), Some(third)] =
        [(); 3].map(|()| Machine::with_clock("three_nodes_follow"))
    else {
        return;
    };
    let leader = first.serve(LISTEN);
    let person = Person::enrol(&leader);
    let others = [&second, &third].map(|machine| leader.add_node(machine));
    for offset in [10 * HOUR, -10 * HOUR] {
        first.set_clock(offset);
        let relation = if offset > 0 { "ahead of the cluster's" } else { "behind the cluster's" };
        wait_until("the leader's fault", || leader.failures().contains(relation));
        let applied = || others[0].get("cluster")["applied"].as_u64().unwrap_or_default();
        let before = applied();
        wait_until("further ticks", || applied() > before + 5);
        assert!(is_at(&others[0].get("faults")["calendar"], 0));
    }
    for offset in [10 * HOUR, -HOUR, 0] {
        [&first, &second, &third].iter().for_each(|machine| machine.set_clock(offset));
        others.iter().for_each(|node| await_calendar(node, offset));
    }
    wait_until("doctor passes", || leader.failures().is_empty());
    drop(leader);
    wait_until("a new leader", || others[0].ask("sites list").is_array());
    assert!(person.can_sign_in(&others[0]));
    assert!(is_at(&others[1].get("faults")["calendar"], 0));
}
