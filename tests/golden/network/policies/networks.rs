//! The invariants of network policies, and the questions that people ask about them.

use wardmesh_common::id::TenantId;
use wardmesh_common::testkit::sized;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::segmentation::{PolicyChange, Step};
use wardmesh_tests::draw::Draw;

use super::acl::{Acl, flow};
use super::care::has;
use super::standing::assert_only;
use super::*;

pub(super) const WARDS: [&str; 2] = ["10.1.4.0/23", "10.1.8.0/24"];
pub(super) const PUMP: &str = "10.1.4.21";
pub(super) const ANONYMOUS: &str = "10.1.8.30";
const WARD_PC: &str = "10.1.4.50";
const EXCEPTION: &str = "10.1.4.51";
const STATION: &str = "10.1.4.5";
pub(super) const SERVER_IP: &str = "10.1.0.11";
pub(super) const HELPDESK: &str = "10.1.3.31";
pub(super) const BIOMED: &str = "10.1.3.32";

pub(super) fn zoned() -> Cluster {
    Cluster::prepared("wards", || {
        let mut ward = Cluster::new();
        for (client, server, port) in [
            (PUMP, SERVER_IP, 3_613),
            (ANONYMOUS, SERVER_IP, 7_410),
            (BIOMED, ANONYMOUS, 22),
            (STATION, SERVER_IP, 2_580),
            (HELPDESK, WARD_PC, 3_389),
            (HELPDESK, EXCEPTION, 5_900),
            (WARD_PC, HELPDESK, 445),
            (WARD_PC, ANONYMOUS, 5_985),
            (WARD_PC, "198.19.7.66", 8_443),
        ] {
            ward.call(flow(client, server, "tcp", port), true);
        }
        for (ip, class) in [
            (PUMP, "infusion-pump"),
            (STATION, "central-station"),
            (WARD_PC, "workstation"),
            (EXCEPTION, "workstation"),
            (HELPDESK, "workstation"),
        ] {
            ward.relabel(&format!("ip={ip}"), json!({"class": class}));
        }
        WARDS.iter().for_each(|prefix| ward.zone(prefix, "clinical"));
        ward.zone("10.1.0.0/24", "server");
        ward.zone("10.1.3.0/24", "office");
        ward.offline.settle();
        ward
    })
}

pub(super) fn selector(level: &str) -> Value {
    json!({"site": "a", "networks": WARDS, "except": [EXCEPTION], "level": level})
}

pub(super) fn deployed(level: &str) -> Cluster {
    let ward = zoned();
    ward.roll_out("p", selector(level));
    ward
}

/// The answer to a change request, which the exported access lists must agree with.
#[track_caller]
fn reach(ward: &Cluster, client: &str, server: &str, port: u16) -> Value {
    let answer = ward.get(&format!("sites/a/reach?from={client}&to={server}&port={port}"));
    let lists = ward.ok("GET sites/a/rules?format=cisco-acl&enforce=true", Value::Null);
    let on_vlans = [client, server].into_iter().filter(|ip| {
        ["10.1.4.", "10.1.5.", "10.1.8."].iter().any(|network| ip.starts_with(network))
    });
    let acl = Acl::read(lists.as_str().unwrap(), on_vlans.map(|ip| ip.parse().unwrap()).collect());
    assert_eq!(answer["passes"], acl.passes(flow(client, server, "tcp", port)), "{answer}");
    answer
}

#[track_caller]
fn passes(ward: &Cluster, client: &str, server: &str, port: u16) -> bool {
    reach(ward, client, server, port)["passes"] == true
}

#[test]
fn the_rules_name_the_networks_and_nothing_that_they_would_have_to_fetch() {
    let ward = deployed("contain");
    let rules = ward.listing("p");
    assert!(
        rules.contains("flags interval") && rules.contains("10.1.5.0/24, 10.1.8.0/24"),
        "{rules}"
    );
    assert!(
        !["include", "queue", "timeout", "ether", PUMP].iter().any(|word| rules.contains(word))
    );
    assert!(
        !passes(&ward, HELPDESK, "10.1.5.99", 445) && passes(&ward, HELPDESK, "10.1.5.99", 104)
    );
    assert!(passes(&ward, HELPDESK, EXCEPTION, 445) && passes(&ward, HELPDESK, STATION, 445));
    assert!(!passes(&ward, EXCEPTION, ANONYMOUS, 445), "an exception gains no access");
    let stamp = ward.status("p")["stamp"].as_str().unwrap().to_owned();
    for format in ["suricata", "cisco-acl", "aerleon", "aerleon-stateful"] {
        let text = ward
            .ok(&format!("GET policies/p/export?site=a&format={format}&enforce=true"), Value::Null);
        let rules = text.as_str().unwrap().lines().filter(|line| !line.starts_with(['#', '!']));
        let rules = String::from_iter(rules);
        assert!(rules.contains("10.1.8.0") && rules.contains(&stamp), "{format}: {rules}");
    }
    for format in ["radius-dacl", "ise-dacl", "edl", "mud"] {
        let request = format!("GET policies/p/export?site=a&format={format}&enforce=true");
        ward.refuses(&request, Value::Null, "covers networks");
    }
    ward.refuses(
        "POST groups",
        json!({"name": "g", "policy": "p", "site": "a"}),
        "covers networks",
    );
}

#[test]
fn new_leases_units_and_classes_change_no_export_and_raise_nothing() {
    let mut draw = Draw::new(90);
    for level in ["contain", "boundary"] {
        let mut ward = deployed(level);
        let rules = ward.nftables("p");
        let findings = ward.about_policies();
        for _ in 0..sized(10, 60) {
            // Few addresses and units, so that they change hands.
            let unit = draw.below(6) as u8;
            let address = Ipv4Addr::new(10, 1, [4, 5, 8][draw.below(3)], 21 + draw.below(2) as u8);
            let start = ward.offline.state().at().plus(Duration::from_hours(3));
            let mut exchange = Exchange::new(start);
            exchange.place(End::Client, MacAddress([0x00, 0x1b, 0x21, 0, 0, unit]), address, 64);
            exchange.announce(End::Client);
            exchange.place(
                End::Server,
                MacAddress([0x00, 0x1b, 0x54, 0, 0, 1]),
                SERVER_IP.parse().unwrap(),
                61,
            );
            exchange.connection(
                3_613,
                &[(End::Client, &[7; 300]), (End::Server, &[7; 300])],
                1_460,
            );
            ward.offline.advance(start.plus(Duration::from_mins(1)));
            let sensor = ward.offline.sensor(&"a".parse().unwrap()).unwrap();
            ward.ingest(sensor, &Sensor::Current.read(capture(exchange.frames()).path()));
            let class =
                ["ventilator", "workstation", "central-station", "ultrasound"][draw.below(4)];
            ward.relabel(&format!("mac=00:1b:21:00:00:{unit:02x}"), json!({"class": class}));
            assert_eq!(ward.about_policies(), findings, "{level}");
            assert_eq!(ward.nftables("p"), rules, "{level}");
        }
        assert_eq!(ward.status("p")["status"], "deployed");
    }
}

#[test]
fn a_computers_traffic_never_widens_the_rules() {
    for level in ["contain", "boundary"] {
        let mut ward = deployed(level);
        assert!(passes(&ward, BIOMED, PUMP, 22), "an unidentified unit is learned from");
        assert!(!passes(&ward, HELPDESK, PUMP, 3_389) && !passes(&ward, HELPDESK, PUMP, 5_900));
        assert!(!passes(&ward, PUMP, HELPDESK, 445) && !passes(&ward, WARD_PC, ANONYMOUS, 5_985));
        assert_eq!(passes(&ward, PUMP, "198.19.7.66", 8_443), level == "contain");
        let review = ward.review();
        let cautions = review["cautions"].as_array().unwrap();
        let computers = cautions.iter().find(|one| one["kind"] == "computers").unwrap();
        assert_eq!((&computers["hosts"], &review["devices"]), (&json!([WARD_PC]), &json!(2)));
        assert!(
            review["blocked"].as_u64() >= Some(3)
                && !has(&review["cautions"], "kind", "leased-devices")
        );

        ward.call(flow(HELPDESK, WARD_PC, "tcp", 3_389), false);
        assert_eq!(ward.about_policies(), [""; 0]);
        let call = ward.list("policies/p/blocked")[0]["id"].take();
        ward.refuses(
            "POST policies/p/allow",
            json!({"site": "a", "call": call}),
            "a computer's calls",
        );
    }
}

const OWN: &str = "10.1.0.40";
const SHARED: &str = "10.1.0.41";

const MANAGER: &str = "10.1.0.43";
const VIEWER: &str = "10.1.3.40";
const CABINET: &str = "10.1.8.60";

/// Three cabinets from 10.1.8.60. They have a server of their own, one that also serves the offices, and one that
/// manages the ward's computers. Staff work with the first by VNC.
fn with_windows_cabinets() -> Cluster {
    let mut ward = zoned();
    for number in 0..3 {
        // Its DHCP request names the vendor class of Windows, and nothing else.
        let address = Ipv4Addr::new(10, 1, 8, 60 + number);
        let start = ward.offline.state().at().plus(Duration::from_mins(1));
        let mut exchange = Exchange::new(start);
        exchange.place(End::Client, MacAddress([0x00, 0x0b, 0xab, 0, 0, number]), address, 128);
        exchange.place(
            End::Server,
            MacAddress([0x00, 0x1b, 0x54, 0, 0, 1]),
            Ipv4Addr::new(10, 1, 8, 1),
            64,
        );
        exchange.announce(End::Client);
        let mut request = [0; 236].to_vec();
        request[..3].copy_from_slice(&[1, 1, 6]);
        request[12..16].copy_from_slice(&address.octets());
        request[28..34].copy_from_slice(&[0x00, 0x0b, 0xab, 0, 0, number]);
        request.extend(b"\x63\x82\x53\x63\x35\x01\x08\x3c\x08MSFT 5.0\xff");
        exchange.datagrams(67, &request, &[]);
        ward.offline.advance(start.plus(Duration::from_mins(1)));
        let sensor = ward.offline.sensor(&"a".parse().unwrap()).unwrap();
        ward.ingest(sensor, &Sensor::Current.read(capture(exchange.frames()).path()));

        let cabinet = address.to_string();
        for server in [OWN, SHARED, MANAGER] {
            ward.call(flow(&cabinet, server, "tcp", 8_530), true);
            ward.call(flow(server, &cabinet, "tcp", 445), true);
            ward.call(flow(server, &cabinet, "tcp", 3_389), true);
        }
        ward.call(flow(&format!("10.1.3.{}", 60 + number), SHARED, "tcp", 8_530), true);
    }
    ward.call(flow(MANAGER, WARD_PC, "tcp", 5_985), true);
    for _ in 0..3 {
        let tomorrow = ward.offline.state().at().plus(Duration::from_hours(24));
        ward.offline.advance(tomorrow);
        ward.call(flow(VIEWER, CABINET, "tcp", 5_900), true);
    }
    ward.offline.settle();
    assert_eq!(ward.list("devices?class=computer&ip=10.1.8.0/24").len(), 3);
    ward.roll_out("p", selector("contain"));
    ward
}

#[test]
fn a_cut_of_what_worked_with_a_windows_host_is_reported_unless_it_is_maintenance() {
    let mut ward = with_windows_cabinets();
    ward.call(flow(SHARED, CABINET, "tcp", 3_389), false);
    ward.call(flow(HELPDESK, CABINET, "tcp", 445), false);
    ward.call(flow(SHARED, WARD_PC, "tcp", 445), false);
    ward.call(flow(MANAGER, CABINET, "tcp", 445), false);
    assert_eq!(ward.about_policies(), [""; 0]);

    ward.call(flow(SHARED, CABINET, "tcp", 445), false);
    assert!(ward.about_policies()[0].starts_with("high policy-interruption"));
    let reason = &ward.list("policies/p/blocked")[0]["reason"];
    assert_eq!(reason, "it worked before the rules, and the host may be equipment");
}

#[test]
fn the_approval_asks_about_a_windows_host_that_would_lose_its_daily_use_and_naming_it_ends_the_cut()
{
    let mut ward = with_windows_cabinets();
    let decisions = ward.review()["decisions"].to_string();
    assert!(decisions.contains(CABINET) && decisions.contains("may be equipment"), "{decisions}");
    ward.call(flow(VIEWER, CABINET, "tcp", 5_900), false);
    assert!(ward.about_policies()[0].starts_with("high policy-interruption"));

    for number in 60..63 {
        ward.relabel(&format!("ip=10.1.8.{number}"), json!({"class": "medical-device"}));
    }
    ward.roll_out("p", selector("contain"));
    assert!(passes(&ward, VIEWER, CABINET, 5_900) && passes(&ward, SHARED, CABINET, 445));
    assert!(!ward.review()["decisions"].to_string().contains("may be equipment"));
}

#[test]
fn hosts_that_only_show_windows_keep_their_own_server_but_not_the_offices() {
    let mut ward = with_windows_cabinets();
    assert!(passes(&ward, OWN, CABINET, 445));
    assert!(!passes(&ward, OWN, CABINET, 3_389) && !passes(&ward, SHARED, CABINET, 445));
    assert!(!passes(&ward, MANAGER, CABINET, 445));
    assert_eq!(ward.about_policies(), [""; 0]);

    // A new server of one such host is cut off, and that is reported.
    ward.call(flow(CABINET, "10.1.0.42", "tcp", 5_150), true);
    ward.call(flow("10.1.0.42", CABINET, "tcp", 445), false);
    assert!(ward.about_policies()[0].starts_with("high policy-interruption"));
}

#[test]
fn an_approval_from_before_stamps_exports_the_same_rules_without_one() {
    let mut ward = zoned();
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "contain"}));
    ward.approve_twice("p");
    let stamped = ward.nftables("p");
    let tenant = TenantId::default_tenant();
    let rollout = ward.offline.state().rollouts(&tenant, "p").remove(0);
    let mut simulation = rollout.simulation.clone();
    simulation.resolution.peers.remove(&"0.0.0.0".parse().unwrap()).unwrap();
    let step = Step::Simulate((rollout.site.clone(), Box::new(simulation)));
    let intent = Intent::ChangePolicy(PolicyChange { name: "p".to_owned(), expected: None, step });
    ward.offline.apply(intent.into_action(tenant));
    ward.approve_as("p", "network", "network-engineer");
    ward.approve_as("p", "biomed", "clinical-engineer");
    let unstamped = stamped.lines().filter(|line| !line.contains("wardmesh-"));
    assert_eq!(Vec::from_iter(ward.nftables("p").lines()), Vec::from_iter(unstamped));
    assert!(ward.check_loaded("p", &ward.listing("p")).1.contains("older than stamps"));
    ward.confirm();
    assert_eq!(ward.status("p")["coverage"], "1 of 1 covered");
}

#[test]
fn every_network_needs_two_approvers() {
    let ward = zoned();
    ward.ok("POST policies/p/learn", json!({"site": "a", "networks": [WARDS[1]]}));
    ward.sign("p");
    assert_eq!(ward.get("policies/p")["level"], "contain");
    assert_eq!(ward.status("p")["status"], "needs-second-approval");
}

#[test]
fn the_cut_of_a_later_unidentified_unit_is_listed_and_reported() {
    let mut ward = deployed("boundary");
    ward.call(flow("10.1.5.77", SERVER_IP, "tcp", 7_410), true);
    ward.call(flow("10.1.5.77", SERVER_IP, "tcp", 1_080), false);
    ward.call(flow("10.1.5.77", "10.1.9.9", "tcp", 7_410), false);
    let findings = ward.about_policies();
    assert!(
        findings
            .iter()
            .any(|one| one.starts_with("high policy-interruption") && one.contains("10.1.9.9")),
        "{findings:#?}"
    );
    assert_eq!(ward.list("policies/p/blocked").len(), 2);
    assert_eq!(ward.status("p")["coverage"], "3 covered, 0 outside");
}

#[test]
fn a_refused_listing_changes_nothing_unless_asked_to_and_missing_rules_end_with_their_cause() {
    let mut ward = deployed("contain");
    let rules = ward.nftables("p");
    let listing = ward.listing("p");
    let dormant = listing.replacen(" {\n", " {\n\tflags dormant\n", 1);
    for faulty in ["", &dormant] {
        let before = ward.status("p");
        assert_eq!(ward.check_loaded("p", faulty).0, 409);
        assert_eq!((ward.status("p"), ward.about_policies()), (before, Vec::new()));
        let timer = json!({"site": "a", "loaded": faulty, "record_missing": true});
        ward.refuses("POST policies/p/confirm", timer, "no active rule");
        assert_only(&ward.about_policies(), &["high policy-drift", "are not loaded"]);
        let status = ward.status("p");
        assert_eq!(
            (&status["status"], &status["protected_devices"]),
            (&json!("drifted"), &json!(0))
        );
        assert_eq!((&status["deployed_revision"], ward.nftables("p")), (&json!(1), rules.clone()));

        assert_eq!(ward.check_loaded("p", &listing).0, 200);
        assert_eq!(ward.about_policies(), [""; 0]);
        let status = ward.status("p");
        assert_eq!(
            (&status["status"], &status["protected_devices"]),
            (&json!("deployed"), &json!(2))
        );
    }
    ward.ok("POST policies/p/confirm", json!({"site": "a", "record_missing": true}));
    assert_eq!(ward.about_policies().len(), 1);
    ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
    assert_eq!(ward.about_policies(), [""; 0]);
}

#[test]
fn one_ward_has_its_own_stamp_and_counts_the_others_as_outside() {
    let mut ward = deployed("contain");
    let request =
        format!("GET policies/p/export?site=a&format=nftables&enforce=true&network={}", WARDS[1]);
    let export = ward.ok(&request, Value::Null);
    let listing = &export.as_str().unwrap()[export.as_str().unwrap().find("\ntable").unwrap()..];
    assert!(!listing.contains("10.1.5.0"), "{listing}");
    assert_eq!(ward.check_loaded("p", listing).0, 409);
    ward.ok(
        "POST policies/p/confirm",
        json!({"site": "a", "networks": [WARDS[1]], "loaded": listing}),
    );
    assert_eq!(ward.status("p")["coverage"], "1 covered, 1 outside");
    for again in [json!({"site": "a", "loaded": listing}), json!({"site": "a"})] {
        let policy = ward.ok("POST policies/p/confirm", again);
        assert_eq!(policy["sites"][0]["coverage"], "1 covered, 1 outside");
    }
    assert!(
        ward.get(&format!("sites/a/reach?from={HELPDESK}&to={PUMP}&port=445"))["passes"] == true
    );
}

#[test]
fn a_class_policy_applies_beside_the_networks_and_the_answer_names_the_deciding_rule() {
    let ward = deployed("contain");
    ward.roll_out("pumps", json!({"class": "infusion-pump", "level": "boundary"}));
    assert!(!passes(&ward, HELPDESK, PUMP, 104) && passes(&ward, HELPDESK, ANONYMOUS, 104));
    let answer = reach(&ward, HELPDESK, ANONYMOUS, 445);
    let number = answer["verdicts"][0]["rule"].as_u64().unwrap();
    assert_eq!(
        answer["answer"],
        format!("No: it is blocked by rule {number} of 'p' (deny inbound any tcp 445).")
    );
    assert_eq!(
        ward.get("policies/p")["definition"]["entries"][number as usize - 1]["ports"],
        "445"
    );
    let local = ward.get(&format!("sites/a/reach?from={WARD_PC}&to={PUMP}&port=445"));
    assert!(local["passes"] == true && has(&local["verdicts"], "state", "bypassed"), "{local}");
    let pump = ward.list(&format!("devices?ip={PUMP}"))[0]["id"].take();
    let applying = ward.list(&format!("policies?device={}", pump.as_str().unwrap()));
    assert_eq!(column(&json!(applying), "name"), json!(["p", "pumps"]));
}

#[test]
fn mistakes_in_the_choice_of_networks_are_named() {
    let ward = zoned();
    for (change, reason) in [
        (json!({"site": null}), "need a site"),
        (json!({"class": "ventilator"}), "exclude a class"),
        (json!({"level": "peers"}), "contain or boundary"),
        (json!({"except": ["10.2.0.1"]}), "none of the covered"),
        (json!({"except": ["10.1.0.0/16"]}), "no address covered"),
        (json!({"networks": ["0.0.0.0/0"]}), "larger than"),
        (json!({"networks": ["10.1.4.1/24"]}), "host bits"),
        (json!({"networks": ["10.9.0.0/24"], "except": []}), "no medical or unidentified host"),
        (json!({"networks": [], "class": "ventilator"}), "need networks"),
    ] {
        let mut request = selector("contain");
        request.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        ward.refuses("POST policies/p/learn", request, reason);
    }
}

#[test]
fn the_approval_names_kinds_of_host_and_their_networks() {
    let ward = deployed("boundary");
    let groups = ward.review()["groups"].to_string();
    assert!(
        groups.contains("Central station in 10.1.4.0/23") && groups.contains("office computer"),
        "{groups}"
    );
    let questions = ward.review()["questions"].to_string();
    assert!(
        questions.contains("Only the unidentified host 10.1.3.32, or all of 10.1.3.0/24?"),
        "{questions}"
    );
}
