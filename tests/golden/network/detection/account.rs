//! The one account of an incident, as the API, mail and the device list give it.

use super::evidence::LAB;
use super::severity::{HOSPITAL, intrusion, morning};
use super::*;
use crate::network::mailbox::{Mailbox, subject};
use crate::network::stand_in::StandIn;
use crate::network::work::desk::Desk;

const PC: &str = "10.20.3.35";
const PUMP_SERVER: &str = "10.20.0.40";

fn zoned(zone: &str) -> Cluster {
    let cluster = HOSPITAL.learned();
    if !zone.is_empty() {
        cluster.post("networks", &json!({"site": "a", "prefix": "10.20.3.0/24", "zone": zone}));
    }
    for (ip, name) in [(PC, "ws-35"), (PUMP_SERVER, "pumps-01")] {
        let id = cluster.list(&format!("devices?ip={ip}"))[0]["id"].clone();
        let line = format!("PATCH devices/{}", id.as_str().unwrap());
        assert_eq!(cluster.request_as(None, &line, &json!({"name": name})).0, 200);
    }
    cluster
}

fn incident(cluster: &Cluster) -> Value {
    cluster.list("findings?rule=incident").remove(0)
}

#[test]
fn the_api_and_the_mail_tell_the_same_story() {
    let mut cluster = zoned("office");
    let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "high"}));
    play(&mut cluster, &intrusion(true));
    let incident = incident(&cluster);
    let title = "An office PC ran commands on the pump server at a (ws-35 to pumps-01)";
    assert_eq!(incident["display_title"], title);
    assert_eq!(
        incident["at_stake"],
        json!(["6 infusion pumps (life support) depend on the pump server pumps-01."])
    );
    let advice = texts(&incident["advice"], "text");
    assert_eq!(
        advice,
        [
            "Disconnect the office PC ws-35. No medical device was seen to depend on it.",
            "That does not end the intrusion: the intruder may still control the pump server pumps-01.",
        ]
    );
    let dependents = |host| cluster.get(&format!("impact?of={host}"))["life_support"].clone();
    assert_eq!([dependents(PC), dependents(PUMP_SERVER)], [0, 6], "Outage impact agrees");
    let [mail] = &mailbox.fetch(&cluster)[..] else { panic!("one mail") };
    assert_eq!(subject(mail), format!("Wardmesh [CRITICAL] {title}"));
    let at_stake = incident["at_stake"][0].as_str().unwrap().to_owned();
    for sentence in
        advice.into_iter().chain(texts(&incident["timeline"], "summary")).chain([at_stake])
    {
        assert!(mail.contains(&sentence), "{sentence}: {mail}");
    }
}

#[test]
fn only_a_known_computer_outside_the_clinical_networks_without_dependents_is_to_be_disconnected() {
    let earlier = morning().minus(hours(5 * 24));
    let call = flow(earlier, "10.20.2.21", (PC, 5_000, "tls"), [900, 900]);
    for (zone, class, history, words) in [
        ("clinical", "workstation", vec![], "it is in a clinical network"),
        ("", "workstation", vec![], "its network has no zone"),
        ("office", "server", vec![], "what it is used for"),
        ("office", "ultrasound", vec![], "it may be treating a patient"),
        ("office", "workstation", vec![call], "medical devices depend on it"),
    ] {
        let mut cluster = zoned(zone);
        cluster.post(&format!("devices/labels?ip={PC}"), &json!({"labels": {"class": class}}));
        play(&mut cluster, &[history, intrusion(true)].concat());
        let advice = &incident(&cluster)["advice"][0];
        assert!(
            advice["disconnect"] == false && advice["text"].to_string().contains(words),
            "{words}: {advice}"
        );
    }
}

#[test]
fn a_short_history_does_not_show_that_nothing_depends_on_a_host() {
    let since = morning().minus(hours(3 * 24));
    let recent = Vec::from_iter(HOSPITAL.iter().filter(|one| one.observed_at > since).cloned());
    let mut cluster = end_learning(replayed(&recent));
    cluster.post("networks", &json!({"site": "a", "prefix": "10.20.3.0/24", "zone": "office"}));
    play(&mut cluster, &intrusion(true));
    let advice = &incident(&cluster)["advice"][0];
    let text = advice["text"].to_string();
    assert!(text.contains("check that no medical device depends on it"), "{advice}");
    assert_eq!(advice["disconnect"], false);
}

#[test]
fn an_incidents_ticket_has_its_priority_victim_and_steps() {
    let mut cluster = zoned("office");
    let desk = StandIn::start(Desk::default(), Desk::answer);
    let settings = json!({"name": "desk", "type": "servicenow", "url": desk.url, "findings": "severity:>=high"});
    cluster.post("connectors", &settings);
    play(&mut cluster, &intrusion(true));
    cluster.sync_connectors();
    let incident = incident(&cluster);
    let desk = desk.state();
    let title = format!("Wardmesh: {}", incident["display_title"].as_str().unwrap());
    let ticket = desk.tickets.iter().find(|one| one["short_description"] == title).unwrap();
    assert_eq!([&ticket["urgency"], &ticket["impact"]], ["1", "1"]);
    let text = ticket["description"].as_str().unwrap();
    for words in texts(&incident["timeline"], "summary") {
        assert!(text.contains(&words), "{words}: {text}");
    }
    assert!(text.contains("6 infusion pumps") && text.contains("- pumps-01 ("), "{text}");
}

#[test]
fn the_host_on_which_an_intruder_ran_code_ranks_with_its_incident() {
    let mut cluster = zoned("office");
    let risk = |cluster: &Cluster, ip: &str| {
        cluster.detail(&cluster.list(&format!("devices?ip={ip}"))[0])["risk"].take()
    };
    let controller = risk(&cluster, "10.20.0.10")["score"].take();
    play(&mut cluster, &intrusion(true));
    let server = risk(&cluster, PUMP_SERVER);
    assert!(server["score"].as_u64() >= risk(&cluster, PC)["score"].as_u64(), "{server}");
    let actions = cluster.list(&format!("risks/actions?ip={PUMP_SERVER}"));
    assert!(actions[0].to_string().contains("incident"), "{actions:?}");
    assert_eq!(risk(&cluster, "10.20.0.10")["score"], controller, "it was only asked");
}

#[test]
fn people_hear_again_of_each_step_that_has_weight_or_reaches_a_medical_device() {
    let at = morning().plus(hours(3));
    let share = flow(at, PC, ("10.20.0.70", 445, "smb"), [900_000, 9_000]);
    let search = flow(at, PC, ("10.20.0.10", 88, "kerberos"), [9_000, 9_000]);
    for (event, expected) in [
        (counted(&share, "file-changes", [150, 150]), vec!["rewrote many files on a computer"]),
        (
            flow(at, PC, ("198.18.9.8", 443, "tls"), [900_000_000, 900]),
            vec!["uploaded data to 198.18.9.8"],
        ),
        (
            flow(at, PC, ("10.20.1.21", 443, "tls"), [900, 900]),
            vec!["used an unfamiliar service on an infusion pump"],
        ),
        (counted(&search, "service-tickets", [30, 0]), vec!["collected many service tickets"]),
        (flow(at, PC, ("10.20.3.33", 8_443, "tls"), [900, 900]), vec![]),
    ] {
        let mut cluster = zoned("office");
        let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "high"}));
        play(&mut cluster, &intrusion(true));
        assert_eq!(mailbox.fetch(&cluster).len(), 1);
        play(&mut cluster, std::slice::from_ref(&event));
        play(&mut cluster, &later(&[event], Duration::from_mins(5)));
        let mail = mailbox.fetch(&cluster);
        let subjects = Vec::from_iter(mail.iter().map(|one| subject(one)));
        assert_eq!(subjects.len(), expected.len(), "{expected:?}: {subjects:?}");
        for (subject, words) in subjects.into_iter().zip(expected) {
            assert!(
                subject.contains("[CRITICAL] Escalated: An office PC") && subject.contains(words),
                "{subject}"
            );
        }
    }
}

#[test]
fn a_merged_incident_is_not_announced_as_resolved() {
    let mut cluster = zoned("office");
    let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "medium"}));
    play(&mut cluster, &intrusion(true));
    let from_other = |hour, target: (&str, u16, &'static str), bytes| {
        flow(morning().plus(hours(hour)), "10.20.3.36", target, [bytes, 9_000])
    };
    let upload = from_other(4, ("198.19.5.5", 443, "tls"), 900_000_000);
    play(&mut cluster, &[from_other(3, ("10.20.0.25", 22, "ssh"), 9_000), upload.clone()]);
    assert_eq!(cluster.list("findings?rule=incident&status=open").len(), 2);
    // The step that joins the two arrives late.
    let at = morning().plus(Duration::from_mins(150));
    play(&mut cluster, &[flow(at, PUMP_SERVER, ("10.20.3.36", 5_985, "http"), [9_000, 9_000])]);
    play(&mut cluster, &later(&[upload], hours(2)));
    assert_eq!(cluster.list("findings?rule=incident&status=resolved").len(), 1);
    assert!(mailbox.fetch(&cluster).iter().all(|mail| !mail.contains("Resolved")));
}

#[test]
fn the_labs_ransomware_is_announced_after_its_scan() {
    let mut cluster = LAB.learned();
    let mut mailbox = Mailbox::of(&cluster, json!({"min_severity": "medium"}));
    for (capture, words) in [
        ("fleets/banner-scan", "[HIGH] rec01 at a scanned"),
        ("alarms/rewritten-files", "rewrote many files"),
    ] {
        play(&mut cluster, &events(capture));
        let [mail] = &mailbox.fetch(&cluster)[..] else { panic!("one mail about {capture}") };
        assert!(subject(mail).contains(words), "{mail}");
    }
}

#[test]
fn the_digest_has_the_findings_below_a_sinks_lowest_severity() {
    let mut cluster = HOSPITAL.learned();
    let mut mailbox =
        Mailbox::of(&cluster, json!({"min_severity": "medium", "topics": ["findings", "digest"]}));
    play(&mut cluster, &[flow(morning(), PC, ("10.20.3.33", 8_443, "tls"), [900, 900])]);
    assert_eq!(mailbox.fetch(&cluster), [""; 0]);
    let tomorrow = cluster.offline.state().at().plus(hours(24));
    cluster.offline.advance(tomorrow);
    play(&mut cluster, &[]);
    cluster.offline.settle();
    cluster.follow_up();
    let [mail] = &mailbox.fetch(&cluster)[..] else { panic!("one digest") };
    assert!(subject(mail).contains("lesser finding") && mail.contains("TCP port 8443"), "{mail}");
}

#[test]
fn the_matrix_shows_service_control_as_administration_and_a_share_as_none() {
    for (has_harm, expected) in [(true, json!(["smb tcp/445"])), (false, json!([]))] {
        let mut cluster = HOSPITAL.learned();
        let share = flow(morning(), PC, (PUMP_SERVER, 445, "smb"), [9_000, 9_000]);
        play(&mut cluster, &[intrusion(has_harm), vec![share]].concat());
        let server = cluster.list(&format!("devices?ip={PUMP_SERVER}"))[0]["class"].take();
        let cells = cluster.list(&format!("flows/matrix?since={}&limit=1000", morning()));
        let cell = cells.iter().find(|cell| cell["to"] == server).unwrap();
        assert_eq!(cell["administration"], expected, "{cell}");
    }
}

#[test]
fn a_connection_is_first_seen_in_all_of_its_history() {
    let mut cluster = HOSPITAL.learned();
    let now = cluster.offline.state().at();
    let call = |days: u64, to: &str, name: &str| {
        let mut event =
            flow(now.minus(hours(24 * days + 1)), "10.20.2.21", (to, 443, "tls"), [900, 900]);
        event.attributes.push(Attribute { key: "peer.name".into(), values: vec![name.to_owned()] });
        event
    };
    play(
        &mut cluster,
        &[
            call(9, "198.18.9.1", "old.example"),
            call(0, "198.18.9.2", "old.example"),
            call(0, "198.18.9.3", "new.example"),
        ],
    );
    let new = cluster.list(
        "lists/connections?filter=internet:outbound+time:%3C24h+first_seen:%3C1d&columns=domain",
    );
    assert!(new.len() == 1 && new[0].to_string().contains("new.example"), "{new:?}");
}
