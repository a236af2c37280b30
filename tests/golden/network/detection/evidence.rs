//! Everyday work that resembles an attack, and attacks that hide behind it. Model-labelled.

use wardmesh_common::random::SplitMix64;

use super::paging::list_host;
use super::severity::{HOSPITAL, intrusion, morning};
use super::*;

/// Debian's programs, and a community hospital with an update server.
pub(super) static LAB: Baseline = Baseline::of("fleets/ordinary");
static COMMUNITY: Baseline = Baseline::of("network/policies/standing/history");

const UPDATE_SERVER: &str = "10.20.0.22";
const JUMP_HOST: &str = "10.20.0.90";
const ARCHIVE: &str = "10.20.0.20";

fn after(baseline: &Baseline, parts: &[&[Event]]) -> Cluster {
    let mut cluster = baseline.learned();
    parts.iter().for_each(|part| play(&mut cluster, part));
    cluster
}

fn open(cluster: &Cluster, rule: &str) -> Vec<String> {
    texts(&cluster.get(&format!("findings?rule={rule}&status=open"))["data"], "severity")
}

fn with_name(mut event: Event, name: &str) -> Event {
    event.attributes.push(Attribute { key: "peer.name".into(), values: vec![name.to_owned()] });
    event
}

#[test]
fn a_listed_update_server_may_install_on_all_but_domain_controllers() {
    let push = events("alarms/software-pushed-to-computers");
    assert_eq!(open(&after(&COMMUNITY, &[&push]), "remote-administration"), ["high"]);
    for (class, expected) in [
        ("workstation", vec!["low"]),
        ("ultrasound", vec!["low"]),
        ("domain-controller", vec!["high", "low"]),
    ] {
        let mut cluster = COMMUNITY.learned();
        list_host(&cluster, UPDATE_SERVER);
        cluster.post("devices/labels?ip=10.20.40.133", &json!({"labels": {"class": class}}));
        play(&mut cluster, &push);
        cluster.offline.settle();
        let mut found = open(&cluster, "remote-administration");
        found.sort();
        assert_eq!(found, expected, "{class}: {:?}", cluster.alarms());
    }
}

#[test]
fn calls_are_one_low_finding_until_they_outlast_a_meeting_or_return() {
    let call = events("alarms/video-call-on-new-service");
    let again = |minutes| later(&call, Duration::from_mins(minutes));
    for (parts, expected) in [
        (vec![call.clone()], "low"),
        (Vec::from_iter(call.chunks(20).map(<[_]>::to_vec)), "low"),
        (vec![call.clone(), again(45), again(90), again(135)], "medium"),
        (vec![call.clone(), again(24 * 60)], "medium"),
    ] {
        let cluster = after(&COMMUNITY, &Vec::from_iter(parts.iter().map(Vec::as_slice)));
        assert_eq!(open(&cluster, "beacon"), [expected], "{} parts", parts.len());
    }
}

#[test]
fn a_reading_station_may_join_a_call_and_a_scanner_may_not() {
    let call = events("alarms/video-call-on-new-service");
    let caller = call.iter().find(|one| one.kind == EventKind::Flow).unwrap().device.ip.unwrap();
    for (class, expected) in [("imaging-workstation", "low"), ("ct-scanner", "medium")] {
        let mut cluster = COMMUNITY.learned();
        cluster.post(&format!("devices/labels?ip={caller}"), &json!({"labels": {"class": class}}));
        play(&mut cluster, &call);
        let found = open(&cluster, "beacon");
        assert!(!found.is_empty() && found.iter().all(|one| one == expected), "{class}: {found:?}");
    }
}

#[test]
fn one_session_of_a_visitor_or_from_the_vpn_is_a_question_and_two_page() {
    const SCANNER: &str = "10.20.2.21";
    for (source, targets, expected) in [
        ("10.20.2.200", &[SCANNER][..], "medium"),
        ("10.50.0.7", &[SCANNER], "medium"),
        ("10.20.2.200", &[SCANNER, "10.20.2.22"], "high"),
        ("10.50.0.7", &[SCANNER, ARCHIVE], "high"),
        ("10.50.0.7", &["10.20.0.10"], "medium"),
        ("10.20.3.200", &[SCANNER], "medium"),
    ] {
        let mut cluster = HOSPITAL.learned();
        cluster.post("networks", &json!({"site": "a", "prefix": "10.50.0.0/24", "zone": "vpn"}));
        for target in targets {
            play(
                &mut cluster,
                &[flow(morning(), source, (target, 3_389, "rdp"), [90_000, 900_000])],
            );
        }
        let gravest = open(&cluster, "remote-administration").into_iter().min();
        assert_eq!(gravest.as_deref(), Some(expected), "{source} {targets:?}");
    }
}

#[test]
fn a_search_for_printers_is_a_question() {
    for (port, subnets, expected) in [(9_100, 1, "medium"), (9_100, 2, "medium"), (445, 1, "high")]
    {
        let attempts = (0..60).map(|host| {
            let target = format!("10.20.{}.{}", 8 + host % subnets, 100 + host);
            let mut event = flow(morning(), "10.20.3.35", (&target, port, ""), [60, 0]);
            event.counters.retain(|one| !one.key.starts_with("peer_"));
            event
        });
        let cluster = after(&HOSPITAL, &[&Vec::from_iter(attempts)]);
        assert_eq!(open(&cluster, "host-scan"), [expected], "{port} in {subnets}");
    }
}

#[test]
fn a_scan_makes_no_step_of_what_its_target_does() {
    let uploads = |hour| {
        flow(
            morning().plus(hours(hour)),
            "10.20.3.36",
            ("198.18.9.8", 443, "tls"),
            [900_000_000, 900],
        )
    };
    let attempts = (1..=120).map(|host| {
        flow(
            morning().plus(hours(2)),
            "10.20.3.35",
            (&format!("10.20.3.{host}"), 445, "smb"),
            [300, 300],
        )
    });
    let scan = Vec::from_iter(attempts);
    let cluster = after(&HOSPITAL, &[&[uploads(0)], &scan, &[uploads(4)]]);
    assert_eq!(open(&cluster, "incident"), [""; 0], "{:?}", cluster.alarms());
    let cluster = after(&HOSPITAL, &[&scan, &[uploads(4)]]);
    assert_eq!(open(&cluster, "incident"), [""; 0], "{:?}", cluster.alarms());
}

#[test]
fn a_listed_hosts_visit_excuses_no_upload_from_the_archive() {
    let visit = flow(morning(), JUMP_HOST, (ARCHIVE, 22, "ssh"), [9_000, 9_000]);
    let call = |minute, bytes| {
        let at = morning().plus(Duration::from_mins(minute));
        with_name(flow(at, ARCHIVE, ("198.18.9.9", 443, "tls"), [bytes, 900]), "drop.example")
    };
    let calls = Vec::from_iter((5..25).map(|minute| call(minute, 900)));
    let mut rhythm = counted(&calls[19], "periodic", [19, 1_140]);
    rhythm
        .attributes
        .push(Attribute { key: "signal.object".into(), values: vec!["drop.example".to_owned()] });
    let mut cluster = HOSPITAL.learned();
    list_host(&cluster, JUMP_HOST);
    play(&mut cluster, &[vec![visit], calls, vec![rhythm]].concat());
    assert_eq!(open(&cluster, "beacon"), ["medium"], "it may be new software");
    play(&mut cluster, &[call(30, 150_000_000)]);
    assert_eq!(open(&cluster, "unusual-upload"), ["medium"]);
    assert_eq!(open(&cluster, "incident"), [""; 0], "both are about one connection");
}

#[test]
fn a_scanner_that_queries_its_own_archive_in_bulk_is_reported() {
    let query = flow(morning(), "10.20.2.21", (ARCHIVE, 104, "dicom"), [200_000, 600_000]);
    let cluster = after(&HOSPITAL, &[&[counted(&query, "dicom-queries", [1_350, 0]), query]]);
    assert_eq!(open(&cluster, "dicom-harvesting"), ["medium"]);
}

#[test]
fn a_step_is_dated_when_its_act_began() {
    let cluster = after(&LAB, &[&events("fleets/banner-scan"), &events("alarms/rewritten-files")]);
    let steps = &cluster.list("findings?rule=incident")[0]["timeline"];
    assert_eq!(texts(steps, "rule"), ["host-scan", "mass-file-change"]);
    assert!(steps[1]["at"].to_string().contains("T04:36:2"), "{steps}");

    let copy = |hour, bytes| {
        flow(morning().plus(hours(hour)), "10.20.3.35", ("10.20.0.70", 445, "smb"), [9_000, bytes])
    };
    let cluster = after(&HOSPITAL, &[&[copy(0, 2_000_000), copy(5, 900_000_000)]]);
    let began = &cluster.list("findings?rule=unusual-transfer")[0]["detail"]["began"];
    assert!(began.to_string().contains("T14:00"), "{began}");
}

/// A connection that the server accepted, and on which the client sent nothing.
fn probe(at: Timestamp, from: &str, to: &str, port: u16) -> Event {
    let protocol =
        [(22, "ssh"), (5_900, "vnc"), (23, "telnet")].iter().find(|(own, _)| *own == port);
    let mut event = flow(at, from, (to, port, ""), [280, 260]);
    event.service.as_mut().unwrap().protocol = protocol.map(|(_, name)| (*name).into());
    event
        .counters
        .iter_mut()
        .filter(|one| one.key.ends_with("packets"))
        .for_each(|one| one.value = 4);
    event.counters.push(Counter { key: wardmesh_common::calls::NO_DATA.into(), value: 1 });
    event
}

#[test]
fn connections_without_data_lower_no_finding_and_make_no_session() {
    const PORTS: [u16; 10] = [22, 23, 104, 135, 443, 445, 3_389, 5_900, 5_985, 8_530];
    let hosts = [
        "10.20.3.35",
        "10.20.3.36",
        JUMP_HOST,
        ARCHIVE,
        "10.20.0.10",
        "10.20.0.25",
        "10.20.0.40",
        "10.20.0.70",
        "10.20.1.21",
        "10.20.2.22",
    ];
    let mut attack = intrusion(true);
    attack.extend([
        flow(morning(), "10.20.3.36", ("10.20.0.25", 22, "ssh"), [9_000, 9_000]),
        flow(morning(), "10.20.3.36", ("10.20.1.21", 443, "tls"), [900, 900]),
        flow(morning(), ARCHIVE, ("198.18.9.9", 443, "tls"), [150_000_000, 900]),
    ]);
    // The findings by rule and source, each with its highest severity and the hosts that it reached.
    let found = |history: &[Event], today: &[Event]| {
        let mut cluster = HOSPITAL.learned_with(history);
        play(&mut cluster, today);
        cluster.offline.settle();
        let mut all = BTreeMap::<_, (usize, u64)>::new();
        for one in cluster.list("findings?status=open&limit=1000") {
            let rank = ["low", "medium", "high", "critical"]
                .iter()
                .position(|own| one["severity"] == *own);
            let known =
                all.entry((one["rule"].to_string(), one["source"]["ip"].to_string())).or_default();
            *known = (*known).max((rank.unwrap_or(0), one["reached_count"].as_u64().unwrap()));
        }
        all
    };
    let is_session = |(rule, _): &(String, String)| {
        ["remote-", "password-", "unapproved-"].iter().any(|word| rule.contains(word))
    };
    let before = found(&[], &attack);
    let mut random = SplitMix64::new(91);
    for round in 0..wardmesh_common::testkit::sized(4, 40) {
        let mut probes = |from: Timestamp, seconds: u64| {
            let bursts = (0..80).flat_map(|_| {
                let at = from.plus(Duration::from_secs(random.roll(seconds)));
                let source = hosts[random.roll(10) as usize];
                let target = *hosts.get(random.roll(12) as usize).unwrap_or(&"198.18.9.9");
                let port = PORTS[random.roll(10) as usize];
                let count = [1, 1, 1, 30][random.roll(4) as usize];
                (0..count).map(move |second| {
                    probe(at.plus(Duration::from_secs(second)), source, target, port)
                })
            });
            Vec::from_iter(bursts.filter(|one| one.device.ip != one.peer.unwrap().ip))
        };
        let history = probes(morning().minus(hours(10 * 24)), 9 * 24 * 3_600);
        let today = [probes(morning().minus(hours(3)), 6 * 3_600), attack.clone()].concat();
        let now = found(&history, &today);
        for (finding, (rank, _)) in &before {
            assert!(
                now.get(finding).is_some_and(|(own, _)| own >= rank),
                "round {round}: {finding:?}: {now:#?}"
            );
        }
        for (finding, outcome) in now.iter().filter(|(finding, _)| is_session(finding)) {
            assert_eq!(
                before.get(finding).map(|one| one.1),
                Some(outcome.1),
                "round {round}: {finding:?}"
            );
        }
    }
}
