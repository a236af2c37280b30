//! Care that a hospital's history lacks: it passes, or the approval asks and the cut is reported. The expected results are model-labelled.

use super::acl::{Acl, flow};
use super::levels::need;
use super::*;

pub(super) const MONITOR: &str = "10.20.1.21";
pub(super) const PUMP: &str = "10.20.5.22";
pub(super) const OFFICE_PC: &str = "10.20.3.31";

/// The approved policy `p` for about 140 hosts without zones, and its simulation.
pub(super) fn hospital(class: &str, level: &str) -> (Cluster, Value) {
    super::levels::learned("hospital", class, level)
}

impl Cluster {
    pub(super) fn passes(&self, client: &str, server: &str, port: u16) -> bool {
        Acl::of(self, "cisco-acl").passes(flow(client, server, "tcp", port))
    }

    pub(super) fn review(&self) -> Value {
        self.ok("GET policies/p/review?site=a", Value::Null)
    }

    pub(super) fn answer(&self, answers: Value) -> Value {
        self.ok("POST policies/p/answers", json!({"site": "a", "answers": answers}))
    }

    pub(super) fn confirm(&self) {
        self.ok("POST policies/p/confirm", json!({"site": "a", "format": "nftables"}));
    }

    pub(super) fn zone(&self, prefix: &str, zone: &str) {
        self.ok("POST networks", json!({"site": "a", "prefix": prefix, "zone": zone}));
    }
}

pub(super) fn has(list: &Value, member: &str, value: &str) -> bool {
    list.as_array().unwrap().iter().any(|one| one[member] == value)
}

#[test]
fn a_pump_servers_second_node_passes_and_the_offices_proxy_does_not() {
    let (ward, simulation) = hospital("infusion-pump", "boundary");
    assert_eq!(need(&simulation, "drug-libraries")["status"], "allowed");
    assert!(ward.passes("10.20.0.41", PUMP, 443) && ward.passes(PUMP, "10.20.0.41", 2_575));
    assert!(!ward.passes("10.20.0.41", PUMP, 8_443), "only the web port that the first node uses");
    assert!(!ward.passes("10.20.108.41", PUMP, 443), "only that node's network");
    assert!(!ward.passes(PUMP, "10.20.0.88", 9_090), "{}", simulation["sites"][0]["bindings"]);
}

#[test]
fn a_later_call_to_a_web_port_opens_no_network() {
    let mut ward = hospital("infusion-pump", "boundary").0;
    ward.zone("10.20.3.0/24", "clinical");
    ward.call(flow(OFFICE_PC, PUMP, "tcp", 443), true);
    assert!(ward.checked("policy-violated").is_some());
    ward.approve_twice("p");
    assert!(!ward.passes("10.20.3.32", PUMP, 443));
}

#[test]
fn a_network_of_servers_that_care_does_not_use_opens_only_by_its_zone() {
    let ward = hospital("patient-monitor", "boundary").0;
    for host in ["10.20.12.110", "10.20.13.20"] {
        assert!(!ward.passes(host, MONITOR, 4_601), "{host}");
    }
    let questions = ward.list("questions?kind=zone");
    let about = |prefix| questions.iter().find(|one| has(&one["subjects"], "key", prefix)).unwrap();
    assert_eq!(about("10.20.12.0/24")["proposed"], "dmz");
    assert_ne!(about("10.20.13.0/24")["id"], about("10.20.0.0/24")["id"]);

    ward.zone("10.20.13.0/24", "server");
    ward.approve_twice("p");
    assert!(ward.passes("10.20.13.20", MONITOR, 4_601));
}

#[test]
fn a_tele_icu_is_asked_about_and_its_second_desk_is_reported_until_the_answer() {
    const DESK: &str = "10.20.202.12";
    const HUB: &str = "10.20.202.0/24";
    let (mut ward, simulation) = hospital("patient-monitor", "boundary");
    assert!(has(&ward.review()["questions"], "id", HUB), "{}", ward.review()["questions"]);
    assert!(
        simulation["warnings"].to_string().contains(&format!("In {HUB} at a, inbound tcp 4601"))
    );
    assert!(!ward.passes(DESK, MONITOR, 4_601));
    ward.confirm();
    ward.call(flow(DESK, MONITOR, "tcp", 4_601), false);
    assert_eq!(ward.checked("policy-interruption").unwrap()["severity"], "critical");

    assert_eq!(ward.answer(json!({HUB: "hosts", "vendor-service": "not-needed"}))["revision"], 1);
    assert_eq!(ward.answer(json!({HUB: "network"}))["revision"], 2);
    ward.refuses(
        "GET policies/p/export?site=a&format=nftables&enforce=true&revision=2",
        Value::Null,
        "not approved",
    );
    for _ in ["as answered", "learned again"] {
        ward.approve_twice("p");
        assert!(ward.passes(DESK, MONITOR, 4_601) && !ward.passes(DESK, MONITOR, 4_602));
        assert!(!has(&ward.review()["questions"], "id", HUB));
        if ward.review()["revision"] == 2 {
            assert_eq!(ward.review()["answers"], json!({"vendor-service": "not-needed"}));
        }
        ward.ok("POST policies/p/learn", json!({"class": "patient-monitor", "level": "boundary"}));
    }
}

#[test]
fn a_new_wards_cut_is_foretold_and_critical_and_names_every_peer() {
    let mut ward = hospital("patient-monitor", "boundary").0;
    assert!(has(&ward.review()["cautions"], "kind", "new-network"));
    ward.confirm();
    ward.call(flow("10.20.14.5", MONITOR, "tcp", 4_601), false);
    ward.call(flow(MONITOR, "10.20.15.5", "udp", 24_105), false);
    let finding = ward.checked("policy-interruption").unwrap();
    assert_eq!(finding["severity"], "critical");
    assert_eq!(finding["detail"]["peers"], "10.20.14.5, 10.20.15.5", "{finding}");
}

#[test]
fn printing_is_open_until_the_rules_pass_it_for_each_printer() {
    const CART: &str = "10.20.5.52";
    const PRINTER: &str = "10.20.10.202";
    let (ward, simulation) = hospital("ecg-recorder", "boundary");
    let printing = need(&simulation, "printing");
    assert!(
        printing["status"] == "open" && printing["hosts"].to_string().contains(PRINTER),
        "{printing}"
    );
    assert!(!ward.passes(CART, PRINTER, 9_100));

    ward.answer(json!({"printing": "yes"}));
    assert_eq!(need(&ward.approve_twice("p"), "printing")["status"], "allowed");
    assert!(ward.passes(CART, PRINTER, 9_100) && !ward.passes(CART, PRINTER, 445));
}

#[test]
fn yes_needs_hosts_and_opens_no_administration_by_the_way() {
    const STANDBY: &str = "10.99.0.7";
    for level in ["boundary", "services"] {
        let ward = hospital("infusion-pump", level).0;
        for (answers, reason) in [
            (json!({"disaster-recovery": "yes"}), "give its addresses"),
            (json!({"disaster-recovery": "yes:10.99.0.7/24"}), "host bits"),
            (json!({"10.77.0.0/24": "network"}), "is not asked"),
            (json!({"10.77.0.0/24": "yes"}), "none of hosts"),
        ] {
            ward.refuses(
                "POST policies/p/answers",
                json!({"site": "a", "answers": answers}),
                reason,
            );
        }
        assert_eq!(ward.get("policies/p")["revision"], 1);

        ward.answer(
            json!({"disaster-recovery": "yes:10.99.0.0/24", "vendor-service": "yes:10.98.0.5"}),
        );
        let simulation = ward.approve_twice("p");
        for name in ["disaster-recovery", "vendor-service"] {
            assert_eq!(need(&simulation, name)["status"], "allowed", "{level}");
        }
        assert!(ward.passes(PUMP, STANDBY, 2_575) && ward.passes(STANDBY, PUMP, 3_613), "{level}");
        assert!(!ward.passes(PUMP, STANDBY, 445) && !ward.passes(STANDBY, PUMP, 22), "{level}");
        assert!(
            ward.passes("10.98.0.5", PUMP, 22) && !ward.passes("10.98.0.6", PUMP, 22),
            "{level}"
        );
    }
}

#[test]
fn every_blocked_call_is_listed_and_can_be_allowed_alone() {
    let mut ward = hospital("patient-monitor", "boundary").0;
    ward.confirm();
    // Two other computers of its office view the monitors.
    let stranger = "10.20.3.35";
    ward.call(flow("10.20.202.12", MONITOR, "tcp", 4_601), false);
    ward.call(flow("10.20.202.13", MONITOR, "tcp", 4_601), false);
    ward.call(flow(stranger, MONITOR, "tcp", 31_337), false);
    ward.call(flow(MONITOR, "198.19.7.66", "tcp", 4_444), false);
    let listed = ward.list("policies/p/blocked");
    let lines = listed.iter().map(|one| json!([one["verdict"], one["service"], one["peers"]]));
    assert_eq!(
        lines.collect::<Value>(),
        json!([
            ["interruption", "tcp 4601", ["10.20.202.12", "10.20.202.13"]],
            ["violation", "tcp 4444", ["198.19.7.66"]],
            ["stopped", "tcp 31337", [stranger]],
        ])
    );

    ward.refuses(
        "POST policies/p/allow",
        json!({"site": "a", "call": "call_0"}),
        "no blocked calls",
    );
    ward.ok("POST policies/p/allow", json!({"site": "a", "call": listed[2]["id"]}));
    ward.approve_twice("p");
    assert!(ward.passes(stranger, MONITOR, 31_337) && !ward.passes("10.20.202.12", MONITOR, 4_601));
}

#[test]
fn a_scan_of_a_used_service_is_a_violation() {
    let mut ward = hospital("patient-monitor", "boundary").0;
    ward.confirm();
    for port in 4_590..4_610 {
        ward.call(flow("10.20.77.7", MONITOR, "tcp", port), false);
    }
    assert!(ward.checked("policy-violated").is_some());
    assert_eq!(ward.checked("policy-interruption"), None);
}

#[test]
fn each_rule_has_its_last_use_and_the_policy_a_review_date() {
    let ward = hospital("infusion-pump", "boundary").0;
    let rules = ward.list("policies/p/rules");
    let used =
        |entry: &str| rules.iter().find(|one| one["entry"] == entry).unwrap()["last_used"].clone();
    assert!(
        used("allow outbound role:hl7-tcp-2575-server tcp 2575")
            .as_str()
            .unwrap()
            .starts_with("2026-12-08")
    );
    assert_eq!(used("deny inbound any tcp 5985-5986"), Value::Null);
    assert!(ward.list("policies")[0]["review_due"].as_str().unwrap().starts_with("2027-03-0"));
}

#[test]
fn last_uses_are_the_same_before_and_after_a_simulation() {
    let ward = hospital("infusion-pump", "boundary").0;
    let entry = |direction: &str, peer: &str| json!({"action": "allow", "direction": direction, "peer": peer});
    let entries =
        [entry("outbound", "same-vendor"), entry("outbound", "internal"), entry("inbound", "any")];
    let definition = json!({"class": "infusion-pump", "default": "deny", "entries": entries});
    ward.ok("PUT policies/written", json!({"definition": definition}));
    ward.ok(
        "POST policies/learned/learn",
        json!({"class": "patient-monitor", "level": "boundary"}),
    );
    ward.ok("POST policies/ward/learn", json!({"site": "a", "networks": ["10.20.5.0/24"]}));
    for name in ["written", "learned", "ward"] {
        let uses = || column(&ward.list(&format!("policies/{name}/rules")).into(), "last_used");
        let before = uses();
        assert!(before.as_array().unwrap().iter().any(Value::is_string), "{name}: {before}");
        ward.ok(&format!("POST policies/{name}/simulate"), json!({}));
        assert_eq!(uses(), before, "{name}");

        let listed = ward.list(&format!("lists/policy-rules?filter=policy:{name}+has:last_used"));
        assert_eq!(
            listed.len(),
            before.as_array().unwrap().iter().filter(|at| at.is_string()).count()
        );
    }
}
