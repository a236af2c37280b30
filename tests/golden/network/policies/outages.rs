//! Allowed calls that go unanswered on a mirror that loses packets, and a class with its subclasses on real programs.

use wardmesh_common::map::HashKey;
use wardmesh_common::testkit::sized;
use wardmesh_sensor::capture::CaptureFile;
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::Limits;
use wardmesh_sensor::pipeline::Pipeline;
use wardmesh_tests::draw::Draw;

use super::acl::flow;
use super::standing::{assert_only, file};
use super::*;

const MONITOR: &str = "10.1.4.21";
const GATEWAY: &str = "10.1.0.11";

/// A lab of real programs, a second after its history.
fn lab() -> Cluster {
    let mut lab = Cluster::at(Timestamp::from_parts(1_799_037_202, 0));
    lab.replay("a", &Sensor::Current.read(&file("../../../fleets/ordinary.pcap.gz")));
    lab.offline.settle();
    lab
}

fn monitored() -> Cluster {
    let mut ward = Cluster::new();
    ward.call(flow(MONITOR, GATEWAY, "tcp", 2_580), true);
    ward.call(flow(MONITOR, GATEWAY, "udp", 123), true);
    ward.relabel(&format!("ip={MONITOR}"), json!({"class": "patient-monitor"}));
    ward.zone("10.1.4.0/24", "clinical");
    ward.zone("10.1.0.0/24", "server");
    ward.roll_out("p", json!({"site": "a", "networks": ["10.1.4.0/24"]}));
    ward
}

impl Cluster {
    /// A call whose first packet is sent three times, in vain. It takes two minutes.
    fn retry(&mut self, server: &str, port: u16) {
        self.send(flow(MONITOR, server, "tcp", port), |frames| {
            let (at, syn) = frames[0].clone();
            *frames = Vec::from(
                [0, 1, 3].map(|seconds| (at.plus(Duration::from_secs(seconds)), syn.clone())),
            );
        });
    }
}

#[test]
fn one_lost_reply_is_no_outage() {
    let mut lab = lab();
    lab.roll_out("p", json!({"class": "patient-monitor", "level": "contain"}));
    lab.wait(2);
    let sensor = lab.offline.sensor(&"a".parse().unwrap()).unwrap();
    lab.ingest(sensor, &Sensor::Current.read(&file("lost-reply.pcap")));
    assert_eq!(lab.about_policies(), [""; 0]);
}

type Frames = Vec<(Timestamp, Vec<u8>)>;

/// The monitor's exchange with its gateway.
fn exchange(at: Timestamp, traffic: impl FnOnce(&mut Exchange)) -> Frames {
    let mut exchange = Exchange::new(at);
    for (end, ip) in [(End::Client, MONITOR), (End::Server, GATEWAY)] {
        exchange.place(end, MacAddress([0x00, 0x1b, 0x54, 0, 0, 1]), ip.parse().unwrap(), 61);
    }
    traffic(&mut exchange);
    Vec::from_iter(exchange.frames())
}

/// Runs one sensor over the frames of each minute, so that it holds reports back. Returns the first minute with a finding.
fn first_finding(
    ward: &mut Cluster,
    minutes: u64,
    mut frames: impl FnMut(u64, Timestamp) -> Frames,
) -> Option<u64> {
    let start = ward.offline.state().at().plus(Duration::from_mins(1));
    let sensor = ward.offline.sensor(&"a".parse().unwrap()).unwrap();
    let mut pipeline = Pipeline::new(DISSECTORS, HashKey([7; 16]), Limits::default());
    (0..minutes).find(|minute| {
        let begins = start.plus(Duration::from_mins(*minute));
        let file = capture(frames(*minute, begins));
        let mut file = CaptureFile::open(file.path()).unwrap();
        let mut events = Vec::new();
        while let Some(frame) = file.next_frame().unwrap() {
            pipeline.push(&frame, &mut events);
        }
        let ends = begins.plus(Duration::from_mins(1));
        pipeline.tick(ends, &mut events);
        ward.offline.advance(ends);
        ward.ingest(sensor, &events);
        !ward.about_policies().is_empty()
    })
}

/// Gives each packet of a UDP exchange without a checksum another client port.
fn from_port(mut frames: Frames, port: u16) -> Frames {
    const UDP: usize = 14 + 20;
    for ((_, frame), offset) in frames.iter_mut().zip([0, 2]) {
        frame[UDP + offset..][..2].copy_from_slice(&port.to_be_bytes());
        frame[UDP + 6..][..2].fill(0);
    }
    frames
}

#[test]
fn a_lossy_mirror_raises_nothing() {
    let mut draw = Draw::new(2);
    let polls = |minute: u64, begins: Timestamp| {
        let each = (0..12).flat_map(|number| {
            let at = begins.plus(Duration::from_secs(5 * number));
            let frames = exchange(at, |one| one.datagrams(123, &[7; 40], &[7; 40]));
            from_port(frames, 40_000 + ((12 * minute + number) % 20_000) as u16)
        });
        // Five times the loss that it is built for.
        each.filter(|_| draw.below(10) > 0).collect()
    };
    assert_eq!(first_finding(&mut monitored(), sized(60, 600) as u64, polls), None);
}

#[test]
fn a_monitors_cut_is_reported_within_five_minutes() {
    const CUT: u64 = 13;
    let calls = |minute: u64, begins: Timestamp| {
        let mut frames = exchange(begins, |one| {
            one.connection(2_580, &[(End::Client, &[7; 300]), (End::Server, &[7; 300])], 1_460);
        });
        if minute >= CUT {
            let (at, syn) = frames.swap_remove(0);
            frames = Vec::from(
                [0, 1, 3, 7].map(|seconds| (at.plus(Duration::from_secs(seconds)), syn.clone())),
            );
        }
        frames
    };
    let minute = first_finding(&mut monitored(), 30, calls).unwrap();
    assert!((CUT + 2..CUT + 5).contains(&minute), "{minute}");
}

#[test]
fn repeated_calls_without_an_answer_are_an_outage_until_the_next_answer() {
    let mut ward = monitored();
    ward.retry(GATEWAY, 2_580);
    assert_eq!(ward.about_policies(), [""; 0]);
    ward.retry(GATEWAY, 2_580);
    assert_only(&ward.about_policies(), &["high policy-interruption", "go unanswered", "tcp 2580"]);
    ward.call(flow(MONITOR, GATEWAY, "udp", 123), true);
    assert_eq!(ward.about_policies().len(), 1);
    ward.call(flow(MONITOR, GATEWAY, "tcp", 2_580), true);
    assert_eq!(ward.about_policies(), [""; 0]);

    for lost in 1..=5 {
        ward.call(flow(MONITOR, GATEWAY, "udp", 123), false);
        assert_eq!(ward.about_policies().len(), usize::from(lost == 5));
    }
}

#[test]
fn an_outage_has_its_own_finding_beside_a_cut() {
    let mut ward = monitored();
    ward.call(flow(GATEWAY, MONITOR, "tcp", 445), true);
    ward.roll_out("p", json!({"site": "a", "networks": ["10.1.4.0/24"]}));
    ward.call(flow("10.1.0.12", MONITOR, "tcp", 445), false);
    (0..2).for_each(|_| ward.retry(GATEWAY, 2_580));
    let findings = ward.about_policies();
    for start in ["critical policy-interruption The deployed", "high policy-interruption Allowed"] {
        assert!(findings.iter().any(|one| one.starts_with(start)), "{findings:#?}");
    }
}

#[test]
fn a_server_that_never_answered_is_no_outage() {
    let mut ward = monitored();
    (0..4).for_each(|_| ward.retry("10.1.0.99", 2_581));
    for server in ["10.1.0.99"; 6].into_iter().chain([GATEWAY]) {
        ward.call(flow(MONITOR, server, "udp", 123), false);
    }
    assert_eq!(ward.about_policies(), [""; 0]);
}

#[test]
fn a_learned_class_selects_its_subclasses_and_a_file_does_not() {
    let lab = lab();
    let devices = |name: &str| {
        lab.ok(&format!("POST policies/{name}/simulate"), json!({}))["sites"][0]["devices"].take()
    };
    let policy =
        lab.ok("POST policies/p/learn", json!({"class": "medical-device", "level": "contain"}));
    lab.ok("PUT policies/file", json!({"file": "class = 'medical-device'"}));
    lab.ok("PUT policies/copy", json!({"definition": policy["definition"]}));
    lab.ok(
        "PUT policies/other",
        json!({"class": "infusion-pump", "definition": policy["definition"]}),
    );
    assert_eq!(["p", "file", "copy", "other"].map(devices), [6, 1, 6, 1]);
}
