//! Fourteen days of three routed hospitals, with and without attacks.

use serde_json::json;
use wardmesh_simulator::Episode::*;
use wardmesh_simulator::{Scenario, View};

use super::cluster::Cluster;
use super::hospital::Hospital;

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn normal_days_are_quiet_and_each_attack_is_reported_once() {
    let mut cluster = Cluster::at(Scenario::of_site("north", 1).start);
    let sites = [("north", View::Routed), ("south", View::MirroredTwice), ("west", View::Routed)];
    let mut hospitals =
        sites.map(|(site, view)| Hospital::new(&mut cluster, Scenario::of_site(site, 1), view));
    for (site, _) in sites {
        cluster.post(
            "detection/hosts",
            &json!({"address": "10.20.0.252", "role": "scanner", "site": site}),
        );
    }
    for day in 1..=14 {
        hospitals.iter_mut().for_each(|hospital| hospital.live_a_day(&mut cluster, &[]));
        cluster.offline.settle();
        assert_eq!(cluster.alarms(), [""; 0], "day {day}");
    }
    let noticed = cluster.findings();
    for rule in [
        "host-scan",
        "port-scan",
        "arp-scan",
        "second-dhcp-server",
        "address-conflict",
        "identity-vendor-duplicate",
    ] {
        assert!(noticed.contains(&json!(rule)), "no episode triggered {rule}: {noticed:?}");
    }

    let [north, south, west] = &mut hospitals;
    for _ in 0..2 {
        north.live_a_day(&mut cluster, &[Worm, Hl7Leak]);
        south.live_a_day(&mut cluster, &[RogueDhcp]);
        west.live_a_day(&mut cluster, &[TitleSweep]);
        cluster.offline.settle();
    }
    let expected = [
        format!("high clinical-data-in-clear north {}", north.address_of("hl7-1")),
        format!("high dicom-title-sweep west {}", west.address_of("research-1")),
        format!("high host-scan north {}", north.address_of("pc-1")),
        "high second-dhcp-server south 10.20.3.252".to_owned(),
    ];
    assert_eq!(cluster.alarms(), expected);
}
