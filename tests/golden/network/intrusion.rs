//! Hospitals with their ordinary IT: quiet for weeks, and one incident for an intrusion.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_simulator::Episode::{
    self, Fleets, Intrusion, IntrusionSpreads, OrdinaryIt, PumpTakeover,
};
use wardmesh_simulator::{Scenario, View};

use super::cluster::Cluster;
use super::hospital::Hospital;

/// Some days of hospitals, from a Monday.
struct Lived {
    cluster: Cluster,
    hospitals: Vec<Hospital>,
    /// The findings above low, each with its day.
    raised: Vec<(usize, Value)>,
}

/// Anonymous fleets are presumed to be equipment.
fn live(episodes: &[Episode], sites: &[&str], (seed, devices): (u64, u32), days: usize) -> Lived {
    let mut cluster = Cluster::at(Scenario::of_site("north", seed).start);
    let views = [View::Routed, View::MirroredTwice].into_iter().cycle();
    let new = |(site, view): (&&str, View)| {
        Hospital::new(&mut cluster, Scenario { devices, ..Scenario::of_site(site, seed) }, view)
    };
    let mut hospitals: Vec<_> = sites.iter().zip(views).map(new).collect();
    for site in sites {
        cluster.post(
            "detection/hosts",
            &json!({"address": "10.20.0.252", "role": "scanner", "site": site}),
        );
    }
    if episodes.contains(&Fleets) {
        hospitals.iter().for_each(|hospital| hospital.zone_wards(&cluster));
    }
    let mut raised = Vec::<(usize, Value)>::new();
    for day in 0..days {
        hospitals.iter_mut().for_each(|hospital| hospital.live_a_day(&mut cluster, episodes));
        cluster.offline.follow_behaviours().unwrap();
        cluster.offline.settle();
        for finding in
            cluster.list("findings?severity=medium&severity=high&severity=critical&limit=1000")
        {
            if raised.iter().all(|(_, known)| known["id"] != finding["id"]) {
                raised.push((day, finding));
            }
        }
    }
    Lived { cluster, hospitals, raised }
}

/// Nothing is high, and a site has at most one medium finding a week.
fn ordinary(sites: &[&str], (seed, devices): (u64, u32), days: usize) -> (Cluster, Vec<Hospital>) {
    let Lived { cluster, hospitals, raised } = live(&[OrdinaryIt], sites, (seed, devices), days);
    let list: String = raised
        .iter()
        .map(|(day, one)| {
            format!("\nday {day}: {} {} {}", one["severity"], one["title"], one["detail"])
        })
        .collect();
    for (day, finding) in &raised {
        let in_week = raised.iter().filter(|(other, one)| {
            (*day..day + 7).contains(other) && one["sites"] == finding["sites"]
        });
        assert!(finding["severity"] == "medium" && in_week.count() == 1, "seed {seed}:{list}");
    }
    (cluster, hospitals)
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn thirty_days_of_three_hospitals_are_quiet() {
    ordinary(&["north", "south", "west"], (130_363, 300), 30);
}

fn presumed(cluster: &Cluster) -> usize {
    cluster
        .offline
        .state()
        .devices_of_all(None)
        .filter(|device| device.is_presumed_equipment())
        .count()
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn thirty_days_of_presumed_equipment_add_no_finding_above_low() {
    let month = |episodes| live(episodes, &["north", "south"], (130_363, 150), 30);
    let lines = |lived: &Lived| {
        let line = |(day, one): &(usize, Value)| {
            format!("day {day}: {} {} {}", one["severity"], one["rule"], one["sites"])
        };
        let mut all = Vec::from_iter(lived.raised.iter().map(line));
        all.sort();
        all
    };
    let with_fleets = month(&[OrdinaryIt, Fleets]);
    assert!(presumed(&with_fleets.cluster) >= 100, "{}", presumed(&with_fleets.cluster));
    assert_eq!(lines(&with_fleets), lines(&month(&[OrdinaryIt])));
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn an_attack_on_presumed_equipment_is_as_severe_as_one_on_a_named_pump() {
    let [unnamed, named] = [false, true].map(|is_answered| {
        let Lived { mut cluster, mut hospitals, .. } =
            live(&[OrdinaryIt, Fleets], &["north"], (1, 60), 11);
        let before = presumed(&cluster);
        if is_answered {
            let question = cluster.list("questions?kind=look-alikes").remove(0);
            let body =
                wardmesh_console::answers::bodies(&question, &["infusion-pump"], &[]).unwrap();
            cluster.post("look-alikes", &body[0]);
            assert!(
                question["group"]["service"] == "tcp/7410" && presumed(&cluster) < before,
                "{question}"
            );
        }
        hospitals[0].live_a_day(&mut cluster, &[OrdinaryIt, Fleets, PumpTakeover]);
        cluster.offline.follow_behaviours().unwrap();
        cluster.offline.settle();
        cluster.alarms()
    });
    assert_eq!(unnamed, named);
    assert!(named.iter().any(|line| line.contains(" remote-administration")), "{named:#?}");
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn a_site_of_20_000_devices_raises_nothing_high() {
    let scenario = Scenario { devices: 20_000, minutes: 10, ..Scenario::of_site("a", 1) };
    let mut cluster = Cluster::at(scenario.start);
    let mut hospital = Hospital::new(&mut cluster, scenario.clone(), View::Routed);
    let mut frames = scenario.view_with(View::Routed, &[OrdinaryIt]).peekable();
    for until in (1..=12).map(|minute| scenario.start.plus(Duration::from_mins(minute))) {
        hospital.live(
            &mut cluster,
            std::iter::from_fn(|| frames.next_if(|(at, _)| *at < until)),
            until,
        );
        cluster.offline.follow_behaviours().unwrap();
    }
    cluster.offline.settle();
    assert_eq!(cluster.list("findings?severity=high&severity=critical"), [Value::Null; 0]);
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn an_intrusion_across_two_sites_is_one_incident_that_opens_before_a_medical_device_is_reached() {
    let (mut cluster, mut hospitals) = ordinary(&["north", "south"], (1, 60), 11);
    let start = hospitals[0].today.start;
    let captures = hospitals
        .iter()
        .zip([(View::Routed, Intrusion), (View::MirroredTwice, IntrusionSpreads)])
        .map(|(hospital, (view, episode))| {
            Scenario { minutes: 6 * 60, ..hospital.today.clone() }
                .view_with(view, &[episode, OrdinaryIt])
                .peekable()
        });
    let (mut captures, mut opened): (Vec<_>, _) = (captures.collect(), None);
    // The attack begins after three hours, and reaches the pump server an hour later.
    for minute in (2..=360).step_by(2) {
        let until = start.plus(Duration::from_mins(minute));
        for (hospital, frames) in hospitals.iter_mut().zip(&mut captures) {
            hospital.live(
                &mut cluster,
                std::iter::from_fn(|| frames.next_if(|(at, _)| *at < until)),
                until,
            );
        }
        cluster.offline.follow_behaviours().unwrap();
        if opened.is_none() {
            opened =
                cluster.list("findings?rule=incident").pop().map(|incident| (minute, incident));
        }
    }
    let (minute, first) =
        opened.unwrap_or_else(|| panic!("no incident in {:#?}", cluster.alarms()));
    assert!(
        (180..240).contains(&minute) && first["medical_reached_count"] == 0,
        "minute {minute}: {first}"
    );
    let incidents = cluster.list("findings?rule=incident");
    let [incident] = &incidents[..] else { panic!("{incidents:#?}") };
    let steps = incident["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .map(|step| format!("{} {}", step["site"], step["rule"]).replace('"', ""));
    let expected = [
        "north beacon",
        "north password-attack",
        "north host-scan",
        "north remote-administration",
        "south beacon",
        "south remote-administration",
        "south devices-silent",
    ];
    assert_eq!(Vec::from_iter(steps), expected, "{:#?}", cluster.alarms());
    assert_eq!((&incident["id"], &incident["severity"]), (&first["id"], &json!("critical")));
    assert!(incident["medical_reached_count"].as_u64() >= Some(10), "{incident}");

    let server = cluster
        .list(&format!("devices?site=north&ip={}", hospitals[0].address_of("pumps-1")))
        .remove(0);
    let shown =
        cluster.list(&format!("findings?rule=incident&device={}", server["id"].as_str().unwrap()));
    assert_eq!(shown[0]["involvement"], "answered");
    assert_eq!(shown[0]["alarm"], json!({"rank": 5, "disconnect": false}));
    let advice = shown[0]["advice"].as_array().unwrap();
    let intruder = advice.iter().find(|one| one["disconnect"] == true).unwrap();
    let intruder = intruder["host"]["device"].as_str().unwrap();
    let own = cluster.list(&format!("findings?rule=incident&device={intruder}"));
    assert_eq!(own[0]["alarm"]["disconnect"], true);

    let ids = |cluster: &Cluster| {
        Vec::from_iter(cluster.list("findings?limit=1000").iter().map(|one| one["id"].clone()))
    };
    let before = ids(&cluster);
    cluster.offline.check_behaviours().unwrap();
    assert_eq!(ids(&cluster), before, "a new leader raises nothing again");
}
