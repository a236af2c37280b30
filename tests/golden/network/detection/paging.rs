//! Everyday changes are questions, and intrusions wake a person. Model-labelled.

use wardmesh_common::random::SplitMix64;
use wardmesh_common::testkit::sized;

use super::severity::{HOSPITAL, intrusion, morning};
use super::*;
use crate::network::mailbox::{Mailbox, subject};

static HISTORY: Baseline = Baseline::of("paging/history");

const JUMP_HOST: &str = "10.20.0.90";
const CONTROLLER: &str = "10.20.0.10";
const FILES: &str = "10.20.0.70";
const PC: &str = "10.20.3.35";

pub(super) fn list_host(cluster: &Cluster, address: &str) {
    cluster.post("detection/hosts", &json!({"address": address, "role": "administration"}));
}

fn answer(cluster: &Cluster, rule: &str) {
    let id = cluster.list(&format!("findings?rule={rule}&status=open"))[0]["id"].take();
    cluster.post(&format!("findings/{}/expect", id.as_str().unwrap()), &json!({"reason": "ours"}));
}

fn pages(cluster: &Cluster) -> Vec<String> {
    cluster.alarms().into_iter().filter(|alarm| !alarm.starts_with("medium")).collect()
}

fn at(hour: u64) -> Timestamp {
    morning().plus(hours(hour))
}

fn session(hour: u64, from: &str, to: &str) -> Vec<Event> {
    vec![flow(at(hour), from, (to, 3_389, "rdp"), [90_000, 900_000])]
}

fn with_count(call: Event, behaviour: &str, measures: [u64; 2]) -> Vec<Event> {
    vec![counted(&call, behaviour, measures), call]
}

fn code(hour: u64, from: &str, to: &str) -> Vec<Event> {
    with_count(flow(at(hour), from, (to, 445, "smb"), [9_000, 9_000]), "service-control", [0, 0])
}

fn listing(hour: u64, from: &str) -> Vec<Event> {
    let search = flow(at(hour), from, (CONTROLLER, 389, "ldap"), [9_000, 900_000]);
    with_count(search, "directory-searches", [4_000, 12])
}

fn beacon(hour: u64, from: &str, to: &str) -> Vec<Event> {
    let call = |minute| {
        flow(at(hour).plus(Duration::from_mins(minute)), from, (to, 443, "tls"), [900, 900])
    };
    (0..40).map(call).collect()
}

fn upload(hour: u64, from: &str, to: &str) -> Vec<Event> {
    vec![flow(at(hour), from, (to, 443, "tls"), [900_000_000, 900])]
}

#[test]
fn a_new_teleradiology_link_is_one_question_that_one_answer_ends() {
    let mut cluster = HISTORY.learned();
    let studies = events("paging/new-teleradiology");
    play(&mut cluster, &studies);
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), ["medium unusual-upload a 10.70.0.27"]);
    answer(&cluster, "unusual-upload");
    for day in [1, 3] {
        play(&mut cluster, &later(&studies, hours(24 * day)));
        cluster.offline.settle();
        assert_eq!(cluster.alarms(), [""; 0], "day {day}");
    }
}

#[test]
fn a_reinstalled_agent_is_low_once_its_proposed_server_is_listed() {
    let installation = events("paging/agent-reinstalled");
    let mut cluster = HISTORY.learned();
    play(&mut cluster, &installation);
    assert_eq!(cluster.alarms(), ["high remote-administration a 10.70.0.18"]);

    let mut cluster = HISTORY.learned();
    cluster.offline.settle();
    let [question] = &cluster.list("questions?kind=administration")[..] else {
        panic!("one question")
    };
    let server =
        question["subjects"].as_array().unwrap().iter().find(|one| one["key"] == "10.70.0.18");
    assert!(
        server.unwrap()["evidence"].to_string().contains("poll it on TCP port 2222"),
        "{question}"
    );
    for body in wardmesh_console::answers::bodies(question, &["administration"], &[]).unwrap() {
        cluster.post("detection/hosts", &body);
    }
    play(&mut cluster, &installation);
    assert_eq!(cluster.alarms(), [""; 0]);
    assert_eq!(cluster.list("findings?rule=remote-administration&severity=low").len(), 1);
    assert_eq!(cluster.list("questions?kind=administration"), [Value::Null; 0]);
    assert!(!cluster.get("findings?status=open").to_string().contains("under Questions"));
}

#[test]
fn a_new_outbound_feed_is_a_question_until_its_host_shows_a_second_stage() {
    let mut cluster = HISTORY.learned();
    let feed = events("paging/new-outbound-feed");
    play(&mut cluster, &feed);
    assert_eq!(cluster.alarms(), ["medium beacon a 10.70.0.26"]);
    let end = feed.iter().map(|event| event.observed_at).max().unwrap();
    let search = flow(end, "10.70.0.26", ("10.70.0.10", 389, "ldap"), [9_000, 900_000]);
    play(&mut cluster, &with_count(search, "directory-searches", [4_000, 12]));
    assert_eq!(pages(&cluster), ["high incident a 10.70.0.26"]);
}

#[test]
fn an_archive_that_rejects_its_scanners_is_one_finding() {
    let mut cluster = end_learning(replayed(&events("paging/all-titles-rejected-before")));
    play(&mut cluster, &events("paging/all-titles-rejected"));
    assert_eq!(cluster.alarms(), ["medium dicom-refusals a 10.60.0.20"]);
    let finding = &cluster.list("findings?rule=dicom-refusals")[0];
    assert!(finding["title"].to_string().contains("images are not arriving"), "{finding}");
    assert_eq!(finding["reached_count"], 8);
}

#[test]
fn clients_that_retry_a_failed_server_are_one_finding_about_it() {
    let is_report = |event: &&Event| {
        event.kind == EventKind::Flow && event.peer.unwrap().ip == "10.20.0.40".parse().ok()
    };
    let usual = HOSPITAL.iter().filter(is_report).filter(|one| one.peer.unwrap().port != Some(22));
    let clients = BTreeMap::from_iter(
        usual.map(|one| (one.device.ip.unwrap().to_string(), one.peer.unwrap().port.unwrap())),
    );
    let clients = Vec::from_iter(clients.into_iter().filter(|(ip, _)| ip.starts_with("10.20.1.")));
    assert!(clients.len() > 3, "{clients:?}");
    let retries = (0..400).flat_map(|second| {
        clients.iter().map(move |(ip, port)| {
            let mut call = flow(
                at(0).plus(Duration::from_secs(second)),
                ip,
                ("10.20.0.40", *port, ""),
                [60, 0],
            );
            call.service.as_mut().unwrap().protocol = None;
            call.counters.retain(|one| one.key == "bytes");
            call
        })
    });
    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &Vec::from_iter(retries));
    let [finding] = &cluster.list("findings?rule=connection-flood")[..] else {
        panic!("{:?}", cluster.findings())
    };
    assert_eq!(texts(&finding["named_devices"], "ip"), ["10.20.0.40"]);
    assert!(finding["title"].to_string().contains("may have failed"), "{finding}");
}

#[test]
fn findings_about_a_controller_whose_class_came_late_are_withdrawn() {
    const STANDBY: &str = "10.20.0.12";
    let earlier =
        flow(morning().minus(hours(9 * 24)), STANDBY, (CONTROLLER, 88, "kerberos"), [900, 900]);
    let mut cluster = HOSPITAL.learned_with(&[earlier]);
    let logons = [PC, "10.20.3.36"]
        .map(|pc| [389, 445].map(|port| flow(at(0), pc, (STANDBY, port, "tls"), [900, 900])));
    play(&mut cluster, &[logons.concat(), session(0, "10.20.3.33", FILES)].concat());
    assert_eq!(cluster.alarms().len(), 5, "{:?}", cluster.alarms());
    for (ip, class) in [(STANDBY, "domain-controller"), (FILES, "file-server")] {
        cluster.post(&format!("devices/labels?ip={ip}"), &json!({"labels": {"class": class}}));
    }
    play(&mut cluster, &[]);
    assert_eq!(cluster.alarms(), ["medium remote-administration a 10.20.3.33"]);
}

#[test]
fn another_grade_for_the_same_traffic_reopens_no_resolved_finding() {
    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &code(0, PC, "10.20.3.36"));
    let id = cluster.list("findings?rule=remote-administration&severity=medium")[0]["id"].take();
    cluster.post("findings/triage", &json!({"ids": [id], "status": "resolved"}));
    cluster.post("devices/labels?ip=10.20.3.36", &json!({"labels": {"class": "file-server"}}));
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), [""; 0]);
    play(&mut cluster, &code(1, PC, "10.20.3.36"));
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), ["high remote-administration a 10.20.3.35"]);
}

#[test]
fn sessions_from_a_vpn_pool_are_one_question_whose_answer_covers_the_pool() {
    let mut cluster = HOSPITAL.learned();
    cluster.post("networks", &json!({"site": "a", "prefix": "10.50.0.0/24", "zone": "vpn"}));
    let from_home = |day: u64, to| session(24 * day, &format!("10.50.0.{}", 7 + day), to);
    (0..2).for_each(|day| play(&mut cluster, &from_home(day, FILES)));
    assert_eq!(cluster.alarms(), ["medium remote-administration a 10.50.0.7 10.50.0.8"]);
    answer(&cluster, "remote-administration");
    (2..4).for_each(|day| play(&mut cluster, &from_home(day, FILES)));
    assert_eq!(cluster.alarms(), [""; 0]);
    play(&mut cluster, &from_home(4, CONTROLLER));
    play(&mut cluster, &code(5 * 24, "10.50.0.12", FILES));
    let others =
        ["high remote-administration a 10.50.0.12", "medium remote-administration a 10.50.0.11"];
    assert_eq!(cluster.alarms(), others, "the answer covers no other target, and no code");
}

#[test]
fn an_answer_covers_other_rules_questions_and_none_of_their_pages() {
    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &beacon(0, PC, "198.18.9.9"));
    play(&mut cluster, &upload(0, PC, "198.18.9.9"));
    assert_eq!(cluster.alarms().len(), 2);
    answer(&cluster, "beacon");
    play(&mut cluster, &listing(1, PC));
    answer(&cluster, "directory-listing");
    let logons = flow(at(3), PC, (CONTROLLER, 88, "kerberos"), [9_000, 9_000]);
    play(
        &mut cluster,
        &[upload(2, PC, "198.18.9.9"), with_count(logons.clone(), "service-tickets", [30, 0])]
            .concat(),
    );
    assert_eq!(cluster.alarms(), [""; 0]);
    play(&mut cluster, &[counted(&logons, "password-spray", [60, 12])]);
    assert_eq!(cluster.alarms(), ["high password-attack a 10.20.3.35"]);
}

#[test]
fn an_answer_about_a_published_service_lasts() {
    let mut cluster = HOSPITAL.learned();
    let visit = |hour, from| [flow(at(hour), from, (FILES, 443, "tls"), [900, 9_000])];
    play(&mut cluster, &visit(0, "198.18.9.1"));
    answer(&cluster, "inbound-access");
    play(&mut cluster, &visit(1, "198.18.9.2"));
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn an_unapproved_session_with_the_internet_is_a_question_of_the_control_stage() {
    const PUMP_SERVER: &str = "10.20.0.40";
    let shell = |hour| vec![flow(at(hour), PUMP_SERVER, ("198.18.9.9", 22, "ssh"), [9_000, 9_000])];
    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &shell(0));
    answer(&cluster, "unapproved-remote-access");
    play(&mut cluster, &shell(5));
    assert_eq!(cluster.alarms(), [""; 0]);

    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &[shell(0), session(1, PUMP_SERVER, FILES)].concat());
    assert_eq!(pages(&cluster), ["critical incident a 10.20.0.40"]);
}

#[test]
fn a_usual_session_outside_its_window_is_a_step_of_the_host_that_opened_it() {
    const SCANNER: &str = "10.20.2.22";
    let usual =
        flow(morning().minus(hours(6 * 24)), PC, (SCANNER, 3_389, "rdp"), [90_000, 900_000]);
    let mut cluster = HOSPITAL.learned_with(&[usual]);
    let terms = json!({"sources": [PC], "windows": ["Tue 08:00-12:00"]});
    assert_eq!(cluster.request_as(None, "PUT remote-access/vendors/acme", &terms).0, 200);
    play(&mut cluster, &[beacon(0, PC, "198.18.9.9"), session(1, PC, SCANNER)].concat());
    assert_eq!(pages(&cluster), ["critical incident a 10.20.3.35"], "{:?}", cluster.alarms());
}

#[test]
fn a_listed_host_may_have_the_tickets_that_its_job_needs_and_no_more() {
    for (services, expected) in [(20, vec![]), (60, vec!["medium ticket-harvesting a 10.20.0.90"])]
    {
        let mut cluster = HOSPITAL.learned();
        list_host(&cluster, JUMP_HOST);
        let hosts = (31..=38)
            .map(|pc| format!("10.20.3.{pc}"))
            .chain([FILES, "10.20.0.80"].map(str::to_owned));
        let job = Vec::from_iter(hosts.flat_map(|host| code(0, JUMP_HOST, &host)));
        let logons = flow(at(0), JUMP_HOST, (CONTROLLER, 88, "kerberos"), [9_000, 9_000]);
        play(&mut cluster, &[job, with_count(logons, "service-tickets", [services, 0])].concat());
        assert_eq!(cluster.alarms(), expected);
    }
}

#[test]
fn a_path_follows_sessions_and_no_listed_hosts_job() {
    const OTHER: &str = "10.20.3.36";
    for (first, is_listed, expected) in [
        (session(1, PC, OTHER), false, vec!["high incident a 10.20.3.35 10.20.3.36"]),
        (session(1, PC, OTHER), true, vec![]),
        (session(5, PC, OTHER), false, vec![]),
        (vec![], false, vec![]),
    ] {
        let mut cluster = HOSPITAL.learned();
        if is_listed {
            list_host(&cluster, PC);
        }
        for step in [beacon(0, PC, "198.18.9.9"), first, listing(2, OTHER)] {
            play(&mut cluster, &step);
        }
        assert_eq!(pages(&cluster), expected, "{:?}", cluster.alarms());
    }
}

#[test]
fn sessions_on_two_hosts_page_although_they_are_days_apart() {
    let mut cluster = HOSPITAL.learned();
    play(&mut cluster, &session(0, PC, FILES));
    assert_eq!(pages(&cluster), [""; 0]);
    play(&mut cluster, &session(4 * 24, PC, "10.20.0.20"));
    assert_eq!(pages(&cluster), ["high remote-administration a 10.20.3.35"]);
}

#[test]
fn a_second_rule_on_the_same_connection_never_raises_a_weight() {
    let mut random = SplitMix64::new(111);
    let share = |from, bytes| flow(at(0), from, (FILES, 445, "smb"), bytes);
    for _ in 0..sized(4, 24) {
        let host = ["10.20.3.33", PC, "10.20.3.36"][random.roll(3) as usize];
        let ssh = |to, bytes| vec![flow(at(0), host, (to, 22, "ssh"), bytes)];
        let mut pair = match random.roll(4) {
            0 => [beacon(0, host, "198.18.9.9"), upload(0, host, "198.18.9.9")],
            1 => [ssh("198.18.9.9", [9_000, 9_000]), ssh("198.18.9.9", [900_000_000, 9_000])],
            2 => [ssh("10.20.0.20", [90_000, 90_000]), ssh("10.20.0.20", [9_000, 900_000_000])],
            _ => [
                vec![share(host, [9_000, 900_000_000])],
                with_count(share(host, [9_000, 9_000]), "file-changes", [0, 900]),
            ],
        };
        pair.sort_by_cached_key(|_| random.roll(2));
        let mut cluster = HOSPITAL.learned();
        pair.iter().for_each(|step| play(&mut cluster, step));
        assert!(cluster.alarms().len() > 1 && pages(&cluster).is_empty(), "{:?}", cluster.alarms());
    }
}

#[test]
fn no_open_incident_keeps_a_later_intrusion_from_paging() {
    let mut random = SplitMix64::new(112);
    for round in 0..sized(6, 36) {
        let second = ["10.20.3.33", "10.20.3.36"][random.roll(2) as usize];
        let scan = (1..=120)
            .map(|host| flow(at(3), PC, (&format!("10.20.3.{host}"), 445, "smb"), [300, 300]));
        // The first intruder has scanned the second one's host, entered it, or entered the server that both want.
        let (reach, incidents) = match round % 3 {
            0 => (Vec::from_iter(scan), 2),
            1 => (code(3, PC, second), 1),
            _ => (code(3, PC, FILES), 2),
        };
        let mut cluster = HOSPITAL.learned();
        let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "high"}));
        play(&mut cluster, &[intrusion(true), reach].concat());
        assert_eq!(mailbox.fetch(&cluster).len(), 1);
        let hour = 5 + random.roll(100);
        let mut steps = [
            beacon(hour, second, "198.19.5.5"),
            listing(hour, second),
            session(hour, second, FILES),
        ];
        steps.sort_by_cached_key(|_| random.roll(100));
        steps[..2].iter().for_each(|step| play(&mut cluster, step));
        let mail = mailbox.fetch(&cluster).concat();
        assert!(mail.contains(second), "round {round}: {:?}: {mail}", cluster.alarms());
        assert_eq!(
            cluster.list("findings?rule=incident&status=open").len(),
            incidents,
            "round {round}"
        );
    }
}

#[test]
fn listing_a_host_never_hides_code_on_a_domain_controller() {
    let mut random = SplitMix64::new(113);
    for round in 0..sized(4, 24) {
        let host = [JUMP_HOST, PC, "10.20.0.80"][random.roll(3) as usize];
        let share = flow(at(1), host, (CONTROLLER, 445, "smb"), [9_000, 9_000]);
        let act = match round % 4 {
            0 => code(1, host, CONTROLLER),
            1 => with_count(share, "admin-share", [0, 0]),
            2 => vec![flow(at(1), host, (CONTROLLER, 5_985, "http"), [9_000, 9_000])],
            _ => as_host(&severity::named("group-policy-planted"), "10.20.3.36", PC),
        };
        let jobs = (31..31 + random.roll(4)).flat_map(|pc| code(0, host, &format!("10.20.3.{pc}")));
        let jobs = Vec::from_iter(jobs);
        let [unlisted, listed] = [&[][..], &[host, PC]].map(|hosts| {
            let mut cluster = HOSPITAL.learned();
            hosts.iter().for_each(|address| list_host(&cluster, address));
            play(&mut cluster, &[jobs.clone(), act.clone()].concat());
            let all = cluster.list("findings?rule=remote-administration&rule=first-write");
            let own = all.iter().filter(|one| one["peer"]["ip"] == CONTROLLER);
            Vec::from_iter(own.map(|one| one["severity"].clone()))
        });
        assert!(
            listed == unlisted && listed.len() == 1 && listed[0] != "low",
            "round {round}: {listed:?}, {unlisted:?}"
        );
    }
}

#[test]
fn mail_gets_the_days_questions_as_one_message() {
    let mut cluster = HOSPITAL.learned();
    let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "medium"}));
    play(
        &mut cluster,
        &[session(0, PC, FILES), listing(1, "10.20.3.36"), beacon(2, "10.20.3.33", "198.18.9.9")]
            .concat(),
    );
    answer(&cluster, "beacon");
    assert_eq!(mailbox.fetch(&cluster), [""; 0]);
    let tomorrow = cluster.offline.state().at().plus(hours(24));
    cluster.offline.advance(tomorrow);
    play(&mut cluster, &[]);
    cluster.offline.settle();
    cluster.follow_up();
    let [mail] = &mailbox.fetch(&cluster)[..] else { panic!("one mail") };
    assert!(subject(mail).contains("[MEDIUM] 2 questions on"), "{mail}");
    assert_eq!(mail.matches("- Question: ").count(), 2, "{mail}");
}

#[test]
fn new_mail_begins_with_the_pending_findings_that_pass_its_filter() {
    let mut cluster = HOSPITAL.learned();
    play(
        &mut cluster,
        &[intrusion(true), code(0, "10.20.3.36", FILES), listing(1, "10.20.3.33")].concat(),
    );
    let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "high"}));
    let [mail] = &mailbox.fetch(&cluster)[..] else { panic!("one mail") };
    assert!(
        subject(mail).contains("[CRITICAL]") && subject(mail).ends_with("(and 1 more)"),
        "{mail}"
    );
    assert_eq!(mailbox.fetch(&cluster), [""; 0]);
}

#[test]
fn a_private_address_has_its_role_at_one_site() {
    let scan = |hour| {
        let attempts = (1..=60).map(move |host| {
            let mut call = flow(at(hour), PC, (&format!("10.20.9.{host}"), 445, ""), [60, 0]);
            call.counters.retain(|one| !one.key.starts_with("peer_"));
            call
        });
        Vec::from_iter(attempts)
    };
    let scanner = json!({"address": PC, "role": "scanner"});
    let mut cluster = HOSPITAL.learned();
    cluster.post("detection/hosts", &scanner);
    play(&mut cluster, &scan(0));
    let other = cluster.replay("b", &listing(1, PC));
    cluster.offline.settle();
    cluster.ingest(other, &scan(5));
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), ["high host-scan b 10.20.3.35"]);
    let (status, refusal) = cluster.request_as(None, "POST detection/hosts", &scanner);
    assert!(status >= 400 && refusal.contains("several sites (a, b)"), "{refusal}");
}
