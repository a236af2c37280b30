//! Attacks and harmless changes that only the hosts' relation, or the harm of the act, tells apart. Model-labelled.

use wardmesh_domain::state::detection::changes::Changed;
use wardmesh_domain::state::detection::steps::CHANGE_DIGEST;

use super::paging::list_host;
use super::*;

pub(super) static HOSPITAL: Baseline = Baseline::of("severity/baseline");

const PUMP: &str = "10.20.1.21";
const PUMP_SERVER: &str = "10.20.0.40";
const JUMP_HOST: &str = "10.20.0.90";
const PC: &str = "10.20.3.35";

pub(super) fn named(name: &str) -> Vec<Event> {
    events(&format!("severity/{name}"))
}

/// A time on the day after the baseline.
pub(super) fn morning() -> Timestamp {
    "2026-12-28T09:00:00Z".parse().unwrap()
}

fn after(events: &[Event]) -> Cluster {
    let mut cluster = HOSPITAL.learned();
    list_host(&cluster, JUMP_HOST);
    play(&mut cluster, events);
    cluster
}

/// The severity and rule of each open finding, except those that the baseline has too.
fn open(cluster: &Cluster) -> Vec<String> {
    let findings = cluster.list("findings?status=open").into_iter();
    let own = findings.filter(|one| one["rule"] != "risky-habits");
    let mut lines: Vec<_> =
        own.map(|one| format!("{} {}", one["severity"], one["rule"]).replace('"', "")).collect();
    lines.sort();
    lines
}

fn only(cluster: &Cluster, rule: &str) -> Value {
    let mut found = cluster.list(&format!("findings?rule={rule}"));
    assert_eq!(found.len(), 1, "{rule}: {:?}", open(cluster));
    found.remove(0)
}

#[test]
fn each_case_is_one_finding_of_its_own_severity() {
    for (name, expected, title) in [
        ("group-policy-planted", "high first-write", "a share of"),
        ("worm-on-scanner", "high host-scan", "scanned TCP port 445 on 251 addresses"),
        (
            "drug-library-published",
            "low first-access",
            "and 5 more hosts for the first time, which is a change",
        ),
        ("folder-moved-to-other-share", "low mass-file-change", "moved many files"),
        ("feed-to-public-health", "medium beacon", "every 5 minutes"),
    ] {
        let mut cluster = after(&named(name));
        let own = |cluster: &Cluster| {
            let mut lines = open(cluster);
            lines.retain(|line| line != "low remote-administration");
            lines
        };
        assert_eq!(own(&cluster), [expected], "{name}");
        cluster.offline.settle();
        assert_eq!(own(&cluster), [expected], "{name}, after a new leader");
        let finding = only(&cluster, expected.split_once(' ').unwrap().1);
        assert!(finding["title"].as_str().unwrap().contains(title), "{finding}");
    }
}

#[test]
fn negotiated_ports_are_no_first_access() {
    let mut cluster = end_learning(replayed(&named("ftp-before")));
    play(&mut cluster, &named("ftp-after"));
    assert_eq!(cluster.list("findings?rule=first-access&rule=new-service"), [Value::Null; 0]);
}

#[test]
fn open_beacons_do_not_excuse_the_archive() {
    let mut cluster = HOSPITAL.learned();
    for day in 1..=4 {
        play(&mut cluster, &named(&format!("old-beacons-excuse-the-archive-{day}")));
    }
    assert!(
        cluster.alarms().contains(&"medium beacon a 10.20.0.20".to_owned()),
        "{:?}",
        cluster.alarms()
    );
}

#[test]
fn a_true_positive_is_no_precedent_and_a_benign_finding_is_one() {
    for (verdict, expected) in [("true_positive", true), ("benign", false)] {
        let mut cluster = HOSPITAL.learned();
        for day in 1..=3 {
            play(&mut cluster, &named(&format!("old-beacons-excuse-the-archive-{day}")));
        }
        let ids = texts(&cluster.get("findings?rule=beacon")["data"], "id");
        cluster.post(
            "findings/triage",
            &json!({"ids": ids, "status": "resolved", "verdict": verdict}),
        );
        play(&mut cluster, &named("old-beacons-excuse-the-archive-4"));
        let is_reported = cluster.alarms().contains(&"medium beacon a 10.20.0.20".to_owned());
        assert_eq!(is_reported, expected, "{verdict}");
    }
}

#[test]
fn a_related_host_makes_a_change_only_where_it_can_do_no_harm() {
    let call = |from, to| [flow(morning(), from, to, [900, 900])];
    for (events, expected) in [
        (call(PUMP_SERVER, ("10.20.1.22", 443, "tls")), vec!["low first-access"]),
        (
            call(PUMP_SERVER, ("10.20.1.22", 4_444, "tls")),
            vec!["low new-service", "medium first-access"],
        ),
        (
            call(PUMP_SERVER, ("10.20.1.22", 445, "smb")),
            vec!["low new-service", "medium first-access"],
        ),
        (
            call(PUMP_SERVER, ("10.20.1.22", 22, "ssh")),
            vec!["low new-service", "medium remote-administration"],
        ),
        (call(PC, (PUMP, 443, "tls")), vec!["medium first-access"]),
        (call(JUMP_HOST, ("10.20.0.25", 22, "ssh")), vec!["low remote-administration"]),
        (call(JUMP_HOST, ("10.20.2.22", 3_389, "rdp")), vec!["low remote-administration"]),
        (call(PC, ("10.20.0.25", 22, "ssh")), vec!["medium remote-administration"]),
        (call(PC, ("10.20.0.10", 135, "dcerpc")), vec![]),
        (call(PUMP, ("10.20.0.70", 445, "smb")), vec!["medium new-service"]),
        (
            call(PUMP, ("198.18.9.9", 443, "tls")),
            vec!["medium new-outside-peer", "medium new-service"],
        ),
    ] {
        assert_eq!(open(&after(&events)), expected, "{:?}", events[0].peer);
    }
}

#[test]
fn files_that_are_replaced_by_documents_are_no_ransomware() {
    let share = flow(morning(), PC, ("10.20.0.70", 445, "smb"), [900_000, 9_000]);
    for (documents, expected) in [(150, "medium"), (40, "high"), (0, "high")] {
        let counts = [("file-changes", [150, 150]), ("documents", [documents, 0])];
        let cluster = after(&counts.map(|(kind, sums)| counted(&share, kind, sums)));
        assert_eq!(open(&cluster), [format!("{expected} mass-file-change")]);
    }
}

#[test]
fn an_administrator_may_use_another_tool_but_not_on_a_domain_controller() {
    for (target, expected) in [("10.20.0.80", "low"), ("10.20.0.10", "medium")] {
        let share = flow(morning(), JUMP_HOST, (target, 445, "smb"), [9_000, 9_000]);
        let cluster = after(&[counted(&share, "admin-share", [0, 0]), share]);
        assert_eq!(open(&cluster), [format!("{expected} remote-administration")]);
    }
}

#[test]
fn only_the_domains_administrator_may_change_a_group_policy() {
    let planted = as_host(&named("group-policy-planted"), "10.20.3.36", JUMP_HOST);
    assert_eq!(open(&after(&planted)), ["low first-write"]);
}

#[test]
fn a_device_that_calls_the_shares_of_several_new_hosts_is_high() {
    let targets = ["10.20.2.21", "10.20.2.50", "10.20.1.41"];
    let calls = targets.map(|to| flow(morning(), "10.20.2.22", (to, 445, "smb"), [900, 900]));
    assert_eq!(after(&calls).alarms(), ["high first-access a 10.20.2.22"]);
}

#[test]
fn more_of_the_same_for_a_usual_receiver_is_low() {
    let upload = |at, name: &str, megabytes: u64| {
        let mut event =
            flow(at, "10.20.0.80", ("198.18.9.9", 443, "tls"), [megabytes * 1_000_000, 9_000]);
        event.attributes.push(Attribute { key: "peer.name".into(), values: vec![name.to_owned()] });
        event
    };
    let usual = upload(morning().minus(hours(6 * 24)), "claims.example", 1);
    for (name, expected) in [("claims.example", "low"), ("drop.example", "medium")] {
        let mut cluster = HOSPITAL.learned_with(std::slice::from_ref(&usual));
        play(&mut cluster, &[upload(morning(), name, 40)]);
        assert_eq!(open(&cluster), [format!("{expected} unusual-upload")]);
    }
}

#[test]
fn the_changes_of_a_day_are_one_digest_for_each_sink_that_takes_low_findings() {
    let mut cluster = after(&named("drug-library-published"));
    for (name, severity) in [("all", "low"), ("pager", "high")] {
        let to = ["desk@example.org"];
        let url = "smtp://127.0.0.1:9";
        let sink =
            json!({"name": name, "type": "email", "url": url, "to": to, "min_severity": severity});
        cluster.post("sinks", &sink);
    }
    for wait in [0, 24, 1, 24] {
        let now = cluster.offline.state().at();
        cluster.offline.advance(now.plus(hours(wait)));
        play(&mut cluster, &[]);
        cluster.offline.settle();
        cluster.follow_up();
    }
    let state = cluster.offline.state();
    let notices = state.changes_after(0).filter_map(|change| match &change.subject {
        Changed::Notice(notice) if notice.id == CHANGE_DIGEST => Some(notice),
        _ => None,
    });
    let notices: Vec<_> = notices.collect();
    let [digest] = notices[..] else { panic!("{notices:#?}") };
    assert_eq!(digest.sink.as_deref(), Some("all"));
    assert_eq!(digest.title, "1 change in the network on 2027-01-15");
    assert!(digest.facts[0].1.contains("TCP port 443"), "{digest:?}");
}

#[test]
fn a_vendor_is_related_only_within_its_window() {
    for (window, expected) in [("Mon 08:00-12:00", "low"), ("Tue 08:00-12:00", "medium")] {
        let mut cluster = HOSPITAL.learned();
        let terms = json!({"sources": [PC], "windows": [window]});
        assert_eq!(cluster.request_as(None, "PUT remote-access/vendors/acme", &terms).0, 200);
        play(&mut cluster, &[flow(morning(), PC, ("10.20.2.22", 3_389, "rdp"), [9_000, 9_000])]);
        assert_eq!(only(&cluster, "remote-administration")["severity"], expected, "{window}");
    }
}

#[test]
fn ssh_guesses_fhir_reads_and_slow_scans_of_a_few_ports_are_acts() {
    let every = |seconds: u64, count: u32| {
        (0..count).map(move |number| morning().plus(Duration::from_secs(seconds) * number))
    };
    let guesses = every(4, 60).map(|at| flow(at, PC, ("10.20.0.101", 22, "ssh"), [1_800, 2_200]));
    let read = flow(morning(), PC, ("10.20.0.80", 443, "http"), [9_000, 900_000]);
    let probes = every(600, 32).zip(0..).map(|(at, number)| {
        let to = format!("10.20.1.{}", 100 + number / 4);
        let mut probe = flow(at, PC, (&to, [22, 104, 445, 3_389][number % 4], ""), [60, 0]);
        probe.service.as_mut().unwrap().protocol = None;
        probe.counters.retain(|one| one.key == "bytes");
        probe
    });
    for (events, expected) in [
        (Vec::from_iter(guesses), "medium password-attack a 10.20.3.35"),
        (
            vec![counted(&read, "fhir-reads", [900, 4_000]), read],
            "medium fhir-harvesting a 10.20.3.35",
        ),
        (Vec::from_iter(probes), "high host-scan a 10.20.3.35"),
    ] {
        let cluster = after(&events);
        assert!(
            cluster.alarms().contains(&expected.to_owned()),
            "{expected}: {:?}",
            open(&cluster)
        );
    }
}

/// A computer calls an internet host, lists the directory, and may then control the pump server's services.
pub(super) fn intrusion(has_harm: bool) -> Vec<Event> {
    let call = |minute| {
        flow(
            morning().plus(Duration::from_mins(minute)),
            PC,
            ("198.18.9.9", 443, "tls"),
            [900, 900],
        )
    };
    let search = flow(morning().plus(hours(1)), PC, ("10.20.0.10", 389, "ldap"), [9_000, 900_000]);
    let control = flow(morning().plus(hours(2)), PC, (PUMP_SERVER, 445, "smb"), [9_000, 9_000]);
    let mut events = Vec::from_iter((0..40).map(call));
    events.extend([counted(&search, "directory-searches", [4_000, 12]), search]);
    if has_harm {
        events.extend([counted(&control, "service-control", [0, 0]), control]);
    }
    events
}

#[test]
fn an_incident_is_critical_only_with_harm_to_a_protected_host() {
    for (has_harm, expected) in [(false, "high"), (true, "critical")] {
        assert_eq!(only(&after(&intrusion(has_harm)), "incident")["severity"], expected);
    }
}

#[test]
fn an_incident_names_its_gravest_step_its_hosts_and_the_effects_of_a_block() {
    let cluster = after(&intrusion(true));
    let id_of =
        |ip| cluster.list(&format!("devices?ip={ip}"))[0]["id"].as_str().unwrap().to_owned();
    for (ip, labels) in [
        (PC, json!({"name": "Office PC"})),
        (PUMP_SERVER, json!({"name": "Pump server"})),
        (PUMP, json!({"care_area": "Ward 4"})),
    ] {
        assert_eq!(
            cluster.request_as(None, &format!("PATCH devices/{}", id_of(ip)), &labels).0,
            200
        );
    }
    let incident = only(&cluster, "incident");
    let steps = &incident["timeline"];
    assert_eq!(
        texts(steps, "action"),
        ["Repeatedly contacted", "Listed much of the directory", "Ran commands"]
    );
    assert_eq!(steps[2]["summary"], "The office PC ran commands on the pump server");
    assert_eq!([&steps[1]["gravest"], &steps[2]["gravest"]], [false, true]);
    assert_eq!(steps[1]["amounts"], json!({"entries": 4_000, "searches": 12}));
    assert_eq!(
        [&steps[1]["target"]["ip"], &steps[1]["ports"]],
        [&json!("10.20.0.10"), &json!([389])]
    );

    let path = format!("findings/{}", incident["id"].as_str().unwrap());
    let hosts = &cluster.get(&format!("{path}/devices"))["data"];
    let parts = BTreeMap::from_iter(texts(hosts, "ip").into_iter().zip(texts(hosts, "part")));
    assert_eq!(
        [&parts[PC], &parts[PUMP_SERVER], &parts["10.20.0.10"]],
        ["acting", "reached", "reached"]
    );

    let consequences = cluster.get(&format!("{path}/consequences"));
    assert_eq!(consequences["cut"], json!([steps[2]["finding"]]), "{consequences}");
    assert_eq!(
        consequences["usual_cut"].as_array().unwrap().len(),
        1,
        "the health record: {consequences}"
    );
    let pumps = json!({
        "server": id_of(PUMP_SERVER), "class": "infusion-pump", "count": 6, "life_support": true, "care_areas": ["Ward 4"],
    });
    assert_eq!(consequences["dependents"], json!([pumps]));
    let (status, block) = cluster.request_as(None, &format!("POST {path}/block"), &json!({}));
    let block: Value = serde_json::from_str(&block).unwrap();
    assert_eq!(
        (status, &block["definition"]["bindings"]["a"]["role:offender"]),
        (200, &json!([PC]))
    );
}
