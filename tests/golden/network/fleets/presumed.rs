//! A host without a class in a clinical network is protected like a medical device.

use super::*;

const ZONES: [(&str, &str); 3] =
    [("10.20.1.0/24", "clinical"), ("10.22.1.0/24", "office"), ("10.9.0.0/16", "server")];

fn unidentified(cluster: &Cluster) -> Value {
    cluster.list("figures").into_iter().find(|figure| figure["key"] == "unidentified").unwrap()["value"].clone()
}

#[test]
fn attacks_on_unnamed_pumps_have_the_severity_of_those_on_named_ones() {
    let [named, presumed] = [|events| events, anonymous].map(|rewrite| {
        let mut cluster = learned(&ZONES, &rewrite(events("quiet")));
        assert_eq!(cluster.alarms(), [""; 0]);
        play(&mut cluster, &rewrite(events("acts")));
        play(&mut cluster, &[]);
        cluster.offline.settle();
        cluster.alarms()
    });
    assert_eq!(presumed, named);
    let count = |start: &str| presumed.iter().filter(|line| line.starts_with(start)).count();
    let counts = [
        "medium remote-administration",
        "medium unapproved-remote-access",
        "medium new-outside-peer",
    ]
    .map(count);
    assert_eq!(counts, [2, 1, 1], "{presumed:#?}");
}

#[test]
fn the_presumption_follows_the_zone_and_ends_with_a_class() {
    let cluster = Cluster::of(&anonymous(events("pump-network")));
    let presumed = || {
        let state = cluster.offline.state();
        state.devices_of_all(None).filter(|device| device.is_presumed_equipment()).count()
    };
    assert_eq!((presumed(), unidentified(&cluster)), (0, json!(0)));
    cluster.set_zone("10.20.1.0/24", "clinical");
    assert_eq!((presumed(), unidentified(&cluster)), (12, json!(12)));
    assert_eq!(cluster.list("devices?category=medical"), [Value::Null; 0]);
    cluster.answer_fleet(&cluster.fleet_questions()[0], "infusion-pump");
    assert_eq!((presumed(), unidentified(&cluster)), (1, json!(1)));
    cluster.set_zone("10.20.1.0/24", "office");
    assert_eq!((presumed(), unidentified(&cluster)), (0, json!(0)));
}
