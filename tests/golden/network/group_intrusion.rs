//! An intrusion that goes from one hospital through the data centre to another, and the responses to it.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::Party;
use wardmesh_domain::state::testkit;
use wardmesh_simulator::Group;

use super::cluster::Cluster;
use super::group::{START, captures};

/// The group after ordinary traffic a week earlier, and three hours with the intrusion.
fn attacked() -> Cluster {
    Cluster::prepared("attacked group", || {
        let usual = Group::new(1, 40, 10, START.minus(Duration::from_hours(7 * 24)));
        let attacked = Group {
            intrusion_minute: Some(0),
            rate_per_mille: 30,
            ..Group::new(1, 40, 180, START)
        };
        let (mut cluster, usual) = (Cluster::new(), captures(&usual));
        let sensors = Vec::from_iter(usual.iter().map(|(site, _)| cluster.add_sensor(site)));
        sensors.iter().zip(&usual).for_each(|(id, (_, events))| cluster.ingest(*id, events));
        cluster.offline.end_learning();
        for (id, (_, events)) in sensors.iter().zip(captures(&attacked)) {
            cluster.ingest(*id, &events);
        }
        cluster.offline.settle();
        cluster
    })
}

fn incident(cluster: &Cluster) -> Value {
    let incidents = cluster.list("findings?rule=incident&status=open");
    let [incident] = &incidents[..] else { panic!("{:#?}", cluster.alarms()) };
    incident.clone()
}

#[test]
fn it_is_one_incident_with_its_origin_first() {
    let cluster = attacked();
    let incident = incident(&cluster);
    assert_eq!(incident["sites"], json!(["north", "centre", "south"]));
    let step = |step: &Value| format!("{} {}", step["site"], step["rule"]).replace('"', "");
    let steps = Vec::from_iter(incident["timeline"].as_array().unwrap().iter().map(step));
    let expected = [
        "north beacon",
        "north password-attack",
        "north host-scan",
        "north remote-administration",
        "centre remote-administration",
        "south beacon",
        "south remote-administration",
    ];
    assert_eq!(steps, expected, "{:#?}", cluster.alarms());
    assert_eq!(
        cluster.get_at("centre", "findings?rule=password-attack").1["data"][0]["read_only"],
        true
    );
    let rules = cluster.findings();
    let is_false = |rule: &str| rule == "campaign" || rule.starts_with("identity");
    assert!(!rules.iter().any(|rule| is_false(rule.as_str().unwrap())), "{rules:?}");
}

#[test]
fn one_block_covers_its_sites_and_spares_the_server_that_they_need() {
    let cluster = attacked();
    let incident = incident(&cluster);
    let id = incident["id"].as_str().unwrap();
    let steps = incident["timeline"].as_array().unwrap();
    let source = |site: &str| {
        let ip = &steps.iter().find(|step| step["site"] == site).unwrap()["source"]["ip"];
        ip.as_str().unwrap().to_owned()
    };
    let [north, server, south] = ["north", "centre", "south"].map(source);

    let consequences = cluster.get(&format!("findings/{id}/consequences"));
    assert_eq!(consequences["refusal"], Value::Null);
    assert_eq!(consequences["blocked"].as_array().unwrap().len(), 2, "{consequences}");
    assert_eq!(consequences["cautions"].as_array().unwrap().len(), 1, "{consequences}");
    let pumps = cluster.list("devices?class=infusion-pump&limit=1000").len();
    let dependents = consequences["dependents"].as_array().unwrap();
    let counted = dependents.iter().find(|one| one["class"] == "infusion-pump").unwrap();
    assert_eq!(counted["count"], pumps, "{consequences}");

    let (status, answer) =
        cluster.request_as(None, &format!("POST findings/{id}/block"), &json!({}));
    assert_eq!(status, 200, "{answer}");
    let bindings = &cluster.get(&format!("policies/block-{id}"))["definition"]["bindings"];
    for (site, offender) in [("north", &north), ("centre", &north), ("south", &south)] {
        let blocked = bindings[site]["role:offender"].to_string();
        assert!(blocked.contains(offender) && !blocked.contains(&server), "{site}: {bindings}");
    }
}

#[test]
fn an_actor_that_a_device_began_to_use_during_the_incident_is_spared() {
    let mut cluster = attacked();
    let incident = incident(&cluster);
    let steps = incident["timeline"].as_array().unwrap();
    let actor = &steps.iter().find(|step| step["site"] == "south").unwrap()["source"];
    let pump = cluster.list("devices?site=south&class=infusion-pump").remove(0);
    let [client, server] = [&pump["ips"][0], &actor["ip"]]
        .map(|ip| Party { ip: ip.as_str().unwrap().parse().ok(), ..Party::default() });
    let mut call = testkit::flow(client, server, 2_575, 0, 900);
    call.observed_at = START.plus(Duration::from_mins(50));
    let sensor = cluster.offline.sensor(&"south".parse().unwrap()).unwrap();
    cluster.ingest(sensor, &[call]);
    let consequences =
        cluster.get(&format!("findings/{}/consequences", incident["id"].as_str().unwrap()));
    assert_eq!(consequences["blocked"].as_array().unwrap().len(), 1, "{consequences}");
    assert!(
        consequences["cautions"].to_string().contains("serves other devices"),
        "{consequences}"
    );
}

#[test]
fn a_step_onto_another_sites_server_blocks_its_source() {
    let cluster = attacked();
    let steps = cluster.list("findings?rule=remote-administration");
    let step = steps.iter().find(|one| one["sites"] == json!(["north", "centre"])).unwrap();
    let id = step["id"].as_str().unwrap();
    cluster.post(&format!("findings/{id}/block"), &json!({}));
    let bindings = &cluster.get(&format!("policies/block-{id}"))["definition"]["bindings"];
    for site in ["north", "centre"] {
        assert_eq!(bindings[site]["role:offender"], json!([step["source"]["ip"]]), "{bindings}");
    }
}

#[test]
fn a_review_names_another_sites_server_only_to_those_who_may_see_it() {
    let cluster = attacked();
    cluster.post("policies/pumps/learn", &json!({"class": "infusion-pump", "level": "contain"}));
    cluster.post("policies/pumps/simulate", &json!({}));
    let server =
        cluster.inventory().one("ips", "10.9.0.7")["hostnames"][0].as_str().unwrap().to_owned();
    let path = "policies/pumps/review?site=south";
    assert!(cluster.get(path)["groups"].to_string().contains(&server));
    for path in [path, "policies/pumps"] {
        let (status, body) = cluster.get_at("south", path);
        assert_eq!(status, 200, "{body}");
        assert!(!body.to_string().contains(&server), "{body}");
    }
}
