//! Intrusions that stay off the medical devices, and ordinary changes that resemble them. Model-labelled.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::Path;
use std::sync::OnceLock;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Attribute, Counter, Event, EventKind, Party, Peer, Service};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;

use super::behaviours::{later, play};
use super::cluster::{Cluster, Sensor};

mod account;
mod evidence;
mod exceptions;
mod paging;
mod properties;
mod severity;

pub(super) static BASELINE: Baseline = Baseline::of("detection/baseline");
static FORTNIGHT: Baseline = Baseline::of("detection/fortnight");

/// A capture of ordinary traffic. It is read and learned once, and each test gets a copy of the result.
pub(super) struct Baseline {
    name: &'static str,
    events: OnceLock<Vec<Event>>,
}

impl Baseline {
    const fn of(name: &'static str) -> Self {
        Self { name, events: OnceLock::new() }
    }

    fn learned(&self) -> Cluster {
        Cluster::prepared(&format!("{}, learned", self.name), || self.learned_with(&[]))
    }

    /// The same with further events in the history.
    fn learned_with(&self, more: &[Event]) -> Cluster {
        let mut cluster = Cluster::prepared(self.name, || replayed(self));
        let sensor = cluster.offline.sensor(&"a".parse().unwrap()).unwrap();
        cluster.ingest(sensor, more);
        end_learning(cluster)
    }
}

impl Deref for Baseline {
    type Target = [Event];

    fn deref(&self) -> &[Event] {
        self.events.get_or_init(|| events(self.name))
    }
}

const fn hours(count: u64) -> Duration {
    Duration::from_hours(count)
}

fn events(name: &str) -> Vec<Event> {
    Sensor::Current
        .read(&Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("golden/{name}.pcap.gz")))
}

fn case(name: &str) -> Vec<Event> {
    events(&format!("detection/{name}"))
}

fn replayed(events: &[Event]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.replay("a", events);
    cluster
}

fn end_learning(mut cluster: Cluster) -> Cluster {
    cluster.offline.end_learning();
    cluster.offline.follow_behaviours().unwrap();
    cluster
}

/// The alarms after some events. A new leader must find the same.
fn alarms(baseline: &Baseline, events: &[Event]) -> Vec<String> {
    let mut cluster = baseline.learned();
    play(&mut cluster, events);
    let live = cluster.alarms();
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), live, "after a new leader and the periodic rules");
    live
}

/// What one host did in a capture, as if another had done it.
fn as_host(events: &[Event], was: &str, now: &str) -> Vec<Event> {
    let own = events.iter().filter(|event| event.device.ip == was.parse().ok());
    let acts = own.filter(|event| {
        event.kind == EventKind::Flow || !event.values("signal.behaviour").is_empty()
    });
    acts.map(|event| Event {
        device: Party { mac: None, ip: now.parse().ok(), vlan: None },
        ..event.clone()
    })
    .collect()
}

/// An answered TCP flow.
fn flow(
    at: Timestamp,
    from: &str,
    (to, port, protocol): (&str, u16, &'static str),
    [sent, received]: [u64; 2],
) -> Event {
    let counters = [
        ("packets", 9),
        ("bytes", sent),
        ("peer_packets", 9),
        ("peer_bytes", received),
        ("duration_ms", 900),
    ];
    Event {
        observed_at: at,
        kind: EventKind::Flow,
        interface: 0,
        device: Party { mac: None, ip: from.parse().ok(), vlan: None },
        peer: Some(Peer { mac: None, ip: to.parse().ok(), port: Some(port) }),
        service: Some(Service {
            transport: Transport::Tcp,
            port: Some(port),
            protocol: Some(protocol.into()),
        }),
        attributes: Vec::new(),
        counters: counters.map(|(key, value)| Counter { key: key.into(), value }).to_vec(),
    }
}

/// A sensor's count of a behaviour on the connection of a flow.
fn counted(flow: &Event, behaviour: &str, [count, amount]: [u64; 2]) -> Event {
    let said = [
        ("signal.behaviour", behaviour.to_owned()),
        ("signal.count", count.to_string()),
        ("signal.amount", amount.to_string()),
    ];
    let attributes =
        said.map(|(key, value)| Attribute { key: key.into(), values: vec![value] }).to_vec();
    Event {
        kind: EventKind::Observation,
        service: None,
        attributes,
        counters: Vec::new(),
        ..flow.clone()
    }
}

/// A time on the day after the baseline.
fn next_day() -> Timestamp {
    case("ssh-to-every-hypervisor").iter().map(|event| event.observed_at).min().unwrap()
}

fn texts(list: &Value, member: &str) -> Vec<String> {
    list.as_array().unwrap().iter().map(|one| one[member].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_copy_finds_what_a_fresh_replay_finds_and_changes_no_other_copy() {
    let findings = |cluster: &Cluster| cluster.list("findings?limit=1000");
    let quiet = findings(&BASELINE.learned());
    let attack = [case("share-is-rewritten"), case("ssh-to-every-hypervisor")].concat();
    let [copy, fresh] =
        [BASELINE.learned(), end_learning(replayed(&BASELINE))].map(|mut cluster| {
            play(&mut cluster, &attack);
            (findings(&cluster), cluster.offline.state().digest())
        });
    assert_eq!(copy, fresh);
    assert!(copy.0.len() >= quiet.len() + 2, "{:#?}", copy.0);

    let mut untouched = BASELINE.learned();
    untouched.offline.check_behaviours().unwrap();
    assert_eq!(findings(&untouched), quiet);
}

#[test]
fn each_attack_is_one_finding_for_each_host() {
    let beacons = (31..=35).map(|host| format!("medium beacon a 10.20.3.{host}")).collect();
    let one = |alarm: &str| vec![alarm.to_owned()];
    for (baseline, name, expected) in [
        (&BASELINE, "share-is-rewritten", one("high mass-file-change a 10.20.3.32")),
        (
            &BASELINE,
            "directory-replicated-to-office",
            one("high directory-replication a 10.20.3.34"),
        ),
        (&BASELINE, "ssh-to-every-hypervisor", one("high remote-administration a 10.20.3.36")),
        (&BASELINE, "beacon-on-five-computers", beacons),
        (&BASELINE, "port-scan-of-one-scanner", one("high port-scan a 10.20.3.32")),
        (&BASELINE, "remote-tool-on-pump-server", one("medium remote-control-tool a 10.20.0.40")),
        (&FORTNIGHT, "spread-from-rdp-user", one("high remote-administration a 10.40.3.33")),
        (&FORTNIGHT, "tunnel-outer-leg", one("high dns-tunnel a 10.40.0.10")),
        (&FORTNIGHT, "udp-beacon", one("medium beacon a 10.40.3.80")),
    ] {
        assert_eq!(alarms(baseline, &case(name)), expected, "{name}");
    }
}

#[test]
fn ordinary_changes_are_at_most_one_finding() {
    assert_eq!(
        alarms(&BASELINE, &case("archive-migration")),
        ["medium dicom-harvesting a 10.20.0.21"]
    );
    assert_eq!(alarms(&FORTNIGHT, &case("time-pool-after-restart")), [""; 0]);
    assert_eq!(
        Cluster::of(&case("passive-ftp-burst"))
            .findings()
            .iter()
            .filter(|rule| *rule == "port-scan")
            .count(),
        0
    );

    // `new-service` compares with the time at which the cluster first knew a device.
    let mut cluster = Cluster::at(BASELINE.iter().map(|event| event.observed_at).min().unwrap());
    let sensor = cluster.add_sensor("a");
    for day in BASELINE
        .chunk_by(|one, next| next.observed_at.since(one.observed_at) < hours(3))
        .chain([&case("ipv6-switched-on")[..]])
    {
        cluster.offline.advance(day.iter().map(|event| event.observed_at).max().unwrap());
        cluster.ingest(sensor, day);
    }
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn a_rollout_is_one_finding_that_one_decision_settles() {
    let mut cluster = BASELINE.learned();
    let first_calls = case("new-security-agent");
    // An agent goes on calling when a meeting would have ended.
    let mut agent = Vec::from_iter((0..3).flat_map(|hour| later(&first_calls, hours(hour))));
    agent.sort_by_key(|event| event.observed_at);
    agent.chunks(40).for_each(|part| play(&mut cluster, part));
    let open = cluster.list("findings?status=open&severity=medium&severity=high&severity=critical");
    let [finding] = &open[..] else { panic!("{:#?}", cluster.alarms()) };
    assert_eq!(
        (&finding["severity"], &finding["device_count"]),
        (&json!("medium"), &json!(13)),
        "{finding}"
    );
    cluster.post(
        &format!("findings/{}/expect", finding["id"].as_str().unwrap()),
        &json!({"reason": "new agent"}),
    );
    play(&mut cluster, &later(&agent, hours(3)));
    play(&mut cluster, &later(&as_host(&agent, "10.20.3.31", "10.20.3.38"), hours(6)));
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn a_name_outlasts_a_day_and_a_restart_of_the_sensor() {
    let pool = case("time-pool-after-restart");
    let polls = pool
        .iter()
        .filter(|event| event.kind == EventKind::Flow && event.peer.unwrap().port == Some(123));
    assert!(
        polls.clone().count() > 100
            && polls.clone().all(|event| event.values("peer.name") == ["pool.time.example"])
    );

    let named = FORTNIGHT
        .iter()
        .rfind(|event| event.values("peer.name") == ["link.scanner.example"])
        .unwrap();
    let (from, to) =
        (named.device.ip.unwrap().to_string(), named.peer.unwrap().ip.unwrap().to_string());
    let start = pool.iter().map(|event| event.observed_at).min().unwrap();
    let calls = |to: &str| {
        Vec::from_iter(
            (0..9).map(|hour| flow(start.plus(hours(hour)), &from, (to, 443, "tls"), [900, 900])),
        )
    };
    assert_eq!(alarms(&FORTNIGHT, &calls(&to)), [""; 0]);
    assert!(alarms(&FORTNIGHT, &calls("198.18.9.9")).contains(&format!("medium beacon a {from}")));
}

#[test]
fn history_explains_an_act_on_its_own_kind_of_target() {
    let spread = case("spread-from-rdp-user");
    assert_eq!(
        alarms(&FORTNIGHT, &as_host(&spread, "10.40.3.33", "10.40.0.60")),
        [""; 0],
        "the deployment server"
    );
    let rdp = |to| [flow(spread[0].observed_at, "10.40.3.33", (to, 3_389, "rdp"), [4_000, 20_000])];
    assert_eq!(alarms(&FORTNIGHT, &rdp("10.40.0.70")), [""; 0], "a second server");
    assert_eq!(
        alarms(&FORTNIGHT, &rdp("10.40.0.10")),
        ["medium remote-administration a 10.40.3.33"]
    );
}

#[test]
fn a_resolver_is_not_named_beside_its_client() {
    let outer = case("tunnel-outer-leg");
    let queries = outer.iter().filter(|event| {
        !event.values("dns.query").is_empty() && event.device.ip == "10.40.0.10".parse().ok()
    });
    let client = Party { mac: None, ip: "10.40.3.31".parse().ok(), vlan: None };
    let inner: Vec<_> = queries.map(|event| Event { device: client, ..event.clone() }).collect();
    assert_eq!(alarms(&FORTNIGHT, &[inner, outer].concat()), ["high dns-tunnel a 10.40.3.31"]);
}

#[test]
fn the_lab_shows_both_users_of_the_controller_and_the_studies_of_one_request() {
    let baseline = Baseline::of("lab/baseline");
    let known = alarms(&baseline, &[]);
    let alarms = |baseline: &Baseline, events: &[Event]| {
        let mut found = alarms(baseline, events);
        found.retain(|alarm| !known.contains(alarm));
        found
    };
    let found = alarms(&baseline, &events("lab/controller-share"));
    assert_eq!(
        found,
        ["high remote-administration a 10.20.30.162", "high remote-administration a 10.20.30.163"]
    );
    assert_eq!(
        alarms(&baseline, &events("lab/one-move")),
        ["medium dicom-harvesting a 10.20.30.163"]
    );
    let found = alarms(&baseline, &[events("lab/sweep"), events("lab/one-move")].concat());
    assert!(found.iter().all(|alarm| !alarm.contains("impersonation")), "{found:?}");
    assert_eq!(found.iter().filter(|alarm| alarm.contains("incident")).count(), 1, "{found:?}");
}

#[test]
fn acts_without_a_known_protocol_are_found() {
    let (at, pc) = (next_day(), "10.20.3.35");
    let minutes = |count: u32, to| {
        Vec::from_iter(
            (0..count)
                .map(|minute| flow(at.plus(Duration::from_mins(1) * minute), pc, to, [900, 900])),
        )
    };
    for (events, expected) in [
        (
            vec![flow(at, pc, ("10.20.1.21", 8_443, "tls"), [900, 900])],
            "medium first-access a 10.20.3.35",
        ),
        (
            vec![flow(at, "10.20.3.32", ("10.20.0.70", 445, "smb"), [900_000, 90_000_000])],
            "medium unusual-transfer a 10.20.3.32",
        ),
        (
            vec![flow(at, pc, ("10.20.0.10", 636, "tls"), [9_000, 3_000_000])],
            "medium directory-listing a 10.20.3.35",
        ),
        (
            vec![flow(at, "198.18.9.9", ("10.20.0.70", 3_389, "rdp"), [9_000, 90_000])],
            "medium inbound-access a 10.20.0.70",
        ),
        (
            vec![flow(at, pc, ("198.18.9.9", 443, "ssh"), [9_000, 9_000])],
            "medium remote-control-tool a 10.20.3.35",
        ),
        (
            vec![flow(at, "10.20.0.10", (pc, 445, "smb"), [900, 900])],
            "medium first-access a 10.20.0.10",
        ),
        (
            Vec::from_iter((0..400).map(|second| {
                flow(
                    at.plus(Duration::from_secs(second)),
                    pc,
                    ("10.20.0.10", 88, "kerberos"),
                    [90, 90],
                )
            })),
            "medium connection-flood a 10.20.3.35",
        ),
        (minutes(40, ("198.18.9.9", 443, "tls")), "medium beacon a 10.20.3.35"),
        (minutes(130, ("10.20.3.36", 8_443, "tls")), "medium first-access a 10.20.3.35"),
    ] {
        let found = alarms(&BASELINE, &events);
        assert_eq!(found, [expected]);
    }
    let usual = [
        flow(at, pc, ("10.20.0.70", 445, "smb"), [9_000, 9_000_000]),
        flow(at, "10.20.2.30", ("10.20.0.10", 88, "kerberos"), [900, 900]),
    ];
    assert_eq!(alarms(&BASELINE, &usual), [""; 0]);
}

#[test]
fn a_ransomware_chain_is_one_incident_before_its_first_file_is_rewritten() {
    let mut cluster = BASELINE.learned();
    let pc = "10.20.3.32";
    let at = next_day();
    let from = |name, was, hour| {
        let events = as_host(&case(name), was, pc);
        let first = events.iter().map(|event| event.observed_at).min().unwrap();
        let shifted = |event: &Event| Event {
            observed_at: at.plus(hours(hour) + event.observed_at.since(first)),
            ..event.clone()
        };
        Vec::from_iter(events.iter().map(shifted))
    };
    let search = flow(at.plus(hours(3)), pc, ("10.20.0.10", 389, "ldap"), [9_000, 900_000]);
    let before = [
        from("beacon-on-five-computers", pc, 0),
        vec![counted(&search, "directory-searches", [4_000, 12]), search],
        from("directory-replicated-to-office", "10.20.3.34", 4),
        vec![flow(at.plus(hours(5)), pc, ("10.20.0.20", 445, "smb"), [900_000, 900_000_000])],
        from("ssh-to-every-hypervisor", "10.20.3.36", 6),
    ];
    before.iter().for_each(|step| play(&mut cluster, step));
    let first = cluster.list("findings?rule=incident");
    assert_eq!(first.len(), 1, "{:#?}", cluster.alarms());
    play(&mut cluster, &from("share-is-rewritten", pc, 7));

    let [incident] = &cluster.list("findings?rule=incident")[..] else {
        panic!("{:#?}", cluster.alarms())
    };
    assert_eq!(incident["id"], first[0]["id"]);
    let steps = [
        "beacon",
        "directory-listing",
        "directory-replication",
        "unusual-transfer",
        "remote-administration",
        "mass-file-change",
    ];
    assert_eq!(texts(&incident["timeline"], "rule"), steps);
    assert_eq!(
        incident["techniques"],
        json!(["T1003.006", "T1021.004", "T1039", "T1071.001", "T1087.002", "T1486"])
    );
    let (who, what) = incident["title"].as_str().unwrap().split_once(" at a ").unwrap();
    assert!(who.contains(pc) && incident["named_devices"][0]["ip"] == pc, "{incident}");
    assert_eq!(what, "rewrote many files on 10.20.0.70");
}

#[test]
fn low_findings_do_not_add_up() {
    let mut cluster = BASELINE.learned();
    let pc = "10.20.3.36";
    let at = next_day();
    let share = flow(at.plus(hours(2)), pc, ("10.20.3.37", 445, "smb"), [900_000, 9_000]);
    play(
        &mut cluster,
        &[
            flow(at, pc, ("10.20.3.33", 8_443, "tls"), [900, 900]),
            flow(at.plus(hours(1)), pc, ("10.20.3.35", 8_443, "tls"), [900, 90_000_000]),
        ],
    );
    assert_eq!(cluster.alarms(), [""; 0]);
    play(&mut cluster, &[counted(&share, "file-changes", [0, 300])]);
    assert_eq!(cluster.list("findings?severity=low&rule=first-access&rule=unusual-transfer&rule=mass-file-change").len(), 3);
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn a_remote_tool_is_reported_while_learning_and_listed_when_that_ends() {
    let mut cluster = Cluster::new();
    cluster.replay("a", &[&BASELINE[..], &case("remote-tool-on-pump-server")].concat());
    cluster.offline.settle();
    let alarms = cluster.alarms();
    assert_eq!(alarms, ["medium remote-control-tool a 10.20.0.40"]);
    assert_eq!(cluster.list("findings?rule=risky-habits").len(), 0);

    cluster.offline.end_learning();
    play(&mut cluster, &later(&case("ssh-to-every-hypervisor"), hours(12)));
    let mut all = cluster.list("findings?rule=risky-habits");
    all.retain(|one| one["title"].to_string().contains("risky habits"));
    let [habits] = &all[..] else { panic!("{:?}", cluster.findings()) };
    let hosts = cluster.get(&format!("findings/{}/devices", habits["id"].as_str().unwrap()));
    let lines = texts(&hosts["data"], "ip").into_iter().zip(texts(&hosts["data"], "detail"));
    let lines = BTreeMap::from_iter(lines);
    assert_eq!(
        Vec::from_iter(lines.keys()),
        ["10.20.0.11", "10.20.0.20", "10.20.0.40", "10.20.0.70"]
    );
    assert_eq!(lines["10.20.0.40"], "calls pumps.example regularly, connects to Splashtop");
}

#[test]
fn coverage_names_the_tactics_that_cannot_be_seen() {
    let row = |cluster: &Cluster, rule: &str| {
        let row = cluster
            .list("detection/coverage?site=a")
            .into_iter()
            .find(|row| row["rule"] == rule)
            .unwrap();
        ["tactic", "state", "reason"].map(|member| row[member].as_str().unwrap()).join(": ")
    };
    let clear = BASELINE.learned();
    assert!(row(&clear, "mass-file-change").starts_with("impact: watched"));
    assert!(
        row(&clear, "").starts_with("execution, persistence and privilege escalation: not_visible")
    );
    let smb = BASELINE
        .iter()
        .filter(|event| event.kind == EventKind::Flow && event.peer.unwrap().port == Some(445));
    let encrypted: Vec<_> = smb.map(|flow| counted(flow, "encrypted-smb", [0, 0])).collect();
    let hidden = BASELINE.learned_with(&encrypted);
    assert_eq!(
        row(&hidden, "mass-file-change"),
        "impact: not_visible: most SMB is encrypted, which hides shares and files"
    );
}
