//! Scanners' results on an address that changes hands.

use std::time::Duration;

use super::cluster::Cluster;
use super::traffic::{CLIENT, Traffic};

#[test]
fn a_result_joins_the_device_that_held_the_address_then() {
    let traffic = Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7");
    let traffic =
        traffic.after(Duration::from_hours(48)).client([0, 0x1b, 0x21, 7, 7, 7], CLIENT, 64);
    let events = traffic.own_report(11, "Model 8").events();
    let cluster = Cluster::of(&events);
    let hour = Duration::from_hours(1);
    for (number, event, model) in [(1, events.first(), "Model 7"), (2, events.last(), "Model 8")] {
        let at = event.unwrap().observed_at.plus(hour).to_rfc3339_millis();
        let report = format!("Plugin ID,Risk,Host,Name\n{number},High,{CLIENT},A\n");
        cluster.upload(&format!("scans/import?at={at}"), &report);
        let rows = cluster.list(&format!("exposures?advisory=NESSUS-{number}"));
        let [row] = &rows[..] else { panic!("{rows:?}") };
        let device = cluster.get(&format!("devices/{}", row["device"].as_str().unwrap()));
        assert_eq!(device["model"], model);
    }
}

#[test]
fn a_result_for_a_nat_does_not_join_the_unit_behind_it() {
    let mut cluster =
        Cluster::of(&Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7").events());
    for (number, kind, joined) in [(1, "single", 1), (2, "relay", 0)] {
        cluster.post("networks/uses", &serde_json::json!({"address": CLIENT, "use": kind}));
        cluster.offline.settle();
        let report = format!(
            "Plugin ID,Risk,Host,Name\n{number},High,{CLIENT},A\n{number},High,10.0.0.10,A\n"
        );
        cluster.upload("scans/import", &report);
        let rows = cluster.list(&format!("exposures?advisory=NESSUS-{number}"));
        assert_eq!(rows.len(), 1 + joined, "{kind}");
    }
}

#[test]
fn a_result_waits_for_a_host_that_is_not_known_yet() {
    let known = Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7").events();
    let mut cluster = Cluster::of(&known);
    let at = known[0].observed_at.plus(Duration::from_mins(1)).to_rfc3339_millis();
    let report = format!("Plugin ID,Risk,Host,Name\n1,High,{CLIENT},A\n2,High,10.0.0.11,B\n");
    assert_eq!(cluster.upload(&format!("scans/import?at={at}"), &report)["unmatched"], 1);
    cluster.follow_up();
    assert_eq!(cluster.list("scans")[0]["waiting"], 1);
    assert_eq!(cluster.list("exposures").len(), 1);

    cluster
        .replay("a", &Traffic::local("10.0.0.11", "10.0.0.10").own_report(11, "Model 8").events());
    cluster.offline.settle();
    cluster.follow_up();
    assert_eq!(cluster.list("exposures?advisory=NESSUS-2")[0]["ip"], "10.0.0.11");
    assert_eq!(cluster.list("scans")[0]["waiting"], 0);
}
